// Command workflows measures fan-out (fan), sequential steps (chain), one very wide
// workflow (wide), inline steps (here), signal waits (person), sleeping workflows with
// branches (idle) and one workflow with many (branches).
//
//	go run ./workflows [-case fan|chain|wide|here|person|idle|branches|all] [-cpuprofile prefix]
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"slices"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/bench/internal/program"
)

var (
	which    = flag.String("case", "all", "fan, chain, wide, here, person, idle, branches, or all")
	profiles = flag.String("cpuprofile", "", "write a CPU profile of each case to PREFIX.CASE.pprof")
)

var cases = []struct {
	name string
	run  func(context.Context, *program.BenchmarkConfig) error
}{
	{"fan", fan},
	{"chain", chain},
	{"wide", wide},
	{"here", inlineSteps},
	{"person", signalWaits},
	{"idle", idleBranches},
	{"branches", manyBranches},
}

func main() { program.Main(run) }

func run(ctx context.Context, p *program.BenchmarkConfig) error {
	found := false
	for _, c := range cases {
		if *which != "all" && *which != c.name {
			continue
		}
		found = true
		if err := profiled(c.name, func() error { return c.run(ctx, p) }); err != nil {
			return fmt.Errorf("%s: %w", c.name, err)
		}
	}
	if !found {
		return fmt.Errorf("-case %s: want fan, chain, wide, here, person, idle, branches or all", *which)
	}
	return nil
}

func profiled(name string, do func() error) (err error) {
	if *profiles == "" {
		return do()
	}
	stop, err := program.ProfileCPU(*profiles + "." + name + ".pprof")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, stop()) }()
	return do()
}

// The leaf task does no work, so only the scheduler is measured.
var (
	leaf  = scheduler.NewTask[int, int]("leaf")
	total = scheduler.NewTask[[]scheduler.Future[int], int]("total")
)

func same(_ context.Context, n int) (int, error) { return n, nil }

func sum(ctx context.Context, in []scheduler.Future[int]) (n int, err error) {
	values, err := scheduler.WaitAll(ctx, in)
	for _, v := range values {
		n += v
	}
	return n, err
}

func enqueue[In, Out any](ctx context.Context, s *scheduler.Scheduler, task scheduler.Task[In, Out], inputs []In) (ids []scheduler.RunID, err error) {
	calls := make([]scheduler.Call, 0, len(inputs))
	for _, in := range inputs {
		calls = append(calls, task.With(in))
	}
	for some := range slices.Chunk(calls, 1000) {
		more, _, err := program.EnqueueMany(ctx, s, some)
		if err != nil {
			return nil, err
		}
		ids = append(ids, more...)
	}
	return ids, nil
}

// waitFinished waits for all runs and steps to finish and checks their count. It
// fails after a minute without progress.
func waitFinished(ctx context.Context, s *scheduler.Scheduler, want int) error {
	last, since := int64(-1), time.Now()
	for {
		st, err := s.Stats(ctx)
		switch {
		case err != nil:
			return err
		case st.Live == 0 && st.History != int64(want):
			return fmt.Errorf("%d runs finished, want %d", st.History, want)
		case st.Live == 0:
			return nil
		case st.History != last:
			last, since = st.History, time.Now()
		case time.Since(since) > time.Minute:
			return fmt.Errorf("no progress for a minute with %d runs unfinished", st.Live)
		}
		if err := program.Pause(ctx, 10*time.Millisecond); err != nil {
			return err
		}
	}
}
