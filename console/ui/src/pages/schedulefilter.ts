import { baseKey, quoteName, withNames, without, withTyped } from '../filter';
import { h } from '../h';
import { icon } from '../icons';
import { exactParam, go, to } from '../router';
import { type Key, t, word } from '../words';

const names: Record<string, Key> = { text: 'ID or task', tenant: 'Tenant', task: 'Task', queue: 'Queue', prefix: 'ID prefix', paused: 'Paused', failing: 'Failing' };

const nameOf = (key: string) => word(names[key] ?? key);

const states: [query: string, name: Key][] = [
  ['', 'Any state'],
  ['failing=true', 'Failing'],
  ['paused=true', 'Paused'],
  ['paused=false', 'Not paused'],
];

// scheduleFilterOf returns the parameters of an address that select schedules.
export const scheduleFilterOf = (query: URLSearchParams) => new URLSearchParams([...query].filter(([key, value]) => Object.hasOwn(names, baseKey(key)) && value));

export const scheduleChips = (filter: URLSearchParams) =>
  [...filter].map(([key, value]) => {
    const state = states.find(([query]) => query === `${key}=${value}`);
    return state ? { name: t('State'), text: t(state[1]) } : { name: key === 'operation' ? t('Operation') : nameOf(baseKey(key)), text: key === baseKey(key) ? value : quoteName(value) };
  });

// scheduleFilterLine edits the filter in the address. A change returns to the first page.
export function scheduleFilterLine(filter: URLSearchParams) {
  const show = (query: URLSearchParams) => go(to('schedules', scheduleFilterOf(query)), true);
  const edit = (key: string, text: string) => show(filter.has(exactParam(key)) ? withNames(filter, key, [text]) : withTyped(filter, key, text));
  const field = (key: string, attributes = {}) =>
    h('input', {
      type: 'search',
      autocomplete: 'off',
      value: [...filter.getAll(key), ...filter.getAll(exactParam(key))].join(),
      placeholder: nameOf(key),
      'aria-label': nameOf(key),
      oninput: (ev: Event) => edit(key, (ev.target as HTMLInputElement).value),
      ...attributes,
    });
  const state = states.find(([query]) => String(filter).split('&').includes(query))?.[0] ?? '';
  const choose = (ev: Event) => show(new URLSearchParams(`${without(filter, 'paused', 'failing')}&${(ev.target as HTMLSelectElement).value}`));

  return h(
    'div.schedule-filter',
    { key: 'filter', role: 'search' },
    h('label.field', icon('search', 14), field('text', { id: 'filter', 'aria-label': t('Search schedules') })),
    ['tenant', 'task', 'queue', 'prefix'].map(key => h('label.field', { key }, field(key))),
    h('select.field', { 'aria-label': t('State'), value: state, onchange: choose }, states.map(([query, name]) => h('option', { key: name, value: query }, t(name)))),
  );
}
