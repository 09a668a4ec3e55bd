import { useSignal } from '@preact/signals';
import { type Kids, h } from '../h';
import { useData } from '../live';
import { type Mark, mark } from '../marks';
import { button, when } from '../parts';
import { asOf, to } from '../router';
import { goDuration, ms, span } from '../time';
import type { ObjectiveList, TaskObjective } from '../types';
import { type Key, num, t } from '../words';

const initialRows = 10;

// An objective with a lower rank is listed first.
const states: Record<string, { label: Key; mark: Mark; rank: number } | undefined> = {
  missed: { label: 'Not met', mark: 'failed', rank: 0 },
  silent: { label: 'No recent success', mark: 'failed', rank: 0 },
  met: { label: 'Met', mark: 'succeeded', rank: 1 },
  inactive: { label: 'Inactive', mark: 'skipped', rank: 2 },
};

const rank = (o: TaskObjective): number => states[o.state]?.rank ?? 0;

/** Lists the tasks' objectives, with the missed ones first. It is empty for the past, and at a site that is too old to have any. */
export function Objectives(): Kids {
  const data = useData<ObjectiveList>(asOf() ? null : 'objectives', '', 5000);
  const expanded = useSignal(false);
  const all = [...(data.value?.objectives ?? [])].sort((a, b) => rank(a) - rank(b));
  if (all.length === 0) return null;

  const shown = expanded.value ? all : all.slice(0, initialRows);
  const expand = (): void => {
    expanded.value = true;
  };
  const headings: Key[] = ['Task', 'State', 'Objective', 'Recent misses', 'Last success'];
  return h(
    'section.section.objectives',
    h('div.section-head', h('h2', t('Objectives'))),
    h('table.table', h('thead', h('tr', headings.map(text => h('th', { key: text, scope: 'col' }, t(text))))), h('tbody', shown.map(row))),
    shown.length < all.length && h('div.gap-above', button(t('View all ({n})', { n: num(all.length) }), expand, { kind: 'quiet' })),
  );
}

function row(o: TaskObjective): Kids {
  const state = states[o.state];
  return h(
    'tr',
    { key: o.task },
    h('th', { scope: 'row' }, h('a.link.id', { href: to('runs', { task: o.task }) }, o.task)),
    h('td', h('span.state', { class: rank(o) === 0 ? 'c-ruby' : '' }, mark(state?.mark ?? 'note'), state ? t(state.label) : o.state)),
    h('td.muted', terms(o)),
    h('td.num', misses(o)),
    h('td', when(ms(o.last_success))),
  );
}

function terms(o: TaskObjective): string {
  const share = `${Number((100 * o.tolerate).toPrecision(6))}%`;
  return [
    o.within && t('within {d}', { d: span(goDuration(o.within)) }),
    o.tolerate > 0 ? t('{x} may miss', { x: share }) : t('none may miss'),
    o.every && t('a success every {d}', { d: span(goDuration(o.every)) }),
  ]
    .filter(Boolean)
    .join(' · ');
}

// A user with a scope gets no counts, which must not read as zero.
function misses(o: TaskObjective): Kids {
  const parts = [
    o.runs && t('{n} of {m} runs', { n: num(o.missed ?? 0), m: num(o.runs) }),
    o.tenant && t('tenant {name}', { name: o.tenant }),
    o.overdue && t('{n} overdue', { n: num(o.overdue) }),
  ].filter(Boolean);
  return parts.length > 0 ? parts.join(' · ') : h('span.faint', '–');
}
