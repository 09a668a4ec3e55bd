import { useSignal } from '@preact/signals';
import { call } from '../api';
import { dialog, dialogBody, dialogFoot, toast } from '../floats';
import { h, type Kids } from '../h';
import { button, facts, json, note, short } from '../parts';
import { complaint } from '../reasons';
import { go, to } from '../router';
import { can } from '../session';
import { clock, ms } from '../time';
import type { LateResult, ResolvedRun, Run } from '../types';
import { t } from '../words';
import { parseInput } from './update';

// resolveButton returns the button that records the result of an unsuccessful run, if the user may.
export function resolveButton(run: Run, reload: () => unknown): Kids {
  const open = () => dialog(t('Resolve this run?'), (close) => h(ResolveForm, { run, reload, close }));
  const resolvable = ['failed', 'canceled', 'expired'].includes(run.state) && !run.step_kind && !run.undone;
  return resolvable && can('resolve') && button(t('Resolve …'), open);
}

// resolutionNote marks a run whose result did not come from its handler.
export function resolutionNote({ resolution }: Run): Kids {
  if (!resolution) return null;
  const at = clock(ms(resolution.at));
  const text = resolution.by ? t('Resolved manually by {name} at {at}.', { name: resolution.by, at }) : t('Resolved manually at {at}.', { at });
  return h('div.gap-below', note('amber', 'warn', h('p.break', text), resolution.note && h('p.small.break', resolution.note)));
}

// lateResultNotes shows what workers reported after the run had gone on without them.
export function lateResultNotes(run: Run): Kids {
  return (run.late_results ?? []).map((late) => {
    const error = late.error && h('p.small.break', late.error);
    const result = late.result !== undefined && json(late.result);
    return h('div.stack.tight.gap-below', note('amber', 'warn', h('p.break', describeLate(late)), error), result);
  });
}

function describeLate(late: LateResult): string {
  const values = { name: late.worker ?? '', at: clock(ms(late.finished)) };
  switch (late.outcome) {
    case 'succeeded':
      return t('Late result: the attempt on {name} succeeded at {at}. Do not repeat its work.', values);
    case 'canceled':
      return t('Late result: the attempt on {name} returned at {at}, after its lease had ended. Check that its work is complete.', values);
    default:
      return t('Late result: the attempt on {name} failed at {at}.', values);
  }
}

function ResolveForm({ run, reload, close }: { run: Run; reload: () => unknown; close: () => void }): Kids {
  const text = useSignal('');
  const sending = useSignal(false);
  const error = useSignal('');
  const result = parseInput(text.value);

  const send = async () => {
    sending.value = true;
    try {
      const { continued } = await call<ResolvedRun>('POST', `runs/${run.id}/resolve`, { result: result.value });
      close();
      const { parent } = run;
      if (parent && run.step) {
        const outcome = t(continued ? 'Step resolved. The workflow continues.' : 'Step resolved. The workflow was not retried.');
        toast(outcome, { text: t('View run'), run: () => go(to('runs', parent)) });
      } else toast(t('Run resolved'));
    } catch (err) {
      error.value = complaint(err);
      sending.value = false;
    }
    reload();
  };

  const editor = h('textarea.mono', {
    rows: 6,
    autofocus: true,
    spellcheck: false,
    'aria-invalid': String(!!result.error),
    value: text.value,
    oninput: (ev: Event) => {
      text.value = (ev.target as HTMLTextAreaElement).value;
    },
  });
  return [
    dialogBody(
      facts(['Task', h('span.id.break', run.task)], ['Run', h('span.id', short(run.id))]),
      h('p', t('The run will count as succeeded with this result, without executing. Confirm first that its work was done. This cannot be undone.')),
      run.step && h('p', t('Its workflow then continues, unless the retry would be rejected or needs confirmation.')),
      run.step && h('p', t('If the workflow was compensated, that did not cover this step: revert its work yourself.')),
      h('label.block', t('Result'), h('small', t('JSON; leave it empty if the task has no result')), h('span.field', editor), result.error && h('small.c-ruby', result.error)),
      error.value && h('div', { role: 'alert' }, note('ruby', 'failed', error.value)),
    ),
    dialogFoot(button(t('Go back'), close, { kind: 'quiet' }), button(t('Resolve run'), send, { kind: 'primary danger', disabled: sending.value || !!result.error })),
  ];
}
