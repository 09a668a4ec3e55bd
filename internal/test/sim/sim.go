package sim

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"runtime/pprof"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/clock"
)

// Options configures a simulation. Seed, New and ClusterNode are required.
type Options struct {
	Seed  uint64
	Nodes int // default 1

	// Durations of the three phases: fault injection (default 2 min), recovery (30
	// s) and stable operation (30 s).
	Faulty, Recovery, Stable time.Duration

	Faults FaultOptions
	Pace   time.Duration // mean pause between a client's calls; default 200 ms
	Idle   bool          // no clients

	// Longest is the maximum duration of a Slow handler (default 2 s). If it
	// exceeds the lease timeout, partitioned workers return with stale results.
	Longest time.Duration

	NoSchedules bool

	// Admission moves plain runs and workflows to queues with ordering, limits on
	// active runs, weighted rates and per-key circuit breakers.
	Admission bool

	// Reschedule adds clients that change the due time, priority and queue of pending
	// runs. It requires Admission.
	Reschedule bool

	// Overload replaces the workload with tenants that exceed worker capacity. It
	// requires NoSchedules.
	Overload bool

	// BadJobs replaces the faults with those of the application's own code: a broken
	// worker, hung runs and fatal runs. The fault phase ignores Faulty.
	BadJobs bool

	// Keep, if set, limits retained runs and replaces the workload with workflows.
	// Retention prunes whole hours, so the simulation starts just before one ends.
	// It requires NoSchedules.
	Keep int64

	// Trailing overrides the log bytes retained for lagging followers; see [LongOutage].
	Trailing int64

	// Backups, if set, is the archive directory. Historical views and restores are
	// then verified at the end.
	Backups string

	// Restore performs point-in-time recovery onto a disk. Backups requires it.
	Restore func(to DiskHandle, backups string, t time.Time, node string) error

	// New creates a process's scheduler. It must use every field of the ProcessConfig.
	New func(l ProcessConfig) (*scheduler.Scheduler, error)

	// ClusterNode returns the cluster node of a started scheduler.
	ClusterNode func(s *scheduler.Scheduler) *cluster.Node
}

// FaultOptions configures fault injection.
type FaultOptions struct {
	Every  time.Duration // mean interval; default 3 s; negative disables faults
	Lasts  time.Duration // mean duration; default 3 s
	Kinds  []Fault       // default: all
	Leader bool          // always target the leader
}

// A ProcessConfig holds the simulated environment of one process.
type ProcessConfig struct {
	ID      string
	Number  int // restart count
	Addr    string
	Peers   map[string]string // resolvable name by node ID
	Join    []string          // if set, used instead of Peers
	Clock   *Clock
	Host    *Host
	Logger  *slog.Logger
	Options []scheduler.Option // handlers, schedules, queues

	Trailing int64 // Options.Trailing

	OpenLog     func() (cluster.LogStore, error)
	OpenStorage func() *Storage
}

func (o Options) withDefaults() Options {
	o.Nodes = max(o.Nodes, 1)
	for _, d := range []struct {
		have  *time.Duration
		usual time.Duration
	}{
		{&o.Faulty, 2 * time.Minute},
		{&o.Recovery, 30 * time.Second},
		{&o.Stable, 30 * time.Second},
		{&o.Pace, 200 * time.Millisecond},
		{&o.Longest, 2 * time.Second},
		{&o.Faults.Every, 3 * time.Second},
		{&o.Faults.Lasts, 3 * time.Second},
	} {
		if *d.have == 0 {
			*d.have = d.usual
		}
	}
	if o.Faults.Kinds == nil {
		o.Faults.Kinds = AllFaults(o.Nodes)
	}
	return o
}

// watchdog is the minimum real-time timeout of a simulation. Longer ones get more.
const watchdog = 9 * time.Minute

// A Report summarizes a simulation.
type Report struct {
	History    *History
	Leaders    int           // changes of leadership
	Processes  int           // started across all nodes
	TornWrites int           // crashes during a write
	Faults     map[Fault]int // injections by kind
	Virtual    time.Duration // simulated time
	Real       time.Duration // wall time, excluding checks

	Calls, Acks int // client calls, and those acknowledged
	Reschedules int // Reschedule calls acknowledged
	Ticks       int // ticks decided
	Flows       int // workflows finished
	Entries     int // log entries
	Installs    int // snapshots installed
	Severed     int // connections severed
	Removals    int // nodes removed
	Joins       int // wiped nodes that became voters again
	Views       int // historical views opened
	Dropped     int // nodes that pruned history
	Preempted   int // attempts preempted
}

// Run simulates a cluster. On a violation it fails the test with the seed and a timeline.
func Run(t *testing.T, o Options) Report {
	t.Helper()
	o = o.withDefaults()
	w := &simulation{o: o, leaders: make(map[uint64]string), injected: make(map[Fault]int)}
	dog := time.AfterFunc(watchdog+(o.Faulty+o.Stable)/4, func() {
		fmt.Fprintf(os.Stderr, "timeline of seed %d:\n%s\n", o.Seed, w.rec.timeline())
		_ = pprof.Lookup("goroutine").WriteTo(os.Stderr, 2)
		panic(fmt.Sprintf("sim: seed %d hangs", o.Seed))
	})

	defer dog.Stop() // synctest.Test does not return on failure
	began := time.Now()
	synctest.Test(t, func(t *testing.T) { w.run(t.Context()) })
	took := time.Since(began)
	dog.Stop() // the checks cannot hang, and may be slow
	failing := w.rec.violations
	r := w.report(took)
	if w.history != nil {
		failing = append(failing, Check(w.history)...)
		failing = append(failing, r.checkCoverage(o)...)
	}

	if len(failing) > 0 {
		t.Logf("timeline of seed %d:\n%s", o.Seed, w.rec.timeline())
		t.Errorf("seed %d violates invariants:", o.Seed) // last, so it is easy to find
		for _, b := range failing {
			t.Errorf("  %s", b)
		}
	}
	return r
}

func (w *simulation) report(took time.Duration) Report {
	r := Report{
		History: w.history, Leaders: max(len(w.leaders)-1, 0), Faults: w.injected, Virtual: w.took, Real: took,
		Installs: w.rec.installs, Severed: w.net.Severed(), Removals: w.removals, Joins: w.joins, Views: w.views,
	}

	for _, n := range w.nodes {
		r.Processes += n.starts
		r.TornWrites += n.disk.TornWrites()
	}

	if w.history != nil {
		r.Entries = len(w.history.Log)
		for _, st := range w.history.Stores {
			r.Ticks = max(r.Ticks, len(st.Ticks))
			flows := 0
			for _, run := range st.Runs {
				if _, is := flowOf(run); is {
					flows++
				}
			}
			r.Flows = max(r.Flows, flows)
			if st.Dropped {
				r.Dropped++
			}
		}
	}

	for i := range w.rec.calls {
		r.Calls++
		if w.rec.calls[i].Outcome == Done {
			r.Acks++
			if w.rec.calls[i].Op == OpReschedule {
				r.Reschedules++
			}
		}
	}
	for i := range w.rec.handlerEvents {
		if w.rec.handlerEvents[i].Error == scheduler.ErrPreempted.Error() {
			r.Preempted++
		}
	}
	return r
}

// checkCoverage reports behaviors that the simulation should have exercised but did
// not. A single fault may have no effect, so some behaviors are required only after
// several faults.
func (r *Report) checkCoverage(o Options) (b Violations) {
	faulty := o.Faults.Every > 0 && len(o.Faults.Kinds) > 0
	injected := 0
	for _, n := range r.Faults {
		injected += n
	}
	for _, c := range []struct {
		what    string
		n       int
		present bool
	}{
		{"call was made", r.Calls, !o.Idle},
		{"call was acknowledged", r.Acks, !o.Idle},
		{"run was rescheduled", r.Reschedules, o.Reschedule},
		{"tick was decided", r.Ticks, !o.NoSchedules},
		{"workflow finished", r.Flows, !o.Idle && !o.Overload},
		{"run was preempted", r.Preempted, o.Overload},
		{"fault was injected", injected, faulty},
		{"write was interrupted", r.TornWrites, r.Faults[Blackout] >= 5},
		{"snapshot was installed", r.Installs, r.Faults[LongOutage] >= 2},
		{"node was removed", r.Removals, r.Faults[Leave]+r.Faults[Expel] >= 3},
		{"wiped node rejoined", r.Joins, r.Faults[Leave]+r.Faults[Expel]+r.Faults[Wipe]+r.Faults[RollingReplace] > 0},
		{"historical view was opened", r.Views, o.Backups != ""},
		{"history was pruned", r.Dropped, o.Keep > 0},
		{"connection was severed", r.Severed, r.Faults[LostResponses]+r.Faults[DelayedRequests] >= 5},
	} {
		if c.present && c.n == 0 {
			b.add("insufficient coverage: no %s", c.what)
		}
	}
	return b
}

type simulation struct {
	o        Options
	rng      *rand.Rand
	rec      historyRecorder
	net      *Network
	nodes    []*node
	zombies  sync.WaitGroup // goroutines of starting and killed processes
	took     time.Duration
	injected map[Fault]int
	history  *History
	bad      badJobState

	installed chan struct{} // signals a snapshot installation

	removals, joins, views int

	mu      sync.Mutex
	leaders map[uint64]string
	runs    []scheduler.RunID // recent plain runs
	flows   []scheduler.RunID // recent workflows
	movable []scheduler.RunID // recent runs that clients reschedule
}

// node is a cluster member across restarts. The simulation's main goroutine owns
// its fields.
type node struct {
	id          string
	disk        *Disk
	clock       *Clock
	log         logSink
	starts      int
	mu          sync.Mutex   // guards live for other goroutines
	live        *nodeProcess // nil while down
	impairments int          // active faults that exclude it from the quorum

	rejoining bool // wiped and not yet a voter again
	joins     bool // rejoins through ProcessConfig.Join
}

const baseLatency = 500 * time.Microsecond

func (w *simulation) run(ctx context.Context) {
	if w.o.Keep > 0 {
		clock.Sleep(ctx, time.Hour-20*time.Second)
	}
	w.rng = rand.New(rand.NewPCG(w.o.Seed, 0x73696d))
	w.rec.began = time.Now()
	w.installed = make(chan struct{}, 1)
	w.bad.killed, w.bad.over = make(chan fatalAttempt), make(chan struct{})
	w.net = NewNetwork(w.o.Seed, LinkConfig{Latency: baseLatency, Jitter: baseLatency})
	for i := range w.o.Nodes {
		w.nodes = append(w.nodes, &node{
			id: fmt.Sprintf("n%d", i+1), clock: NewClock(),
			disk: NewDisk(w.o.Seed*31+uint64(i), 200*time.Microsecond, time.Millisecond),
		})
	}

	for _, n := range w.nodes {
		w.start(ctx, n)
	}
	began := time.Now()
	sampling, stop := context.WithCancel(ctx)
	var sampler sync.WaitGroup
	sampler.Go(func() { w.watch(sampling) })
	if w.o.BadJobs {
		w.injectBadJobs(ctx)
	} else {
		w.injectFaults(ctx)
	}
	w.rec.logf("", "--- faults stop")
	w.heal(ctx)
	clock.Sleep(ctx, w.o.Recovery)
	w.rec.logf("", "--- stable phase")
	stable := time.Now()
	w.watchStalledRuns(ctx, w.o.Stable)
	end := time.Now()
	w.took = end.Sub(began)
	w.rec.logf("", "--- end of load")
	stop()
	sampler.Wait()
	w.finish(ctx, stable, end)
	// synctest treats goroutines that are still asleep as a deadlock.
	w.zombies.Wait()
	time.Sleep(time.Hour)
}

func (w *simulation) watch(ctx context.Context) {
	for clock.Sleep(ctx, 500*time.Millisecond) {
		w.sample()
	}
}

func (w *simulation) sample() {
	for _, n := range w.nodes {
		if l := n.current(); l != nil {
			l.sample()
		}
	}
}
