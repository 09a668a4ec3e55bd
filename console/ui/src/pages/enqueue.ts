import { useSignal } from '@preact/signals';
import { useRef } from 'preact/hooks';
import { call, newID, parse } from '../api';
import { dialog, dialogBody, dialogFoot, toast } from '../floats';
import { h } from '../h';
import { useData } from '../live';
import { button, input, note, snippet } from '../parts';
import { complaint } from '../reasons';
import { tasksPath } from '../queuelist';
import { go, mount, to } from '../router';
import { inGo } from '../time';
import type { Run, Tasks } from '../types';
import { t } from '../words';
import { useDispatchOptions, useDuplicateOptions } from './enqueueoptions';
import { useInputTemplate } from './inputtemplate';

// openEnqueue asks for a new run. Its input stays empty until the user fills it in.
export const openEnqueue = (task = '') => dialog(t('New run'), close => h(Enqueue, { first: task, close }));

function Enqueue({ first, close }: { first: string; close: () => void }) {
  const tasks = useData<Tasks>(tasksPath(), '').value?.tasks ?? [];
  const task = useSignal(first);
  const text = useSignal('');
  const delay = useSignal('');
  const timeout = useSignal('');
  const queue = useSignal('');
  const fault = useSignal('');
  const duplicates = useDuplicateOptions();
  const dispatch = useDispatchOptions();
  const template = useInputTemplate(task.value);
  const defaults = Object.entries(tasks.find(x => x.task === task.value)?.defaults ?? {});
  const sent = useRef({ request: '', key: '' });

  let payload: unknown;
  let wrong = '';
  try {
    payload = text.value.trim() ? parse(text.value) : undefined;
  } catch (err) {
    wrong = (err as Error).message;
  }
  const body = { task: task.value, input: payload, in: delay.value || undefined, timeout: timeout.value || undefined, queue: queue.value || undefined, ...duplicates.body, ...dispatch.body };

  const options = [delay.value && `In(${inGo(delay.value)})`, timeout.value && `Timeout(${inGo(timeout.value)})`, queue.value && `InQueue(${JSON.stringify(queue.value)})`, ...duplicates.go, ...dispatch.go].filter(Boolean);

  const run = async () => {
    fault.value = '';
    // Submitting the same form again, after a double click or a lost response, must not enqueue a second run.
    const request = JSON.stringify(body);
    if (sent.current.request !== request) sent.current = { request, key: newID() };
    try {
      const made = await call<Run>('POST', 'runs', body, { headers: { 'Idempotency-Key': sent.current.key } });
      close();
      toast(t('{id} triggered', { id: task.value }), { text: t('View run'), run: () => go(to('runs', made.id)) });
    } catch (err) {
      fault.value = complaint(err);
    }
  };

  return [
    dialogBody(
      h(
        'label.block',
        t('Task'),
        h('span.field', input(task, { list: 'tasks', autofocus: !first, spellcheck: false, class: 'mono', placeholder: 'email.send' })),
        h('datalist', { id: 'tasks' }, tasks.map(x => h('option', { key: x.task, value: x.task }))),
      ),
      defaults.length > 0 && h('small.break', t('Task defaults'), ': ', h('span.mono', defaults.map(([name, value]) => `${name}=${typeof value === 'string' ? value : JSON.stringify(value)}`).join(', '))),
      h(
        'label.block',
        t('Input'),
        h('small', 'JSON'),
        h(
          'span.field',
          h('textarea.mono', {
            rows: 6,
            spellcheck: false,
            'aria-invalid': String(!!wrong),
            value: text.value,
            oninput: (ev: Event) => {
              text.value = (ev.target as HTMLTextAreaElement).value;
            },
          }),
        ),
        wrong && h('small.c-ruby', wrong),
      ),
      h('div.row', button(t('Insert empty fields'), () => (text.value = template), { kind: 'tiny', disabled: !template || !!text.value.trim(), tip: t('Uses the field names of the task’s latest run, without its values') })),
      h(
        'div.row.loose.top',
        h('label.block.grow', t('Delay'), h('span.field', input(delay, { placeholder: t('now') }))),
        h('label.block.grow', t('Timeout'), h('span.field', input(timeout, { placeholder: '30s' }))),
        h('label.block.grow', t('Queue'), h('span.field', input(queue, { placeholder: t('task default') }))),
      ),
      duplicates.form,
      dispatch.form,
      fault.value && note('ruby', 'failed', fault.value),
      snippet(
        `id, err := s.Enqueue(ctx, ${dispatch.goTask}.With(input${options.map(x => `, scheduler.${x}`).join('')})) // task: ${task.value || '…'}`,
        `POST ${mount}api/v1/runs\n\n${JSON.stringify(body, null, 2)}`,
      ),
    ),
    dialogFoot(
      button(t('Go back'), close, { kind: 'quiet' }),
      button(t('Enqueue'), run, { kind: 'primary', disabled: !task.value || !!wrong }),
    ),
  ];
}
