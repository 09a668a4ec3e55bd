import { h } from '../h';
import { nameOf } from '../steps';
import { hm, hms, ms, now, span } from '../time';
import { useWidth } from '../track';
import type { Step, Workflow } from '../types';
import { t } from '../words';
import { cut } from './graph';
import { isFinal, kindOf } from './runrow';

const rowHeight = 28;
const top = 22;
const colors: Record<string, string> = { succeeded: 'green', running: 'blue', failed: 'ruby', retrying: 'amber', canceled: 'slate' };
const nice = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 14400, 43200, 86400, 604800].map(s => s * 1000);

type Props = { workflow: Workflow; chosen: Step | undefined; pick: (s: Step) => void };

// Gantt draws the same steps in time: who waited for whom, and what took long.
export function Gantt({ workflow: w, chosen, pick }: Props) {
  const { ref, width } = useWidth();
  const left = width < 700 ? 96 : 150;
  const height = top + w.steps.length * rowHeight + 4;
  return h('div', { ref, style: { minHeight: `${height}px` } }, width > 0 && draw());

  function draw() {
    const live = !isFinal(w.run);
    const from = ms(w.run.created);
    const last = live ? now.value : Math.max(ms(w.run.finished), ...w.steps.map(s => ms(s.finished)));
    const to = Math.max(last, from + 1000) + (live ? (last - from) * 0.08 : 0);
    const x = (at: number) => left + ((at - from) / (to - from)) * (width - left);
    const step = nice.find(n => (to - from) / n <= width / 130) ?? to - from;
    const marks = Array.from({ length: Math.floor((to - from) / step) + 1 }, (_, i) => from + i * step);

    return h(
      'svg.timeline.gantt',
      { width, height, viewBox: `0 0 ${width} ${height}`, role: 'group', 'aria-label': t('Step timeline') },
      marks.map((at, i) =>
        h(
          'g',
          { key: i },
          h('line.grid', { x1: x(at), x2: x(at), y1: 16, y2: height }),
          x(at) < width - 40 && h('text', { x: x(at), y: 11, 'text-anchor': i ? 'middle' : 'start' }, i ? (step < 6e4 ? `+${span(at - from)}` : hm(at)) : hms(at)),
        ),
      ),
      w.steps.map((s, i) => {
        const y = top + i * rowHeight;
        const begun = ms(s.started);
        const end = ms(s.finished) || last;
        const ready = ms(s.created) || begun;
        return h(
          'g.bar-row',
          { key: nameOf(s), class: s === chosen ? 'is' : '', onclick: () => pick(s) },
          h('rect.back', { x: 0, y, width, height: rowHeight }),
          h('text.name', { x: 6, y: y + 18 }, cut(nameOf(s), 18)),
          begun > ready + (to - from) / 200 && h('line.wait', { x1: x(ready), x2: x(begun), y1: y + 14, y2: y + 14 }),
          begun > 0 &&
            h('rect', {
              class: `c-${colors[kindOf(s)] ?? 'slate'}`,
              x: x(begun),
              y: y + 6,
              width: Math.max(x(end) - x(begun), 3),
              height: 16,
              rx: 3,
              fill: 'currentColor',
              'data-tip': `${hms(begun)} – ${s.finished ? hms(end) : t('now')}\n${span(end - begun)}`,
            }),
          !begun && ready > 0 && s.signal && h('path.person', { d: `M${x(ready)} ${y + 6}v16m0 -8H${x(end)}` }),
        );
      }),
      live && [h('line.now-line', { x1: x(last), x2: x(last), y1: 14, y2: height }), h('path.now-head', { d: `M${x(last) - 4.5} 12h9l-4.5 6z` })],
    );
  }
}
