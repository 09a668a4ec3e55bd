//go:build unix

package harness_test

import (
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/crashtest"
	"github.com/escapement-go/scheduler/internal/test/harness"
	"github.com/escapement-go/scheduler/internal/test/testmain"
	"github.com/escapement-go/scheduler/internal/test/thorough"
)

var (
	rounds = flag.Int("rounds", harness.EnvInt("ESCAPEMENT_CLUSTER_ROUNDS", 0), "number of fault rounds; 0 selects a few")
	seed   = flag.Int("seed", harness.EnvInt("ESCAPEMENT_CLUSTER_SEED", 0), "random seed; 0 uses the clock")
	only   = flag.String("fault", "", "name of the only fault to inject")
)

func TestMain(m *testing.M) {
	harness.Main(map[string]harness.SubprocessMainFunc{"node": nodeRole, "shop": shopRole})
	testmain.Run(m)
}

// testTimeout bounds waits for events that must happen.
const testTimeout = 5 * time.Minute

// Each round injects a fault into three nodes under load. Afterward every
// acknowledged run must have one correct result, every tick one outcome, and all
// nodes must agree.
func TestLongCluster_SurvivesProcessFaults(t *testing.T) {
	t.Parallel()
	if *rounds == 0 {
		*rounds = thorough.Rounds(t, 1, 4)
	}
	randSeed := *seed
	if randSeed == 0 {
		randSeed = int(time.Now().UnixNano() % math.MaxInt32)
	}
	t.Logf("seed %d", randSeed)
	c := newTestCluster(t, uint64(randSeed))
	rnd := rand.New(rand.NewPCG(uint64(randSeed), 0))
	names := slices.Sorted(maps.Keys(faults))
	rnd.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
	if *only != "" {
		names = []string{*only}
	}
	for round := range *rounds {
		name := names[round%len(names)]
		c.note("round %d: %s", round+1, name)
		c.send(command{Do: "load"}, c.ids...)
		c.await("a call", c.ids, func() bool { return len(c.acks) > 0 }) // a round that kills all nodes might otherwise have none
		c.sleep(rnd, 200, 700)
		faults[name](c, rnd)
		c.recover()
		c.sleep(rnd, 100, 500)
		acks, attempts, ticks := c.acked, c.attempts, c.ticked
		c.verify()
		if acks, attempts, ticks = c.acked-acks, c.attempts-attempts, c.ticked-ticks; min(acks, attempts, ticks) == 0 {
			t.Errorf("round %d is empty: %d calls acknowledged, %d attempts, %d ticks", round+1, acks, attempts, ticks)
		}
		if t.Failed() {
			return
		}
	}
	if *rounds < 1 {
		t.Errorf("rounds must be positive, got %d", *rounds)
	}
	t.Logf("%d rounds: %d calls acknowledged, %d runs, %d attempts, %d ticks", *rounds, c.acked, len(c.known), c.attempts, c.ticked)
}

var faults = map[string]func(c *testCluster, rnd *rand.Rand){
	"kill leader": func(c *testCluster, rnd *rand.Rand) {
		c.kill(c.leader())
		c.sleep(rnd, 0, 2500)
	},
	"kill follower": func(c *testCluster, rnd *rand.Rand) {
		c.kill(c.follower(rnd))
		c.sleep(rnd, 0, 2000)
	},
	"kill majority": func(c *testCluster, rnd *rand.Rand) {
		c.kill(c.leader())
		c.sleep(rnd, 0, 300)
		c.kill(c.follower(rnd))
		c.sleep(rnd, 0, 2000)
	},
	"kill all, all addresses change": func(c *testCluster, rnd *rand.Rand) {
		for _, i := range rnd.Perm(len(c.ids)) {
			c.kill(c.ids[i])
		}
		if err := c.InsertProxies(); err != nil {
			c.t.Fatal(err)
		}
	},
	"freeze leader": func(c *testCluster, rnd *rand.Rand) {
		id := c.leader()
		c.Process(id).Signal(syscall.SIGSTOP)
		c.sleep(rnd, 100, 4000)
		c.Process(id).Signal(syscall.SIGCONT)
	},
	"freeze follower, kill leader": func(c *testCluster, rnd *rand.Rand) {
		id := c.follower(rnd)
		c.Process(id).Signal(syscall.SIGSTOP)
		c.sleep(rnd, 0, 1500)
		c.kill(c.leader())
		c.sleep(rnd, 0, 1000)
		c.Process(id).Signal(syscall.SIGCONT)
		c.sleep(rnd, 0, 1500)
	},
	"isolate leader": func(c *testCluster, rnd *rand.Rand) {
		c.Isolate(c.leader())
		c.sleep(rnd, 200, 4000)
	},
	"isolate follower": func(c *testCluster, rnd *rand.Rand) {
		c.Isolate(c.follower(rnd))
		c.sleep(rnd, 200, 4000)
	},
	"leader cannot send": func(c *testCluster, rnd *rand.Rand) {
		id := c.leader()
		for _, other := range without(c.ids, id) {
			c.Cut(id, other)
		}
		c.sleep(rnd, 200, 4000)
	},
	"leader cannot receive": func(c *testCluster, rnd *rand.Rand) {
		id := c.leader()
		for _, other := range without(c.ids, id) {
			c.Cut(other, id)
		}
		c.sleep(rnd, 200, 4000)
	},
	"one-way partition": func(c *testCluster, rnd *rand.Rand) {
		i := rnd.Perm(len(c.ids))
		c.Cut(c.ids[i[0]], c.ids[i[1]])
		c.sleep(rnd, 200, 4000)
	},
	"connection resets": func(c *testCluster, rnd *rand.Rand) {
		for range 1 + rnd.IntN(10) {
			c.Reset(c.ids[rnd.IntN(len(c.ids))])
			c.sleep(rnd, 0, 200)
		}
	},
	"leader stops": func(c *testCluster, rnd *rand.Rand) {
		c.stop(c.leader())
		c.sleep(rnd, 0, 1000)
	},
	"rolling restart": func(c *testCluster, rnd *rand.Rand) {
		for _, i := range rnd.Perm(len(c.ids)) {
			c.stop(c.ids[i])
			c.start(c.ids[i])
		}
	},
	"kill successive leaders": func(c *testCluster, rnd *rand.Rand) {
		for range 3 {
			id := c.leader()
			c.kill(id)
			c.start(id)
		}
	},
}

// A testCluster is three node processes and their reports.
type testCluster struct {
	*harness.ProcessCluster
	t   *testing.T
	dir string
	ids []string

	mu        sync.Mutex // guards the fields in this block
	changed   chan struct{}
	completed map[string]map[string]int // count by node and command
	leaders   map[string]string         // leader as seen by each node
	acks      []crashtest.SuccessfulAPICall
	seen      []scheduler.Run
	errs      map[string][]string // unexpected errors by node

	timeline  []string // printed on failure
	requested map[string]map[string]int
	known     map[scheduler.RunID]scheduler.Run // runs verified in earlier rounds
	read      map[string]int64                  // event log offset by node
	last      map[string]time.Time              // last verified tick by schedule
	since     time.Time                         // start of the last verification
	applied   uint64                            // index at that verification
	acked     int
	attempts  int
	ticked    int
}

func newTestCluster(t *testing.T, randSeed uint64) *testCluster {
	t.Helper()
	c := &testCluster{
		t: t, dir: t.TempDir(), ids: []string{"a", "b", "c"}, changed: make(chan struct{}),
		errs:      make(map[string][]string),
		completed: make(map[string]map[string]int), requested: make(map[string]map[string]int), leaders: make(map[string]string),
		known: make(map[scheduler.RunID]scheduler.Run), read: make(map[string]int64), last: make(map[string]time.Time),
	}
	for _, id := range c.ids {
		c.completed[id], c.requested[id] = make(map[string]int), make(map[string]int)
	}
	var err error
	c.ProcessCluster, err = harness.NewProcessCluster(c.dir, "node", nodeOptions{randSeed, 300 * time.Millisecond}, c.handleReport, c.ids...)
	if err == nil {
		err = c.InsertProxies()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := c.Close(); err != nil {
			t.Error(err)
		}
		if t.Failed() {
			c.logFailure()
		}
	})
	for _, id := range c.ids {
		c.launch(id)
	}
	c.awaitCommand("start", c.ids...)
	return c
}

// logFailure prints the timeline and each node's errors and log.
func (c *testCluster) logFailure() {
	for _, line := range c.timeline {
		c.t.Log(line)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, id := range c.ids {
		c.t.Logf("node %s reported %d errors: %s", id, len(c.errs[id]), strings.Join(c.errs[id], "; "))
		if p := c.Process(id); p != nil {
			const limit = 20_000
			log := p.Log()
			c.t.Logf("node %s:\n%s", id, log[max(0, len(log)-limit):])
		}
	}
}

func (c *testCluster) note(format string, args ...any) {
	c.timeline = append(c.timeline, time.Now().Format("15:04:05.000 ")+fmt.Sprintf(format, args...))
}

func (c *testCluster) handleReport(id string, _ int, line []byte) {
	var w nodeReport
	if err := json.Unmarshal(line, &w); err != nil {
		w.Fault = fmt.Sprintf("node %s sent invalid report %q: %v", id, line, err)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case w.Fault != "":
		c.errs[id] = append(c.errs[id], w.Fault)
	case w.Did != "":
		c.completed[id][w.Did]++
	case w.Leader != "":
		c.leaders[id] = w.Leader
	case w.Ack.Op == crashtest.OpEnded:
		c.seen = append(c.seen, *w.Ack.Ended)
	default:
		c.acks = append(c.acks, *w.Ack)
	}
	close(c.changed)
	c.changed = make(chan struct{})
}

// await waits for a condition, evaluated under mu, and fails if one of the given
// nodes exits.
func (c *testCluster) await(what string, ids []string, cond func() bool) {
	c.t.Helper()
	timer := time.NewTimer(testTimeout)
	defer timer.Stop()
	for {
		c.mu.Lock()
		ok, more := cond(), c.changed
		c.mu.Unlock()
		if ok {
			return
		}
		for _, id := range ids {
			if !c.isRunning(id) {
				c.t.Fatalf("%s: node %s exited: %v", what, id, c.Process(id).Err())
			}
		}
		select {
		case <-more:
		case <-time.After(100 * time.Millisecond):
		case <-timer.C:
			for _, id := range c.ids {
				c.Process(id).DumpStacks()
			}
			c.t.Fatalf("%s: timed out after %v", what, testTimeout)
		}
	}
}

// send sends a command to nodes and waits for them to complete it.
func (c *testCluster) send(o command, ids ...string) {
	c.t.Helper()
	for _, id := range ids {
		if err := c.Process(id).Send(o); err != nil {
			c.t.Fatalf("%s: send to node %s: %v", o.Do, id, err)
		}
	}
	c.awaitCommand(o.Do, ids...)
}

// awaitCommand waits for nodes to complete a command.
func (c *testCluster) awaitCommand(what string, ids ...string) {
	c.t.Helper()
	for _, id := range ids {
		c.requested[id][what]++
	}
	c.await(what, ids, func() bool {
		return !slices.ContainsFunc(ids, func(id string) bool { return c.completed[id][what] < c.requested[id][what] })
	})
}

func (c *testCluster) sleep(rnd *rand.Rand, from, to int) {
	c.t.Helper()
	if err := harness.Sleep(c.t.Context(), time.Duration(from+rnd.IntN(to-from))*time.Millisecond); err != nil {
		c.t.Fatal(err)
	}
}

// leader waits until a majority follows one node, and returns it.
func (c *testCluster) leader() (id string) {
	c.t.Helper()
	c.await("a leader", nil, func() bool {
		for _, id = range c.ids {
			votes := 0
			for _, by := range c.ids {
				if c.leaders[by] == id && (c.leaders[id] == id || by == id) {
					votes++
				}
			}
			if votes >= 2 {
				return true
			}
		}
		return false
	})
	return id
}

// follower returns a running non-leader. It may have to wait while two nodes both
// claim leadership.
func (c *testCluster) follower(rnd *rand.Rand) string {
	c.t.Helper()
	var list []string
	c.await("a follower", nil, func() bool {
		list = slices.DeleteFunc(slices.Clone(c.ids), func(id string) bool { return c.leaders[id] == id || !c.isRunning(id) })
		return len(list) > 0
	})
	return list[rnd.IntN(len(list))]
}

func (c *testCluster) isRunning(id string) bool {
	select {
	case <-c.Process(id).Done():
		return false
	default:
		return true
	}
}

func (c *testCluster) kill(id string) {
	c.t.Helper()
	c.note("kill %s", id)
	p := c.Process(id)
	p.Kill()
	if p.Panicked() {
		c.t.Fatalf("node %s panicked before it was killed", id)
	}
	c.markStopped(id)
}

func (c *testCluster) markStopped(id string) {
	c.mu.Lock()
	c.leaders[id] = ""
	c.mu.Unlock()
}

func (c *testCluster) stop(id string) {
	c.t.Helper()
	c.note("stop %s", id)
	p := c.Process(id)
	if err := p.Send(command{Do: "stop"}); err != nil {
		c.t.Fatal(err)
	}
	c.await("stop", nil, func() bool { return !c.isRunning(id) })
	if err := p.Err(); err != nil {
		c.t.Errorf("stop node %s: %v", id, err)
	}
	c.markStopped(id)
}

func (c *testCluster) launch(id string) {
	c.t.Helper()
	c.note("start %s", id)
	if _, err := c.Start(id); err != nil {
		c.t.Fatal(err)
	}
}

// start starts a node and its workload.
func (c *testCluster) start(id string) {
	c.t.Helper()
	c.launch(id)
	c.awaitCommand("start", id)
	c.send(command{Do: "load"}, id)
}

// recover heals the network and restarts stopped nodes.
func (c *testCluster) recover() {
	c.t.Helper()
	c.note("heal")
	c.Heal()
	var restarted []string
	for _, id := range c.ids {
		if !c.isRunning(id) {
			if p := c.Process(id); p.Panicked() {
				c.t.Fatalf("node %s panicked", id)
			}
			c.launch(id)
			restarted = append(restarted, id)
		}
	}
	c.awaitCommand("start", restarted...)
}
