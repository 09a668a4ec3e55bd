package docs_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
)

var PollMailbox = scheduler.NewJob[string]("mailbox.poll", scheduler.Timeout(time.Minute))

var WatchMailbox = scheduler.NewJob[string]("mailbox.watch",
	scheduler.Timeout(time.Minute),
	scheduler.Retry(scheduler.Backoff{Attempts: scheduler.Unlimited, Max: time.Minute}))

// failEveryOther returns a handler that alternates between result and an error.
func failEveryOther(calls *atomic.Int64, result error) func(context.Context, string) error {
	return func(context.Context, string) error {
		if calls.Add(1)%2 == 0 {
			return errors.New("mailbox is busy")
		}
		return result
	}
}

func TestRepeat_ScheduleOutlivesErrors(t *testing.T) {
	var calls atomic.Int64
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		s.Advance(time.Hour)
		if got := calls.Load(); got < 100 {
			t.Errorf("got %d calls, want a round and its retry about every minute", got)
		}
	}, scheduler.WithEdition(2027), apitest.ProductionRetention, scheduler.WithFunc(PollMailbox, failEveryOther(&calls, nil)),
		scheduler.WithSchedule("poll support", scheduler.After(time.Minute), PollMailbox.With("support")),
	)
}

func TestLongRepeat_SnoozeNeedsUnlimitedAttempts(t *testing.T) {
	var limited, unlimited atomic.Int64
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		defaultAttempts := scheduler.Retry(scheduler.Backoff{Max: time.Minute})
		if _, err := s.EnqueueMany(t.Context(), []scheduler.Call{PollMailbox.With("a", defaultAttempts), WatchMailbox.With("b")}); err != nil {
			t.Fatal(err)
		}
		s.Advance(90 * time.Minute)
		if got := limited.Load(); got != 2*25 {
			t.Errorf("default attempts: got %d calls, want the run to end at its 25th error", got)
		}
		if got := unlimited.Load(); got < 90 {
			t.Errorf("unlimited attempts: got %d calls, want at least one per minute", got)
		}
	}, scheduler.WithEdition(2027), apitest.ProductionRetention,
		scheduler.WithFunc(PollMailbox, failEveryOther(&limited, scheduler.Snooze(time.Minute))),
		scheduler.WithFunc(WatchMailbox, failEveryOther(&unlimited, scheduler.Snooze(time.Minute))))
}
