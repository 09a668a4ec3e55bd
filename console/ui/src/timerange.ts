import { useSignal } from '@preact/signals';
import { without } from './filter';
import { dialog, dialogBody, dialogFoot, openMenu } from './floats';
import { h, type Kids } from './h';
import { readTime } from './pages/tick';
import { button, input } from './parts';
import { go, route, to } from './router';
import { meta } from './session';
import { goDuration, ms, now, offset, span, zone, zoneText } from './time';
import { type Key, t } from './words';

// A time range is stored in the URL as the absolute times "from" and "to", so
// that a shared link shows the same incident later.

export const minute = 60_000;
export const hour = 60 * minute;
export const day = 24 * hour;

const presets: [label: Key, length: number][] = [
  ['Last 15 minutes', 15 * minute],
  ['Last hour', hour],
  ['Last 6 hours', 6 * hour],
  ['Last 24 hours', day],
  ['Last 7 days', 7 * day],
  ['Last 30 days', 30 * day],
];

// retention returns the maximum age of finished runs in ms, or 0 if unlimited.
export const retention = (): number => goDuration(meta.value?.retention);

// withRange replaces the time range in query. A bound of 0 is left open.
export function withRange(query: URLSearchParams, from: number, until: number): URLSearchParams {
  const result = without(query, 'from', 'to');
  if (from) result.set('from', new Date(from).toISOString());
  if (until) result.set('to', new Date(until).toISOString());
  return result;
}

// formatLocal formats a time in the display zone for a datetime-local input.
const formatLocal = (at: number): string => (at ? new Date(at + offset(at)).toISOString().slice(0, 16) : '');

// parseBound parses a time in the display zone, a date, an RFC 3339 timestamp,
// or an age such as "6h". It returns 0 if text is none of these. A time of day
// means its first occurrence after start, if given, and otherwise its latest.
export function parseBound(text: string, start = 0): number {
  if (start && /^\d\d?:/.test(text)) {
    const onDay = (at: number) => readTime(`${formatLocal(at).slice(0, 10)} ${text}`, zone());
    return onDay(start) > start ? onDay(start) : onDay(start + day);
  }

  const age = /^-?(\d{1,4})([mhd])$/.exec(text);
  if (age) return now.peek() - Number(age[1]) * (age[2] === 'm' ? minute : age[2] === 'h' ? hour : day);

  // Date.parse alone would accept days such as February 30.
  const timestamp = /^(\d{4}-\d\d-\d\dT[\d:]+)(\.\d+)?(Z|[+-]\d\d:\d\d)$/.exec(text);
  if (timestamp) return (readTime(timestamp[1] ?? '', 'UTC') && ms(text)) || 0;
  return readTime(text.includes(':') ? text : `${text} 00:00`, zone());
}

function setRange(from: number, until = 0): void {
  const { path, query } = route.peek();
  go(to(...path, withRange(query, from, until)));
}

// rangePicker returns a button that sets the current page's time range.
export function rangePicker(): Kids {
  return button(t('Time range'), (ev) => openMenu(ev.currentTarget, rangeMenu), { icon: 'down', 'aria-haspopup': 'menu' });
}

function rangeMenu(): Kids {
  const item = (label: string, onclick: () => void) => h('button', { type: 'button', role: 'menuitem', onclick }, label);
  const last = (length: number) => () => setRange(Math.floor((now.peek() - length) / minute) * minute);
  const limit = retention();
  const { query } = route.value;
  return [
    presets.filter(([, length]) => !limit || length < limit).map(([label, length]) => item(t(label), last(length))),
    limit > 0 && item(t('Retention period ({d})', { d: span(limit) }), last(limit)),
    item(t('Custom range …'), () => dialog(t('Time range'), (close) => h(CustomRange, { close }))),
    (query.has('from') || query.has('to')) && item(t('Clear time range'), () => setRange(0)),
  ];
}

function CustomRange({ close }: { close: () => void }): Kids {
  const bound = (key: string) => ms(route.peek().query.get(key) ?? '');
  const fromText = useSignal(formatLocal(bound('from') || now.peek() - hour));
  const untilText = useSignal(formatLocal(bound('to')));
  const from = parseBound(fromText.value);
  const until = parseBound(untilText.value);
  const valid = from > 0 && (!untilText.value || until > from);

  const submit = (ev: Event) => {
    ev.preventDefault();
    close();
    setRange(from, until);
  };
  return h(
    'form',
    { onsubmit: submit },
    dialogBody(
      h(
        'div.pair',
        h('label.block', t('From'), h('span.field', input(fromText, { type: 'datetime-local' }))),
        h('label.block', t('To'), h('span.field', input(untilText, { type: 'datetime-local' }))),
      ),
      h('p.small.muted', t('Times are in {zone}. Leave the end empty to include new runs.', { zone: zoneText() === zone() ? zone() : `${zone()} (${zoneText()})` })),
      !valid && h('p.small.c-ruby', { role: 'alert' }, t('Enter a start time that is before the end time.')),
    ),
    dialogFoot(button(t('Go back'), close, { kind: 'quiet' }), h('button.btn.primary', { disabled: !valid }, t('Apply'))),
  );
}
