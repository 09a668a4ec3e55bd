import { useSignal } from '@preact/signals';
import { useRef } from 'preact/hooks';
import { h, type Kids } from '../h';
import { useData } from '../live';
import { button, missing, waiting } from '../parts';
import { clock, ms } from '../time';
import type { RunPage } from '../types';
import { t } from '../words';

// useRunID resolves a run ID or its suffix, which is what people copy from logs. Until it has the full ID, it returns what
// to show in place of the run. The first match is kept, because a repeated search may time out before it.
export function useRunID(id: string): { full?: string; placeholder?: Kids } {
  const full = useRef<string | undefined>(id.length === 36 ? id : undefined);
  const query = useSignal<Record<string, string>>({ id });
  const search = useData<RunPage>(full.current ? null : `runs?${new URLSearchParams(query.value)}`);
  const page = search.value;

  full.current ??= page?.runs[0]?.id;
  if (full.current) return { full: full.current };
  if (!page) return { placeholder: waiting(search) };
  const after = page.next;
  if (!after) return { placeholder: missing() };

  return {
    placeholder: h(
      'div.empty',
      h('h1', t('No matches')),
      h('p', t('Searched back to {at} so far.', { at: clock(ms(page.searched)) })),
      button(t('Continue search'), () => {
        query.value = { id, after };
      }),
    ),
  };
}
