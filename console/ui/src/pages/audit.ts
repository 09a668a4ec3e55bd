import { useSignal } from '@preact/signals';
import { get } from '../api';
import { h } from '../h';
import { useData } from '../live';
import { mark } from '../marks';
import { button, empty, pageHead, short, waiting, when } from '../parts';
import { to } from '../router';
import { ms } from '../time';
import type { Audit as Answer, Changed, Setting } from '../types';
import { num, t, word } from '../words';
import { auditPath, auditTarget, changeDetails, TargetFilter, targetFilterLink } from './auditdetails';

// Audit answers who did that: every change by a person or a program, and what was refused.
export function Audit() {
  const data = useData<Answer>(auditPath(), 'health', 5000);
  const older = useSignal<Changed[]>([]);
  const next = useSignal<number | undefined>(undefined);
  const page = data.value;
  if (!page) return waiting(data);

  const more = next.value ?? page.next;
  const load = async () => {
    const answer = await get<Answer>(auditPath(more));
    older.value = [...older.peek(), ...answer.changes];
    next.value = answer.next ?? 0;
  };
  const seen = new Set(page.changes.map(c => c.index));
  const rows = [...page.changes, ...older.value.filter(c => !seen.has(c.index))];
  return h(
    'div',
    pageHead(t('Audit log'), h('p.muted', t('Changes made by users and applications, including denied requests.'))),
    auditTabs(''),
    h(TargetFilter),
    rows.length
      ? h('ol.audit', rows.map(row))
      : auditTarget()
        ? empty(t('No matches'), t('Enter the exact name of a schedule, queue, tenant, calendar or node, or a full run ID.'))
        : empty(t('No changes yet'), t('Each change is recorded with its author and reason.'), 'ctx = scheduler.By(ctx, "alice", "too early for the team")\nerr = s.PauseSchedule(ctx, "digest")'),
    !!more && h('div.row.gap-above', button(t('Load older'), load, { icon: 'down' })),
  );
}

const auditTabs = (tab: string) =>
  h(
    'nav.tabs',
    { 'aria-label': t('Page sections') },
    h('a', { href: to('audit'), 'aria-current': tab ? undefined : 'page' }, t('Changes')),
    h('a', { href: to('audit', 'settings'), 'aria-current': tab ? 'page' : undefined }, t('Settings')),
  );

// Settings are what the application has set. It is code, so nobody can change it here.
export function Settings() {
  const data = useData<{ settings: Setting[] }>('settings');
  const all = data.value?.settings;
  if (!all) return waiting(data);
  const table = (list: Setting[]) =>
    h('dl.facts.options', list.flatMap(s => [h('dt.id', { key: s.name }, s.name), h('dd.break', { key: `${s.name}=` }, s.value || h('span.faint', t('not set')))]));
  return h(
    'div',
    pageHead(t('Settings'), h('p.muted', t('These options are set in the application’s code and are read-only here.'))),
    auditTabs('settings'),
    table(all.filter(s => !s.usual)),
    h('section.section', h('div.section-head', h('h2', t('Defaults'))), table(all.filter(s => s.usual))),
  );
}

const isID = (text: string | undefined) => /^[0-9a-f-]{36}$/.test(text ?? '');

// address leads to what was changed: a run, or what the last word of the action names, as in "pause schedule".
function address(c: Changed): string {
  const places: Record<string, (target: string) => string> = {
    schedule: id => to('schedules', id),
    queue: name => to('runs', { queue: name }),
  };
  if (isID(c.target)) return to('runs', c.target!);
  return (c.target && places[c.action.split(' ').pop()!]?.(c.target)) || '';
}

function row(c: Changed, i: number) {
  const href = address(c);
  const name = isID(c.target) ? short(c.target!) : c.target;
  return h(
    'li',
    { key: `${c.index} ${i}` },
    h('span.faint', when(ms(c.until ?? c.time))),
    mark(c.refused ? 'failed' : 'succeeded'),
    h(
      'div.stack.none.grow',
      h(
        'p',
        h('b', c.author || t('application')),
        ' · ',
        word(c.action),
        ' ',
        c.filter ? h('span.id.break', c.filter) : href ? h('a.link.id', { href }, name) : h('b.id', name),
        !!c.count && c.count > 1 && h('span.muted', ` × ${num(c.count)}`),
        c.refused && h('span.c-ruby', ` · ${t('denied')}`),
      ),
      changeDetails(c),
      c.note && h('p.muted', `“${c.note}”`),
    ),
    targetFilterLink(c),
    h('span.faint.id.hide-s', c.from ?? `#${num(c.index)}`),
  );
}
