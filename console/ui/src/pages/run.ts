import { cancelRun, retryRun, runAgain } from '../actions';
import { ask } from '../floats';
import { type Kids, h } from '../h';
import { icon } from '../icons';
import { type Data, useData } from '../live';
import { mark, state } from '../marks';
import { button, copy, facts, json, link, note, runCall, runID, snippet, waiting, when } from '../parts';
import { gateWord, reason, sentence, telling } from '../reasons';
import { mount, namesQuery, to } from '../router';
import { can, has } from '../session';
import { displayError } from '../stored';
import { clock, goDuration, ms, now, span } from '../time';
import type { Attempt, Explanation, Gate, Run as Answer, Schedule, Tally } from '../types';
import { type Key, num, t, tn, tx, word } from '../words';
import { SignalWaitLink, signalButtons } from './signal';
import { Advice } from './ask';
import { FailedCleanups, isFailedCleanup } from './cleanup';
import { changeOptionsButton, offerCurrentOptions, outdatedNote } from './changeoptions';
import { Command } from './command';
import { Comparison } from './comparison';
import { deleteButton } from './deletion';
import { failurePauseNote, startCleanupButton } from './failurepause';
import { Log } from './log';
import { rescheduleButton } from './reschedule';
import { lateResultNotes, resolutionNote, resolveButton } from './resolve';
import { retryPlanButton, retryWithPlan } from './retryplan';
import { retryStepsButton } from './retrysteps';
import { useRunID } from './runid';
import { isFinal, kindOf } from './runrow';
import { stepKind } from './stepkind';
import { Streams } from './streams';
import { Timeline } from './timeline';
import { awaitedUpdate, updateButton } from './update';
import { continuation, publishedState, UnreadSignals } from './workflowstate';

// One run: where it is and why, in a sentence; its attempts on one axis; what it got and gave; what it came from and what it holds up.
export function Run({ id }: { id: string }) {
  const { full, placeholder } = useRunID(id);
  const data = useData<Answer>(full && `runs/${full}`, `run:${full}`, 2000);
  const why = useData<Explanation>(full && `runs/${full}/explain`, `run:${full}`, 2000).value;
  const r = data.value;
  const usual = useData<Tally>(r?.state === 'running' ? `runs/tally?${namesQuery({ task: r.task })}&state=succeeded&by=task` : null, '', 60000).value?.counts?.[0];
  if (!r) return full ? waiting(data) : placeholder;

  const kind = kindOf(r);
  const attempts = attemptsOf(r);
  const failures = attempts.filter(a => a.error && a.outcome !== 'interrupted');
  const end = expectedEnd(r, goDuration(usual?.took_p50));
  const error = failure(r, failures);
  const advice = failures.length > 0 && h(Advice, { key: r.id, kind: 'run', id: r.id, why: r.state === 'failed' });
  return h(
    'div',
    h('nav.crumb', { 'aria-label': t('Breadcrumb') }, link(to('runs'), t('Runs')), ' / ', link(to('runs', { task: r.task }), r.task)),
    h(
      'div.page-head',
      h(
        'div.stack.tight',
        h('h1', r.task, ' ', h('span.faint', t('· {at}', { at: clock(ms(r.nominal ?? r.created)) }))),
        h('div.row.wrap.loose', state(kind), h('span.row.always', h('span.id.faint.small.break', r.id), copy(r.id, t('Copy ID')))),
      ),
      h('div.row.wrap', acts(r, data)),
    ),
    h(Command, { of: `runs/${r.id}`, topic: `run:${r.id}` }),
    r.paused_until ? failurePauseNote(r) : h('p.say', why ? reason({ ...why, run: r, reason: why.outdated ? why.reason.replace(`; ${why.outdated.text}`, '') : why.reason }) : ' '),
    why?.outdated && outdatedNote(why.outdated, data.reload),
    resolutionNote(r),
    lateResultNotes(r),
    error && h('div.stack.loose.run-error', error, h(Comparison, { id: r.id }), advice),
    continuation(r),
    why?.question && !r.signal && h(SignalWaitLink, { id: why.question }), // there are the buttons
    !!r.progress && !isFinal(r) && h('div.progress', h('progress', { max: 1, value: r.progress, 'aria-label': t('Progress') }), h('span.small.muted', `${Math.round(r.progress * 100)}%`, [r.note, end && t('estimated finish {at}', { at: clock(end) })].filter(Boolean).map(x => ` · ${x}`))),
    r.state === 'running' && usual && !r.steps && h(Slow, { from: startOf(r), half: goDuration(usual.took_p50), most: goDuration(usual.took_p99) }),
    why?.gates && why.gates.length > 1 && why.gates.find(g => !g.open)?.name !== 'due' && gates(why.gates),
    !!why?.ahead && h('p.muted', tn('{n} run is ahead in the queue.', '{n} runs are ahead in the queue.', why.ahead)),
    h(FailedCleanups, { run: r, reload: data.reload }),
    h(UnreadSignals, { run: r }),
    attempts.length > 0 &&
      h(
        'section.section',
        h('div.section-head', h('h2', t('Attempts')), attempts.length > 1 && h('span.small.faint', t('A break in a bar marks a compressed time span.'))),
        h(Timeline, { run: r, attempts: attempts.slice(-12), end }),
      ),
    can('read_input') && !r.step && h(Streams, { key: `streams ${r.id}`, id: r.id, final: isFinal(r) }),
    can('read_input') && h(Log, { key: r.id, id: r.id, final: isFinal(r) }),
    h(
      'div.cols.section',
      h(
        'div.stack.loose',
        !error && failures.length > 0 && h('details', h('summary.small', t('Earlier errors')), failures.map(a => errorText(a.error!))),
        !error && advice,
        publishedState(r),
        payload('Input', r.input, can('read_input')),
        r.result !== undefined && payload('Result', r.result, true),
        snippet(`id, err := scheduler.ParseRunID("${r.id}")\nrun, err := s.Get(ctx, id)`, `GET ${mount}api/v1/runs/${r.id}`),
      ),
      h('aside.stack.loose', h(Around, { run: r }), details(r)),
    ),
  );
}

// startOf says when the last attempt began. A worker tells it with the end: until then it is when the attempt was due.
function startOf(r: Answer): number {
  const before = ms(r.attempts?.at(-1)?.finished);
  return ms(r.started) > before ? ms(r.started) : Math.max(ms(r.due) || ms(r.created), before);
}

// attemptsOf has all attempts that are known. The run lists those that have failed, and is itself the one that runs or has succeeded.
function attemptsOf(r: Answer): Attempt[] {
  const list = (r.attempts ?? []).map(a => (a.started ? a : { ...a, started: a.finished }));
  if (!r.attempt || r.resolution || !['running', 'succeeded'].includes(r.state) || list.at(-1)?.number === r.attempt) return list;
  return [...list, { number: r.attempt, started: new Date(startOf(r)).toISOString(), finished: r.finished, worker: r.worker }];
}

// expectedEnd says when a run ends that goes on like this, or that takes as long as others; 0 if nobody can say.
function expectedEnd(r: Answer, usual: number): number {
  const from = startOf(r);
  if (r.state !== 'running' || r.steps) return 0;
  if (r.progress) return r.progress < 0.02 ? 0 : from + (now.value - from) / r.progress;
  return usual > 1000 && from + usual > now.value ? from + usual : 0;
}

// Slow says so of a run that takes much longer than others of its task.
function Slow({ from, half, most }: { from: number; half: number; most: number }) {
  const taken = now.value - from;
  if (!from || !half || taken < 10000 || taken < 2 * most) return null;
  return h('div.gap-above', note('amber', 'warn', t('Running for {d}, which is unusually long for this task (median {a}, p99 {b}).', { d: span(taken), a: span(half), b: span(most) })));
}

// retryButton returns the Retry or Run now button, if the run accepts a retry.
export function retryButton(r: Answer, reload: () => unknown): Kids {
  const retry = () => offerCurrentOptions(r.id, () => (r.steps ? retryWithPlan : retryRun)(r.id).then(reload));
  const confirmRetry = () => ask(t('Retry this run?'), t('Its side effects may already have happened. Check them first.'), t('Retry'), retry, true);
  return (
    ['failed', 'retrying', 'scheduled', 'expired', 'canceled', 'paused_on_failure'].includes(kindOf(r)) &&
    !(r.undone && isFinal(r)) &&
    !(r.step && isFinal(r) && !isFailedCleanup(r)) && // it is retried with its run
    can('retry') &&
    button(t(isFinal(r) || r.paused_until ? 'Retry' : 'Run now'), r.outcome_unknown ? confirmRetry : retry, { kind: 'primary', icon: 'retry', 'data-key': 'r' })
  );
}

function acts(r: Answer, data: Data<Answer>): Kids[] {
  const then = (what: Promise<unknown>) => what.then(data.reload);
  const signal = !isFinal(r) && r.signal;
  const update = awaitedUpdate(r);
  return [
    update && updateButton({ workflowID: r.parent!, update, reload: data.reload }),
    signal && signalButtons(r.parent!, r, data.reload),
    retryButton(r, data.reload),
    retryStepsButton(r, data.reload),
    retryPlanButton(r, data.reload),
    resolveButton(r, data.reload),
    startCleanupButton(r, data.reload),
    rescheduleButton(r, data.reload),
    changeOptionsButton(r, data.reload),
    !isFinal(r) &&
      !r.paused_until &&
      can('cancel') &&
      button(
        t('Cancel …'),
        () =>
          ask(
            t('Cancel this run?'),
            t(r.state === 'running' && has('serve') ? 'The run will be stopped. Work already done is not rolled back.' : r.state === 'running' ? 'The handler’s context will be canceled. Work already done is not rolled back.' : 'No further attempts will start.'),
            t('Cancel run'),
            () => then(cancelRun(r.id)),
            true,
            runCall(r.id, 'err = s.Cancel(ctx, id)', 'cancel'),
          ),
        { icon: 'x' },
      ),
    isFinal(r) &&
      !r.step &&
      can('enqueue') &&
      button(t('Run again …'), () => ask(t('Run again?'), t('This enqueues a new run with the same input and options.'), t('Enqueue'), () => runAgain(r.id), false, runCall(r.id, 'again, err := s.RunAgain(ctx, id)', 'again')), { icon: 'play' }),
    deleteButton(r),
  ];
}

// gates are what a waiting run has to pass, in their order. The first that is closed holds it.
function gates(all: Gate[]) {
  const list = all.filter(telling);
  const first = list.findIndex(g => !g.open);
  return h(
    'ol.gates',
    list.map((g, i) =>
      h(
        'li',
        { key: g.name, class: g.open ? 'open' : i === first ? 'held' : 'later' },
        h('span.gate', g.open ? icon('check', 13) : i === first ? icon('x', 13) : null),
        h('div', h('b', gateWord(g.name)), g.reason && h('p', sentence(g.reason))),
      ),
    ),
  );
}

const head = (title: string, ...more: Kids[]) => h('div.row.gap-below', h('h2', title), more);

// failure shows the error of a run that failed or will be retried.
function failure(r: Answer, failures: Attempt[]) {
  const last = failures.at(-1);
  const text = r.error || last?.error;
  if (!text || (isFinal(r) && r.state !== 'failed')) return null;
  return h(
    'section',
    head(
      t(isFinal(r) ? 'Error' : 'Last error'),
      h('span.always', copy(displayError(text))),
      last && h('span.faint.small', clock(ms(last.finished))),
    ),
    errorText(text),
    r.error_payloads !== undefined && h('div.gap-above', h('p.small.faint', t('Error payloads')), json(r.error_payloads)),
    r.cause && h(Alike, { run: r }),
    failures.length > 1 &&
      failures.some(a => a.error !== text) &&
      h('details.gap-above', h('summary.small', t('Errors by attempt')), failures.map(a => h('div', { key: a.number }, h('p.small.faint', `${t('Attempt')} ${a.number}`, a.worker && ` · ${a.worker}`), errorText(a.error!)))),
  );
}

function Alike({ run: r }: { run: Answer }) {
  const others = (useData<Tally>(`runs/tally?cause=${encodeURIComponent(r.cause!)}&by=state`, '', 30000).value?.total ?? 1) - 1;
  if (others < 1) return null;
  return h('p.small.gap-above', link(to('runs', { cause: r.cause! }), tn('{n} other run has the same cause', '{n} other runs have the same cause', others)));
}

// errorText shows a panic with the application's frames first: those of Go and of the scheduler are folded.
function errorText(stored: string) {
  const text = displayError(stored);
  const at = text.search(/\n+goroutine \d+/);
  if (at < 0) return h('pre.code.wrap', { tabindex: 0 }, h('span.e', text));
  const lines = text.slice(at).trim().split('\n').slice(1);
  const own: string[][] = [];
  const other: string[][] = [];
  for (let i = 0; i < lines.length; i += 2) {
    const frame = [lines[i] ?? '', lines[i + 1] ?? ''];
    const foreign = /^(github\.com\/escapement-go|created by|runtime|panic\(|testing)/.test(frame[0]!) || /\/src\/runtime\//.test(frame[1]!);
    (foreign ? other : own).push(frame);
  }
  return h(
    'div.stack.tight',
    h('pre.code.wrap', { tabindex: 0 }, h('span.e', text.slice(0, at)), '\n\n', own.map(([name, place]) => [`${name}\n`, h('span.k', place), '\n'])),
    other.length > 0 && h('details', h('summary.small', tn('{n} runtime or scheduler frame', '{n} runtime and scheduler frames', other.length)), h('pre.code.wrap', other.flat().join('\n'))),
  );
}

function payload(title: Key, value: unknown, shown: boolean) {
  if ((value === undefined || value === null) && shown && title === 'Input') return null;
  return h(
    'section',
    head(t(title), value !== undefined && h('span.always', copy(JSON.stringify(value, null, 2)))),
    shown ? json(value) : h('p.muted', t('You do not have permission to view this.')),
  );
}

// Around is what the run came from, and what comes from it.
function Around({ run: r }: { run: Answer }) {
  const steps = useData<Tally>(r.steps || r.attempts ? `runs/tally?parent=${r.id}&by=state` : null, `run:${r.id}`, 10000).value;
  const n = r.steps ?? steps?.total ?? 0;
  const held = useData<Schedule>(r.schedule && !isFinal(r) ? `schedules/${encodeURIComponent(r.schedule)}` : null, `schedule:${r.schedule}`, 10000).value;
  const skipped = (held?.last ?? []).filter(k => k.outcome === 'skipped' && k.run === r.id);
  if (!r.schedule && !r.parent && !n) return null;
  return h(
    'section',
    h('h2.h3.gap-below', t('Related')),
    h(
      'ol.chain',
      r.schedule &&
        h(
          'li',
          mark('scheduled'),
          h(
            'span',
            tx(r.nominal ? 'Tick {at} of {schedule}' : 'Started manually: {schedule}', {
              at: link(to('schedules', r.schedule, { at: r.nominal ?? '' }), clock(ms(r.nominal))),
              schedule: link(to('schedules', r.schedule), r.schedule, 'id'),
            }),
          ),
        ),
      r.parent &&
        h('li', mark('running'), h('span', r.step ? tx('Step {step} of {run}', { step: h('b', r.step), run: runID(r.parent) }) : tx('Started by workflow {run}', { run: runID(r.parent) }))),
      h('li.here', mark(kindOf(r)), h('b', t('This run'))),
      skipped.length > 0 &&
        h('li', mark('warn'), h('span', tn('{n} tick skipped because of this run', '{n} ticks skipped because of this run', skipped.length), `: ${skipped.slice(-3).map(k => clock(ms(k.at))).join(', ')}`)),
      n > 0 &&
        h('li', mark('note'), h('span', link(to('runs', { parent: r.id }), tn('{n} step', '{n} steps', n)), ' · ', link(to('workflows', r.task, r.id), t('View graph')))),
    ),
  );
}

const details = (r: Answer) =>
  h(
    'section',
    h('h2.h3.gap-below', t('Details')),
    facts(
      !!stepKind(r) && ['Kind', stepKind(r)],
      ['Queue', link(to('runs', { queue: r.queue ?? 'default' }), r.queue ?? 'default')],
      !!r.tenant && ['Tenant', link(to('runs', { tenant: r.tenant }), r.tenant)],
      ['Priority', word(r.priority)],
      !!r.key && ['Concurrency key', link(to('runs', { key: r.key }), r.key, 'id break')],
      !!r.broadcast && ['Broadcast', h('span.id', r.broadcast)],
      ['Created', when(ms(r.created), true)],
      !!r.due && r.due !== r.created && ['Due', when(ms(r.due), true)],
      !!r.started && ['Started', when(ms(r.started), true)],
      !!r.finished && ['Finished', when(ms(r.finished), true)],
      !!r.attempt && ['Attempts', num(r.attempt)],
      !!(r.failed_attempts ?? r.failures) && ['Failed attempts', num(r.failed_attempts ?? r.failures!)],
      !!r.site_attempt && ['Attempts at the site', num(r.site_attempt)],
      !!r.crashes && ['Lost workers', num(r.crashes)],
      !!r.snoozes && ['Snoozes', num(r.snoozes)],
      !!r.worker && ['Worker', link(to('runs', { worker: r.worker }), r.worker, 'id break')],
      !!r.fence && ['Fencing token', h('span.id', num(r.fence))],
      !!r.unique_key && ['Unique key', link(to('runs', { unique_key: r.unique_key }), r.unique_key, 'id break')],
      !!r.debounce_key && ['Debounce key', h('span.id', r.debounce_key)],
      !!r.debounced_calls && ['Merged calls', num(r.debounced_calls)],
    ),
    r.meta && h('dl.facts.gap-above', Object.entries(r.meta).flatMap(([k, v]) => [h('dt.id', { key: k }, k), h('dd', { key: `${k}=` }, link(to('runs', { [`meta.${k}`]: v }), v))])),
    r.options && h('h2.h3.gap-above.gap-below', t('Options')),
    r.options && h('dl.facts', Object.entries(r.options).flatMap(([k, v]) => [h('dt.id', { key: k }, k), h('dd.id.break', { key: `${k}=` }, typeof v === 'string' ? v : JSON.stringify(v))])),
  );

