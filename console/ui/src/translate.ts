import { patterns } from './messages_gen';
import { messagesZh } from './messages_zh';
import { zh } from './zh';

type Pattern = (typeof patterns)[number];

const labels: Record<string, string | undefined> = zh;
const storedPatterns = patterns.filter(p => p.stored);
const separators: Record<string, string> = { '; ': '；', ': ': '：', ', ': '，' };

// Longer text is a handler's error, which is slow to match and needs no translation.
const maxLength = 2000;

// chinese returns the translation of a console label. The build replaces the
// keys of zh.ts with this same hash; see hashLabelKeys in main.go.
export function chinese(label: string): string | undefined {
  let hash = 0x811c9dc5;
  for (let i = 0; i < label.length; i++) hash = Math.imul(hash ^ label.charCodeAt(i), 0x01000193);
  return labels[(hash >>> 0).toString(36)];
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
    if (!match) continue;
    return messagesZh[id].replace(/\{(\w)\}/g, (_, name: string) => {
      const value = match.groups?.[name.toLowerCase()] ?? '';
      if (name !== name.toLowerCase()) return translate(value);
      // Other arguments are user text, unless the scheduler itself stored them as a run's error.
      return translateMessage(value, storedPatterns) ?? value;
    });
  }
  return undefined;
}
