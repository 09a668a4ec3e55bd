import { signal, useSignal } from '@preact/signals';
import { useCallback, useRef } from 'preact/hooks';
import { type Bar, chartSummary, emptyBar, failureLines, stackedBar } from './bars';
import { h } from './h';
import { go, seenAt } from './router';
import { has } from './session';
import { hm, local, now } from './time';
import { t } from './words';

// The width of the window. Who turns a phone sees all that depends on it drawn again.
export const screenWidth = signal(innerWidth);
addEventListener('resize', () => {
  screenWidth.value = innerWidth;
});

// useWidth measures an element, so that what is drawn in it has the size of the screen's points: lines stay sharp, texts keep their size.
export function useWidth() {
  const width = useSignal(0);
  const watch = useRef<ResizeObserver | undefined>(undefined);
  const ref = useCallback((element: HTMLElement | null) => {
    watch.current?.disconnect();
    if (!element) return;
    const measure = () => {
      width.value = Math.floor(element.getBoundingClientRect().width);
    };
    measure();
    watch.current = new ResizeObserver(measure);
    watch.current.observe(element);
  }, []);
  return { ref, width: width.value };
}

type Props = {
  minutes: Map<number, Bar>; // by the minute's beginning
  soon?: Map<number, number>; // ticks to come
  size?: number; // height of the bars
  back?: number; // minutes shown before the present one
  ahead?: number;
  chosen?: number; // a minute
  label: string;
  say: (n: number) => string;
  open: (minute: number) => string; // the address of what a minute holds
};

const minute = 6e4;

// Track is the minute track: the last hour by the minute, and what is to come, over a rail like that of a dial. Failures stand at the
// foot of the bars, where they can be compared. "Now" is a brass hand.
export function Track({ minutes, soon, size = 22, back = 60, ahead = 20, chosen, label, say, open }: Props) {
  const { ref, width } = useWidth();
  const pulled = useSignal<number | null>(null); // where the hand is held
  const present = Math.floor(now.value / minute) * minute; // the minute: so it is drawn again each minute only
  return h('div', { ref, class: 'track-box', style: { height: `${size + 21}px` } }, width > 0 && draw());

  function draw() {
    const narrow = width < 800;
    const before = narrow ? Math.min(back, 28) : back;
    const after = soon ? (narrow ? 8 : ahead) : 0;
    const total = before + after;
    const w = width / total;
    const nowX = before * w;
    const head = size > 60 ? 14 : 3;
    const handX = pulled.value ?? nowX;
    const start = present - (before - 1) * minute;
    const list = Array.from({ length: before }, (_, i) => minutes.get(start + i * minute) ?? emptyBar());
    const top = Math.max(1, ...list.map(m => m.n));

    return h(
      'svg',
      { width, height: size + 21, viewBox: `0 0 ${width} ${size + 21}`, role: 'img', 'aria-label': `${label}. ${chartSummary(list)}` },
      list.map((m, i) => bar(m, i)),
      Array.from({ length: after }, (_, i) => {
        const n = soon!.get(present + (i + 1) * minute) ?? 0;
        const tall = Math.min(2 + n * 0.8, size * 0.55);
        return n > 0 && h('rect.soon', { x: nowX + i * w + w * 0.36, y: size - tall, width: Math.max(w * 0.28, 1.5), height: tall, rx: 1 });
      }),
      rail(),
      h('line.now-line', { x1: handX, x2: handX, y1: head > 3 ? 4 : 0, y2: size + 6.5 }),
      h('path.now-head', { d: `M${handX - 4.5} ${size + 13.5}h9l-4.5 -6z` }),
      list.map((m, i) => {
        const at = start + i * minute;
        return h('rect.hit', {
          key: i,
          x: i * w,
          y: 0,
          width: w,
          height: size + 20,
          'data-tip': `${hm(at)}  ${say(m.n)}${failureLines(m)}`,
          onclick: () => go(open(at)),
        });
      }),
      has('past') && grip(),
    );

    // grip is where the hand is taken. Pulled back, it leads all pages to that time.
    function grip() {
      const at = (x: number) => start + (x / w) * minute;
      const where = (ev: PointerEvent) => {
        const box = (ev.currentTarget as Element).closest('svg')!.getBoundingClientRect();
        return Math.max(0, Math.min(nowX, ev.clientX - box.left));
      };
      return h('rect.grip', {
        x: handX - 8,
        y: size + 2,
        width: 16,
        height: 19,
        'data-tip': t('View state as of {at}', { at: pulled.value === null ? '…' : hm(at(handX)) }),
        onpointerdown: (ev: PointerEvent) => {
          (ev.currentTarget as Element).setPointerCapture(ev.pointerId);
          pulled.value = where(ev);
        },
        onpointermove: (ev: PointerEvent) => {
          if (pulled.peek() !== null) pulled.value = where(ev);
        },
        onpointercancel: () => (pulled.value = null),
        onpointerup: () => {
          const x = pulled.peek();
          pulled.value = null;
          if (x !== null && nowX - x > 4) go(seenAt(Math.floor(Math.min(at(x), now.peek()) / 1000) * 1000)); // the present minute is not over
        },
      });
    }

    function bar(m: Bar, i: number) {
      if (!m.n) return null;
      const x = i * w + w * 0.14;
      const tall = Math.max(1.5, (m.n / top) * (size - head));
      const soft = i === before - 1 ? 0.55 : undefined; // the present minute is not over
      return h('g', { key: i, opacity: soft }, stackedBar(m, x, size, w * 0.72, tall));
    }

    function rail() {
      const marks: unknown[] = [];
      let lines = `M0 ${size + 2.5}H${width}M0 ${size + 6.5}H${width}`;
      for (let i = 0; i <= total; i++) {
        const at = start + i * minute;
        const m = local(at).minute;
        lines += `M${(i * w).toFixed(1)} ${size + 2.5}v4`;
        if (i === total) break;
        if (m % 5 === 0) marks.push(h('rect.rail-cell', { x: i * w, y: size + 2.5, width: w, height: 4 }));
        const middle = i * w + w / 2;
        if (m % 10 === 0 && middle > 15 && middle + 15 < width && Math.abs(middle - nowX) > 21) marks.push(h('text', { x: middle, y: size + 18, 'text-anchor': 'middle' }, hm(at)));
        if (at === chosen) marks.push(h('rect.chosen', { x: i * w, y: 0, width: w, height: size + 6.5 }));
      }
      return [h('path.rail', { d: lines }), marks];
    }
  }
}
