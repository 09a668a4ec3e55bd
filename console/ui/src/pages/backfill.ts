import { useSignal } from '@preact/signals';
import { call } from '../api';
import { dialogBody, dialogFoot, toast } from '../floats';
import { h } from '../h';
import { useData } from '../live';
import { button, failed, input, snippet } from '../parts';
import { mount } from '../router';
import { ms, now, offset } from '../time';
import { fine, tickKind } from '../ticks';
import type { Schedule, Ticks } from '../types';
import { t, tn } from '../words';
import { readTime } from './tick';

// wall writes a moment as the clocks of a zone show it.
const wall = (at: number, zone: string) => new Date(at + offset(at, zone)).toISOString().slice(0, 16).replace('T', ' ');

// Backfill runs the ticks of a span that have not run. It says how many these are before anything begins.
export function Backfill({ schedule: s, close }: { schedule: Schedule; close: () => void }) {
  const zone = s.zone ?? 'UTC';
  const bad = (s.last ?? []).filter(k => !fine(tickKind(k)) && k.outcome !== 'ran').map(k => ms(k.at));
  const from = useSignal(wall(bad[0] ?? now.peek() - 864e5, zone));
  const until = useSignal(wall(now.peek(), zone));
  const a = readTime(from.value, zone);
  const b = readTime(until.value, zone);
  const right = a > 0 && b > a;

  const span = right ? { from: new Date(a).toISOString(), to: new Date(b).toISOString() } : undefined;
  const ticks = useData<Ticks>(span ? `schedules/${encodeURIComponent(s.id)}/ticks?${new URLSearchParams(span)}` : null, '', 600000).value?.ticks;
  const n = ticks?.filter(k => k.outcome !== 'ran').length ?? 0;

  const run = async () => {
    close();
    try {
      const answer = await call<{ ticks: number }>('POST', `schedules/${encodeURIComponent(s.id)}/backfill`, span);
      toast(tn('{n} tick queued', '{n} ticks queued', answer.ticks));
    } catch (err) {
      failed(err);
    }
  };
  return [
    dialogBody(
      h(
        'div.pair',
        h('label.block', t('From'), h('span.field', input(from, { 'aria-invalid': String(!a) }))),
        h('label.block', t('To'), h('span.field', input(until, { 'aria-invalid': String(!right) }))),
      ),
      !right && h('p.small.c-ruby', { role: 'alert' }, a && b ? t('Enter a start time that is before the end time.') : t('Enter a time such as 02:45 or 2026-10-19 02:45')),
      h('p.small.faint', t('times in {zone}', { zone })),
      h('p.muted', { 'aria-live': 'polite' }, ticks ? tn('{n} tick in this period has not run.', '{n} ticks in this period have not run.', n) : ' '),
      snippet(
        `n, err := s.Backfill(ctx, ${JSON.stringify(s.id)}, from, to, 0)`,
        `POST ${mount}api/v1/schedules/${encodeURIComponent(s.id)}/backfill\n\n${JSON.stringify(span ?? {}, null, 2)}`,
      ),
    ),
    dialogFoot(
      button(t('Go back'), close, { kind: 'quiet' }),
      button(tn('Backfill {n} tick', 'Backfill {n} ticks', n), run, { kind: 'primary', disabled: !n }),
    ),
  ];
}
