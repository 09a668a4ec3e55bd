import { useSignal } from '@preact/signals';
import { h } from '../h';
import { nameOf } from '../steps';
import { date, hm, hms, ms, now, offset, span } from '../time';
import { type Interval, type TimeAxis, timeAxis, waitsBetween } from '../timeaxis';
import { useWidth } from '../track';
import type { Step, Workflow } from '../types';
import { t } from '../words';
import { useZoom } from '../zoom';
import { cut } from './graph';
import { isFinal, kindOf } from './runrow';

const rowHeight = 28;
const top = 22;
const right = 8;
const labelWidth = 96;
const colors: Record<string, string> = { succeeded: 'green', running: 'blue', failed: 'ruby', retrying: 'amber', paused_on_failure: 'amber', canceled: 'slate' };
const day = 864e5;
const tickSteps = [1, 2, 5, 10, 20, 50, 100, 200, 500, ...[1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 14400, 43200].map(s => s * 1000), day, 7 * day];

type Props = { workflow: Workflow; chosen: Step | undefined; pick: (s: Step) => void };

// Gantt draws the steps on a time axis. Periods in which no step executes are compressed.
export function Gantt({ workflow: w, chosen, pick }: Props) {
  const { ref, width } = useWidth();
  const compress = useSignal(true);
  const left = width < 700 ? 104 : 150;
  const length = Math.max(width - left - right, 1);
  const height = top + w.steps.length * rowHeight + 4;
  const zoom = useZoom(left, length);

  const live = !isFinal(w.run);
  const from = ms(w.run.created);
  const range = { from, to: Math.max(from + 1, live ? now.value : ms(w.run.finished), ...w.steps.map(s => ms(s.finished) || ms(s.started))) };
  const extent = (s: Step): Interval => ({ from: ms(s.started) || ms(s.created) || from, to: ms(s.finished) || range.to });
  const compressed = timeAxis(range, waitsBetween(range, w.steps.filter(executes).map(extent)));
  const axis = compress.value ? compressed : timeAxis(range, []);

  // Coordinates are relative to the plot, and clamped to just outside it.
  const pixel = (position: number) => Math.min(Math.max(position * length * zoom.factor - zoom.offset, -labelWidth), length + labelWidth);
  const x = (at: number) => pixel(axis.position(at));
  const focus = chosen && (axis.position(extent(chosen).from) + axis.position(extent(chosen).to)) / 2;

  return h(
    'div.stack',
    h(
      'div.row.wrap',
      h('h2', t('Timeline')),
      h('span.grow'),
      compressed.segments.some(s => s.compressed) &&
        h('label.row.small', h('input', { type: 'checkbox', checked: compress.value, onchange: () => (compress.value = !compress.value) }), t('Compress waits')),
      h('span.row', zoom.controls(focus)),
    ),
    h('div', { ref, style: { minHeight: `${height}px` } }, width > 0 && zoom.viewport(t('Step timeline'), draw())),
  );

  function draw() {
    const visible = { from: zoom.offset / (length * zoom.factor), to: (zoom.offset + length) / (length * zoom.factor) };
    const rows = (cls: string, content: (s: Step, y: number) => unknown) =>
      w.steps.map((s, i) => h('g.bar-row', { key: nameOf(s), class: `${cls}${s === chosen ? ' is' : ''}`, onclick: () => pick(s) }, content(s, top + i * rowHeight)));
    let labelEnd = -Infinity;
    return h(
      'svg.timeline.gantt',
      { width, height },
      rows('label', (s, y) => [h('rect.back', { x: 0, y, width, height: rowHeight }), h('text.name', { x: 6, y: y + 18 }, cut(nameOf(s), left < 150 ? 12 : 18))]),
      h(
        'svg',
        { x: left, width: length + right, height },
        ticks(axis, visible, (length * zoom.factor) / labelWidth).map(({ at, text }) => {
          const px = x(at);
          const labeled = px >= labelEnd && px + text.length * 7 < length + right;
          if (labeled) labelEnd = px + text.length * 7 + 8;
          return h('g', { key: at }, h('line.grid', { x1: px, x2: px, y1: 16, y2: height }), labeled && h('text', { x: px, y: 11 }, text));
        }),
        axis.segments
          .filter(s => s.compressed)
          .map(s =>
            h(
              'g.compressed',
              { key: s.from },
              h('rect', { x: x(s.from), y: top - 4, width: x(s.to) - x(s.from), height, 'data-tip': t('Compressed wait: {d}', { d: span(s.to - s.from) }) }),
              h('path', { d: [s.from, s.to].map(at => `M${x(at)} ${top - 4}V${height}`).join('') }),
            ),
          ),
        rows('bar', bar),
        live && [h('line.now-line', { x1: x(range.to), x2: x(range.to), y1: 14, y2: height }), h('path.now-head', { d: `M${x(range.to) - 4.5} 12h9l-4.5 6z` })],
      ),
    );
  }

  function bar(s: Step, y: number) {
    const { from: begun, to: end } = extent(s);
    const tip = `${hms(begun)} – ${s.finished ? hms(end) : t('now')}\n${span(end - begun)}`;
    if (isWait(s)) {
      const roomForText = x(end) - x(begun) > 44;
      return [
        h('path.person', { d: `M${x(begun)} ${y + 12}v12m0 -6H${x(end)}`, 'data-tip': tip }),
        roomForText && h('text.lasted', { x: (x(begun) + x(end)) / 2, y: y + 12, 'text-anchor': 'middle', 'data-tip': tip }, span(end - begun)),
      ];
    }
    const ready = ms(s.created) || begun;
    return (
      s.started && [
        x(begun) - x(ready) > 3 && h('line.wait', { x1: x(ready), x2: x(begun), y1: y + 14, y2: y + 14 }),
        h('rect', { class: `c-${colors[kindOf(s)] ?? 'slate'}`, x: x(begun), y: y + 6, width: Math.max(x(end) - x(begun), 3), height: 16, rx: 3, fill: 'currentColor', 'data-tip': tip }),
      ]
    );
  }
}

const isWait = (s: Step) => !!s.signal || s.step_kind === 'timer' || s.step_kind === 'update';

// executes reports whether a step occupied a worker from its start to its end, or to the present.
const executes = (s: Step) => !isWait(s) && !!s.started && (!!s.finished || s.state === 'running');

// ticks returns round times in the visible positions of an axis that has room for count labels.
function ticks(axis: TimeAxis, visible: Interval, count: number) {
  const step = tickSteps.find(n => axis.scale / n <= count) ?? Math.ceil(axis.scale / count / day) * day;
  const linear = axis.segments.filter(s => !s.compressed);
  const severalDays = date(linear[0]?.from ?? 0) !== date(linear.at(-1)?.to ?? 0);
  const label = (at: number) => {
    if (step >= day) return date(at);
    const time = step < 1000 ? `${hms(at)}.${String(at % 1000).padStart(3, '0')}` : step < 6e4 ? hms(at) : hm(at);
    return severalDays ? `${date(at)} ${time}` : time;
  };

  return linear.flatMap(s => {
    const timeAt = (position: number) => Math.min(Math.max(s.from + (position - s.position) * axis.scale, s.from), s.to);
    const [first, last] = [timeAt(visible.from), timeAt(visible.to)];
    const zone = offset(first);
    const times = [];
    for (let at = Math.ceil((first + zone) / step) * step - zone; at < last; at += step) times.push(at);
    if (!times.length && first < last) times.push(Math.ceil(first)); // a short segment still shows its time
    return times.map(at => ({ at, text: label(at) }));
  });
}
