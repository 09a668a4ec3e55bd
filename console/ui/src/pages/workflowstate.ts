import { h, type Kids } from '../h';
import { copy, json } from '../parts';
import type { Run } from '../types';
import { t } from '../words';

// publishedState shows the value that a workflow last passed to Publish.
export function publishedState(run: Run): Kids {
  if (run.published === undefined) return null;
  return h(
    'section',
    h('div.row.gap-below', h('h2', t('Published state')), h('span.always', copy(JSON.stringify(run.published, null, 2)))),
    json(run.published),
  );
}
