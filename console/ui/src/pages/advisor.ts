import { call } from '../api';
import { ask, toast } from '../floats';
import { h, type Kids } from '../h';
import { useData } from '../live';
import { button, empty, facts, failed, link, note, pageHead, pending, runID, waiting, when } from '../parts';
import { sentence } from '../reasons';
import { exactParam, to } from '../router';
import { can } from '../session';
import { displayError } from '../stored';
import { ms, now } from '../time';
import type { Preview } from '../types';
import { type Key, num, t, tn, tx, word } from '../words';
import { Ask } from './ask';
import { diff } from './versions';

type Outcome = { ran: number; skipped: number; ended: number };
type Filter = { tenants?: string[]; tasks?: string[]; queues?: string[]; prefix?: string; text?: string; failing?: boolean; except?: string[]; except_tenants?: string[] };
type AffectedRun = { id: string; task?: string; tenant?: string; state: string; error?: string; last_log?: string; outcome_unknown?: boolean };
type Proposal = {
  id: string;
  state: 'open' | 'watched' | 'kept' | 'reverted' | 'rejected' | 'expired' | 'stale' | 'withdrawn';
  schedule?: string;
  queue?: string;
  version?: number;
  action?: { do: string; runs?: string[]; filter?: Filter; task?: string; options?: unknown };
  runs?: AffectedRun[];
  changes?: { field: string; from: string; to: string }[];
  effect: { next?: string[]; new?: string[]; gone?: string[]; retry?: string[]; before?: Outcome; after?: Outcome; count?: number; sample?: string[] };
  evidence?: { name: string; value: string }[];
  why?: string;
  author: string;
  created: string;
  digest: string;
  may_try?: boolean;
  log?: { time: string; by: string; what: string; failed?: boolean }[];
};

const states: Record<Proposal['state'], Key> = {
  open: 'awaiting review',
  watched: 'applied, monitoring',
  kept: 'applied',
  reverted: 'reverted',
  rejected: 'rejected',
  expired: 'expired',
  stale: 'outdated',
  withdrawn: 'withdrawn',
};

// Advisor answers what would be better. A person sees the whole change before it is made, and approves what is on the screen: the digest
// that is sent back is of what was shown.
export function Advisor() {
  const data = useData<{ list: Proposal[]; model?: boolean; caller?: string }>('advisor/proposals', '', 10000);
  const list = data.value?.list;
  if (!list) return waiting(data);
  const open = list.filter(p => p.state === 'open');
  const decided = list.filter(p => p.state !== 'open');
  return h(
    'div',
    pageHead(t('Proposals'), h('p.lead', t('Changes suggested by the advisor. Each needs approval before it is applied.'))),
    data.value?.model && can('read_input') && h('div.section', h(Ask)),
    open.length
      ? h('div.stack.loose', open.map(p => h(One, { key: p.id, proposal: p, own: p.author === data.value?.caller, reload: data.reload })))
      : empty(t('No proposals'), t('The advisor proposes a change when the past week’s history shows that it would have helped.')),
    decided.length > 0 &&
      h(
        'section.section',
        h('div.section-head', h('h2', t('Past proposals'))),
        h('div.stack.loose', decided.map(p => h(One, { key: p.id, proposal: p, reload: data.reload }))),
      ),
  );
}

function One({ proposal: p, own, reload }: { proposal: Proposal; own?: boolean; reload: () => Promise<void> }) {
  const decide = async (what: string, body: unknown, done: string) => {
    try {
      await call('POST', `advisor/proposals/${encodeURIComponent(p.id)}/${what}`, body);
      toast(done);
    } catch (err) {
      failed(err);
    }
    await reload();
  };
  const { before, after } = p.effect;
  const next = (p.effect.next ?? []).filter(at => ms(at) > now.value); // predicted when the proposal was made
  const filter = p.action?.filter;
  const revertible = !!filter || (!!p.changes && !!(p.version || p.queue));
  const applied = (p.state === 'watched' || p.state === 'kept') && revertible;
  const listsRuns = p.state === 'open' && !!p.action?.runs;
  const evidence = (p.evidence ?? []).filter(e => !listsRuns || !p.action?.runs?.includes(e.name));
  return h(
    'section.panel',
    h(
      'div.panel-head',
      h('h3', filter ? bulkTitle(p) : p.schedule ? link(to('schedules', p.schedule), p.schedule, 'id') : p.queue ? link(to('queues', p.queue), p.queue, 'id') : h('span.id', p.action?.do)),
      h('span.chip', { class: p.state === 'watched' ? 'trial' : '' }, t(p.log?.some(e => e.failed) ? 'failed or incomplete' : filter && p.state === 'watched' ? 'being applied' : states[p.state])),
      h('span.grow'),
      h('span.faint.small', p.author, ' · ', when(ms(p.created))),
    ),
    h(
      'div.panel-body.stack',
      filter && selection(p, filter),
      p.action && !filter && h('p', h('b.id', p.action.do), !!p.action.runs && ` × ${num(p.action.runs.length)}`, !!p.action.runs && !!p.action.options && [' · ', h('span.id', JSON.stringify(p.action.options))]),
      p.action?.task && h('p.break', link(to('runs', { task: p.action.task }), p.action.task, 'id'), ` · ${tn('{n} run', '{n} runs', p.effect.count ?? 0)} · `, h('span.id', JSON.stringify(p.action.options))),
      !!p.changes?.length && diff(p.changes),
      before &&
        after &&
        h('p', tx('Simulated on the past week: skipped ticks {a} → {b}.', { a: h('b.num', num(before.skipped)), b: h('b.num', num(after.skipped)) })),
      (p.effect.new ?? []).map(text => note('amber', 'warn', sentence(text))),
      listsRuns && h(AffectedRuns, { proposal: p }),
      (p.effect.retry ?? []).map(text => h('p', text)),
      (p.effect.gone ?? []).map(text => h('s', sentence(text))), // what is struck out is found now, and not with the change
      evidence.length > 0 &&
        h(
          'dl.facts',
          evidence.flatMap(e => [h('dt', { key: e.name }, word(evidenceLabels.get(e.name) ?? e.name)), h('dd', { key: `${e.name}=` }, e.value)]),
        ),
      p.state === 'open' && facts(next.length > 0 && !!p.changes && ['Upcoming ticks', next.slice(0, 3).map((at, i) => [i > 0 && ', ', when(ms(at), true)])]),
      p.why && h('p.muted', tx('Rationale from {author}: {why}', { author: p.author, why: p.why })),
      !!p.log?.length &&
        h(
          'div.stack.none',
          p.log.map((e, i) => h('p.muted.small', { key: i }, when(ms(e.time), true), ' ', h('b', e.by), ': ', e.what)),
        ),
      p.state === 'open' &&
        can('change_schedule') &&
        h(
          'div.row',
          !own && button(t('Approve'), () => decide('approve', { digest: p.digest }, t('Change applied')), { kind: 'primary' }),
          !own && p.may_try && button(t('Start canary'), () => decide('try', { digest: p.digest }, t('Canary started on 50% of runs')), { tip: t('Applies the change to 50% of runs until 20 have finished. It is reverted automatically if they fail more often.') }),
          own ? button(t('Withdraw'), () => decide('withdraw', {}, t('Proposal withdrawn'))) : button(t('Reject'), () => decide('reject', {}, t('Proposal rejected'))),
        ),
      applied &&
        can('change_schedule') &&
        h(
          'div.row',
          button(t('Revert …'), () =>
            ask(t('Revert this change?'), revertEffect(p), t('Revert'), () => decide('revert', {}, t('Change reverted'))),
          ),
        ),
    ),
  );
}

function revertEffect({ action }: Proposal) {
  if (!action?.filter) return t('The previous values will be restored.');
  if (action.do === 'resume') return t('The schedules that it resumed are paused again, unless others have changed them.');
  return t('The schedules that it paused resume and catch up. Those that others paused or edited stay paused.');
}

const bulkTitle = ({ action, effect: { count = 0 } }: Proposal) =>
  action?.do === 'pause' ? tn('Pause {n} schedule', 'Pause {n} schedules', count) : tn('Resume {n} schedule', 'Resume {n} schedules', count);

// selection shows the filter of a proposal and a sample of its schedules.
function selection(p: Proposal, f: Filter): Kids {
  const names = (list: string[]) => list.map((name, i) => [i > 0 && ', ', h('span.id', name)]);
  const { count = 0, sample = [] } = p.effect;
  return [
    facts(
      f.tasks && ['Task', names(f.tasks)],
      f.tenants && ['Tenant', names(f.tenants)],
      f.queues && ['Queue', names(f.queues)],
      !!f.prefix && ['ID prefix', names([f.prefix])],
      !!f.text && ['ID or task contains', names([f.text])],
      f.failing && ['State', t('failing')],
      f.except && ['Excepted schedules', names(f.except)],
      f.except_tenants && ['Excepted tenants', names(f.except_tenants)],
      ['Schedules', [sample.map((id, i) => [i > 0 && ', ', link(to('schedules', id), id, 'id')]), count > sample.length && [' ', t('and {n} more', { n: count - sample.length })]]],
    ),
    p.state === 'open' && h('p.muted', t('Schedules that match later, or that change before the approval, are left alone.')),
    p.state === 'open' && p.action?.do === 'resume' && h(ResumeWarning, { filter: f }),
  ];
}

// ResumeWarning lists who paused the matches of a filter, since some may be customers who opted out.
function ResumeWarning({ filter: f }: { filter: Filter }) {
  const lists = Object.entries({ tenant: f.tenants, task: f.tasks, queue: f.queues }).flatMap(([key, names = []]) => names.map(name => [exactParam(key), name]));
  const texts = Object.entries({ action: 'resume', prefix: f.prefix ?? '', text: f.text ?? '' }).filter(([, value]) => value);
  const data = useData<Preview>(`schedules/bulk/preview?${new URLSearchParams([...lists, ...texts])}`, '', 600000);
  const groups = data.value?.paused_by;
  return [
    note('amber', 'warn', t('This also ends pauses that customers requested.')),
    !data.value && pending(data),
    groups && facts(['Paused by, including exceptions', groups.map((g, i) => h('div.break', { key: i }, `${num(g.n)} · ${g.author ?? t('unknown author')}`))]),
  ];
}

// AffectedRuns shows the runs of a retry or cancellation as they are now. The list of proposals omits them.
function AffectedRuns({ proposal: p }: { proposal: Proposal }) {
  const data = useData<Proposal>(`advisor/proposals/${encodeURIComponent(p.id)}`, '', 60000);
  if (!data.value) return pending(data);
  const runs = data.value.runs ?? [];
  const unknown = runs.filter(r => r.outcome_unknown).length;
  return h(
    'div.stack',
    unknown > 0 &&
      p.action?.do === 'retry' &&
      note('ruby', 'warn', tn('{n} run has an unknown outcome and may have taken effect. A retry could repeat it.', '{n} runs have an unknown outcome and may have taken effect. A retry could repeat them.', unknown)),
    runs.map(r =>
      h(
        'div.stack.tight',
        { key: r.id },
        h('div.row.wrap', runID(r.id), h('b.id', r.task), h('span.chip', word(r.state)), r.outcome_unknown && h('span.chip.trial', t('outcome unknown'))),
        facts(!!r.tenant && ['Tenant', h('span.id', r.tenant)], !!r.error && ['Error', displayError(r.error)], !!r.last_log && ['Last log line', h('span.id', r.last_log)]),
      ),
    ),
  );
}

const evidenceLabels = new Map([
  ['excluded as exceptions', 'Excluded as exceptions'],
  ['already paused', 'Already paused'],
  ['ticks around exclusions', 'Ticks around exclusions'],
  ['excluded as declared', 'Excluded as declared'],
  ['on resume, run every missed tick', 'On resume, run every missed tick'],
  ['on resume, run the latest missed tick', 'On resume, run the latest missed tick'],
  ['on resume, run no missed tick', 'On resume, run no missed tick'],
  ['limit catch-up by age or count', 'Limit catch-up by age or count'],
  ['also update the code', 'Update in code'],
  ['or the schedule file', 'Or in a schedule file'],
]);
