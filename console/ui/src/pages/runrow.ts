import type { Signal } from '@preact/signals';
import { causeText, withValue } from '../filter';
import { h } from '../h';
import { state } from '../marks';
import { runID, short, Since, when } from '../parts';
import { to } from '../router';
import { can } from '../session';
import { ms, now, relative, span } from '../time';
import type { Run } from '../types';
import { t } from '../words';

// kindOf is what lists call a state: a run that waits after a failure is told from one that was never tried.
export const kindOf = (r: Run) => (r.paused_until ? 'paused_on_failure' : r.retrying ? 'retrying' : r.state);

export const isFinal = (r: { state: string }) => ['succeeded', 'failed', 'canceled', 'expired', 'skipped'].includes(r.state);

// Lasting is how long a run took, takes, or has yet to wait.
export function Lasting({ run: r }: { run: Run }) {
  const kind = kindOf(r);
  const started = ms(r.started);
  const finished = ms(r.finished);
  if (finished) return h('span', started ? span(finished - started) : '–');
  if (kind === 'running') return h('span.c-blue', h(Since, { from: started || ms(r.due) || ms(r.created) }));
  if (kind === 'ready') return h('span.c-brass', t('waiting {d}', { d: '' }), h(Since, { from: ms(r.due) || ms(r.created) }));
  if (!r.due) return h('span.faint', '–');
  return h('span.faint.nowrap', ms(r.due) > now.value ? relative(ms(r.due)) : t('due now'));
}

type Props = { run: Run; chosen: Signal<Set<string>>; query: URLSearchParams; fresh?: boolean };

export function RunRow({ run: r, chosen, query }: Props) {
  const kind = kindOf(r);
  const error = !query.get('cause') && (r.site_attempt || ['failed', 'retrying', 'paused_on_failure'].includes(kind)) ? r.error : '';
  const picked = chosen.value.has(r.id);
  const tries = (r.failures ?? 0) + (r.crashes ?? 0);
  return h(
    'tr',
    { 'aria-selected': String(picked) },
    can('retry') || can('cancel')
      ? h(
          'td',
          h('input.over', {
            type: 'checkbox',
            'aria-label': t('Select run {id}', { id: short(r.id) }),
            checked: picked,
            onchange: () => {
              const next = new Set(chosen.peek());
              if (!next.delete(r.id)) next.add(r.id);
              chosen.value = next;
            },
          }),
        )
      : h('td'),
    h('td', state(kind)),
    h(
      'td',
      { class: error ? 'two' : undefined },
      h('a.go.row.base', { href: to('runs', r.id) }, h('span.id.strong', r.task), h('span.clip.faint.id', r.gist)),
      error &&
        h(
          'a.clip.small.c-ruby.err.over',
          { href: r.cause ? to('runs', withValue(query, 'cause', r.cause)) : to('runs', r.id), 'data-tip': t('All runs with this cause') },
          causeText(error),
        ),
    ),
    h('td.hide-s.clip', { 'data-tip': r.tenant ? `${r.queue ?? 'default'} · ${r.tenant}` : undefined }, h('span', r.queue ?? 'default'), r.tenant && h('span.faint', ` · ${r.tenant}`)),
    h('td.hide-s.num.end', tries ? h('span', { class: kind === 'failed' ? 'c-ruby' : 'c-amber' }, r.attempt ?? tries) : h('span.faint', r.site_attempt ?? r.attempt ?? '–')),
    h('td.end', when(ms(r.created))),
    h('td.hide-s.num.end', h(Lasting, { run: r })),
    h('td.end', runID(r.id)),
  );
}
