import { type Signal, useSignal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import { cancelRun, isOver, operations } from '../actions';
import { get, Problem } from '../api';
import { barLegend } from '../bars';
import { causeText, filterOf, isKey, values, withNames, withValue, without } from '../filter';
import { ask, dialog, dialogBody, dialogFoot } from '../floats';
import { type Kids, h } from '../h';
import { icon } from '../icons';
import { type Data, useData, useLive } from '../live';
import { mark, stateWord } from '../marks';
import { button, empty, input, note, pageHead, runCall, skeleton, trouble, when } from '../parts';
import { keep, prefs } from '../prefs';
import { RangeChart } from '../rangechart';
import { sentence } from '../reasons';
import { route, to } from '../router';
import { can } from '../session';
import { bars, usePulse } from '../shell';
import { displayError } from '../stored';
import { clock, minuteOf, ms, now } from '../time';
import { minute, rangePicker } from '../timerange';
import { Track } from '../track';
import type { Cause, Causes, Count, Run, RunPage, Tally } from '../types';
import { type Key, num, t, tn, tx } from '../words';
import { openBulk, openBulkChange } from './bulk';
import { taskCommand } from './command';
import { deleteRun, deletionNotice } from './deletion';
import { retryWithPlan } from './retryplan';
import { openEnqueue } from './enqueue';
import { FilterLine } from './filterline';
import { isFinal, RunRow } from './runrow';

// Search over all runs. Actions count for what matches, not for what is on the page, after a preview.
export function Runs() {
  const query = filterOf(route.value.query);
  const text = query.toString();
  const list = useRuns(text);
  const causeData = useData<Causes>(`causes?${without(query, 'cause')}`, '', 10000);
  const causes = causeData.value?.causes ?? [];
  const chosen = useSignal(new Set<string>());
  useEffect(() => {
    chosen.value = new Set();
  }, [text]);

  // A page counts what matches only where that is quick; the tallies are a little behind, and count everything.
  const tally = useData<Tally>(list.total === undefined ? `runs/tally?${new URLSearchParams([...query, ['by', 'state']])}` : null, '', 10000);
  const total = list.total ?? tally.value?.total;

  // A bulk operation changes which runs match, so reload when it ends and when its runs have finished.
  const progress = operations.value.filter(isOver).map(o => `${o.id} ${!o.outcomes?.pending}`).join();
  useEffect(() => {
    if (progress && list.rows) for (const reload of [list.again, causeData.reload, tally.reload]) void reload();
  }, [progress]);

  const cause = causes.find(c => c.cause === query.get('cause'));
  if (total === 0 && !text && !list.rows?.length && !list.problem) return none();

  return h(
    'div',
    head(query, { ...list, total }, causes),
    taskCommand(query.get('task')),
    h('div.row.saved', saved(text), h('span.grow'), rangePicker()),
    h(FilterLine, { query, causes }),
    h('section.track.wide.match', { 'aria-label': t('Runs by creation time') }, needsRangeChart(query) ? h(RangeChart, { query, size: 44 }) : h(Matching, { query }), h('div.legend', barLegend())),
    h(
      'div.search',
      h('aside', { 'aria-label': t('Filters') }, h(Facets, { key: progress, query, causes })),
      h(
        'div.stack',
        cause && total !== 0 && causeNote(cause),
        list.warnings?.map(w => note('amber', 'warn', sentence(w.text))),
        list.problem ? trouble(list.problem, list.again) : list.rows ? table(query, list, chosen) : list.slow && skeleton(),
        h(Selection, { query, list: { ...list, total }, chosen, causes }),
      ),
    ),
  );
}

type List = {
  rows: Run[] | undefined;
  total: number | undefined;
  newer: number;
  more: boolean;
  searched: number;
  slow: boolean;
  problem: Error | undefined;
  again: () => Promise<void>;
  older: () => void;
  warnings: RunPage['warnings'];
};

const pageSize = '50';

// useRuns holds a list that does not move: rows change in place, what is newer is only counted, and older rows come when asked for.
function useRuns(filter: string): List {
  const page = useSignal<Omit<RunPage, 'runs'> & { filter?: string; runs?: Run[]; newer: number }>({ newer: 0 });
  const slow = useSignal(false);
  const problem = useSignal<Error | undefined>(undefined);
  const path = (more: Record<string, string>) => `runs?${new URLSearchParams([...without(new URLSearchParams(filter), ...Object.keys(more)), ...Object.entries(more)])}`;

  const load = async (stop?: AbortSignal) => {
    const wait = setTimeout(() => {
      slow.value = true;
    }, 200);
    try {
      page.value = { ...(await get<RunPage>(path({ limit: pageSize }), stop)), filter, newer: 0 };
      problem.value = undefined;
    } catch (err) {
      if (!stop?.aborted && (err instanceof Problem || page.peek().filter !== filter)) problem.value = err as Error;
    } finally {
      clearTimeout(wait);
      slow.value = false;
    }
  };
  // Where there was nothing, nothing can move: such a list is read anew, at a tenth of the time at most, since it may mean a long search.
  const next = useRef(0);
  const look = async (stop: AbortSignal) => {
    const p = page.peek();
    if (p.filter === filter && (p.runs?.length || p.next)) return refresh(stop);
    const began = Date.now();
    if (p.filter === filter && began < next.current) return;
    await load(stop);
    next.current = Date.now() + 9 * (Date.now() - began);
  };
  useLive(look, 'runs', 3000, [filter]);

  async function refresh(stop: AbortSignal) {
    const shown = page.peek().runs!;
    try {
      const live = shown.filter(r => !isFinal(r)).slice(0, 50);
      if (live.length) {
        const fresh = new Map((await get<RunPage>(`runs?id=${live.map(r => r.id).join()}`, stop)).runs.map(r => [r.id, r]));
        page.value = { ...page.peek(), runs: page.peek().runs!.map(r => fresh.get(r.id) ?? r) };
      }
      // An ID has its run's time by the millisecond, so "from" one later chooses what has come since.
      if (shown[0] && !new URLSearchParams(filter).has('to')) {
        const since = new Date(ms(shown[0].created) + 1).toISOString();
        const newer = await get<RunPage>(path({ from: since, limit: '50' }), stop);
        page.value = { ...page.peek(), newer: newer.total ?? newer.runs.length };
      }
    } catch {
      // The next round asks again.
    }
  }
  const older = async () => {
    const more = await get<RunPage>(path({ limit: pageSize, after: page.peek().next! }));
    const there = new Set(page.peek().runs!.map(r => r.id));
    page.value = { ...page.peek(), runs: [...page.peek().runs!, ...more.runs.filter(r => !there.has(r.id))], next: more.next, searched: more.searched };
  };

  const p: Partial<typeof page.value> & { newer: number } = page.value.filter === filter ? page.value : { newer: 0 };
  return { rows: p.runs, total: p.total, newer: p.newer, more: !!p.next, searched: ms(p.searched), slow: slow.value, problem: problem.value, again: load, older, warnings: p.warnings };
}

function head(query: URLSearchParams, list: List, causes: Cause[]) {
  const task = values(query, 'task').join(', ');
  const title = query.get('cause') ? t('Failures with the same cause') : task ? tx('Runs of {task}', { task }) : t('Runs');
  const noMatches = list.rows?.length === 0 && !list.more;
  const one = !!query.get('cause');
  const chosen = values(query, 'state');
  const bad = one || chosen.some(s => ['failed', 'retrying', 'expired'].includes(s));
  const live = one || chosen.some(s => ['ready', 'scheduled', 'retrying', 'running'].includes(s));
  return pageHead(
    title,
    h(
      'p.muted',
      list.total === undefined ? ' ' : tn('{n} run', '{n} runs', list.total),
      list.newer > 0 && [
        ' · ',
        h('button.link', { type: 'button', onclick: () => list.again() }, t('Show {n} newer', { n: list.newer < 50 ? list.newer : '50+' })),
      ],
    ),
    bad && !noMatches && can('bulk') && can('retry') && button(t('Retry all …'), () => openBulk('retry', query, causes), { kind: 'primary', icon: 'retry', 'data-key': 'r' }),
    (bad || live) && !noMatches && can('bulk') && can('retry') && button(t('Change all …'), () => openBulkChange(query, causes)),
    live && !noMatches && can('bulk') && can('cancel') && button(t('Cancel all …'), () => openBulk('cancel', query, causes), { icon: 'x' }),
    [...query.keys()].some(isKey) && !noMatches && can('bulk') && can('delete') && button(t('Delete all …'), () => openBulk('delete', query, causes), { icon: 'x' }),
    can('enqueue') && button(t('New run'), () => openEnqueue(task ?? ''), { icon: 'plus', kind: bad ? '' : 'primary' }),
  );
}

const usual: { name: Key; query: string }[] = [
  { name: 'Failed or retrying', query: 'state=failed%2Cretrying' },
  { name: 'Waiting for a worker', query: 'state=ready' },
  { name: 'Running', query: 'state=running' },
];

function saved(text: string) {
  const own = prefs.filters.value;
  const chip = (x: { name: string; query: string }, label: string) =>
    h('a.chip', { key: x.query, href: to('runs', new URLSearchParams(x.query)), 'aria-current': text === x.query ? 'true' : undefined }, label);
  const known = [...usual, ...own].some(x => x.query === text);
  return [
    usual.map(x => chip(x, t(x.name))),
    own.map(x => chip(x, x.name)),
    text && !known && h('button.chip.line', { type: 'button', onclick: () => saveFilter(text) }, icon('plus', 11), t('Save filter')),
    own.some(x => x.query === text) &&
      h('button.chip.line', { type: 'button', onclick: () => keep('filters', own.filter(x => x.query !== text)) }, icon('x', 11), t('Delete filter')),
  ];
}

const saveFilter = (query: string) =>
  dialog(t('Save filter'), close => h(SaveFilter, { query, close }));

function SaveFilter({ query, close }: { query: string; close: () => void }) {
  const name = useSignal('');
  const save = (ev: Event) => {
    ev.preventDefault();
    keep('filters', [...prefs.filters.peek(), { name: name.value.trim(), query }]);
    close();
  };
  return h(
    'form',
    { onsubmit: save },
    dialogBody(h('label.block', t('Name'), h('small', t('Saved in this browser. To share the filter, copy the URL.')), h('span.field', input(name, { autofocus: true, required: true })))),
    dialogFoot(button(t('Go back'), close, { kind: 'quiet' }), h('button.btn.primary', t('Save'))),
  );
}

// needsRangeChart reports whether query has a time range, other than one minute that the default chart can highlight.
function needsRangeChart(query: URLSearchParams): boolean {
  const from = ms(query.get('from') ?? '');
  const until = ms(query.get('to') ?? '');
  return !!(from || until) && !(until - from === minute && now.peek() - from < 59 * minute);
}

// Matching is the minute track of what matches.
function Matching({ query }: { query: URLSearchParams }) {
  const from = ms(query.get('from') ?? '');
  const q = without(query, 'from', 'to');
  const pulse = usePulse(q);
  return h(Track, {
    size: 44,
    minutes: bars(pulse),
    chosen: Math.floor(from / 6e4) * 6e4,
    label: t('Runs per minute in the last hour'),
    say: (n: number) => tn('{n} run', '{n} runs', n),
    open: (at: number) => {
      const span = minuteOf(at);
      return to('runs', ms(span.from) === from ? q : withValue(withValue(q, 'from', span.from), 'to', span.to));
    },
  });
}

const allStates = ['running', 'ready', 'scheduled', 'retrying', 'succeeded', 'failed', 'canceled', 'expired'];

function Facets({ query, causes }: { query: URLSearchParams; causes: Cause[] }) {
  return [
    h(Facet, { key: 'state', by: 'state', title: 'State', query, list: allStates }),
    causes.length > 0 &&
      h(
        'section.facet',
        { key: 'cause' },
        h('h2', t('Cause')),
        h('ul', causes.slice(0, 6).map(c => facetLink(query, 'cause', c.cause, c.n, causeText(c.error), displayError(c.error)))),
      ),
    h(Facet, { key: 'task', by: 'task', title: 'Task', query }),
    h(Facet, { key: 'queue', by: 'queue', title: 'Queue', query }),
    h(Facet, { key: 'tenant', by: 'tenant', title: 'Tenant', query }),
  ];
}

type Field = 'state' | 'task' | 'queue' | 'tenant';

function Facet({ by, title, query, list }: { by: Field; title: Key; query: URLSearchParams; list?: string[] }) {
  const all = useSignal(false);
  const data: Data<Tally> = useData(`runs/tally?${new URLSearchParams([...without(query, by), ['by', by]])}`, '', 10000);
  const counts = (data.value?.counts ?? []).filter((c: Count) => c[by]);
  const n = new Map(counts.map(c => [c[by]!, c.n]));
  const names = data.value ? (list ?? counts.map(c => c[by]!)) : [];
  if (!names.length || (!list && names.length === 1 && !values(query, by).length)) return null; // one value is no choice
  const shown = all.value || list ? names : names.slice(0, 8);
  return h(
    'section.facet',
    h('h2', t(title)),
    h(
      'ul',
      shown.map(v => facetLink(query, by, v, n.get(v) ?? 0, by === 'state' ? [mark(v), h('span.clip', stateWord(v))] : h('span.clip.id', v), by === 'state' ? '' : v)),
    ),
    shown.length < names.length &&
      h('button.link.small', { type: 'button', onclick: () => (all.value = true) }, t('Show {n} more', { n: names.length - shown.length })),
  );
}

// facetLink adds a value to the filter, or takes it out again.
function facetLink(query: URLSearchParams, key: string, value: string, n: number, text: Kids, tip: string) {
  const chosen = values(query, key);
  const on = chosen.includes(value);
  const left = chosen.filter(v => v !== value);
  const next = withNames(query, key, on ? left : [value]);
  return h(
    'li',
    { key: value },
    h(
      'a',
      { href: to('runs', next), 'aria-current': on ? 'true' : undefined, class: n ? '' : 'faint', 'data-tip': tip.length > 22 ? tip : undefined },
      typeof text === 'string' ? h('span.clip', text) : text,
      h('span.num.faint', num(n)),
    ),
  );
}

const causeNote = (c: Cause) =>
  note(
    'ruby',
    'failed',
    h('p.id.break', displayError(c.error.split('\n')[0]!)),
    h('p.muted', tx('First seen {a}, last seen {b}. Errors are grouped ignoring numbers, IDs and quoted text.', { a: when(ms(c.first)), b: when(ms(c.last)) })),
  );

function table(query: URLSearchParams, list: List, chosen: Signal<Set<string>>) {
  const rows = list.rows!;
  if (!rows.length) return nothing(query, list);
  const all = rows.every(r => chosen.value.has(r.id));
  const acts = can('retry') || can('cancel');
  return [
    h(
      'table.table.runs',
      h(
        'thead',
        h(
          'tr',
          h(
            'th',
            acts &&
              h('input', {
                type: 'checkbox',
                'aria-label': t('Select all on this page'),
                checked: all,
                indeterminate: !all && chosen.value.size > 0,
                onchange: () => {
                  chosen.value = new Set(all ? [] : rows.map(r => r.id));
                },
              }),
          ),
          h('th', t('State')),
          h('th', t('Task and input')),
          h('th.hide-s', t('Queue · tenant')),
          h('th.hide-s.end', t('Attempt')),
          h('th.end', t('Created')),
          h('th.hide-s.end', t('Duration')),
          h('th.end', 'ID'),
        ),
      ),
      h('tbody', rows.map(run => h(RunRow, { key: run.id, run, chosen, query }))),
    ),
    h(
      'div.row',
      h(
        'span.small.faint',
        list.searched ? t('Searched back to {at}.', { at: clock(list.searched) }) : list.more ? t('New runs are not added to the list automatically.') : t('End of results.'),
      ),
      h('span.grow'),
      list.more && button(t(list.searched ? 'Continue search' : 'Load older'), list.older, { icon: 'down' }),
    ),
  ];
}

const nothing = (query: URLSearchParams, list: List) =>
  h(
    'div.empty',
    h('h2', t(query.has('cause') && query.size === 1 && !list.searched ? 'No runs are failing with this cause' : 'No matches')),
    h(
      'p',
      list.searched
        ? t('Searched back to {at} so far.', { at: clock(list.searched) })
        : query.has('text')
          ? t('Text search scans inputs, errors and results. Filters on metadata are faster.')
          : t('All retained runs were searched. Remove a filter or change the time range.'),
    ),
    h('div.row', list.more && button(t('Continue search'), list.older, { kind: 'primary' }), h('a.btn', { href: to('runs') }, t('Clear filters'))),
  );

// Selection is the bar for the chosen rows. What is done to a few rows is done to each; what is done to all that match has a preview.
function Selection({ query, list, chosen, causes }: { query: URLSearchParams; list: List; chosen: Signal<Set<string>>; causes: Cause[] }) {
  const n = chosen.value.size;
  if (!n) return null;
  const each = async (act: (id: string) => Promise<boolean>) => {
    for (const id of chosen.peek()) if (!(await act(id))) break;
    chosen.value = new Set();
    list.again();
  };
  const rest = (list.total ?? 0) > n && can('bulk') && [...query.keys()].some(isKey);
  return h(
    'div.bulk',
    { role: 'region', 'aria-label': t('Selected runs') },
    h('span', tn('{n} run selected', '{n} runs selected', n)),
    can('retry') && button(t('Retry'), () => each(retryWithPlan), { icon: 'retry', 'data-key': 'r' }),
    can('cancel') &&
      button(t('Cancel …'), () => ask(tn('Cancel {n} run?', 'Cancel {n} runs?', n), t('This cannot be undone.'), tn('Cancel {n} run', 'Cancel {n} runs', n), () => each(cancelRun), true, runCall([...chosen.peek()][0]!, 'err = s.Cancel(ctx, id) // repeat for each run', 'cancel')), {
        icon: 'x',
      }),
    can('delete') &&
      button(t('Delete …'), () => ask(tn('Permanently delete {n} run?', 'Permanently delete {n} runs?', n), deletionNotice(), tn('Delete {n} run', 'Delete {n} runs', n), () => each(deleteRun), true), { icon: 'x' }),
    rest && can('retry') && h('button.link', { type: 'button', onclick: () => openBulk('retry', query, causes) }, t('Retry all {n} matching …', { n: list.total! })),
  );
}

const none = () =>
  h(
    'div',
    pageHead(t('Runs'), null, can('enqueue') && button(t('New run'), () => openEnqueue(), { icon: 'plus', kind: 'primary' })),
    empty(
      t('No runs yet'),
      t('A run is one invocation of a task. To enqueue one:'),
      'run, err := SendEmail.Enqueue(ctx, s, Email{To: "a@example.com"})',
      'POST api/v1/runs\n\n{"name": "email.send", "payload": {"To": "a@example.com"}, "timeout": "30s"}',
    ),
  );

