package node

import (
	"context"
	"fmt"
	"log/slog"
	"runtime/debug"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/internal/timeskip"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// An alertQueue delivers the application's failure, recovery and missed-tick
// callbacks on one goroutine. Alerts are added while a log entry is being applied,
// so adding never blocks; a full queue drops them.
type alertQueue struct {
	failed    func(ctx context.Context, r *store.Run, wall, elapsed int64) // optional
	recovered func(ctx context.Context, r *store.Run, wall, elapsed int64) // optional
	missed    func(ctx context.Context, sc *store.Schedule, t *store.Tick) // optional
	runs      *RunService
	log       *slog.Logger
	testClock *timeskip.Clock // nil outside of schedulertest.RealIO
	pending   chan queuedAlert
	dropped   atomic.Int64 // alerts lost to a full queue

	cancel  context.CancelCauseFunc // cancels the callbacks; nil before start
	closing chan struct{}           // closed to make run return once the queue is empty
	done    chan struct{}           // closed when run returns
}

// An alertCallback is a queued call to one of the application's alert hooks.
type alertCallback struct {
	option  string    // the option that registered it
	subject slog.Attr // the run or schedule
	call    func(ctx context.Context)
}

type queuedAlert struct {
	alertCallback
	releaseClock func()
}

const (
	maxAlerts  = 1000
	alertGrace = time.Second // for a callback to return after cancellation
)

func newAlertQueue(cfg *Config, runs *RunService, log *slog.Logger) *alertQueue {
	if cfg.Failed == nil && cfg.Recovered == nil && cfg.Missed == nil {
		return nil
	}
	return &alertQueue{
		failed: cfg.Failed, recovered: cfg.Recovered, missed: cfg.Missed, runs: runs, log: log, testClock: timeskip.Of(cfg.Clock),
		pending: make(chan queuedAlert, maxAlerts), closing: make(chan struct{}), done: make(chan struct{}),
	}
}

// addForRun queues an alert if run r failed permanently. It also queues one if r
// succeeded and r's schedule had been failing until then.
func (a *alertQueue) addForRun(r *store.Run, wall, elapsed int64) {
	if a == nil {
		return
	}
	if r.State == store.Failed && a.failed != nil {
		a.add(alertCallback{"WithOnFailed", slog.Any(keyRun, r.ID), func(ctx context.Context) { a.failed(ctx, a.withInput(r), wall, elapsed) }})
	}
	if r.State == store.Succeeded && a.recovered != nil && r.More != nil && r.More.Failing > 0 {
		a.add(alertCallback{"WithOnRecovered", slog.Any(keyRun, r.ID), func(ctx context.Context) { a.recovered(ctx, a.withInput(r), wall, elapsed) }})
	}
}

// withInput returns a copy of r with its input loaded. An alert is still delivered
// if that fails, so the error is only logged.
func (a *alertQueue) withInput(r *store.Run) *store.Run {
	n := *r
	if loaded, err := a.runs.Load(r); err == nil {
		n.Input = loaded.Input
	} else {
		a.log.Error("cannot load the run's input for an alert callback", keyRun, r.ID, keyError, err)
		n.Input = nil
	}
	return &n
}

func (a *alertQueue) addForTick(sc *store.Schedule, t *store.Tick) {
	if a == nil || a.missed == nil || !t.Lapsed() {
		return
	}
	a.add(alertCallback{"WithOnMissed", slog.String(keySchedule, sc.ID), func(ctx context.Context) { a.missed(ctx, sc, t) }})
}

func (a *alertQueue) add(alert alertCallback) {
	releaseClock := a.testClock.Hold(alert.option)
	select {
	case a.pending <- queuedAlert{alert, releaseClock}:
	default:
		releaseClock()
		if a.dropped.Add(1) == 1 {
			a.log.Warn("alert queue is full; dropping alerts", keyOption, alert.option)
		}
	}
}

// start begins delivery, including of alerts queued earlier.
func (a *alertQueue) start(ctx context.Context) {
	ctx, a.cancel = context.WithCancelCause(context.WithoutCancel(ctx))
	go a.run(ctx) // stopped by close
}

func (a *alertQueue) run(ctx context.Context) {
	done := false
	defer func() {
		if done {
			close(a.done)
			return
		}
		a.log.Error("alert callback called runtime.Goexit")
		go a.run(ctx) // deliver the remaining alerts
	}()
	a.deliver(ctx)
	done = true
}

func (a *alertQueue) deliver(ctx context.Context) {
	for ctx.Err() == nil {
		if len(a.pending) == 0 { // any overflow has ended
			if n := a.dropped.Swap(0); n > 0 {
				a.log.Warn("alerts dropped because a callback was too slow", keyDropped, n)
			}
		}
		select {
		case alert := <-a.pending:
			a.call(ctx, alert)
		case <-a.closing:
			if len(a.pending) == 0 {
				return
			}
		}
	}
}

func (a *alertQueue) call(ctx context.Context, alert queuedAlert) {
	ctx, endWork := a.testClock.Work(ctx, alert.option)
	defer endWork()
	alert.releaseClock()

	defer func() {
		if v := recover(); v != nil {
			a.log.With(alert.subject).Error("alert callback panicked",
				keyOption, alert.option, keyError, fmt.Sprint(v), keyStack, string(debug.Stack()))
		}
	}()
	alert.call(ctx)
}

// close waits until all alerts are delivered, or until shortly after ctx is done.
func (a *alertQueue) close(ctx context.Context) error {
	if a == nil || a.cancel == nil {
		return nil
	}
	defer a.cancel(nil)
	close(a.closing)
	select {
	case <-a.done:
		return nil
	case <-ctx.Done():
	}

	// Give the current callback time to react to cancellation.
	a.cancel(worker.ErrShutdown)
	if !chansync.Wait(a.done, alertGrace) {
		a.log.Warn("alert callback is still running after it was canceled; shutting down without waiting for it")
	}
	if n := int64(len(a.pending)) + a.dropped.Load(); n > 0 {
		a.log.Warn("alerts dropped at shutdown", keyDropped, n)
	}
	return nil
}
