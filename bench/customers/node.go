//go:build unix

package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"net/http"
	"net/http/pprof"
	"os"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/bench/internal/conditions"
	"github.com/escapement-go/scheduler/bench/internal/program"
	"github.com/escapement-go/scheduler/service"
)

const (
	schedulesPerTenant = 10
	callers            = 512
	memoryGuard        = 6 << 30 // the node exits above this
)

type subscription struct {
	Account int
	Address string
	Topics  []string
}

var (
	remind = scheduler.NewJob[subscription]("remind", scheduler.InQueue("reminders"))
	noop   = scheduler.NewJob[int]("noop")

	topics    = []string{"invoices", "mentions", "security", "product news"}
	zoneNames = []string{"America/Los_Angeles", "America/Sao_Paulo", "Europe/London", "Europe/Warsaw", "Asia/Kolkata", "Asia/Tokyo", "Australia/Sydney"}
)

// A usage is the node's resource use. Peak and Gap cover the time since the last reading.
type usage struct {
	CPU  time.Duration
	Heap uint64
	Peak uint64        // anonymous resident bytes
	Gap  time.Duration // longest between two runs of a schedule that ticks every second
}

// A measuredNode is the application, which runs in a child process.
type measuredNode struct {
	sched    *scheduler.Scheduler
	fails    atomic.Bool
	executed atomic.Int64

	mu       sync.Mutex // guards the fields below
	usage    usage
	lastBeat time.Time
}

func serve() {
	n := new(measuredNode)
	go n.watchMemory()
	service.Main(context.Background(), service.App{
		Name:         "customers",
		Handlers:     []scheduler.Option{scheduler.WithFunc(remind, n.remind), scheduler.WithFunc(noop, func(context.Context, int) error { return nil })},
		Declarations: []scheduler.Option{scheduler.WithCron("heartbeat", "* * * * * *", n.beat)},
		Setup:        n.addRoutes,
	})
}

func (n *measuredNode) watchMemory() {
	parent := os.Getppid()
	for range time.Tick(200 * time.Millisecond) {
		m := conditions.ReadMemory()
		if m.Anon > memoryGuard || os.Getppid() != parent {
			log.Fatalf("the benchmark has ended, or %d MB is too much memory", m.Anon/1e6)
		}
		n.mu.Lock()
		n.usage.Peak = max(n.usage.Peak, m.Anon)
		n.mu.Unlock()
	}
}

func (n *measuredNode) remind(context.Context, subscription) error {
	n.executed.Add(1)
	if n.fails.Load() {
		return scheduler.Permanent(errors.New("smtp: authentication failed"))
	}
	return nil
}

func (n *measuredNode) beat(context.Context) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if !n.lastBeat.IsZero() {
		n.usage.Gap = max(n.usage.Gap, time.Since(n.lastBeat))
	}
	n.lastBeat = time.Now()
	return nil
}

func (n *measuredNode) addRoutes(_ context.Context, p *service.Process) error {
	n.sched = p.Scheduler
	p.Mux.HandleFunc("/bench/cpu", pprof.Profile)
	p.Mux.Handle("/bench/heap", pprof.Handler("heap"))
	p.Mux.HandleFunc("/bench/usage", n.reportUsage)
	p.Mux.HandleFunc("/bench/do/{action}", func(w http.ResponseWriter, r *http.Request) {
		count, _ := strconv.Atoi(r.FormValue("n"))
		due, _ := time.Parse(time.RFC3339, r.FormValue("due")) // optional
		if err := n.do(r.Context(), r.PathValue("action"), count, due); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
	})
	return nil
}

func (n *measuredNode) reportUsage(w http.ResponseWriter, _ *http.Request) {
	m := conditions.ReadMemory()
	n.mu.Lock()
	defer n.mu.Unlock()
	_ = json.NewEncoder(w).Encode(usage{conditions.CPU(), m.Heap, max(n.usage.Peak, m.Anon), n.usage.Gap})
	n.usage = usage{}
}

func (n *measuredNode) do(ctx context.Context, action string, count int, due time.Time) error {
	switch action {
	case "bulk":
		const producers = 4
		err := program.Concurrently(producers, func(int) error {
			return program.EnqueueN(ctx, n.sched, count/producers, func(i int) scheduler.Call { return noop.With(i) })
		})
		if err == nil {
			_, err = program.Finished(ctx, n.sched)
		}
		return err
	case "define":
		n.executed.Store(0)
		return n.define(ctx, count, due)
	case "limit":
		return program.ForEach(callers, count/schedulesPerTenant, func(i int) error {
			return n.sched.SetTenant(ctx, fmt.Sprint("tenant-", i), scheduler.Tenant{Limit: 5 + i%20})
		})
	case "fail":
		n.fails.Store(true)
		return nil
	case "await":
		return program.Poll(ctx, 20*time.Millisecond, func() (bool, error) { return n.executed.Load() >= int64(count), nil })
	}
	return fmt.Errorf("unknown action %q", action)
}

// define creates or changes the daily schedules. If due is zero, their times are spread
// over the day, except for the next two hours. Each tenant has schedules in every zone.
func (n *measuredNode) define(ctx context.Context, count int, due time.Time) error {
	var zones []*time.Location
	for _, name := range zoneNames {
		zone, err := time.LoadLocation(name)
		if err != nil {
			return err
		}
		zones = append(zones, zone)
	}

	earliest := time.Now().Truncate(time.Minute).Add(2 * time.Hour)
	spec := func(i int) scheduler.ScheduleSpec {
		random := uint64(i) * 0x9e3779b97f4a7c15 >> 8
		at, zone := due, zones[i%len(zones)]
		if due.IsZero() {
			at = earliest.Add(time.Duration(random%(21*60)) * time.Minute)
		}
		trigger := scheduler.Cron(at.In(zone).Format("5 4 15 * * *"), scheduler.Zone(zone.String()))
		input := subscription{i, fmt.Sprintf("%x@example.com", random>>(i%32)), topics[i%3 : i%3+i%2+1]}
		tenant := scheduler.ForTenant(fmt.Sprint("tenant-", i/schedulesPerTenant))
		return scheduler.ScheduleSpec{ID: fmt.Sprint("reminder-", i), When: trigger, Call: remind.With(input, tenant)}
	}

	const loaders, batch = 2, 1000
	return program.ForEach(loaders, (count+batch-1)/batch, func(page int) error {
		var specs []scheduler.ScheduleSpec
		for i := page * batch; i < min((page+1)*batch, count); i++ {
			specs = append(specs, spec(i))
		}
		results, err := scheduler.SchedulesOf(n.sched).SetEach(ctx, specs)
		for _, r := range results {
			err = cmp.Or(err, r.Err)
		}
		return err
	})
}
