import { type Signal, useSignal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import { call, parse, Problem } from '../api';
import { toast } from '../floats';
import { h } from '../h';
import { useData } from '../live';
import { mark } from '../marks';
import { link, note, snippet } from '../parts';
import { complaint, sentence } from '../reasons';
import { tasksPath } from '../queuelist';
import { go, mount, to } from '../router';
import { usualZones } from '../shell';
import { date, goDuration, hm, hms, ms, relative, span, weekday, zone as reader } from '../time';
import type { Schedule, Tasks, TriggerPreview } from '../types';
import type { Definition } from '../viewtypes';
import { type Key, say, t, word } from '../words';
import { lineOf, notJSON, placeOf, stepsText } from './steps';
import { diff } from './versions';

// The editor reads along: what an expression means, its next ticks, what is probably not meant, and what differs from now. All of it is
// said by the scheduler's own reader of expressions.

type Form = Record<string, string>; // fields of a schedule file as they are written here; empty: absent

const kinds = ['cron', 'every', 'after'] as const;
const ways: Record<string, Key> = { cron: 'Cron', every: 'Interval', after: 'Delay after last run' };
const plain = ['id', 'cron', 'every', 'after', 'zone', 'jitter', 'once_per', 'overlap', 'catch_up', 'task', 'queue', 'timeout'];
const calendars = ['except', 'working_days']; // the editor can only remove them

const formOf = (d: Definition): Form => ({
  ...Object.fromEntries(plain.map(k => [k, String(d[k] ?? '')])),
  ...Object.fromEntries(calendars.map(k => [k, d[k] ? JSON.stringify(d[k]) : ''])),
  input: d.input === undefined ? '' : JSON.stringify(d.input, null, 2),
  steps: d.steps ? stepsText(d.steps as Record<string, unknown>[]) : '',
  note: '',
  trial: '',
});

const marked = ['id', 'jitter', 'task', 'queue', 'timeout', 'input', 'steps']; // show a fault themselves

// meant leaves out what belongs to another kind of trigger, or of work: an interval has no time zone or calendars, and steps have inputs of their own.
const meant = (f: Form, kind: string, steps: boolean): Form => ({
  ...f,
  ...(steps ? { task: '', input: '' } : { steps: '' }),
  ...Object.fromEntries(kinds.filter(k => kind && k !== kind).map(k => [k, ''])),
  ...(kind && kind !== 'cron' && { zone: '', once_per: '', except: '', working_days: '' }),
});

const periods: [string, Key][] = [['', 'A tick may repeat or be lost'], ['day', 'Keep one tick per day'], ['week', 'Keep one tick per week'], ['month', 'Keep one tick per month']];

const trials: Record<string, { name: Key; canary?: object }> = {
  '': { name: 'All ticks' },
  fifth: { name: 'Canary: 20% of ticks, 30 runs', canary: { share: 0.2, runs: 30, failures: 1 } },
  second: { name: 'Canary: 50% of ticks, 10 runs', canary: { share: 0.5, runs: 10, failures: 1 } },
};

export function Editor({ schedule: s, reload }: { schedule?: Schedule; reload?: () => Promise<void> }) {
  // What is edited is what was there when the page was opened, whatever others do meanwhile.
  const read = useRef(s).current;
  const before = useRef(formOf(read?.definition ?? { cron: '0 9 * * MON-FRI', zone: reader() })).current;
  const form = useSignal(before);
  const kind = useSignal<string>(kinds.find(k => before[k]) ?? '');
  const refused = useSignal<{ field?: string; text: string } | null>(null);
  const preview = usePreview(form.value, kind.value, read && { id: read.id, before });
  const tasks = useData<Tasks>(tasksPath(), '').value?.tasks ?? [];
  const inSteps = useSignal(!!before.steps);
  const stepsField = useRef<HTMLTextAreaElement>(null);
  const f = meant(form.value, kind.value, inSteps.value);

  const set = (k: string) => (value: string) => {
    form.value = { ...form.peek(), [k]: value };
    if (refused.peek()?.field === k) refused.value = null;
  };
  const values: Record<string, unknown> = {};
  const faults: Record<string, string> = { ...(refused.value?.field && { [refused.value.field]: refused.value.text }) };
  let wrong = false;
  for (const k of ['input', 'steps']) {
    try {
      if (f[k]!.trim()) values[k] = parse(f[k]!);
    } catch (err) {
      wrong = true;
      faults[k] = notJSON(f[k]!, err);
    }
  }

  const changes = Object.keys(f)
    .filter(k => k !== 'trial' && k !== 'note' && f[k] !== (read ? before[k] : ''))
    .map(k => ({ field: k, from: read ? before[k]! : '', to: f[k]! }));
  const body = bodyOf(f, changes, values);
  const ready = !wrong && !preview?.fault && (read ? changes.length > 0 : !!f.id && !!(f.task || f.steps));

  const save = async () => {
    refused.value = null;
    try {
      const made = read
        ? await call<Schedule>('PUT', `schedules/${encodeURIComponent(read.id)}`, body, { headers: { 'If-Match': `"${read.version}"` } })
        : await call<Schedule>('POST', 'schedules', body, { headers: { 'If-None-Match': '*' } });
      toast(t(!read ? 'Schedule created.' : made.trial ? 'Version {n} is running as a canary' : f.once_per ? 'Saved. Each period keeps one tick.' : 'Saved. The next tick is computed from the current time.', { n: made.trial ?? 0 }));
      await reload?.();
      go(made.trial ? to('schedules', made.id, 'versions') : to('schedules', made.id));
    } catch (err) {
      const p = err instanceof Problem ? err : undefined;
      refused.value =
        p?.status === 412
          ? { text: t('{who} changed this schedule while you were editing. Review its versions, then reload this page.', { who: p.body.by || t('Someone') }) }
          : refusal(String(p?.body.in ?? ''), complaint(err));
    }
  };
  // What is wrong in a step is marked in the text.
  const refusal = (field: string, say: string) => {
    const step = /^steps\[(\d+)\]\.?(\w+)?$/.exec(field);
    if (!step) return { field, text: say };
    const [from, to] = placeOf(f.steps!, Number(step[1]), step[2]);
    stepsField.current?.focus();
    stepsField.current?.setSelectionRange(from, to);
    return { field: 'steps', text: t('Line {n}: {x}', { n: lineOf(f.steps!, from), x: say }) };
  };
  const inherited = (option: string) => (f.task === read?.task ? (read?.inherited?.[option] as string | undefined) : undefined);
  const unseen = refused.value && !marked.includes(refused.value.field ?? '');

  return h(
    'div.cols',
    h(
      'form.stack.loose',
      {
        onsubmit: (ev: Event) => {
          ev.preventDefault();
          if (ready) void save();
        },
      },
      s?.declared &&
        note('amber', 'note', h('b', t('This schedule is declared in code or in a schedule file.')), ' ', t('Edits made here survive restarts, but the next deploy that changes the declaration overwrites them. To keep an edit, make it in the declaration too.')),
      !s && field('ID', 'id', f, set, faults, { class: 'mono', placeholder: 'digest', autofocus: true, spellcheck: false }),
      kind.value ? whenField(kind, f, set, preview) : note('', 'note', t('This trigger is defined in code and cannot be edited here.')),
      calendars.some(k => before[k] && !f[k]) && note('amber', 'warn', t('Intervals do not support holidays, blackouts or working days. Saving removes them from this schedule.')),
      h('div.pair', kind.value === 'cron' && choice('Time zone', 'zone', f, zones(f.zone!), set), field('Maximum jitter', 'jitter', f, set, faults, { placeholder: '0s' })),
      kind.value === 'cron' && choice('When the time or zone changes', 'once_per', f, periods, set),
      before.once_per && kind.value && kind.value !== 'cron' && note('amber', 'warn', t('Intervals cannot be limited to one tick per period. Saving removes that limit.')),
      h(
        'div.pair',
        choice('Overlap policy', 'overlap', f, [['', 'Skip the tick'], ['allow', 'Run concurrently'], ['replace', 'Cancel the previous run'], ['queue(1)', 'Wait for the previous run']], set),
        choice('Missed ticks', 'catch_up', f, [['', 'Run the latest'], ['none', 'Skip all'], ['all', 'Run all in order']], set),
      ),
      h(
        'div.row',
        h('span.small.strong', t('Target')),
        h('span.grow'),
        h(
          'div.seg',
          ([['Single task', false], ['Steps', true]] as const).map(([name, steps]) =>
            h('button', { type: 'button', key: name, 'aria-pressed': String(steps === inSteps.value), onclick: () => (inSteps.value = steps) }, t(name)),
          ),
        ),
      ),
      inSteps.value
        ? area('Steps', 'steps', f, set, faults, { rows: 14, ref: stepsField }, t('Each step has a name and a task. Use “from” to pass it another step’s result and “needs” to add dependencies.'))
        : [
            field('Task', 'task', f, set, faults, { class: 'mono', list: 'tasks', spellcheck: false }),
            h('datalist', { id: 'tasks' }, tasks.map(x => h('option', { key: x.task, value: x.task }))),
            area('Input', 'input', f, set, faults, { rows: 5 }),
          ],
      h(
        'div.pair',
        field('Queue', 'queue', f, set, faults, { class: 'mono', placeholder: inherited('queue') ?? 'default', spellcheck: false }),
        field('Timeout', 'timeout', f, set, faults, { placeholder: inherited('timeout') ?? t('default: three ticks') }),
      ),
      s && choice('Rollout', 'trial', f, Object.entries(trials).map(([k, x]): [string, string] => [k, x.name]), set),
      h('label.block', t('Reason'), h('span.field', text(f.note!, set('note'), { placeholder: t('saved in the version history') }))),
      s && changes.length > 0 && diff(changes),
      unseen && h('div', { role: 'alert' }, note('ruby', 'failed', refused.value!.text)),
      h(
        'div.row',
        h('button.btn.primary', { type: 'submit', disabled: !ready }, s ? t('Save as version {n}', { n: (read!.version ?? 0) + 1 }) : t('Create schedule')),
        link(s ? to('schedules', s.id) : to('schedules'), t('Discard'), 'btn quiet'),
      ),
      snippet(
        `fields := json.RawMessage(\`${JSON.stringify(body)}\`)\nerr := s.DefineSchedule(ctx, ${JSON.stringify(f.id)}, ${read?.version ?? 0}, fields)`,
        `${s ? 'PUT' : 'POST'} ${mount}api/v1/schedules${read ? `/${read.id}\nIf-Match: "${read.version}"` : ''}\n\n${JSON.stringify(body, null, 2)}`,
      ),
    ),
    h('aside.stack', { id: 'said', 'aria-live': 'polite' }, h('h2.h3', t('Preview')), preview && !preview.fault && meaning(preview, s)),
  );
}

// bodyOf has the fields that differ. An absent field stays as it is, so one that was emptied is sent as null.
function bodyOf(f: Form, changes: { field: string }[], values: Record<string, unknown>): Record<string, unknown> {
  const body: Record<string, unknown> = {};
  for (const { field: k } of changes) {
    if (!f.steps || (k !== 'task' && k !== 'input')) body[k] = k === 'input' || k === 'steps' ? (values[k] ?? null) : f[k] || null;
  }
  if (f.note) body.note = f.note;
  if (trials[f.trial!]?.canary) body.canary = trials[f.trial!]!.canary;
  return body;
}

type Set = (k: string) => (v: string) => void;

const text = (value: string, set: (v: string) => void, more: Record<string, unknown> = {}) =>
  h('input', { type: 'text', autocomplete: 'off', ...more, value, oninput: (ev: Event) => set((ev.target as HTMLInputElement).value) });

// fault is what the scheduler says is wrong with a field, below it.
const fault = (k: string, faults: Record<string, string>) => faults[k] && h('small.c-ruby', { id: `fault-${k}`, role: 'alert' }, faults[k]);

const field = (name: Key, k: string, f: Form, set: Set, faults: Record<string, string>, more: Record<string, unknown> = {}) =>
  h(
    'label.block',
    t(name),
    h('span.field', text(f[k]!, set(k), { ...more, 'aria-invalid': String(!!faults[k]), 'aria-describedby': faults[k] && `fault-${k}` })),
    fault(k, faults),
  );

// area is a field of JSON.
const area = (name: Key, k: string, f: Form, set: Set, faults: Record<string, string>, more: Record<string, unknown>, help?: string) =>
  h(
    'label.block',
    t(name),
    help && h('small', help),
    h(
      'span.field',
      h('textarea.mono', {
        ...more,
        spellcheck: false,
        value: f[k],
        'aria-invalid': String(!!faults[k]),
        'aria-describedby': faults[k] && `fault-${k}`,
        oninput: (ev: Event) => set(k)((ev.target as HTMLTextAreaElement).value),
      }),
    ),
    f[k]!.includes('••••') && h('small', t('Values shown as •••• are left unchanged.')),
    fault(k, faults),
  );

const choice = (name: Key, k: string, f: Form, list: [string, string][], set: Set) =>
  h(
    'label.block',
    t(name),
    h(
      'select.field',
      { value: f[k], onchange: (ev: Event) => set(k)((ev.target as HTMLSelectElement).value) },
      (list.some(([v]) => v === f[k]) ? list : [...list, [f[k]!, f[k]!] as [string, string]]).map(([v, say]) => h('option', { key: v, value: v, selected: v === f[k] }, word(say))),
    ),
  );

const zones = (own: string): [string, string][] => [...new Set([own, ...usualZones(), ...Intl.supportedValuesOf('timeZone')])].filter(Boolean).map(z => [z, z]);

const parts: Key[] = ['minute', 'hour', 'day of month', 'month', 'day of week'];

// whenField is the field of the trigger. Below an expression its parts stand under their names, and a fault has its place.
function whenField(kind: Signal<string>, f: Form, set: (k: string) => (v: string) => void, preview: TriggerPreview | undefined) {
  const fault = preview?.fault;
  const value = f[kind.value] ?? '';
  const words = value.match(/\S+/g) ?? [];
  const names = words.length === 6 ? (['second', ...parts] as Key[]) : parts;
  return h(
    'div.stack',
    h(
      'div.row',
      h('span.small.strong', t('Trigger')),
      h('span.grow'),
      h(
        'div.seg',
        kinds.map(k =>
          h(
            'button',
            {
              type: 'button',
              key: k,
              'aria-pressed': String(k === kind.value),
              onclick: () => {
                kind.value = k;
              },
            },
            t(ways[k]),
          ),
        ),
      ),
    ),
    h(
      'span.field.big',
      text(value, set(kind.value), {
        spellcheck: false,
        'aria-label': t(kind.value === 'cron' ? 'Cron expression' : 'Duration'),
        'aria-describedby': 'said',
        'aria-invalid': String(!!fault),
        placeholder: kind.value === 'cron' ? '0 9 * * MON-FRI' : '10m',
      }),
    ),
    kind.value === 'cron' &&
      !value.startsWith('@') &&
      h(
        'div.under',
        { 'aria-hidden': true, style: { gridTemplateColumns: `repeat(${names.length}, 1fr)` } },
        names.map((name, i) => h('span', { key: name, class: fault && (fault.field?.replaceAll('_', ' ') === name || (!fault.field && !words[i])) ? 'bad' : '' }, h('b.mono', words[i] ?? '·'), t(name))),
      ),
    fault &&
      h(
        'div.note.ruby',
        { role: 'alert' },
        mark('failed'),
        h('div.grow', kind.value === 'cron' && fault.pos !== undefined && h('pre.mono.caret', `${value}\n${' '.repeat(fault.pos)}^`), h('p', sentence(fault.text), fault.hint && ` ${sentence(fault.hint)}`)),
      ),
  );
}

function usePreview(f: Form, kind: string, edited?: { id: string; before: Form }): TriggerPreview | undefined {
  const answer = useSignal<TriggerPreview | undefined>(undefined);
  const clock = kind === 'cron';
  // The server applies the fields to the stored schedule, which keeps its calendars.
  const keepsRest = !!edited?.before[kind] && calendars.every(k => f[k] === edited.before[k]);
  const ask = JSON.stringify({
    [kind || 'cron']: f[kind] || undefined,
    zone: (clock && f.zone) || undefined,
    jitter: f.jitter || undefined,
    hash_key: ((clock || f.jitter) && f.id) || undefined,
    once_per: clock && (f.once_per || edited?.before.once_per) ? f.once_per : undefined,
    schedule: keepsRest || (clock && f.once_per) ? edited?.id : undefined,
    ticks: 5,
  });
  useEffect(() => {
    if (!kind) return;
    const stop = new AbortController();
    const wait = setTimeout(
      () =>
        call<TriggerPreview>('POST', 'triggers/preview', JSON.parse(ask), { signal: stop.signal }).then(
          x => {
            answer.value = x;
          },
          () => {},
        ),
      answer.peek() ? 150 : 0,
    );
    return () => {
      clearTimeout(wait);
      stop.abort();
    };
  }, [ask]);
  return answer.value;
}

function meaning(p: TriggerPreview, s: Schedule | undefined) {
  const next = (p.next ?? []).map(ms);
  const z = p.zone || 'UTC';
  const least = Math.min(...next.slice(1).map((x, i) => x - next[i]!));
  const took = goDuration(s?.took);
  return [
    h('p.say', say(p.says)),
    h(
      'ol.list.two',
      next.map(at => h('li', { key: at }, h('span.num', `${weekday(at, z)} ${date(at, z)}, ${(least < 6e4 ? hms : hm)(at, z)}`), h('span.end.faint', relative(at)))),
    ),
    !next.length && note('ruby', 'failed', t('This trigger never fires.')),
    (p.findings ?? []).map(x => h('div', { key: x.text }, note(x.severity === 'note' ? '' : x.severity === 'fault' ? 'ruby' : 'amber', x.severity === 'note' ? 'note' : 'warn', sentence(x.text)))),
    took > least && note('amber', 'warn', t('The median run takes {a}, but ticks would be {b} apart, so some will be skipped.', { a: span(took), b: span(least) })),
  ];
}
