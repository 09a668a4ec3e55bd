// The runner executes one plan in virtual time. It reads the plan from its standard
// input and prints the trace. The comparison compiles it against each build, with
// plan.go and trace.go, so it may use only the API of 0.9.0. A file named
// since_COMMIT_test.go is included if the baseline has that commit.
package main

import (
	"context"
	"encoding/json"
	"log/slog"
	"os"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
)

const (
	healthInterval = 97*time.Second + 3*time.Microsecond // out of step with ticks and periodic checks
	drainTimeout   = 5 * time.Second
)

func TestPlan(t *testing.T) {
	var p plan
	if err := json.NewDecoder(os.Stdin).Decode(&p); err != nil {
		t.Fatal(err)
	}

	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		a := &app{t: t, plan: &p, dir: dir, recorder: newRecorder(), enqueued: make(map[string]scheduler.RunID)}
		result := a.run()
		a.stop()
		time.Sleep(time.Hour) // some timers outlive the scheduler

		if err := json.NewEncoder(os.Stdout).Encode(result); err != nil {
			t.Fatal(err)
		}
	})
}

// An app is the program that a plan describes, with one node and one data directory.
type app struct {
	*recorder

	t    *testing.T
	plan *plan
	dir  string

	s        *scheduler.Scheduler
	release  *release
	enqueued map[string]scheduler.RunID // by input
}

func (a *app) run() trace {
	for _, act := range a.plan.Actions {
		a.advanceTo(act.At)
		a.perform(act)
	}
	a.advanceTo(a.plan.End)
	a.recordStates(true)
	return a.trace()
}

// advanceTo passes the time, and polls Health meanwhile.
func (a *app) advanceTo(at time.Duration) {
	for {
		poll := a.now().Truncate(healthInterval) + healthInterval
		time.Sleep(min(poll, at) - a.now())
		synctest.Wait()
		if poll > at {
			return
		}
		a.recordHealth(a.s.Health(a.t.Context()))
	}
}

func (a *app) deploy(act action) error {
	var err error
	if a.s != nil {
		err = a.stop()
		time.Sleep(act.Downtime)
	}

	a.release = act.Release
	s, invalid := scheduler.New(a.declarations()...)
	if invalid != nil {
		a.t.Fatal(invalid)
	}
	if err := s.Start(a.t.Context()); err != nil {
		a.t.Fatal(err)
	}
	a.s = s
	return err
}

func (a *app) stop() error {
	ctx, cancel := context.WithTimeout(a.t.Context(), drainTimeout)
	defer cancel()
	return a.s.Shutdown(ctx)
}

// recordStates records the finished runs, or all runs.
func (a *app) recordStates(all bool) {
	var runs []scheduler.Run
	for r, err := range a.s.Runs(a.t.Context(), scheduler.RunFilter{}) {
		if err != nil {
			a.t.Fatal(err)
		}
		// The steps that are not tasks are how a release happens to store a workflow.
		if r.StepKind == "" && (all || r.State.Final()) {
			runs = append(runs, r)
		}
	}
	for _, r := range slices.Backward(runs) {
		a.recordState(r)
	}
}

func (a *app) declarations() []scheduler.Option {
	r := a.release
	h := &handlers{recorder: a.recorder, jobs: a.plan.Jobs, release: r}
	opts := []scheduler.Option{
		scheduler.WithLogger(slog.New(warningLog{a.recorder})),
		scheduler.WithDataDir(a.dir),
		scheduler.WithDiskReserve(0), // the machine's free space must not matter
		scheduler.WithConcurrency(r.Slots),
		scheduler.WithHandler(r.task(exportTask), h.single),
		scheduler.WithHandler(r.task(mailTask), h.single),
		scheduler.WithHandler(r.task(workflowTask), h.workflow),
		scheduler.WithBatch(r.task(batchTask), r.BatchSize, r.BatchWait, h.batch),
	}
	if r.Prune {
		opts = append(opts, scheduler.WithApp("app", r.Number), scheduler.WithPrune())
	}
	for name, q := range r.Queues {
		opts = append(opts, scheduler.WithQueue(name, q.settings()))
	}
	for name, t := range r.Tenants {
		opts = append(opts, scheduler.WithTenant(name, scheduler.Tenant{Weight: t.Weight, Limit: t.Limit}))
	}
	for _, sc := range r.Schedules {
		opts = append(opts, scheduler.WithSchedule(sc.ID, sc.trigger(), r.call(sc.Call, sc.Call.Job), sc.options()...))
	}
	return opts
}
