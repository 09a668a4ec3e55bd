// Command console measures the latency and CPU time of queries over a large
// history, first on the database and then through the HTTP API, and the overhead of
// ten open consoles.
//
//	go run ./console [-live n] [-ended n] [-repeat n] [-passes n] [-runs n] [-keep directory]
package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/bench/internal/conditions"
	"github.com/escapement-go/scheduler/bench/internal/program"
	"github.com/escapement-go/scheduler/bench/internal/spread"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/boltstore"
)

var (
	live   = flag.Int("live", 0, "unfinished runs (default 1,000,000)")
	ended  = flag.Int("ended", 0, "finished runs, spread over a week (default 10,000,000)")
	repeat = flag.Int("repeat", 0, "repetitions of each query (default 100)")
	passes = flag.Int("passes", 9, "pairs of passes with and without open consoles")
	runs   = flag.Int("runs", 0, "runs per pass (default 1,000,000)")
	rest   = flag.Duration("rest", 5*time.Second, "duration of each pass's idle measurement, and of the pause before it")
	keep   = flag.String("keep", "", "keep the data in this directory; if it exists, reuse it and skip the database queries")
)

func main() { program.Main(run) }

func run(ctx context.Context, p *program.BenchmarkConfig) error {
	*live = cmp.Or(*live, program.Pick(p, 1_000_000, 2_000))
	*ended = cmp.Or(*ended, program.Pick(p, 10_000_000, 20_000))
	*repeat = cmp.Or(*repeat, program.Pick(p, 100, 2))
	*runs = cmp.Or(*runs, program.Pick(p, 1_000_000, 2_000))

	node := cmp.Or(*keep, filepath.Join(p.Dir, "node"))
	if _, err := os.Stat(node); err != nil {
		if err := database(ctx, p, node); err != nil {
			return err
		}
	}

	return program.NodeIn(ctx, node, func(s *scheduler.Scheduler) error {
		h := console.New(s, console.Config{})
		if err := pages(ctx, h); err != nil {
			return err
		}
		return openConsoles(ctx, p, s, h)
	}, scheduler.WithHandler(light, func(context.Context, int) (int, error) { return 0, nil }),
		scheduler.WithRetention(scheduler.Retention{MaxAge: 30 * 24 * time.Hour, MaxRuns: 100_000_000, MaxBytes: 1 << 40}))
}

// database generates a test database and benchmarks queries on it. It then creates
// a scheduler data directory from that database at the path node.
func database(ctx context.Context, p *program.BenchmarkConfig, node string) error {
	s, err := boltstore.Open(p.Dir, boltstore.Options{})
	if err != nil {
		return err
	}
	began := time.Now()
	w, err := fill(ctx, s)
	if err == nil {
		err = w.report(ctx, s, began)
	}
	if err == nil {
		err = w.node(p, s, node)
	}
	return errors.Join(err, s.Close())
}

func (w *syntheticRunHistory) report(ctx context.Context, s *boltstore.Store, began time.Time) error {
	fmt.Printf("%d unfinished and %d finished runs, %d MiB, written in %.0f s\n\n", *live, *ended, s.Stats().Bytes>>20, time.Since(began).Seconds())

	fmt.Printf("%-44s %8s %8s %8s %10s %8s\n", "query", "p50 ms", "p99 ms", "max ms", "CPU ms", "runs")
	for _, q := range w.queries() {
		if err := q.measure(ctx, s); err != nil {
			return fmt.Errorf("%s: %w", q.name, err)
		}
	}
	return nil
}

type queryBenchmarkCase struct {
	name  string
	query func() *store.Query
	count bool
	by    store.Field
	want  int64 // expected result count; -1 skips the check
}

const page = 50

func (q *queryBenchmarkCase) measure(ctx context.Context, s *boltstore.Store) error {
	times := make([]time.Duration, *repeat)
	var got int64
	before := conditions.CPU()

	for i := range times {
		query, began := q.query(), time.Now()
		got = 0
		if q.count {
			tally, err := s.Count(ctx, query, q.by, nil)
			if err != nil {
				return err
			}
			for _, c := range tally {
				got += c.N
			}
		} else {
			for _, err := range s.Runs(ctx, query) {
				if err != nil {
					return err
				}
				if got++; got == page {
					break
				}
			}
		}
		times[i] = time.Since(began)
	}

	spent := conditions.CPU() - before
	all := spread.Of(times)
	fmt.Printf("%-44s %8s %8s %8s %10s %8d\n", q.name, spread.Ms(all.At(50)), spread.Ms(all.At(99)), spread.Ms(all.At(100)),
		spread.Ms(spent/time.Duration(*repeat)), got)

	if q.want >= 0 && got != q.want {
		return fmt.Errorf("query returned %d runs, want %d", got, q.want)
	}
	return nil
}

func (w *syntheticRunHistory) queries() []queryBenchmarkCase {
	at := func(change func(q *store.Query)) func() *store.Query {
		return func() *store.Query {
			q := &store.Query{Wall: w.end.UnixNano(), Elapsed: w.end.UnixNano()}
			change(q)
			return q
		}
	}
	failed := store.StatesOf(store.Failed)
	return []queryBenchmarkCase{
		{name: "newest page", query: at(func(*store.Query) {}), want: page},
		{name: "any page", query: at(func(q *store.Query) { q.Before = w.id(w.rng.Int64N(int64(7 * 24 * time.Hour))) }), want: -1},
		{name: "page of failed runs of a task", query: at(func(q *store.Query) {
			q.States, q.Tasks = failed, []string{fmt.Sprint("task.", w.rng.IntN(tasks))}
		}), want: -1},
		{name: "page of a schedule's runs", query: at(func(q *store.Query) { q.Schedule = fmt.Sprint("schedule-", w.rng.IntN(schedules)) }), want: -1},
		{name: "page of runs by failure cause", query: at(func(q *store.Query) { q.Cause = store.CauseOf("task.3", "order 1: card declined") }), want: -1},
		{name: "a run by its Meta", query: at(func(q *store.Query) {
			q.Meta = []store.Pair{{Key: "order", Value: fmt.Sprint(10 * w.rng.IntN(*ended/10))}}
		}), want: 1},
		{name: "no such task", query: at(func(q *store.Query) { q.Tasks = []string{"none"} }), want: 0},
		{name: "no such schedule", query: at(func(q *store.Query) { q.Schedule = "none" }), want: 0},
		{name: "first count of all runs", query: at(func(*store.Query) {}), count: true, by: store.ByState | store.ByTask, want: int64(*live + *ended)},
		{name: "count of all by state and task", query: at(func(*store.Query) {}), count: true, by: store.ByState | store.ByTask, want: int64(*live + *ended)},
		{name: "count of finished runs by cause", query: at(func(q *store.Query) { q.States = store.Final }), count: true, by: store.ByCause, want: int64(*ended)},
		{name: "count of the last hour by minute", query: at(func(q *store.Query) {
			q.From, q.States = w.end.Add(-time.Hour).UnixMilli(), store.Final
		}), count: true, by: store.ByMinute, want: -1},
	}
}

const (
	tasks     = 10
	tenants   = 20
	schedules = 50
	perFlush  = 50_000
)

type syntheticRunHistory struct {
	rng        *rand.Rand
	begin, end time.Time
	specs      []*store.Spec
	segments   map[store.SegmentKey]*store.Segment // of finished runs
	meta       store.Meta                          // of the last flush
}

func (w *syntheticRunHistory) id(after int64) store.RunID {
	return store.NewRunID(w.begin.Add(time.Duration(after)), store.Entropy(uint16(w.rng.Uint32()), w.rng.Uint64()))
}

func fill(ctx context.Context, s *boltstore.Store) (*syntheticRunHistory, error) {
	end := time.Now().Truncate(time.Minute)
	w := &syntheticRunHistory{rng: rand.New(rand.NewPCG(1, 2)), begin: end.Add(-7 * 24 * time.Hour), end: end, segments: make(map[store.SegmentKey]*store.Segment)}

	for i := range tasks * tenants {
		w.specs = append(w.specs, &store.Spec{
			Task: fmt.Sprint("task.", i%tasks), Queue: fmt.Sprint("queue.", i%3), Tenant: fmt.Sprint("tenant.", i/tasks),
			Retry: store.Retry{Initial: 1e9, Max: 3600e9, Factor: 2, Attempts: 25},
		})
	}

	flushes := (*ended+*live)/perFlush + 7*24 // each extra flush precomputes one hour's counts
	for index, from := uint64(1), 0; index <= uint64(flushes)+1; index, from = index+1, from+perFlush {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		w.meta = store.Meta{Format: store.FormatLevel, Level: store.FormatLevel, Index: index, Term: 1, Wall: end.UnixNano(), Elapsed: end.UnixNano()}
		f := &store.Flush{Meta: w.meta}
		for i := from; i < min(from+perFlush, *ended+*live); i++ {
			if i < *ended {
				f.Runs = append(f.Runs, w.endedRun(i))
			} else {
				f.Runs = append(f.Runs, w.liveRun(i-*ended))
			}
		}
		f.Segments = w.segments

		if err := s.Commit(f, nil); err != nil {
			return nil, err
		}
	}
	return w, nil
}

func (w *syntheticRunHistory) run(i int, id store.RunID) *store.Run {
	at := id.Time().UnixNano()
	return &store.Run{
		ID: id, Spec: w.specs[w.rng.IntN(len(w.specs))], Input: fmt.Appendf(nil, `{"order":%d,"amount":%d}`, i, w.rng.IntN(1000)), Created: at, Due: at,
	}
}

func (w *syntheticRunHistory) endedRun(i int) store.ChangedRun {
	r := w.run(i, w.id(int64(float64(i)/float64(*ended)*float64(7*24*time.Hour))))
	r.State, r.Started, r.Attempt, r.Fence = store.Succeeded, r.Created+1e6, 1, uint64(i)
	r.Finished = r.Started + int64(1e6*(1+w.rng.ExpFloat64()*50))
	switch {
	case i%10 == 0:
		r.More = &store.RunMore{Meta: []store.Pair{{Key: "order", Value: fmt.Sprint(i)}}}
	case i%10 == 1:
		r.More = &store.RunMore{Schedule: fmt.Sprint("schedule-", w.rng.IntN(schedules))}
	case i%100 == 2:
		r.State, r.More = store.Failed, &store.RunMore{Error: fmt.Sprintf("order %d: card declined", i)}
	}

	key := store.SegmentKey{Kind: store.RunSegment, Time: uint32(r.ID.Time().Unix() / 3600)}
	if w.segments[key] == nil {
		w.segments[key] = &store.Segment{Kind: key.Kind, Time: key.Time, Last: (int64(key.Time) + 1) * int64(time.Hour)}
	}
	w.segments[key].Rows++
	w.segments[key].Bytes += 200 // estimate
	return store.ChangedRun{ID: r.ID, Run: r, Final: true, Segment: key}
}

// liveRun generates the i-th pending run. Every third run is due in the future.
func (w *syntheticRunHistory) liveRun(i int) store.ChangedRun {
	r := w.run(i, w.id(int64(6*24*time.Hour)+int64(float64(i)/float64(*live)*float64(24*time.Hour))))
	if i%3 == 0 {
		r.Due = w.end.Add(time.Hour).UnixNano()
	}
	return store.ChangedRun{ID: r.ID, Run: r}
}
