import { type Signal, useSignal } from '@preact/signals';
import { type Kids, h } from '../h';
import { input } from '../parts';
import { inGo } from '../time';
import type { Queue, Rate } from '../types';
import { t } from '../words';

interface QueueControls {
  fields: Kids;
  valid: boolean;
  /** The changed settings only, so that concurrent edits of the others survive. */
  patch: Record<string, unknown>;
  /** All settings except Limit and Rate, as fields of a Go struct literal, each preceded by a comma. */
  go: string;
}

const defaultBreaker = { share: 0.8, min: 20, within: '1m' };

const isLimit = (text: string): boolean => /^\d*$/.test(text.trim());

function limitField(label: string, value: Signal<string>): Kids {
  const attributes = { inputmode: 'numeric', placeholder: t('no limit'), 'aria-invalid': String(!isLimit(value.value)) };
  return h('label.block', label, h('span.field', input(value, attributes)));
}

function checkbox(label: string, value: Signal<boolean>): Kids {
  const toggle = (): void => {
    value.value = !value.value;
  };
  return h('label.row', h('input', { type: 'checkbox', checked: value.value, onchange: toggle }), label);
}

/** Formats a rate limit as a Go literal. */
export function goRate(r: Rate): string {
  const burst = r.burst ? `, Burst: ${String(r.burst)}` : '';
  return `scheduler.Rate{N: ${String(r.n)}, Per: ${inGo(r.per ?? '1s')}${burst}}`;
}

function goBreaker(settings: Queue['breaker']): string {
  const b = { ...defaultBreaker, ...settings };
  return `scheduler.Breaker{Share: ${String(b.share)}, Min: ${String(b.min)}, Within: ${inGo(b.within)}}`;
}

/** Returns the form fields for a queue's strict rate, ordering, active run limits and key breaker. */
export function useQueueControls(q: Queue): QueueControls {
  const maxActive = useSignal(String(q.max_active ?? ''));
  const keyMaxActive = useSignal(String(q.key_max_active ?? ''));
  const strictRate = useSignal(q.strict_rate ?? false);
  const ordered = useSignal(q.ordered ?? false);
  const keyBreaker = useSignal(q.key_breaker !== undefined);

  const perQueue = Number(maxActive.value);
  const perKey = Number(keyMaxActive.value);
  const breaker = { ...defaultBreaker, ...q.key_breaker };
  return {
    fields: [
      checkbox(t('Count interrupted attempts against rate limits'), strictRate),
      limitField(t('Active run limit'), maxActive),
      limitField(t('Active run limit per key'), keyMaxActive),
      checkbox(t('Execute each key’s runs in order'), ordered),
      checkbox(t('Suspend a key when most of its attempts fail'), keyBreaker),
    ],
    valid: isLimit(maxActive.value) && isLimit(keyMaxActive.value),
    patch: {
      ...(strictRate.value !== (q.strict_rate ?? false) && { strict_rate: strictRate.value }),
      ...(perQueue !== (q.max_active ?? 0) && { max_active: perQueue }),
      ...(perKey !== (q.key_max_active ?? 0) && { key_max_active: perKey }),
      ...(ordered.value !== (q.ordered ?? false) && { ordered: ordered.value }),
      ...(keyBreaker.value !== (q.key_breaker !== undefined) && { key_breaker: keyBreaker.value ? breaker : {} }),
    },
    go: [
      strictRate.value ? ', StrictRate: true' : '',
      q.key_limit ? `, KeyLimit: ${String(q.key_limit)}` : '',
      q.key_rate ? `, KeyRate: ${goRate(q.key_rate)}` : '',
      q.max_waiting ? `, MaxWaiting: ${String(q.max_waiting)}` : '',
      q.breaker ? `, Breaker: ${goBreaker(q.breaker)}` : '',
      q.routing ? `, Routing: ${JSON.stringify(q.routing)}` : '',
      perQueue > 0 ? `, MaxActive: ${String(perQueue)}` : '',
      perKey > 0 ? `, KeyMaxActive: ${String(perKey)}` : '',
      ordered.value ? ', Ordered: true' : '',
      keyBreaker.value ? `, KeyBreaker: ${goBreaker(breaker)}` : '',
    ].join(''),
  };
}
