import { h, type Kids } from '../h';
import { type Topic, useData } from '../live';
import { copy } from '../parts';
import { asOf } from '../router';
import { can, has } from '../session';
import type { TaskCommand } from '../types';
import { t } from '../words';

interface CommandProps {
  of: string; // path of a run or task in the API
  topic?: Topic;
}

/** Shows the command line and description of a task from a commands file, or nothing for other tasks. */
export function Command({ of, topic = '' }: CommandProps): Kids {
  const available = has('serve') && can('read_input') && !asOf();
  const found = useData<TaskCommand>(available ? `${of}/command` : null, topic).value;
  if (!found?.command) return null;
  return h(
    'section.command',
    { 'aria-label': t('Command') },
    found.description && h('p.muted', found.description),
    h('div.always.code-box', h('pre.code.wrap', { tabindex: 0 }, found.command), copy(found.command)),
  );
}

export const taskCommand = (task: string | null | undefined): Kids => task && h(Command, { of: `tasks/${encodeURIComponent(task)}` });
