import { lost, Problem } from './api';
import { prefs } from './prefs';
import { mount } from './router';
import { clock, ms, relative } from './time';
import type { Explanation, Gate, Need } from './types';
import { type Key, problemText, t, tn, word } from './words';

// The scheduler says its reasons in English.

const gateWords: Record<string, Key> = {
  needs: 'Step dependencies',
  overlap: 'Overlap policy',
  paused: 'Queue status',
  paused_on_failure: 'Paused on failure',
  breaker: 'Circuit breaker',
  key_breaker: 'Key circuit breaker',
  order: 'Key order',
  queue_active: 'Active run limit',
  key_active: 'Active run limit per key',
  tenant_paused: 'Tenant status',
  queue_limit: 'Queue concurrency limit',
  tenant_limit: 'Tenant concurrency limit',
  tenant_resources: 'Tenant resource quota',
  key_limit: 'Key concurrency limit',
  queue_rate: 'Queue rate limit',
  tenant_rate: 'Tenant rate limit',
  key_rate: 'Key rate limit',
  router: 'Router',
  clock: 'Clock verification',
  crash_hold: 'Crash hold',
  isolation: 'Crash isolation',
  handler: 'Task handler',
  labels: 'Worker labels',
  resources: 'Worker resources',
  due: 'Due time',
  debounce: 'Debounce',
  worker: 'Worker capacity',
};

// An open gate of a limit that hardly anybody sets says nothing.
const rare = /breaker|clock|key|rate|tenant|labels|resources/;
export const telling = (g: Gate) => !g.open || !rare.test(g.name);

export const gateWord = (name: string) => word(gateWords[name] ?? name);

const stamp = /(\d{4}-\d\d-\d\d)[T ]([\d:.]+)(?: UTC|(Z|[+-]\d\d:\d\d))/g;
const uuid = /\b[0-9a-f]{8}-[0-9a-f-]{19}([0-9a-f]{8})\b/g;

// said is a text of the scheduler. Times and IDs are written as everywhere else.
export const said = (text: string) => shorten(word(text));
const shorten = (text: string) => text.replace(stamp, (_, day, time, off = 'Z') => clock(ms(`${day}T${time}${off}`))).replace(uuid, '$1');

// sentence makes one of the scheduler's reasons: "it waits" becomes "It waits."
export const sentence = (text: string) => (text ? punctuate(said(text)) : '');

// problemSentence is the sentence of a health alert.
export const problemSentence = (alert: Need) => punctuate(shorten(problemText(alert)));

function punctuate(whole: string): string {
  if (!whole) return '';
  const zh = prefs.lang.value === 'zh';
  return whole[0]!.toUpperCase() + whole.slice(1) + (/[.!?…)”。]$/.test(whole) ? '' : zh ? '。' : '.');
}

export function reason(e: Explanation): string {
  const gate = e.gates?.find(g => !g.open);
  if (gate?.name === 'due' && gate.until) {
    const d = relative(ms(gate.until));
    if (gate.retry_after) return t('Next attempt {d}, as RetryAfter requested. The maximum backoff does not limit that delay.', { d });
    return e.run.failures ? tn('Failed {n} time. Next attempt {d}.', 'Failed {n} times. Next attempt {d}.', e.run.failures, { d }) : t('Due {d}.', { d });
  }
  if (e.run.state === 'failed' && !e.run.outcome_unknown) return tn('Failed permanently after {n} attempt.', 'Failed permanently after {n} attempts.', e.run.attempt ?? 1);
  return sentence(e.reason);
}

// complaint says why something did not work. The scheduler's errors begin with what was asked for, and end with a word for programs:
// "scheduler: cancel run …: it has ended as succeeded: conflict".
export function complaint(err: unknown): string {
  if (lost.value) return t('Cannot reach the scheduler. Check your connection and try again.');
  if (err instanceof Problem && err.kind === 'middleware')
    return t('The request was rejected with status {status} before it reached the console. If the application has CSRF middleware, exempt {path} from it; the console has its own protection.', { status: err.status, path: mount });
  const text = (err as Error).message.replace(/^scheduler: /, '').replace(/: (invalid|conflict|not found)$/, '');
  if (prefs.lang.value !== 'zh' || !(err instanceof Problem)) return sentence(text);

  // What has its Chinese may stand behind parts that have none.
  const parts = text.split(': ');
  const known = parts.map((_, i) => parts.slice(i).join(': ')).find(part => word(part) !== part);
  const title = word(err.body.title ?? '');
  return known ? sentence(known) : title && title !== text ? `${title}：${text}` : text;
}
