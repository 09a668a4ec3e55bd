//go:build unix

package soak_test

import (
	"context"
	"encoding/binary"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/test/harness"
)

const (
	callTimeout = 30 * time.Second

	// maxBacklog limits a process's unfinished runs per queue, so that the load adapts
	// to the drawn limits and to the machine.
	maxBacklog = 12
)

// A load makes one process's calls: as an application and, on a node, also as
// an operator.
type load struct {
	*process
	runs    *tracker
	started time.Time

	badDeploys int // rounds of that scenario, whose goroutine owns it

	stopActions context.CancelFunc
	actions     sync.WaitGroup
	checker     sync.WaitGroup
	stopped     chan struct{} // closed once no more runs are enqueued
}

// An action is a call that the load repeats.
type action struct {
	name  string
	every time.Duration // on average
	do    func(ctx context.Context, rnd *rand.Rand) error
}

func newLoad(p *process) *load {
	return &load{
		process: p, runs: &tracker{p: p, pending: make(map[scheduler.RunID]trackedRun)},
		started: time.Now(), stopped: make(chan struct{}),
	}
}

func (l *load) start(ctx context.Context) {
	actions := []action{
		{"enqueue", 300 * time.Millisecond, l.enqueue},
		{"enqueue and cancel", 3 * time.Second, l.enqueueAndCancel},
		{"cancel", 2 * time.Second, func(ctx context.Context, rnd *rand.Rand) error { return l.client.Cancel(ctx, l.runs.pick(rnd)) }},
		{"signal", time.Second, func(ctx context.Context, rnd *rand.Rand) error { return nudge.Send(ctx, l.client, l.runs.pick(rnd), 1) }},
		{"reschedule", 2 * time.Second, l.reschedule},
		{"probe retention", time.Second, l.retentionProbe()},
	}
	if l.node != nil {
		l.configure(ctx)
		actions = append(actions, l.operatorActions()...)
	}
	if l.ID == nodeIDs[0] {
		actions = append(actions, action{"pay", time.Second, l.enqueuePayment}, action{"sync customers", 10 * time.Second, l.syncSomeCustomers})
	}

	// An action that has started completes, so that nothing stays paused.
	running, stop := context.WithCancel(ctx)
	l.stopActions = stop
	for _, a := range actions {
		rnd := rand.New(rand.NewPCG(l.rnd.Uint64(), 0))
		l.actions.Go(func() {
			for harness.Sleep(running, upTo(rnd, 2*a.every)) == nil {
				call, cancel := context.WithTimeout(ctx, callTimeout)
				l.record(a.name, a.do(call, rnd))
				cancel()
			}
		})
	}

	if l.ID == nodeIDs[0] {
		l.startScenarios(ctx, running)
		go l.resetBreakers(ctx) // also while the last runs finish, so until the process exits
	}

	l.checker.Go(func() {
		for harness.Sleep(ctx, time.Second) == nil {
			l.runs.check(ctx)
			select {
			case <-l.stopped:
				if l.runs.idle() {
					return
				}
			default:
			}
		}
	})
}

// stop ends the actions, and waits until each acknowledged run has finished or is overdue.
func (l *load) stop(ctx context.Context) {
	l.stopActions()
	l.actions.Wait()
	if l.ID == nodeIDs[0] {
		l.finishBacklogs(ctx)
	}
	if l.node != nil {
		l.record("delete schedule", insist(ctx, func(ctx context.Context) error { return l.node.DeleteSchedule(ctx, l.scheduleID()) }))
	}
	close(l.stopped)
	l.checker.Wait()
}

var (
	// rejections are the definite errors that random calls can cause.
	rejections = []error{scheduler.ErrInvalid, scheduler.ErrConflict, scheduler.ErrDuplicate, scheduler.ErrNotFound, scheduler.ErrOverloaded}

	// outages are the errors of an election, which a busy machine can cause.
	outages = []error{scheduler.ErrNoLeader, scheduler.ErrOutcomeUnknown, context.DeadlineExceeded}
)

func isAny(err error, targets []error) bool {
	return slices.ContainsFunc(targets, func(target error) bool { return errors.Is(err, target) })
}

// record counts the outcome of an action, and fails the test on an unexpected error.
func (l *load) record(name string, err error) {
	switch {
	case err == nil:
		l.count("call: " + name)
	case isAny(err, outages):
		l.count("call: " + name + " (unavailable)")
	case isAny(err, rejections):
		l.count("call: " + name + " (rejected)")
	default:
		l.fail("%s: %v", name, err)
	}
}

// insist repeats a call until its outcome is definite, even after ctx is done.
func insist(ctx context.Context, call func(context.Context) error) (err error) {
	ctx = context.WithoutCancel(ctx)
	_ = eventually(ctx, func() error { // err holds the last error
		ctx, cancel := context.WithTimeout(ctx, callTimeout)
		defer cancel()
		if err = call(ctx); isAny(err, outages) {
			return err
		}
		return nil
	})
	return err
}

func (l *load) enqueue(ctx context.Context, rnd *rand.Rand) error {
	queue, task := pick(rnd, queues...), drawTask(rnd)
	if l.runs.backlog(queue) >= maxBacklog {
		return scheduler.ErrOverloaded
	}
	calls := make([]scheduler.Call, pick(rnd, 1, 1, 1, 1, 4))
	for i := range calls {
		opts := drawRun(rnd, queue)
		if rnd.IntN(2) == 0 {
			opts = append(opts, scheduler.WithID(l.backdatedID()))
		}
		calls[i] = task.With(drawPlan(rnd), opts...)
	}
	_, err := l.submit(ctx, queue, calls)
	return err
}

// submit enqueues calls and tracks their runs.
func (l *load) submit(ctx context.Context, queue string, calls []scheduler.Call) ([]scheduler.EnqueueResult, error) {
	began := time.Now()
	results, err := l.client.EnqueueEach(ctx, calls)
	for _, r := range results {
		if r.Outcome == scheduler.EnqueueDuplicate {
			l.runs.add(r.ID, queue, time.Time{})
		} else {
			l.runs.add(r.ID, queue, began)
		}
	}
	return results, err
}

// backdatedID returns a new ID from an earlier hour, which changes every 20 seconds.
// Retention deletes the runs of one hour together, once the last of them is old enough,
// so with current IDs alone it would act once an hour.
func (l *load) backdatedID() scheduler.RunID {
	hours := 2 + time.Since(l.started)/(20*time.Second)%1000
	id := scheduler.NewRunID()
	millis := binary.BigEndian.AppendUint64(nil, uint64(l.started.Add(-hours*time.Hour).UnixMilli()))
	copy(id[:6], millis[2:])
	return id
}

// retentionProbe returns an action that enqueues a run and waits for its deletion.
func (l *load) retentionProbe() func(context.Context, *rand.Rand) error {
	var probe scheduler.RunID
	return func(ctx context.Context, _ *rand.Rand) (err error) {
		if probe.IsZero() {
			probe, err = l.client.Enqueue(ctx, job.With(plan{}, scheduler.WithID(l.backdatedID())))
		} else if _, err = l.runs.get(ctx, probe); errors.Is(err, scheduler.ErrNotFound) {
			l.count(countDeleted)
			probe, err = scheduler.RunID{}, nil
		}
		return err
	}
}

// enqueueAndCancel cancels delayed runs, each of which leaves a stale timer on the leader.
func (l *load) enqueueAndCancel(ctx context.Context, rnd *rand.Rand) error {
	const queue = "canceled"
	call := job.With(plan{}, scheduler.InQueue(queue), scheduler.In(5*time.Second), scheduler.Meta("owner", l.ID))
	if l.node == nil {
		results, err := l.submit(ctx, queue, []scheduler.Call{call})
		if err != nil {
			return err
		}
		return l.client.Cancel(ctx, results[0].ID)
	}
	if _, err := l.submit(ctx, queue, slices.Repeat([]scheduler.Call{call}, 1+rnd.IntN(30))); err != nil {
		return err
	}
	_, err := l.node.CancelMany(ctx, scheduler.RunFilter{Queues: []string{queue}, Meta: map[string]string{"owner": l.ID}})
	return err
}

func (l *load) reschedule(ctx context.Context, rnd *rand.Rand) error {
	return l.client.Reschedule(ctx, l.runs.pick(rnd), pick(rnd,
		scheduler.In(upTo(rnd, time.Second)), scheduler.Priority(scheduler.Critical), scheduler.InQueue(pick(rnd, queues...))))
}

// defineSchedule creates or replaces this node's schedule.
func (l *load) defineSchedule(ctx context.Context, rnd *rand.Rand) error {
	trigger, opts := drawSchedule(rnd)
	call := drawTask(rnd).With(drawPlan(rnd), scheduler.InQueue(pick(rnd, changingQueues...)), drawFields(rnd, runspec.Fields))
	return l.node.Schedule(ctx, l.scheduleID(), trigger, call, opts...)
}

func (l *load) scheduleID() string { return "schedule-" + l.ID }
