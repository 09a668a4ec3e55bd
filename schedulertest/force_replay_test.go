package schedulertest_test

import (
	"context"
	"fmt"
	"log"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/schedulertest"
)

// errorRecorder is a testing.TB that collects errors instead of failing.
type errorRecorder struct {
	testing.TB
	text strings.Builder
}

func (*errorRecorder) Helper()             {}
func (r *errorRecorder) Error(args ...any) { fmt.Fprintln(&r.text, args...) }

func ExampleForceReplay() {
	t := new(errorRecorder) // the *testing.T of a test
	signup := scheduler.NewJob[string]("signup")
	s, err := scheduler.New(schedulertest.ForceReplay(t), scheduler.WithFunc(signup, func(ctx context.Context, _ string) error {
		fmt.Println("welcome mail sent") // bug: this should be a step
		return scheduler.Sleep(ctx, "trial", time.Millisecond)
	}))
	if err != nil {
		log.Fatal(err)
	}
	ctx := context.Background()
	if err := s.Start(ctx); err != nil {
		log.Fatal(err)
	}
	defer s.Shutdown(ctx)

	run, err := signup.Enqueue(ctx, s, "a@example.com")
	if err != nil {
		log.Fatal(err)
	}
	if _, err := run.Wait(ctx); err != nil {
		log.Fatal(err)
	}
	// Output:
	// welcome mail sent
	// welcome mail sent
}

func TestForceReplay_DetectsNondeterminism(t *testing.T) {
	for name, tc := range map[string]struct {
		stepName  func(call int64) string
		wantCalls int64
		wantError string
	}{
		"deterministic": {func(int64) string { return "pause" }, 4, ""},
		"changing name": {func(call int64) string { return fmt.Sprint("pause ", call) }, 2, `["pause 1"]`},
	} {
		t.Run(name, func(t *testing.T) {
			var calls, inlineCalls atomic.Int64
			task, errs := scheduler.NewJob[int]("workflow"), new(errorRecorder)
			handler := scheduler.WithFunc(task, func(ctx context.Context, _ int) error {
				if err := scheduler.Sleep(ctx, tc.stepName(calls.Add(1)), time.Second); err != nil {
					return err
				}
				if _, err := scheduler.WaitAny(ctx, "race", scheduler.Timer(ctx, "timer", time.Second)); err != nil {
					return err
				}
				_, err := scheduler.Step(ctx, "inline", func(ctx context.Context) (int64, error) {
					return inlineCalls.Add(1), scheduler.Sleep(ctx, "nested", time.Second)
				})
				return err
			})

			schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
				run, err := task.Enqueue(t.Context(), s, 0)
				if err == nil {
					_, err = run.Wait(t.Context())
				}
				if err != nil {
					t.Fatal(err)
				}
			}, handler, schedulertest.ForceReplay(errs))

			if calls.Load() != tc.wantCalls || inlineCalls.Load() != 1 {
				t.Errorf("%d handler calls and %d inline calls, want %d and 1", calls.Load(), inlineCalls.Load(), tc.wantCalls)
			}
			if got := errs.text.String(); (got == "") != (tc.wantError == "") || !strings.Contains(got, tc.wantError) {
				t.Errorf("reported %q, want %q", got, tc.wantError)
			}
		})
	}
}
