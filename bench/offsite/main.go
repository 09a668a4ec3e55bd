// Offsite measures off-site backups against SeaweedFS on loopback: the work lost
// with the only disk, the time to restore a large backlog, and the CPU overhead.
package main

import (
	"context"
	"crypto/rand"
	"errors"
	"flag"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/bench/internal/conditions"
	"github.com/escapement-go/scheduler/bench/internal/program"
	"github.com/escapement-go/scheduler/bench/internal/spread"
	"github.com/escapement-go/scheduler/internal/test/prereq"
	"github.com/escapement-go/scheduler/internal/test/s3test"
	"github.com/escapement-go/scheduler/offsite"
	"github.com/escapement-go/scheduler/recovery"
)

var (
	only    = flag.String("case", "", "run only this case: loss, restore or cpu")
	pending = flag.Int("pending", 1_000_000, "pending runs to restore")
	repeat  = flag.Int("repeat", 5, "passes of the loss and cpu cases")
)

// An invoicePayload is about 100 bytes of JSON, half of them random.
type invoicePayload struct {
	ID       string `json:"id"`
	Customer string `json:"customer"`
	Template string `json:"template"`
}

func newInvoicePayload() invoicePayload { return invoicePayload{rand.Text(), rand.Text(), "monthly"} }

var (
	send    = scheduler.NewTask[invoicePayload, string]("invoice.send")
	handler = scheduler.WithHandler(send, func(context.Context, invoicePayload) (string, error) { return "sent", nil })
)

type benchmark struct {
	*program.BenchmarkConfig
	server string
}

func main() {
	program.Main(func(ctx context.Context, p *program.BenchmarkConfig) error {
		names := []string{"loss", "restore", "cpu"}
		if *only != "" && !slices.Contains(names, *only) || *repeat < 1 {
			return fmt.Errorf("-case must be one of %q, and -repeat at least 1", names)
		}
		if !s3test.Installed() && !prereq.Required() {
			fmt.Println("skipped: SeaweedFS (weed) is not installed")
			return nil
		}
		server, stop, err := s3test.Serve(ctx, p.Dir)
		if err != nil {
			return err
		}
		defer stop()

		b := &benchmark{p, server}
		for i, measure := range []func(context.Context) error{b.measureLoss, b.measureRestore, b.measureCPU} {
			if *only == "" || *only == names[i] {
				err = errors.Join(err, measure(ctx))
			}
		}
		return err
	})
}

func (b *benchmark) newConfig() offsite.Config {
	return offsite.Config{URL: s3test.WithPrefix(b.server, rand.Text()), Credentials: s3test.Credentials()}
}

// A faultInjectingTransport simulates the loss of a host. Once its cut field is
// set, every HTTP request fails.
type faultInjectingTransport struct {
	http.Transport
	cut atomic.Bool
}

func (t *faultInjectingTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if t.cut.Load() {
		return nil, errors.New("simulated network outage")
	}
	return t.Transport.RoundTrip(r)
}

// measureLoss measures how much acknowledged work a restore loses. It disconnects a
// busy node from the object store at various times between uploads.
func (b *benchmark) measureLoss(ctx context.Context) error {
	var windows []time.Duration
	var worstLag time.Duration
	for pass := range program.Pick(b.BenchmarkConfig, *repeat, 1) {
		cfg, transport := b.newConfig(), new(faultInjectingTransport)
		cfg.Transport = transport
		duration := program.Pick(b.BenchmarkConfig, 3*time.Second, 0) + time.Duration(pass+1)*950*time.Millisecond/time.Duration(*repeat)

		var acks []time.Time
		err := b.Node(ctx, func(s *scheduler.Scheduler) (err error) {
			defer transport.cut.Store(true)
			if err := awaitSnapshot(ctx, s); err != nil {
				return err
			}
			acks, err = steadyLoad(ctx, s, duration, func() { worstLag = max(worstLag, time.Since(s.Health(ctx).Offsite.Synced)) })
			return err
		}, handler, offsite.WithBackups(cfg))
		if err != nil {
			return err
		}

		report, err := recovery.Inspect(ctx, cfg.URL, recovery.Options{Credentials: cfg.Credentials, TempDir: b.Dir})
		if err != nil {
			return err
		}
		restored, last := int(report.FinishedRuns+report.UnfinishedRuns), len(acks)-1
		windows = append(windows, acks[last].Sub(acks[min(restored, last)]))
		fmt.Printf("  %d runs acknowledged, %d restored\n", len(acks), restored)
	}
	fmt.Printf("work lost at 1,000 runs/s: median %s ms, maximum %s ms; longest upload lag at any moment %s ms\n",
		spread.Ms(spread.Median(windows)), spread.Ms(slices.Max(windows)), spread.Ms(worstLag))
	return nil
}

// measureRestore times a node's automatic restore of a backlog in two cases: with
// most of the runs in the uploaded log, and with all of them in a snapshot.
func (b *benchmark) measureRestore(ctx context.Context) error {
	runs, backups := program.Pick(b.BenchmarkConfig, *pending, 1000), offsite.WithBackups(b.newConfig())
	err := b.Node(ctx, func(s *scheduler.Scheduler) error {
		return bulkLoad(ctx, s, runs, scheduler.In(24*time.Hour))
	}, handler, backups)
	if err != nil {
		return err
	}

	for _, from := range []string{"just after enqueueing", "from a snapshot"}[:program.Pick(b.BenchmarkConfig, 2, 1)] {
		began, watch := time.Now(), conditions.Begin()
		err := b.Node(ctx, func(s *scheduler.Scheduler) error {
			fmt.Printf("restore of %d pending runs %s, until ready: %.1f s; %v\n", runs, from, time.Since(began).Seconds(), watch)
			stats, err := s.Stats(ctx)
			if err == nil && stats.Live != runs {
				err = fmt.Errorf("restored %d of %d runs", stats.Live, runs)
			}
			return errors.Join(err, awaitSnapshot(ctx, s))
		}, handler, backups, scheduler.WithAutoRestore())
		if err != nil {
			return err
		}
	}
	return nil
}

func (b *benchmark) measureCPU(ctx context.Context) error {
	steady, bulk := program.Pick(b.BenchmarkConfig, 4000, 100), program.Pick(b.BenchmarkConfig, 200_000, 1000)
	return errors.Join(
		b.compareCPU(ctx, "at 1,000 runs/s", steady, func(s *scheduler.Scheduler) error {
			_, err := steadyLoad(ctx, s, time.Duration(steady)*time.Millisecond, func() {})
			return err
		}),
		b.compareCPU(ctx, "at full speed", bulk, func(s *scheduler.Scheduler) error { return bulkLoad(ctx, s, bulk) }),
	)
}

// compareCPU compares CPU use without and with off-site backups. Each measurement
// includes shutdown, and thus the final upload.
func (b *benchmark) compareCPU(ctx context.Context, name string, runs int, load func(*scheduler.Scheduler) error) error {
	var perRun [2][]time.Duration
	for pass := range 2 * program.Pick(b.BenchmarkConfig, *repeat, 1) {
		opts := []scheduler.Option{handler}
		if pass%2 == 1 {
			opts = append(opts, offsite.WithBackups(b.newConfig()))
		}
		watch := conditions.Begin()
		err := b.Node(ctx, func(s *scheduler.Scheduler) error {
			if err := load(s); err != nil {
				return err
			}
			_, err := program.Finished(ctx, s)
			return err
		}, opts...)
		if err != nil {
			return err
		}
		perRun[pass%2] = append(perRun[pass%2], watch.CPU()/time.Duration(runs))
	}

	without, with := spread.Median(perRun[0]), spread.Median(perRun[1])
	fmt.Printf("CPU per run %s: %v without streaming, %v with it (%+.1f%%); passes %v\n", name, without, with, 100*float64(with-without)/float64(without), perRun)
	return nil
}

// steadyLoad enqueues one run per millisecond, calling observe after each, and
// returns the times of the acknowledgments in order.
func steadyLoad(ctx context.Context, s *scheduler.Scheduler, d time.Duration, observe func()) ([]time.Time, error) {
	acks, errs := make([]time.Time, d.Milliseconds()), make([]error, d.Milliseconds())
	var calls sync.WaitGroup
	began := time.Now()
	for i := range acks {
		time.Sleep(time.Until(began.Add(time.Duration(i) * time.Millisecond)))
		calls.Go(func() {
			_, errs[i] = send.Enqueue(ctx, s, newInvoicePayload())
			acks[i] = time.Now()
		})
		observe()
	}
	calls.Wait()
	slices.SortFunc(acks, time.Time.Compare)
	return acks, errors.Join(errs...)
}

func bulkLoad(ctx context.Context, s *scheduler.Scheduler, runs int, opts ...scheduler.RunOption) error {
	return program.EnqueueN(ctx, s, runs, func(int) scheduler.Call { return send.With(newInvoicePayload(), opts...) })
}

func awaitSnapshot(ctx context.Context, s *scheduler.Scheduler) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	return program.Poll(ctx, 5*time.Millisecond, func() (bool, error) { return !s.Health(ctx).Offsite.Synced.IsZero(), nil })
}
