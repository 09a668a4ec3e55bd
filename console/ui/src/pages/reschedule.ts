import { useSignal } from '@preact/signals';
import { call } from '../api';
import { dialog, dialogBody, dialogFoot, toast } from '../floats';
import { h, type Kids } from '../h';
import { button, input, note } from '../parts';
import { complaint } from '../reasons';
import { can } from '../session';
import { zoneText } from '../time';
import { parseBound } from '../timerange';
import type { Run } from '../types';
import { t, word } from '../words';

const priorities = ['low', 'normal', 'high', 'critical'];

// rescheduleButton returns the button that edits a pending run, if the user may.
export function rescheduleButton(run: Run, reload: () => unknown): Kids {
  const open = () => dialog(t('Reschedule run'), (close) => h(RescheduleForm, { run, reload, close }));
  return ['scheduled', 'ready'].includes(run.state) && can('retry') && button(t('Reschedule …'), open);
}

// dueField converts text to the request's due time. Only dates and times contain
// separators; anything else is a delay, which the server validates.
function dueField(text: string): { at?: string; in?: string } {
  const at = /\d[-:]\d/.test(text) ? parseBound(text) : 0;
  return at ? { at: new Date(at).toISOString() } : { in: text || undefined };
}

function RescheduleForm({ run, reload, close }: { run: Run; reload: () => unknown; close: () => void }): Kids {
  const due = useSignal('');
  const priority = useSignal<string>(run.priority);
  const queue = useSignal('');
  const error = useSignal('');

  const changes = {
    ...dueField(due.value.trim()),
    priority: priority.value === run.priority ? undefined : priority.value,
    queue: queue.value.trim() || undefined,
  };
  const send = async () => {
    try {
      await call<Run>('POST', `runs/${run.id}/reschedule`, changes);
      close();
      toast(t('Run rescheduled'));
    } catch (err) {
      error.value = complaint(err);
    }
    reload();
  };
  const choosePriority = (ev: Event) => {
    priority.value = (ev.target as HTMLSelectElement).value;
  };

  return [
    dialogBody(
      h(
        'label.block',
        t('Due'),
        h('small', t('a delay such as 2h, or a time such as 2030-01-31 09:00 ({zone})', { zone: zoneText() })),
        h('span.field', input(due, { autofocus: true, placeholder: t('unchanged') })),
      ),
      h(
        'div.row.loose.top',
        h('label.block.grow', t('Priority'), h('select.field', { value: priority.value, onchange: choosePriority }, priorities.map((p) => h('option', { key: p, value: p }, word(p))))),
        h('label.block.grow', t('Queue'), h('span.field', input(queue, { placeholder: run.queue }))),
      ),
      error.value && h('div', { role: 'alert' }, note('ruby', 'failed', error.value)),
    ),
    dialogFoot(button(t('Go back'), close, { kind: 'quiet' }), button(t('Reschedule'), send, { kind: 'primary', disabled: !Object.values(changes).some(Boolean) })),
  ];
}
