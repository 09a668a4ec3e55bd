package runs_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// startMixed creates flushed and unflushed runs of two tasks, in several states and
// with two failure causes.
func startMixed(t *testing.T, opts ...scheduler.Option) *scheduler.Scheduler {
	t.Helper()
	charge := scheduler.NewTask[int, string]("billing.charge", scheduler.ForTenant("acme"))
	s := apitest.Start(t, append(opts, scheduler.WithHandler(apitest.Echo, apitest.Echoes), scheduler.WithHandler(charge, func(_ context.Context, n int) (string, error) {
		time.Sleep(time.Duration(n) * time.Second)
		switch {
		case n%5 == 0:
			return "", scheduler.Permanent(fmt.Errorf("order %d: card declined", n))
		case n%7 == 0:
			return "", fmt.Errorf("order %d: no answer", n)
		}
		return "", nil
	}))...)
	for round := range 3 {
		for n := range 20 {
			apitest.Enqueue(t, s, charge, n)
		}
		apitest.Enqueue(t, s, apitest.Echo, "", scheduler.In(time.Hour))
		apitest.Enqueue(t, s, apitest.Echo, "")
		if round < 2 {
			time.Sleep(50 * time.Second)
		}
	}
	return s
}

func TestLongCount_MatchesListing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for storage, opts := range map[string][]scheduler.Option{"memory": nil, "disk": {scheduler.WithDataDir(t.TempDir())}} {
			s := startMixed(t, opts...)
			synctest.Wait() // no run may finish between the queries
			for _, f := range []scheduler.RunFilter{
				{}, {Tasks: []string{"echo"}}, {States: []scheduler.RunState{scheduler.Failed}}, {Took: 5 * time.Second}, {Text: "declined"},
			} {
				for _, by := range [][]string{nil, {"task"}, {"state", "task"}, {"minute"}, {"hour", "tenant", "queue"}, {"cause"}} {
					want := make(map[string]int)
					for r, err := range s.Runs(t.Context(), f) {
						if err != nil {
							t.Fatal(err)
						}
						want[groupKey(&r, by)]++
					}
					counts, err := s.Count(t.Context(), f, by...)
					if err != nil {
						t.Fatal(err)
					}
					for _, c := range counts {
						state := ""
						if slices.Contains(by, "state") {
							state = c.State.String()
						}
						key := strings.Join([]string{c.Time.Format(time.TimeOnly), c.Task, state, c.Queue, c.Tenant, c.Cause}, "|")
						if want[key] != c.N {
							t.Errorf("%s, %+v by %v: %d runs of %q, want %d", storage, f, by, c.N, key, want[key])
						}
						delete(want, key)
					}
					if len(want) > 0 {
						t.Errorf("%s, %+v by %v: not counted: %v", storage, f, by, want)
					}
				}
			}
			if err := s.Shutdown(t.Context()); err != nil {
				t.Error(err)
			}
		}
	})
}

// groupKey returns the run's key when grouping by the given fields.
func groupKey(r *scheduler.Run, by []string) string {
	ifGrouped := func(name, value string) string {
		if slices.Contains(by, name) {
			return value
		}
		return ""
	}
	at := time.Time{}
	if slices.Contains(by, "minute") {
		at = r.ID.Time().UTC().Truncate(time.Minute)
	} else if slices.Contains(by, "hour") {
		at = r.ID.Time().UTC().Truncate(time.Hour)
	}
	return strings.Join([]string{
		at.Format(time.TimeOnly), ifGrouped("task", r.Task), ifGrouped("state", r.State.String()), ifGrouped("queue", r.Queue), ifGrouped("tenant", r.Tenant), ifGrouped("cause", r.Cause()),
	}, "|")
}

func TestCount_CausesAndDurations(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startMixed(t)
		failed := scheduler.RunFilter{States: []scheduler.RunState{scheduler.Failed}}
		counts, err := s.Count(t.Context(), failed, "cause")
		if err != nil || len(counts) != 1 || counts[0].Cause == "" {
			t.Fatalf("causes: %+v, %v, want one", counts, err)
		}
		same, err := s.Count(t.Context(), scheduler.RunFilter{Cause: counts[0].Cause})
		if err != nil || len(same) != 1 || same[0].N != counts[0].N {
			t.Errorf("runs of the cause: %+v, %v, want %d", same, err, counts[0].N)
		}
		ended, err := s.Count(t.Context(), scheduler.RunFilter{Tasks: []string{"billing.charge"}})
		if err != nil || len(ended) != 1 {
			t.Fatalf("got %+v, %v; want one group", ended, err)
		}
		if elapsed := ended[0].Took.Quantile(1); elapsed < 18*time.Second || elapsed > 20*time.Second {
			t.Errorf("maximum duration = %v, want about 19s", elapsed)
		}
		for _, err := range []error{
			apitest.ErrOf(s.Count(t.Context(), scheduler.RunFilter{}, "colour")), apitest.ErrOf(s.Count(t.Context(), scheduler.RunFilter{Cause: "x"})),
		} {
			if !errors.Is(err, scheduler.ErrInvalid) {
				t.Errorf("Count error = %v, want ErrInvalid", err)
			}
		}
	})
}

// Under heavy load Count forces a flush, which delays runs, unless it is Relaxed.
func TestCount_RelaxedSkipsFlush(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const runs = 3000
		s := apitest.Start(t, scheduler.WithDataDir(t.TempDir()), scheduler.WithHandler(apitest.Echo, apitest.Echoes))
		calls := make([]scheduler.Call, runs)
		for i := range calls {
			calls[i] = apitest.Echo.With("", scheduler.In(time.Hour))
		}
		if _, err := s.EnqueueMany(t.Context(), calls); err != nil {
			t.Fatal(err)
		}

		count := func(ctx context.Context) (n, unflushed int) {
			t.Helper()
			counts, err := s.Count(ctx, scheduler.RunFilter{})
			if err != nil {
				t.Fatal(err)
			}
			stats := apitest.Stats(t, s)
			for _, c := range counts {
				n += c.N
			}
			return n, stats.Unflushed
		}
		if n, unflushed := count(scheduler.Relaxed(t.Context())); n != 0 || unflushed < runs {
			t.Errorf("relaxed Count = %d with %d unflushed, want 0 and %d", n, unflushed, runs)
		}
		if n, unflushed := count(t.Context()); n != runs || unflushed >= runs {
			t.Errorf("Count = %d with %d unflushed, want %d and almost none", n, unflushed, runs)
		}
		time.Sleep(10 * time.Second) // wait for the periodic flush
		if n, _ := count(scheduler.Relaxed(t.Context())); n != runs {
			t.Errorf("relaxed Count after flush = %d, want %d", n, runs)
		}
	})
}
