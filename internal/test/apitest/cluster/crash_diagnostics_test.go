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
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
)

var (
	fatalTask     = scheduler.NewJob[time.Duration]("fatal")          // after that time; a negative one is a healthy run's length
	parentOfFatal = scheduler.NewJob[time.Duration]("parent")         // its step is fatalTask
	fatalWorkflow = scheduler.NewJob[time.Duration]("fatal-workflow") // its healthy step takes that long
)

// fatalHandlers returns the handlers with which process i requests its own termination.
func (f *fleet) fatalHandlers(i int) []scheduler.Option {
	doom := func(ctx context.Context) {
		select {
		case f.doomed <- i:
		case <-ctx.Done():
		}
	}
	return []scheduler.Option{
		scheduler.WithFunc(fatalTask, func(ctx context.Context, after time.Duration) error {
			if after < 0 {
				time.Sleep(-after)
				return nil
			}
			defer time.AfterFunc(after, func() { doom(ctx) }).Stop()
			<-ctx.Done()
			return context.Cause(ctx)
		}),
		scheduler.WithFunc(parentOfFatal, func(ctx context.Context, after time.Duration) error {
			_, err := fatalTask.Step(ctx, "fatal", after).Wait(ctx)
			return err
		}),
		scheduler.WithFunc(fatalWorkflow, func(ctx context.Context, takes time.Duration) error {
			defer time.AfterFunc(3*time.Second, func() { doom(ctx) }).Stop()
			_, err := ordinaryTask.Step(ctx, "healthy", fleetJob{Takes: takes}).Wait(ctx)
			return err
		}),
	}
}

func withIdleFleet(t *testing.T, nodes, workers int, test func(*testing.T, *fleet)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		f := startFleet(t, hardship{nodes: nodes, workers: workers, slots: 32}, 1, func(*defenseSwitches) {})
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
		slotsFull := slices.ContainsFunc(why.Gates, func(g scheduler.Gate) bool { return g.Name == "worker" && !g.Open })
		apitest.WantEqual(t, "the idle node is called busy", slotsFull, false)
		apitest.WantEqual(t, "reported during the pause", f.reports("task_quarantined"), true)

		apitest.NoError(t, s.RetryNow(t.Context(), id))
		f.awaitAttempt(2 * time.Second)
		apitest.WantEqual(t, "reported during the trial", f.reports("task_quarantined"), false)
	})
}

func TestLongCrash_NetworkFaultsMakeNoSuspect(t *testing.T) {
	for _, away := range []time.Duration{40 * time.Second, 15 * time.Minute} { // the latter ends its session
		synctest.Test(t, func(t *testing.T) {
			s := apitest.Start(t)
			partition := remotetest.StartWorker(t, s, scheduler.WithHandler(endlessTask, new(fleet).handle))
			id := apitest.Enqueue(t, s, endlessTask, fleetJob{Takes: time.Hour}).ID()
			for cut := range 5 {
				time.Sleep(time.Minute)
				partition(true)
				time.Sleep(away)
				partition(false)
				time.Sleep(30 * time.Second)
				if r := apitest.Get(t, s, id); r.State != scheduler.Running || r.Attempt != cut+2 {
					t.Fatalf("after %d cuts of %v, the run is %v with %d attempts", cut+1, away, r.State, r.Attempt)
				}
			}
		})
	}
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

// New runs keep crashing the process, so no single run ever has a control.
func TestLongCrash_TellsAStreamOfWorkflowsFromTheirSteps(t *testing.T) {
	for name, c := range map[string]struct {
		call    scheduler.Call
		culprit string
	}{
		"short healthy step": {fatalWorkflow.With(10 * time.Second), fatalWorkflow.Name()},
		"long healthy step":  {fatalWorkflow.With(time.Hour), fatalWorkflow.Name()},
		"fatal step":         {parentOfFatal.With(3 * time.Second), fatalTask.Name()},
	} {
		for _, every := range []time.Duration{4 * time.Second, 20 * time.Second} {
			t.Run(fmt.Sprint(name, " every ", every), func(t *testing.T) {
				withIdleFleet(t, 1, 0, func(t *testing.T, f *fleet) {
					apitest.WantEqual(t, "blamed tasks", f.enqueueUntilBlamed(every, c.call), []string{c.culprit})
				})
			})
		}
	}
}

func TestLongCrash_NamesABusyStepWithSomeFatalInputs(t *testing.T) {
	for _, takes := range []time.Duration{time.Second, 5 * time.Second} {
		t.Run(takes.String(), func(t *testing.T) {
			withIdleFleet(t, 1, 0, func(t *testing.T, f *fleet) {
				healthy, fatal := parentOfFatal.With(-takes), parentOfFatal.With(3*time.Second)
				blamed := f.enqueueUntilBlamed(4*time.Second, healthy, healthy, healthy, fatal)
				apitest.WantEqual(t, "blamed tasks", blamed, []string{fatalTask.Name()})
			})
		})
	}
}

// enqueueUntilBlamed supervises a single node for up to 15 minutes, and returns the blamed tasks.
func (f *fleet) enqueueUntilBlamed(every time.Duration, calls ...scheduler.Call) (tasks []string) {
	began, arrivals := time.Now(), time.Tick(every)
	for len(tasks) == 0 && time.Since(began) < 15*time.Minute {
		select {
		case <-arrivals:
			apitest.NoError(f.t, apitest.ErrOf(f.liveNodes()[0].EnqueueMany(f.t.Context(), calls)))
		case process := <-f.doomed:
			f.restart(process)
			time.Sleep(time.Second)
		}

		for _, p := range f.liveNodes()[0].Health(f.t.Context()).Problems {
			if p.Kind == "task_crashing" {
				tasks = append(tasks, p.Subject)
			}
		}
	}
	f.t.Logf("blamed %q after %v", tasks, time.Since(began))
	return tasks
}
