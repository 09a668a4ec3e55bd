import { act } from '../actions';
import { call } from '../api';
import { ask, toast } from '../floats';
import type { Kids } from '../h';
import { button, snippet } from '../parts';
import { go, mount, to } from '../router';
import { can, has } from '../session';
import type { Run } from '../types';
import { t } from '../words';
import { isFinal } from './runrow';

// deletionNotice explains what a deletion removes, and when.
export const deletionNotice = (): string => t('Steps and logs are deleted too. The data leaves every node within a day, but stays in existing backups.');

const canPurge = (): boolean => can('delete') && has('purge');

function confirmPurge(): void {
  const purge = async (): Promise<void> => {
    toast(t('Purging deleted data …'));
    await act(
      () => call('POST', 'purge'),
      () => toast(t('Deleted data purged from every node')),
    );
  };
  ask(t('Purge deleted data now?'), t('Every node rewrites its files, which can take a while.'), t('Purge'), purge, false, snippet('err := s.Purge(ctx)', `POST ${mount}api/v1/purge`));
}

// purgeButton returns the button that removes deleted data from the nodes' files, if the user may.
export const purgeButton = (): Kids => canPurge() && button(t('Purge now …'), confirmPurge, { kind: 'tiny' });

// deleteRun deletes a finished run and reports whether it succeeded.
export const deleteRun = (id: string): Promise<boolean> =>
  act(
    () => call('DELETE', `runs/${encodeURIComponent(id)}`),
    () => toast(t('Run deleted'), canPurge() ? { text: t('Purge now …'), run: confirmPurge } : undefined),
  );

// deleteButton returns the Delete button of a run's page, if the run can be deleted.
export function deleteButton(run: Run): Kids {
  if (!isFinal(run) || run.step || !can('delete')) return null;
  const remove = async (): Promise<void> => {
    if (await deleteRun(run.id)) go(to('runs'), true);
  };
  const calls = snippet(`id, err := scheduler.ParseRunID("${run.id}")\n\nerr = s.DeleteRun(ctx, id)`, `DELETE ${mount}api/v1/runs/${run.id}`);
  return button(t('Delete …'), () => ask(t('Permanently delete this run?'), deletionNotice(), t('Delete run'), remove, true, calls), { icon: 'x' });
}
