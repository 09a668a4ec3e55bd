package cluster_test

import (
	"context"
	"errors"
	"math"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// preferLast ranks the workers in reverse order of name.
func preferLast(_ context.Context, _ string, candidates []scheduler.RouteCandidate) (scores []float64, _ error) {
	for _, c := range candidates {
		scores = append(scores, float64(c.Worker.Node[0])-1000)
	}
	return scores, nil
}

// wantPlacement executes len(want) concurrent runs and checks their sorted workers.
func wantPlacement(t *testing.T, s *scheduler.Scheduler, want string, opts ...scheduler.RunOption) {
	t.Helper()
	futures, err := shardWork.EnqueueMany(t.Context(), s, slices.Repeat([]time.Duration{100 * time.Millisecond}, len(want)), opts...)
	if err == nil {
		_, err = scheduler.WaitAll(t.Context(), futures)
	}
	var workers []string
	for _, f := range futures {
		workers = append(workers, apitest.Get(t, s, f.ID()).Worker)
	}
	slices.Sort(workers)
	if got := strings.Join(workers, ""); got != want || err != nil {
		t.Errorf("workers = %q, %v, want %q", got, err, want)
	}
}

func wantRouterGate(t *testing.T, s *scheduler.Scheduler, want string) {
	t.Helper()
	e, err := s.Explain(t.Context(), apitest.Enqueue(t, s, shardWork, 0, scheduler.In(time.Hour)).ID())
	if !slices.ContainsFunc(e.Gates, func(g scheduler.Gate) bool { return g.Name == "router" && strings.HasSuffix(g.Reason, want) }) {
		t.Errorf("gates = %+v, %v, want a router gate with %q", e.Gates, err, want)
	}
}

func TestLongRouter_PrefersHighestScoreWithFreeSlot(t *testing.T) {
	var reported atomic.Int64
	router := func(ctx context.Context, task string, candidates []scheduler.RouteCandidate) ([]float64, error) {
		if task != shardWork.Name() {
			t.Errorf("router was called for task %q", task)
		}
		for _, c := range candidates {
			reported.Add(int64(c.Succeeded) * int64(c.MeanDuration))
		}
		return preferLast(ctx, task, candidates)
	}
	apitest.RunSimCluster(t, func(id string) []scheduler.Option {
		return append(workerOptions(id), scheduler.WithRouter(router), scheduler.WithQueue("rotating", scheduler.Queue{Routing: scheduler.RoundRobin}))
	}, func(c *apitest.SimCluster) {
		t, s := c.T, c.Nodes[c.Followers()[0]]
		time.Sleep(2 * time.Second)
		wantPlacement(t, s, "bcc")
		wantPlacement(t, s, "bb", scheduler.Requires("name", "a", "b"))
		wantPlacement(t, s, "abc", scheduler.InQueue("rotating"))
		wantPlacement(t, s, "aabbcc", scheduler.In(time.Second))
		wantRouterGate(t, s, `"c"`)

		time.Sleep(2 * time.Second)
		if got, want := time.Duration(reported.Load()), 14*100*time.Millisecond; got != want {
			t.Errorf("total reported duration = %v, want %v", got, want)
		}
	})
}

func TestLongRouter_FallsBackAndRecovers(t *testing.T) {
	type fault = func() ([]float64, error)
	var active atomic.Pointer[fault]
	router := func(ctx context.Context, task string, candidates []scheduler.RouteCandidate) ([]float64, error) {
		if f := active.Load(); f != nil {
			return (*f)()
		}
		return preferLast(ctx, task, candidates)
	}
	apitest.RunSimCluster(t, func(id string) []scheduler.Option {
		return append(workerOptions(id), scheduler.WithRouter(router))
	}, func(c *apitest.SimCluster) {
		for reason, f := range map[string]fault{
			"unavailable":   func() ([]float64, error) { return nil, errors.New("unavailable") },
			"panic: bug":    func() ([]float64, error) { panic("bug") },
			"Goexit":        func() ([]float64, error) { runtime.Goexit(); return nil, nil },
			"for 3 workers": func() ([]float64, error) { return []float64{1, 2}, nil },
			"NaN score":     func() ([]float64, error) { return []float64{1, 2, math.NaN()}, nil },
			"timed out":     func() ([]float64, error) { time.Sleep(4 * time.Second); return []float64{1, 2, 3}, nil },
		} {
			active.Store(&f)
			time.Sleep(2500 * time.Millisecond)
			wantPlacement(c.T, c.Nodes["a"], "abc")
			wantRouterGate(c.T, c.Nodes["a"], reason)

			active.Store(nil)
			time.Sleep(3 * time.Second)
			wantPlacement(c.T, c.Nodes["a"], "bcc")
		}
	})
}

func TestRouter_IsIgnoredOnFollowers(t *testing.T) {
	var extra []scheduler.Option
	apitest.RunSimCluster(t, func(id string) []scheduler.Option {
		return append(workerOptions(id), extra...)
	}, func(c *apitest.SimCluster) {
		follower := c.Followers()[0]
		c.Stop(follower)
		extra = append(extra, scheduler.WithRouter(preferLast))
		s := c.NewNode(follower, cluster.Config{Peers: c.Peers()})
		apitest.NoError(c.T, s.Start(c.T.Context()))
		time.Sleep(2 * time.Second)
		wantPlacement(c.T, s, "abc")
	})
}

func TestWithRouter_RejectsInvalidUse(t *testing.T) {
	_, err := scheduler.New(scheduler.WithRouter(nil))
	apitest.WantErr(t, "nil router", err, scheduler.ErrInvalid)
	_, err = scheduler.New(scheduler.WithRouter(preferLast), scheduler.WithRouter(preferLast))
	wantConflict(t, err)
}
