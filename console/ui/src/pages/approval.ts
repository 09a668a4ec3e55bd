import { useSignal } from '@preact/signals';
import { sendApproval } from '../actions';
import { dialog, dialogBody, dialogFoot } from '../floats';
import { h, type Kids } from '../h';
import { useData } from '../live';
import { button, facts, input, json, note, short, when } from '../parts';
import { complaint } from '../reasons';
import { can } from '../session';
import { titleOf } from '../steps';
import { ms } from '../time';
import type { Run } from '../types';
import { t } from '../words';
import { publishedState } from './workflowstate';

// An ApprovalRequest identifies a step that is waiting for a signal.
export type ApprovalRequest = { workflowID: string; stepID: string; signal: string; reload: () => unknown };

// approvalButtons returns the buttons that open the confirmation dialog, if the
// user may approve.
export function approvalButtons(request: ApprovalRequest): Kids {
  const open = (approved: boolean) => () =>
    dialog(t(approved ? 'Approve this request?' : 'Reject this request?'), (close) => h(Confirmation, { request, approved, close }));
  return can('approve') && [button(t('Approve …'), open(true), { kind: 'primary', icon: 'check' }), button(t('Reject …'), open(false))];
}

// approvalBanner announces a pending approval with a summary of the workflow's input.
export function approvalBanner(workflow: Run, request: ApprovalRequest): Kids {
  return h(
    'section.approval',
    { key: request.stepID },
    h('div.grow', h('p.strong', t('Waiting for approval: {x}.', { x: request.signal })), workflow.gist && h('p.small.break', t('Input: {x}', { x: workflow.gist }))),
    h('div.row', approvalButtons(request)),
  );
}

function Confirmation({ request, approved, close }: { request: ApprovalRequest; approved: boolean; close: () => void }): Kids {
  const { value: workflow, problem } = useData<Run>(`runs/${request.workflowID}`);
  const text = useSignal('');
  const sending = useSignal(false);
  const error = useSignal('');

  // On failure the dialog stays open, so that the note is not lost.
  const send = async () => {
    sending.value = true;
    try {
      await sendApproval(request.stepID, request.signal, approved, text.value.trim());
      close();
    } catch (err) {
      error.value = complaint(err);
    }
    sending.value = false;
    request.reload();
  };
  const failure = error.value || (problem && complaint(problem));
  return [
    dialogBody(
      facts(
        ['Workflow', [workflow && h('b', titleOf(workflow)), ' ', h('span.id.faint', short(request.workflowID))]],
        ['Signal', h('span.id', request.signal)],
        workflow?.tenant ? ['Tenant', workflow.tenant] : null,
        workflow && ['Created', when(ms(workflow.created), true)],
      ),
      h('div.approval-subject.stack', workflow?.input !== undefined && h('section', h('h2.gap-below', t('Input')), json(workflow.input)), workflow && publishedState(workflow)),
      h('label.block', t('Note'), h('small', t('optional; sent to the workflow and saved in the audit log')), h('span.field', input(text, { autofocus: true }))),
      failure && h('div', { role: 'alert' }, note('ruby', 'failed', failure)),
    ),
    dialogFoot(
      button(t('Go back'), close, { kind: 'quiet' }),
      button(t(approved ? 'Approve' : 'Reject'), send, { kind: approved ? 'primary' : 'danger primary', disabled: sending.value || !(workflow || problem) }),
    ),
  ];
}
