import { useSignal } from '@preact/signals';
import { retryRun } from '../actions';
import { h, type Kids } from '../h';
import { useData } from '../live';
import { state } from '../marks';
import { button, link } from '../parts';
import { to } from '../router';
import { can } from '../session';
import { displayError } from '../stored';
import type { FailedCleanup, Run } from '../types';
import { t } from '../words';

type Reload = () => Promise<void>;

// Each row fetches its step's error, and a run can list a thousand steps.
const pageSize = 5;

// isFailedCleanup reports whether run is an Undo or Finally step that can be retried on its own.
export const isFailedCleanup = (run: Run): boolean => !!(run.undo || run.finally) && ['failed', 'expired'].includes(run.state);

// FailedCleanups lists the Undo and Finally steps of a workflow that failed and are still unresolved.
export function FailedCleanups({ run, reload }: { run: Run; reload: Reload }): Kids {
  const limit = useSignal(pageSize);
  const failures = run.failed_cleanup ?? [];
  if (!failures.length) return null;

  const hidden = failures.length - limit.value;
  const showMore = () => {
    limit.value += pageSize;
  };
  return h(
    'section.section.stack.tight',
    h('h2', t('Failed cleanup steps')),
    h('p.muted', t('These steps did not complete, so side effects may remain. Fix the cause, then retry them.')),
    h('ul.entries', failures.slice(0, limit.value).map(failure => h(Row, { key: `${failure.run} ${failure.retrying}`, failure, reload }))),
    hidden > 0 && h('div.row', button(t('Show {n} more', { n: Math.min(hidden, pageSize) }), showMore, { kind: 'tiny quiet' })),
  );
}

function Row({ failure, reload }: { failure: FailedCleanup; reload: Reload }): Kids {
  const step = useData<Run>(`runs/${failure.run}`);
  const error = step.value?.error?.split('\n')[0];
  const retry = async () => {
    await retryRun(failure.run);
    await Promise.all([reload(), step.reload()]);
  };
  return h(
    'li',
    h(
      'div.stack.none.grow',
      h(
        'div.row.wrap',
        link(to('runs', failure.run), failure.step, 'id break'),
        h('span.chip', t(failure.undo ? 'Compensation' : 'Finalizer')),
        state(failure.retrying ? 'retrying' : 'failed'),
      ),
      error && h('p.id.small.muted.break', displayError(error)),
    ),
    !failure.retrying && can('retry') && button(t('Retry step'), retry, { icon: 'retry', 'aria-description': failure.step }),
  );
}
