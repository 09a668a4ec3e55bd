import { useSignal } from '@preact/signals';
import { useRef } from 'preact/hooks';
import { confirmRunSchedule, pauseQueue } from './actions';
import { get } from './api';
import { dialog, dialogOpen } from './floats';
import { h } from './h';
import { type Icon, icon } from './icons';
import { useRunsByKey } from './keylookup';
import { useData } from './live';
import { openBulk } from './pages/bulk';
import { short } from './parts';
import { places } from './places';
import { toggleTheme } from './prefs';
import { isPartial, queuesPath, tasksPath } from './queuelist';
import { go, namesQuery, seenAt, to } from './router';
import { can, has } from './session';
import { atWall, date, local, minuteOf, now, zone } from './time';
import type { Queue, Run, RunPage, Schedule, Schedules, Tasks } from './types';
import { useSettled } from './typing';
import { type Key, say, t } from './words';

type Found = { group: Key; icon: Icon; text: string; hint?: string; go?: string; run?: () => void };

// The palette finds pages, schedules, queues, tasks, runs by unique key or the end of their ID, and times.
export function openPalette() {
  if (!dialogOpen()) dialog(t('Search'), close => h(Palette, { close }), 'palette');
}

// useSchedules returns the first page of schedules. If there are more, it adds those that contain the longest word of text.
function useSchedules(text: string): Schedule[] {
  const first = useData<Schedules>('schedules?limit=100&last=1', '', 60000).value;
  const word = useSettled(text.split(/\s+/).reduce((longest, w) => (w.length >= longest.length ? w : longest)));
  const found = useData<Schedules>(first?.next && word && `schedules?${new URLSearchParams({ text: word, after: first.next, limit: '14', last: '1' })}`, '', 60000).value;
  return [...(first?.schedules ?? []), ...(found?.schedules ?? [])];
}

// The busiest queues, and if there are more, those that start with the last word of text.
function useQueues(text: string): Queue[] {
  const first = useData<{ queues: Queue[] }>(queuesPath(), '').value?.queues ?? [];
  const word = useSettled(text.trim().split(/\s+/).at(-1) ?? '');
  const found = useData<{ queues: Queue[] }>(isPartial(first) && word ? queuesPath(word) : null, '').value?.queues ?? [];
  return [...new Map([...first, ...found].map(q => [q.name, q])).values()];
}

function Palette({ close }: { close: () => void }) {
  const query = useSignal('');
  const at = useSignal(0);
  const runs = useSignal<Run[]>([]);
  const keyed = useRunsByKey(query.value.trim());
  const list = useRef<HTMLUListElement>(null);
  const schedules = useSchedules(query.value);
  const queues = useQueues(query.value);
  const tasks = useData<Tasks>(tasksPath(), '').value?.tasks ?? [];

  const q = query.value.trim().toLowerCase();
  const pool: Found[] = [
    ...places().map((p): Found => ({ group: 'Pages', icon: p.icon, text: t(p.name), go: to(p.path) })),
    ...schedules.map((s): Found => ({ group: 'Schedules', icon: 'ticks', text: s.id, hint: say(s.says_in_full ?? s.says), go: to('schedules', s.id) })),
    ...queues.map((x): Found => ({ group: 'Queues', icon: 'filter', text: x.name, go: to('runs', { queue: x.name }) })),
    ...tasks.map((x): Found => ({ group: 'Runs', icon: 'list', text: t('Runs of {task}', { task: x.task }), go: to('runs', { task: x.task }) })),
    { group: 'Actions', icon: 'retry', text: t('View failed runs'), go: to('runs', { state: 'failed' }) },
    ...(can('bulk') && can('retry') ? tasks : [])
      .filter(x => x.failed)
      .map((x): Found => ({ group: 'Actions', icon: 'retry', text: t('Retry failed runs of {task} …', { task: x.task }), run: () => openBulk('retry', namesQuery({ state: 'failed', task: x.task })) })),
    ...(can('enqueue') ? schedules : []).map((s): Found => ({ group: 'Actions', icon: 'play', text: t('Run {id} now …', { id: s.id }), run: () => confirmRunSchedule(s) })),
    ...(can('change_queue') ? queues : []).map((x): Found => {
      const stands = !!(x.paused || x.closed);
      return { group: 'Actions', icon: stands ? 'play' : 'pause', text: t(stands ? 'Resume queue {q}' : 'Pause queue {q}', { q: x.name }), run: () => void pauseQueue(x.name, !stands) };
    }),
    { group: 'Actions', icon: 'gear', text: t('Toggle dark mode'), run: toggleTheme },
  ];
  const words = q.split(/\s+/);
  const found = pool.filter(x => words.every(w => `${x.text} ${x.hint ?? ''} ${t(x.group)}`.toLowerCase().includes(w))).slice(0, q ? 14 : 11);
  for (const r of runs.value) found.unshift({ group: 'Runs', icon: 'list', text: short(r.id), hint: r.task, go: to('runs', r.id) });
  found.push(...keyed.map((r): Found => ({ group: 'Unique key', icon: 'list', text: `${r.unique_key} · ${short(r.id)}`, hint: [r.task, r.tenant].filter(Boolean).join(' · '), go: to('runs', r.id) })));
  const time = momentOf(q);
  if (time) found.unshift({ group: 'Time', icon: 'ticks', text: t('View runs at {at}', { at: `${date(time)} ${q}` }), go: to('runs', minuteOf(time)) });

  if (time && has('past')) found.splice(1, 0, { group: 'Time', icon: 'ticks', text: t('View state as of {at}', { at: `${date(time)} ${q}` }), go: seenAt(time) });

  const text = query.value.trim(); // text search is case-sensitive
  if (text) found.push({ group: 'Text search', icon: 'search', text: t('Search runs for “{text}”', { text }), hint: t('inputs, errors and results'), go: to('runs', { text }) });

  const choose = (x: Found | undefined) => {
    if (!x) return;
    close();
    if (x.go) go(x.go);
    x.run?.();
  };
  const type = async (text: string) => {
    query.value = text;
    at.value = 0;
    runs.value = [];
    const id = text.trim().toLowerCase();
    if (!/^[0-9a-f-]{6,36}$/.test(id)) return;
    const answer = await get<RunPage>(`runs?id=${id}&limit=5`).catch(() => null);
    if (query.peek() === text) runs.value = answer?.runs ?? [];
  };
  const keys = (ev: KeyboardEvent) => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[ev.key];
    if (step) {
      ev.preventDefault();
      at.value = (at.value + step + found.length) % found.length;
      requestAnimationFrame(() => list.current?.querySelector('[aria-selected=true]')?.scrollIntoView({ block: 'nearest' }));
    }
    if (ev.key === 'Enter') {
      ev.preventDefault();
      choose(found[at.value]);
    }
  };

  return h(
    'div',
    { onkeydown: keys },
    h(
      'label.field',
      icon('search', 17),
      h('input', {
        type: 'text',
        autofocus: true,
        autocomplete: 'off',
        spellcheck: false,
        role: 'combobox',
        'aria-label': t('Search'),
        'aria-expanded': 'true',
        'aria-controls': 'found',
        'aria-activedescendant': found.length ? `found-${at.value}` : undefined,
        placeholder: t('Page, schedule, run ID, unique key, time (02:15) or text'),
        value: query.value,
        oninput: (ev: Event) => type((ev.target as HTMLInputElement).value),
      }),
    ),
    h(
      'ul',
      { id: 'found', role: 'listbox', 'aria-label': t('Results'), ref: list },
      found.flatMap((x, i) => [
        x.group !== found[i - 1]?.group && h('li.group', { key: `${x.group}${i}`, role: 'presentation' }, t(x.group)),
        h(
          'li',
          {
            key: `${x.group} ${x.text}`,
            id: `found-${i}`,
            role: 'option',
            'aria-selected': String(i === at.value),
            onclick: () => choose(x),
            onpointermove: () => {
              at.value = i;
            },
          },
          icon(x.icon),
          h('span.clip', x.text),
          x.hint && h('span.hint.clip', x.hint),
        ),
      ]),
    ),
    h(
      'footer',
      h('span', h('kbd', '↑'), ' ', h('kbd', '↓'), ' ', t('select')),
      h('span', h('kbd', '↵'), ' ', t('open')),
      h('span', h('kbd', '?'), ' ', t('shortcuts')),
    ),
  );
}

// momentOf reads "02:15" as the last time that clocks showed it.
export function momentOf(text: string, z = zone()): number {
  const m = text.match(/^(\d{1,2}):(\d\d)$/);
  if (!m || Number(m[1]) > 23 || Number(m[2]) > 59) return 0;
  const digits = (day: number) => day * 864e5 + Number(m[1]) * 36e5 + Number(m[2]) * 6e4;
  const today = local(now.peek(), z).day;
  const at = atWall(digits(today), z);
  return at <= now.peek() ? at : atWall(digits(today - 1), z);
}
