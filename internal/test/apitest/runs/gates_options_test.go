package runs_test

import (
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestQueue_RejectsInvalidSettings(t *testing.T) {
	for q, conflictsWith := range map[scheduler.Queue]string{
		{Ordered: true, KeyLimit: 2}:              "KeyLimit",
		{Ordered: true, KeyMaxActive: 2}:          "KeyMaxActive",
		{MaxActive: -1}:                           "",
		{KeyMaxActive: -1}:                        "",
		{KeyBreaker: scheduler.Breaker{Share: 2}}: "",
	} {
		_, err := scheduler.New(scheduler.WithQueue("q", q))
		apitest.WantErr(t, fmt.Sprint(q), err, scheduler.ErrInvalid)
		if conflict, ok := errors.AsType[*scheduler.OptionConflictError](err); ok != (conflictsWith != "") || ok && conflict.Other != conflictsWith {
			t.Errorf("%+v: got %v, want a conflict with %q", q, err, conflictsWith)
		}
	}
}

func TestCost_RejectsZero(t *testing.T) {
	withQueue(t, scheduler.Queue{}, func(f *gateFixture) {
		_, err := f.Enqueue(f.t.Context(), job.With("", scheduler.Cost(0)))
		apitest.WantErr(f.t, "Enqueue", err, scheduler.ErrInvalid)
	})
}

func TestGates_RequireLevel2(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, apitest.WithMaxLevel(1), scheduler.WithHandler(job, apitest.Echoes))
		for _, q := range []scheduler.Queue{ordered, {MaxActive: 1}, {KeyMaxActive: 1}, {KeyBreaker: scheduler.Breaker{Min: 1}}} {
			apitest.WantErr(t, fmt.Sprint(q), s.SetQueue(t.Context(), "q", q), scheduler.ErrFormatLevel)
		}
		costly := job.With("", scheduler.Cost(2))
		_, err := s.Enqueue(t.Context(), costly)
		apitest.WantErr(t, "Enqueue", err, scheduler.ErrFormatLevel)
		apitest.WantErr(t, "Schedule", s.Schedule(t.Context(), "s", scheduler.Every(time.Hour), costly), scheduler.ErrFormatLevel)
		apitest.Enqueue(t, s, job, "", scheduler.InQueue("co")) // the name equals the tag of Cost
	})
}
