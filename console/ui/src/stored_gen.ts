// Code generated from internal/message by go generate ./console. DO NOT EDIT.

import type { MessageID } from './messages_gen';

// A DisplayForm converts a stored message into text for the user. id selects its
// translation. Forms like "canceled: {a}" only prefix another message and have no id.
type DisplayForm = { id?: MessageID; stored: RegExp; display: string };

export const displayForms: readonly DisplayForm[] = [
  { id: 'TickBackfilledAfter', stored: /^it was backfilled; it was (.*?) before: (.*?)$/s, display: 'backfilled, originally {a}: {b}' },
  { id: 'TickBackfilledWas', stored: /^it was backfilled; it was (.*?) before$/s, display: 'backfilled, originally {a}' },
  { id: 'TickBackfilled', stored: /^it was backfilled$/s, display: 'backfilled' },
  { id: 'TickCaughtUp', stored: /^it was made up$/s, display: 'catch-up for a missed tick' },
  { id: 'TickWasQueued', stored: /^it waited for an earlier run$/s, display: 'queued behind an earlier run' },
  { id: 'TickReplacedRun', stored: /^it took the place of an earlier run$/s, display: 'replaced an earlier run' },
  { id: 'TickRunIDInUse', stored: /^its run ID is in use$/s, display: 'the run ID is already in use' },
  { id: 'TickExpired', stored: /^it had expired before it could start$/s, display: 'the run expired before it could start' },
  { id: 'TickTooOld', stored: /^it was older than the schedule allows$/s, display: 'the tick was older than the maximum catch-up age' },
  { id: 'TickBacklogFull', stored: /^too many ticks wait to be made up$/s, display: 'too many catch-up ticks are pending' },
  { id: 'TickCatchUpLimit', stored: /^more ticks were missed than the schedule makes up$/s, display: 'more ticks were missed than the catch-up policy allows' },
  { id: 'TickOverlapQueueFull', stored: /^an earlier run has not ended, and the queue of (.*?) is full$/s, display: 'an earlier run had not finished, and the overlap queue (size {a}) was full' },
  { id: 'TickOverlapped', stored: /^an earlier run has not ended$/s, display: 'an earlier run had not finished' },
  { id: 'TickQuotaFull', stored: /^(.*?) has (.*?) runs waiting, and may have (.*?)$/s, display: '{a} has {b} pending runs, the limit is {c}' },
  { id: 'TickRunLimit', stored: /^the schedule had made its last run$/s, display: 'the schedule had reached its run limit' },
  { id: 'TickTriggerTimeout', stored: /^the trigger had given no answer$/s, display: 'the trigger did not respond' },
  { id: 'MergedRetryLater', stored: /^the run of (.*?) tries again when its handler has asked for$/s, display: 'the run scheduled for {a} will retry at the time its handler requested' },
  { id: 'MergedUndecodable', stored: /^the run of (.*?) waits for a worker that can read its input$/s, display: 'the run scheduled for {a} was waiting for a worker that can decode its input' },
  { id: 'MergedRetryNow', stored: /^the run of (.*?) tries again now$/s, display: 'the run scheduled for {a} was retried instead' },
  { id: 'MergedNotStarted', stored: /^the run of (.*?) has not started yet$/s, display: 'the run scheduled for {a} had not started yet' },
  { id: 'SignalTimedOut', stored: /^signal (.*?) did not come in time$/s, display: 'timed out waiting for signal {a}' },
  { id: 'WaitAbandoned', stored: /^the handler no longer waits for it$/s, display: 'the workflow stopped waiting for this step' },
  { id: 'ParentFinished', stored: /^its run has ended$/s, display: 'the parent run finished' },
  { id: 'ParentReturned', stored: /^its run's handler has returned without it$/s, display: 'the parent handler returned without waiting for this step' },
  { id: 'ReplacedByLaterRun', stored: /^a later run of its schedule took its place$/s, display: 'replaced by a later run of the same schedule' },
  { id: 'DeletedWhileQueued', stored: /^the schedule was deleted before it began$/s, display: 'the schedule was deleted while the run was queued' },
  { id: 'DeletedWhileQueued', stored: /^the schedule was deleted before its turn came$/s, display: 'the schedule was deleted while the run was queued' },
  { id: 'TotalTimeoutWith', stored: /^the time for all its attempts and steps is over: (.*?)$/s, display: 'total timeout exceeded: {a}' },
  { id: 'TotalTimeout', stored: /^the time for all its attempts and steps is over$/s, display: 'total timeout exceeded' },
  { id: 'WorkerLost', stored: /^(.*?): nobody knows how far it came; RetryNow runs it again, if that is safe$/s, display: '{a}: the attempt may have partly run (retry it if repeating it is safe)' },
  { id: 'CanaryRedeclared', stored: /^reverted: what is in force was declared$/s, display: 'reverted: the schedule\'s declaration was changed back to the active version' },
  { stored: /^(.*?); step (.*?): (.*?)$/s, display: '{a}; step {b}: {c}' },
  { stored: /^canceled: (.*?)$/s, display: 'canceled: {a}' },
  { stored: /^skipped: (.*?)$/s, display: 'skipped: {a}' },
  { stored: /^step (.*?): (.*?)$/s, display: 'step {a}: {b}' },
];
