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
	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/sim"
	"github.com/escapement-go/scheduler/internal/test/thorough"
)

// newLife makes the scheduler of one life of a simulated node.
func newLife(l sim.Life) (*scheduler.Scheduler, error) {
	opts := append([]scheduler.Option{
		scheduler.WithNodeID(l.ID),
		scheduler.WithLogger(l.Logger),
		apitest.Root.Test(bridge.Parts{
			Clock: l.Clock, OpenLog: l.OpenLog, Storage: func() (node.Storage, error) { return l.OpenStorage(), nil }, Behind: l.Trailing,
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
	o.New, o.Inside = newLife, func(s *scheduler.Scheduler) *cluster.Node { return apitest.Root.Node(s).Raft() }
	o.Restore = func(to sim.Mount, backups string, t time.Time, id string) error {
		log, err := to.OpenLog()
		if err != nil {
			return err
		}
		return node.RestoreInto(to.OpenStorage(nil), log, backups, t, id)
	}
	r := sim.Run(t, o)
	faults := 0
	for _, n := range r.Faults {
		faults += n
	}
	t.Logf("seed %d: %v in %v (%.0f times as fast), %d calls, %d acknowledged, %d ticks, %d workflows, %d entries, %d faults, %d lives, %d changes of leader, %d torn writes, %d copies installed, %d connections severed, %d removals, %d joins, %d preempted",
		o.Seed, r.Virtual.Round(time.Second), r.Real.Round(time.Millisecond), r.Virtual.Seconds()/r.Real.Seconds(),
		r.Calls, r.Acks, r.Ticks, r.Flows, r.Entries, faults, r.Lives, r.Leaders, r.Tears, r.Installs, r.Severed, r.Removals, r.Joins, r.Preempted)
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

// brief is a simulation that finds most of what can be found: make sim has longer ones too.
func brief(o sim.Options) sim.Options {
	o.Faulty = time.Minute
	return o
}

// briefer is brief in CI, and shorter for who waits for go test. In make sim the one for long begins with the same.
func briefer(t *testing.T, o sim.Options) sim.Options {
	t.Helper()
	if envInt(t, forMinutes, 0) != 0 {
		t.Skip("TestSim_for_long has it")
	}
	o.Faulty = time.Duration(thorough.Rounds(t, 10, 60)) * time.Second
	return o
}

// inCI leaves a simulation to CI, or to who names a seed.
func inCI(t *testing.T) {
	t.Helper()
	if os.Getenv("ESCAPEMENT_SEED") == "" {
		thorough.Only(t)
	}
}

// notInShortLoop leaves a simulation to make sim, or to who names a seed.
func notInShortLoop(t *testing.T) {
	t.Helper()
	if os.Getenv("ESCAPEMENT_SEED") == "" && envInt(t, forMinutes, 0) == 0 {
		t.Skip("make sim has it; ESCAPEMENT_SEED=1 runs it here")
	}
}

func TestSim_one_node(t *testing.T) {
	inCI(t)
	for _, seed := range seeds(t) {
		simulate(t, briefer(t, sim.Options{Seed: seed}))
	}
}

func TestSim_three_nodes(t *testing.T) {
	for _, seed := range seeds(t) {
		simulate(t, briefer(t, sim.Options{Seed: seed, Nodes: 3, Pace: time.Second}))
	}
}

// Whatever happens to the nodes, each moment since the archive began can be opened at the end, and is as it was.
func TestSim_the_past_is_opened(t *testing.T) {
	notInShortLoop(t)
	for _, seed := range seeds(t) {
		simulate(t, brief(sim.Options{Seed: seed, Nodes: 3, Pace: time.Second, Backups: t.TempDir()}))
	}
}

// Retention drops an hour in which workflows began that still live. What their steps have returned is kept for them.
func TestSim_the_history_is_dropped(t *testing.T) {
	notInShortLoop(t)
	for _, seed := range seeds(t) {
		simulate(t, brief(sim.Options{Seed: seed, Nodes: 3, Pace: time.Second, Keep: 20, NoSchedules: true}))
	}
}

func TestSim_five_nodes(t *testing.T) {
	notInShortLoop(t)
	for _, seed := range seeds(t) {
		simulate(t, brief(sim.Options{Seed: seed, Nodes: 5, Pace: 4 * time.Second}))
	}
}

// Nodes that are cut off for longer than a worker may be out of contact come back
// with what their handlers have done meanwhile, under leases that are no longer
// theirs.
func TestSim_workers_are_given_up(t *testing.T) {
	notInShortLoop(t)
	for _, seed := range seeds(t) {
		simulate(t, brief(givenUp(seed)))
	}
}

func givenUp(seed uint64) sim.Options {
	return sim.Options{
		Seed: seed, Nodes: 3, Pace: time.Second, Calm: 10 * time.Second, Longest: 40 * time.Second,
		Faults: sim.Faults{
			Every: 4 * time.Second, Lasts: 12 * time.Second,
			Kinds: []sim.Fault{sim.CutOff, sim.OneWay, sim.Freeze, sim.DiskHang},
		},
	}
}

// Clocks are hours or years ahead when a leader is lost, and when all nodes start.
func TestSim_clocks_are_wrong_at_elections(t *testing.T) {
	notInShortLoop(t)
	for _, seed := range seeds(t) {
		simulate(t, brief(wrongElections(seed)))
	}
}

func TestSim_clocks_are_wrong_at_boots(t *testing.T) {
	notInShortLoop(t)
	for _, seed := range seeds(t) {
		simulate(t, brief(wrongBoots(seed)))
	}
}

func wrongElections(seed uint64) sim.Options {
	return sim.Options{
		Seed: seed, Nodes: 3, Pace: time.Second,
		Faults: sim.Faults{Every: 5 * time.Second, Kinds: []sim.Fault{sim.WrongElection, sim.WrongElection, sim.Crash}},
	}
}

func wrongBoots(seed uint64) sim.Options {
	return sim.Options{Seed: seed, Faults: sim.Faults{Every: 10 * time.Second, Kinds: []sim.Fault{sim.WrongBoot, sim.WrongBoot, sim.Restart}}}
}

// Nodes leave, are taken out and lose their disks, and come back with empty ones, while
// faults and load go on.
func TestSim_members_come_and_go(t *testing.T) {
	inCI(t)
	for _, seed := range seeds(t) {
		simulate(t, briefer(t, comeAndGo(seed)))
	}
}

func comeAndGo(seed uint64) sim.Options {
	return sim.Options{
		Seed: seed, Nodes: 3, Pace: time.Second, Trailing: 1,
		Faults: sim.Faults{
			Kinds: []sim.Fault{sim.Leave, sim.Expel, sim.Wipe, sim.CutOff, sim.Crash, sim.Restart, sim.Stragglers, sim.DiskSlow},
		},
	}
}

// Connections die with the answers to what was carried out, and what was sent arrives
// when the caller has asked again and another node leads.
func TestSim_answers_are_lost(t *testing.T) {
	notInShortLoop(t)
	for _, seed := range seeds(t) {
		simulate(t, brief(lostAnswers(seed)))
	}
}

func lostAnswers(seed uint64) sim.Options {
	return sim.Options{
		Seed: seed, Nodes: 3, Pace: time.Second,
		Faults: sim.Faults{
			Every: 2 * time.Second,
			Kinds: []sim.Fault{sim.LostAnswers, sim.Stragglers, sim.Stragglers, sim.CutOff, sim.Restart, sim.Crash},
		},
	}
}

// Nodes that were away for so long that nobody has kept what they lack come back by
// copies of the leader's state, while faults and load go on.
func TestSim_copies_are_installed(t *testing.T) {
	notInShortLoop(t)
	for _, seed := range seeds(t) {
		simulate(t, leftBehind(seed))
	}
}

func leftBehind(seed uint64) sim.Options {
	return sim.Options{
		Seed: seed, Nodes: 3, Pace: 500 * time.Millisecond, Trailing: 1, Faulty: 3 * time.Minute,
		Faults: sim.Faults{Kinds: []sim.Fault{
			sim.Absence, sim.Absence, sim.Absence, sim.Crash, sim.Restart, sim.Resets, sim.CutOff, sim.DiskError, sim.SlowNet,
		}},
	}
}

// Whatever strikes the leader, without a rest, no tick is lost and none is doubled.
func TestSim_leaders_fall_one_after_the_other(t *testing.T) {
	notInShortLoop(t)
	for _, seed := range seeds(t) {
		const want = 5
		if r := simulate(t, brief(fallingLeaders(seed))); r.Leaders < want {
			t.Errorf("changes of leader: got %d, want at least %d", r.Leaders, want)
		}
	}
}

func fallingLeaders(seed uint64) sim.Options {
	return sim.Options{
		Seed: seed, Nodes: 3, Pace: 2 * time.Second,
		Faults: sim.Faults{
			Every: time.Second, Lasts: time.Second, Leader: true,
			Kinds: []sim.Fault{sim.Crash, sim.PowerCut, sim.Restart, sim.CutOff, sim.OneWay, sim.Freeze, sim.DiskHang},
		},
	}
}

// Tenants that ask for more than all workers can do get their shares, whoever leads, and long runs make room for urgent ones.
func TestSim_tenants_ask_for_too_much(t *testing.T) {
	notInShortLoop(t)
	for _, seed := range seeds(t) {
		simulate(t, brief(crowded(seed)))
	}
}

func crowded(seed uint64) sim.Options {
	return sim.Options{
		Seed: seed, Nodes: 3, Pace: time.Second, Calm: time.Minute, Crowd: true, NoSchedules: true,
		Faults: sim.Faults{Every: 10 * time.Second, Lasts: 2 * time.Second, Kinds: []sim.Fault{sim.Crash, sim.Restart, sim.CutOff}},
	}
}

func TestSim_RollingReplacement(t *testing.T) {
	notInShortLoop(t)
	for _, seed := range seeds(t) {
		simulate(t, rollingReplacement(seed))
	}
}

func rollingReplacement(seed uint64) sim.Options {
	return sim.Options{
		Seed: seed, Nodes: 3, Pace: time.Second, Trailing: 1, Faulty: time.Minute,
		Faults: sim.Faults{
			Every: 6 * time.Second,
			Kinds: []sim.Fault{sim.RollingReplace, sim.RollingReplace, sim.LostAnswers, sim.Stragglers, sim.Restart},
		},
	}
}

// Add every seed that finds a bug here, with its scenario. A seed fixes faults
// and load but not goroutine scheduling, so the bug also needs its own test.
func TestSim_RegressionSeeds(t *testing.T) {
	notInShortLoop(t)
	for name, o := range map[string]sim.Options{
		"stale snapshot truncates the log":           comeAndGo(1795990880),
		"unique key expiry diverges after a restart": wrongBoots(1799400006),
		"historical view ends at a no-op entry":      brief(sim.Options{Seed: 4, Nodes: 3, Pace: time.Second, Backups: t.TempDir()}),
	} {
		t.Run(name, func(t *testing.T) { simulate(t, o) })
	}
}

func envInt(t *testing.T, name string, usual int) int {
	t.Helper()
	s := os.Getenv(name)
	if s == "" {
		return usual
	}
	n, err := strconv.Atoi(s)
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	return n
}

// forMinutes names the environment variable by which make sim says for how long to simulate.
const forMinutes = "ESCAPEMENT_SIM_FOR_MINUTES"

// As many simulations of all kinds as fit into a time; see make sim.
func TestSim_for_long(t *testing.T) {
	minutes := envInt(t, forMinutes, 0)
	if minutes == 0 {
		t.Skip("make sim runs it")
	}
	began := time.Now()
	seed := uint64(began.Unix()) // another one each time: a failure tells it
	if os.Getenv("ESCAPEMENT_SEED") != "" {
		seed = seeds(t)[0]
	}
	for ; time.Since(began) < time.Duration(minutes)*time.Minute; seed++ {
		all := []sim.Options{
			{Seed: seed},
			{Seed: seed, Nodes: 3, Pace: time.Second},
			givenUp(seed),
			lostAnswers(seed),
			leftBehind(seed),
			fallingLeaders(seed),
			{Seed: seed, Nodes: 5, Pace: 2 * time.Second},
			comeAndGo(seed),
			wrongElections(seed),
			wrongBoots(seed),
			crowded(seed),
			rollingReplacement(seed),
		}
		for _, o := range all {
			if simulate(t, o); t.Failed() {
				return // what was found is the end of the output
			}
		}
	}
}

// How fast simulated time goes by, without faults.
func TestSim_speed(t *testing.T) {
	if os.Getenv("ESCAPEMENT_SIM_SPEED") == "" {
		t.Skip("ESCAPEMENT_SIM_SPEED is not set")
	}
	for _, nodes := range []int{1, 3} {
		const clients = 4 // of each node
		for _, o := range []sim.Options{
			{Idle: true, Calm: time.Hour},
			{Pace: time.Duration(nodes) * clients * 100 * time.Millisecond, Calm: 10 * time.Minute}, // ten calls a second in all
		} {
			o.Nodes, o.NoSchedules, o.Faults.Every, o.Faulty, o.Recovery = nodes, true, -1, time.Second, time.Second
			simulate(t, o)
		}
	}
}
