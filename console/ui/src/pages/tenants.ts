import { useSignal } from '@preact/signals';
import { pauseTenant } from '../actions';
import { withNames } from '../filter';
import { type Kids, h } from '../h';
import { icon } from '../icons';
import { type Data, useData } from '../live';
import { button, input, pending, waiting } from '../parts';
import { to } from '../router';
import { can } from '../session';
import type { Count, Tally, TenantStats as Tenant, TenantPage } from '../types';
import { num, percent, t, tn } from '../words';
import { bounds, pauser } from './queueparts';
import { addTenant, editTenant } from './tenantedit';

const pageSize = 20;

// resourceUsage describes the resources that a tenant holds, and its quotas on them.
function resourceUsage(tenant: Tenant): string {
  const used = new Map(Object.entries(tenant.uses ?? {}));
  const totals = new Map(Object.entries(tenant.max_uses ?? {}));
  return [
    ...[...totals].map(([resource, max]) => t('{n} of {m} {resource} in use', { n: num(used.get(resource) ?? 0), m: num(max), resource })),
    ...[...used].filter(([resource]) => !totals.has(resource)).map(([resource, n]) => t('{n} {resource} in use', { n: num(n), resource })),
    ...Object.entries(tenant.max_uses_per_run ?? {}).map(([resource, max]) => t('max {n} {resource} per run', { n: num(max), resource })),
  ].join(' · ');
}

function byTenant(counts: Count[]): Map<string, number> {
  const sums = new Map<string, number>();
  for (const { tenant = '', n } of counts) sums.set(tenant, (sums.get(tenant) ?? 0) + n);
  return sums;
}

/** Lists the busiest tenants, or a page of them by name. `running` counts the leased runs of all queues. */
export function Tenants({ running }: { running: number }): Kids {
  const prefix = useSignal('');
  const cursor = useSignal<{ prefix: string; after: string } | undefined>(undefined);
  const after = cursor.value?.prefix === prefix.value ? cursor.value.after : undefined;
  const byName = prefix.value !== '' || after !== undefined;

  const query = new URLSearchParams({ limit: String(pageSize) });
  if (!byName) query.set('busiest', 'true');
  if (prefix.value) query.set('prefix', prefix.value);
  if (after) query.set('after', after);
  const data = useData<TenantPage>(`tenants?${query.toString()}`, 'queues', 3000);
  const page = data.value;

  const showSaved = (name: string): void => {
    if (byName || (page?.total ?? 0) >= pageSize) prefix.value = name;
    void data.reload();
  };
  const add = (): void => {
    addTenant(showSaved);
  };
  const addButton = can('change_queue') && button(t('Add tenant…'), add, { kind: 'quiet' });
  if (!byName && page?.total === 0) return h('div.gap-above', addButton);

  const turnTo = (name?: string) => (): void => {
    cursor.value = name === undefined ? undefined : { prefix: prefix.value, after: name };
  };
  const partial = page !== undefined && page.total > page.tenants.length;
  return h(
    'section.section',
    h('div.section-head', h('h2', t('Tenants')), h('span.faint.small', t('Share of busy slots. The marker shows each tenant’s weighted fair share.'))),
    h('div.row.tenant-tools', h('label.field', icon('search', 14), input(prefix, { type: 'search', placeholder: t('Start of the name'), 'aria-label': t('Search tenants') })), addButton),
    !page && waiting(data),
    page?.tenants.length === 0 && h('p.faint', t('No tenant’s name starts with that text.')),
    page && page.tenants.length > 0 && h(TenantTable, { page, byName, running, reload: data.reload }),
    h(
      'div.row.gap-above',
      partial && h('span.faint.small.grow', t(byName ? '{n} of {m} tenants, by name' : 'The {n} busiest of {m} tenants', { n: num(page.tenants.length), m: num(page.total) })),
      after !== undefined && button(t('Back to the start'), turnTo(), { kind: 'quiet' }),
      partial && !byName && button(t('Browse by name'), turnTo(''), { kind: 'quiet' }),
      page?.next && button(t('Next tenants'), turnTo(page.next), { kind: 'quiet' }),
    ),
  );
}

interface TableProps {
  page: TenantPage;
  byName: boolean;
  running: number;
  reload: () => Promise<void>;
}

function TenantTable({ page, byName, running, reload }: TableProps): Kids {
  const list = page.tenants;
  const hasAllActive = !byName && (page.total === list.length || list.some(tenant => tenant.leased + tenant.waiting === 0));
  const names = list.map(tenant => tenant.name).sort();
  const shown = `&${withNames(new URLSearchParams(), 'tenant', names)}`;
  const retained = useData<Tally>(`runs/tally?by=tenant${shown}`, '', 10000);
  // These are the states that queues count as waiting.
  const backlog = useData<Tally>(`runs/tally?by=tenant,state&state=ready,scheduled,retrying${hasAllActive ? '' : shown}`, 'queues', 3000);
  const runs = byTenant(retained.value?.counts ?? []);
  const queued = byTenant(backlog.value?.counts ?? []);
  const ready = byTenant(backlog.value?.counts?.filter(c => c.state === 'ready') ?? []);
  const count = (data: Data<Tally>, n = 0): Kids => (data.value ? h('span', { class: n ? '' : 'faint' }, num(n)) : pending(data));

  // An idle tenant leaves its share to the others, so a fair share depends on all active ones.
  const demand = (tenant: Tenant): number => ((ready.get(tenant.name) ?? 0) + tenant.leased > 0 ? tenant.weight : 0);
  const weights = hasAllActive ? list.reduce((n, tenant) => n + demand(tenant), 0) : 0;
  const busy = hasAllActive ? list.reduce((n, tenant) => n + tenant.leased, 0) : running;

  const row = (tenant: Tenant): Kids =>
    h(
      'tr',
      { key: tenant.name },
      nameCell(tenant),
      shareCell(busy ? Math.min(tenant.leased / busy, 1) : 0, weights ? demand(tenant) / weights : 0),
      runningCell(tenant, reload),
      h('td.num.end', count(backlog, queued.get(tenant.name))),
      h('td.num.end.hide-s', count(retained, runs.get(tenant.name))),
      h('td.end', can('change_queue') && tenant.name !== '*' && pauser(!!tenant.paused, paused => pauseTenant(tenant.name, paused).then(reload))),
    );
  const withoutTenant = queued.get('') ?? 0;
  return [
    h(
      'table.table.tenants',
      h('thead', h('tr', h('th', t('Tenant')), h('th', t('Share')), h('th.end', t('Running')), h('th.end', t('Waiting')), h('th.end.hide-s', t('Runs')), h('th', h('span.sr', t('Actions'))))),
      h('tbody', list.map(row)),
    ),
    withoutTenant > 0 && h('p.small.faint.gap-above', tn('{n} waiting run has no tenant.', '{n} waiting runs have no tenant.', withoutTenant)),
  ];
}

function nameCell(tenant: Tenant): Kids {
  const settings = [tenant.name === '*' && t('defaults for all tenants'), tenant.like && t('inherits from {name}', { name: tenant.like }), bounds(tenant)];
  return h(
    'td',
    h('a.go.row', { href: to('runs', { tenant: tenant.name }) }, h('span.id.clip', tenant.name), tenant.paused && h('span.chip', t('Paused'))),
    h('div.faint.small', settings.filter(Boolean).join(' · ')),
    h('div.faint.small', resourceUsage(tenant)),
  );
}

function shareCell(share: number, fair: number): Kids {
  return h(
    'td',
    { 'data-tip': fair ? t('{a} of busy slots (fair share: {b})', { a: percent(share), b: percent(fair) }) : undefined },
    h('span.meter.share', h('i', { class: 'bg-slate', style: { width: `${String(100 * share)}%` } }), fair > 0 && h('b', { style: { insetInlineStart: `${String(100 * fair)}%` } })),
  );
}

function runningCell(tenant: Tenant, reload: () => unknown): Kids {
  const usage = [num(tenant.leased), !!tenant.limit && h('span.faint.nowrap', ` / ${num(tenant.limit)}`)];
  const edit = (): void => {
    editTenant(tenant.name, reload);
  };
  return h('td.num.end', can('change_queue') ? h('button.num.over.edit', { type: 'button', onclick: edit, 'data-tip': t('Edit limits') }, usage, icon('edit', 11)) : usage);
}
