import { useSignal } from '@preact/signals';
import { call } from '../api';
import { dialog, dialogBody, dialogFoot, toast } from '../floats';
import { type Kids, h } from '../h';
import { button, failed, input, note } from '../parts';
import { complaint } from '../reasons';
import type { Rate, TenantBounds } from '../types';
import { type Key, t } from '../words';

/** Converts a setting to and from the text of its field. Empty text means inherited. */
interface Syntax {
  example: string;
  format: (value: unknown) => string;
  /** Returns the value for a PATCH, or undefined if the text is invalid. */
  parse: (text: string, old: unknown) => unknown;
}

type Amounts = Record<string, number>;

const unlimited = -1;
const formatAmount = (n: number): string => (n === unlimited ? 'unlimited' : String(n));

function parseAmount(text: string): number | undefined {
  if (text.toLowerCase() === 'unlimited') return unlimited;
  return /^\d+$/.test(text) ? Number(text) : undefined;
}

const tenantName: Syntax = { example: 'pro', format: String, parse: text => text };

const weight: Syntax = { example: '4', format: String, parse: text => (/^([1-9]\d*)?$/.test(text) ? Number(text) : undefined) };

const limit: Syntax = {
  example: '10 | unlimited',
  format: value => formatAmount(value as number),
  parse: text => {
    if (text === '') return 0;
    const n = parseAmount(text);
    return n === 0 ? undefined : n; // 0 would inherit, rather than allow none
  },
};

const rate: Syntax = {
  example: '100/1m | 100/1m burst 5',
  format: value => {
    const { n, per = '', burst } = value as Rate;
    const period = per.replace(/([hm])0s$/, '$1').replace(/h0m$/, 'h');
    return `${String(n)}/${period}${burst ? ` burst ${String(burst)}` : ''}`;
  },
  parse: text => {
    if (text === '') return {};
    const parts = /^([1-9]\d*)\s*\/\s*(\d[^\s,]*)(?:,?\s+burst\s+(\d+))?$/.exec(text);
    return parts ? { n: Number(parts[1]), per: parts[2], burst: Number(parts[3] ?? 0) } : undefined;
  },
};

const quota: Syntax = {
  example: 'gpu=2, millicpu=unlimited',
  format: value =>
    Object.entries(value as Amounts)
      .map(([resource, n]) => `${resource}=${formatAmount(n)}`)
      .join(', '),
  parse: (text, old) => {
    const amounts = new Map<string, number | null>(Object.keys(old ?? {}).map(resource => [resource, null]));
    for (const pair of text.split(',').filter(part => part.trim() !== '')) {
      const [, resource = '', amount = ''] = /^\s*(\S.*?)\s*=\s*(\w+)\s*$/.exec(pair) ?? [];
      const n = parseAmount(amount);
      if (n === undefined) return undefined;
      amounts.set(resource, n);
    }
    return Object.fromEntries(amounts);
  },
};

// The type requires a field for each setting of the API.
const fields: Record<keyof TenantBounds, [label: Key, syntax: Syntax]> = {
  like: ['Tenant to inherit from', tenantName],
  weight: ['Fair-share weight', weight],
  limit: ['Concurrency limit (cluster-wide)', limit],
  rate: ['Rate limit (starts per period)', rate],
  max_waiting: ['Maximum waiting runs', limit],
  calls: ['Call rate (enqueues per period)', rate],
  max_schedules: ['Maximum schedules', limit],
  max_uses: ['Resources for all runs', quota],
  max_uses_per_run: ['Resources per run', quota],
};

const tenantPath = (name: string): string => `tenants/${encodeURIComponent(name)}`;

/** Opens a form with a tenant's own settings. The tenant need not exist. */
export function editTenant(name: string, saved: (name: string) => unknown): void {
  const headers = { 'Escapement-Consistency': 'linearizable' };
  call<TenantBounds>('GET', `${tenantPath(name)}/settings`, undefined, { headers }).then(own => {
    dialog(t('Limits for {q}', { q: name }), close => h(TenantForm, { name, own, close, saved }));
  }, failed);
}

/** Asks for the name of a tenant, and then for its settings. */
export function addTenant(saved: (name: string) => unknown): void {
  dialog(t('Add tenant'), close => h(NameForm, { close, saved }));
}

interface FormProps {
  close: () => void;
  saved: (name: string) => unknown;
}

function NameForm({ close, saved }: FormProps): Kids {
  const name = useSignal('');
  const proceed = (): void => {
    close();
    editTenant(name.value.trim(), saved);
  };
  return [
    dialogBody(h('label.block', t('Tenant name, or * for the defaults'), h('span.field', input(name, { autofocus: true })))),
    dialogFoot(button(t('Go back'), close, { kind: 'quiet' }), button(t('Edit limits'), proceed, { kind: 'primary', disabled: name.value.trim() === '' })),
  ];
}

function TenantForm({ name, own, close, saved }: FormProps & { name: string; own: TenantBounds }): Kids {
  const edits = useSignal<Partial<Record<string, string>>>({});
  const problem = useSignal<unknown>(undefined);

  // Only changed settings are sent, so that concurrent edits of the others survive.
  const patch: Record<string, unknown> = {};
  const controls = Object.entries(fields).map(([field, [label, syntax]]) => {
    const old = own[field as keyof TenantBounds];
    const stored = old === undefined ? '' : syntax.format(old);
    const text = edits.value[field] ?? stored;
    if (text.trim() !== stored) patch[field] = syntax.parse(text.trim(), old);

    const invalid = field in patch && patch[field] === undefined;
    const oninput = (ev: Event): void => {
      edits.value = { ...edits.value, [field]: (ev.target as HTMLInputElement).value };
    };
    return h(
      'label.block',
      { key: field },
      t(label),
      h('span.field', h('input', { type: 'text', autocomplete: 'off', value: text, oninput, 'aria-invalid': String(invalid) })),
      h('span.small', { class: invalid ? 'c-ruby' : 'faint' }, t('Example: {x}', { x: syntax.example })),
    );
  });

  const save = async (): Promise<void> => {
    try {
      await call('PATCH', tenantPath(name), patch);
    } catch (err) {
      problem.value = err;
      return;
    }
    close();
    toast(t('Limits saved'));
    saved(name);
  };
  return [
    dialogBody(
      h('p.muted', t('An empty field is inherited. If code or a file declares this tenant, your changes last until that declaration changes.')),
      h('div.tenant-fields', controls),
      problem.value !== undefined && h('div', { role: 'alert' }, note('ruby', 'note', complaint(problem.value))),
    ),
    dialogFoot(button(t('Go back'), close, { kind: 'quiet' }), button(t('Save limits'), save, { kind: 'primary', disabled: Object.values(patch).includes(undefined) })),
  ];
}
