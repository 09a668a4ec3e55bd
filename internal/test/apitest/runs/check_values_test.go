package runs_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/typederr"
	"github.com/escapement-go/scheduler/store"
)

type (
	optionalTTL struct{ TTL *time.Duration }
	plainTTL    struct{ TTL time.Duration }
	labeledFee  struct{ Cents int }
)

func (f labeledFee) MarshalJSON() ([]byte, error) {
	return json.Marshal(map[string]any{"Cents": f.Cents, "Label": "EUR"})
}

// wantNames checks source with a scheduler that is wired with Add. want has the severity and
// name of each finding.
func wantNames(t *testing.T, source string, handlers, opts []scheduler.Option, want ...string) scheduler.CheckResult {
	t.Helper()
	s := apitest.NewScheduler(t, scheduler.WithCodec(reversingCodec{}))
	apitest.NoError(t, s.Add(handlers...))
	result, err := s.Check(t.Context(), source, opts...)

	var got []string
	for _, f := range result.Findings {
		got = append(got, fmt.Sprint(f.Severity, " ", f.Name))
	}
	fails := len(got) > 0 && result.Findings[0].Severity == scheduler.Fault
	if !slices.Equal(got, want) || fails != errors.Is(err, scheduler.ErrConflict) || !fails && err != nil {
		t.Errorf("got %v and error %v, want %q", result.Findings, err, want)
	}
	return result
}

// storeFlow returns a data directory in which scriptedTask has run for ten minutes.
func storeFlow(t *testing.T, handlers []scheduler.Option) (dir string) {
	dir = t.TempDir()
	deploy(t, dir, func(s *scheduler.Scheduler) {
		apitest.Enqueue(t, s, scriptedTask, 0)
		time.Sleep(10 * time.Minute)
	}, append(handlers, scheduler.WithCodec(reversingCodec{}))...)
	return dir
}

var replaying = build(scheduler.WithWorkflowCheck())

// quoting returns a workflow that gets value from a step, and reads it before or after a long sleep.
func quoting[T any](value T, readsFirst bool) []scheduler.Option {
	quote := scheduler.NewTask[int, T]("quote")
	return build(
		scheduler.WithHandler(quote, func(context.Context, int) (T, error) { return value, nil }),
		scheduler.WithFunc(scriptedTask, func(ctx context.Context, _ int) error {
			if step := quote.Step(ctx, "ask", 0); readsFirst {
				_, _ = step.Wait(ctx)
			}
			return scheduler.Sleep(ctx, "rest", 24*time.Hour)
		}))
}

func TestLongCheck_ComparesAllResults(t *testing.T) {
	for _, read := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			dir := storeFlow(t, quoting(feeV1{Cents: 1}, read))
			wantNames(t, dir, quoting(feeTagged{}, read), replaying)
			wantNames(t, dir, quoting(feeRenamed{}, read), nil, "fault result-fields:flow:quote:Cents")
			wantNames(t, dir, quoting(feeRenamed{}, read), replaying, "fault result-fields:flow:quote:Cents")
			wantNames(t, dir, quoting(feeRetyped{}, read), replaying, "fault result-type:flow:quote")

			dir = storeFlow(t, quoting([]optionalTTL{{}}, read))
			wantNames(t, dir, quoting([]optionalTTL{}, read), replaying)
			wantNames(t, dir, quoting([]plainTTL{}, read), replaying, "fault result-null:flow:quote:TTL")

			derived := quoting(labeledFee{1}, read)
			wantNames(t, storeFlow(t, derived), derived, replaying)
		})
	}
	synctest.Test(t, func(t *testing.T) {
		neverReadable := quoting(struct{ Month fmt.Stringer }{time.May}, false)
		wantNames(t, storeFlow(t, neverReadable), neverReadable, replaying, "warning result-type:flow:quote")
	})
}

// declining returns a workflow that matches the typed error of a step.
func declining[T any](payload T, inline bool) []scheduler.Option {
	declined := scheduler.NewError[T]("check.declined")
	decline := func(context.Context, int) error { return scheduler.Permanent(declined.With(payload)) }
	return build(scheduler.WithFunc(refundTask, decline), scheduler.WithFunc(scriptedTask, func(ctx context.Context, _ int) (err error) {
		if inline {
			_, err = scheduler.Step(ctx, "refund", func(ctx context.Context) (int, error) { return 0, decline(ctx, 0) })
		} else {
			_, err = refundTask.Step(ctx, "refund", 0).Wait(ctx)
		}
		declined.Match(err)
		return scheduler.Sleep(ctx, "rest", 24*time.Hour)
	}))
}

func TestLongCheck_ComparesTypedErrors(t *testing.T) {
	for _, inline := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			dir := storeFlow(t, declining(feeV1{Cents: 1}, inline))
			wantNames(t, dir, declining(feeRenamed{}, inline), replaying, "fault error-fields:flow:check.declined:Cents")
			wantNames(t, dir, declining(feeRetyped{}, inline), replaying, "fault error-type:flow:check.declined")
			wantNames(t, dir, declining(feeV1{}, inline), replaying)
		})
	}

	// The old type must not be declared in this process, and the workflow never reads the error.
	synctest.Test(t, func(t *testing.T) {
		old := typederr.Attach(errors.New("late"), typederr.Set{"check.late": []byte(`{"Cents":1}`)})
		handlers := build(scheduler.WithFunc(refundTask, func(context.Context, int) error { return scheduler.Permanent(old) }),
			scheduler.WithFunc(scriptedTask, func(ctx context.Context, _ int) error {
				refundTask.Step(ctx, "refund", 0)
				return scheduler.Sleep(ctx, "rest", 24*time.Hour)
			}))
		scheduler.NewError[feeRenamed]("check.late")
		wantNames(t, storeFlow(t, handlers), handlers, nil, "fault error-fields:flow:check.late:Cents")
	})
}

func TestLongCheck_FindsNullInFormerPointer(t *testing.T) {
	optional, plain := handles[optionalTTL]("fee"), handles[plainTTL]("fee")
	for name, tc := range map[string]struct {
		deployed []scheduler.Option
		want     []string
	}{
		"was a pointer": {build(optional), []string{"fault input-null:fee:TTL"}},
		"never was one": {build(plain), nil},
		"not recorded":  {build(optional, apitest.WithMaxLevel(store.Level7)), []string{"warning input-null:fee:TTL"}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				dir := t.TempDir()
				deploy(t, dir, func(s *scheduler.Scheduler) {
					apitest.Enqueue(t, s, rawFee, json.RawMessage(`{"ttl": null}`), scheduler.In(time.Hour))
				}, tc.deployed...)
				wantNames(t, dir, build(optional), nil)
				wantNames(t, dir, build(plain), nil, tc.want...)
			})
		})
	}
}

// copying returns a workflow that ranges over a map, and waits for a step of each prefix in turn.
func copying(entries int, prefixes ...string) []scheduler.Option {
	tables := make(map[int]bool)
	for i := range entries {
		tables[i] = true
	}
	return build(handles[int]("refund"), scheduler.WithFunc(scriptedTask, func(ctx context.Context, _ int) error {
		for table := range tables {
			for _, prefix := range prefixes {
				if _, err := refundTask.Step(ctx, fmt.Sprint(prefix, table), table, scheduler.In(6*time.Minute)).Wait(ctx); err != nil {
					return err
				}
			}
		}
		return nil
	}))
}

func TestLongCheck_TellsMapOrderFromChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		wantNames(t, storeFlow(t, copying(40, "copy ")), copying(40, "copy "), replaying)

		dir := storeFlow(t, copying(3, "copy ", "verify "))
		for range 5 {
			wantNames(t, dir, copying(3, "copy ", "verify "), replaying)
		}
		wantNames(t, dir, copying(3, "clone ", "verify "), replaying, "fault new-step:flow:clone 0")
	})
}

func TestLongCheck_OnlyWarnsOfRaceForLock(t *testing.T) {
	racing := func(winner, loser string) []scheduler.Option {
		return build(scheduler.WithFunc(scriptedTask, func(ctx context.Context, _ int) error {
			var wg sync.WaitGroup
			unlocked := make(chan bool)
			wg.Go(func() { _ = scheduler.Sleep(ctx, winner, time.Hour); close(unlocked) })
			wg.Go(func() { <-unlocked; _ = scheduler.Sleep(ctx, loser, time.Hour) })
			wg.Wait()
			return ctx.Err()
		}))
	}
	synctest.Test(t, func(t *testing.T) {
		dir, copied := t.TempDir(), ""
		deploy(t, dir, func(s *scheduler.Scheduler) {
			run := apitest.Enqueue(t, s, scriptedTask, 0)
			time.Sleep(time.Minute)
			copied = apitest.CrashCopy(t, dir)
			apitest.NoError(t, s.Cancel(t.Context(), run.ID()))
		}, racing("a", "b")...)
		wantNames(t, copied, racing("b", "a"), replaying, "warning new-step:flow:b")
	})
}

func TestLongCheck_AcceptsFindingsAndCountsItems(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		failing := scheduler.WithFunc(refundTask, func(ctx context.Context, n int) error {
			if n == 0 {
				return scheduler.Permanent(errors.New("down"))
			}
			return errors.Join(scheduler.Current(ctx).Checkpoint(n), scheduler.Snooze(time.Hour))
		})
		deploy(t, dir, func(s *scheduler.Scheduler) {
			apitest.Enqueue(t, s, rawFee, json.RawMessage(`{"TTL": null, "Note": "x"}`), scheduler.In(time.Hour))
			for _, task := range []string{"flow", "refund", "foreign"} {
				apitest.Enqueue(t, s, scheduler.NewJob[int](task), 0)
			}
			apitest.Enqueue(t, s, refundTask, 1)
			time.Sleep(time.Minute)
		}, append(quoting(1, true), failing, scheduler.WithTasks("foreign"), handles[struct{ TTL, Note *string }]("fee"))...)

		next, accept := append(quoting(1, true), failing, handles[plainTTL]("fee"), scheduler.WithTasks("foreign")), scheduler.WithAcceptedFindings
		const dropped, null = "input-fields:fee:Note", "input-null:fee:TTL"
		wantNames(t, dir, next, build(accept(dropped)), "fault "+null, "note "+dropped)
		wantNames(t, dir, next, build(accept("input-fields:fee")), "fault "+dropped, "fault "+null, "warning ")
		result := wantNames(t, dir, next, build(accept(dropped), accept("input-null:*")), "note "+dropped, "note "+null)

		apitest.WantEqual(t, "examined", result.Examined, map[string]int{"runs": 3, "results": 1})
		apitest.WantEqual(t, "skipped", result.Skipped, map[string]int{"runs": 1, "workflows": 1, "checkpoints": 1, "failed_runs": 1})
		apitest.WantErr(t, "an empty name", apitest.ErrOf(scheduler.Check(t.Context(), dir, accept(""))), scheduler.ErrInvalid)
	})
}
