import { t } from '../words';

// The steps of a schedule are edited as JSON: a form for each of them would hide how they hang together.

type Step = Record<string, unknown>;

const first = ['name', 'task', 'from', 'needs', 'input'];
const fields = (s: Step, keys: string[]) => keys.map(k => `${JSON.stringify(k)}: ${JSON.stringify(s[k])}`).join(', ');

// stepsText writes each step in two lines: what it does, and how.
export function stepsText(steps: Step[]): string {
  const list = steps.map(s => {
    const how = Object.keys(s).filter(k => !first.includes(k));
    return `  {${fields(s, first.filter(k => k in s))}${how.length ? `,\n   ${fields(s, how)}` : ''}}`;
  });
  return `[\n${list.join(',\n')}\n]`;
}

// placeOf finds a step in the text, or one of its fields: where it begins and ends.
export function placeOf(text: string, step: number, field: string | undefined): [from: number, to: number] {
  const name = JSON.stringify(field);
  let depth = 0;
  let n = -1;
  let from = 0;
  for (const { 0: token, index } of text.matchAll(/"(?:[^"\\]|\\.)*"|[{}[\]]/g)) {
    const end = index + token.length;
    if (token === '{' || token === '[') {
      if (++depth === 2 && ++n === step) from = index;
    } else if (token === '}' || token === ']') {
      if (depth-- === 2 && n === step) return [from, end];
    } else if (depth === 2 && n === step && token === name && /^\s*:/.test(text.slice(end))) return [index, end];
  }
  return [0, 0];
}

export const lineOf = (text: string, at: number) => text.slice(0, at).split('\n').length;

// notJSON says in which line a text is no JSON. Each browser words it otherwise.
export function notJSON(text: string, err: unknown): string {
  const say = (err as Error).message;
  const line = /line (\d+)/.exec(say)?.[1];
  const at = /position (\d+)/.exec(say)?.[1];
  return line || at ? t('Invalid JSON on line {n}.', { n: Number(line ?? lineOf(text, Number(at))) }) : t('Invalid JSON.');
}
