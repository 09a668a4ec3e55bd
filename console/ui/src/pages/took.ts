import { h } from '../h';
import { date, goDuration, ms, span } from '../time';
import { useWidth } from '../track';
import type { Day } from '../types';
import { t } from '../words';

const height = 112;
const foot = 14;

// Took shows how long the runs of a schedule take: a bar a day, from half of them to all except one in a hundred. Each tenfold is as high.
export function Took({ days, zone, live }: { days: Day[]; zone: string; live: number }) {
  const { ref, width } = useWidth();
  const left = width < 640 ? 50 : 92;
  const list = days.map(d => ({ at: ms(d.day), half: goDuration(d.took_p50), most: goDuration(d.took_p99) })).filter(d => d.half > 0);
  if (list.length < 2) return null; // one day says nothing beside itself

  const all = [...list.flatMap(d => [d.half, d.most]), ...(live ? [live] : [])];
  const low = Math.log10(Math.min(...all) * 0.6);
  const high = Math.log10(Math.max(...all) * 1.6);
  const y = (x: number) => height - foot - ((Math.log10(x) - low) / Math.max(high - low, 0.5)) * (height - foot - 14);
  const marks = [0.1, 1, 10, 100, 1e3, 1e4, 6e4, 6e5, 36e5, 36e6].filter(x => y(x) > 8 && y(x) < height - 4);
  const w = (width - left) / days.length;
  const middle = (at: number) => left + days.findIndex(d => ms(d.day) === at) * w + w / 2;

  return h(
    'section',
    h('h2.took-head', t('Run duration')),
    h(
      'div',
      { ref, style: { height: `${height}px` } },
      width > 0 &&
        h(
          'svg.strip.took',
          { width, height, viewBox: `0 0 ${width} ${height}`, role: 'img', 'aria-label': t('Run duration by day') },
          marks.map(x =>
            h('g', { key: x }, h('line.grid', { x1: left, x2: width, y1: y(x), y2: y(x) }), h('text', { x: left - 10, y: y(x) + 4, 'text-anchor': 'end' }, span(x).replace('.0', ''))),
          ),
          list.map(d =>
            h(
              'g',
              { key: d.at, 'data-tip': `${date(d.at + 36e5, zone)}\n${t('median {a}, p99 {b}', { a: span(d.half), b: span(d.most) })}` },
              h('rect.hit', { x: middle(d.at) - w / 2, y: 0, width: w, height }),
              h('rect.span', { x: middle(d.at) - 4, y: Math.min(y(d.most), y(d.half) - 3), width: 8, height: Math.max(y(d.half) - y(d.most), 3), rx: 1 }),
              h('rect.half', { x: middle(d.at) - 7, y: y(d.half) - 1, width: 14, height: 2 }),
            ),
          ),
          live > 0 && [
            h('circle.t-live', { cx: width - w / 2, cy: y(live), r: 3.5 }),
            h('text.live-text', { x: width - w / 2 - 10, y: y(live) + 4, 'text-anchor': 'end' }, t('current run, {d} so far', { d: span(live) })),
          ],
        ),
    ),
  );
}
