import { useEffect, useRef } from 'preact/hooks';
import { h } from '../h';
import { outcomes, ticks as drawTicks } from '../marks';
import { atWall, clock, date, hm, local, monthName, ms, now, weekday } from '../time';
import { tickKind } from '../ticks';
import { useWidth } from '../track';
import type { Tick } from '../types';
import { t } from '../words';

// A ledger's row is a month, a day, an hour or a minute: so long that a row has up to some hundred ticks, and each tick is a mark that
// can be chosen.
export type Scale = { unit: 'month' | 'day' | 'hour' | 'minute'; rows: number; span: number };

const scales: Record<Scale['unit'], Scale> = {
  month: { unit: 'month', rows: 12, span: 31 * 864e5 },
  day: { unit: 'day', rows: 14, span: 864e5 },
  hour: { unit: 'hour', rows: 24, span: 36e5 },
  minute: { unit: 'minute', rows: 30, span: 6e4 },
};

// scaleFor chooses by the time between two ticks.
export const scaleFor = (gap: number): Scale => scales[gap > 11 * 36e5 ? 'month' : gap >= 5.9e5 ? 'day' : gap >= 2e4 ? 'hour' : 'minute'];

// rowStart is the beginning of the row that a time is in, or of one some rows before it, by the clocks of the zone.
export function rowStart(at: number, scale: Scale, zone: string, back = 0): number {
  const p = local(at, zone);
  switch (scale.unit) {
    case 'month':
      return atWall(Date.UTC(p.year, p.month - back, 1), zone);
    case 'day':
      return atWall(Date.UTC(p.year, p.month, p.date - back), zone);
  }
  return Math.floor(at / scale.span) * scale.span - back * scale.span;
}

const rowLabel = (from: number, scale: Scale, zone: string, narrow: boolean) => {
  switch (scale.unit) {
    case 'month':
      return monthName(local(from + 36e5, zone).month);
    case 'day':
      return (narrow ? '' : `${weekday(from + 36e5, zone)} `) + date(from + 36e5, zone);
  }
  return hm(from, zone) === '00:00' ? date(from, zone) : hm(from, zone);
};

// marks of the axis: shares of a row, and their texts
const axes: Record<Scale['unit'], (narrow: boolean) => [number, string][]> = {
  month: () => [0, 7, 14, 21, 28].map(d => [d / 31, String(d + 1)]),
  day: narrow => [0, 3, 6, 9, 12, 15, 18, 21].map(k => [k / 24, narrow && k % 6 ? '' : `${String(k).padStart(2, '0')}:00`]),
  hour: narrow => [0, 10, 20, 30, 40, 50].map(k => [k / 60, narrow && k % 20 ? '' : `:${String(k).padStart(2, '0')}`]),
  minute: narrow => [0, 10, 20, 30, 40, 50].map(k => [k / 60, narrow && k % 20 ? '' : `${k} s`]),
};

const rowHeight = 25;
const top = 20;
const markHeight = 17;

// An Edit is a change of the schedule, which the ledger marks at its time.
export type Edit = { at: number; text: string };

type Props = {
  ticks: Tick[];
  soon: number[];
  edits: Edit[];
  until: number; // a moment in the last row
  since: number; // rows before it are left out: there was no schedule
  scale: Scale;
  zone: string;
  chosen: number;
  choose: (at: number) => void;
};

// Ledger draws one outcome for each tick, at its time. Clicks choose the nearest tick, and so do the arrow keys.
export function Ledger({ ticks, soon, edits, until, since, scale, zone, chosen, choose }: Props) {
  const { ref, width } = useWidth();
  const box = useRef<SVGSVGElement>(null);
  const narrow = width < 640;
  const left = narrow ? 50 : 92;
  let count = narrow ? Math.min(scale.rows, 8) : scale.rows;
  while (count > 3 && rowStart(until, scale, zone, count - 2) <= since) count--;
  const height = top + count * rowHeight;

  const rows = Array.from({ length: count }, (_, i) => {
    const from = rowStart(until, scale, zone, count - 1 - i);
    return { from, to: i === count - 1 ? Infinity : rowStart(until, scale, zone, count - 2 - i), ticks: [] as { at: number; kind: string }[] };
  });
  const put = (at: number, kind: string) => rows.findLast(r => r.from <= at && at < Math.min(r.to, r.from + scale.span * 1.05))?.ticks.push({ at, kind });
  for (const k of ticks) put(ms(k.at), tickKind(k));
  for (const at of soon) put(at, 'soon');

  const most = Math.max(...rows.map(r => r.ticks.length), scale.unit === 'month' ? 31 : 24);
  const w = Math.min((width - left) / most, 14);
  const x = (from: number, at: number) => left + ((at - from) / scale.span) * (width - left - w);

  const near = (i: number, at: number) =>
    rows[i]?.ticks.reduce<{ at: number; kind: string } | undefined>((best, k) => (!best || Math.abs(k.at - at) < Math.abs(best.at - at) ? k : best), undefined);
  const under = (ev: MouseEvent) => {
    const b = box.current!.getBoundingClientRect();
    const i = Math.floor((ev.clientY - b.top - top) / rowHeight);
    return rows[i] && near(i, rows[i]!.from + ((ev.clientX - b.left - left - w / 2) / (width - left - w)) * scale.span);
  };
  const keys = (ev: KeyboardEvent) => {
    const i = rows.findLastIndex(r => r.from <= chosen);
    const all = rows.flatMap(r => r.ticks);
    const j = all.findIndex(k => k.at === chosen);
    const steps: Record<string, () => { at: number } | undefined> = {
      ArrowLeft: () => all[j - 1],
      ArrowRight: () => all[j + 1],
      ArrowUp: () => near(i - 1, rows[i - 1] ? rows[i - 1]!.from + chosen - rows[i]!.from : 0),
      ArrowDown: () => near(i + 1, rows[i + 1] ? rows[i + 1]!.from + chosen - rows[i]!.from : 0),
    };
    const next = steps[ev.key]?.();
    if (next) choose(next.at);
    if (ev.key.startsWith('Arrow')) ev.preventDefault();
  };

  // Marks are many and their picture changes seldom, so the tip follows the pointer without drawing anything again.
  useEffect(() => {
    const svg = box.current;
    const move = (ev: PointerEvent) => {
      const k = under(ev);
      const edit = (ev.target as Element).getAttribute('data-edit');
      if (edit) svg!.setAttribute('data-tip', edit);
      else if (k) svg!.setAttribute('data-tip', `${clock(k.at, zone)}  ${t(outcomes[k.kind]!)}`);
      else svg!.removeAttribute('data-tip');
    };
    svg?.addEventListener('pointermove', move);
    return () => svg?.removeEventListener('pointermove', move);
  });

  const row = rows.findLast(r => r.from <= chosen);
  const i = row ? rows.indexOf(row) : -1;
  const present = rows.at(-1)!.from + scale.span > now.value ? now.value : 0;
  return h(
    'div.ledger-box',
    { ref, tabIndex: 0, role: 'group', 'aria-label': t('Tick history: use the arrow keys to select a tick'), onkeydown: keys, style: { minHeight: `${height}px` } },
    width > 0 &&
      h(
        'svg.strip.ledger',
        {
          ref: box,
          width,
          height,
          viewBox: `0 0 ${width} ${height}`,
          role: 'img',
          'aria-label': t('Tick outcomes by time'),
          onclick: (ev: MouseEvent) => {
            const k = under(ev);
            if (k) choose(k.at);
          },
        },
        axes[scale.unit](narrow).map(([share, text]) => {
          const px = left + share * (width - left - w) + w / 2;
          return h('g', { key: share }, h('text', { x: px - 4, y: 11 }, text), h('line.grid', { x1: px - w / 2 - 1, x2: px - w / 2 - 1, y1: top - 4, y2: height }));
        }),
        rows.map((r, k) => {
          const y = top + k * rowHeight;
          const weekend = scale.unit === 'day' && local(r.from + 36e5, zone).weekday % 6 === 0;
          return h(
            'g',
            { key: r.from },
            weekend && h('rect.night', { x: 0, y: y + 1, width, height: rowHeight - 1 }),
            h('text.day', { x: 0, y: y + 18 }, rowLabel(r.from, scale, zone, narrow)),
            h('line.grid', { x1: 0, x2: width, y1: y + rowHeight + 0.5, y2: y + rowHeight + 0.5 }),
          );
        }),
        drawTicks(
          rows.flatMap((r, k) => r.ticks.map(tick => ({ kind: tick.kind, x: x(r.from, tick.at), y: top + k * rowHeight + rowHeight - 4 }))),
          w,
          markHeight,
        ),
        edits.map((edit, n) => {
          const k = rows.findLastIndex(r => r.from <= edit.at);
          return k >= 0 && h('path.edit', { key: n, 'data-edit': `${clock(edit.at, zone)}  ${edit.text}`, d: `M${x(rows[k]!.from, edit.at) + w / 2 - 5} ${top + k * rowHeight + 1}h10l-5 8z` });
        }),
        present > 0 &&
          h('line.now-line', { x1: x(rows.at(-1)!.from, present), x2: x(rows.at(-1)!.from, present), y1: height - rowHeight, y2: height }),
        row && chosen > 0 && h('rect.chosen', { x: x(row.from, chosen) - 1, y: top + i * rowHeight + 1, width: w + 2, height: rowHeight - 1, rx: 2 }),
      ),
  );
}
