import { site } from './router';

/** The most queues that a page requests. */
export const maxQueues = 500;

/** Returns the path of the busiest queues with a prefix. A site may be too old to filter, so it lists all. */
export function queuesPath(prefix = ''): string {
  const filter: Record<string, string> = site ? {} : { busiest: 'true', limit: String(maxQueues), ...(prefix && { prefix }) };
  return `queues?${new URLSearchParams({ omit_tenants: 'true', ...filter }).toString()}`;
}

/** Returns the path of the overview, which is brief unless a site may be too old for that. */
export const overviewPath = (): string => (site ? 'overview' : 'overview?brief=true');

/** Returns the path of the tasks, likewise without their queues. */
export const tasksPath = (): string => (site ? 'tasks?schedules=1' : 'tasks?schedules=1&omit_queues=true');

/** Reports whether a response to queuesPath may lack some queues. */
export const isPartial = (queues: unknown[]): boolean => !site && queues.length >= maxQueues;
