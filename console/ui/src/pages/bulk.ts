import { useSignal } from '@preact/signals';
import { begin, dismiss, isOver, operations, stop } from '../actions';
import { call } from '../api';
import { baseKey, chips, filterOf, without, withValue } from '../filter';
import { dialog, dialogBody, dialogFoot } from '../floats';
import { h, type Kids } from '../h';
import { icon } from '../icons';
import { useData } from '../live';
import { mark } from '../marks';
import { button, facts, input, link, note, snippet, waiting } from '../parts';
import { sentence } from '../reasons';
import { listParams, mount } from '../router';
import { can } from '../session';
import { displayError } from '../stored';
import type { Cause, Operation, OptionChanges, OutdatedOptions, Preview } from '../types';
import { type Key, num, t, tn, word } from '../words';
import { askOptions } from './changeoptions';
import { deletionNotice, purgeButton } from './deletion';
import { scheduleChips } from './schedulefilter';

type Action = 'retry' | 'cancel' | 'delete' | 'change' | 'pause_schedules' | 'resume_schedules' | 'delete_schedules' | 'undo_schedules';

const onSchedules = (action: string) => action.endsWith('_schedules');

// The texts of each action. A pair is a singular and a plural.
const texts: Record<Action, { title: Key; count: Key; confirm: [Key, Key]; progress: Key; done: [Key, Key] }> = {
  retry: { title: 'Retry all matching runs?', count: 'To retry', confirm: ['Retry {n} run', 'Retry {n} runs'], progress: 'Retrying runs: {n} of {m}', done: ['{n} run retried', '{n} runs retried'] },
  cancel: { title: 'Cancel all matching runs?', count: 'To cancel', confirm: ['Cancel {n} run', 'Cancel {n} runs'], progress: 'Canceling runs: {n} of {m}', done: ['{n} run canceled', '{n} runs canceled'] },
  delete: { title: 'Permanently delete all matching runs?', count: 'To delete', confirm: ['Delete {n} run', 'Delete {n} runs'], progress: 'Deleting runs: {n} of {m}', done: ['{n} run deleted', '{n} runs deleted'] },
  change: { title: 'Change the options of all matching runs?', count: 'To change', confirm: ['Change {n} run', 'Change {n} runs'], progress: 'Changing runs: {n} of {m}', done: ['{n} run changed', '{n} runs changed'] },
  pause_schedules: { title: 'Pause all matching schedules?', count: 'To pause', confirm: ['Pause {n} schedule', 'Pause {n} schedules'], progress: 'Pausing schedules: {n} of {m}', done: ['{n} schedule paused', '{n} schedules paused'] },
  resume_schedules: { title: 'Resume all matching schedules?', count: 'To resume', confirm: ['Resume {n} schedule', 'Resume {n} schedules'], progress: 'Resuming schedules: {n} of {m}', done: ['{n} schedule resumed', '{n} schedules resumed'] },
  delete_schedules: { title: 'Delete all matching schedules?', count: 'To delete', confirm: ['Delete {n} schedule', 'Delete {n} schedules'], progress: 'Deleting schedules: {n} of {m}', done: ['{n} schedule deleted', '{n} schedules deleted'] },
  undo_schedules: { title: 'Undo this change of schedules?', count: 'To restore', confirm: ['Restore {n} schedule', 'Restore {n} schedules'], progress: 'Restoring schedules: {n} of {m}', done: ['{n} schedule restored', '{n} schedules restored'] },
};

// openBulk shows what an action on all runs or schedules that match would do, before it does anything.
export const openBulk = (action: Action, query: URLSearchParams, causes: Cause[] = [], options?: OptionChanges) =>
  dialog(t(texts[action].title), close => h(Bulk, { action, query: onSchedules(action) ? query : filterOf(query), causes, options, close }));

const previewQuery = (query: URLSearchParams, verb: string, options?: OptionChanges) =>
  new URLSearchParams([...withValue(query, 'action', verb), ...(options ? [['options', JSON.stringify(options)]] : [])]);

// openBulkChange asks for new options, and then shows their effect on the runs that match.
export const openBulkChange = (query: URLSearchParams, causes: Cause[]) =>
  askOptions({
    label: t('Preview'),
    submit: async (options, close) => {
      await call<Preview>('GET', `runs/preview?${previewQuery(filterOf(query), 'change', options)}`); // keeps the form open if they are invalid
      close();
      openBulk('change', query, causes, options);
    },
  });

// updateOutdated gives the matching runs of each task its current options, and calls then if that succeeds.
function updateOutdated([o, ...rest]: OutdatedOptions[], query: URLSearchParams, note: string | undefined, then: () => Promise<unknown>): Promise<unknown> {
  if (!o) return then();
  const filter = new URLSearchParams([...[...query].filter(([key]) => baseKey(key) !== 'task'), ['task_exact', o.task]]);
  return begin('runs/change', filter, { options: { from_task: o.options }, note }, () => updateOutdated(rest, query, note, then));
}

// undoButton offers to undo a bulk pause or deletion of schedules. It repeats the names in filter, on which the user's rights may depend.
export function undoButton(operation: string, filter = new URLSearchParams(), before?: () => void): Kids {
  const names = [...filter].filter(([key]) => listParams.includes(baseKey(key)));
  const open = () => {
    before?.();
    openBulk('undo_schedules', new URLSearchParams([...names, ['operation', operation]]));
  };
  return can('bulk') && button(t('Undo …'), open, { kind: 'tiny' });
}

// pausedBy lists who paused the schedules that a resume affects.
function pausedBy(p: Preview, query: URLSearchParams, close: () => void): Kids {
  const groups = p.paused_by ?? [];
  const rest = groups.reduce((n, g) => n - g.n, p.will);
  return [
    groups.map(g => h('div.row.wrap', { key: `${g.author} ${g.operation}` }, h('span.break', `${num(g.n)} · ${g.author ?? t('unknown author')}`), g.operation && [h('span.faint', t('in bulk')), undoButton(g.operation, query, close)])),
    rest > 0 && h('div', `${num(rest)} · ${t('other authors')}`),
  ];
}

const ways: [name: Key, body: Record<string, number>][] = [
  ['Retry 10 first, then the rest if they succeed', { first: 10 }],
  ['50 per second', { rate: 50 }],
  ['All at once', {}],
];

const mustType = 100; // to cancel more than so many, their number is typed

function Bulk({ action, query, causes, options, close }: { action: Action; query: URLSearchParams; causes: Cause[]; options?: OptionChanges; close: () => void }) {
  const schedules = onSchedules(action);
  const verb = action.replace('_schedules', '');
  const route = `${schedules ? 'schedules' : 'runs'}/${verb}`;
  const data = useData<Preview>(`${schedules ? 'schedules/bulk' : 'runs'}/preview?${previewQuery(query, verb, options)}`, '', 600000);
  const way = useSignal(0);
  const typed = useSignal('');
  const why = useSignal('');
  const update = useSignal(false);
  const p = data.value;
  if (!p || data.progress) return [dialogBody(waiting(data)), dialogFoot(button(t('Go back'), close, { kind: 'quiet' }))];

  const retry = action === 'retry';
  const sure = retry || p.will <= mustType || typed.value.replace(/\D/g, '') === String(p.will);
  const body = { ...(retry ? ways[way.value]![1] : {}), options, count: retry ? undefined : p.will, note: why.value || undefined };
  const { first } = ways[way.value]![1];
  const inGo = retry && first ? p.go.replaceAll('{\n\t', `{\n\tLimit: ${first}, // if these succeed, repeat without the limit\n\t`) : p.go;
  const conditions = schedules ? scheduleChips(query) : chips(query, causes);
  const reversible = action === 'change' || (schedules && verb !== 'delete');
  const yes = async () => {
    close();
    await updateOutdated(update.value ? (p.outdated ?? []) : [], query, body.note, () => begin(route, query, body));
  };
  const toggleUpdate = () => {
    update.value = !update.value;
  };

  return [
    dialogBody(
      facts(
        ['Filter', h('span.row.wrap', conditions.map(c => h('span.chip', { key: c.name }, h('span.faint', c.name), h('b.clip', c.text))), ![...query].length && t(schedules ? 'All schedules' : 'all runs'))],
        [texts[action].count, h('b.num', schedules ? num(p.will) : tn('{n} run', '{n} runs', p.will))],
        p.differences && ['Options', p.differences.map(d => h('div.break', { key: d.text }, `${num(d.n)} · `, h('span.id', d.text)))],
        p.paused_by && ['Paused by', pausedBy(p, query, close)],
        p.schedules && ['Examples', p.schedules.map(id => h('div.id.break', { key: id }, id))],
        !!p.left?.length && ['Excluded', p.left.map(x => h('div', { key: x.reason }, `${num(x.n)} · ${leftWord(x.reason)}`))],
      ),
      retry && !!p.workflows && note('amber', 'warn', t('Workflows among these runs: {n}. Their retry may repeat steps that succeeded. Open one to view its retry plan.', { n: p.workflows })),
      p.outdated &&
        note(
          'amber',
          'warn',
          p.outdated.map(o => h('p.break', { key: o.task }, sentence(o.text))),
          h('label.row.gap-above', h('input', { type: 'checkbox', name: 'update', checked: update.value, onchange: toggleUpdate }), t('First give all matching runs of these tasks the current values')),
        ),
      p.warnings && note('amber', 'warn', p.warnings.map(w => h('p.break', { key: w.text }, sentence(w.text)))),
      action === 'delete' && h('p', deletionNotice()),
      verb === 'undo' && h('p', t('Schedules that were changed since stay as they are. Missed ticks run as far as each schedule’s catch-up policy allows.')),
      p.refused && note('ruby', 'failed', p.refused),
      retry
        ? h(
            'fieldset.choices',
            h('legend', t('Pace')),
            ways.map(([name], i) =>
              h(
                'label.row',
                { key: name },
                h('input', {
                  type: 'radio',
                  name: 'how',
                  checked: way.value === i,
                  onchange: () => {
                    way.value = i;
                  },
                }),
                t(name),
              ),
            ),
          )
        : p.will > mustType &&
            h(
              'label.block',
              t(schedules || reversible ? 'Type {n} to confirm.' : 'Type {n} to confirm. This cannot be undone.', { n: String(p.will) }),
              h('span.field', input(typed, { inputmode: 'numeric' })),
            ),
      h(
        'label.block',
        t('Reason'),
        h('small', t('saved in the audit log')),
        h('span.field', input(why)),
      ),
      snippet(inGo, `POST ${mount}api/v1/${route}?${query}\n\n${JSON.stringify(body, null, 2)}`),
    ),
    dialogFoot(
      button(t('Go back'), close, { kind: 'quiet' }),
      button(tn(...texts[action].confirm, p.will), yes, {
        kind: retry || reversible ? 'primary' : 'danger primary',
        disabled: !p.will || !!p.refused || !sure,
      }),
    ),
  ];
}

const leftWords: Record<string, Key> = {
  declared: 'declared in code or a file',
  paused: 'already paused',
  'not paused': 'Not paused',
  edited: 'edited since',
  'too old': 'deleted more than a day ago',
  running: 'still running',
  retrying: 'retrying automatically',
  succeeded: 'already succeeded',
  step: 'handled with the parent workflow',
  undone: 'already compensated',
  superseded: 'superseded by a newer run',
  'outcome unknown': 'outcome unknown',
  unchanged: 'already have these options',
  'not retryable': 'cannot be retried',
  'not a task': 'have no handler options',
  site: 'bound to a site',
  'deadline passed': 'would time out or expire',
  'over quota': 'would exceed the tenant’s quota',
  'queue paused': 'in a paused queue',
  'queue ordered': 'bound to the order of a key',
  'queue full': 'the new queue is full',
  'queue permit': 'subject to a limit on active runs',
  debounced: 'debounced in their queue',
  'at most once': 'limited to one attempt',
  'no definition': 'task has no registered options',
  'regional label': 'differ only in a regional label',
};
const leftWord = (reason: string) => word(leftWords[reason] ?? reason);

// If the initial batch fails, the reason ends with a run's ID and its persisted error.
const stopReason = (reason: string) => sentence(reason.replace(/(?<=[0-9a-f-]{36}: ).*/s, displayError));

const outcomes = ({ outcomes: x }: Operation) =>
  x && [t('{n} succeeded', { n: x.succeeded }), x.failed && t('{n} failed', { n: x.failed }), x.pending && t('{n} pending', { n: x.pending })].filter(Boolean).map(text => [' · ', h('span.nowrap', text)]);

// resultFilter returns an operation's filter without the conditions that its runs no longer meet.
function resultFilter(o: Operation): URLSearchParams {
  const filter = new URLSearchParams(o.filter);
  if (o.state !== 'done' || o.action === 'change') return filter; // the remaining runs
  const rest = without(filter, 'state', 'cause');
  return o.action === 'cancel' ? withValue(rest, 'state', 'canceled') : o.outcomes?.failed ? withValue(rest, 'state', 'failed,expired,canceled') : rest;
}

// Operations stand above all pages until they are put away: what was begun goes on when its page is left.
export function Operations() {
  return h(
    'div.operations',
    operations.value.map(o => {
      const over = isOver(o);
      const text = texts[o.action as Action];
      const say =
        o.state === 'first'
          ? t('Retrying 10 runs first. The rest follow if they succeed.')
          : o.state === 'done'
            ? tn(...text.done, o.done)
            : o.state === 'stopped' || o.state === 'failed'
              ? t('Stopped after {n} of {m}', { n: o.done, m: o.expected })
              : t(text.progress, { n: o.done, m: o.expected });
      return h(
        'section.operation',
        { key: o.id, role: 'status' },
        over && mark(o.state !== 'done' || o.outcomes?.failed || o.warnings ? 'warn' : o.outcomes?.pending ? 'running' : 'succeeded'),
        h('div.stack.tight.grow', h('span', say, outcomes(o), o.left?.map(x => ` · ${num(x.n)} ${leftWord(x.reason)}`), o.declared && ` · ${t('Declared schedules skipped: {n}', { n: o.declared })}`, o.skipped && ` · ${t('Schedules skipped: {n}', { n: o.skipped })}`, o.reason && h('span.muted', ` · ${stopReason(o.reason)}`)), over && o.warnings?.map(w => h('span.break', { key: w.text }, sentence(w.text))), !over && h('progress', { max: o.expected || 1, value: o.done })),
        over && o.action === 'delete' && purgeButton(),
        over && o.undoable && o.done > 0 && undoButton(o.id, new URLSearchParams(o.filter)),
        over && o.action !== 'delete' && !onSchedules(o.action) && link(`${mount}runs?${resultFilter(o)}`, t('View runs')),
        over
          ? h('button.btn.quiet.icon.tiny', { type: 'button', 'aria-label': t('Close'), onclick: () => dismiss(o.id) }, icon('x', 13))
          : button(t('Stop'), () => stop(o.id), { kind: 'tiny' }),
      );
    }),
  );
}
