import { type Bar, chartSummary, emptyBar, failureLines, stackedBar } from './bars';
import { h, type Kids } from './h';
import { useData } from './live';
import { complaint } from './reasons';
import { go, to } from './router';
import { date, hm, ms, now, span } from './time';
import { day, hour, minute, retention, withRange } from './timerange';
import { useWidth } from './track';
import type { Count, Tally } from './types';
import { t, tn } from './words';

const maxBars = 100;
const steps = [minute, 2 * minute, 5 * minute, hour, 2 * hour, 6 * hour, 12 * hour];
const labelWidth = 96; // px
const axisHeight = 21; // px

// RangeChart charts the runs that match query over its time range. Clicking a
// bar lists its runs.
export function RangeChart({ query, size }: { query: URLSearchParams; size: number }): Kids {
  const { ref, width } = useWidth();
  const until = ms(query.get('to') ?? '');
  const end = until || now.value;
  const from = ms(query.get('from') ?? '') || end - (retention() || 30 * day);
  const step = steps.find((s) => end - from <= s * maxBars) ?? Math.ceil((end - from) / maxBars / day) * day;
  const start = Math.floor(from / step) * step;

  const hourly = step >= hour;
  const data = useData<Tally>(`runs/tally?${query}&by=state,${hourly ? 'hour' : 'minute'}`, '', hourly ? 30_000 : 5000);
  const bars = toBars(data.value?.counts ?? [], start, step, Math.max(1, Math.ceil((end - start) / step)));
  const top = Math.max(1, ...bars.map((bar) => bar.n));
  const slot = width / bars.length;
  const label = (at: number) => (now.peek() - start > day / 2 ? `${date(at)} ${hm(at)}` : hm(at));

  const column = (bar: Bar, i: number) => {
    const at = start + i * step;
    const x = i * slot;
    const labeled = i % Math.ceil(labelWidth / slot) === 0 && x + labelWidth * 0.8 < width;
    return h(
      'g',
      { key: at },
      stackedBar(bar, x + slot * 0.14, size, slot * 0.72, (bar.n / top) * (size - 3)),
      labeled && [h('path.rail', { d: `M${x + 0.5} ${size + 2.5}v5` }), h('text', { x, y: size + 18 }, label(at))],
      h('rect.hit', {
        x,
        width: slot,
        height: size + axisHeight,
        'data-tip': `${label(at)} – ${label(at + step)}\n${tn('{n} run', '{n} runs', bar.n)}${failureLines(bar)}`,
        onclick: () => go(to('runs', withRange(query, Math.max(at, from), Math.min(at + step, until || Infinity)))),
      }),
    );
  };
  const description = `${t('Runs per {d}', { d: span(step) })}. ${chartSummary(bars)}`;
  const chart = () =>
    h('svg', { width, height: size + axisHeight, role: 'img', 'aria-label': description }, h('path.rail', { d: `M0 ${size + 2.5}H${width}` }), bars.map(column));
  return h(
    'div.track-box',
    { ref, style: { height: `${size + axisHeight}px` } },
    data.problem ? h('p.small.muted', complaint(data.problem)) : width > 0 && chart(),
  );
}

function toBars(counts: Count[], start: number, step: number, length: number): Bar[] {
  const bars = Array.from({ length }, emptyBar);
  for (const count of counts) {
    const bar = bars[Math.floor((ms(count.time) - start) / step)];
    if (!bar) continue;
    bar.n += count.n;
    bar.failedAttempts += count.failed_attempts ?? 0;
    if (count.state === 'failed' || count.state === 'retrying') bar.bad += count.n;
    else bar.failedEarlier += count.ever_failed ?? 0;
  }
  return bars;
}
