import { h, type Kids } from '../h';
import { useData } from '../live';
import { runID, when } from '../parts';
import { ms } from '../time';
import type { RunComparison } from '../types';
import { type Key, t, tn } from '../words';
import { diff } from './versions';

const labels: Record<string, Key> = { command: 'Command', schedule_version: 'Schedule version', release: 'Release', worker: 'Worker' };

function label(field: string): string {
  const key = labels[field];
  return key ? t(key) : field;
}

/** Shows how a failed run differs from the last success, or nothing if there was none. */
export function Comparison({ id }: { id: string }): Kids {
  const c = useData<RunComparison>(`runs/${id}/comparison`, `run:${id}`, 30000).value;
  if (!c?.last_success) return null;
  return h(
    'section.stack.tight.comparison',
    h('div.row.wrap', h('h2', t('Changes since the last success')), runID(c.last_success), h('span.faint.small', when(ms(c.succeeded_at), true))),
    c.changes && diff(c.changes.map(change => ({ ...change, field: label(change.field) }))),
    c.new_lines && [h('p.small.faint', t('New log lines')), h('pre.code.wrap', { tabindex: 0 }, c.new_lines.join('\n'))],
    !!c.omitted_lines && h('p.small.faint', tn('{n} more new line is in the log.', '{n} more new lines are in the log.', c.omitted_lines)),
    !c.changes && !c.new_lines && h('p.muted', t('No differences were found.')),
    c.logs_incomplete && h('p.small.faint', t('Part of a log is missing, so the comparison may be inaccurate.')),
    c.logs_hidden && h('p.small.faint', t('You do not have permission to compare commands and logs.')),
  );
}
