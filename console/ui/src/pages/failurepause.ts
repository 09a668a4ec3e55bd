import { cancelRun } from '../actions';
import { ask } from '../floats';
import { h, type Kids } from '../h';
import { button, note, runCall } from '../parts';
import { can } from '../session';
import { displayError } from '../stored';
import { clock, ms } from '../time';
import type { Run } from '../types';
import { t } from '../words';

// failurePauseNote describes a workflow that is paused on failure, and when its cleanup starts.
export function failurePauseNote(run: Run): Kids {
  const deadline = run.paused
    ? t('The cleanup is postponed until the run is resumed.')
    : t('Fix the cause and retry it before {at}, when the cleanup starts.', { at: clock(ms(run.paused_until)) });
  return h(
    'div.gap-below',
    { role: 'status' },
    note(
      'amber',
      'warn',
      h('p', h('b', t('This workflow failed and is paused before its cleanup.')), ' ', deadline),
      h('p.id.small.break', displayError(run.error?.split('\n')[0] ?? '')),
    ),
  );
}

// startCleanupButton returns the button that ends a pause on failure, which takes the place of Cancel.
export function startCleanupButton(run: Run, reload: () => unknown): Kids {
  const confirm = () =>
    ask(
      t('Start the cleanup now?'),
      t('Unfinished steps will be canceled, compensations will run, and the workflow will fail. A compensated workflow cannot be retried.'),
      t('Start cleanup'),
      () => cancelRun(run.id, t('Cleanup started')).then(reload),
      true,
      runCall(run.id, 'err = s.Cancel(ctx, id)', 'cancel'),
    );
  return !!run.paused_until && can('cancel') && button(t('Start cleanup …'), confirm, { icon: 'x' });
}
