package cluster_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

var fatalTask = scheduler.NewJob[time.Duration]("fatal")

// fatalHandlers returns the handlers with which process i asks to be killed.
func (f *fleet) fatalHandlers(i int) []scheduler.Option {
	doom := func(ctx context.Context) {
		select {
		case f.doomed <- i:
		case <-ctx.Done():
		}
	}
	return []scheduler.Option{
		scheduler.WithFunc(fatalTask, func(ctx context.Context, _ time.Duration) error {
			doom(ctx)
			<-ctx.Done()
			return context.Cause(ctx)
		}),
	}
}

func withIdleFleet(t *testing.T, nodes, workers int, test func(*testing.T, *fleet)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		f := startFleet(t, hardship{nodes: nodes, workers: workers, slots: 2}, 1, func(*defenseSwitches) {})
		defer f.stopAll()
		test(t, f)
	})
}

// awaitAttempt returns the process of the next attempt of fatalTask, once it is a second old.
func (f *fleet) awaitAttempt(within time.Duration) (process int) {
	f.t.Helper()
	select {
	case process = <-f.doomed:
	case <-time.After(within):
		f.t.Fatalf("no attempt started within %v", within)
	}
	time.Sleep(time.Second)
	return process
}

// reports returns whether any node has a health problem of the kind.
func (f *fleet) reports(kind string) bool {
	return slices.ContainsFunc(f.liveNodes(), func(s *scheduler.Scheduler) bool {
		return slices.ContainsFunc(s.Health(f.t.Context()).Problems, func(p scheduler.HealthProblem) bool { return p.Kind == kind })
	})
}

func TestLongExplain_QuarantineLastsUntilRetryNow(t *testing.T) {
	withIdleFleet(t, 1, 0, func(t *testing.T, f *fleet) {
		id := apitest.Enqueue(t, f.liveNodes()[0], fatalTask, 0).ID()
		for range 3 {
			process := f.awaitAttempt(time.Minute)
			time.Sleep(time.Minute)
			f.restart(process)
		}
		time.Sleep(20 * time.Second)

		s := f.liveNodes()[0]
		why, err := s.Explain(t.Context(), id)
		apitest.NoError(t, err)
		hold := why.Gates[slices.IndexFunc(why.Gates, func(g scheduler.Gate) bool { return g.Name == "crash_hold" })]
		apitest.WantEqual(t, "reason", why.Reason, fmt.Sprintf(message.RunQuarantined, hold.Until.UTC().Format(time.RFC3339)))

		apitest.NoError(t, s.RetryNow(t.Context(), id))
		f.awaitAttempt(2 * time.Second)
	})
}

func TestLongHealth_WorkersLost(t *testing.T) {
	withIdleFleet(t, 1, 1, func(t *testing.T, f *fleet) {
		for range 3 {
			f.processes[1].stop(0)
			f.startWorker(1)
			time.Sleep(30 * time.Second)
		}
		for kills := range 3 {
			apitest.WantEqual(t, fmt.Sprintf("reported after three shutdowns and %d kills", kills), f.reports("workers_lost"), false)
			f.replace(1, true)
			time.Sleep(40 * time.Second)
		}
		apitest.WantEqual(t, "reported after three kills", f.reports("workers_lost"), true)

		time.Sleep(dispatch.RecentLossPeriod)
		apitest.WantEqual(t, "reported after a calm period", f.reports("workers_lost"), false)
	})
}

func TestLongHealth_GuiltyTaskAwaitsVoter(t *testing.T) {
	withIdleFleet(t, 3, 0, func(t *testing.T, f *fleet) {
		apitest.Enqueue(t, f.liveNodes()[0], fatalTask, 0)
		for crashes := 0; !f.reports("task_crashing"); crashes++ {
			if crashes == 8 {
				t.Fatal("the task is not blamed")
			}
			f.restart(f.awaitAttempt(5 * time.Minute))
			time.Sleep(5 * time.Second)
		}

		// Its next run becomes a suspect, and the second node that it kills stays down.
		apitest.Enqueue(t, f.liveNodes()[0], fatalTask, 0)
		f.restart(f.awaitAttempt(time.Minute))
		process := f.awaitAttempt(time.Minute)
		apitest.WantEqual(t, "reported with all voters", f.reports("task_awaits_voter"), false)
		f.kill(process, true)
		time.Sleep(time.Minute)
		apitest.WantEqual(t, "reported without a voter", f.reports("task_awaits_voter"), true)

		apitest.NoError(t, f.liveNodes()[0].ResumeQueue(t.Context(), scheduler.DefaultQueue))
		f.awaitAttempt(5 * time.Second)
		apitest.WantEqual(t, "reported after ResumeQueue", f.reports("task_awaits_voter"), false)
	})
}
