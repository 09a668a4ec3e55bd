import type { Run } from '../types';
import { type Key, t } from '../words';

const kindLabels: Record<string, Key | undefined> = {
  inline: 'Inline step',
  signal: 'Signal wait',
  update: 'Update wait',
  reply: 'Reply',
  timer: 'Timer',
  marker: 'Recorded decision',
};

// stepKind returns the label for a step's kind, or '' for an ordinary task.
export function stepKind(step: Run): string {
  if (step.undo) return t('Compensation');
  if (step.finally) return t('Finalizer');
  if (step.rejected) return t('Rejection');
  const label = kindLabels[step.step_kind ?? ''];
  return label ? t(label) : '';
}
