import { type Signal, useSignal } from '@preact/signals';
import { h, type Kids } from '../h';
import { input } from '../parts';
import { inGo } from '../time';
import { t } from '../words';

// An OptionSection holds a form section with its request fields and Go options.
type OptionSection = { form: Kids; body: Record<string, string | number | true | undefined>; go: (string | false)[] };

const textField = (label: string, value: Signal<string>, placeholder = ''): Kids => h('label.block.grow', label, h('span.field', input(value, { placeholder })));

function checkbox(label: string, checked: Signal<boolean>): Kids {
  const onchange = () => {
    checked.value = !checked.value;
  };
  return h('label.row', h('input', { type: 'checkbox', checked: checked.value, onchange }), label);
}

// useDuplicateOptions returns the options of a new run that prevent repeated work.
export function useDuplicateOptions(): OptionSection {
  const unique = useSignal('');
  const perTenant = useSignal(false);
  const debounce = useSignal('');
  const delay = useSignal('');
  const maxDelay = useSignal('');
  const atMostOnce = useSignal(false);

  return {
    form: h(
      'details',
      h('summary.small', t('Deduplication')),
      h(
        'div.stack.gap-above',
        h('div.row.loose.top', textField(t('Debounce key'), debounce), textField(t('Debounce delay'), delay, '0s'), textField(t('Maximum delay'), maxDelay)),
        textField(t('Unique key'), unique),
        checkbox(t('Scope the unique key to the tenant'), perTenant),
        checkbox(t('At most once'), atMostOnce),
      ),
    ),
    body: {
      unique: unique.value || undefined,
      unique_per_tenant: perTenant.value || undefined,
      debounce: debounce.value || undefined,
      debounce_delay: delay.value || undefined,
      debounce_max_delay: maxDelay.value || undefined,
      at_most_once: atMostOnce.value || undefined,
    },
    go: [
      unique.value && `Unique(${JSON.stringify(unique.value)})`,
      perTenant.value && 'UniquePerTenant()',
      debounce.value && `Debounce(${JSON.stringify(debounce.value)}, ${inGo(delay.value)})`,
      maxDelay.value && `DebounceMaxDelay(${inGo(maxDelay.value)})`,
      atMostOnce.value && 'AtMostOnce()',
    ],
  };
}

// useDispatchOptions returns the options that control when and where a new run
// starts. goTask is the Go expression for its task.
export function useDispatchOptions(): OptionSection & { goTask: string } {
  const key = useSignal('');
  const cost = useSignal('');
  const broadcast = useSignal('');

  const policies = [
    { value: '', go: '', label: t('No, run on one worker') },
    { value: 'fail_if_lost', go: 'FailIfLost', label: t('Fail if a worker is lost') },
    { value: 'skip_if_lost', go: 'SkipIfLost', label: t('Skip lost workers') },
    { value: 'reassign_if_lost', go: 'ReassignIfLost', label: t('Reassign the shards of lost workers') },
  ];
  const goPolicy = policies.find((p) => p.value === broadcast.value)?.go;
  const onchange = (ev: Event) => {
    broadcast.value = (ev.target as HTMLSelectElement).value;
  };

  return {
    form: h(
      'details',
      h('summary.small', t('Limits and broadcast')),
      h(
        'div.stack.gap-above',
        h('div.row.loose.top', textField(t('Concurrency key'), key), textField(t('Rate limit cost'), cost, t('task default'))),
        h('label.block', t('Broadcast'), h('select.field', { value: broadcast.value, onchange }, policies.map((p) => h('option', { key: p.value, value: p.value }, p.label)))),
      ),
    ),
    body: {
      key: key.value || undefined,
      cost: Number(cost.value) || cost.value || undefined, // the server rejects invalid text
      broadcast: broadcast.value || undefined,
    },
    go: [key.value && `Key(${JSON.stringify(key.value)})`, cost.value && `Cost(${cost.value})`],
    goTask: goPolicy ? `scheduler.Broadcast(task, scheduler.${goPolicy})` : 'task',
  };
}
