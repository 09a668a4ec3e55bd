import { useSignal } from '@preact/signals';
import { h, type Kids } from '../h';
import { button, copy, json, link, when } from '../parts';
import { to } from '../router';
import { ms } from '../time';
import type { Run, UnreadSignal } from '../types';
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

// continuation links to the run that ContinueAsNew started in place of this one.
export function continuation(run: Run): Kids {
  return run.continued_as && h('p', link(to('runs', run.continued_as), t('View the next run')));
}

const pageSize = 10;

// UnreadSignals lists the signals that a run accepted but did not read,
// including those set aside as undecodable.
export function UnreadSignals({ run }: { run: Run }): Kids {
  const expanded = useSignal(false);
  const signals = run.unread_signals ?? [];
  if (!signals.length) return null;

  const shown = expanded.value ? signals : signals.slice(0, pageSize);
  const expand = () => {
    expanded.value = true;
  };
  return h(
    'section.section.stack.tight',
    h('h2', t('Unread signals')),
    h('ul.entries', shown.map(signalRow)),
    shown.length < signals.length && h('div.row', button(t('Show {n} more', { n: signals.length - shown.length }), expand, { kind: 'tiny quiet' })),
  );
}

function signalRow(signal: UnreadSignal): Kids {
  return h(
    'li',
    h(
      'div.stack.tight.grow',
      h('div.row.wrap', h('b.id.break', signal.name), signal.update && h('span.muted', t('Update')), signal.by && h('span.muted.break', signal.by), h('span.faint.small', when(ms(signal.at)))),
      signal.undecodable && h('p.small.c-ruby', t('Set aside because its value could not be decoded. Send it again with a valid value.')),
      signal.value !== undefined && h('details', h('summary.small', t('Value')), json(signal.value)),
    ),
  );
}
