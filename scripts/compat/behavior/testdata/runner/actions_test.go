package main

import (
	"context"
	"fmt"
	"strings"

	"github.com/escapement-go/scheduler"
)

// changeQueueRuns calls ChangeRuns, if the baseline has it.
var changeQueueRuns = func(context.Context, *scheduler.Scheduler, action) (changed int, err error) { return 0, nil }

func (a *app) perform(act action) {
	if act.Kind != deploy && act.Kind != enqueue {
		a.recordStates(false) // it may retry or delete a finished run
	}
	result, err := a.call(a.t.Context(), act)
	detail := fmt.Sprint(act.Target, act.Call.Job, " ", result, " ", describeError(err))
	a.record(event{Kind: actionReturned, Action: act.Kind, Detail: strings.Join(strings.Fields(detail), " ")})
}

func (a *app) call(ctx context.Context, act action) (result any, err error) {
	s, run, inQueue := a.s, a.enqueued[act.Target], scheduler.RunFilter{Queues: []string{act.Target}}
	switch act.Kind {
	case deploy:
		err = a.deploy(act)
	case enqueue:
		return a.enqueue(ctx, act)

	case cancelRun:
		err = s.Cancel(ctx, run)
	case retryRun:
		err = s.RetryNow(ctx, run)
	case repeatRun:
		_, err = s.RunAgain(ctx, run)
	case pauseRun:
		err = s.PauseRun(ctx, run)
	case resumeRun:
		err = s.ResumeRun(ctx, run)
	case rescheduleRun:
		err = s.Reschedule(ctx, run, act.Options.list()...)
	case resolveRun:
		return s.Resolve(ctx, run, "resolved")
	case deleteRun:
		err = s.DeleteRun(ctx, run)
	case signalRun:
		err = approval.Send(ctx, s, run, "approved")

	case cancelMany:
		return s.CancelMany(ctx, inQueue)
	case retryMany:
		return s.RetryMany(ctx, inQueue)
	case changeRuns:
		return changeQueueRuns(ctx, s, act)
	case setQueue:
		err = s.SetQueue(ctx, act.Target, act.Queue.settings())
	case pauseQueue:
		err = s.PauseQueue(ctx, act.Target)
	case resumeQueue:
		err = s.ResumeQueue(ctx, act.Target)
	case pauseTenant:
		err = s.PauseTenant(ctx, act.Target)
	case resumeTenant:
		err = s.ResumeTenant(ctx, act.Target)

	case setSchedule:
		sc := act.Schedule
		err = s.Schedule(ctx, sc.ID, sc.trigger(), a.release.call(sc.Call, sc.Call.Job), sc.options()...)
	case pauseSchedule:
		err = s.PauseSchedule(ctx, act.Target)
	case resumeSchedule:
		err = s.ResumeSchedule(ctx, act.Target)
	case runSchedule:
		_, err = s.RunNow(ctx, act.Target)
	case deleteSchedule:
		err = s.DeleteSchedule(ctx, act.Target)
	default:
		a.t.Fatalf("unknown action %q", act.Kind)
	}
	return "", err
}

func (a *app) enqueue(ctx context.Context, act action) (accepted int, err error) {
	input := func(i int) string { return fmt.Sprint(act.Call.Job, "/", i) }
	if act.Count == 1 {
		id, err := a.s.Enqueue(ctx, a.release.call(act.Call, input(0)))
		if err != nil {
			return 0, err
		}
		a.enqueued[input(0)] = id
		return 1, nil
	}

	calls := make([]scheduler.Call, act.Count)
	for i := range calls {
		calls[i] = a.release.call(act.Call, input(i))
	}
	ids, err := a.s.EnqueueMany(ctx, calls)
	for i, id := range ids {
		a.enqueued[input(i)] = id
	}
	return len(ids), err
}
