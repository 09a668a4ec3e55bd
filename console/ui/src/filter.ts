import { go, to } from './router';
import { states } from './marks';
import { displayError } from './stored';
import { date, hm, local, ms, now } from './time';
import type { Cause } from './types';
import { type Key, t, word } from './words';

// The filter of runs is the address: it can be sent, saved and opened again.

export const filterKeys: Record<string, Key> = {
  state: 'State',
  task: 'Task',
  queue: 'Queue',
  tenant: 'Tenant',
  worker: 'Worker',
  schedule: 'Schedule',
  key: 'Concurrency key',
  unique_key: 'Unique key',
  cause: 'Cause',
  parent: 'Parent run',
  from: 'Created since',
  to: 'Created before',
  took: 'Minimum duration',
  text: 'Text',
};

export const isKey = (k: string) => k in filterKeys || k.startsWith('meta.');
export const keyWord = (k: string) => (k.startsWith('meta.') ? k.slice(5) : t(filterKeys[k]!));

// filterOf leaves of an address what chooses runs.
export const filterOf = (query: URLSearchParams) => new URLSearchParams([...query].filter(([k, v]) => isKey(k) && v));

export const setFilter = (query: URLSearchParams) => go(to('runs', query));

export function without(query: URLSearchParams, ...keys: string[]): URLSearchParams {
  const q = new URLSearchParams(query);
  for (const k of keys) q.delete(k);
  return q;
}

export function withValue(query: URLSearchParams, key: string, value: string): URLSearchParams {
  const q = new URLSearchParams(query);
  q.set(key, value);
  return q;
}

export const values = (query: URLSearchParams, key: string) => query.getAll(key).flatMap(v => v.split(',')).filter(Boolean);

// The values of these filters are not lists, and may contain commas.
const single = ['key', 'unique_key', 'text'];

const time = (text: string) => {
  const at = ms(text);
  if (!at) return text;
  return (local(at).day === local(now.peek()).day ? '' : `${date(at)} `) + hm(at);
};

// chips are the parts of a filter as people read them: "from" and "to" are one span.
export function chips(query: URLSearchParams, causes: Cause[] = []): { keys: string[]; name: string; text: string }[] {
  const list = [];
  const from = query.get('from');
  const until = query.get('to');
  if (from && until) list.push({ keys: ['from', 'to'], name: t('Created between'), text: `${time(from)} – ${time(until)}` });
  for (const k of new Set(query.keys())) {
    if (!isKey(k) || (from && until && (k === 'from' || k === 'to'))) continue;
    list.push({ keys: [k], name: keyWord(k), text: valueText(k, single.includes(k) ? query.getAll(k) : values(query, k), causes) });
  }
  return list;
}

function valueText(key: string, list: string[], causes: Cause[]): string {
  switch (key) {
    case 'state':
      return list.map(s => word(states[s] ?? s)).join(', ');
    case 'cause':
      return list.map(c => causeLabel(c, causes)).join(', ');
    case 'from':
    case 'to':
      return time(list[0] ?? '');
    case 'parent':
      return (list[0] ?? '').slice(-8);
  }
  return list.join(', ');
}

// The server reports only current causes, so remember their errors for when the last run has been retried.
const causeErrors = new Map<string, string>();

function causeLabel(id: string, causes: Cause[]): string {
  const error = causes.find(c => c.cause === id)?.error ?? causeErrors.get(id);
  if (!error) return t('error group {id}', { id: id.slice(0, 6) });
  causeErrors.set(id, error);
  return causeText(error);
}

// Parts of an error that hold numbers, addresses or quoted text say where it happened, not why.
const where = /[\d"'/@]/;

// causeText leaves out where an error came from. Go wraps errors from the left, so that stands at the beginning.
export function causeText(error: string): string {
  const parts = displayError(error.split('\n')[0]!).split(': ');
  while (parts.length > 1 && where.test(parts[0]!)) parts.shift();
  return parts.join(': ');
}
