import { pauseQueue } from '../actions';
import { barLegend } from '../bars';
import { causeText, chips, filterOf } from '../filter';
import { type Kids, h } from '../h';
import { useData } from '../live';
import { mark, spark } from '../marks';
import { button, copy, link, Since, waiting, when } from '../parts';
import { overviewPath } from '../queuelist';
import { RangeChart } from '../rangechart';
import { gateWord, problemSentence, sentence } from '../reasons';
import { asOf, route, to } from '../router';
import { can, has } from '../session';
import { Pulsing, usePulse } from '../shell';
import { displayError } from '../stored';
import { clock, date, goDuration, hm, isToday, ms, now, span, zoneText } from '../time';
import { rangePicker } from '../timerange';
import type { Need, Node, Overview as Answer, Pulse, Run } from '../types';
import { type Key, percent, t, tn, tx } from '../words';
import { place, safety, silent } from './cluster';
import { Objectives } from './objectives';

// Is everything all right? First a sentence, then what needs a person, worst first, each with the next step beside it.
export function Overview() {
  const data = useData<Answer>(overviewPath(), 'health', 3000);
  const pulse = usePulse();
  const o = data.value && { ...data.value, needs: data.value.needs.filter(x => !isSymptom(x)) };
  const query = filterOf(route.value.query);
  const ranged = query.has('from') || query.has('to');
  if (!o) return waiting(data);
  if (!o.counting && !o.needs.length && !o.next.length && !Object.keys(o.states).length) return h('div', first(), h(Objectives, {}));

  return h(
    'div',
    h(
      'div.page-head',
      h('div.stack.tight', h('h1', headline(o)), h('p.lead', o.needs[0] ? startWith(o.needs[0]) : calm(o))),
      h('div.row.wrap.loose', h('div.legend', barLegend(), !ranged && h('span', h('i.sw.bg-line'), t('upcoming ticks'))), chips(query).map(c => h('span.chip', { key: c.name }, h('span.faint', c.name), h('b.clip', c.text))), rangePicker()),
    ),
    h('section.track.wide', { 'aria-label': t('Runs by creation time') }, ranged ? h(RangeChart, { query, size: 118 }) : h(Pulsing, { size: 118, pulse })),
    o.needs.length > 0 && h('ol.needs', { 'aria-label': t('Issues that need attention') }, o.needs.map(need)),
    figures(o, pulse),
    h(Objectives, {}),
    h('div.trio', next(o), longest(o), o.nodes && nodes(o.nodes)),
  );
}

// The alert of a symptom's health problem includes it.
const isSymptom = (x: Need) => x.kind !== 'health' && !!x.values.problem;

function headline({ needs, counting, nodes }: Answer): string {
  if (nodes && !asOf() && !nodes.some(x => x.leader)) return t('The cluster is down. No runs can start.');
  const n = needs.length;
  if (counting) return n ? tn('{n} issue found so far.', '{n} issues found so far.', n) : t('Loading …');
  if (!n) return t('Everything is on schedule.');
  return tn('{n} issue needs attention.', '{n} issues need attention.', n);
}

const about = (x: Need) => x.values.task ?? x.values.schedule ?? x.values.queue;
const startWith = (x: Need): Kids => (about(x) ? tx('Start with {x}.', { x: h('span.id', about(x)) }) : sayNeed(x)[0]);
const calm = (o: Answer) => (o.counting ? t('Reading run history. Metrics will appear shortly.') : o.states.failed ? t('No unusual failures in the last hour.') : t('No permanent failures in the last hour.'));

const id = (text: string | undefined) => h('span.id', text);

// sayNeed has the console's own words for what the rules find; for a rule that it does not know it takes the server's.
function sayNeed(x: Need): [title: Kids, say: Kids] {
  const v = x.values;
  if (v.sites) return [problemSentence(x), tn('{n} site: {names}', '{n} sites: {names}', v.count ?? 1, { names: v.sites.slice(0, 10).join(', ') + (v.sites.length > 10 ? ', …' : '') })];
  if (v.schedules) return [tx('Many schedules of {task} need attention', { task: id(v.task) }), t('{n} have ticks that failed or did not run since their last success.', { n: v.schedules })];
  switch (`${x.kind} ${v.outcome ?? ''}`.trim()) {
    case 'cause':
      if (!v.count) return [tx('{task} keeps failing with the same error', { task: id(v.task) }), t('The task has not recovered since its last failure.')];
      return [
        tx('{task} keeps failing with the same error', { task: id(v.task) }),
        v.retrying
          ? t('{m} failed permanently in the last 15 minutes, {k} retrying.', { m: v.failed ?? 0, k: v.retrying })
          : tn('{n} run failed permanently in the last 15 minutes.', '{n} runs failed permanently in the last 15 minutes.', v.failed ?? v.count ?? 0),
      ];
    case 'cause crashed':
      return [t('Runs were lost with their worker'), tn('{n} run failed permanently in the last 15 minutes.', '{n} runs failed permanently in the last 15 minutes.', v.failed ?? 0)];
    case 'ticks skipped':
      return [
        tx('{id} is skipping ticks', { id: id(v.schedule) }),
        v.wait && v.usual ? t('The current run has taken {d} (typically {x}).', { d: span(goDuration(v.wait)), x: span(goDuration(v.usual)) }) : t('An earlier run has not finished.'),
      ];
    case 'ticks failed':
      return [tx('{id} failed', { id: id(v.schedule) }), tn('{n} tick failed or did not run since the last success.', '{n} ticks failed or did not run since the last success.', v.count ?? 1)];
    case 'ticks missed':
      return [tx('{id} missed ticks', { id: id(v.schedule) }), tn('{n} tick did not run.', '{n} ticks did not run.', v.count ?? 1)];
    case 'ticks blocked':
      return [tx('{id} has blocked ticks', { id: id(v.schedule) }), t('Its trigger failed or a quota was exceeded. Open the schedule for the reason.')];
    case 'queue':
      return [
        tx('Backlog in {queue}', { queue: id(v.queue) }),
        [backlogText(v), sentence(x.message?.text ?? '')].join(' ').trim(),
      ];
    case 'more_queues':
      return [t('Other queues with waiting runs: {n}', { n: v.count ?? 0 }), backlogText(v)];
    case 'no_worker':
      if (v.gate === 'site') return [tx('{task} is waiting for a site', { task: id(v.task) }), t('No connected site can take its runs. Open a run to see why.')];
      return [tx('No worker has a handler for {task}', { task: id(v.task) }), t('Check whether the task was renamed or removed in a release.')];
    case 'unknown_outcome':
      return [
        tx('{task} has runs with an unknown outcome: {n}', { task: id(v.task), n: v.count }),
        t('Check whether each took effect, then resolve, retry or delete it.'),
      ];
    case 'failed_cleanup':
      return [
        tx('{task} has failed cleanup steps: {n}', { task: id(v.task), n: v.count }),
        t('Retry each Undo or Finally step, or do its work and resolve it.'),
      ];
    case 'health':
      if (v.problem === 'breaker_tripped' || v.problem === 'key_breakers_tripped') return [tx('Circuit breaker tripped in {queue}', { queue: id(v.queue) }), breakerText(x)];
      if (v.problem === 'objective_missed') return [tx('{task} misses its objective', { task: id(v.task) }), problemSentence(x)];
      return [problemSentence(x), tx('Reported by node {id}.', { id: id(v.node) })];
    case 'person':
      return [
        v.task ? tx('{task} is waiting for approval', { task: id(v.task) }) : tn('{n} workflow is waiting for approval', '{n} workflows are waiting for approval', v.count ?? 1),
        tx('Signal: {signal}.', { signal: id(v.signal) }),
      ];
    case 'proposal':
      return [tn('{n} proposal awaiting review', '{n} proposals awaiting review', v.count ?? 1), t('The advisor suggests configuration changes.')];
    default:
      return [x.title, x.text];
  }
}

function breakerText(x: Need): string {
  const v = x.values;
  const failures = v.cause && t('{m} failed permanently in the last 15 minutes, {k} retrying.', { m: v.failed ?? 0, k: v.retrying ?? 0 });
  return [problemSentence({ ...x, text: x.message?.text ?? x.text }), failures, v.wait && backlogText(v)].filter(Boolean).join(' ');
}

function backlogText(v: Need['values']): string {
  const d = span(goDuration(v.wait));
  if (v.gate === 'queue_limit') return t('The concurrency limit is {n}. The longest wait is {d}.', { n: v.limit ?? 0, d });
  if (v.gate) return t('Blocked by: {x}. The longest wait is {d}.', { x: gateWord(v.gate) + (v.subject ? ` (${v.subject})` : ''), d });
  return t('The longest wait is {d}.', { d });
}

const runsOf = (x: Need) => {
  const v = x.values;
  return to('runs', Object.fromEntries(Object.entries({ task: v.task, cause: v.cause, queue: v.queue }).filter(([k, y]) => y && !(k !== 'cause' && v.cause))) as Record<string, string>);
};

function steps(x: Need): [text: Key, href: string][] {
  const v = x.values;
  if (v.site) return [['View sites', to('sites', { attention: 'true' })]];
  const list: [Key, string][] = [];
  if (v.cause || x.kind === 'no_worker') list.push(['View runs', runsOf(x)]);
  else if (v.run && x.kind === 'person') list.push(['Review', v.task ? to('workflows', v.task, v.run) : to('runs', v.run)]);
  else if (v.run) list.push(['View run', to('runs', v.run)]);
  else if (x.kind === 'health' && v.task) list.push(['View runs', to('runs', { task: v.task })]);
  if (v.run && v.task && v.problem === 'objective_missed') list.push(['View runs', to('runs', { task: v.task })]);
  if (v.task && x.kind === 'failed_cleanup' && (v.count ?? 0) > 1) list.push(['View runs', to('runs', { task: v.task, state: 'failed,expired' })]);
  if (v.schedules && v.task) list.push(['View schedules', to('schedules', { task: v.task, ...(v.outcome === 'failed' && { failing: 'true' }) })]);
  if (v.schedule) list.push(['View history', to('schedules', v.schedule)]);
  if (x.kind === 'queue' || (x.kind === 'health' && v.queue)) list.push(['View queue', to('queues')]);
  if (x.kind === 'proposal') list.push(['Review', to('advisor')]);
  if (x.kind === 'health' && !list.length) list.push(['View cluster', to('cluster')]);
  return list;
}

function need(x: Need, i: number) {
  const [title, say] = sayNeed(x);
  const queue = x.values.cause && x.values.queue;
  return h(
    'li.need',
    { key: x.kind + JSON.stringify([x.values.task, x.values.schedule, x.values.queue, x.values.cause, x.values.node, x.values.problem, x.values.subject]) },
    h('div', { class: x.level === 'blocked' ? 'c-amber' : '' }, mark(x.level, 18)),
    h(
      'div.stack.tight.grow',
      h('h2', title),
      h('p.muted', say, ' ', x.since && h('span.faint.nowrap', t('Since {at}', { at: clock(ms(x.since)) }))),
      x.proof && h('p.id.small.c-ruby.clip.proof', { 'data-tip': displayError(x.proof) }, causeText(x.proof)),
      x.values.remedy && h('p.small.break', sentence(x.values.remedy)),
    ),
    h(
      'div.row',
      steps(x).map(([text, href], k) => h('a.btn', { key: text, href, class: i + k === 0 ? 'primary' : '' }, t(text))),
      queue && can('change_queue') && button(t('Pause queue'), () => pauseQueue(queue)),
    ),
  );
}

function figures(o: Answer, pulse: Pulse | undefined) {
  const f = o.figures;
  const minutes = pulse?.minutes.slice(-31, -1) ?? []; // the present one is not over
  const full = o.queues[0];
  const wait = goDuration(f.longest_wait);
  const one = (name: Key, value: Kids, unit: string, curve: Kids, usual: Kids) =>
    h('div', h('dt', t(name)), h('dd', value, unit && h('small', unit)), h('dd.row.sub', curve, h('p', usual)));
  const usual = (x: string | undefined) => (x ? t('typically {x} at this hour', { x }) : t('in the last 15 minutes'));

  return h(
    'dl.figures.top-gap',
    one('Runs', f.per_second.toFixed(f.per_second < 10 ? 2 : 1), t('per second'), spark(minutes.map(m => m.n)), usual(f.usual?.per_second.toFixed(1))),
    one(
      'Failed',
      percent(f.failed_share),
      '',
      spark(
        minutes.map(m => (m.failed ?? 0) + (m.failed_earlier ?? 0)),
        { color: f.failed_share > 0.02 ? 'ruby' : 'slate' },
      ),
      usual(f.usual && percent(f.usual.failed_share)),
    ),
    one(
      'Start delay (p99)',
      f.lateness_p99 ? span(goDuration(f.lateness_p99)) : '–',
      '',
      null,
      f.lateness_p50 ? t('median {x}', { x: span(goDuration(f.lateness_p50)) }) : t('no recent starts'),
    ),
    one(
      'Longest wait',
      h('span', { class: wait > 6e4 ? 'c-amber' : '' }, wait ? span(wait) : '–'),
      '',
      null,
      full
        ? tx(full.limit && full.leased >= full.limit ? '{queue}: at its concurrency limit of {n}' : 'in {queue}', {
            queue: link(to('queues'), full.name),
            n: full.limit,
          })
        : t('no backlog'),
    ),
  );
}

const section = (title: Key, href: string, more: string, list: Kids, under?: Kids) =>
  h('section', h('div.section-head', h('h2', t(title)), link(href, more, 'small')), list, under);

const next = (o: Answer) =>
  section(
    'Upcoming ticks',
    to('schedules'),
    t('All schedules'),
    h(
      'ol.list',
      o.next.slice(0, 8).map(x =>
        h(
          'li',
          { key: x.schedule },
          h('a.clip.id', { href: to('schedules', x.schedule) }, x.schedule),
          h('span.num.faint.nowrap', `${isToday(ms(x.at)) ? '' : `${date(ms(x.at))} `}${hm(ms(x.at))} ${zoneText(undefined, ms(x.at))}`),
          h('span.end', when(Math.max(ms(x.at), now.peek()), false)), // it may have come since the answer
        ),
      ),
      !o.next.length && h('li.faint', t('No upcoming ticks.')),
    ),
  );

const longest = (o: Answer) =>
  section(
    'Longest running',
    to('runs', { state: 'running' }),
    t('View all ({n})', { n: o.states.running ?? o.longest.length }),
    h(
      'ol.list',
      o.longest.slice(0, 8).map((r: Run) =>
        h(
          'li',
          { key: r.id },
          h('a.clip.id', { href: to('runs', r.id) }, r.task),
          h('span.faint.clip', r.tenant ?? r.schedule),
          h('span.num.end', h(Since, { from: ms(r.started ?? r.due ?? r.created) })),
        ),
      ),
      !o.longest.length && h('li.faint', t('No runs in progress.')),
    ),
  );

function nodes(list: Node[]) {
  return section(
    'Nodes',
    to('cluster'),
    t('Cluster'),
    h('ol.list', list.map(node)),
    h('p.small.faint.gap-above', safety(list)),
  );
}

function node(n: Node) {
  const off = goDuration(n.clock_offset) * (n.clock_offset?.startsWith('-') ? -1 : 1);
  const wrong = Math.abs(off) > 100;
  return h(
    'li',
    { key: n.id },
    h('span.id.clip', n.id),
    h('span.faint.clip', { class: wrong ? 'c-amber' : '' }, wrong ? t(off < 0 ? 'clock {d} behind' : 'clock {d} ahead', { d: span(off) }) : ''),
    h('span.end', { class: silent(n) ? 'c-ruby' : 'faint' }, place(n)),
  );
}

// The first minute: there is nothing to show yet, so the page says how there will be.
const beginning = [
  ['Declare a task and its handler', 'var SendEmail = scheduler.NewTask[Email, string]("email.send")\n\nscheduler.WithHandler(SendEmail, send)'],
  ['Enqueue a run', 'run, err := SendEmail.Enqueue(ctx, s, Email{To: "a@example.com"})'],
  [
    'Add a schedule',
    'scheduler.WithSchedule("digest", scheduler.Cron("0 9 * * MON-FRI"),\n\tSendEmail.With(Email{To: "team@example.com"}), scheduler.Zone("Asia/Shanghai"))',
  ],
] as const;

const beginningWithoutGo = [
  ['Declare a command', '# commands.conf\ncommands:\n  - {task: hello, shell: echo hello}'],
  ['Add a schedule', '# schedules.yaml\nschedules:\n  - {id: hello, task: hello, cron: "* * * * *"}'],
  ['Start with both files', 'escapement serve --commands commands.conf --schedules schedules.yaml'],
] as const;

const first = () =>
  h(
    'div',
    h(
      'div.page-head',
      h(
        'div.stack.tight',
        h('h1', t('The scheduler is running. No runs yet.')),
        h('p.lead', t('Get started in three steps.')),
      ),
    ),
    h(
      'ol.steps',
      (has('serve') ? beginningWithoutGo : beginning).map(([text, code], i) =>
        h('li', { key: text }, h('span.step', i + 1), h('div.stack.tight.grow', h('h2', t(text)), h('div.always.code-box', h('pre.code.wrap', code), copy(code)))),
      ),
    ),
  );
