package records_test

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/records"
	"github.com/escapement-go/scheduler/schedulertest"
)

func TestSpace_SurvivesRestart(t *testing.T) {
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		version, err := records.Open[string](s.Scheduler, "notes").Put(t.Context(), "a", "text", 0)
		if err != nil {
			t.Fatal(err)
		}
		s.Outage(time.Hour)

		notes := records.Open[string](s.Scheduler, "notes")
		if r, err := notes.Get(t.Context(), "a"); err != nil || r.Value != "text" || r.Version != version {
			t.Errorf("after a restart: %+v, %v", r, err)
		}
		if _, err := records.Open[string](s.Scheduler, "other").Get(t.Context(), "a"); !errors.Is(err, scheduler.ErrNotFound) {
			t.Errorf("another space: %v, want ErrNotFound", err)
		}
		if err := notes.Delete(t.Context(), "a", version); err != nil {
			t.Error(err)
		}
		if _, err := notes.Get(t.Context(), "a"); !errors.Is(err, scheduler.ErrNotFound) {
			t.Errorf("after it was deleted: %v, want ErrNotFound", err)
		}
	}, scheduler.WithDataDir(t.TempDir()))
}

func TestSpace_RejectsInvalidInput(t *testing.T) {
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		notes := records.Open[any](s.Scheduler, "notes")
		for name, put := range map[string]struct {
			key   string
			value any
			want  error
		}{
			"no key":    {"", "text", scheduler.ErrInvalid},
			"not JSON":  {"a", make(chan int), scheduler.ErrInvalid},
			"too large": {"a", make([]byte, 100<<10), scheduler.ErrConflict},
		} {
			if _, err := notes.Put(t.Context(), put.key, put.value, 0); !errors.Is(err, put.want) {
				t.Errorf("%s: %v, want %v", name, err, put.want)
			}
		}
	})
}

func TestSpace_ClosedBeforeStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, err := scheduler.New()
		if err != nil {
			t.Fatal(err)
		}
		if _, err := records.Open[int](s, "n").Get(t.Context(), "a"); !errors.Is(err, scheduler.ErrClosed) {
			t.Errorf("got %v, want ErrClosed", err)
		}
	})
}
