import { exactParam, go, listParams, nameParam, to } from './router';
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

// baseKey returns the key of which k is the exact form, or else k.
export const baseKey = (k: string): string => listParams.find(key => exactParam(key) === k) ?? k;

export const isKey = (k: string) => baseKey(k) in filterKeys || k.startsWith('meta.');
export const keyWord = (k: string) => (k.startsWith('meta.') ? k.slice(5) : t(filterKeys[k]!));

// filterOf leaves of an address what chooses runs.
export const filterOf = (query: URLSearchParams) => new URLSearchParams([...query].filter(([k, v]) => isKey(k) && v));

export const setFilter = (query: URLSearchParams) => go(to('runs', query));

export function without(query: URLSearchParams, ...keys: string[]): URLSearchParams {
  const q = new URLSearchParams(query);
  for (const k of keys.flatMap(key => [key, exactParam(key)])) q.delete(k);
  return q;
}

export function withValue(query: URLSearchParams, key: string, value: string): URLSearchParams {
  const q = new URLSearchParams(query);
  q.delete(exactParam(key));
  q.set(key, value);
  return q;
}

// withNames replaces the values of a key with names, which may contain commas.
export function withNames(query: URLSearchParams, key: string, names: string[]): URLSearchParams {
  const params = names.map(name => nameParam(key, name));
  const list = params.filter(([k]) => k === key).map(([, name]) => name);
  return new URLSearchParams([...without(query, key), ...(list.length ? [[key, list.join()]] : []), ...params.filter(([k]) => k !== key)]);
}

// withTyped sets a key to what a user typed: "a,b" is a list, and "Acme, Inc." is a name.
export const withTyped = (query: URLSearchParams, key: string, text: string): URLSearchParams => (text.includes(', ') ? withNames(query, key, [text]) : withValue(query, key, text));

export const values = (query: URLSearchParams, key: string) => [...query.getAll(key).flatMap(v => v.split(',')), ...query.getAll(exactParam(key))].filter(Boolean);

// The values of these filters are not lists, and may contain commas.
const isSingle = (key: string) => ['key', 'unique_key', 'text', 'schedule'].includes(key) || key.startsWith('meta.');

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
  for (const k of new Set([...query.keys()].map(baseKey))) {
    if (!isKey(k) || (from && until && (k === 'from' || k === 'to'))) continue;
    list.push({ keys: [k], name: keyWord(k), text: valueText(k, isSingle(k) ? query.getAll(k) : values(query, k), causes) });
  }
  return list;
}

// quoteName tells a name with commas from a list.
export const quoteName = (name: string): string => (name.includes(',') ? `“${name}”` : name);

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
  return listParams.includes(key) ? list.map(quoteName).join(', ') : list.join(', ');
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
