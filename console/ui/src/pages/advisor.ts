import { call } from '../api';
import { ask, toast } from '../floats';
import { h } from '../h';
import { useData } from '../live';
import { button, empty, facts, failed, link, note, pageHead, waiting, when } from '../parts';
import { sentence } from '../reasons';
import { to } from '../router';
import { can } from '../session';
import { ms, now } from '../time';
import { type Key, num, t, tx, word } from '../words';
import { Ask } from './ask';
import { diff } from './versions';

type Outcome = { ran: number; skipped: number; ended: number };
type Proposal = {
  id: string;
  state: 'open' | 'watched' | 'kept' | 'reverted' | 'rejected' | 'expired' | 'stale';
  schedule?: string;
  queue?: string;
  version?: number;
  action?: { do: string; runs?: string[] };
  changes?: { field: string; from: string; to: string }[];
  effect: { next?: string[]; new?: string[]; gone?: string[]; retry?: string[]; before?: Outcome; after?: Outcome };
  evidence?: { name: string; value: string }[];
  why?: string;
  author: string;
  created: string;
  digest: string;
  may_try?: boolean;
  log?: { time: string; by: string; what: string }[];
};

const states: Record<Proposal['state'], Key> = {
  open: 'awaiting review',
  watched: 'applied, monitoring',
  kept: 'applied',
  reverted: 'reverted',
  rejected: 'rejected',
  expired: 'expired',
  stale: 'outdated',
};

// Advisor answers what would be better. A person sees the whole change before it is made, and approves what is on the screen: the digest
// that is sent back is of what was shown.
export function Advisor() {
  const data = useData<{ list: Proposal[]; model?: boolean }>('advisor/proposals', '', 10000);
  const list = data.value?.list;
  if (!list) return waiting(data);
  const open = list.filter(p => p.state === 'open');
  const decided = list.filter(p => p.state !== 'open');
  return h(
    'div',
    pageHead(t('Proposals'), h('p.lead', t('Changes suggested by the advisor. Each needs approval before it is applied.'))),
    data.value?.model && can('read_input') && h('div.section', h(Ask)),
    open.length
      ? h('div.stack.loose', open.map(p => h(One, { key: p.id, proposal: p, reload: data.reload })))
      : empty(t('No proposals'), t('The advisor proposes a change when the past week’s history shows that it would have helped.')),
    decided.length > 0 &&
      h(
        'section.section',
        h('div.section-head', h('h2', t('Past proposals'))),
        h('div.stack.loose', decided.map(p => h(One, { key: p.id, proposal: p, reload: data.reload }))),
      ),
  );
}

function One({ proposal: p, reload }: { proposal: Proposal; reload: () => Promise<void> }) {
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
  const applied = (p.state === 'watched' || p.state === 'kept') && !!p.changes && !!(p.version || p.queue);
  return h(
    'section.panel',
    h(
      'div.panel-head',
      h('h3', p.schedule ? link(to('schedules', p.schedule), p.schedule, 'id') : p.queue ? link(to('queues', p.queue), p.queue, 'id') : h('span.id', p.action?.do)),
      h('span.chip', { class: p.state === 'watched' ? 'trial' : '' }, t(states[p.state])),
      h('span.grow'),
      h('span.faint.small', p.author, ' · ', when(ms(p.created))),
    ),
    h(
      'div.panel-body.stack',
      p.action && h('p', h('b.id', p.action.do), !!p.action.runs && ` × ${num(p.action.runs.length)}`),
      !!p.changes?.length && diff(p.changes),
      before &&
        after &&
        h('p', tx('Simulated on the past week: skipped ticks {a} → {b}.', { a: h('b.num', num(before.skipped)), b: h('b.num', num(after.skipped)) })),
      (p.effect.new ?? []).map(text => note('amber', 'warn', sentence(text))),
      (p.effect.retry ?? []).map(text => h('p', text)),
      (p.effect.gone ?? []).map(text => h('s', sentence(text))), // what is struck out is found now, and not with the change
      !!p.evidence?.length &&
        h(
          'dl.facts',
          p.evidence.flatMap(e => [h('dt', { key: e.name }, word(evidenceLabels.get(e.name) ?? e.name)), h('dd', { key: `${e.name}=` }, e.value)]),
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
          button(t('Approve'), () => decide('approve', { digest: p.digest }, t('Change applied')), { kind: 'primary' }),
          p.may_try && button(t('Start canary'), () => decide('try', { digest: p.digest }, t('Canary started on 50% of runs')), { tip: t('Applies the change to 50% of runs until 20 have finished. It is reverted automatically if they fail more often.') }),
          button(t('Reject'), () => decide('reject', {}, t('Proposal rejected'))),
        ),
      applied &&
        can('change_schedule') &&
        h(
          'div.row',
          button(t('Revert …'), () =>
            ask(t('Revert this change?'), t('The previous values will be restored.'), t('Revert'), () => decide('revert', {}, t('Change reverted'))),
          ),
        ),
    ),
  );
}

const evidenceLabels = new Map([
  ['also update the code', 'Update in code'],
  ['or the schedule file', 'Or in a schedule file'],
]);
