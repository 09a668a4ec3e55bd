package cluster_test

import (
	"cmp"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/backup"
	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/node/storageops"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/sim"
	"github.com/escapement-go/scheduler/internal/test/thorough"
)

// newSimScheduler creates the scheduler for one process of a simulated node.
func newSimScheduler(l sim.ProcessConfig) (*scheduler.Scheduler, error) {
	opts := append([]scheduler.Option{
		scheduler.WithNodeID(l.ID),
		scheduler.WithLogger(l.Logger),
		apitest.TinyRunCache,
		apitest.Root.Override(bridge.TestOverrides{
			Clock: l.Clock, OpenLog: l.OpenLog, Storage: func() (replica.Storage, error) { return l.OpenStorage(), nil }, TrailingBytes: l.Trailing,
		}),
	}, l.Options...)
	if len(l.Peers) > 1 {
		c := cluster.Config{ID: l.ID, Bind: l.Addr, Network: l.Host, Secret: apitest.Secret}
		for _, id := range slices.Sorted(maps.Keys(l.Peers)) {
			if c.Join = l.Join; len(c.Join) > 0 {
				break
			}
			c.Peers = append(c.Peers, cluster.Peer{ID: id, Address: l.Peers[id]})
		}
		opts = append(opts, scheduler.WithCluster(c))
	}
	return scheduler.New(opts...)
}

func simulate(t *testing.T, o sim.Options) sim.Report {
	t.Helper()
	o.New, o.ClusterNode = newSimScheduler, func(s *scheduler.Scheduler) *cluster.Node { return apitest.Root.Node(s).Replica.Raft() }
	o.Restore = func(to sim.DiskHandle, backups string, at time.Time, id string) error {
		log, err := to.OpenLog()
		if err != nil {
			return err
		}
		plan, err := backup.DirSource{Dir: backups}.Open(t.Context(), "", at)
		if err != nil {
			return err
		}
		return apitest.ErrOf(storageops.RestoreInto(t.Context(), to.OpenStorage(nil), log, plan, id))
	}
	r := sim.Run(t, o)
	faults := 0
	for _, n := range r.Faults {
		faults += n
	}
	t.Logf("seed %d: %v in %v (%.0fx), %d calls, %d acknowledged, %d ticks, %d workflows, %d entries, %d faults, %d processes, %d leader changes, %d torn writes, %d snapshots installed, %d connections severed, %d removals, %d joins, %d preempted",
		o.Seed, r.Virtual.Round(time.Second), r.Real.Round(time.Millisecond), r.Virtual.Seconds()/r.Real.Seconds(),
		r.Calls, r.Acks, r.Ticks, r.Flows, r.Entries, faults, r.Processes, r.Leaders, r.TornWrites, r.Installs, r.Severed, r.Removals, r.Joins, r.Preempted)
	return r
}

// seeds returns the comma-separated seeds in ESCAPEMENT_SEED (default 1).
func seeds(t *testing.T) (all []uint64) {
	t.Helper()
	for field := range strings.SplitSeq(cmp.Or(os.Getenv("ESCAPEMENT_SEED"), "1"), ",") {
		seed, err := strconv.ParseUint(field, 10, 64)
		if err != nil {
			t.Fatalf("ESCAPEMENT_SEED: %v", err)
		}
		all = append(all, seed)
	}
	return all
}

// oneMinute limits faults to one minute, which finds most bugs. make sim also runs
// longer simulations.
func oneMinute(o sim.Options) sim.Options {
	o.Faulty = time.Minute
	return o
}

// quick is like oneMinute in thorough runs, and shorter otherwise.
func quick(t *testing.T, o sim.Options) sim.Options {
	t.Helper()
	if envInt(t, minutesEnv, 0) != 0 {
		t.Skip("covered by TestLongSim_Explore")
	}
	o.Faulty = time.Duration(thorough.Rounds(t, 10, 60)) * time.Second
	return o
}

// skipOutsideMakeSim skips a scenario that CI has no time for, unless a seed is set.
func skipOutsideMakeSim(t *testing.T) {
	t.Helper()
	if os.Getenv("ESCAPEMENT_SEED") == "" && envInt(t, minutesEnv, 0) == 0 {
		t.Skip("run make sim-fixed, or set ESCAPEMENT_SEED=1")
	}
}

func TestLongSim_SingleNode(t *testing.T) {
	for _, seed := range seeds(t) {
		simulate(t, quick(t, sim.Options{Seed: seed}))
	}
}

func TestLongSim_ThreeNodes(t *testing.T) {
	for _, seed := range seeds(t) {
		simulate(t, quick(t, sim.Options{Seed: seed, Nodes: 3, Pace: time.Second}))
	}
}

func TestLongSim_Admission(t *testing.T) {
	for _, seed := range seeds(t) {
		simulate(t, oneMinute(sim.Options{Seed: seed, Nodes: 3, Pace: time.Second, Admission: true, NoSchedules: true}))
	}
}

// A worker fails every attempt, runs hang and runs kill their nodes. All others succeed.
func TestLongSim_BadJobs(t *testing.T) {
	for _, seed := range seeds(t) {
		simulate(t, badJobs(seed, 3))
	}
}

func TestLongSim_BadJobsOnOneNode(t *testing.T) {
	skipOutsideMakeSim(t)
	for _, seed := range seeds(t) {
		simulate(t, badJobs(seed, 1))
	}
}

func badJobs(seed uint64, nodes int) sim.Options {
	return sim.Options{Seed: seed, Nodes: nodes, Pace: 4 * time.Second, Recovery: 90 * time.Second, Stable: 10 * time.Second, BadJobs: true, NoSchedules: true}
}

// Pending runs change their due time, priority and queue while they compete for limits.
func TestLongSim_Reschedule(t *testing.T) {
	for _, seed := range seeds(t) {
		t.Logf("%d reschedules acknowledged", simulate(t, quick(t, rescheduling(seed))).Reschedules)
	}
}

func rescheduling(seed uint64) sim.Options {
	return sim.Options{Seed: seed, Nodes: 3, Pace: time.Second, Admission: true, Reschedule: true, NoSchedules: true}
}

// Despite faults, every point since archiving began can be opened and matches the
// state at that time.
func TestLongSim_HistoricalViews(t *testing.T) {
	skipOutsideMakeSim(t)
	for _, seed := range seeds(t) {
		simulate(t, oneMinute(sim.Options{Seed: seed, Nodes: 3, Pace: time.Second, Backups: t.TempDir()}))
	}
}

// Retention drops an hour in which live workflows started. Their step results must be kept.
func TestLongSim_Retention(t *testing.T) {
	skipOutsideMakeSim(t)
	for _, seed := range seeds(t) {
		simulate(t, oneMinute(sim.Options{Seed: seed, Nodes: 3, Pace: time.Second, Keep: 20, NoSchedules: true}))
	}
}

func TestLongSim_FiveNodes(t *testing.T) {
	skipOutsideMakeSim(t)
	for _, seed := range seeds(t) {
		simulate(t, oneMinute(sim.Options{Seed: seed, Nodes: 5, Pace: 4 * time.Second}))
	}
}

// Nodes partitioned for longer than the worker timeout return with results for
// leases they no longer hold.
func TestLongSim_LostWorkers(t *testing.T) {
	skipOutsideMakeSim(t)
	for _, seed := range seeds(t) {
		simulate(t, oneMinute(lostWorkers(seed)))
	}
}

func lostWorkers(seed uint64) sim.Options {
	return sim.Options{
		Seed: seed, Nodes: 3, Pace: time.Second, Stable: 10 * time.Second, Longest: 40 * time.Second,
		Faults: sim.FaultOptions{
			Every: 4 * time.Second, Lasts: 12 * time.Second,
			Kinds: []sim.Fault{sim.Partition, sim.OneWay, sim.Freeze, sim.DiskHang},
		},
	}
}

// Clocks are hours or years ahead when the leader is lost.
func TestLongSim_SkewAtElection(t *testing.T) {
	skipOutsideMakeSim(t)
	for _, seed := range seeds(t) {
		simulate(t, oneMinute(skewAtElection(seed)))
	}
}

func TestLongSim_SkewAtBoot(t *testing.T) {
	skipOutsideMakeSim(t)
	for _, seed := range seeds(t) {
		simulate(t, oneMinute(skewAtBoot(seed)))
	}
}

func skewAtElection(seed uint64) sim.Options {
	return sim.Options{
		Seed: seed, Nodes: 3, Pace: time.Second,
		Faults: sim.FaultOptions{Every: 5 * time.Second, Kinds: []sim.Fault{sim.SkewAtElection, sim.SkewAtElection, sim.Crash}},
	}
}

func skewAtBoot(seed uint64) sim.Options {
	return sim.Options{Seed: seed, Faults: sim.FaultOptions{Every: 10 * time.Second, Kinds: []sim.Fault{sim.SkewAtBoot, sim.SkewAtBoot, sim.Restart}}}
}

// Under load and faults, nodes leave, are removed or lose their disks, and rejoin empty.
func TestLongSim_MembershipChanges(t *testing.T) {
	for _, seed := range seeds(t) {
		simulate(t, quick(t, membershipChanges(seed)))
	}
}

func membershipChanges(seed uint64) sim.Options {
	return sim.Options{
		Seed: seed, Nodes: 3, Pace: time.Second, Trailing: 1,
		Faults: sim.FaultOptions{
			Kinds: []sim.Fault{sim.Leave, sim.Expel, sim.Wipe, sim.Partition, sim.Crash, sim.Restart, sim.DelayedRequests, sim.DiskSlow},
		},
	}
}

// Responses to committed calls are lost, and delayed requests arrive after a retry
// and a leader change.
func TestLongSim_LostResponses(t *testing.T) {
	skipOutsideMakeSim(t)
	for _, seed := range seeds(t) {
		simulate(t, oneMinute(lostResponses(seed)))
	}
}

func lostResponses(seed uint64) sim.Options {
	return sim.Options{
		Seed: seed, Nodes: 3, Pace: time.Second,
		Faults: sim.FaultOptions{
			Every: 2 * time.Second,
			Kinds: []sim.Fault{sim.LostResponses, sim.DelayedRequests, sim.DelayedRequests, sim.Partition, sim.Restart, sim.Crash},
		},
	}
}

// Under load and faults, nodes fall behind the retained log and catch up from snapshots.
func TestLongSim_Snapshots(t *testing.T) {
	skipOutsideMakeSim(t)
	for _, seed := range seeds(t) {
		simulate(t, longOutages(seed))
	}
}

func longOutages(seed uint64) sim.Options {
	return sim.Options{
		Seed: seed, Nodes: 3, Pace: 500 * time.Millisecond, Trailing: 1, Faulty: 3 * time.Minute,
		Faults: sim.FaultOptions{Kinds: []sim.Fault{
			sim.LongOutage, sim.LongOutage, sim.LongOutage, sim.Crash, sim.Restart, sim.Resets, sim.Partition, sim.DiskError, sim.SlowNet,
		}},
	}
}

// Back-to-back leader failures neither lose nor duplicate ticks.
func TestLongSim_RepeatedFailover(t *testing.T) {
	skipOutsideMakeSim(t)
	for _, seed := range seeds(t) {
		const want = 5
		if r := simulate(t, oneMinute(repeatedFailover(seed))); r.Leaders < want {
			t.Errorf("leader changes = %d, want at least %d", r.Leaders, want)
		}
	}
}

func repeatedFailover(seed uint64) sim.Options {
	return sim.Options{
		Seed: seed, Nodes: 3, Pace: 2 * time.Second,
		Faults: sim.FaultOptions{
			Every: time.Second, Lasts: time.Second, Leader: true,
			Kinds: []sim.Fault{sim.Crash, sim.PowerCut, sim.Restart, sim.Partition, sim.OneWay, sim.Freeze, sim.DiskHang},
		},
	}
}

// The leader's disk fails or lags behind its followers', and all nodes lose power at once.
func TestLongSim_UnsyncedWrites(t *testing.T) {
	skipOutsideMakeSim(t)
	for _, seed := range seeds(t) {
		simulate(t, oneMinute(unsyncedWrites(seed)))
	}
}

func unsyncedWrites(seed uint64) sim.Options {
	return sim.Options{
		Seed: seed, Nodes: 5 - 2*int(seed%2), Pace: time.Second, Trailing: 1,
		Faults: sim.FaultOptions{
			Every: 4 * time.Second, Lasts: time.Second, Leader: true,
			Kinds: []sim.Fault{sim.Blackout, sim.Blackout, sim.Blackout, sim.DiskSlow, sim.DiskHang, sim.DiskError, sim.Freeze, sim.Leave},
		},
	}
}

// Under overload and leader changes, tenants get their shares and urgent runs
// preempt long ones.
func TestLongSim_TenantOverload(t *testing.T) {
	skipOutsideMakeSim(t)
	for _, seed := range seeds(t) {
		simulate(t, oneMinute(tenantOverload(seed)))
	}
}

func tenantOverload(seed uint64) sim.Options {
	return sim.Options{
		Seed: seed, Nodes: 3, Pace: time.Second, Stable: time.Minute, Overload: true, NoSchedules: true,
		Faults: sim.FaultOptions{Every: 10 * time.Second, Lasts: 2 * time.Second, Kinds: []sim.Fault{sim.Crash, sim.Restart, sim.Partition}},
	}
}

func TestLongSim_RollingReplacement(t *testing.T) {
	skipOutsideMakeSim(t)
	for _, seed := range seeds(t) {
		simulate(t, rollingReplacement(seed))
	}
}

func rollingReplacement(seed uint64) sim.Options {
	return sim.Options{
		Seed: seed, Nodes: 3, Pace: time.Second, Trailing: 1, Faulty: time.Minute,
		Faults: sim.FaultOptions{
			Every: 6 * time.Second,
			Kinds: []sim.Fault{sim.RollingReplace, sim.RollingReplace, sim.LostResponses, sim.DelayedRequests, sim.Restart},
		},
	}
}

// Add every seed that finds a bug here, with its scenario. A seed fixes faults
// and load but not goroutine scheduling, so the bug also needs its own test.
func TestLongSim_RegressionSeeds(t *testing.T) {
	for name, o := range map[string]sim.Options{
		"stale snapshot truncates the log":           membershipChanges(1795990880),
		"unique key expiry diverges after a restart": skewAtBoot(1799400006),
		"historical view ends at a no-op entry":      oneMinute(sim.Options{Seed: 4, Nodes: 3, Pace: time.Second, Backups: t.TempDir()}),
	} {
		t.Run(name, func(t *testing.T) { simulate(t, o) })
	}
}

func envInt(t *testing.T, name string, fallback int) int {
	t.Helper()
	s := os.Getenv(name)
	if s == "" {
		return fallback
	}
	n, err := strconv.Atoi(s)
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	return n
}

// minutesEnv sets the time budget of make sim.
const minutesEnv = "ESCAPEMENT_SIM_FOR_MINUTES"

// Runs every scenario with new seeds until the time budget is spent.
func TestLongSim_Explore(t *testing.T) {
	minutes := envInt(t, minutesEnv, 0)
	if minutes == 0 {
		t.Skip("run make sim")
	}
	began := time.Now()
	seed := uint64(began.Unix()) // printed on failure
	if os.Getenv("ESCAPEMENT_SEED") != "" {
		seed = seeds(t)[0]
	}
	for ; time.Since(began) < time.Duration(minutes)*time.Minute; seed++ {
		all := []sim.Options{
			{Seed: seed},
			{Seed: seed, Nodes: 3, Pace: time.Second},
			lostWorkers(seed),
			lostResponses(seed),
			longOutages(seed),
			repeatedFailover(seed),
			unsyncedWrites(seed),
			{Seed: seed, Nodes: 5, Pace: 2 * time.Second},
			membershipChanges(seed),
			skewAtElection(seed),
			skewAtBoot(seed),
			tenantOverload(seed),
			rollingReplacement(seed),
			rescheduling(seed),
			badJobs(seed, 1+2*int(seed%2)),
		}
		for _, o := range all {
			if simulate(t, o); t.Failed() {
				return // keep the failure at the end of the output
			}
		}
		simulateSites(t, seed, 3)
	}
}

// Measures simulation speed without faults.
func TestLongSim_Speed(t *testing.T) {
	if os.Getenv("ESCAPEMENT_SIM_SPEED") == "" {
		t.Skip("ESCAPEMENT_SIM_SPEED is not set")
	}
	for _, nodes := range []int{1, 3} {
		const clients = 4 // per node
		for _, o := range []sim.Options{
			{Idle: true, Stable: time.Hour},
			{Pace: time.Duration(nodes) * clients * 100 * time.Millisecond, Stable: 10 * time.Minute}, // ten calls per second in total
		} {
			o.Nodes, o.NoSchedules, o.Faults.Every, o.Faulty, o.Recovery = nodes, true, -1, time.Second, time.Second
			simulate(t, o)
		}
	}
}
