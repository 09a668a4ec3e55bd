//go:build unix

// Command customers measures a service with one schedule per customer, a webhook, a
// metrics scrape and an open console.
//
//	go run ./customers [-n schedules] [-steps idle,pages,storm,outage,fleet,restart]
package main

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/bench/internal/program"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/worker/remote"
)

var (
	number   = flag.Int("n", 0, "schedules, ten per tenant (default 1,000,000)")
	stepList = flag.String("steps", "", "of idle, pages, storm, outage, fleet, restart and hold (default "+defaultSteps+")")
	lead     = flag.Duration("lead", 0, "time allowed for moving all schedules to one tick (default: from the time to create them)")
	profiles = flag.String("profiles", "", "existing directory for the node's CPU and heap profiles")
)

const (
	defaultSteps = "idle,pages,storm,outage,pages"
	schedulePage = "schedules?limit=100"
	pausePreview = "schedules/bulk/preview?action=pause"
)

var (
	routinePages = []string{"status", "overview", "/metrics", "schedules/reminder-7", schedulePage}
	otherPages   = []string{
		"/readyz", "pulse", "runs", "causes", "tasks?schedules=10", "workflows", "queues?omit_tenants=true", "tenants", "queues/reminders",
		"nodes?omit_tenants=true", "demand?lead=5m", pausePreview, pausePreview + "&failing=true", "forecast", "lint",
	}
)

type benchmark struct {
	config *program.BenchmarkConfig
	node   nodeProcess

	messages     atomic.Int64 // received by the webhook
	firstMessage atomic.Pointer[time.Time]

	bulkRate    float64
	defineTime  time.Duration
	slowestPage time.Duration // of routinePages
	peak        uint64
	results     [][3]string // measurement, result, target
}

func main() {
	if os.Getenv(nodeVariable) != "" {
		serve()
		return
	}
	program.Main(run)
}

func run(ctx context.Context, p *program.BenchmarkConfig) error {
	*number = cmp.Or(*number, program.Pick(p, 1_000_000, 200))
	b := &benchmark{config: p}
	steps := map[string]func(context.Context) error{
		"bulk": b.bulk, "create": b.create, "idle": b.idle, "pages": b.pages, "storm": b.storm, "outage": b.outage, "fleet": b.fleet, "restart": b.restart, "hold": b.hold,
	}
	names := strings.Split("bulk,create,"+cmp.Or(*stepList, program.Pick(p, defaultSteps, "pages,storm")), ",")
	if *lead > 0 && (names[2] == "storm" || names[2] == "outage") {
		names = slices.Delete(names, 1, 2) // that step can create the schedules
	}
	for _, name := range names {
		if steps[name] == nil {
			return fmt.Errorf("unknown step %q", name)
		}
	}

	webhook := httptest.NewServer(http.HandlerFunc(b.receive))
	defer webhook.Close()
	b.node = nodeProcess{dir: p.Dir, token: rand.Text() + rand.Text(), webhookURL: webhook.URL}
	defer b.node.kill()
	if err := b.node.start(ctx); err != nil {
		return err
	}

	fmt.Printf("\n%-30s %8s %8s %8s %8s %6s\n", fmt.Sprint(*number, " schedules"), "s", "CPU s", "peak MB", "heap MB", "gap s")
	for _, name := range names {
		if err := steps[name](ctx); err != nil {
			b.node.kill()
			log := b.node.log.String()
			return fmt.Errorf("%s: %w\n%s", name, err, log[max(len(log)-2000, 0):])
		}
	}

	if b.slowestPage > 0 {
		b.addResult("Status, overview, /metrics, one schedule, a page of 100", "0.5 s each", "%.2f s at most", b.slowestPage.Seconds())
	}
	b.addResult("Peak resident memory, in any step", "2 GB", "%.2f GB", float64(b.peak)/1e9)
	fmt.Print("\n| Measurement | Result | Target |\n| --- | --- | --- |\n")
	for _, row := range b.results {
		fmt.Println("|", strings.Join(row[:], " | "), "|")
	}
	return nil
}

func (b *benchmark) addResult(measurement, target, format string, args ...any) {
	b.results = append(b.results, [3]string{measurement, fmt.Sprintf(format, args...), target})
}

func (b *benchmark) receive(_ http.ResponseWriter, r *http.Request) {
	var msg console.Notification
	if json.NewDecoder(r.Body).Decode(&msg) == nil {
		b.firstMessage.CompareAndSwap(nil, new(time.Now()))
		b.messages.Add(1)
		fmt.Printf("  webhook, %s: %s: %.100s\n", msg.Status, msg.Alert.Title, msg.Alert.Text)
	}
}

// measure prints the duration of f and the node's resource use meanwhile.
func (b *benchmark) measure(ctx context.Context, name string, f func() error) (took, cpu time.Duration, err error) {
	before, err := b.node.usage(ctx)
	if err != nil {
		return 0, 0, err
	}
	if *profiles != "" {
		stop := b.node.profile(ctx, filepath.Join(*profiles, name))
		defer stop()
	}
	started := time.Now()
	if err := f(); err != nil {
		return 0, 0, err
	}
	took = time.Since(started)

	after, err := b.node.usage(ctx)
	cpu, b.peak = after.CPU-before.CPU, max(b.peak, before.Peak, after.Peak)
	fmt.Printf("%-30s %8.2f %8.2f %8d %8d %6.1f\n", name, took.Seconds(), cpu.Seconds(), after.Peak/1e6, after.Heap/1e6, after.Gap.Seconds())
	return took, cpu, err
}

// do measures an action of [measuredNode.do].
func (b *benchmark) do(ctx context.Context, name, action string, n int, due time.Time) (time.Duration, error) {
	took, _, err := b.measure(ctx, name, func() error {
		_, err := b.node.get(ctx, fmt.Sprintf("/bench/do/%s?n=%d&due=%s", action, n, due.UTC().Format(time.RFC3339)))
		return err
	})
	return took, err
}

func (b *benchmark) bulk(ctx context.Context) error {
	n := min(*number, 300_000)
	took, err := b.do(ctx, "bulk", "bulk", n, time.Time{})
	b.bulkRate = float64(n) / took.Seconds()
	return err
}

func (b *benchmark) create(ctx context.Context) (err error) {
	b.defineTime, err = b.do(ctx, "create", "define", *number, time.Time{})
	return err
}

func (b *benchmark) idle(ctx context.Context) error {
	if err := program.Pause(ctx, 5*time.Second); err != nil { // for the last flush
		return err
	}
	took, cpu, err := b.measure(ctx, "idle", func() error { return program.Pause(ctx, 30*time.Second) })
	b.addResult("CPU while nothing is due and nobody asks", "2% of a core", "%.1f%%", 100*cpu.Seconds()/took.Seconds())
	return err
}

// pages requests each page twice, far enough apart for the short caches to expire.
func (b *benchmark) pages(ctx context.Context) error {
	stop := b.node.observe(ctx)
	defer stop()
	_, _, err := b.measure(ctx, "pages", func() error {
		paths := slices.Concat(routinePages, otherPages)
		var first []string
		for _, path := range paths {
			first = append(first, b.timePage(ctx, path))
		}
		err := program.Pause(ctx, program.Pick(b.config, 5*time.Second, 0))
		for i, path := range paths {
			fmt.Printf("  %-48s %-32s then %s\n", path, first[i], b.timePage(ctx, path))
		}
		return err
	})
	return err
}

func (b *benchmark) timePage(ctx context.Context, path string) string {
	started := time.Now()
	body, err := b.node.get(ctx, path)
	took := time.Since(started)
	if slices.Contains(routinePages, path) {
		b.slowestPage = max(b.slowestPage, took)
		if err != nil {
			b.addResult(path, "an answer", "%v", err)
		}
	}

	note := fmt.Sprint(len(body), " B")
	if err != nil {
		note, _, _ = strings.Cut(err.Error(), ":")
	} else if strings.Contains(string(body), `"partial":true`) || strings.Contains(string(body), `"counting":true`) {
		note += ", partial"
	}
	return fmt.Sprintf("%8.3f %s", took.Seconds(), note)
}

// tickAll moves all schedules to one time, and returns how long after it the last has run.
func (b *benchmark) tickAll(ctx context.Context, name string) (time.Duration, error) {
	due := time.Now().Add(cmp.Or(*lead, b.defineTime*5/2+5*time.Second)).Truncate(time.Second)
	if _, err := b.do(ctx, "edit", "define", *number, due); err != nil {
		return 0, err
	}
	if time.Now().After(due) {
		return 0, errors.New("editing took until after the tick; raise -lead")
	}
	stop := b.node.observe(ctx)
	defer stop()
	if err := program.Pause(ctx, time.Until(due)); err != nil {
		return 0, err
	}
	b.messages.Store(0)
	b.firstMessage.Store(nil)
	return b.do(ctx, name, "await", *number, due)
}

func (b *benchmark) storm(ctx context.Context) error {
	took, err := b.tickAll(ctx, "storm")
	rate := float64(*number) / took.Seconds()
	b.addResult("All are due at once", "a third of the bulk rate", "%.1f s, %.0f%% of the bulk rate of %.0f runs/s", took.Seconds(), 100*rate/b.bulkRate, b.bulkRate)
	return err
}

func (b *benchmark) outage(ctx context.Context) error {
	if _, err := b.node.get(ctx, "/bench/do/fail"); err != nil {
		return err
	}
	took, err := b.tickAll(ctx, "outage")
	if err != nil {
		return err
	}
	due := time.Now().Add(-took)

	stop := b.node.observe(ctx)
	defer stop()
	bounded, cancel := context.WithTimeout(ctx, 6*time.Minute)
	defer cancel()
	_, _, err = b.measure(ctx, "notification", func() error {
		return program.Poll(bounded, 100*time.Millisecond, func() (bool, error) { return b.messages.Load() > 0, nil })
	})
	if err != nil {
		return err
	}

	_, _, err = b.measure(ctx, "aftermath", func() error { return program.Pause(ctx, 40*time.Second) })
	b.addResult("First notification after all begin to fail", "within 30 s of that with -n 100; a few messages",
		"%.0f s; messages: %d", b.firstMessage.Load().Sub(due).Seconds(), b.messages.Load())
	return err
}

// fleet repeats idle and pages with limits for each tenant and 1,000 remote workers.
func (b *benchmark) fleet(ctx context.Context) error {
	if _, err := b.do(ctx, "tenants", "limit", max(*number, 1_000_000), time.Time{}); err != nil {
		return err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	var wg sync.WaitGroup
	defer wg.Wait()
	defer cancel(nil)

	for i := range 1000 {
		w, err := remote.NewWorker(remote.Config{Addresses: []string{b.node.grpcAddr}, Name: fmt.Sprint("worker-", i), Token: b.node.token},
			scheduler.WithFunc(noop, func(context.Context, int) error { return nil }), scheduler.WithLogger(slog.New(slog.DiscardHandler)))
		if err != nil {
			return err
		}
		wg.Go(func() { cancel(w.Run(ctx)) })
	}
	err := program.Poll(ctx, time.Second, func() (bool, error) {
		var cluster console.Cluster
		body, err := b.node.get(ctx, "nodes")
		if err == nil {
			err = json.Unmarshal(body, &cluster)
		}
		return len(cluster.Workers) > 1000, err
	})
	b.addResult("With 100,000 configured tenants and 1,000 workers:", "", "")
	return errors.Join(err, b.idle(ctx), b.pages(ctx), context.Cause(ctx))
}

func (b *benchmark) restart(ctx context.Context) error {
	b.node.kill()
	started := time.Now()
	if err := b.node.start(ctx); err != nil {
		return err
	}
	u, err := b.node.usage(ctx)
	b.peak = max(b.peak, u.Peak)
	b.addResult("Restart after a crash", "", "%.1f s, %.1f s of CPU, %.2f GB", time.Since(started).Seconds(), u.CPU.Seconds(), float64(u.Peak)/1e9)
	return err
}

// hold leaves time to use the console in a browser.
func (b *benchmark) hold(ctx context.Context) error {
	fmt.Printf("console for five minutes: http://%s, password %s\n", b.node.httpAddr, b.node.token)
	return program.Pause(ctx, 5*time.Minute)
}
