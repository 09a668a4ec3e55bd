// Command peers runs the same durable workloads on Escapement, River, asynq and
// DBOS, and prints a Markdown table. It needs Linux, cgo, PostgreSQL and Redis,
// and starts its own servers on Unix sockets. See README.md for the method.
//
//	go run . [-passes n] [-d time] [-backlog n] [-production | -alone] [-only workloads] [-docs dir]
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/escapement-go/scheduler/bench/internal/program"
)

var (
	passes      = flag.Int("passes", 3, "passes of each timed workload; the median is reported")
	duration    = flag.Duration("d", 4*time.Second, "how long each pass enqueues")
	backlogSize = flag.Int("backlog", 200_000, "pending jobs in the backlog workload")
	only        = flag.String("only", "", "comma-separated workloads: backlog, bulk, single, realistic-bulk, realistic-single, writes, latency, workflows, task-steps, newsletter-priority, newsletter-queue, newsletter-reserved (default all)")
	production  = flag.Bool("production", false, "compare bulk, single and latency with replication and slow disks")
	alone       = flag.Bool("alone", false, "run the -production workloads on Escapement only, with -nodes, -sync-delay and -net-delay")
	docs        = flag.String("docs", "", "update performance.md and pictures/peers.svg in this directory")
)

func main() { program.Main(run) }

func run(ctx context.Context, p *program.BenchmarkConfig) error {
	selected, err := selectWorkloads(*only)
	switch {
	case err != nil:
		return err
	case *passes < 1 || *duration <= 0 || *backlogSize < 1:
		return errors.New("-passes, -d and -backlog must be positive")
	case *alone && (*production || *docs != ""):
		return errors.New("-alone cannot be combined with -production or -docs")
	case program.Nodes() != 1 && !*alone:
		return errors.New("-nodes must be 1; -production and -alone measure replication")
	case *docs != "" && (*only != "" || p.Once):
		return errors.New("-docs needs a full run, without -only or -once")
	case p.Once:
		*passes, *duration, *backlogSize = 1, 200*time.Millisecond, batchSize
	}

	names := strings.FieldsFunc(*only, func(r rune) bool { return r == ',' })
	if *alone {
		return measureAlone(ctx, p.Dir, names)
	}
	if *production {
		table, err := compareInProduction(ctx, p.Dir, names)
		if fmt.Printf("\n%s", table); err != nil || *docs == "" {
			return err
		}
		return replaceSection(*docs, "bench/peers -production", table+"\n")
	}

	r, err := newBenchmarkReport(ctx)
	if err != nil {
		return err
	}
	for _, w := range selected {
		if err := r.measure(ctx, p.Dir, w); err != nil {
			return err
		}
	}

	fmt.Printf("\n%s", r.markdown())
	if *docs == "" {
		return nil
	}
	return r.publish(*docs)
}

func selectWorkloads(names string) ([]workload, error) {
	if names == "" {
		return workloads, nil
	}
	var selected []workload
	for name := range strings.SplitSeq(names, ",") {
		i := slices.IndexFunc(workloads, func(w workload) bool { return w.name == name })
		if i < 0 {
			return nil, fmt.Errorf("-only: unknown workload %q", name)
		}
		selected = append(selected, workloads[i])
	}
	return selected, nil
}

// measure runs all passes of w and adds their results. It alternates the systems, so that
// changing conditions affect all of them.
func (r *benchmarkReport) measure(ctx context.Context, dir string, w workload) error {
	for range w.passes() {
		g, ctx := errgroup.WithContext(ctx)
		if !w.together {
			g.SetLimit(1)
		}
		values := make([][]float64, len(w.systems))
		for i, sys := range w.systems {
			g.Go(func() (err error) {
				if values[i], err = runPass(ctx, dir, w, sys); err != nil {
					return fmt.Errorf("%s on %s: %w", w.name, sys.name, err)
				}
				fmt.Printf("%-19s %-16s %.2f\n", w.name, sys.name, values[i])
				return nil
			})
		}
		if err := g.Wait(); err != nil {
			return err
		}
		for i, sys := range w.systems {
			r.add(w.metrics, sys, values[i])
		}
	}
	return nil
}

// runPass runs one pass of w with an empty directory and a new server.
func runPass(ctx context.Context, parent string, w workload, sys *systemUnderTest) (values []float64, err error) {
	ctx, cancel := context.WithTimeout(ctx, 50**duration+10*time.Minute)
	defer cancel()

	dir, err := os.MkdirTemp(parent, "")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()

	t := &benchmarkRun{system: sys, dir: dir, wait: w.wait, realistic: w.realistic}
	if sys.startServer != nil {
		if t.server, err = sys.startServer(ctx, dir); err != nil {
			return nil, err
		}
		defer t.server.stop()
	}
	return w.run(ctx, t)
}
