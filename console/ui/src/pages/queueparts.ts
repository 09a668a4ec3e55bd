import { type Kids, h } from '../h';
import { button } from '../parts';
import { goDuration, span } from '../time';
import type { Queue, Rate } from '../types';
import { num, t } from '../words';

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
    q.key_breaker && t('circuit breaker per key'),
    q.max_waiting && t('max {n} waiting', { n: num(q.max_waiting) }),
  ]
    .filter(Boolean)
    .join(' · ');
}

/** Renders a button that pauses or resumes. On a phone it shows only its icon. */
export function pauser(stopped: boolean, act: (paused: boolean) => unknown): Kids {
  const name = t(stopped ? 'Resume' : 'Pause');
  return h('span.row.over.acts', button(h('span.hide-s', name), () => act(!stopped), { kind: stopped ? 'tiny primary' : 'tiny', icon: stopped ? 'play' : 'pause', 'aria-label': name }));
}
