import type { MessageID } from './messages_gen';
import { messagesZh } from './messages_zh';
import { type Pattern, patterns, storedPatterns } from './patterns';
import { problemMessages } from './problems_gen';
import type { NeedMessage } from './types';
import { zh } from './zh';

const labels: Record<string, string | undefined> = zh;
const separators: Record<string, string> = { '; ': '；', ': ': '：', ', ': '，' };

// Longer text is a handler's error, which is slow to match and needs no translation.
const maxLength = 2000;

// chinese returns the translation of a console label. Text from the server may
// equal an inherited property, such as "constructor".
export function chinese(label: string): string | undefined {
  return Object.hasOwn(labels, label) ? labels[label] : undefined;
}

// translate returns the Chinese for text from the server, which may consist of
// several messages. Unrecognized parts are returned unchanged.
export function translate(text: string): string {
  if (text.length > maxLength) return text;
  const whole = chinese(text) ?? translateMessage(text, patterns);
  if (whole) return whole;

  for (const { 0: separator, index } of [...text.matchAll(/[;:,] /g)].reverse()) {
    const head = translateMessage(text.slice(0, index), patterns);
    if (head) return head + separators[separator] + translate(text.slice(index + separator.length));
  }
  return text.includes('; ') ? text.split('; ').map(translate).join('；') : text;
}

// translateMessage translates text that matches one candidate in full.
function translateMessage(text: string, candidates: readonly Pattern[]): string | undefined {
  for (const { id, pattern } of candidates) {
    const match = pattern.exec(text);
    if (match) return fill(id, name => match.groups?.[name]);
  }
  return undefined;
}

// These messages have an argument that is a message of Explain.
const quotesExplain = new Set(['schedule_starved', 'detail/missed_run', 'detail/missed_run_and_error']);

// translateProblem returns the Chinese for a health problem or a part of one. A message
// that only a later release defines stays in English.
export function translateProblem({ text, id, parts = [] }: NeedMessage): string {
  if (!id) return parts.length > 0 ? parts.map(translateProblem).join('；') : translateStored(text);
  const message = problemMessages[id];
  if (!message) return text;
  return messagesZh[message].replace(/\{(\w)\}/g, (_, name: string) => {
    const part = parts[name.toLowerCase().charCodeAt(0) - 'a'.charCodeAt(0)];
    if (part && !part.id && !part.parts && quotesExplain.has(id) && name !== name.toLowerCase()) return translate(part.text);
    return part ? translateProblem(part) : '';
  });
}

// translateStored leaves user text unchanged, unless the scheduler itself stored it as a run's error.
const translateStored = (text: string): string => (text.length <= maxLength ? translateMessage(text, storedPatterns) : undefined) ?? text;

// fill returns the Chinese of a message with its arguments, which are named a, b and so on.
function fill(id: MessageID, argument: (name: string) => string | undefined): string {
  return messagesZh[id].replace(/\{(\w)\}/g, (_, name: string) => {
    const value = argument(name.toLowerCase()) ?? '';
    return name === name.toLowerCase() ? translateStored(value) : translate(value);
  });
}
