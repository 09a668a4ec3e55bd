import { h } from '../h';
import { useData } from '../live';
import { mark, strip } from '../marks';
import { empty, link, pageHead, waiting, when } from '../parts';
import { to } from '../router';
import { markOf } from '../steps';
import { goDuration, ms, span } from '../time';
import { screenWidth } from '../track';
import type { Run, Workflows as WorkflowList, WorkflowTask } from '../types';
import { type Key, t, tn } from '../words';
import { isFinal, kindOf } from './runrow';
import { isApproval } from './signal';

// Workflows are tasks whose runs have steps, and where the newest run of each stands.
export function Workflows() {
  const data = useData<WorkflowList>('workflows?max_schedules=200', '', 3000);
  const list = data.value?.workflows;
  if (!list) return waiting(data);
  const more = data.value?.truncated && link(to('schedules', { task: 'schedule.steps' }), t('View all schedules with steps'));
  if (!list.length && !more)
    return [
      pageHead(t('Workflows'), null),
      empty(
        t('No workflows yet'),
        t('A workflow is a run that starts other runs as named steps. Its step graph appears here.'),
        'func fulfil(ctx context.Context, o Order) (Receipt, error) {\n\tpayment, err := Charge.Step(ctx, "charge", o.Card).Wait(ctx)\n\tif err != nil {\n\t\treturn Receipt{}, err\n\t}\n\treturn Ship.Step(ctx, "ship", payment).Wait(ctx)\n}',
        'POST api/v1/runs\n\n{"name": "order.fulfil", "payload": {"Card": "…"}}',
      ),
    ];
  const live = list.reduce((n, w) => n + w.live, 0);
  return h(
    'div',
    pageHead(t('Workflows'), h('p.muted', live ? tn('{n} run in progress.', '{n} runs in progress.', live) : t('No runs in progress.'), ' ', more)),
    h(
      'table.table.plans.flows',
      h(
        'thead',
        h(
          'tr',
          h('th', t('Workflow')),
          h('th.hide-s', t('Latest run')),
          h('th', t('Recent runs')),
          h('th.end', t('Started')),
          h('th.end.hide-s', t('Typical duration')),
        ),
      ),
      h('tbody', list.map(row)),
    ),
  );
}

function row(w: WorkflowTask) {
  const newest = w.runs[0];
  const room = screenWidth.value < 860 ? 8 : 20;
  return h(
    'tr',
    { key: w.schedule ?? w.task },
    h(
      'td',
      h(
        'a.go.stack.none',
        { href: newest ? to('workflows', w.task, newest.id) : to('runs', w.schedule ? { schedule: w.schedule } : { task: w.task }) },
        h('b.id.clip', w.schedule ?? w.task),
        h('span.faint', w.live ? tn('{n} in progress', '{n} in progress', w.live) : t('none in progress')),
      ),
    ),
    h('td.hide-s', newest && place(newest, w)),
    h('td', strip(w.runs.slice(0, room).map(markOf).reverse(), 0, { room, label: t('Recent runs ({n})', { n: w.runs.length }) })),
    h('td.end', newest && when(ms(newest.created))),
    h('td.end.num.hide-s', w.took ? span(goDuration(w.took)) : h('span.faint', '–')),
  );
}

const ends: Record<string, Key> = { succeeded: 'Succeeded', failed: 'Failed', canceled: 'Canceled' };

function place(newest: Run, w: WorkflowTask) {
  const step = w.at;
  if (isFinal(newest) || !step) return h('span.row', mark(kindOf(newest)), t(ends[newest.state] ?? 'In progress'));
  return h('span.row', mark(isApproval(step) ? 'person' : kindOf(step)), h('span.clip', step.signal ? t('waiting for {x}', { x: step.signal }) : step.step));
}
