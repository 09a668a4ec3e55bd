import { useSignal } from '@preact/signals';
import { chips, filterKeys, isKey, setFilter, withNames, withTyped, withValue, without } from '../filter';
import { toast } from '../floats';
import { h } from '../h';
import { icon } from '../icons';
import { useData } from '../live';
import { states } from '../marks';
import { displayError } from '../stored';
import { ms } from '../time';
import { parseBound } from '../timerange';
import type { Cause, Tally } from '../types';
import { num, t } from '../words';

type Hint = { text: string; more: string; done: boolean };

// splitFilter splits "key: value". It accepts a full-width colon, any case and the
// key's label. The key is '' for plain text.
function splitFilter(typed: string): [key: string, value: string] {
  const colon = typed.search(/[:：]/);
  const name = typed.slice(0, Math.max(colon, 0)).trim();
  const value = typed.slice(colon + 1).trim();
  if (/^meta\../i.test(name)) return [`meta.${name.slice(5)}`, value];
  const folded = name.normalize('NFKC').toLowerCase();
  const key = Object.entries(filterKeys).find(([k, label]) => k === folded || t(label).toLowerCase() === folded)?.[0];
  return key ? [key, key === 'state' ? value.toLowerCase() : value] : ['', typed.trim()];
}

// FilterLine is written as "key: value", or as any text. It proposes what there is, with its count.
export function FilterLine({ query, causes }: { query: URLSearchParams; causes: Cause[] }) {
  const text = useSignal('');
  const open = useSignal(false);
  const at = useSignal(-1);

  const [key, part] = splitFilter(text.value);
  const counted = ['state', 'task', 'queue', 'tenant'].includes(key);
  const tally = useData<Tally>(open.value && counted ? `runs/tally?${new URLSearchParams([...without(query, key), ['by', key]])}` : null, '', 60000).value;
  const list = open.value ? hints() : [];

  function hints(): Hint[] {
    if (!isKey(key)) {
      const typed = text.value.trim().toLowerCase();
      return Object.entries(filterKeys)
        .filter(([k, name]) => !['text', 'parent'].includes(k) && (k.startsWith(typed) || t(name).toLowerCase().startsWith(typed)))
        .map(([k, name]) => ({ text: `${k}:`, more: t(name), done: false }))
        .concat(typed ? [] : [{ text: 'meta.', more: t('metadata, such as meta.order:4711'), done: false }]);
    }
    if (key === 'cause') return causes.filter(c => displayError(c.error).includes(part)).map(c => ({ text: `cause:${c.cause}`, more: displayError(c.error), done: true }));
    if (!counted) return [];
    const all = (tally?.counts ?? []).map(c => ({ value: c[key as 'state'] ?? '', n: c.n }));
    if (key === 'state') for (const s of Object.keys(states)) if (s !== 'paused' && !all.some(x => x.value === s)) all.push({ value: s, n: 0 });
    return all
      .filter(x => x.value.includes(part))
      .slice(0, 10)
      .map(x => ({ text: `${key}:${x.value}`, more: tally ? num(x.n) : '', done: true }));
  }

  const enter = (typed: string, suggested = false) => {
    if (!typed.trim()) return;
    const [k, value] = splitFilter(typed);
    if (k === 'from' || k === 'to') return enterTime(k, value);
    text.value = '';
    at.value = -1;
    setFilter(suggested ? withNames(query, k, [typed.slice(k.length + 1)]) : withTyped(query, k || 'text', value));
  };
  const enterTime = (key: 'from' | 'to', typed: string) => {
    const time = parseBound(typed, key === 'to' ? ms(query.get('from') ?? '') : 0);
    if (!time) return toast(t('Enter a time such as 01:00, 2026-10-19 01:00 or 6h.'));
    const next = withValue(query, key, new Date(time).toISOString());
    if (next.has('to') && ms(next.get('to')!) <= ms(next.get('from') ?? '')) return toast(t('Enter a start time that is before the end time.'));
    text.value = '';
    setFilter(next);
  };
  const take = (hint: Hint) => {
    at.value = -1;
    if (hint.done) enter(hint.text, true);
    else text.value = hint.text;
  };
  const shown = chips(query, causes);

  const keys = (ev: KeyboardEvent) => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[ev.key];
    if (step && list.length) {
      ev.preventDefault();
      at.value = (at.value + step + list.length) % list.length;
    } else if (ev.key === 'Enter') {
      const hint = list[at.value];
      if (hint) take(hint);
      else enter(text.value);
    } else if (ev.key === 'Backspace' && !text.value && shown.length) {
      setFilter(without(query, ...shown.at(-1)!.keys));
    } else if (ev.key === 'Escape') {
      (ev.target as HTMLElement).blur();
    }
  };

  return h(
    'div.filter-box',
    h(
      'label.field.wrap',
      icon('search'),
      shown.map(c =>
        h(
          'span.chip',
          { key: c.keys[0] },
          h('span.faint', c.name),
          h('b.clip', c.text),
          h(
            'button',
            {
              type: 'button',
              'aria-label': t('Remove filter {k}', { k: c.name }),
              onclick: (ev: Event) => {
                ev.preventDefault();
                setFilter(without(query, ...c.keys));
              },
            },
            icon('x', 11),
          ),
        ),
      ),
      h('input', {
        id: 'filter',
        type: 'text',
        autocomplete: 'off',
        spellcheck: false,
        role: 'combobox',
        'aria-label': t('Filter'),
        'aria-expanded': String(list.length > 0),
        'aria-controls': 'hints',
        'aria-activedescendant': at.value >= 0 ? `hint-${at.value}` : undefined,
        placeholder: shown.length ? '' : t('task:  state:  queue:  cause:  or any text'),
        value: text.value,
        oninput: (ev: Event) => {
          text.value = (ev.target as HTMLInputElement).value;
          open.value = true;
          at.value = -1;
        },
        onclick: () => {
          open.value = true;
        },
        onblur: () => {
          open.value = false;
        },
        onkeydown: keys,
      }),
      h('kbd.hide-s', 'f'),
    ),
    h(
      'ul.menu.hints',
      { id: 'hints', role: 'listbox', 'aria-label': t('Suggestions'), hidden: !list.length },
      list.map((hint, i) =>
        h(
          'li',
          {
            key: hint.text,
            id: `hint-${i}`,
            role: 'option',
            'aria-selected': String(i === at.value),
            onpointerdown: (ev: Event) => {
              ev.preventDefault(); // the field keeps its focus
              take(hint);
            },
          },
          h('span.id', hint.text),
          h('span.faint.clip', hint.more),
        ),
      ),
    ),
  );
}

