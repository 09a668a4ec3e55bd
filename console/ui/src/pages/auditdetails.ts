import { useSignal } from '@preact/signals';
import { h, type Kids } from '../h';
import { icon } from '../icons';
import { button, input, json } from '../parts';
import { said } from '../reasons';
import { go, route, to } from '../router';
import type { Changed } from '../types';
import { t } from '../words';
import { undoButton } from './bulk';

// auditTarget returns the target that the URL filters by, or ''.
export const auditTarget = (): string => route.value.query.get('target') ?? '';

// auditPath returns the API path of one page of the filtered audit log.
export function auditPath(before?: number): string {
  const query = new URLSearchParams();
  if (auditTarget()) query.set('target', auditTarget());
  if (before) query.set('before', String(before));
  return `audit?${query}`;
}

// TargetFilter is the form that narrows the audit log to one target.
export function TargetFilter(): Kids {
  const text = useSignal(auditTarget());
  const submit = (event: Event) => {
    event.preventDefault();
    const target = text.value.trim();
    go(target ? to('audit', { target }) : to('audit'));
  };
  return h(
    'form.row.wrap.gap-below.audit-filter',
    { role: 'search', onsubmit: submit },
    h('span.field.grow', icon('search'), input(text, { 'aria-label': t('Filter by target'), placeholder: t('Exact name or full run ID'), spellcheck: false })),
    h('button.btn', { type: 'submit' }, t('Filter')),
    auditTarget() && button(t('Clear filters'), () => go(to('audit')), { kind: 'quiet' }),
  );
}

// targetFilterLink links a row to all changes of the same target.
export function targetFilterLink({ target, filter }: Changed): Kids {
  if (!target || filter || auditTarget()) return null;
  const label = t('Show changes to {target}', { target });
  return h('a.btn.quiet.tiny.icon', { href: to('audit', { target }), 'aria-label': label, 'data-tip': label }, icon('search'));
}

// changeDetails shows what a change set or, for a signal, what was sent.
export function changeDetails(change: Changed): Kids {
  const { action, detail, value } = change;
  return [
    // The detail of a signal or update is its name, which is user text.
    detail && h('p.muted.break', action === 'signal' || action === 'update' ? detail : said(detail)),
    approval(value),
    change.operation && h('div.row', undoButton(change.operation)),
    value !== undefined && h('details', h('summary.small', t('Value')), json(value)),
    change.value_omitted && h('p.faint.small', t('The value was too large to record, or its run was deleted.')),
  ];
}

// approval summarizes a signal value that has the shape of scheduler.Approval.
function approval(value: unknown): Kids {
  if (typeof value !== 'object' || value === null || !('approved' in value) || typeof value.approved !== 'boolean') return null;
  const note = 'note' in value && typeof value.note === 'string' ? value.note : '';
  return h('p.break', h('b', t(value.approved ? 'Approved' : 'Rejected')), note && ` · “${note}”`);
}
