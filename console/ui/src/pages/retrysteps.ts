import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { call, get } from '../api';
import { dialog, dialogBody, dialogFoot, toast } from '../floats';
import { h, type Kids } from '../h';
import { state } from '../marks';
import { button, note } from '../parts';
import { complaint } from '../reasons';
import { can } from '../session';
import type { RetryPlan, Run, RunPage } from '../types';
import { t } from '../words';
import { fetchPlan, PlanDetails, stepPaths } from './retryplan';

// A RetryableStep is a step with its path through child workflows, such as "payroll / pay".
type RetryableStep = { step: Pick<Run, 'id' | 'state' | 'outcome_unknown'>; path: string };

const unsuccessful = ['failed', 'canceled', 'expired', 'skipped'];

// retryStepsButton returns the button that retries a workflow with the steps that the user selects.
export function retryStepsButton(run: Run, reload: () => unknown): Kids {
  const open = () => dialog(t('Retry this workflow?'), (close) => h(RetryStepsForm, { run, reload, close }));
  const resumable = !!run.paused_until || (!!run.steps && !run.step && !run.undone && unsuccessful.includes(run.state));
  return resumable && can('retry') && button(t('Retry steps …'), open);
}

// fetchSteps returns a workflow's steps in order, except those that a retry has replaced.
async function fetchSteps(workflow: Run, signal: AbortSignal): Promise<Run[]> {
  const steps: Run[] = [];
  let cursor = '';
  do {
    const page = await get<RunPage>(`runs?parent=${workflow.id}&limit=500&after=${cursor}`, signal);
    steps.push(...page.runs);
    cursor = page.next ?? '';
  } while (cursor);

  steps.sort((a, b) => (a.step_number ?? 0) - (b.step_number ?? 0));
  return [...new Map(steps.map((step) => [step.step, step])).values()];
}

// findRetryable returns the steps of a workflow and its children that RetrySteps accepts.
// Within a successful child or a cleanup step (unknownOnly), those are only the steps with
// an unknown outcome. A successful child matters only if cleanup may restart it (mayRestart).
async function findRetryable(workflow: Run, signal: AbortSignal, unknownOnly = false, mayRestart = false): Promise<RetryableStep[]> {
  const steps = await fetchSteps(workflow, signal);
  const childrenMayRestart = mayRestart || steps.some((step) => step.finally || step.undo);

  const found: RetryableStep[] = [];
  for (const step of steps) {
    if (step.undo && !workflow.step) continue; // retried from the list of failed cleanup steps

    const path = step.step ?? step.task;
    const retryable = !unknownOnly && !step.finally && !step.undo && unsuccessful.includes(step.state);
    if (retryable || step.outcome_unknown) found.push({ step, path });
    if (step.steps && (retryable || childrenMayRestart)) {
      const nested = await findRetryable(step, signal, !retryable, childrenMayRestart);
      found.push(...nested.map((child) => ({ step: child.step, path: `${path} / ${child.path}` })));
    }
  }
  return found;
}

// findProtected returns the successful at-most-once steps that a retry repeats only if they are selected,
// and the resolved steps whose selection confirms the retry of a strict workflow.
async function findProtected(workflow: Run, signal: AbortSignal): Promise<RetryableStep[]> {
  const plan = await fetchPlan(workflow.id, [], signal);
  const paths = stepPaths(plan);
  return plan.steps
    .filter((step) => step.reason === 'at_most_once' || (plan.strict && step.reason === 'resolved') || (!plan.strict && step.blocking && step.state === 'succeeded'))
    .map((step) => ({ step: { id: step.run, state: step.state }, path: paths.get(step.run) ?? step.step }));
}

function RetryStepsForm({ run, reload, close }: { run: Run; reload: () => unknown; close: () => void }): Kids {
  const steps = useSignal<RetryableStep[] | undefined>(undefined);
  const selected = useSignal<string[]>([]); // starts empty, so that each repetition is deliberate
  const sending = useSignal(false);
  const error = useSignal('');
  const confirming = useSignal<RetryPlan | undefined>(undefined); // the plan for the selection, if it needs confirmation

  useEffect(() => {
    const request = new AbortController();
    Promise.all([findRetryable(run, request.signal), findProtected(run, request.signal)]).then(
      (found) => {
        steps.value = found.flat().sort((a, b) => Number(!!b.step.outcome_unknown) - Number(!!a.step.outcome_unknown));
      },
      (err: unknown) => {
        error.value = complaint(err);
      },
    );
    return () => request.abort();
  }, [run, steps, error]);

  const send = async () => {
    sending.value = true;
    error.value = '';
    try {
      const plan = confirming.value ? undefined : await fetchPlan(run.id, selected.value);
      if (plan?.needs_confirmation) {
        confirming.value = plan;
        sending.value = false;
        return;
      }
      await call<Run>('POST', `runs/${run.id}/retry-steps`, { steps: selected.value });
      close();
      toast(t('Retry requested'));
    } catch (err) {
      error.value = complaint(err);
      sending.value = false;
    }
    reload();
  };

  const row = ({ step, path }: RetryableStep): Kids => {
    const checked = selected.value.includes(step.id);
    const onchange = () => {
      selected.value = checked ? selected.value.filter((id) => id !== step.id) : [...selected.value, step.id];
    };
    return h(
      'li',
      { key: step.id },
      h('label.row.grow', h('input', { type: 'checkbox', checked, onchange }), h('span.id.break', path)),
      step.outcome_unknown ? h('span.chip', t('outcome unknown')) : state(step.state),
    );
  };

  const alert = error.value && h('div', { role: 'alert' }, note('ruby', 'failed', error.value));
  if (confirming.value) {
    const back = () => {
      confirming.value = undefined;
    };
    return [
      dialogBody(h(PlanDetails, { plan: confirming.value }), alert),
      dialogFoot(
        button(t('Go back'), back, { kind: 'quiet' }),
        // The key makes it a new element, so that a repeated key press does not confirm.
        h('span', { key: 'confirm' }, button(t('Retry anyway'), send, { kind: 'primary danger', disabled: sending.value })),
      ),
    ];
  }

  return [
    dialogBody(
      h('p', t('The selected steps run again, along with those that an ordinary retry repeats. Do not select a step if a fallback has already done its work.')),
      steps.value?.some(({ step }) => step.outcome_unknown) &&
        note('amber', 'warn', t('An at-most-once step with an unknown outcome may already have taken effect. Check its side effects before selecting it.')),
      !steps.value && !error.value && h('p.muted', t('Loading …')),
      steps.value && (steps.value.length ? h('ul.entries', steps.value.map(row)) : h('p.muted', t('There are no steps to select. Use Retry instead.'))),
      alert,
    ),
    dialogFoot(
      button(t('Go back'), close, { kind: 'quiet' }),
      button(t('Retry selected steps'), send, { kind: 'primary danger', disabled: sending.value || !selected.value.length }),
    ),
  ];
}
