//go:build unix

package main

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"net/http"
	"net/http/pprof"
	"os"
	"runtime"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/bench/internal/conditions"
	"github.com/escapement-go/scheduler/bench/internal/program"
	"github.com/escapement-go/scheduler/service"
)

const callers = 512

type subscription struct {
	Account int
	Address string
	Topics  []string
}

var (
	remind = scheduler.NewJob[subscription]("remind", scheduler.InQueue("reminders"))
	noop   = scheduler.NewJob[int]("noop")
	urgent = scheduler.NewJob[int]("urgent", scheduler.Priority(scheduler.Critical))

	topics    = []string{"invoices", "mentions", "security", "product news"}
	zoneNames = []string{"America/Los_Angeles", "America/Sao_Paulo", "Europe/London", "Europe/Warsaw", "Asia/Kolkata", "Asia/Tokyo", "Australia/Sydney"}
)

// A usage is the node's resource use. The maximums cover the time since the last reading.
type usage struct {
	CPU      time.Duration
	Heap     uint64
	Resident uint64 // anonymous bytes

	Peak          uint64        // of Resident
	Gap           time.Duration // longest between two runs of a schedule that ticks every second
	CriticalDelay time.Duration // likewise for a critical schedule of its own tenant, less the second
}

// An action is a request to the node.
type action struct {
	Name  string
	Count int // of runs, schedules or tenants

	First, Stride int       // select the schedules to define
	Due           time.Time // their next tick; zero spreads them over the day
	Tenants       int       // that share the schedules
}

// A measuredNode is the application, which runs in a child process.
type measuredNode struct {
	sched    *scheduler.Scheduler
	fails    atomic.Bool
	executed atomic.Int64

	mu               sync.Mutex // guards the fields below
	usage            usage
	lastBeat         time.Time
	lastCriticalBeat time.Time
}

func serve() {
	n := new(measuredNode)
	go n.watchMemory()
	service.Main(context.Background(), service.App{
		Name: "customers",
		Handlers: []scheduler.Option{
			scheduler.WithFunc(remind, n.remind),
			scheduler.WithFunc(noop, func(context.Context, int) error { return nil }),
			scheduler.WithFunc(urgent, n.criticalBeat),
			scheduler.WithFunc(probe, recordProbe),
		},
		Declarations: []scheduler.Option{scheduler.WithCron("heartbeat", "* * * * * *", n.beat)},
		Setup:        n.addRoutes,
	})
}

func (n *measuredNode) watchMemory() {
	parent := os.Getppid()
	limit, _ := strconv.ParseUint(os.Getenv(nodeVariable), 10, 64)
	for range time.Tick(200 * time.Millisecond) {
		m := conditions.ReadMemory()
		if m.Anon > limit || os.Getppid() != parent {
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

// criticalBeat records how much more than a second has passed since its last call.
func (n *measuredNode) criticalBeat(context.Context, int) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if !n.lastCriticalBeat.IsZero() {
		n.usage.CriticalDelay = max(n.usage.CriticalDelay, time.Since(n.lastCriticalBeat)-time.Second)
	}
	n.lastCriticalBeat = time.Now()
	return nil
}

func (n *measuredNode) addRoutes(_ context.Context, p *service.Process) error {
	n.sched = p.Scheduler
	p.Mux.HandleFunc("/bench/cpu", pprof.Profile)
	p.Mux.Handle("/bench/heap", pprof.Handler("heap"))
	p.Mux.HandleFunc("/bench/usage", n.reportUsage)
	p.Mux.HandleFunc("/bench/digest", n.reportDigest)
	p.Mux.HandleFunc("/bench/do", func(w http.ResponseWriter, r *http.Request) {
		var a action
		err := json.Unmarshal([]byte(r.FormValue("action")), &a)
		if err == nil {
			err = n.do(r.Context(), a)
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
	})
	return nil
}

func (n *measuredNode) reportUsage(w http.ResponseWriter, _ *http.Request) {
	m := conditions.ReadMemory()
	n.mu.Lock()
	defer n.mu.Unlock()
	u := n.usage
	u.CPU, u.Heap, u.Resident, u.Peak = conditions.CPU(), m.Heap, m.Anon, max(u.Peak, m.Anon)
	_ = json.NewEncoder(w).Encode(u)
	n.usage = usage{}
}

// A digest covers the customers' schedules, except for what their ticks change.
type digest struct {
	Schedules int
	Hash      string
}

func (n *measuredNode) reportDigest(w http.ResponseWriter, r *http.Request) {
	count, hash := 0, sha256.New()
	for sc, err := range n.sched.FindSchedules(r.Context(), scheduler.ScheduleFilter{Tasks: []string{"remind"}}) {
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		count++
		fmt.Fprintln(hash, sc.ID, sc.Version, sc.Queue, sc.Tenant, sc.Paused, sc.Next.IsZero(), sc.Created.UnixNano(), string(sc.Definition()))
	}
	_ = json.NewEncoder(w).Encode(digest{count, hex.EncodeToString(hash.Sum(nil))})
}

func (n *measuredNode) do(ctx context.Context, a action) error {
	switch a.Name {
	case "bulk":
		return n.enqueue(ctx, a.Count, func(i int) scheduler.Call { return noop.With(i) })
	case "inputs":
		return n.enqueue(ctx, a.Count, func(i int) scheduler.Call { return reminder(i, a.Tenants) })
	case "define":
		n.executed.Store(0)
		return n.define(ctx, a)
	case "probes":
		return n.defineProbes(ctx, a.Count)
	case "limit":
		return program.ForEach(callers, a.Count, func(i int) error {
			return n.sched.SetTenant(ctx, tenantName(i), scheduler.Tenant{Limit: 5 + i%20})
		})
	case "throttle":
		return n.sched.SetQueue(ctx, "reminders", scheduler.Queue{Rate: scheduler.Rate{N: a.Count, Per: time.Second}})
	case "await-ticks":
		return program.Poll(ctx, 200*time.Millisecond, func() (bool, error) {
			stats, err := n.sched.StatsFor(ctx)
			return stats.Live+int(n.executed.Load()) >= a.Count, err
		})
	case "fail":
		n.fails.Store(true)
		return nil
	case "collect":
		runtime.GC()
		runtime.GC() // a sync.Pool survives one collection
		return nil
	case "await":
		return program.Poll(ctx, 20*time.Millisecond, func() (bool, error) { return n.executed.Load() >= int64(a.Count), nil })
	}
	return fmt.Errorf("unknown action %q", a.Name)
}

// enqueue creates count runs, and waits until they have finished.
func (n *measuredNode) enqueue(ctx context.Context, count int, call func(i int) scheduler.Call) error {
	const producers = 4
	share := count / producers
	err := program.Concurrently(producers, func(producer int) error {
		return program.EnqueueN(ctx, n.sched, share, func(i int) scheduler.Call { return call(producer*share + i) })
	})
	if err == nil {
		_, err = program.Finished(ctx, n.sched)
	}
	return err
}

// define creates or changes daily schedules. If a.Due is zero, their times are spread
// over the day, except for the next two hours.
func (n *measuredNode) define(ctx context.Context, a action) error {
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
		at, zone := a.Due, zones[draw(i, "zone")%uint64(len(zones))]
		if at.IsZero() {
			at = earliest.Add(time.Duration(draw(i, "time")%(21*60)) * time.Minute)
		}
		trigger := scheduler.Cron(at.In(zone).Format("5 4 15 * * *"), scheduler.Zone(zone.String()))
		return scheduler.ScheduleSpec{ID: scheduleID(i), When: trigger, Call: reminder(i, a.Tenants)}
	}

	const loaders, batch = 2, 1000
	return program.ForEach(loaders, (a.Count+batch-1)/batch, func(page int) error {
		var specs []scheduler.ScheduleSpec
		for i := page * batch; i < min((page+1)*batch, a.Count); i++ {
			specs = append(specs, spec(a.First+i*a.Stride))
		}
		if page == 0 && a.First == 0 {
			specs = append(specs, scheduler.ScheduleSpec{ID: "urgent", When: scheduler.Cron("* * * * * *"), Call: urgent.With(0, scheduler.ForTenant("operations"))})
		}
		return n.setEach(ctx, specs)
	})
}

func (n *measuredNode) setEach(ctx context.Context, specs []scheduler.ScheduleSpec) error {
	results, err := scheduler.SchedulesOf(n.sched).SetEach(ctx, specs)
	for _, r := range results {
		err = cmp.Or(err, r.Err)
	}
	return err
}

// reminder returns the call of schedule i, for one of the given number of tenants.
func reminder(i, tenants int) scheduler.Call {
	input := subscription{i, fmt.Sprintf("%x@example.com", draw(i, "address")>>(8+i%32)), topics[i%3 : i%3+i%2+1]}
	return remind.With(input, scheduler.ForTenant(tenantName(i%tenants)))
}

// Names are random, because sequential ones keep the writes to every index together.
func scheduleID(i int) string { return "r-" + strconv.FormatUint(draw(i, "id"), 36) }
func tenantName(i int) string { return "t-" + strconv.FormatUint(draw(i, "name")>>16, 36) }

// draw returns a pseudorandom value for a property of item i. It is the same in every
// pass, and differs between items.
func draw(i int, property string) uint64 {
	x := uint64(i)
	for _, c := range []byte(property) {
		x = (x ^ x>>31 + uint64(c)) * 0x9e3779b97f4a7c15
	}
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	return x ^ x>>31
}
