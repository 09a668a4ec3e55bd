import { useSignal } from '@preact/signals';
import { cancelRun } from '../actions';
import { causeText } from '../filter';
import { ask } from '../floats';
import { h } from '../h';
import { useData } from '../live';
import { mark, state, stateWord } from '../marks';
import { button, facts, link, runCall, runID, Since, waiting, when } from '../parts';
import { sentence } from '../reasons';
import { go, route, to } from '../router';
import { can } from '../session';
import { markOf, nameOf, titleOf } from '../steps';
import { clock, ms, span } from '../time';
import type { Step, Workflow as Answer } from '../types';
import { t, tn } from '../words';
import { FailedCleanups } from './cleanup';
import { failurePauseNote, startCleanupButton } from './failurepause';
import { Gantt } from './gantt';
import { Graph } from './graph';
import { retryPlanButton } from './retryplan';
import { retryStepsButton } from './retrysteps';
import { retryButton } from './run';
import { isFinal, kindOf } from './runrow';
import { isApproval, signalBanner, signalButtons, signalWaitText } from './signal';
import { stepKind } from './stepkind';
import { awaitedUpdate, updateBanners } from './update';
import { continuation, publishedState, UnreadSignals } from './workflowstate';

// Workflow is a workflow's run: the graph of its steps, and the same steps in time. The server says where each is drawn.
export function Workflow({ name, id }: { name: string; id: string }) {
  const data = useData<Answer>(`workflows/${encodeURIComponent(name)}/runs/${id}`, `run:${id}`, 2000);
  const w = data.value;
  if (!w) return waiting(data);
  const r = w.run;
  const waits = isFinal(r) ? [] : w.steps.filter(s => s.signal && !isFinal(s));
  const asks = waits.find(isApproval) ?? waits[0];
  const updating = isFinal(r) ? undefined : w.steps.find(awaitedUpdate);
  const wanted = route.value.query.get('step');
  const chosen = w.steps.find(s => nameOf(s) === wanted) ?? asks ?? updating ?? w.steps.find(s => !isFinal(s) && s.state !== 'blocked') ?? w.steps.find(s => s.state === 'failed') ?? w.steps[0];
  const pick = (s: Step) => go(to('workflows', name, id, { step: nameOf(s) }), true);
  const all = w.steps.flatMap<{ state: string }>(s => s.parts ?? [s]);
  const done = all.filter(isFinal).length;
  const then = (what: Promise<unknown>) => what.then(data.reload);

  return h(
    'div',
    h('nav.crumb', { 'aria-label': t('Breadcrumb') }, link(to('workflows'), t('Workflows')), ' / ', link(to('runs', { task: r.task }), r.task)),
    h(
      'div.page-head',
      h(
        'div.stack.tight',
        h('h1', titleOf(r), ' ', h('span.faint', t('· {at}', { at: clock(ms(r.nominal ?? r.created)) }))),
        h(
          'div.row.loose.wrap',
          state(kindOf(r)),
          h('span.muted', t('Steps finished: {n} of {m}', { n: done, m: all.length }), ' · ', r.finished ? span(ms(r.finished) - ms(r.created)) : h(Since, { from: ms(r.created) })),
        ),
      ),
      h(
        'div.row.wrap',
        (isFinal(r) || !!r.paused_until) && retryButton(r, data.reload),
        retryStepsButton(r, data.reload),
        retryPlanButton(r, data.reload),
        startCleanupButton(r, data.reload),
        !isFinal(r) &&
          !r.paused_until &&
          can('cancel') &&
          button(
            t('Cancel …'),
            () => ask(t('Cancel this workflow?'), t('Unfinished steps will be canceled, and registered compensations will run.'), t('Cancel run'), () => then(cancelRun(r.id)), true, runCall(r.id, 'err = s.Cancel(ctx, id)', 'cancel')),
            { icon: 'x' },
          ),
        h('a.btn', { href: to('runs', r.id) }, t('View run details')),
      ),
    ),
    !!r.paused_until && failurePauseNote(r),
    asks ? signalBanner(r, asks, data.reload) : !r.paused_until && h('p.say', sentence(w.reason)),
    updating && h('div.section.stack.tight', updateBanners(r.id, w.steps, data.reload)),
    continuation(r),
    h('div.graph-box', { tabIndex: 0, role: 'region', 'aria-label': t('Steps and dependencies') }, h(Graph, { workflow: w, chosen, pick })),
    h(FailedCleanups, { run: r, reload: data.reload }),
    h(UnreadSignals, { run: r }),
    h(
      'div.cols.ledger-cols.section',
      h(Gantt, { workflow: w, chosen, pick }),
      h('aside.stack.loose', chosen && h(About, { key: nameOf(chosen), workflowID: r.id, step: chosen, reload: data.reload }), publishedState(r)),
    ),
  );
}

// What has failed comes first, and what was never tried last.
const first = ['failed', 'live', 'skipped'];

function About({ workflowID, step: s, reload }: { workflowID: string; step: Step; reload: () => Promise<void> }) {
  const more = useSignal(false);
  const kind = kindOf(s);
  const asks = !!s.signal && !isFinal(s);
  const parts = s.parts ?? [];
  const open = parts.filter(p => p.state !== 'succeeded').sort((a, b) => first.indexOf(markOf(a)) - first.indexOf(markOf(b)));
  const shown = more.value ? open : open.slice(0, 8);
  return h(
    'section.panel',
    h('div.panel-head', mark(isApproval(s) ? 'person' : kind), h('h2.break', nameOf(s)), h('span.faint.small', asks ? t(isApproval(s) ? 'waiting for approval' : 'waiting for a signal') : stateWord(kind))),
    h(
      'div.panel-body.stack',
      h('p.answer', about(s)),
      asks && h('div.row', signalButtons(workflowID, s, reload)),
      open.length > 0 &&
        h(
          'ul.list.two',
          shown.map(p => h('li', { key: p.run }, h('span.row', mark(p.state), h('a.id.clip', { href: to('runs', p.run) }, p.name)), h('span.end.faint', stateWord(p.state)))),
        ),
      open.length > shown.length && button(t('Show {n} more', { n: open.length - shown.length }), () => (more.value = true), { kind: 'tiny quiet' }),
      s.error && kind !== 'succeeded' && h('pre.code.wrap', { tabindex: 0 }, h('span.e', causeText(s.error))),
      facts(
        !!stepKind(s) && ['Kind', stepKind(s)],
        !s.step_kind && ['Task', h('span.id', s.task)],
        !!s.id && !parts.length && ['Run', runID(s.id)],
        !!s.started && ['Started', when(ms(s.started), true)],
        !!s.finished && ['Finished', when(ms(s.finished), true)],
        !!s.attempt && s.attempt > 1 && ['Attempts', String(s.attempt)],
      ),
    ),
  );
}

function about(s: Step): string {
  const parts = s.parts ?? [];
  if (parts.length) return t('{n} of {m} succeeded.', { n: parts.filter(p => p.state === 'succeeded').length, m: parts.length });
  if (s.signal && !isFinal(s)) return signalWaitText(s);
  if (awaitedUpdate(s)) return t('Waiting for update: {x}.', { x: s.update! });
  if (s.step_kind === 'reply') return t(s.rejected ? 'The workflow rejected update {x}.' : 'The workflow replied to update {x}.', { x: s.update! });
  if (s.step_kind === 'timer' && !isFinal(s)) return t('Waiting for the timer to fire.');
  if (s.state === 'blocked') return s.after?.length ? t('Waiting for {x}.', { x: s.after.join(', ') }) : t('Waiting.');
  if (s.state === 'succeeded') return s.started ? t('Succeeded in {d}.', { d: span(ms(s.finished) - ms(s.started)) }) : t('Succeeded.');
  if (s.state === 'failed') return t('Failed permanently.');
  if (s.retrying) return tn('Retrying after {n} failure.', 'Retrying after {n} failures.', s.failures ?? 1);
  if (s.paused_until) return t('This workflow failed and is paused before its cleanup.');
  if (s.state === 'running') return t('Running on a worker.');
  return stateWord(s.state);
}
