package ai_test

import (
	"context"
	"fmt"
	"log"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/ai"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/thorough"
)

func ExampleFastestRouter() {
	s, err := scheduler.New(scheduler.WithEdition(2027), scheduler.WithoutDataDir(), scheduler.WithRouter(ai.FastestRouter()))
	if err != nil {
		log.Fatal(err)
	}
	defer s.Shutdown(context.Background())
	fmt.Println(s.Start(context.Background()))
	// Output: <nil>
}

func TestFastestRouter_RanksAndRemeasuresWorkers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		type stats struct{ succeeded, failed, ms int }
		router := ai.FastestRouter()
		for _, round := range []struct {
			name    string
			after   time.Duration
			workers [3]stats
			want    []float64
		}{
			{"unmeasured goes first", 0, [3]stats{{5, 0, 100}, {5, 0, 120}}, []float64{0, 0, 1}},
			{"slow goes last", 0, [3]stats{2: {1, 0, 500}}, []float64{0, 0, -3}},
			{"idle time expires nothing", time.Hour, [3]stats{}, []float64{0, 0, -3}},
			{"unused is measured again", 0, [3]stats{{30, 0, 100}, {30, 0, 100}}, []float64{0, 0, 1}},
			{"failures count as cost", 0, [3]stats{1: {10, 90, 50}, 2: {0, 5, 0}}, []float64{0, -3, math.Inf(-1)}},
			{"recovered", 0, [3]stats{1: {30, 0, 100}, 2: {30, 0, 100}}, []float64{0, 0, 0}},
		} {
			time.Sleep(round.after)
			var candidates []scheduler.RouteCandidate
			for i, w := range round.workers {
				candidates = append(candidates, scheduler.RouteCandidate{
					Worker: scheduler.Worker{Node: fmt.Sprint(i)}, Succeeded: w.succeeded, Failed: w.failed, MeanDuration: time.Duration(w.ms) * time.Millisecond,
				})
			}
			if got, err := router(t.Context(), "render", candidates); err != nil || !slices.Equal(got, round.want) {
				t.Errorf("%s: scores = %v, %v, want %v", round.name, got, err, round.want)
			}
		}
	})
}

// This is the routing benchmark. It uses virtual time, so its results do not depend
// on the machine. Least-loaded routing breaks ties by worker age, so each of the
// three workers is the slow one for one task.
func TestFastestRouter_LowersMeanCompletionTime(t *testing.T) {
	runs, rates := 60, []float64{10}
	if thorough.Whole() {
		runs, rates = 3000, []float64{5, 30, 70}
	}
	for _, rate := range rates {
		plain, fastest := meanCompletion(t, false, runs, rate), meanCompletion(t, true, runs, rate)
		t.Logf("%v runs/s: least loaded %v, fastest %v", rate, plain, fastest)
		if fastest >= plain {
			t.Errorf("%v runs/s: mean completion time did not improve", rate)
		}
	}
}

// meanCompletion returns the mean time from enqueue to finish with Poisson arrivals
// on three workers of four slots. A run takes 100 ms, or 500 ms on the slow worker,
// so the capacity is 88 runs per second.
func meanCompletion(t *testing.T, routed bool, runs int, perSecond float64) time.Duration {
	t.Helper()
	var tasks []scheduler.Task[int, scheduler.None]
	for _, slowWorker := range []string{"a", "b", "c"} {
		tasks = append(tasks, scheduler.NewJob[int](slowWorker))
	}
	options := func(id string) []scheduler.Option {
		opts := []scheduler.Option{scheduler.WithConcurrency(4)}
		if routed {
			opts = append(opts, scheduler.WithRouter(ai.FastestRouter()))
		}
		for _, task := range tasks {
			d := 100 * time.Millisecond
			if task.Name() == id {
				d *= 5
			}
			opts = append(opts, scheduler.WithFunc(task, func(context.Context, int) error { time.Sleep(d); return nil }))
		}
		return opts
	}

	var total time.Duration
	apitest.RunSimCluster(t, options, func(c *apitest.SimCluster) {
		s, random := c.Nodes[c.Leader()], rand.New(rand.NewPCG(1, 2))
		for _, task := range tasks {
			ids, next := make([]scheduler.RunID, runs), time.Now()
			for i := range ids {
				next = next.Add(time.Duration(random.ExpFloat64() / perSecond * float64(time.Second)))
				time.Sleep(time.Until(next))
				ids[i] = apitest.Enqueue(c.T, s, task, i).ID()
			}
			for _, id := range ids {
				r, err := s.Await(c.T.Context(), id)
				if err != nil {
					c.T.Error(err)
				}
				total += r.Finished.Sub(r.Created)
			}
		}
	})
	return (total / time.Duration(runs*len(tasks))).Round(time.Millisecond)
}
