//go:build !legacy

package workflows_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler"
)

var (
	brokenOp = scheduler.NewError[int]("faulty operation")
	report   = scheduler.NewSignal[string]("report")

	// heartbeat is longer than any effect, and shorter than many waits for steps.
	heartbeat = scheduler.HeartbeatTimeout(100 * time.Second)
)

// usesLevel3 reports whether the program may use typed errors and the replay helpers.
func (x *execution) usesLevel3() bool { return x.has(level2) }

func (x *execution) level3Options() []scheduler.StepOption {
	if x.usesLevel3() {
		return []scheduler.StepOption{heartbeat}
	}
	return nil
}

func (x *execution) brokenError(o *op) error {
	if x.usesLevel3() {
		return fmt.Errorf("%w: %w", brokenOp.With(o.id), errBroken)
	}
	return errBroken
}

// checkTypedError checks that the error of statement o identifies the broken statement.
func (x *execution) checkTypedError(o *op, err error) {
	if err == nil || !strings.Contains(err.Error(), brokenOp.Name()) || o.kind == opChild && x.cancelAfter+x.timeout > 0 {
		return // the message of an interrupted child may quote its cleanup
	}
	if id, ok := brokenOp.Match(err); !ok || !x.ops[id].broken || o.kind != opChild && id != o.id {
		x.emit(fmt.Sprintf("%s has the typed error %d, %t: %v", o.name(), id, ok, err))
	}
}

// A logCounter counts how often it is written to a run's log.
type logCounter struct{ atomic.Int32 }

func (c *logCounter) LogValue() slog.Value { return slog.IntValue(int(c.Add(1))) }

// logStatement checks that a workflow logs reaching o, and only a fault repeats that.
func (x *execution) logStatement(ctx context.Context, o *op) {
	if !x.usesLevel3() {
		return
	}
	run := scheduler.Current(ctx).Run()
	stored, _ := x.results.LoadOrStore("log "+run.ID.String()+o.name(), new(logCounter))
	counter := stored.(*logCounter)
	before := counter.Load()
	scheduler.WorkflowLogger(ctx).Info(o.name(), "count", counter)

	faultless := len(run.Attempts) == 0 && !x.repaired.Load() && ctx.Err() == nil
	if n := counter.Load(); n == 0 || faultless && before > 0 && n > before {
		x.emit(fmt.Sprintf("%s was logged %d times", o.name(), n))
	}
}

// reportTime records the time and signals it to an idle run, which must get it once.
func (x *execution) reportTime(ctx context.Context, o *op) error {
	if !x.usesLevel3() || o.variant != 0 {
		return nil
	}
	attempt := scheduler.Current(ctx)
	now, err := scheduler.Now(ctx, "time of "+o.name())
	if err != nil {
		return err
	}
	if first, _ := x.results.LoadOrStore(attempt.ID().String()+o.name(), now); first != now {
		x.emit(o.name() + " changed its time")
	}

	stored, _ := x.results.LoadOrStore("recipient", scheduler.NewRunID())
	to, lasting := stored.(scheduler.RunID), context.WithoutCancel(ctx)
	_, err = effectTask.Enqueue(lasting, attempt.Client(), ref{}, scheduler.WithID(to), scheduler.In(1000*time.Hour))
	if err != nil && !errors.Is(err, scheduler.ErrConflict) {
		return err
	}
	value := attempt.IdempotencyKey().String() + o.name()
	if err := report.Step(ctx, "report of "+o.name(), to, value); err != nil {
		return err
	}

	recipient, err := attempt.Client().Get(lasting, to)
	received := 0
	for _, signal := range recipient.UnreadSignals {
		if string(signal.Value) == strconv.Quote(value) {
			received++
		}
	}
	if err == nil && received != 1 {
		x.emit(fmt.Sprintf("%s was reported %d times", o.name(), received))
	}
	return err
}
