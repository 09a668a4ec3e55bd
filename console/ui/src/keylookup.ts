import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { get } from './api';
import type { Run, RunPage } from './types';
import { typingPauseMs } from './typing';

const maxResults = 5;

// findByKey returns the current or last run with a unique key, for each task and tenant that used it recently.
async function findByKey(key: string): Promise<Run[]> {
  const recent = await get<RunPage>(`runs?${new URLSearchParams({ unique_key: key })}`);
  const queries = new Set(recent.runs.map(r => String(new URLSearchParams({ task: r.task, unique_key: key, tenant: r.tenant ?? '' }))));
  const found = await Promise.all([...queries].slice(0, maxResults).map(query => get<Run>(`runs/find?${query}`).catch(() => null)));
  return [...new Map(found.flatMap(r => (r ? [[r.id, r] as const] : []))).values()];
}

// useRunsByKey is findByKey for text that is being typed. It returns nothing until the answer arrives.
export function useRunsByKey(key: string): Run[] {
  const answer = useSignal({ key: '', runs: [] as Run[] });
  useEffect(() => {
    if (!key) return;
    let current = true;
    const timer = setTimeout(async () => {
      const runs = await findByKey(key).catch(() => []);
      if (current) answer.value = { key, runs };
    }, typingPauseMs);
    return () => {
      current = false;
      clearTimeout(timer);
    };
  }, [key]);
  return answer.value.key === key ? answer.value.runs : [];
}
