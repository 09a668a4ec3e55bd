import { type Signal, useSignal } from '@preact/signals';
import { h, type Kids } from '../h';
import { input } from '../parts';
import { inGo } from '../time';
import { t } from '../words';

// DuplicateOptions holds a form section with its request fields and Go options.
type DuplicateOptions = { form: Kids; body: Record<string, string | true | undefined>; go: (string | false)[] };

const textField = (label: string, value: Signal<string>, placeholder = ''): Kids => h('label.block.grow', label, h('span.field', input(value, { placeholder })));

function checkbox(label: string, checked: Signal<boolean>): Kids {
  const onchange = () => {
    checked.value = !checked.value;
  };
  return h('label.row', h('input', { type: 'checkbox', checked: checked.value, onchange }), label);
}

// useDuplicateOptions returns the options of a new run that prevent repeated work.
export function useDuplicateOptions(): DuplicateOptions {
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
