import { useSignal } from '@preact/signals';
import { useRef } from 'preact/hooks';
import { call, newID, parse, Problem } from '../api';
import { dialog, dialogBody, dialogFoot } from '../floats';
import { h, type Kids } from '../h';
import { button, facts, json, note, short } from '../parts';
import { complaint } from '../reasons';
import { can } from '../session';
import type { Run, UpdateReply } from '../types';
import { t } from '../words';
import { isFinal } from './runrow';

// An UpdateTarget identifies an update that a workflow is waiting for.
type UpdateTarget = { workflowID: string; update: string; reload: () => unknown };

// awaitedUpdate returns the name of the update that a step is waiting for, if any.
export function awaitedUpdate(step: Run): string | undefined {
  return isFinal(step) ? undefined : step.update;
}

// updateButton opens the dialog that sends an update, if the user may send one.
export function updateButton(target: UpdateTarget): Kids {
  const open = () => dialog(t('Send an update'), (close) => h(UpdateForm, { target, close }));
  return can('approve') && button(t('Send update …'), open, { kind: 'primary' });
}

// updateBanners announces each update that the given steps of a workflow are waiting for.
export function updateBanners(workflowID: string, steps: Run[], reload: () => unknown): Kids {
  const updates = new Set(steps.flatMap((step) => awaitedUpdate(step) ?? []));
  return [...updates].map((update) =>
    h(
      'section.approval',
      { key: update },
      h('p.grow.strong.break', t('Waiting for update: {x}.', { x: update })),
      h('div.row', updateButton({ workflowID, update, reload })),
    ),
  );
}

// parseInput parses the JSON that a user typed. Empty text has no value.
export function parseInput(text: string): { value?: unknown; error?: string } {
  try {
    return { value: text.trim() ? parse(text) : undefined };
  } catch (err) {
    return { error: (err as Error).message };
  }
}

// The request may be in the workflow's inbox, unless the server has refused it for good.
const isPending = (err: unknown) => !(err instanceof Problem) || err.status >= 500 || err.status === 429;

function UpdateForm({ target, close }: { target: UpdateTarget; close: () => void }): Kids {
  const text = useSignal('');
  const sending = useSignal(false);
  const failure = useSignal<{ text: string; pending: boolean } | undefined>(undefined);
  const reply = useSignal<UpdateReply | undefined>(undefined);
  const key = useRef('');
  const input = parseInput(text.value);
  const pending = !!failure.value?.pending;

  const send = async () => {
    // Repeating an unanswered request with its key waits for the same reply.
    if (!failure.value?.pending) key.current = newID();
    sending.value = true;
    try {
      const path = `runs/${target.workflowID}/updates/${encodeURIComponent(target.update)}`;
      const body = input.value ?? { toJSON: () => null }; // call would replace null with {}
      reply.value = await call<UpdateReply>('POST', path, body, { headers: { 'Idempotency-Key': key.current } });
      failure.value = undefined;
    } catch (err) {
      failure.value = { text: complaint(err), pending: isPending(err) };
    }
    sending.value = false;
    target.reload();
  };

  const subject = facts(['Workflow', h('span.id', short(target.workflowID))], ['Update', h('span.id.break', target.update)]);
  if (reply.value) {
    const { value } = reply.value;
    const shown = value === undefined ? h('p.muted', t('The workflow replied, but you may not read the reply.')) : json(value);
    return [dialogBody(subject, h('section', { role: 'status' }, h('h2.gap-below', t('Reply')), shown)), dialogFoot(button(t('Close'), close, { kind: 'primary' }))];
  }

  const editor = h('textarea.mono', {
    rows: 6,
    autofocus: true,
    spellcheck: false,
    readOnly: sending.value || pending,
    'aria-invalid': String(!!input.error),
    value: text.value,
    oninput: (ev: Event) => {
      text.value = (ev.target as HTMLTextAreaElement).value;
    },
  });
  return [
    dialogBody(
      subject,
      h('label.block', t('Input'), h('small', 'JSON'), h('span.field', editor), input.error && h('small.c-ruby', input.error)),
      sending.value && h('p.muted', { role: 'status' }, t('Waiting for the reply. Closing this dialog does not withdraw the request.')),
      !sending.value && failure.value && h('div', { role: 'alert' }, note('ruby', 'failed', failure.value.text)),
    ),
    dialogFoot(
      button(t('Go back'), close, { kind: 'quiet' }),
      button(t(pending ? 'Keep waiting' : 'Send'), send, { kind: 'primary', disabled: sending.value || !!input.error }),
    ),
  ];
}
