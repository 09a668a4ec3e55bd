//go:build unix

// Command customers measures a service with a schedule and a tenant per customer, a
// webhook, a metrics scrape and an open console.
//
//	go run ./customers [-n schedules] [-per-tenant n] [-steps idle,pages,storm,minute,outage,fleet,restart]
//	go run ./customers -steps limited,restart -lead 5m
//	go run ./customers -day
//	go run ./customers -n 3000000 -per-tenant 10 -steps cluster
//
// It uses only the API of release 0.7.0, so that scripts/bench-against.sh can build it
// for both versions and alternate them.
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
	number    = flag.Int("n", 0, "schedules (default 1,000,000)")
	perTenant = flag.Int("per-tenant", 0, "schedules of each tenant (default 1)")
	stepList  = flag.String("steps", "", "of idle, pages, scans, storm, limited, minute, outage, fleet, restart, inputs, hold, pause and, last, cluster (default "+defaultSteps+")")
	day       = flag.Bool("day", false, "short for -n 10000000 -per-tenant 10 -steps "+daySteps+" -max-memory 16")
	lead      = flag.Duration("lead", 0, "time allowed for moving schedules to one tick (default: from the time to create them)")
	observed  = flag.Bool("console", true, "keep a console open and scrape metrics during ticks and pages")
	profiles  = flag.String("profiles", "", "existing directory for the node's CPU and heap profiles")
	baseline  = flag.String("baseline", "", "another build of this program, whose node alternates with this one's")
	rounds    = flag.Int("rounds", 1, "passes for each build")
	dataDir   = flag.String("data", "", "data directory to keep; if it exists, it must have -n schedules, and the steps change it")
	logLevel  = flag.String("log-level", "", "print the nodes' logs from this level")

	maxMemory = flag.Uint64("max-memory", 0, "resident GB above which the node exits (default 6)")
	timeout   = flag.Duration("timeout", 2*time.Hour, "time after which a pass fails")
)

const (
	defaultSteps = "idle,pages,storm,outage,pages"
	daySteps     = "idle,scans,pages,minute,restart,pause"
	schedulePage = "schedules?limit=100"
	pausePreview = "schedules/bulk/preview?action=pause"
	pageTimeout  = 2 * time.Minute
)

var (
	routinePages = []string{"status", "overview", "/metrics", "schedules/" + scheduleID(7), schedulePage}
	otherPages   = []string{
		"/readyz", "pulse", "runs", "causes", "tasks?schedules=10", "workflows", "queues?omit_tenants=true", "tenants", "queues/reminders",
		"nodes?omit_tenants=true", "demand?lead=5m", pausePreview, pausePreview + "&failing=true", "forecast", "lint",
	}
)

// A benchmark is one pass over the steps, which begins with one node.
type benchmark struct {
	config *program.BenchmarkConfig
	dir    string // temporary
	node   nodeProcess

	messages     atomic.Int64 // received by the webhook
	firstMessage atomic.Pointer[time.Time]

	bulkRate    float64
	bulkCost    float64 // µs of CPU per run
	baseHeap    uint64  // before the schedules exist, with the buffers that the bulk runs left
	defineTime  time.Duration
	lastDue     time.Time
	slowestPage time.Duration // of routinePages
	peak        uint64
	results     []result
}

func main() {
	if os.Getenv(nodeVariable) != "" {
		serve()
		return
	}
	program.Main(run)
}

func run(ctx context.Context, p *program.BenchmarkConfig) error {
	if *day {
		*perTenant = cmp.Or(*perTenant, 10)
		*number, *stepList, *maxMemory = cmp.Or(*number, 10_000_000), cmp.Or(*stepList, daySteps), cmp.Or(*maxMemory, 16)
	}
	*number, *maxMemory = cmp.Or(*number, program.Pick(p, 1_000_000, 200)), cmp.Or(*maxMemory, 6)
	*perTenant = cmp.Or(*perTenant, 1)
	if *number < 100 || *rounds < 1 || *perTenant < 1 || *perTenant > *number {
		return errors.New("-n must be at least 100, -rounds at least 1, and -per-tenant between 1 and -n")
	}
	names := strings.Split("bulk,create,"+cmp.Or(*stepList, program.Pick(p, defaultSteps, "pages,storm")), ",")
	if _, err := os.Stat(*dataDir); err == nil {
		names = slices.Delete(names, 1, 2)
	} else if *lead > 0 && slices.Contains([]string{"storm", "limited", "outage"}, names[2]) {
		names = slices.Delete(names, 1, 2) // that step can create the schedules
	}
	for _, name := range names {
		if steps[name] == nil {
			return fmt.Errorf("unknown step %q", name)
		}
	}
	if slices.Contains(names[:len(names)-1], "cluster") {
		return errors.New("cluster must be the last step")
	}
	if *dataDir != "" && (*baseline != "" || *rounds > 1) {
		return errors.New("-data allows only one pass")
	}

	self, err := os.Executable()
	if err != nil {
		return err
	}
	builds := []*build{{name: "This build", path: self}}
	if *baseline != "" {
		builds = slices.Insert(builds, 0, &build{name: "Baseline", path: *baseline})
	}

	defer printResults(builds) // after a failure too, since a pass may have taken an hour
	for round := range *rounds {
		for _, build := range builds {
			fmt.Printf("\n%s, round %d\n", build.name, round+1)
			b := &benchmark{config: p}
			err := b.run(ctx, build.path, names)
			build.results = append(build.results, b.results...)
			if err != nil {
				return err
			}
		}
	}
	return nil
}

var steps = map[string]func(*benchmark, context.Context) error{
	"bulk": (*benchmark).bulk, "inputs": (*benchmark).inputs, "create": (*benchmark).create, "idle": (*benchmark).idle,
	"pages": (*benchmark).pages, "storm": (*benchmark).storm, "minute": (*benchmark).minute, "outage": (*benchmark).outage,
	"fleet": (*benchmark).fleet, "restart": (*benchmark).restart, "hold": (*benchmark).hold,
	"scans": (*benchmark).scans, "pause": (*benchmark).pause, "cluster": (*benchmark).cluster, "limited": (*benchmark).limited,
}

// run starts executable as a node, and takes the named steps.
func (b *benchmark) run(ctx context.Context, executable string, names []string) error {
	ctx, cancel := context.WithTimeout(ctx, *timeout)
	defer cancel()
	dir, err := b.config.TempDir("node")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)

	webhook := httptest.NewServer(http.HandlerFunc(b.receive))
	defer webhook.Close()
	settings := nodeSettings{
		executable: executable, token: rand.Text() + rand.Text(), webhookURL: webhook.URL,
		probeFile: filepath.Join(dir, "probes"), clustered: slices.Contains(names, "cluster"),
	}
	b.dir, b.node = dir, nodeProcess{nodeSettings: settings, dataDir: cmp.Or(*dataDir, filepath.Join(dir, "data"))}
	defer b.node.kill()
	if err := b.node.start(ctx); err != nil {
		return err
	}

	fmt.Printf("%-30s %8s %8s %8s %8s %6s\n", fmt.Sprint(*number, " schedules"), "s", "CPU s", "peak MB", "heap MB", "gap s")
	for _, name := range names {
		if err := steps[name](b, ctx); err != nil {
			b.node.kill()
			return fmt.Errorf("%s: %w\n%s", name, err, b.node.logTail())
		}
	}

	if b.slowestPage > 0 {
		b.addResult("Slowest of status, overview, /metrics, one schedule and a page of 100, s", "0.5", b.slowestPage.Seconds())
	}
	b.addResult("Peak resident memory in any step, MB", "", megabytes(b.peak))
	return nil
}

func (b *benchmark) addResult(measurement, target string, value float64) {
	b.results = append(b.results, result{measurement, target, value})
}

func (b *benchmark) receive(_ http.ResponseWriter, r *http.Request) {
	var msg console.Notification
	if json.NewDecoder(r.Body).Decode(&msg) == nil {
		b.firstMessage.CompareAndSwap(nil, new(time.Now()))
		b.messages.Add(1)
		fmt.Printf("  webhook, %s: %s: %.100s\n", msg.Status, msg.Alert.Title, msg.Alert.Text)
	}
}

// A cost is the duration of a step and the node's resource use during it.
type cost struct {
	usage
	took time.Duration
}

// each returns the CPU time for each of n items, in µs.
func (c cost) each(n int) float64 { return float64(c.CPU.Microseconds()) / float64(n) }

// measure prints and returns the cost of f.
func (b *benchmark) measure(ctx context.Context, name string, f func() error) (cost, error) {
	before, err := b.node.usage(ctx)
	if err != nil {
		return cost{}, err
	}
	if *profiles != "" {
		stop := b.node.profile(ctx, filepath.Join(*profiles, name))
		defer stop()
	}
	started := time.Now()
	if err := f(); err != nil {
		return cost{}, err
	}

	c := cost{took: time.Since(started)}
	if c.usage, err = b.node.usage(ctx); err != nil {
		return cost{}, err
	}
	c.CPU -= before.CPU
	b.peak = max(b.peak, before.Peak, c.Peak)
	fmt.Printf("%-30s %8.2f %8.2f %8d %8d %6.1f\n", name, c.took.Seconds(), c.CPU.Seconds(), c.Peak/1e6, c.Heap/1e6, c.Gap.Seconds())
	return c, nil
}

// do measures an action of [measuredNode.do].
func (b *benchmark) do(ctx context.Context, name string, a action) (cost, error) {
	return b.measure(ctx, name, func() error { return b.node.do(ctx, a) })
}

// doAndFlush is like do. Its CPU time includes the next seconds, in which the node writes
// the last records to disk.
func (b *benchmark) doAndFlush(ctx context.Context, name string, a action) (cost, error) {
	c, err := b.do(ctx, name, a)
	if err != nil {
		return cost{}, err
	}
	rest, err := b.measure(ctx, name+"-flush", func() error { return program.Pause(ctx, program.Pick(b.config, 3*time.Second, 0)) })
	c.CPU, c.Peak = c.CPU+rest.CPU, max(c.Peak, rest.Peak)
	return c, err
}

// liveHeap forces a collection, and returns the size of the heap.
func (b *benchmark) liveHeap(ctx context.Context) (uint64, error) {
	if err := b.node.do(ctx, action{Name: "collect"}); err != nil {
		return 0, err
	}
	u, err := b.node.usage(ctx)
	b.peak = max(b.peak, u.Peak)
	return u.Heap, err
}

// bulkRuns returns the number of runs that the steps bulk and inputs enqueue.
func (b *benchmark) bulkRuns() int { return program.Pick(b.config, 300_000, 200) }

func (b *benchmark) bulk(ctx context.Context) error {
	c, err := b.doAndFlush(ctx, "bulk", action{Name: "bulk", Count: b.bulkRuns()})
	if err != nil {
		return err
	}
	b.bulkRate, b.bulkCost = float64(b.bulkRuns())/c.took.Seconds(), c.each(b.bulkRuns())
	b.addResult("CPU per bulk run, µs", "", b.bulkCost)
	b.baseHeap, err = b.liveHeap(ctx)
	return err
}

// inputs enqueues the runs that ticks would create, each with its tenant and input.
func (b *benchmark) inputs(ctx context.Context) error {
	c, err := b.doAndFlush(ctx, "inputs", action{Name: "inputs", Count: b.bulkRuns(), Tenants: *number / *perTenant})
	if err != nil {
		return err
	}
	b.addResult("CPU per run with a tenant and an input, relative to a bulk run", "1.3", c.each(b.bulkRuns())/b.bulkCost)
	return nil
}

// create loads the schedules in ten parts, which shows whether loading slows down.
func (b *benchmark) create(ctx context.Context) error {
	const parts = 10
	var each []float64
	for part := range parts {
		first, end := *number*part/parts, *number*(part+1)/parts
		c, err := b.do(ctx, fmt.Sprint("create-", part+1), action{Name: "define", First: first, Count: end - first, Stride: 1, Tenants: *number / *perTenant})
		if err != nil {
			return err
		}
		b.defineTime += c.took
		each = append(each, c.each(end-first))
	}
	b.addResult("Creating, s", "", b.defineTime.Seconds())
	b.addResult("CPU per schedule in the first tenth, µs", "", each[0])
	b.addResult("CPU per schedule in the last tenth, µs", "as in the first", each[parts-1])
	return nil
}

func (b *benchmark) idle(ctx context.Context) error { return b.idleWith(ctx, "") }

// idleWith appends condition to the names of its results.
func (b *benchmark) idleWith(ctx context.Context, condition string) error {
	if err := program.Pause(ctx, 5*time.Second); err != nil { // for the last flush
		return err
	}
	c, err := b.measure(ctx, "idle", func() error { return program.Pause(ctx, 30*time.Second) })
	if err != nil {
		return err
	}
	heap, err := b.liveHeap(ctx)
	if err != nil {
		return err
	}

	b.addResult("Idle CPU"+condition+", % of a core", "2", 100*c.CPU.Seconds()/c.took.Seconds())
	b.addResult("Resident and idle"+condition+", MB", "600 per million", megabytes(c.Resident))
	b.addResult("Heap"+condition+", MB", "250 per million", megabytes(heap))
	b.addResult("Heap added by each schedule"+condition+", B", "250", (float64(heap)-float64(b.baseHeap))/float64(*number))
	return nil
}

// pages requests each page twice, far enough apart for the short caches to expire.
func (b *benchmark) pages(ctx context.Context) error {
	stop := b.node.observe(ctx)
	defer stop()
	_, err := b.measure(ctx, "pages", func() error {
		paths := slices.Concat(routinePages, otherPages)
		var first []string
		for _, path := range paths {
			first = append(first, b.timePage(ctx, path, true))
		}
		err := program.Pause(ctx, program.Pick(b.config, 5*time.Second, 0))
		for i, path := range paths {
			fmt.Printf("  %-48s %-32s then %s\n", path, first[i], b.timePage(ctx, path, false))
		}
		return err
	})
	return err
}

func (b *benchmark) timePage(ctx context.Context, path string, first bool) string {
	ctx, cancel := context.WithTimeout(ctx, pageTimeout)
	defer cancel()
	started := time.Now()
	body, err := b.node.get(ctx, path)
	took := time.Since(started)
	switch {
	case err != nil:
		b.addResult("Failed request for "+path+", s", "an answer", took.Seconds())
	case slices.Contains(routinePages, path):
		b.slowestPage = max(b.slowestPage, took)
	case first && (path == "forecast" || path == "lint"):
		b.addResult("First request for "+path+", s", "", took.Seconds())
	}

	note := fmt.Sprint(len(body), " B")
	if err != nil {
		note, _, _ = strings.Cut(err.Error(), ":")
	} else if strings.Contains(string(body), `"partial":true`) || strings.Contains(string(body), `"counting":true`) {
		note += ", partial"
	}
	return fmt.Sprintf("%8.3f %s", took.Seconds(), note)
}

// tick moves one of every stride schedules to the same time, and returns the cost from
// that time until the action named await returns.
func (b *benchmark) tick(ctx context.Context, name, await string, stride int) (cost, error) {
	// Scattered edits cost more than consecutive ones.
	allowed := b.defineTime*5/2/time.Duration(max(stride/4, 1)) + 5*time.Second
	due := time.Now().Add(cmp.Or(*lead, allowed)).Truncate(time.Second)
	edit := action{Name: "define", Count: *number / stride, Stride: stride, Tenants: *number / *perTenant, Due: due}
	if _, err := b.do(ctx, "edit", edit); err != nil {
		return cost{}, err
	}
	const early = 200 * time.Millisecond // the leader decides ticks ahead of time
	if time.Until(due) < early {
		return cost{}, errors.New("editing took until after the tick; raise -lead")
	}

	stop := b.node.observe(ctx)
	defer stop()
	if err := program.Pause(ctx, time.Until(due)-early); err != nil {
		return cost{}, err
	}
	b.lastDue = due
	b.messages.Store(0)
	b.firstMessage.Store(nil)
	c, err := b.doAndFlush(ctx, name, action{Name: await, Count: edit.Count})
	c.took -= early
	return c, err
}

func (b *benchmark) storm(ctx context.Context) error {
	c, err := b.tick(ctx, "storm", "await", 1)
	if err != nil {
		return err
	}
	b.addResult("All are due: duration, s", "", c.took.Seconds())
	b.addResult("All are due: rate, % of the bulk rate", "33", 100*float64(*number)/c.took.Seconds()/b.bulkRate)
	b.addResult("All are due: peak resident memory, MB", "1,200 per million", megabytes(c.Peak))
	b.addResult("All are due: CPU per tick, µs", "", c.each(*number))
	b.addResult("All are due: CPU per tick, relative to a bulk run", "3.3", c.each(*number)/b.bulkCost)
	b.addResult("All are due: longest delay of a critical schedule, s", "", c.CriticalDelay.Seconds())
	return nil
}

// limited makes all schedules due at once behind a rate limit, so that nearly all of their
// runs wait together. The limit and the backlog remain for later steps.
func (b *benchmark) limited(ctx context.Context) error {
	if err := b.node.do(ctx, action{Name: "throttle", Count: 100}); err != nil {
		return err
	}
	burst, err := b.tick(ctx, "limited", "await-ticks", 1)
	if err != nil {
		return err
	}

	stop := b.node.observe(ctx)
	backlog, err := b.measure(ctx, "backlog", func() error { return program.Pause(ctx, program.Pick(b.config, time.Minute, 0)) })
	stop()
	if err != nil {
		return err
	}
	heap, err := b.liveHeap(ctx)

	b.addResult("Behind a rate limit: until all have ticked, s", "", burst.took.Seconds())
	b.addResult("Behind a rate limit: peak resident memory, MB", "2,500 per million", megabytes(max(burst.Peak, backlog.Peak)))
	b.addResult("Behind a rate limit: heap, MB", "", megabytes(heap))
	return err
}

// minute makes 1% of the schedules due at once, which is 14 times an average minute.
func (b *benchmark) minute(ctx context.Context) error {
	const stride = 100
	c, err := b.tick(ctx, "minute", "await", stride)
	if err != nil {
		return err
	}
	b.addResult("1% are due: duration, s", "60", c.took.Seconds())
	b.addResult("1% are due: peak resident memory, MB", "", megabytes(c.Peak))
	b.addResult("1% are due: CPU per tick, µs", "", c.each(*number/stride))
	b.addResult("1% are due: longest delay of a critical schedule, s", "", c.CriticalDelay.Seconds())
	return nil
}

func (b *benchmark) outage(ctx context.Context) error {
	if err := b.node.do(ctx, action{Name: "fail"}); err != nil {
		return err
	}
	if _, err := b.tick(ctx, "outage", "await", 1); err != nil {
		return err
	}

	stop := b.node.observe(ctx)
	defer stop()
	bounded, cancel := context.WithTimeout(ctx, 6*time.Minute)
	defer cancel()
	_, err := b.measure(ctx, "notification", func() error {
		return program.Poll(bounded, 100*time.Millisecond, func() (bool, error) { return b.messages.Load() > 0, nil })
	})
	if err != nil {
		return err
	}

	_, err = b.measure(ctx, "aftermath", func() error { return program.Pause(ctx, 40*time.Second) })
	b.addResult("First notification after all begin to fail, s", "within 30 of that with -n 100", b.firstMessage.Load().Sub(b.lastDue).Seconds())
	b.addResult("Notifications", "a few", float64(b.messages.Load()))
	return err
}

// fleet repeats idle and pages with limits for each tenant and 1,000 remote workers.
func (b *benchmark) fleet(ctx context.Context) error {
	if _, err := b.do(ctx, "tenants", action{Name: "limit", Count: max(*number / *perTenant, 100_000)}); err != nil {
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
	return errors.Join(err, b.idleWith(ctx, " with limits for each tenant and 1,000 workers"), b.pages(ctx), context.Cause(ctx))
}

func (b *benchmark) restart(ctx context.Context) error {
	b.node.kill()
	started := time.Now()
	if err := b.node.start(ctx); err != nil {
		return err
	}
	took := time.Since(started)
	u, err := b.node.usage(ctx)
	if err != nil {
		return err
	}

	b.peak = max(b.peak, u.Peak)
	b.addResult("Restart after a crash, s", "5 per million", took.Seconds())
	b.addResult("Restart after a crash, s of CPU", "", u.CPU.Seconds())
	b.addResult("Resident after the restart, MB", "600 per million", megabytes(u.Resident))
	return nil
}

// hold leaves time to use the console in a browser.
func (b *benchmark) hold(ctx context.Context) error {
	fmt.Printf("console for five minutes: http://%s, password %s\n", b.node.httpAddr, b.node.token)
	return program.Pause(ctx, 5*time.Minute)
}
