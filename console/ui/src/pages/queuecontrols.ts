import { type Signal, useSignal } from '@preact/signals';
import { type Kids, h } from '../h';
import { input } from '../parts';
import { goDuration, inGo } from '../time';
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

function checkbox(label: string, value: Signal<boolean>, excluded?: Signal<boolean>): Kids {
  const toggle = (): void => {
    value.value = !value.value;
    if (excluded && value.value) excluded.value = false;
  };
  return h('label.row', h('input', { type: 'checkbox', checked: value.value, onchange: toggle }), label);
}

/** Formats a rate limit as a Go literal. */
export function goRate(r: Rate): string {
  const burst = r.burst ? `, Burst: ${String(r.burst)}` : '';
  return `scheduler.Rate{N: ${String(r.n)}, Per: ${inGo(r.per ?? '1s')}${burst}}`;
}

function goBreaker(settings: Queue['breaker']): string {
  if (settings?.on_retry_after) return 'scheduler.Breaker{OnRetryAfter: true}';
  const b = { ...defaultBreaker, ...settings };
  const maxPause = maxPauseOf(settings) && `, MaxPause: ${inGo(maxPauseOf(settings))}`;
  return `scheduler.Breaker{Share: ${String(b.share)}, Min: ${String(b.min)}, Within: ${inGo(b.within)}${maxPause}}`;
}

const maxPauseOf = (settings: Queue['breaker']): string => (typeof settings?.max_pause === 'string' ? settings.max_pause : '');

interface BreakerControls {
  fields: Kids;
  valid: boolean;
  changed: boolean;
  /** Undefined for no breaker. */
  settings: Queue['breaker'];
}

/** Returns the form fields for one breaker. Its two modes exclude each other. */
function useBreaker(stored: Queue['breaker'], onErrors: string, onRetryAfter: string): BreakerControls {
  const held = !!stored?.on_retry_after;
  const counted = stored !== undefined && !held;
  const counts = useSignal(counted);
  const holds = useSignal(held);
  const maxPause = useSignal(maxPauseOf(stored));

  const pause = maxPause.value.trim();
  const valid = !counts.value || !pause || (goDuration(pause) >= 1000 && goDuration(pause) <= 864e5);
  let settings: Queue['breaker'];
  if (holds.value) settings = { on_retry_after: true };
  else if (counts.value) settings = { ...defaultBreaker, ...(counted && stored), ...((pause || maxPauseOf(stored)) && { max_pause: pause }) };
  return {
    fields: [
      checkbox(onErrors, counts, holds),
      counts.value && h('label.block', t('Longest pause between probes'), h('span.field', input(maxPause, { placeholder: '10m', 'aria-invalid': String(!valid) }))),
      checkbox(onRetryAfter, holds, counts),
    ],
    valid,
    changed: counts.value !== counted || holds.value !== held || (counts.value && pause !== maxPauseOf(stored)),
    settings,
  };
}

/** Returns the form fields for a queue's strict rate, ordering, active run limits and breakers. */
export function useQueueControls(q: Queue): QueueControls {
  const maxActive = useSignal(String(q.max_active ?? ''));
  const keyMaxActive = useSignal(String(q.key_max_active ?? ''));
  const strictRate = useSignal(q.strict_rate ?? false);
  const ordered = useSignal(q.ordered ?? false);
  const breaker = useBreaker(q.breaker, t('Suspend the queue when most of its attempts fail'), t('Hold the queue when a run returns RetryAfter'));
  const keyBreaker = useBreaker(q.key_breaker, t('Suspend a key when most of its attempts fail'), t('Hold a key when its run returns RetryAfter'));

  const perQueue = Number(maxActive.value);
  const perKey = Number(keyMaxActive.value);
  return {
    fields: [
      checkbox(t('Count interrupted attempts against rate limits'), strictRate),
      limitField(t('Active run limit'), maxActive),
      limitField(t('Active run limit per key'), keyMaxActive),
      checkbox(t('Execute each key’s runs in order'), ordered),
      breaker.fields,
      keyBreaker.fields,
    ],
    valid: isLimit(maxActive.value) && isLimit(keyMaxActive.value) && breaker.valid && keyBreaker.valid,
    patch: {
      ...(strictRate.value !== (q.strict_rate ?? false) && { strict_rate: strictRate.value }),
      ...(perQueue !== (q.max_active ?? 0) && { max_active: perQueue }),
      ...(perKey !== (q.key_max_active ?? 0) && { key_max_active: perKey }),
      ...(ordered.value !== (q.ordered ?? false) && { ordered: ordered.value }),
      ...(breaker.changed && { breaker: breaker.settings ?? {} }),
      ...(keyBreaker.changed && { key_breaker: keyBreaker.settings ?? {} }),
    },
    go: [
      strictRate.value ? ', StrictRate: true' : '',
      q.key_limit ? `, KeyLimit: ${String(q.key_limit)}` : '',
      q.key_rate ? `, KeyRate: ${goRate(q.key_rate)}` : '',
      q.max_waiting ? `, MaxWaiting: ${String(q.max_waiting)}` : '',
      breaker.settings ? `, Breaker: ${goBreaker(breaker.settings)}` : '',
      q.routing ? `, Routing: ${JSON.stringify(q.routing)}` : '',
      perQueue > 0 ? `, MaxActive: ${String(perQueue)}` : '',
      perKey > 0 ? `, KeyMaxActive: ${String(perKey)}` : '',
      ordered.value ? ', Ordered: true' : '',
      keyBreaker.settings ? `, KeyBreaker: ${goBreaker(keyBreaker.settings)}` : '',
    ].join(''),
  };
}
