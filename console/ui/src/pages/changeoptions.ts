import { useSignal } from '@preact/signals';
import { act } from '../actions';
import { call } from '../api';
import { dialog, dialogBody, dialogFoot, toast } from '../floats';
import { h, type Kids } from '../h';
import { button, input, note } from '../parts';
import { complaint, sentence } from '../reasons';
import { can } from '../session';
import type { Explanation, OptionChanges, OutdatedOptions, Run } from '../types';
import { t } from '../words';

// The options that a stored run can change, each with an example of its value.
const examples: Record<string, string> = {
  timeout: '5m',
  total_timeout: '6h',
  heartbeat_timeout: '2m',
  expire_after: '1h',
  attempts: '10',
  backoff: '30s',
  max_backoff: '10m',
  backoff_factor: '2',
  backoff_jitter: '0.5',
  queue: 'reports',
  priority: 'high',
  requires: '{"zone": "eu"}',
  uses: '{"gpu": 1}',
};

// parseValue leaves invalid text as it is, so that the server reports it.
function parseValue(name: string, text: string): unknown {
  try {
    return name === 'queue' ? text : JSON.parse(text) ?? text;
  } catch {
    return text;
  }
}

// useOption returns one row of the form, and what it asks for.
function useOption([name, example]: [string, string]) {
  const text = useSignal('');
  const fromTask = useSignal(false);
  const onchange = () => {
    fromTask.value = !fromTask.value;
    text.value = '';
  };
  const row = [
    h('dt.id', { key: name }, name),
    h(
      'dd.row',
      { key: `${name}=` },
      h('span.field.grow', input(text, { name, 'aria-label': name, disabled: fromTask.value, placeholder: fromTask.value ? '' : t('such as {value}', { value: example }) })),
      h('label.row.nowrap', h('input', { type: 'checkbox', name: `${name}-from-task`, checked: fromTask.value, onchange }), t('From the task')),
    ),
  ];
  return { name, row, text: text.value.trim(), fromTask: fromTask.value };
}

type FormProps = { label: string; submit: (options: OptionChanges, close: () => void) => Promise<void> };

function OptionsForm({ label, submit, close }: FormProps & { close: () => void }): Kids {
  const options = Object.entries(examples).map(useOption);
  const error = useSignal('');
  const fromTask = options.filter(o => o.fromTask).map(o => o.name);
  const values = options.filter(o => o.text).map(o => [o.name, parseValue(o.name, o.text)]);
  const send = async () => {
    try {
      await submit({ from_task: fromTask.length ? fromTask : undefined, ...Object.fromEntries(values) }, close);
    } catch (err) {
      error.value = complaint(err);
    }
  };
  return [
    dialogBody(
      h('p.muted', t('Empty options stay as they are. Nothing is started or retried.')),
      error.value && h('div', { role: 'alert', key: error.value, ref: (el: Element | null) => el?.scrollIntoView({ block: 'nearest' }) }, note('ruby', 'failed', error.value)),
      h('dl.facts.option-rows', options.flatMap(o => o.row)),
    ),
    dialogFoot(button(t('Go back'), close, { kind: 'quiet' }), button(label, send, { kind: 'primary', disabled: !fromTask.length && !values.length })),
  ];
}

// askOptions opens the form. It shows the error that submit throws.
export const askOptions = (props: FormProps) => dialog(t('Change options'), close => h(OptionsForm, { ...props, close }));

// changeOptionsButton returns the button that changes a pending or unsuccessful run, if the user may.
export function changeOptionsButton(run: Run, reload: () => unknown): Kids {
  const submit = async (options: OptionChanges, close: () => void) => {
    await call<Run>('POST', `runs/${run.id}/change`, options);
    close();
    toast(t('Options changed'));
    reload();
  };
  const changeable = ['scheduled', 'ready', 'blocked', 'failed', 'expired', 'canceled'].includes(run.state) && !run.undone && !run.signal;
  return changeable && can('retry') && button(t('Change options …'), () => askOptions({ label: t('Change options'), submit }));
}

const takeCurrent = (o: OutdatedOptions) => act(() => call<Run>('POST', `runs/${o.run}/change`, { from_task: o.options }), () => toast(t('Options changed')));

// outdatedNote shows that a run fails or waits because of options that its task no longer has.
export const outdatedNote = (o: OutdatedOptions, reload: () => unknown): Kids =>
  h('div.gap-above', note('amber', 'warn', h('p.break', sentence(o.text)), can('retry') && h('div.gap-above', button(t('Use current options'), () => takeCurrent(o).then(reload), { kind: 'tiny' }))));

// offerCurrentOptions calls retry, but first offers to update the run if its options are outdated.
export async function offerCurrentOptions(id: string, retry: () => unknown) {
  const o = await call<Explanation>('GET', `runs/${id}/explain`).then(e => e.outdated, () => undefined); // the retry reports errors
  if (!o) return void (await retry());
  dialog(t('Retry with the current options?'), close => {
    const choose = (current: boolean) => async () => {
      close();
      if (!current || (await takeCurrent(o))) await retry();
    };
    return [
      dialogBody(h('p.break', sentence(o.text))),
      dialogFoot(button(t('Go back'), close, { kind: 'quiet' }), button(t('Retry unchanged'), choose(false)), button(t('Retry with current options'), choose(true), { kind: 'primary' })),
    ];
  });
}
