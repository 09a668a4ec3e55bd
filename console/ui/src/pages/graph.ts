import { useEffect } from 'preact/hooks';
import { h } from '../h';
import { mark, stateWord, ticks } from '../marks';
import { markOf, nameOf } from '../steps';
import { ms, span } from '../time';
import { useWidth } from '../track';
import type { Step, Workflow } from '../types';
import { t } from '../words';
import { isFinal, kindOf } from './runrow';
import { isApproval } from './signal';
import { stepKind } from './stepkind';

const boxHeight = 54;

type Props = { workflow: Workflow; chosen: Step | undefined; pick: (s: Step) => void };

type Point = { x: number; y: number };

// A Layout places the steps' boxes, and draws the arrow between two boxes given their corners.
type Layout = { width: number; height: number; boxWidth: number; at: (s: Step) => Point; arrow: (from: Point, to: Point) => string };

const arrowhead = 'm-4 -3.5l4 3.5-4 3.5';

// inColumns puts each step to the right of its dependencies.
function inColumns(w: Workflow, width: number): Layout {
  const [boxWidth, laneHeight, leastGap] = [178, 76, 44];
  const columns = Math.max(w.columns, 1);
  const dx = Math.max(boxWidth + leastGap, Math.min((width - boxWidth - 6) / Math.max(columns - 1, 1), boxWidth + 120));
  return {
    width: (columns - 1) * dx + boxWidth + 6,
    height: Math.max(w.lanes, 1) * laneHeight,
    boxWidth,
    at: s => ({ x: s.column * dx, y: 8 + s.lane * laneHeight }),
    arrow: (a, b) => {
      const [x1, y1, y2] = [a.x + boxWidth, a.y + boxHeight / 2, b.y + boxHeight / 2];
      const m = (x1 + b.x) / 2;
      return `M${x1} ${y1}C${m} ${y1} ${m} ${y2} ${b.x - 5} ${y2}${arrowhead}`;
    },
  };
}

// inRows puts each step below its dependencies, with the arrows in a margin, so that any graph fits a phone's width.
// The steps of one column stay close together.
function inRows(w: Workflow, width: number): Layout {
  const [margin, rowHeight, columnGap] = [48, boxHeight + 8, 12];
  const sorted = [...w.steps].sort((a, b) => a.column - b.column || a.lane - b.lane);
  const rows = new Map(sorted.map((s, i) => [s, i]));
  return {
    width,
    height: 8 + sorted.length * rowHeight + (w.columns - 1) * columnGap,
    boxWidth: width - margin - 8,
    at: s => ({ x: margin, y: 8 + rows.get(s)! * rowHeight + s.column * columnGap }),
    arrow: (a, b) => {
      const [y1, y2] = [a.y + boxHeight - 14, b.y + 18];
      const bend = margin - Math.min(26 + (y2 - y1) / 10, margin + 12);
      return `M${margin} ${y1}C${bend} ${y1} ${bend} ${y2} ${margin - 5} ${y2}${arrowhead}`;
    },
  };
}

// Graph draws the steps and their dependencies.
export function Graph({ workflow: w, chosen, pick }: Props) {
  const { ref, width } = useWidth();
  const columns = inColumns(w, width);
  const { width: W, height: H, boxWidth, at, arrow } = width < 600 && columns.width > width ? inRows(w, width) : columns;
  const nameLength = Math.floor((boxWidth - 42) / 8);
  const byName = new Map(w.steps.map(s => [nameOf(s), s]));

  // Of hundreds of steps the box shows a few: at first those around the chosen one.
  useEffect(() => {
    const box = document.querySelector('.graph-box');
    if (!chosen || !box) return;
    const { x, y } = at(chosen);
    box.scrollTo(x + (boxWidth - box.clientWidth) / 2, y + (boxHeight - box.clientHeight) / 2);
  }, [width > 0]);

  return h('div', { ref }, width > 0 && draw());

  function draw() {
    return h(
      'svg.graph',
      { width: W, height: H, viewBox: `-2 -2 ${W} ${H}`, role: 'group', 'aria-label': t('Steps and dependencies') },
      w.steps.flatMap(s => (s.after ?? []).map(a => edge(byName.get(a), s))),
      w.steps.map(node),
    );
  }

  function edge(from: Step | undefined, to: Step) {
    if (!from) return null;
    return h('path.edge', {
      key: `${nameOf(from)}→${nameOf(to)}`,
      class: from.state === 'succeeded' ? 'done' : '',
      d: arrow(at(from), at(to)),
    });
  }

  function node(s: Step) {
    const { x, y } = at(s);
    const kind = kindOf(s);
    const parts = s.parts ?? [];
    const room = Math.min(6.4, 154 / Math.max(parts.length, 1));
    return h(
      'g.node',
      {
        key: nameOf(s),
        class: `${kind}${s === chosen ? ' is' : ''}`,
        transform: `translate(${x} ${y})`,
        tabindex: 0,
        role: 'button',
        'aria-pressed': String(s === chosen),
        'aria-description': stateWord(kind),
        'data-tip': nameOf(s).length > nameLength ? nameOf(s) : undefined,
        onclick: () => pick(s),
        onkeydown: (ev: KeyboardEvent) => {
          if (ev.key !== 'Enter' && ev.key !== ' ') return;
          ev.preventDefault();
          pick(s);
        },
      },
      parts.length > 0 && h('rect.pile', { x: 4, y: -4, width: boxWidth, height: boxHeight, rx: 7 }),
      h('rect.box', { width: boxWidth, height: boxHeight, rx: 7 }),
      h('g', { transform: 'translate(12 11)' }, mark(isApproval(s) ? 'person' : kind)),
      h('text.name', { x: 34, y: 22.5 }, cut(nameOf(s), nameLength)),
      parts.length
        ? parts.length > 40
          ? shares(parts)
          : h('g.strip', ticks(parts.map((p, i) => ({ kind: markOf(p), x: 12 + i * room, y: 46 })), room, 13))
        : h('text.sub', { x: 12, y: 41 }, cut(under(s), 25)),
    );
  }
}

// shares is a bar of how many fared how, where there are too many for a mark each.
function shares(parts: { state: string }[]) {
  const kinds = [['ran', 'ok'], ['live', 'blue'], ['failed', 'bad'], ['skipped', 'line']] as const;
  let x = 12;
  return kinds.map(([kind, color]) => {
    const width = (parts.filter(p => markOf(p) === kind).length / parts.length) * 154;
    x += width;
    return width > 0 && h('rect', { key: kind, class: `share-${color}`, x: x - width, y: 36, width: Math.max(width - 1, 1.5), height: 7 });
  });
}

export const cut = (text: string, room: number) => (text.length > room ? `${[...text].slice(0, room - 1).join('')}…` : text);

function under(s: Step): string {
  if (s.signal && !isFinal(s)) return t(isApproval(s) ? 'waiting for approval' : 'waiting for a signal');
  const begun = s.started ?? ((s.signal || s.step_kind === 'update') && s.created);
  const took = begun && s.finished && s.step_kind !== 'marker' && s.step_kind !== 'reply' && span(ms(s.finished) - ms(begun));
  return [stepKind(s), took].filter(Boolean).join(' · ') || s.task;
}
