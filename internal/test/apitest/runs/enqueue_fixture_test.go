package runs_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
)

// save takes a minute, and then fails if its input starts with "bad".
var save = scheduler.NewJob[string]("save", apitest.ExactBackoff(time.Hour, 3))

// A fixture is a scheduler on virtual time that records the starts of save.
type fixture struct {
	*schedulertest.Scheduler
	t      *testing.T
	starts apitest.LineRecorder
}

func run(t *testing.T, test func(f *fixture), opts ...scheduler.Option) {
	f := new(fixture)
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		f.t, f.Scheduler = t, s
		test(f)
	}, append(opts, apitest.Quiet, apitest.TinyRunCache, scheduler.WithFunc(save, f.handle))...)
}

func (f *fixture) handle(ctx context.Context, in string) error {
	f.starts.Add("%s at %v", in, time.Since(apitest.Epoch).Round(10*time.Millisecond))
	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-time.After(time.Minute):
	}
	if strings.HasPrefix(in, "bad") {
		return errors.New("bad input")
	}
	return nil
}

func (f *fixture) must(err error) {
	f.t.Helper()
	apitest.NoError(f.t, err)
}

func (f *fixture) enqueue(in string, opts ...scheduler.RunOption) scheduler.RunID {
	f.t.Helper()
	return apitest.Enqueue(f.t, f.Scheduler.Scheduler, save, in, opts...).ID()
}

func (f *fixture) get(id scheduler.RunID) scheduler.Run {
	f.t.Helper()
	return apitest.Get(f.t, f.Scheduler.Scheduler, id)
}

// wantStarts lets ten minutes pass, and checks the starts since the last check.
func (f *fixture) wantStarts(want ...string) {
	f.t.Helper()
	f.Advance(10 * time.Minute)
	apitest.WantLines(f.t, "starts", f.starts.Take(), want...)
}

// wantExplained checks a run's first closed gate and a part of its reason.
func (f *fixture) wantExplained(id scheduler.RunID, gate, reason string) {
	f.t.Helper()
	e, err := f.Explain(f.t.Context(), id)
	if got := apitest.ClosedGate(e).Name; err != nil || got != gate || !strings.Contains(e.Reason, reason) {
		f.t.Errorf("Explain = gate %q, reason %q, %v, want %q, %q", got, e.Reason, err, gate, reason)
	}
}
