import { h } from './h';
import { type Key, t, word } from './words';

// The marks of states and of ticks. Each has a form of its own, so that colour is never the only sign.

const ring = { cx: 7, cy: 7, r: 5.2, fill: 'none', stroke: 'currentColor', 'stroke-width': 1.5 };
const line = (d: string, more?: object) =>
  h('path', { d, fill: 'none', stroke: 'currentColor', 'stroke-width': 1.6, 'stroke-linecap': 'round', 'stroke-linejoin': 'round', ...more });
const cut = { stroke: 'var(--bg)', 'stroke-width': 1.7, 'stroke-linecap': 'round', 'stroke-linejoin': 'round', fill: 'none' };

const glyphs = {
  scheduled: () => [h('circle', ring), line('M7 4.2V7l1.9 1.3')],
  ready: () => [h('circle', ring), h('circle', { cx: 7, cy: 7, r: 2, fill: 'currentColor' })],
  assigned: () => [h('circle', ring), h('path', { d: 'M1.8 7a5.2 5.2 0 0 0 10.4 0z', fill: 'currentColor' })],
  running: () => [
    h('circle', { ...ring, opacity: 0.35 }),
    line('M7 1.8A5.2 5.2 0 0 1 12.2 7', { class: 'mark-spin', 'stroke-width': 2 }),
    h('path', { d: 'M5.6 4.7v4.6L9.5 7z', fill: 'currentColor' }),
  ],
  retrying: () => [line('M12 7a5 5 0 1 1-1.5-3.6M12 1.5v2.7H9.3'), h('circle', { cx: 7, cy: 7, r: 1.5, fill: 'currentColor' })],
  succeeded: () => [h('circle', { cx: 7, cy: 7, r: 6, fill: 'currentColor' }), h('path', { d: 'M4.3 7.2 6.3 9.2 9.9 5.1', ...cut })],
  failed: () => [h('path', { d: 'M7 .2 13.8 7 7 13.8.2 7z', fill: 'currentColor' }), h('path', { d: 'M5.2 5.2l3.6 3.6M8.8 5.2 5.2 8.8', ...cut })],
  canceled: () => [h('circle', ring), line('M3.5 10.5l7-7')],
  expired: () => [
    line('M3.5 1.8h7M3.5 12.2h7M4.2 1.8c0 3 5.6 4 5.6 10.4M9.8 1.8c0 3-5.6 4-5.6 10.4', { 'stroke-width': 1.4 }),
  ],
  blocked: () => [
    h('rect', { x: 2, y: 2, width: 10, height: 10, rx: 1.5, fill: 'none', stroke: 'currentColor', 'stroke-width': 1.5, 'stroke-dasharray': '2.4 2' }),
  ],
  skipped: () => [h('circle', { ...ring, 'stroke-dasharray': '2.4 2' }), line('M4.5 7h5')],
  paused: () => [line('M4.7 3v8M9.3 3v8', { 'stroke-width': 2.4 })],
  paused_on_failure: () => [line('M4.7 3v8M9.3 3v8', { 'stroke-width': 2.4 })],
  warn: () => [h('path', { d: 'M7 1 13.5 12.5H.5z', fill: 'currentColor' }), h('path', { d: 'M7 5v3.5M7 10.4v.1', ...cut })],
  note: () => [h('circle', ring), line('M7 6.6v3M7 4.3v.1')],
  person: () => [
    h('circle', { cx: 7, cy: 4.2, r: 2.7, fill: 'currentColor' }),
    h('path', { d: 'M1.8 13c.4-3.4 2.4-4.8 5.2-4.8s4.8 1.4 5.2 4.8z', fill: 'currentColor' }),
  ],
};

export type Mark = keyof typeof glyphs;

const colors: Record<Mark, string> = {
  scheduled: 'slate',
  ready: 'brass',
  assigned: 'blue',
  running: 'blue',
  retrying: 'amber',
  succeeded: 'green',
  failed: 'ruby',
  canceled: 'slate',
  expired: 'slate',
  blocked: 'slate',
  skipped: 'slate',
  paused: 'slate',
  paused_on_failure: 'amber',
  warn: 'amber',
  note: 'slate',
  person: 'brass',
};

export const states: Record<string, Key> = {
  scheduled: 'Scheduled',
  ready: 'Ready',
  assigned: 'Assigned',
  running: 'Running',
  retrying: 'Retrying',
  succeeded: 'Succeeded',
  failed: 'Failed',
  canceled: 'Canceled',
  expired: 'Expired',
  blocked: 'Blocked',
  skipped: 'Skipped',
  paused: 'Paused',
  paused_on_failure: 'Paused on failure',
};

export const mark = (kind: string, size = 14) => {
  const name: Mark = kind in glyphs ? (kind as Mark) : 'note';
  return h('svg', { key: name, class: `c-${colors[name]}`, viewBox: '0 0 14 14', width: size, height: size, 'aria-hidden': true }, glyphs[name]());
};

export const stateWord = (kind: string) => word(states[kind] ?? kind);
export const state = (kind: string) => h('span.state', { class: kind === 'failed' ? 'c-ruby' : '' }, mark(kind), stateWord(kind));

// What a tick may have become, in the order of legends.
export const outcomes: Record<string, Key> = {
  ran: 'ran',
  trial: 'ran as canary',
  late: 'ran late',
  failed: 'ran and failed',
  live: 'still running',
  skipped: 'skipped',
  merged: 'merged',
  missed: 'missed',
  paused: 'paused',
  blocked: 'blocked',
  soon: 'upcoming',
};

// tickPath draws a tick's mark as a path, in a box of w by H with its foot at y. A tick that simply ran is a hairline, as on a dial; what
// fared otherwise is broad, and is known by its form before its colour:
//   late: a bar with a gap near its head · failed: a bar cut through the middle · live: a bar with a flag · skipped: a short bar
//   merged: a dot · missed: an outline · paused: two dots · blocked: a crossed outline · trial: a pin · to come: a short hairline
// All marks of a kind are one path: a ledger may have ten thousand.
export function tickPath(kind: string, x: number, y: number, w: number, H: number): string {
  const broad = Math.max(2.4, Math.min(w * 0.7, 7));
  const middle = x + w / 2;
  const f = (n: number) => Math.round(n * 10) / 10;
  const bar = (top: number, height: number, width = broad) =>
    `M${f(middle - width / 2)} ${f(top)}h${f(width)}v${f(height)}h${f(-width)}z`;
  const dot = (cy: number, r: number) => `M${f(middle - r)} ${f(cy)}a${f(r)} ${f(r)} 0 1 0 ${f(2 * r)} 0a${f(r)} ${f(r)} 0 1 0 ${f(-2 * r)} 0z`;
  const outline = `M${f(middle - broad / 2 + 0.5)} ${f(y - H + 0.5)}h${f(broad - 1)}v${f(H - 1)}h${f(1 - broad)}z`;
  const flag = Math.min(w * 0.75, 7);

  switch (kind) {
    case 'ran':
      return bar(y - H * 0.86, H * 0.86, Math.min(1.6, w * 0.34));
    case 'trial':
      return dot(y - H * 0.86, Math.min(w * 0.3, 2.2)); // the pin on the head of a tick that ran
    case 'late':
      return bar(y - H, H * 0.18) + bar(y - H * 0.7, H * 0.7);
    case 'failed':
      return bar(y - H, H * 0.42) + bar(y - H * 0.42, H * 0.42);
    case 'live':
      return `${bar(y - H, H, 2.2)}M${f(middle + 1.1)} ${f(y - H)}h${f(flag)}l-2 ${f(H * 0.16)}l2 ${f(H * 0.16)}h${f(-flag)}z`;
    case 'skipped':
      return bar(y - H * 0.34, H * 0.34);
    case 'merged':
      return dot(y - 2.2, Math.min(broad / 2, 2));
    case 'paused':
      return dot(y - 2.2, Math.min(broad / 2, 1.7)) + dot(y - 8, Math.min(broad / 2, 1.7));
    case 'missed':
      return outline;
    case 'blocked':
      return `${outline}l${f(broad - 1)} ${f(H - 1)}`;
    default:
      return bar(y - H * 0.4, H * 0.4, Math.min(1.5, w * 0.34));
  }
}

// ticks draws many marks, one path a kind.
export function ticks(list: { kind: string; x: number; y: number }[], w: number, H: number) {
  const byKind = new Map<string, string[]>();
  const add = (kind: string, x: number, y: number) => {
    const paths = byKind.get(kind);
    if (paths) paths.push(tickPath(kind, x, y, w, H));
    else byKind.set(kind, [tickPath(kind, x, y, w, H)]);
  };
  for (const { kind, x, y } of list) {
    if (kind === 'trial') add('ran', x, y);
    add(kind, x, y);
  }
  return [...byKind].map(([kind, paths]) => h('path', { key: kind, class: `t-${kind}`, d: paths.join('') }));
}

export const tickMark = (kind: string, w = 10, H = 13) =>
  h('svg.strip', { width: w + 3, height: H + 5, 'aria-hidden': true }, ticks([{ kind, x: 0, y: H + 4 }], w, H));

export const legend = (kinds: string[], counts?: Record<string, string>) =>
  h(
    'div.legend',
    kinds.map(k => h('span', { key: k }, tickMark(k), counts && h('b.num', counts[k]), t(outcomes[k]!))),
  );

// strip draws the last ticks of a schedule and the next ones, with the present between them.
// "room" is for how many: so the present stands in one line through all rows, also of those that are young.
export function strip(past: string[], soon: number, { w = 7, H = 20, label = '', room = past.length, ahead = soon } = {}) {
  const W = room * w + 8 + ahead * w;
  const left = (room - past.length) * w;
  const bad = past.filter(k => !['ran', 'trial', 'late', 'live'].includes(k)).length;
  const nowX = room * w + 4;
  return h(
    'svg.strip',
    {
      width: W,
      height: H + 6,
      viewBox: `0 0 ${W} ${H + 6}`,
      role: 'img',
      'aria-label': label || t('Recent ticks: {m} of {n} with problems', { n: past.length, m: bad }),
    },
    ticks(
      [
        ...past.map((kind, i) => ({ kind, x: left + i * w, y: H + 5 })),
        ...Array.from({ length: soon }, (_, i) => ({ kind: 'soon', x: nowX + 4 + i * w, y: H + 5 })),
      ],
      w,
      H,
    ),
    h('line.now-line', { x1: nowX, x2: nowX, y1: 0, y2: H + 6, 'stroke-width': 1.5 }),
  );
}

// spark is a curve of few points, for a glance.
export function spark(values: number[], { w = 84, H = 26, color = 'slate' } = {}) {
  if (values.length < 2) return null;
  const top = Math.max(...values) || 1;
  const points = values.map((v, i) => `${((i * w) / (values.length - 1)).toFixed(1)} ${(H - 2 - (v / top) * (H - 5)).toFixed(1)}`);
  return h(
    'svg',
    { class: `c-${color}`, width: w, height: H, viewBox: `0 0 ${w} ${H}`, 'aria-hidden': true },
    h('path', { d: `M${points.join('L')}L${w} ${H}L0 ${H}z`, fill: 'currentColor', opacity: 0.12 }),
    h('path', { d: `M${points.join('L')}`, fill: 'none', stroke: 'currentColor', 'stroke-width': 1.5, 'stroke-linejoin': 'round' }),
  );
}
