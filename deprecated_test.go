package scheduler_test

import (
	"context"
	"encoding/json"
	"errors"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/schedulertest"
)

// Declarations from programs written against a39920b must still compile.
var (
	_ scheduler.DSTPolicy      = scheduler.DSTSkip
	_ *cron.SyntaxError        = new(scheduler.SyntaxError)
	_ scheduler.ScheduleOption = scheduler.Canary(scheduler.Trial{Share: 0.1}) //nolint:unconvert // the old call syntax

	_ func(string, scheduler.TriggerFunc) scheduler.Option = scheduler.WithTrigger
	_ func(string, scheduler.QueueOption) scheduler.Option = scheduler.WithQueue
	_ func(scheduler.LogKind) scheduler.Option             = scheduler.WithLog

	_ interface {
		Lint(context.Context, ...scheduler.Declaration) ([]scheduler.ScheduleFinding, error)
		ExplainTick(context.Context, string, time.Time) (scheduler.TickExplanation, error)
	} = (*scheduler.Scheduler)(nil)
)

var (
	legacyTask  = scheduler.NewTask[string, string]("legacy")
	legacyEpoch = time.Date(2030, 1, 1, 0, 30, 0, 0, time.UTC)
)

// legacyHandler registers a handler that takes one second.
func legacyHandler() scheduler.Option {
	return scheduler.WithHandler(legacyTask, func(_ context.Context, in string) (string, error) {
		time.Sleep(time.Second)
		return in, nil
	})
}

func legacySchedule(opts ...scheduler.ScheduleOption) scheduler.Declaration {
	return scheduler.WithSchedule("hourly", scheduler.Cron("0 * * * *"), legacyTask.With(""), opts...)
}

func enqueueLegacy(t *testing.T, c scheduler.Client, input string, opts ...scheduler.RunOption) scheduler.Future[string] {
	t.Helper()
	f, err := legacyTask.Enqueue(t.Context(), c, input, opts...)
	if err != nil {
		t.Fatal(err)
	}
	return f
}

func TestDeprecated_StartAtAndEndAtCombine(t *testing.T) {
	first := legacyEpoch.Add(90 * time.Minute)
	start, end := scheduler.StartAt(first), scheduler.EndAt(first.Add(2*time.Hour))
	for _, opts := range [][]scheduler.ScheduleOption{{start, end}, {end, start}} {
		schedulertest.RunAt(t, legacyEpoch, func(t *testing.T, s *schedulertest.Scheduler) {
			var loads []scheduler.Load
			loads, err := s.Forecast(t.Context(), legacyEpoch, legacyEpoch.Add(6*time.Hour))
			if err != nil || len(loads) != 2 || !loads[0].Minute.Equal(first) || loads[0].Ticks != 1 {
				t.Errorf("Forecast = %+v, %v; want two single ticks from %v", loads, err, first)
			}
			s.Advance(6 * time.Hour)
			s.WantRuns(t, "legacy", 2)
		}, legacyHandler(), legacySchedule(opts...))
	}
}

func TestDeprecated_MisfireSetsCatchUpPolicy(t *testing.T) {
	schedulertest.RunAt(t, legacyEpoch, func(t *testing.T, s *schedulertest.Scheduler) {
		s.Outage(3 * time.Hour)
		s.Advance(10 * time.Minute)
		s.WantRuns(t, "legacy", 3)
	}, legacyHandler(), scheduler.WithDataDir(t.TempDir()), legacySchedule(scheduler.Misfire(scheduler.CatchUp{Policy: scheduler.CatchUpAll})))
}

func TestDeprecated_TriggerReturnsOverlapError(t *testing.T) {
	schedulertest.RunAt(t, legacyEpoch, func(t *testing.T, s *schedulertest.Scheduler) {
		first, err := s.Trigger(t.Context(), "hourly")
		if err != nil {
			t.Fatal(err)
		}
		_, err = s.Trigger(t.Context(), "hourly")
		overlap, ok := errors.AsType[*scheduler.OverlapError](err)
		if !ok || overlap.Run != first || overlap.Error() == "" || !errors.Is(overlap, scheduler.ErrConflict) {
			t.Errorf("got %v, want an OverlapError for run %v", err, first)
		}
		if !errors.As(err, new(*scheduler.UniqueError)) {
			t.Errorf("got %v, want it to remain a UniqueError", err)
		}

		enqueueLegacy(t, s, "", scheduler.Unique("key"))
		_, err = legacyTask.Enqueue(t.Context(), s, "", scheduler.Unique("key"))
		if !errors.Is(err, scheduler.ErrConflict) || errors.As(err, &overlap) {
			t.Errorf("duplicate key: got %v, want a conflict other than OverlapError", err)
		}
		s.Advance(time.Minute)
	}, legacyHandler(), legacySchedule(scheduler.Overlap(scheduler.OverlapSkip)))
}

func TestDeprecated_ExplanationNamesClosedGate(t *testing.T) {
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		running := enqueueLegacy(t, s, "", scheduler.InQueue("serial"))
		limited := enqueueLegacy(t, s, "", scheduler.InQueue("serial"))
		delayed := enqueueLegacy(t, s, "", scheduler.In(time.Hour))
		s.Advance(100 * time.Millisecond)

		for gate, id := range map[string]scheduler.RunID{"": running.ID(), "queue_limit": limited.ID(), "due": delayed.ID()} {
			e, err := s.Explain(t.Context(), id)
			var until time.Time
			if gate == "due" {
				until = e.Run.Due
			}
			if err != nil || e.Gate != gate || !e.Until.Equal(until) {
				t.Errorf("Explain = %q until %v, %v; want %q until %v", e.Gate, e.Until, err, gate, until)
			}
		}
		s.Advance(time.Minute)
	}, legacyHandler(), scheduler.WithQueue("serial", scheduler.QueueLimit(1)), scheduler.WithQueue("wide", scheduler.QueueLimit(math.MaxUint32)))
}

func TestDeprecated_TooLargeErrorReportsSizes(t *testing.T) {
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		call := legacyTask.With(strings.Repeat("x", scheduler.DefaultMaxPayload-len(`""`)))
		_, err := s.EnqueueMany(t.Context(), slices.Repeat([]scheduler.Call{call}, 20))
		large, ok := errors.AsType[*scheduler.TooLargeError](err)
		if !ok || large.Bytes <= large.Limit || !errors.Is(err, scheduler.ErrPayloadTooLarge) {
			t.Errorf("got %v, want a TooLargeError", err)
		}
	}, legacyHandler())
}

func TestDeprecated_SavedReturnsPreviousCheckpoint(t *testing.T) {
	var last json.RawMessage
	handler := func(ctx context.Context, _ string) (string, error) {
		x := scheduler.Current(ctx)
		last = x.Saved()
		return "", errors.Join(errors.New("retry"), x.Checkpoint(x.Attempt()))
	}
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		_, err := enqueueLegacy(t, s, "", scheduler.Retry(scheduler.Backoff{Max: time.Second})).Wait(t.Context())
		failed, ok := errors.AsType[*scheduler.RunError](err)
		if !ok || failed.Attempt != scheduler.DefaultAttempts || string(last) != "24" {
			t.Errorf("got %v with checkpoint %s, want attempt 25 with checkpoint 24", err, last)
		}
	}, scheduler.WithHandler(legacyTask, handler))
}

func TestDeprecated_YieldReleasesSlot(t *testing.T) {
	handler := func(ctx context.Context, in string) (string, error) {
		if in != "yield" {
			return "", nil
		}
		resume := scheduler.Current(ctx).Yield()
		time.Sleep(time.Minute)
		return "", resume(ctx)
	}
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		first := enqueueLegacy(t, s, "yield")
		second := enqueueLegacy(t, s, "", scheduler.In(time.Second))
		s.Advance(2 * time.Second)
		if run, err := s.Get(t.Context(), second.ID()); err != nil || run.State != scheduler.Succeeded {
			t.Errorf("second run is %v, %v; want it to use the yielded slot", run.State, err)
		}
		if _, err := first.Wait(t.Context()); err != nil {
			t.Error(err)
		}
	}, scheduler.WithHandler(legacyTask, handler), scheduler.WithConcurrency(1))
}

func TestDeprecated_LogSegmentsSelectsDefaultLog(t *testing.T) {
	for _, opts := range [][]scheduler.Option{nil, {scheduler.WithDataDir(t.TempDir())}} {
		s, err := scheduler.New(append(opts, legacyHandler(), scheduler.WithLog(scheduler.LogSegments))...)
		if err != nil {
			t.Fatal(err)
		}
		if err := s.Start(t.Context()); err != nil {
			t.Fatal(err)
		}
		enqueueLegacy(t, s, "", scheduler.In(time.Hour))
		if err := s.Shutdown(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
}

func TestDeprecated_RunIDValid(t *testing.T) {
	for id, want := range map[scheduler.RunID]bool{scheduler.NewRunID(): true, {}: false, {1}: false} {
		if got := id.Valid(); got != want {
			t.Errorf("%v: Valid = %v, want %v", id, got, want)
		}
	}
}
