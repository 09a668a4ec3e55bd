import { useSignal } from '@preact/signals';
import { call } from '../api';
import { dialog, dialogBody, dialogFoot, toast } from '../floats';
import { h, type Kids } from '../h';
import { useData } from '../live';
import { button, facts, json, note, runID, short } from '../parts';
import { complaint } from '../reasons';
import { can } from '../session';
import type { Run } from '../types';
import { t, tx } from '../words';
import { type ApprovalRequest, approvalBanner, approvalButtons } from './approval';
import { parseInput } from './update';

// Only an approval can be rejected. Any other type would take {"approved": false} for the event that it waits for.
export const isApproval = (step: Run): boolean => step.signal_kind === 'approval';

// signalWaitText describes a step that is waiting for a signal.
export const signalWaitText = (step: Run): string => t(isApproval(step) ? 'Waiting for approval: {x}.' : 'Waiting for signal: {x}.', { x: step.signal ?? '' });

const requestOf = (workflowID: string, step: Run, reload: () => unknown): ApprovalRequest => ({ workflowID, stepID: step.id, signal: step.signal ?? '', reload });

// signalButtons returns the buttons that answer a waiting step, if the user may.
export function signalButtons(workflowID: string, step: Run, reload: () => unknown): Kids {
  const request = requestOf(workflowID, step, reload);
  if (isApproval(step)) return approvalButtons(request);
  return can('approve') && button(t('Send signal …'), () => dialog(t('Send a signal'), (close) => h(SignalForm, { request, close })));
}

// signalBanner announces the signal that a workflow is waiting for.
export function signalBanner(workflow: Run, step: Run, reload: () => unknown): Kids {
  if (isApproval(step)) return approvalBanner(workflow, requestOf(workflow.id, step, reload));
  return h('div.row.wrap.loose', { key: step.id }, h('p.say.break', signalWaitText(step)), signalButtons(workflow.id, step, reload));
}

// SignalWaitLink leads from a workflow's run to the step that is waiting for a signal.
export function SignalWaitLink({ id }: { id: string }): Kids {
  const step = useData<Run>(`runs/${id}`).value;
  return h('p', tx(step && isApproval(step) ? 'Waiting for approval: {x}.' : 'Waiting for signal: {x}.', { x: runID(id) }));
}

function SignalForm({ request, close }: { request: ApprovalRequest; close: () => void }): Kids {
  const text = useSignal('');
  const sending = useSignal(false);
  const failure = useSignal('');
  const input = parseInput(text.value);
  const ready = input.value !== undefined;

  const send = async (): Promise<void> => {
    sending.value = true;
    try {
      const body = input.value ?? { toJSON: () => null }; // call would replace null with {}
      await call<Run>('POST', `runs/${request.stepID}/signals/${encodeURIComponent(request.signal)}`, body);
      toast(t('Signal sent'));
      close();
    } catch (err) {
      failure.value = complaint(err);
    }
    sending.value = false;
    request.reload();
  };

  const editor = h('textarea.mono', {
    rows: 5,
    autofocus: true,
    spellcheck: false,
    placeholder: '{}',
    'aria-invalid': String(!!input.error),
    value: text.value,
    oninput: (ev: Event) => {
      text.value = (ev.target as HTMLTextAreaElement).value;
    },
  });
  return [
    dialogBody(
      facts(['Workflow', h('span.id', short(request.workflowID))], ['Signal', h('span.id.break', request.signal)]),
      h('p', t('The workflow continues as soon as it receives the signal. Fields that its type lacks are ignored.')),
      h('label.block', t('Value'), h('small', 'JSON'), h('span.field', editor), input.error && h('small.c-ruby', input.error)),
      ready && h('section', h('h2.gap-below', t('JSON to send')), json(input.value)),
      failure.value && h('div', { role: 'alert' }, note('ruby', 'failed', failure.value)),
    ),
    dialogFoot(button(t('Go back'), close, { kind: 'quiet' }), button(t('Send'), send, { kind: 'primary', disabled: sending.value || !ready })),
  ];
}
