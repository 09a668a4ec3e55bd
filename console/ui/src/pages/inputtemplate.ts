import { useData } from '../live';
import { namesQuery } from '../router';
import { can } from '../session';
import type { Run, RunPage } from '../types';

// useInputTemplate returns the structure of the input of a task's latest run as
// JSON with empty values, or '' if there is none. The values themselves are never
// offered: they belong to someone else, and some are redacted.
export function useInputTemplate(task: string): string {
  const once = 2 ** 27;
  const latest = useData<RunPage>(task && can('read_input') ? `runs?${namesQuery({ task })}&limit=1` : null, '', once).value?.runs[0];
  const template = withoutValues(useData<Run>(latest && `runs/${latest.id}`, '', once).value?.input);
  return template === null ? '' : JSON.stringify(template, null, 2);
}

// Numbers that exceed 2^53 are parsed into raw JSON objects.
const { isRawJSON } = JSON as { isRawJSON?: (value: unknown) => boolean };

function withoutValues(value: unknown): unknown {
  if (typeof value === 'string') return '';
  if (typeof value === 'boolean') return false;
  if (typeof value === 'number' || isRawJSON?.(value)) return 0;
  if (Array.isArray(value)) return value.slice(0, 1).map(withoutValues);
  if (!value) return null;
  return Object.fromEntries(Object.entries(value).map(([name, field]) => [name, withoutValues(field)]));
}
