import { useSignal } from '@preact/signals';
import { bringBack, confirmRunSchedule, pauseSchedule } from '../actions';
import { Problem } from '../api';
import { dialog } from '../floats';
import { type Kids, h } from '../h';
import { useData } from '../live';
import { legend, outcomes } from '../marks';
import { button, link, note, pending, waiting, when } from '../parts';
import { go, route, to } from '../router';
import { can, has } from '../session';
import { clock, date, hm, hms, isToday, ms, now, relative, weekday, zoneText } from '../time';
import { tickKind } from '../ticks';
import type { Days, Schedule as Answer, Ticks, Version } from '../types';
import { type Key, num, say, t, tn, word } from '../words';
import { Advice } from './ask';
import { Backfill } from './backfill';
import { taskCommand } from './command';
import { Editor } from './editor';
import { type Edit, Ledger, rowStart, scaleFor } from './ledger';
import { Asked, Chosen, type Shown, topicOf } from './tick';
import { Took } from './took';
import { Versions } from './versions';

// One schedule. Its ledger has one outcome for each tick, and a chosen tick says what became of it.
export function Schedule({ id }: { id: string }) {
  const data = useData<Answer>(`schedules/${encodeURIComponent(id)}`, `schedule:${id}`);
  const s = data.value;
  if (!s) return data.problem instanceof Problem && data.problem.status === 404 ? h(Deleted, { id, reload: data.reload }) : waiting(data);
  const next = ms(s.next);
  const then = (what: Promise<unknown>) => what.then(data.reload);

  return h(
    'div',
    h('nav.crumb', { 'aria-label': t('Breadcrumb') }, link(to('schedules'), t('Schedules'))),
    h(
      'div.page-head',
      h(
        'div.stack.tight',
        h('h1.break', s.id),
        h(
          'p.lead',
          say(s.says_in_full ?? s.says),
          s.paused ? [h('span.faint', ' · '), t('paused')] : next > 0 && [h('span.faint', ' · '), t('next tick'), ' ', when(next, false), !isToday(next, s.zone) && ` (${clock(next, s.zone)})`],
        ),
        subject(s),
      ),
      h(
        'div.row.wrap',
        has('bring-back') && button(t('Restore'), () => bringBack(s.id), { icon: 'retry', kind: 'primary', tip: t('Existing runs are not affected') }),
        can('enqueue') && button(t('Run now …'), () => confirmRunSchedule(s, data.reload)),
        can('change_schedule') && [
          button(t(s.paused ? 'Resume' : 'Pause'), () => then(pauseSchedule(s.id, !s.paused)), { icon: s.paused ? undefined : 'pause', kind: s.paused ? 'primary' : '' }),
          button(t('Backfill …'), () => dialog(t('Backfill ticks that have not run'), close => h(Backfill, { schedule: s, close }))),
        ],
      ),
    ),
    taskCommand(s.task),
    sections(s, data.reload),
  );
}

// Deleted shows the history that a deleted schedule has left, or that there is none.
function Deleted({ id, reload }: { id: string; reload: () => Promise<void> }) {
  const path = `schedules/${encodeURIComponent(id)}`;
  const ticksIn = (from: number, to: number) => `${path}/ticks?from=${new Date(from).toISOString()}&to=${new Date(to).toISOString()}`;
  const head = useData<Ticks>(ticksIn(1000, 2000), '', 60000); // a range without ticks
  const deleted = ms(head.value?.deleted);
  const recent = useData<Ticks>(deleted ? ticksIn(deleted - 864e5, deleted + 1000) : null, '', 60000); // for the ledger's scale
  const versions = useData<{ versions: Version[] }>(deleted ? `${path}/versions` : null, '', 60000).value?.versions;
  if (!head.value || !deleted) return waiting(head);
  if (!recent.value) return waiting(recent);

  const last = versions?.[0];
  const by = head.value.deleted_by;
  const s = { id, deleted, zone: head.value.zone, task: last?.task, tenant: last?.tenant, last: recent.value.ticks } as unknown as Shown;
  return h(
    'div',
    h('nav.crumb', { 'aria-label': t('Breadcrumb') }, link(to('schedules'), t('Schedules'))),
    h('div.page-head', h('div.stack.tight', h('h1.break', id), last && h('p.lead', say(last.says)), subject(s))),
    note('amber', 'note', by ? t('{author} deleted this schedule at {at}.', { author: by, at: clock(deleted, s.zone) }) : t('This schedule was deleted at {at}.', { at: clock(deleted, s.zone) })),
    sections(s, reload, !!versions),
  );
}

// subject names the task and tenant of a schedule's runs.
const subject = (s: Shown): Kids =>
  !!s.task &&
  h(
    'p.small.break.subject',
    h('span.faint', t('Task')),
    ' ',
    link(to('runs', { task: s.task }), s.task),
    !!s.tenant && [h('span.faint', ` · ${t('Tenant')}`), ' ', link(to('runs', { tenant: s.tenant }), s.tenant)],
  );

function sections(s: Shown, reload: () => Promise<void>, hasVersions = true): Kids {
  const tab = route.value.path[2] ?? '';
  const tabs = [['', 'History'], ...(hasVersions ? [['versions', 'Versions']] : []), ...(can('change_schedule') && s.definition ? [['edit', 'Edit']] : [])] as [string, Key][];
  return [
    h(
      'nav.tabs',
      { 'aria-label': t('Page sections') },
      tabs.map(([p, name]) =>
        h('a', { key: p, href: p ? to('schedules', s.id, p) : to('schedules', s.id), 'aria-current': p === tab ? 'page' : undefined }, t(name), p === 'versions' && s.trial && h('span.count.gap', '1')),
      ),
    ),
    tab === 'versions' ? h(Versions, { schedule: s, reload }) : tab === 'edit' && s.definition ? h(Editor, { schedule: s, reload }) : h(Past, { schedule: s }),
  ];
}

// editsOf describes the versions after the first that were saved in a period, oldest first.
function editsOf(versions: Version[], from: number, to: number): Edit[] {
  const describe = (v: Version) => {
    const saved = v.author ? t('{author} saved version {n}', { author: v.author, n: v.version }) : t('Version {n} saved', { n: v.version });
    const fields = (v.changes ?? []).map(c => c.field);
    return [saved, fields.includes('trigger') ? say(v.says) : fields.map(word).join(', ')].filter(Boolean).join(' · ');
  };
  return versions
    .slice(0, -1)
    .filter(v => ms(v.at) >= from && ms(v.at) < to)
    .map(v => ({ at: ms(v.at), text: describe(v) }))
    .reverse();
}

const editList = (s: Shown, edits: Edit[], zone: string) =>
  h(
    'section',
    h('h2.h3.gap-below', t('Edits')),
    h(
      'ol.list.edits',
      edits.map((edit, i) => h('li', { key: i }, h('i', { 'aria-hidden': true }), h('span.num', clock(edit.at, zone)), link(to('schedules', s.id, 'versions'), edit.text))),
    ),
  );

const titles: Record<string, Key> = {
  month: 'one row per month, times in {zone}',
  day: 'one row per day, times in {zone}',
  hour: 'one row per hour, times in {zone}',
  minute: 'one row per minute, times in {zone}',
};

function Past({ schedule: s }: { schedule: Shown }) {
  const path = `schedules/${encodeURIComponent(s.id)}`;
  const days = useData<Days>(`${path}/days`, '', 60000).value;
  const zone = s.zone ?? days?.zone ?? 'UTC'; // a paused schedule has no next tick to take it from
  const soon = (s.soon ?? []).map(ms);
  const before = (s.last ?? []).map(k => ms(k.at));
  const near = soon.length > 1 ? soon : before;
  const scale = scaleFor(near.length > 1 ? near[near.length - 1]! - near[near.length - 2]! : 864e5);

  // "until" is a moment in the last row that is shown. Without it that is the present one.
  const until = ms(route.value.query.get('until') ?? '');
  const last = until || s.deleted || now.peek();
  const from = rowStart(last, scale, zone, scale.rows - 1);
  const end = until ? rowStart(until, scale, zone, -1) : 0;
  const span = new URLSearchParams({ from: new Date(from).toISOString(), ...(end && { to: new Date(end).toISOString() }) });
  const data = useData<Ticks>(`${path}/ticks?${span}`, topicOf(s));
  const versions = useData<{ versions: Version[] }>(`${path}/versions`, topicOf(s), 30000).value?.versions ?? [];
  const edits = editsOf(versions, from, end || Infinity);
  const first = versions.at(-1);
  const since = first?.version === 1 ? ms(first.at) : ms(s.created); // an earlier schedule may have had the ID
  const asked = useSignal<number | string>(0);

  const ticks = data.value?.ticks ?? [];
  const wanted = ms(route.value.query.get('at') ?? '');
  const chosen = wanted ? ticks.find(k => ms(k.at) === wanted) : ticks.at(-1);
  const choose = (at: number) => {
    asked.value = 0;
    go(to('schedules', s.id, { ...(until && { until: new Date(until).toISOString() }), at: new Date(at).toISOString() }), true);
  };
  const show = (moment: number) => go(moment >= now.peek() ? to('schedules', s.id) : to('schedules', s.id, { until: new Date(moment).toISOString() }), true);

  const counts = new Map<string, number>();
  for (const k of ticks) counts.set(tickKind(k), (counts.get(tickKind(k)) ?? 0) + 1);
  const kinds = Object.keys(outcomes).filter(k => counts.has(k));
  const live = ticks.findLast(k => tickKind(k) === 'live');
  const coming = until ? [] : [...new Set([...(data.value?.soon ?? []).map(ms), ...soon])];

  return h(
    'div.cols.ledger-cols',
    h(
      'div.stack',
      h(
        'div.row.wrap',
        h('h2', t('History')),
        h('span.faint.small', t(titles[scale.unit]!, { zone })),
        h('span.grow'),
        button(t('Show earlier'), () => show(rowStart(last, scale, zone, scale.rows - 1)), { kind: 'tiny quiet' }),
        until > 0 && button(t('Show latest'), () => show(Infinity), { kind: 'tiny quiet' }),
      ),
      data.value ? h(Ledger, { ticks, soon: [...new Set(coming)], edits, until: last, since, scale, zone, chosen: wanted || ms(chosen?.at), choose }) : pending(data, { height: '95px' }),
      kinds.length > 0 && legend(kinds, Object.fromEntries([...counts].map(([k, n]) => [k, num(n)]))),
      data.value && !ticks.length && h('p.muted', t('No ticks in this period.')),
      data.value?.more && note('', 'note', t('Too many ticks to display. The chart ends at {at}.', { at: clock(ms(data.value.more), zone) })),
      edits.length > 0 && editList(s, edits, zone),
      days && h(Took, { days: days.days, zone, live: live ? now.value - ms(live.at) : 0 }),
    ),
    h(
      'aside.stack.loose',
      h(Asked, { schedule: s, zone, at: asked }),
      !asked.value && (chosen || wanted > 0) && h(Chosen, { key: wanted || chosen?.at, schedule: s, zone, tick: chosen, at: wanted || ms(chosen!.at) }),
      soon.length > 0 && !s.paused && upcoming(s, soon, zone),
      !s.deleted && h(Advice, { key: s.id, kind: 'schedule', id: s.id }),
    ),
  );
}

function upcoming(s: Answer, soon: number[], zone: string) {
  const far = soon.slice(0, 5).some(at => !isToday(at, zone));
  const near = soon.length > 1 && soon[1]! - soon[0]! < 6e4;
  const skips = !!s.live?.length && ((s.definition?.overlap as string | undefined) ?? 'skip') === 'skip';
  return h(
    'section',
    h('h2.h3.gap-below', t('Upcoming')),
    h(
      'ol.list.two',
      soon.slice(0, 5).map((at, i) =>
        h(
          'li',
          { key: at },
          h('span.num', (far ? `${weekday(at, zone)} ${date(at, zone)}, ` : '') + `${(near ? hms : hm)(at, zone)} ${zoneText(zone, at)}`),
          h('span.end.faint', skips && i === 0 ? t('skipped if the previous run is unfinished') : relative(at)),
        ),
      ),
    ),
    s.waiting ? h('p.small.muted.gap-above', tn('{n} start is queued.', '{n} starts are queued.', s.waiting)) : null,
  );
}

