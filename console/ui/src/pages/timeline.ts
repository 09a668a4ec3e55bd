import { h } from '../h';
import { hm, hms, ms, now, span } from '../time';
import { useWidth } from '../track';
import type { Attempt, Run } from '../types';
import { t } from '../words';
import { isFinal } from './runrow';

// An axis keeps its scale, except for stretches in which nothing changes: those longer than `cap` of the width are cut short.
export function axis(times: number[], cap = 0.34) {
  const spans = times.slice(1).map((x, i) => x - times[i]!);
  const sum = spans.reduce((a, b) => a + b, 0) || 1;
  const raw = spans.map(d => Math.max(d / sum, 0.014));
  const cut = raw.map(x => Math.min(x, cap));
  const total = cut.reduce((a, b) => a + b, 0) || 1;
  const at = [0];
  cut.forEach((x, i) => at.push(at[i]! + x / total));
  return {
    at(x: number): number {
      let i = times.findIndex((v, k) => k > 0 && x <= v);
      if (i < 0) i = times.length - 1;
      if (i < 1) return 0;
      const share = (x - times[i - 1]!) / (times[i]! - times[i - 1]! || 1);
      return at[i - 1]! + (at[i]! - at[i - 1]!) * Math.max(0, Math.min(1, share));
    },
    cuts: cut.flatMap((_, i) => (cut[i]! / total < 0.9 * raw[i]! ? [(at[i]! + at[i + 1]!) / 2] : [])),
  };
}

const colors: Record<string, string> = { '': 'blue', succeeded: 'green', crashed: 'amber', interrupted: 'slate' };
const rowHeight = 34;
const top = 26;

// Timeline draws the attempts of a run on one axis, and when it probably ends; 0: nobody knows.
export function Timeline({ run, attempts, end: expected }: { run: Run; attempts: Attempt[]; end: number }) {
  const { ref, width } = useWidth();
  const height = top + attempts.length * rowHeight + 6;
  return h('div', { ref, style: { minHeight: `${height}px` } }, width > 0 && draw());

  function draw() {
    const live = !isFinal(run);
    const present = live ? now.value : 0;
    const narrow = width < 700;
    const left = narrow ? 96 : 176;
    const right = narrow ? 8 : 210;
    const created = ms(run.created);
    const next = run.state === 'scheduled' ? ms(run.due) : 0;
    const end = (a: Attempt) => ms(a.finished) || present || ms(run.finished);
    const times = [...new Set([created, ...attempts.flatMap(a => [ms(a.started), end(a)]), next, present, expected])].filter(x => x >= created).sort((a, b) => a - b);
    const ax = axis(times);
    const x = (at: number) => left + ax.at(at) * (width - left - right);

    return h(
      'svg.timeline',
      { width, height, viewBox: `0 0 ${width} ${height}`, role: 'img', 'aria-label': attempts.map(a => `${t('Attempt')} ${a.number}${a.worker ? ` (${a.worker})` : ''}: ${fate(a, end(a))}`).join('. ') },
      labels(),
      attempts.map((a, i) => {
        const y = top + i * rowHeight;
        const from = i ? end(attempts[i - 1]!) : created;
        const x1 = x(ms(a.started));
        const x2 = x(end(a));
        return h(
          'g',
          { key: a.number },
          x1 - x(from) > 2 && h('line.wait', { x1: x(from), x2: x1, y1: y + 14, y2: y + 14 }),
          h('rect', {
            class: `c-${colors[outcome(a)] ?? 'ruby'}`,
            x: x1,
            y: y + 6,
            width: Math.max(x2 - x1, 3),
            height: 16,
            rx: 3,
            fill: 'currentColor',
            'data-tip': `${hms(ms(a.started))} – ${a.finished ? hms(end(a)) : t('now')}\n${span(end(a) - ms(a.started))}`,
          }),
          !outcome(a) && expected > present && h('rect.rest', { x: x2, y: y + 6.5, width: Math.max(x(expected) - x2, 3), height: 15, rx: 3 }),
          outcome(a) === 'crashed' && h('path', { d: `M${x2 - 5} ${y + 3}l4 6-5 4 5 4-4 6`, stroke: 'var(--bg)', fill: 'none', 'stroke-width': 2 }),
          h('text.who', { x: 0, y: y + (a.worker ? 12 : 18) }, `${t('Attempt')} ${a.number}`),
          a.worker && h('text', { x: 0, y: y + 26, 'data-tip': `${t('Worker')} ${a.worker}` }, tail(`${t('Worker')} ${a.worker}`, narrow ? 14 : 26)),
          !narrow && h('text.said', { x: width - right + 14, y: y + 18 }, fate(a, end(a))),
        );
      }),
      ax.cuts.map(c => {
        const px = left + c * (width - left - right);
        const q = (height - top) / 4;
        const crack = `l-4 ${q}l6 ${q}l-5 ${q}l4 ${q}`;
        return h('path.cut', { key: c, d: `M${px - 3} ${top - 2}${crack}M${px + 4} ${top - 2}${crack}` });
      }),
      live && [h('line.now-line', { x1: x(present), x2: x(present), y1: 16, y2: height }), h('path.now-head', { d: `M${x(present) - 4.5} 14h9l-4.5 6z` })],
    );

    // Labels that would run into each other are left out; their lines stay.
    function labels() {
      let edge = -9;
      return times.map(at => {
        const px = x(at);
        const text = at === created ? hms(at) : at === expected ? (narrow ? '' : t('ETA {at}', { at: hm(at) })) : at === present ? (narrow ? '' : t('now')) : `+${span(at - created)}`;
        const wide = text.length * 6.6;
        const anchor = px > width - right - 40 ? 'end' : px < left + 20 ? 'start' : 'middle';
        const from = px - { start: 0, middle: wide / 2, end: wide }[anchor];
        const room = from > edge + 8;
        if (room) edge = from + wide;
        return h(
          'g',
          { key: at === present ? 'now' : at },
          room && text && h('text', { x: px, y: 12, 'text-anchor': anchor }, text),
          h('line.grid', { x1: px, x2: px, y1: 18, y2: height }),
        );
      });
    }
  }
}

// tail shortens a name from the left, because replicas usually differ only in their suffix.
const tail = (name: string, length: number) => (name.length > length ? `…${name.slice(1 - length)}` : name);

// An attempt without an outcome runs, or has succeeded.
const outcome = (a: Attempt) => a.outcome ?? (a.finished ? 'succeeded' : '');

function fate(a: Attempt, end: number): string {
  const d = span(end - ms(a.started));
  switch (outcome(a)) {
    case '':
      return t('running for {d}', { d });
    case 'succeeded':
      return t('succeeded in {d}', { d });
    case 'crashed':
      return end > ms(a.started) ? t('worker lost after {d}', { d }) : t('worker lost'); // it may not have reported its start
    case 'interrupted':
      return t('interrupted after {d}', { d });
    case 'retry_after':
      return t('snoozed after {d}', { d });
  }
  return t(a.error?.startsWith('panic') ? 'panicked after {d}' : 'failed after {d}', { d });
}
