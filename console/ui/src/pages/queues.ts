import { useSignal } from '@preact/signals';
import { useRef } from 'preact/hooks';
import { pauseQueue } from '../actions';
import { call } from '../api';
import { dialog, dialogBody, dialogFoot, toast } from '../floats';
import { type Kids, h } from '../h';
import { icon } from '../icons';
import { useData } from '../live';
import { spark } from '../marks';
import { button, empty, failed, input, note, pageHead, snippet, waiting } from '../parts';
import { isPartial, maxQueues, queuesPath } from '../queuelist';
import { mount, site, to } from '../router';
import { gateWord } from '../reasons';
import { can } from '../session';
import { goDuration, span } from '../time';
import type { Queue } from '../types';
import { type Key, num, t, tn, tx } from '../words';
import { blockedKeys } from './blockedkeys';
import { goRate, useQueueControls } from './queuecontrols';
import { bounds, breakerChips, pauser } from './queueparts';
import { Tenants } from './tenants';

const ready = (q: Queue) => q.ready ?? 0;
const waits = (q: Queue) => ready(q) + (q.retrying ?? 0) + (q.later ?? 0);
const stands = (q: Queue) => !!(q.paused || (q.closed && !q.held_until));
const full = (q: Queue) => !!q.limit && q.leased >= q.limit;

const many = 20; // queues that are shown at once

// Queues answers why runs wait: of each queue by what holds them.
export function Queues() {
  const prefix = useSignal('');
  const data = useData<{ queues: Queue[] }>(queuesPath(), 'queues', 3000);
  const found = useData<{ queues: Queue[] }>(prefix.value && queuesPath(prefix.value), 'queues', 3000);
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
      h(Tenants, { running: 0 }),
    ];

  // Those in which something is wrong come first; else the order stays, so that rows do not jump.
  const shown = prefix.value ? found : data;
  const rows = [...(shown.value?.queues ?? [])];
  if (!isPartial(rows)) rows.sort((a, b) => (a.name < b.name ? -1 : 1));
  const sorted = rows.sort((a, b) => Number(b.paused ?? false) - Number(a.paused ?? false) || Number(full(b) && ready(b) > 0) - Number(full(a) && ready(a) > 0));
  const most = Math.max(1, ...rows.map(waits));
  const ended = list.some(q => q.ended);
  return h(
    'div',
    pageHead(t('Queues and limits'), h('p.lead', isPartial(list) ? t('Only the {n} busiest queues are listed. Search to find others.', { n: num(maxQueues) }) : headline(list))),
    (isPartial(list) || prefix.value !== '') &&
      h('div.row.tenant-tools', h('label.field', icon('search', 14), input(prefix, { type: 'search', placeholder: t('Start of the name'), 'aria-label': t('Search queues') }))),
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
      h('tbody', sorted.slice(0, all.value ? undefined : many).map(q => row(q, most, ended, shown.reload))),
    ),
    shown.value ? !rows.length && h('p.faint', t('No queue’s name starts with that text.')) : waiting(shown),
    h(
      'div.legend.gap-above',
      reasons.map(([, color, say]) => h('span', { key: say }, h('i.sw', { class: `bg-${color}` }), t(say))),
      h('span.grow'),
      !all.value && sorted.length > many && button(t('Show {n} more', { n: sorted.length - many }), () => (all.value = true), { icon: 'down', kind: 'quiet' }),
    ),
    h(Tenants, { running: list.reduce((n, q) => n + q.leased, 0) }),
  );
}

const lower = (s: string) => s[0]!.toLowerCase() + s.slice(1);
const queueName = (q: Queue) => h('b.id', q.name);

function headline(list: Queue[]): Kids {
  const paused = list.filter(q => q.paused);
  const held = list.filter(q => full(q) && ready(q) > 0).sort((a, b) => ready(b) - ready(a))[0];
  if (held) return tx('{queue} is at its concurrency limit of {m}, with {n} waiting.', { queue: queueName(held), n: num(ready(held)), m: held.limit });
  if (paused[0]) return tx('{queue} is paused. Its runs will not start until it is resumed.', { queue: queueName(paused[0]) });
  const onHold = list.find(q => q.held_until && ready(q) > 0);
  if (onHold) return tx('{queue} is on hold because a run returned RetryAfter, with {n} waiting.', { queue: queueName(onHold), n: num(ready(onHold)) });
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
    h('td', h('a.go.row', { href: to('runs', { queue: q.name }) }, h('b.id.clip', q.name), q.paused && h('span.chip', t('Paused')), breakerChips(q)), h('div.faint.small', bounds(q))),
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
            blockedKeys(q),
          )
        : h('span.faint', t('none')),
    ),
    h('td.num.end.nowrap', { class: longest > 6e4 ? 'c-amber' : '' }, longest ? span(longest) : h('span.faint', '–')),
    ended && h('td.hide-s', q.ended && h('div.row', spark(q.ended.slice(-30), { H: 22 }), h('span.num', num(q.ended.reduce((a, b) => a + b, 0))))),
    h('td.end', can('change_queue') && pauser(stands(q), paused => pauseQueue(q.name, paused).then(reload)), can('change_queue') && !!(q.tripped_keys || q.held_until || q.gates?.crash_hold || q.gates?.isolation) && !stands(q) && h('span.row.over.acts', button(t(q.tripped_keys || q.held_until ? 'Reset breakers' : 'Release held tasks'), () => pauseQueue(q.name, false).then(reload), { kind: 'tiny release' }))),
  );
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
      !site && button(t('Delete settings'), remove, { kind: 'quiet danger' }),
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
