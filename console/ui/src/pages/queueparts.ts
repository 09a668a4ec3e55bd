import { type Kids, h } from '../h';
import { button } from '../parts';
import { goDuration, now, span } from '../time';
import type { Queue, Rate } from '../types';
import { num, t, tn } from '../words';

/** Describes the limits of a queue or tenant, other than its concurrency limit. */
export function bounds(q: Partial<Queue>): string {
  const rate = (r: Rate): { n: string; d: string } => ({ n: num(r.n ?? 0), d: span(goDuration(r.per)) });
  return [
    q.rate && t('rate limit {n} per {d}', rate(q.rate)),
    q.key_limit && t('concurrency {n} per key', { n: num(q.key_limit) }),
    q.key_rate && t('key rate limit {n} per {d}', rate(q.key_rate)),
    q.strict_rate && t('strict rate'),
    q.ordered && t('ordered by key'),
    q.max_active && t('{n} of {m} active', { n: num(q.active ?? 0), m: num(q.max_active) }),
    q.key_max_active && t('max {n} active per key', { n: num(q.key_max_active) }),
    !!q.breaker?.on_retry_after && t('follows RetryAfter'),
    q.key_breaker && (q.key_breaker.on_retry_after ? t('follows RetryAfter per key') : t('circuit breaker per key')),
    q.max_waiting && t('max {n} waiting', { n: num(q.max_waiting) }),
  ]
    .filter(Boolean)
    .join(' · ');
}

function holdChip(until: string): Kids {
  const left = Date.parse(until) - now.value;
  return h('span.chip', { 'data-tip': t('A run returned RetryAfter. After that delay, runs start one at a time until one succeeds') }, left > 0 ? t('On hold for {d}', { d: span(left) }) : t('On hold, probing'));
}

/** Renders the state of a queue's breakers. */
export function breakerChips(q: Queue): Kids {
  const keys = q.tripped_keys ?? 0;
  return [
    q.held_until ? holdChip(q.held_until) : q.closed && h('span.chip', { 'data-tip': t('Too many attempts failed, so the circuit breaker is holding back new runs') }, t('Breaker tripped')),
    keys > 0 && h('span.chip', q.key_breaker?.on_retry_after ? tn('{n} key on hold', '{n} keys on hold', keys) : tn('{n} key tripped', '{n} keys tripped', keys)),
  ];
}

/** Renders a button that pauses or resumes. On a phone it shows only its icon. */
export function pauser(stopped: boolean, act: (paused: boolean) => unknown): Kids {
  const name = t(stopped ? 'Resume' : 'Pause');
  return h('span.row.over.acts', button(h('span.hide-s', name), () => act(!stopped), { kind: stopped ? 'tiny primary' : 'tiny', icon: stopped ? 'play' : 'pause', 'aria-label': name }));
}
