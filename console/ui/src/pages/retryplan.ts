import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { retryRun } from '../actions';
import { get } from '../api';
import { dialog, dialogBody, dialogFoot } from '../floats';
import { h, type Kids } from '../h';
import { state } from '../marks';
import { button, failed, link, note } from '../parts';
import { sentence } from '../reasons';
import { to } from '../router';
import { can } from '../session';
import type { PlannedStep, RetryPlan, Run } from '../types';
import { type Key, t, tn } from '../words';

const actions: Record<string, Key> = { keep: 'Keep', resume: 'Continue', repeat: 'Repeat' };

const reasons: Record<string, Key> = {
  succeeded: 'Its result is reused.',
  resolved: 'It was resolved manually, and that result is used.',
  handled: 'The workflow handled its outcome.',
  abandoned: 'The workflow no longer waits for it.',
  at_most_once: 'It runs at most once, and has succeeded.',
  unfinished: 'It has not finished, and will continue.',
  failed: 'It did not succeed.',
  skipped: 'A dependency did not succeed.',
  interrupted: 'It was canceled when the workflow ended.',
  requested: 'You selected it.',
  cleanup: 'It is a cleanup step.',
  cleaned_up: 'A finalizer that depends on it ran, so it counts as reverted.',
  dependency_cleaned_up: 'One of its dependencies counts as reverted.',
  compensated: 'It was compensated, and starts over.',
  parent_restarted: 'Its workflow starts over.',
};

const pageSize = 20;

const repeatsSuccess = (step: PlannedStep): boolean => step.state === 'succeeded' && step.action !== 'keep';
const needsAttention = (step: PlannedStep): boolean => !!step.blocking || !!step.after_failure || repeatsSuccess(step);

// fetchPlan returns the plan for retrying a run, and repeating the given steps.
export function fetchPlan(id: string, steps: string[] = [], signal?: AbortSignal): Promise<RetryPlan> {
  return get<RetryPlan>(`runs/${id}/retry-plan${steps.length ? `?steps=${steps.join(',')}` : ''}`, signal);
}

// stepPaths returns each step's path through child workflows, such as "payroll / pay", by run ID.
export function stepPaths(plan: RetryPlan): Map<string, string> {
  const paths = new Map<string, string>();
  for (const step of plan.steps) {
    const parent = paths.get(step.parent);
    paths.set(step.run, parent ? `${parent} / ${step.step}` : step.step);
  }
  return paths;
}

// retryWithPlan retries a run. If the plan needs confirmation or a step prevents the retry,
// it shows the plan first. It resolves to whether the run was retried.
export function retryWithPlan(id: string): Promise<boolean> {
  return withPlan(id, (plan) => (plan.needs_confirmation || plan.steps.some((step) => step.blocking) ? showPlan(plan) : retryRun(id)));
}

// retryPlanButton returns the button that shows what a retry of a workflow would do.
export function retryPlanButton(run: Run, reload: () => unknown): Kids {
  const awaitsRetry = !!run.paused_until || (!run.step && ['failed', 'canceled'].includes(run.state));
  return !!run.steps && awaitsRetry && button(t('View retry plan'), () => withPlan(run.id, showPlan).then(reload));
}

function withPlan(id: string, use: (plan: RetryPlan) => Promise<boolean>): Promise<boolean> {
  return fetchPlan(id).then(use, (err: unknown) => {
    failed(err);
    return false;
  });
}

function showPlan(plan: RetryPlan): Promise<boolean> {
  return new Promise((done) => dialog(t('Retry plan'), (close) => h(PlanDialog, { plan, close, done })));
}

type DialogProps = { plan: RetryPlan; close: () => void; done: (retried: boolean | Promise<boolean>) => void };

function PlanDialog({ plan, close, done }: DialogProps): Kids {
  useEffect(() => () => done(false), [done]); // closed without a retry
  const retry = () => {
    done(retryRun(plan.run));
    close();
  };
  const risky = !!plan.needs_confirmation;
  return [
    dialogBody(h('p.id.small.faint.break', plan.run), h(PlanDetails, { plan })),
    dialogFoot(
      button(t('Go back'), close, { kind: 'quiet', autofocus: true }),
      !plan.refusal && can('retry') && button(t(risky ? 'Retry anyway' : 'Retry'), retry, { kind: risky ? 'primary danger' : 'primary' }),
    ),
  ];
}

// PlanDetails shows a plan's warnings and steps. If they exceed a page, the steps that need attention come first.
export function PlanDetails({ plan }: { plan: RetryPlan }): Kids {
  const limit = useSignal(pageSize);
  const paths = stepPaths(plan);
  const rank = (step: PlannedStep): number => (needsAttention(step) ? 0 : step.action === 'keep' ? 2 : 1);
  const steps = plan.steps.length > pageSize ? [...plan.steps].sort((a, b) => rank(a) - rank(b)) : plan.steps;
  const hidden = steps.length - limit.value;
  const showMore = () => {
    limit.value += pageSize;
  };
  return [
    summary(plan),
    steps.length > 0 && h('ul.entries', { 'aria-label': t('Retry plan') }, steps.slice(0, limit.value).map((step) => row(step, paths.get(step.run)))),
    hidden > 0 && h('div.row', button(t('Show {n} more', { n: Math.min(hidden, pageSize) }), showMore, { kind: 'tiny quiet' })),
    !!plan.omitted && h('p.small.muted', tn('{n} more step is not shown.', '{n} more steps are not shown.', plan.omitted)),
  ];
}

function summary(plan: RetryPlan): Kids {
  if (plan.refusal) {
    const reason = sentence(plan.refusal.replace(/: conflict$/, ''));
    const advice = plan.steps.some((step) => step.blocking) && t('Check the marked steps. Then use Retry steps to continue, or Run again to start over.');
    return h('div', { role: 'alert' }, note('ruby', 'failed', h('p', h('b', t('This retry would be rejected.')), ' ', advice), h('p.small.break', reason)));
  }
  if (!plan.needs_confirmation) return h('p', t('No step that succeeded runs again.'));

  const warnings = [
    plan.steps.some(repeatsSuccess) && t('Steps that succeeded will run again.'),
    plan.steps.some((step) => step.after_failure) && t('The workflow will continue after steps that ran because of the failure.'),
    t('Check that this is safe.'),
  ];
  return note('amber', 'warn', warnings.filter(Boolean).join(' '));
}

function row(step: PlannedStep, path: string | undefined): Kids {
  const action = actions[step.action];
  const reason = reasons[step.reason];
  return h(
    'li',
    { key: step.run },
    h(
      'div.stack.none.grow',
      h(
        'div.row.wrap',
        step.blocking ? link(to('runs', step.run), path, 'id break') : h('span.id.break', path),
        state(step.state),
        step.blocking && h('span.chip.c-ruby', t('prevents the retry')),
        step.after_failure && h('span.chip', t('ran because of the failure')),
        step.new_key && h('span.chip', t('new idempotency key')),
      ),
      h('p.small.muted', reason ? t(reason) : step.reason),
    ),
    h(step.action === 'keep' ? 'span.muted.nowrap' : 'b.nowrap', action ? t(action) : step.action),
  );
}
