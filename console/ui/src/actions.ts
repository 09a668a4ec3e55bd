import { signal } from '@preact/signals';
import { call, newID, Problem } from './api';
import { ask, toast } from './floats';
import { failed } from './parts';
import { asOf, go, seenAt, to } from './router';
import type { Operation, Queue, Run, Schedule } from './types';
import { t } from './words';

// What a person does to runs, schedules and queues. Each says in a note what has happened, and with it the way back where there is one.

export async function act<T>(what: () => Promise<T>, done: (answer: T) => void): Promise<boolean> {
  try {
    done(await what());
    return true;
  } catch (err) {
    const holder = err instanceof Problem && err.body.holder;
    if (holder) toast(t('An earlier run has not finished'), { text: t('View run'), run: () => go(to('runs', holder)) });
    else failed(err);
    return false;
  }
}

const once = () => ({ headers: { 'Idempotency-Key': newID() } });
const path = (...parts: string[]) => parts.map(encodeURIComponent).join('/');

export const retryRun = (id: string) => act(() => call<Run>('POST', path('runs', id, 'retry')), () => toast(t('Retry requested')));

export const cancelRun = (id: string, done = t('Run canceled')) => act(() => call<Run>('POST', path('runs', id, 'cancel')), () => toast(done));

export const runAgain = (id: string) =>
  act(
    () => call<Run>('POST', path('runs', id, 'again'), {}, once()),
    run => go(to('runs', run.id)),
  );

// sendApproval answers a step that is waiting for approval. It throws if the request fails.
export async function sendApproval(id: string, signal: string, approved: boolean, note: string) {
  await call<Run>('POST', path('runs', id, 'signals', signal), { approved, note: note || undefined });
  toast(t(approved ? 'Approved' : 'Rejected'));
}

// confirmRunSchedule starts a manual run after confirmation.
export const confirmRunSchedule = (s: Schedule, then?: () => unknown) =>
  ask(
    t('Run {id} now?', { id: s.id }),
    t(s.paused ? 'This starts one run immediately. The schedule stays paused.' : 'This starts one run immediately, in addition to the scheduled runs.'),
    t('Run now'),
    () => runSchedule(s.id).then(then),
  );

const runSchedule = (id: string) =>
  act(
    () => call<Run>('POST', path('schedules', id, 'run'), {}, once()),
    run => toast(t('{id} triggered', { id }), { text: t('View run'), run: () => go(to('runs', run.id)) }),
  );

export const pauseSchedule = (id: string, paused = true): Promise<boolean> =>
  act(
    () => call<Schedule>('POST', path('schedules', id, paused ? 'pause' : 'resume')),
    () =>
      toast(t(paused ? '{id} paused' : '{id} resumed', { id }), {
        text: t(paused ? 'Resume' : 'Pause'),
        run: () => void pauseSchedule(id, !paused),
      }),
  );

// bringBack makes a schedule as it was at the moment that the pages show, and leads back to the present.
export const bringBack = (id: string) =>
  act(
    () => call<Schedule>('POST', `${path('schedules', id, 'bring-back')}?as_of=`, { at: asOf() }),
    () => {
      go(seenAt(0));
      toast(t('{id} restored', { id }));
    },
  );

export const pauseQueue = (name: string, paused = true): Promise<boolean> =>
  act(
    () => call<Queue>('POST', path('queues', name, paused ? 'pause' : 'resume')),
    () =>
      toast(t(paused ? 'Queue {q} paused. Runs in progress will continue.' : 'Queue {q} resumed', { q: name }), {
        text: t(paused ? 'Resume' : 'Pause'),
        run: () => void pauseQueue(name, !paused),
      }),
  );

export const pauseTenant = (name: string, paused = true): Promise<boolean> =>
  act(
    () => call('POST', path('tenants', name, paused ? 'pause' : 'resume')),
    () =>
      toast(t(paused ? '{id} paused' : '{id} resumed', { id: name }), {
        text: t(paused ? 'Resume' : 'Pause'),
        run: () => void pauseTenant(name, !paused),
      }),
  );

// Operations on many runs go on when the page is left, so they are followed above all pages.
export const operations = signal<Operation[]>([]);

export const isOver = (o: Operation) => ['done', 'stopped', 'failed'].includes(o.state);

const put = (o: Operation) => {
  operations.value = operations.peek().map(x => (x.id === o.id ? o : x));
};

// follow returns an operation's last state, unless it was dismissed first.
async function follow(id: string): Promise<Operation | undefined> {
  while (operations.peek().some(o => o.id === id)) {
    await new Promise(done => setTimeout(done, 1000));
    try {
      const now = await call<Operation>('GET', path('operations', id));
      put(now);
      if (isOver(now) && !now.outcomes?.pending) return now;
    } catch (err) {
      if (err instanceof Problem && err.status === 404) dismiss(id);
    }
  }
  return undefined;
}

// begin starts an operation, and calls then if it completes.
export const begin = (route: string, filter: URLSearchParams, body: Record<string, unknown>, then?: () => unknown) =>
  act(
    () => call<Operation>('POST', `${route}?${filter}`, body, once()),
    o => {
      operations.value = [...operations.peek(), o];
      void follow(o.id).then(last => last?.state === 'done' && then?.());
    },
  );

export const stop = (id: string) => act(() => call<Operation>('DELETE', path('operations', id)), put);

export const dismiss = (id: string) => {
  operations.value = operations.peek().filter(o => o.id !== id);
};
