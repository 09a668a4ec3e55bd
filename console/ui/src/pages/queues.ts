import { useSignal } from '@preact/signals';
import { useRef } from 'preact/hooks';
import { pauseQueue, pauseTenant } from '../actions';
import { call } from '../api';
import { dialog, dialogBody, dialogFoot, toast } from '../floats';
import { type Kids, h } from '../h';
import { icon } from '../icons';
import { type Data, useData } from '../live';
import { spark } from '../marks';
import { button, empty, failed, input, note, pageHead, pending, snippet, waiting } from '../parts';
import { mount, to } from '../router';
import { gateWord } from '../reasons';
import { can } from '../session';
import { goDuration, span } from '../time';
import type { Count, Queue, Rate, Tally, TenantStats as Tenant } from '../types';
import { type Key, num, percent, t, tn, tx } from '../words';
import { goRate, useQueueControls } from './queuecontrols';

const ready = (q: Queue) => q.ready ?? 0;
const waits = (q: Queue) => ready(q) + (q.retrying ?? 0) + (q.later ?? 0);
const stands = (q: Queue) => !!(q.paused || q.closed);
const full = (q: Queue) => !!q.limit && q.leased >= q.limit;

// bounds says what else than the limit bounds a queue or a tenant.
function bounds(q: Partial<Queue>): string {
  const rate = (r: Rate) => ({ n: num(r.n ?? 0), d: span(goDuration(r.per)) });
  return [
    q.rate && t('rate limit {n} per {d}', rate(q.rate)),
    q.key_limit && t('concurrency {n} per key', { n: num(q.key_limit) }),
    q.key_rate && t('key rate limit {n} per {d}', rate(q.key_rate)),
    q.strict_rate && t('strict rate'),
    q.ordered && t('ordered by key'),
    q.max_active && t('{n} of {m} active', { n: num(q.active ?? 0), m: num(q.max_active) }),
    q.key_max_active && t('max {n} active per key', { n: num(q.key_max_active) }),
    q.key_breaker && t('circuit breaker per key'),
    q.max_waiting && t('max {n} waiting', { n: num(q.max_waiting) }),
  ]
    .filter(Boolean)
    .join(' · ');
}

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

const many = 20; // queues and tenants that are shown at once

// Queues answers why runs wait: of each queue by what holds them.
export function Queues() {
  const data = useData<{ queues: Queue[]; tenants?: Tenant[] }>('queues', 'queues', 3000);
  const all = useSignal(false);
  if (!data.value) return waiting(data);
  const list = data.value.queues;
  if (!list.length)
    return [
      pageHead(t('Queues and limits'), null),
      empty(
        t('No queues yet'),
        t('Queues hold pending runs and can limit their concurrency. A queue is created on first use.'),
        'scheduler.WithQueue("payments", scheduler.Queue{Limit: 20})',
        'PATCH api/v1/queues/payments\n\n{"limit": 20}',
      ),
    ];

  // Those in which something is wrong come first; else the order stays, so that rows do not jump.
  const sorted = [...list].sort((a, b) => Number(b.paused ?? false) - Number(a.paused ?? false) || Number(full(b) && ready(b) > 0) - Number(full(a) && ready(a) > 0));
  const most = Math.max(1, ...list.map(waits));
  const ended = list.some(q => q.ended);
  return h(
    'div',
    pageHead(t('Queues and limits'), h('p.lead', headline(list))),
    h(
      'table.table.queues',
      h(
        'thead',
        h(
          'tr',
          h('th', t('Queue')),
          h('th', t('Running')),
          h('th', t('Waiting')),
          h('th.end', t('Longest wait')),
          ended && h('th.hide-s', t('Last hour')),
          h('th', h('span.sr', t('Actions'))),
        ),
      ),
      h('tbody', sorted.slice(0, all.value ? undefined : many).map(q => row(q, most, ended, data.reload))),
    ),
    h(
      'div.legend.gap-above',
      reasons.map(([, color, say]) => h('span', { key: say }, h('i.sw', { class: `bg-${color}` }), t(say))),
      h('span.grow'),
      !all.value && sorted.length > many && button(t('Show {n} more', { n: sorted.length - many }), () => (all.value = true), { icon: 'down', kind: 'quiet' }),
    ),
    h(Tenants, { set: data.value.tenants, reload: data.reload }),
  );
}

const lower = (s: string) => s[0]!.toLowerCase() + s.slice(1);
const queueName = (q: Queue) => h('b.id', q.name);

function headline(list: Queue[]): Kids {
  const paused = list.filter(q => q.paused);
  const held = list.filter(q => full(q) && ready(q) > 0).sort((a, b) => ready(b) - ready(a))[0];
  if (held) return tx('{queue} is at its concurrency limit of {m}, with {n} waiting.', { queue: queueName(held), n: num(ready(held)), m: held.limit });
  if (paused[0]) return tx('{queue} is paused. Its runs will not start until it is resumed.', { queue: queueName(paused[0]) });
  const waiting = list.reduce((n, q) => n + ready(q), 0);
  return waiting ? tn('{n} run is waiting to start.', '{n} runs are waiting to start.', waiting) : t('No backlog.');
}

const reasons: [key: 'ready' | 'retrying' | 'later', color: string, say: Key][] = [
  ['ready', 'amber', 'ready to start'],
  ['retrying', 'ruby', 'awaiting retry'],
  ['later', 'line', 'not due yet'],
];

function row(q: Queue, most: number, ended: boolean, reload: () => Promise<void>) {
  const all = waits(q);
  const longest = goDuration(q.longest);
  return h(
    'tr',
    { key: q.name },
    h('td', h('a.go.row', { href: to('runs', { queue: q.name }) }, h('b.id.clip', q.name), q.paused && h('span.chip', t('Paused')), q.closed && h('span.chip', { 'data-tip': t('Too many attempts failed, so the circuit breaker is holding back new runs') }, t('Breaker tripped')), !!q.tripped_keys && h('span.chip', tn('{n} key tripped', '{n} keys tripped', q.tripped_keys))), h('div.faint.small', bounds(q))),
    h(
      'td',
      h(
        'div.row',
        h('span.meter.slots', { class: q.limit ? '' : 'free' }, !!q.limit && h('i', { class: full(q) ? 'bg-amber' : 'bg-blue', style: { width: `${Math.min(100, (q.leased / q.limit) * 100)}%` } })),
        h(
          can('change_queue') ? 'button.num.over.edit' : 'span.num',
          can('change_queue')
            ? { type: 'button', onclick: () => dialog(t('Limits for {q}', { q: q.name }), close => h(Limit, { queue: q, close, reload })), 'data-tip': t('Edit limits') }
            : {},
          num(q.leased),
          q.limit ? h('span.faint.nowrap', ` / ${num(q.limit)}`) : h('span.faint.nowrap.hide-s', ` ${t('no limit')}`),
          can('change_queue') && icon('edit', 11),
        ),
      ),
    ),
    h(
      'td',
      all
        ? h(
            'div',
            h(
              'div.row',
              h('span.num.wide-num', num(all)),
              h(
                'span.meter.why',
                { style: { '--part': String(Math.max(all / most, 0.012)) } },
                reasons
                  .filter(([k]) => q[k])
                  .map(([k, color, say]) => h('i', { key: k, class: `bg-${color}`, style: { flexGrow: String(q[k]) }, 'data-tip': `${num(q[k]!)} · ${t(say)}` })),
              ),
            ),
            Object.entries(q.gates ?? {}).map(([g, n]) => g !== 'worker' && h('div.faint.small', { key: g }, t('{n} blocked by {g}', { n: num(n), g: lower(gateWord(g)) }))),
          )
        : h('span.faint', t('none')),
    ),
    h('td.num.end.nowrap', { class: longest > 6e4 ? 'c-amber' : '' }, longest ? span(longest) : h('span.faint', '–')),
    ended && h('td.hide-s', q.ended && h('div.row', spark(q.ended.slice(-30), { H: 22 }), h('span.num', num(q.ended.reduce((a, b) => a + b, 0))))),
    h('td.end', can('change_queue') && pauser(stands(q), paused => pauseQueue(q.name, paused).then(reload)), can('change_queue') && !!(q.tripped_keys || q.gates?.crash_hold || q.gates?.isolation) && !stands(q) && h('span.row.over.acts', button(t(q.tripped_keys ? 'Reset breakers' : 'Release held tasks'), () => pauseQueue(q.name, false).then(reload), { kind: 'tiny release' }))),
  );
}

// pauser pauses and resumes. On a phone there is room for its mark alone.
function pauser(stands: boolean, act: (paused: boolean) => unknown) {
  const name = t(stands ? 'Resume' : 'Pause');
  return h('span.row.over.acts', button(h('span.hide-s', name), () => act(!stands), { kind: stands ? 'tiny primary' : 'tiny', icon: stands ? 'play' : 'pause', 'aria-label': name }));
}

function Limit({ queue: q, close, reload }: { queue: Queue; close: () => void; reload: () => Promise<void> }) {
  const value = useSignal(q.limit ? String(q.limit) : '');
  const starts = useSignal(q.rate ? String(q.rate.n) : '');
  const per = useSignal(q.rate?.per?.replace(/(\D)0s$/, '$1').replace(/(\D)0m$/, '$1') || '1m'); // Go writes 1h0m0s
  const had = useRef(`${starts.value} ${per.value}`).current;
  const n = Number(value.value || 0);
  const r = Number(starts.value || 0);
  const whole = (n: number) => Number.isInteger(n) && n >= 0;
  const inTime = goDuration(per.value) > 0;
  const controls = useQueueControls(q);
  const right = controls.valid && whole(n) && whole(r) && (!r || inTime);
  const rate = r ? { n: r, per: per.value, burst: q.rate?.burst } : {};
  const body = { ...(n !== (q.limit ?? 0) && { limit: n }), ...controls.patch, ...(had !== `${starts.value} ${per.value}` && { rate }) }; // somebody else may have set another rate meanwhile
  const go = `Limit: ${n}${r ? `, Rate: ${goRate(rate)}` : ''}${controls.go}`;
  const save = async () => {
    close();
    try {
      await call('PATCH', `queues/${encodeURIComponent(q.name)}`, body);
      toast(t('Limits saved'));
      await reload();
    } catch (err) {
      failed(err);
    }
  };
  const remove = () => {
    close();
    dialog(t('Delete the settings of {q}?', { q: q.name }), done => h(DeleteSettings, { name: q.name, close: done, reload }));
  };
  return [
    dialogBody(
      h('label.block', t('Concurrency limit (cluster-wide)'), h('span.field', input(value, { inputmode: 'numeric', placeholder: t('no limit'), autofocus: true, 'aria-invalid': String(!right) }))),
      h(
        'label.block',
        t('Rate limit (starts per period)'),
        h(
          'div.row',
          h('span.field', input(starts, { inputmode: 'numeric', placeholder: t('no limit'), 'aria-invalid': String(!whole(r)) })),
          h('span.field', input(per, { 'aria-label': t('Period, such as 1m'), 'aria-invalid': String(!inTime) })),
        ),
      ),
      controls.fields,
      faster(q, n),
      n > 0 && n < q.leased && note('', 'note', t('{n} runs are in progress and will continue. New runs start once the count drops below {m}.', { n: q.leased, m: n })),
      snippet(`// SetQueue replaces all limits; omitted ones are removed\nerr := s.SetQueue(ctx, ${JSON.stringify(q.name)}, scheduler.Queue{${go}})`, `PATCH ${mount}api/v1/queues/${encodeURIComponent(q.name)}\n\n${JSON.stringify(body)}`),
    ),
    dialogFoot(
      button(t('Delete settings'), remove, { kind: 'quiet danger' }),
      button(t('Go back'), close, { kind: 'quiet' }),
      button(t('Save limits'), save, { kind: 'primary', disabled: !right }),
    ),
  ];
}

function DeleteSettings({ name, close, reload }: { name: string; close: () => void; reload: () => unknown }) {
  const remove = async () => {
    close();
    try {
      await call('DELETE', `queues/${encodeURIComponent(name)}`);
      toast(t('Settings of {q} deleted', { q: name }));
      await reload();
    } catch (err) {
      failed(err);
    }
  };
  return [
    dialogBody(h('p', t('All limits are removed. Runs are kept, and a paused queue stays paused.'))),
    dialogFoot(button(t('Go back'), close, { kind: 'quiet' }), button(t('Delete settings'), remove, { kind: 'danger primary' })),
  ];
}

// faster says what another limit would bring while the queue is full: as many more runs start as there are more places.
function faster(q: Queue, n: number): Kids {
  const minutes = q.ended?.slice(-11, -1) ?? []; // the present one is not over
  const pace = minutes.reduce((a, b) => a + b, 0) / minutes.length / 6e4;
  if (!full(q) || !ready(q) || !pace || !n || n === q.limit) return null;
  const takes = ready(q) / pace;
  return h('p.muted', t('The backlog of {r} will clear in about {a} at the current rate, or about {b} with a limit of {m}.', { r: num(ready(q)), a: span(takes), m: num(n), b: span((takes * q.limit!) / n) }));
}

function byTenant(counts: Count[]): Map<string, number> {
  const sums = new Map<string, number>();
  for (const { tenant = '', n } of counts) sums.set(tenant, (sums.get(tenant) ?? 0) + n);
  return sums;
}

// Tenants are there where runs have any: what each has of the busy slots, beside what it is due by its weight.
function Tenants({ set = [], reload }: { set?: Tenant[]; reload: () => Promise<void> }) {
  const all = useSignal(false);
  const retained = useData<Tally>('runs/tally?by=tenant', '', 10000);
  const backlog = useData<Tally>('runs/tally?by=tenant,state&state=ready,scheduled,retrying', 'queues', 3000); // the states that queues count as waiting
  const kept = retained.value?.counts ?? [];
  const runs = byTenant(kept);
  const waiting = byTenant(backlog.value?.counts ?? []);
  const ready = byTenant(backlog.value?.counts?.filter(c => c.state === 'ready') ?? []);
  const count = (data: Data<Tally>, n = 0) => (data.value ? h('span', { class: n ? '' : 'faint' }, num(n)) : pending(data));
  const known = new Map(set.map(one => [one.name, one]));
  const names = [...new Set([...set.map(one => one.name), ...kept.map(c => c.tenant)])].filter(name => !!name) as string[];
  if (!names.length) return null;

  // Who has nothing to do leaves its share to the others.
  const wants = (name: string) => (ready.get(name) || known.get(name)?.leased ? (known.get(name)?.weight ?? 1) : 0);
  const busy = set.reduce((n, one) => n + one.leased, 0);
  const weights = names.reduce((n, name) => n + wants(name), 0);
  const order = (name: string) => 1e9 * (known.get(name)?.leased ?? 0) + 1e3 * (ready.get(name) ?? 0) + (runs.get(name) ?? 0) / 1e6;

  return h(
    'section.section',
    h('div.section-head', h('h2', t('Tenants')), h('span.faint.small', t('Share of busy slots. The marker shows each tenant’s weighted fair share.'))),
    h(
      'table.table.tenants',
      h(
        'thead',
        h('tr', h('th', t('Tenant')), h('th', t('Share')), h('th.end', t('Running')), h('th.end', t('Waiting')), h('th.end.hide-s', t('Runs')), h('th', h('span.sr', t('Actions')))),
      ),
      h(
        'tbody',
        names
          .sort((a, b) => order(b) - order(a))
          .slice(0, all.value ? undefined : many)
          .map(name => {
            const is = known.get(name);
            const share = busy ? (is?.leased ?? 0) / busy : 0;
            const due = weights ? wants(name) / weights : 0;
            return h(
              'tr',
              { key: name },
              h('td', h('a.go.row', { href: to('runs', { tenant: name }) }, h('span.id.clip', name), is?.paused && h('span.chip', t('Paused'))), h('div.faint.small', bounds(is ?? {})), is && h('div.faint.small', resourceUsage(is))),
              h(
                'td',
                { 'data-tip': due ? t('{a} of busy slots (fair share: {b})', { a: percent(share), b: percent(due) }) : undefined },
                h('span.meter.share', h('i', { class: 'bg-slate', style: { width: `${100 * share}%` } }), due > 0 && h('b', { style: { insetInlineStart: `${100 * due}%` } })),
              ),
              h('td.num.end', { class: is?.leased ? '' : 'faint' }, num(is?.leased ?? 0), !!is?.limit && h('span.faint', ` / ${num(is.limit)}`)),
              h('td.num.end', count(backlog, waiting.get(name))),
              h('td.num.end.hide-s', count(retained, runs.get(name))),
              h('td.end', is && can('change_queue') && pauser(!!is.paused, paused => pauseTenant(name, paused).then(reload))),
            );
          }),
      ),
    ),
    waiting.has('') && h('p.small.faint.gap-above', tn('{n} waiting run has no tenant.', '{n} waiting runs have no tenant.', waiting.get('')!)),
    !all.value && names.length > many && button(t('Show {n} more', { n: names.length - many }), () => (all.value = true), { icon: 'down', kind: 'quiet' }),
  );
}
