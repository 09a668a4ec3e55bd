import { useSignal } from '@preact/signals';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { h, type Kids } from './h';
import { button } from './parts';
import { t } from './words';

// Browsers limit an element's width to a few million pixels.
const maxFactor = 2048;

export type Zoom = {
  factor: number;
  offset: number; // pixels scrolled out of view on the left
  controls: (focus: number | undefined) => Kids;
  viewport: (label: string, content: Kids) => Kids;
};

// useZoom magnifies a chart's horizontal axis, which is length pixels long and
// starts at margin. The chart keeps its size and draws only the visible part; an
// ordinary scroll container around it provides panning by touch, wheel and keyboard.
export function useZoom(margin: number, length: number): Zoom {
  const view = useSignal({ factor: 1, offset: 0 });
  const scroller = useRef<HTMLDivElement>(null);
  const { factor, offset } = view.value;
  useLayoutEffect(() => scroller.current?.scrollTo({ left: offset }), [factor]);

  // zoom multiplies the factor and puts a position of the axis (0 to 1) at a pixel.
  const zoom = (by: number, position: number, pixel: number) => {
    const next = Math.min(Math.max(view.peek().factor * by, 1), maxFactor);
    view.value = { factor: next, offset: Math.min(Math.max(position * length * next - pixel, 0), length * (next - 1)) };
  };
  const positionAt = (pixel: number) => (view.peek().offset + pixel) / (length * view.peek().factor);

  // The buttons center on focus, unless the user has scrolled away from it.
  const controls = (focus: number | undefined) => {
    const step = (by: number) => () => {
      const inView = focus !== undefined && positionAt(0) <= focus && focus <= positionAt(length);
      zoom(by, inView ? focus : positionAt(length / 2), length / 2);
    };
    return [
      button('−', step(0.5), { kind: 'tiny', disabled: factor === 1, 'aria-label': t('Zoom out'), tip: t('Zoom out') }),
      button('+', step(2), { kind: 'tiny', disabled: factor === maxFactor, 'aria-label': t('Zoom in'), tip: t('Zoom in') }),
      button(t('Reset zoom'), step(0), { kind: 'tiny quiet', disabled: factor === 1 }),
    ];
  };

  // Browsers report a pinch on a touchpad as a wheel event with Ctrl.
  const onwheel = (ev: WheelEvent) => {
    if (!ev.ctrlKey && !ev.metaKey) return;
    ev.preventDefault();
    const pixel = Math.max(ev.clientX - (ev.currentTarget as Element).getBoundingClientRect().left - margin, 0);
    zoom(2 ** (Math.min(Math.max(-ev.deltaY, -50), 50) / 50), positionAt(pixel), pixel);
  };
  const onscroll = (ev: Event) => {
    view.value = { ...view.peek(), offset: (ev.currentTarget as Element).scrollLeft };
  };
  const viewport = (label: string, content: Kids) =>
    h(
      'div.zoomable',
      { ref: scroller, tabIndex: 0, role: 'group', 'aria-label': label, onwheel, onscroll },
      h('div', { style: { width: `calc(100% + ${length * (factor - 1)}px)` } }, content),
    );
  return { factor, offset, controls, viewport };
}
