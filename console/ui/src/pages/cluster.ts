import { useSignal } from '@preact/signals';
import { call } from '../api';
import { dialog, dialogBody, dialogFoot, openMenu, toast } from '../floats';
import { h } from '../h';
import { icon } from '../icons';
import { useData } from '../live';
import { mark } from '../marks';
import { button, facts, failed, input, link, note, pageHead, Since, snippet, waiting, when } from '../parts';
import { problemSentence, sentence } from '../reasons';
import { asOf, mount, site, to } from '../router';
import { can, has as hasFeature, meta } from '../session';
import { goDuration, ms, span } from '../time';
import type { Cluster as Answer, Need, Node, Worker } from '../types';
import { type Key, num, size, t, tn, tx } from '../words';

// Cluster answers whether a node may be lost: who leads, who hears whom, and whose clock is off.
export function Cluster() {
  const data = useData<Answer>(`nodes?omit_tenants=true&omit_sites=true${site ? '' : '&omit_queues=true'}`, 'health', 3000);
  const c = data.value;
  if (!c) return waiting(data);
  const { health, stats } = c;
  const backup = health.backup;
  return h(
    'div',
    pageHead(t('Cluster'), h('p.lead', health.volatile ? t('In-memory mode. All data is lost when the process exits.') : !health.ok && health.leader ? t('This node is unhealthy.') : safety(c.nodes))),
    h('div.note-list', (c.alerts ?? []).map(x => problem(x, c.nodes.length > 1))),
    c.nodes.length > 1 && h('div.nodes', c.nodes.map(n => h(NodeCard, { key: n.id, node: n, cluster: c }))), // a lone one has nobody to compare with
    h(
      'section.section',
      h('div.section-head', h('h2', t('Workers')), hasFeature('hub') && link(to('sites'), t('All sites'))),
      c.workers.length
        ? h(
            'table.table.workers',
            h('thead', h('tr', h('th', t('Worker')), h('th', t('Slots in use')), h('th', t('Tasks')), h('th.hide-s', t('Connected')))),
            h('tbody', c.workers.map((w, i) => worker(w, c.workers[i - 1]))),
          )
        : h('p.muted', t(hasFeature('hub') ? 'The hub has no workers besides its sites.' : 'No workers are registered, so runs cannot start.')),
    ),
    h(
      'section.section',
      h('div.section-head', h('h2', t('Storage')), h('span.faint.small', t('reported by node {id}', { id: health.node ?? '' }))),
      h(
        'dl.figures',
        figure('Unfinished runs', num(stats.live)),
        figure('Finished runs', num(stats.history)),
        figure('Schedules', num(stats.schedules)),
        !!c.disk_used && figure('Disk usage', size(c.disk_used), c.disk_free ? t('{size} free', { size: size(c.disk_free) }) : ''),
        figure('Last backup', backup?.time ? when(ms(backup.time), false) : '–', backup?.error ? sentence(backup.error) : backup?.time ? '' : t(hasFeature('serve') ? 'Enable with --backup-dir' : 'Enable with WithBackups')),
        backup?.since && figure('Earliest recovery point', when(ms(backup.since), false), t('Search for a time such as 02:15 to view past state')),
      ),
    ),
    h(
      'section.section',
      facts(
      !!meta.value?.release && ['Escapement version', meta.value.release],
      !!health.applied && ['Log entries applied', h('span.num', num(health.applied))],
      !!health.level && ['Storage format level', num(health.level)],
      ),
    ),
  );
}

const problem = (x: Need, named: boolean) =>
  h(
    'div.gap-below',
    { key: `${x.values.node} ${x.text}` },
    note(x.level === 'failed' ? 'ruby' : 'amber', x.level, [problemSentence(x), named && [' ', tx('Reported by node {id}.', { id: h('span.id', x.values.node) })]]),
  );

const names = (w: Worker | undefined) => w?.tasks?.join('\n');

// has says what a worker has besides handlers and slots.
const has = (w: Worker) =>
  [...Object.entries(w.labels ?? {}).map(([k, v]) => `${k} = ${v}`), ...Object.entries(w.resources ?? {}).map(([k, n]) => `${num(n)} ${k}`)].join(' · ');

const few = 12; // tasks that are named at once

function Tasks({ list }: { list: string[] }) {
  const all = useSignal(false);
  const shown = all.value || list.length < few + 3 ? list : list.slice(0, few);
  return h(
    'span',
    shown.map((x, i) => [i > 0 && ', ', link(to('runs', { task: x }), x, 'id')]),
    shown.length < list.length && [' ', h('button.link.small.nowrap', { type: 'button', onclick: () => (all.value = true) }, t('Show {n} more', { n: list.length - shown.length }))],
  );
}

const healthCauses: Record<string, Key> = {
  cpu: 'low on CPU',
  memory: 'low on memory',
  heartbeat_latency: 'slow heartbeats',
  missed_heartbeats: 'missed heartbeats',
  failures: 'fails more than other workers',
};

function workerHealth({ health = 100, health_cause = '' }: Worker) {
  const cause = t(healthCauses[health_cause] ?? 'low on CPU or memory');
  return health < 100 && h(health < 30 ? 'div.c-ruby.small' : 'div.faint.small', t('health {n}%: {cause}', { n: num(health), cause }));
}

const worker = (w: Worker, before: Worker | undefined) =>
  h(
    'tr',
    { key: w.node + w.since },
    h('td', link(to('runs', { worker: w.node }), w.node, 'id'), w.app && h('span.faint.small', ` ${w.app}/${w.generation ?? 0}`), !!w.edition && [' ', h('span.chip', t('edition {year}', { year: String(w.edition) }))], w.stopping && [' ', h('span.chip', t('stopping'))], !w.connected && h('span.c-ruby.small', ` ${t('disconnected')}`), workerHealth(w), has(w) && h('div.faint.small', has(w))),
    h('td.num.nowrap', t('{n} of {m}', { n: num(w.runs ?? 0), m: num(w.slots) })),
    h('td', !names(w) ? h('span.faint', t('none')) : names(w) === names(before) ? h('span.faint', t('same as above')) : h(Tasks, { list: w.tasks ?? [] })),
    h('td.hide-s', when(ms(w.since))),
  );

const figure = (name: Key, value: unknown, under = '') => h('div', h('dt', t(name)), h('dd', value), under && h('dd.sub', h('p', under)));

// silent are the nodes from which the leader has heard nothing for a while.
export const silent = (n: Node) => !n.leader && (goDuration(n.contact) > 3000 || (!n.contact && n.status === 'unreachable'));

export const place = (n: Node) => t(n.leader ? 'Leader' : silent(n) ? 'Unreachable' : n.observer ? 'Observer' : 'Follower');

// safety says whether a node may be lost.
export function safety(nodes: Node[]) {
  if (!asOf() && !nodes.some(n => n.leader)) return t('No leader. Calls block until a quorum of nodes elects one.');
  const voters = nodes.filter(n => n.voter);
  const away = voters.filter(silent);
  const spare = Math.floor((voters.length - 1) / 2) - away.length;
  if (away.length) {
    const id = h('b.id', away[0]!.id);
    return spare > 0 ? tx('{id} is unreachable. The cluster can tolerate another node failure.', { id }) : tx('{id} is unreachable. One more node failure will lose quorum.', { id });
  }
  if (voters.length === 1) return t('Single node. Data is not replicated, so keep backups.');
  if (voters.length === 2) return t('Two nodes cannot tolerate a failure. Add a third for high availability.');
  if (voters.some(n => !n.leader && !n.contact)) return t('Cannot confirm that all nodes are reachable.');
  return tn('Healthy. Tolerates one node failure.', 'Healthy. Tolerates {n} node failures.', spare);
}

function NodeCard({ node: n, cluster: c }: { node: Node; cluster: Answer }) {
  const off = goDuration(n.clock_offset) * (n.clock_offset?.startsWith('-') ? -1 : 1);
  const far = Math.abs(off) > 100;
  const works = c.workers.find(w => w.node === n.id && !w.remote);
  return h(
    'section.node-card',
    h(
      'div.row',
      h('h2.id.clip', n.id),
      n.leader ? h('span.chip.trial', t('Leader')) : h('span.faint.small', place(n)),
      h('span.grow'),
      can('change_cluster') &&
        c.nodes.length > 1 &&
        h(
          'button.btn.quiet.tiny.icon',
          {
            type: 'button',
            'aria-label': t('Actions for {id}', { id: n.id }),
            onclick: (ev: Event) =>
              openMenu(ev.currentTarget, () => h('button.c-ruby', { type: 'button', onclick: () => dialog(t('Remove {id} from the cluster?', { id: n.id }), close => h(Remove, { node: n, close })) }, t('Remove from cluster …'))),
          },
          icon('more'),
        ),
    ),
    !!n.address && h('div.id.faint.small.clip', { title: n.address }, n.address),
    h(
      'div.node-body',
      dial(off),
      facts(
        n.leader && ['Leader for', c.health.leader_since ? h(Since, { from: ms(c.health.leader_since) }) : '–'],
        !n.leader && ['Last contact', n.contact ? h('span', { class: silent(n) ? 'c-ruby' : '' }, t('{d} ago', { d: span(goDuration(n.contact)) })) : '–'],
        !!n.contact && ['Log', (n.behind ?? 0) > 200 ? t('{n} entries behind', { n: n.behind! }) : t('Up to date')],
        !!works && ['Slots in use', t('{n} of {m}', { n: num(works.runs ?? 0), m: num(works.slots) })],
        !!n.edition && ['Edition', String(n.edition)],
        !!n.clock_error && ['Clock accuracy', `± ${span(goDuration(n.clock_error))}`],
      ),
    ),
    silent(n) && !!n.contact && h('div.note.ruby', mark('failed'), h('span', t('No contact with the leader for {d}.', { d: span(goDuration(n.contact)) }))),
    far && h('div.note.amber', mark('warn'), h('span', t('Clock is off by {d}. Check time synchronization (NTP) on this node.', { d: span(off) }))),
  );
}

// dial shows how far a node's clock is from the leader's: a quarter turn is 250 ms.
function dial(off: number) {
  const bound = 250;
  const angle = Math.max(-1, Math.min(1, off / bound)) * 100;
  const place = (deg: number, r: number) => [48 + r * Math.sin((deg * Math.PI) / 180), 48 - r * Math.cos((deg * Math.PI) / 180)].map(v => v.toFixed(1)) as [string, string];
  const line = (cls: string, deg: number, from: number, to: number, back = 0) => {
    const [x1, y1] = place(deg + back, from);
    const [x2, y2] = place(deg, to);
    return h('line', { key: `${cls}${deg}`, class: cls, x1, y1, x2, y2 });
  };
  const far = Math.abs(off) > 100 ? ' off' : '';
  const text = Math.abs(off) < 1 ? '± 0' : `${off < 0 ? '−' : '+'}${span(off)}`;
  return h(
    'svg.dial',
    { viewBox: '0 0 96 74', width: 128, height: 99, role: 'img', 'aria-label': t('clock {x}', { x: text }) },
    h('path.rim', { d: `M${place(-100, 42).join(' ')}A42 42 0 1 1 ${place(100, 42).join(' ')}` }),
    Array.from({ length: 21 }, (_, i) => (i - 10) * 10).map(d => line(d % 50 ? 'minor' : 'major', d, 42, d % 50 ? 38 : 35)),
    line(`hand${far}`, angle, 9, 33, 180),
    h('circle', { class: `hub${far}`, cx: 48, cy: 48, r: 3 }),
    h('text', { x: 48, y: 70, 'text-anchor': 'middle' }, t('clock {x}', { x: text })),
  );
}

function Remove({ node: n, close }: { node: Node; close: () => void }) {
  const typed = useSignal('');
  const remove = async () => {
    close();
    try {
      await call('DELETE', `nodes/${encodeURIComponent(n.id)}`);
      toast(t('{id} removed from the cluster', { id: n.id }));
    } catch (err) {
      failed(err);
    }
  };
  return [
    dialogBody(
      h('p', t('Removal is permanent: the node cannot rejoin under this ID. Stop its process first. You do not need to remove a node to restart it.')),
      h('label.block', t('Type {id} to confirm', { id: n.id }), h('span.field', input(typed, { autofocus: true, spellcheck: false, class: 'mono' }))),
      snippet(`err := s.RemoveNode(ctx, ${JSON.stringify(n.id)})`, `DELETE ${mount}api/v1/nodes/${encodeURIComponent(n.id)}`),
    ),
    dialogFoot(button(t('Go back'), close, { kind: 'quiet' }), button(t('Remove node'), remove, { kind: 'danger primary', disabled: typed.value !== n.id })),
  ];
}
