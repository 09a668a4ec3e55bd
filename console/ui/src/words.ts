import { signal } from '@preact/signals';
import type { Kids } from './h';
import type { MessageID } from './messages_gen';
import { prefs } from './prefs';
import type { Need, Words } from './types';
import type { zh } from './zh';

const chinese = signal<typeof import('./chinese') | undefined>(undefined);

// language loads the words of the reader's language. Without them the console speaks English.
export async function language() {
  if (prefs.lang.value === 'zh') chinese.value ??= await import('./chinese').catch(() => undefined);
}

const words = () => (prefs.lang.value === 'zh' ? chinese.value : undefined);

type Values = Record<string, string | number>;

// t says a text in the reader's language. English is the key, and the compiler asks for its Chinese.
export type Key = keyof typeof zh;

export function t(text: Key, values?: Values): string {
  const said = words()?.chinese(text) || text;
  return values ? said.replace(/\{(\w+)\}/g, (whole, k) => (typeof values[k] === 'number' ? num(values[k]) : (values[k] ?? whole))) : said;
}

// tn chooses between one and many; Chinese has one form.
export const tn = (one: Key, many: Key, n: number, values?: Values) => t(n === 1 ? one : many, { n: num(n), ...values });

// tx puts elements into a sentence: tx('Runs of {task}', { task: node }).
export const tx = (text: Key, nodes: Record<string, Kids>): Kids[] =>
  t(text)
    .split(/(\{\w+\})/)
    .map(part => (/^\{\w+\}$/.test(part) ? (nodes[part.slice(1, -1)] ?? part) : part));

export const num = (n: number) => n.toLocaleString('en-US');

// size is a number of bytes as people say it: 812 MB, 2.3 GB.
export function size(n: number) {
  const units = ['B', 'kB', 'MB', 'GB', 'TB'];
  let at = 0;
  for (; n >= 1000 && at < units.length - 1; at++) n /= 1000;
  return `${n < 10 && at > 0 ? n.toFixed(1) : Math.round(n)} ${units[at]}`;
}

// percent has no more digits than it means: 51.9%, 0.3%, 0%.
export const percent = (x: number) => `${x === 0 ? 0 : (100 * x).toFixed(x < 0.0005 ? 2 : 1)}%`;

// say takes what the server says in both languages.
export const say = (words: Words | undefined) => (words ? (prefs.lang.value === 'zh' && words.zh) || words.en : '');

// word is for texts that come from the server: those that are known are said in the reader's language.
export const word = (text: string) => words()?.translate(text) ?? text;

// problemText returns the text of a health alert in the reader's language.
export const problemText = ({ message, text = '' }: Need) => (message && words()?.translateProblem(message)) ?? word(text);

// messageTemplate returns the translation of a server message, with its placeholders, or undefined in English.
export const messageTemplate = (id: MessageID): string | undefined => words()?.messagesZh[id];
