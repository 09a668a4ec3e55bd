//go:build unix

// Command failover measures the gap in ticks after the leader is killed or stopped
// gracefully. It runs three durable nodes as separate processes on loopback.
//
//	go run ./failover [-rounds n] [-stops n] [-interval d] [-overlap skip|allow] [-heartbeat d] [-v]
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/bench/internal/program"
	"github.com/escapement-go/scheduler/bench/internal/spread"
	"github.com/escapement-go/scheduler/internal/test/harness"
)

var (
	rounds    = flag.Int("rounds", 20, "number of leader kills")
	stops     = flag.Int("stops", 5, "number of graceful leader stops")
	interval  = flag.Duration("interval", 20*time.Millisecond, "tick interval")
	overlap   = flag.String("overlap", "allow", "overlap policy: allow, or skip to wait for the dead leader's run")
	heartbeat = flag.Duration("heartbeat", 0, "Raft heartbeat and election timeout; the lease is 4/5 of it (0: defaults)")
	verbose   = flag.Bool("v", false, "print each round")
)

func main() {
	harness.Main(map[string]harness.SubprocessMainFunc{"node": node})
	program.Main(run)
}

type nodeConfig struct {
	Interval, Heartbeat time.Duration
	Skip                bool
}

type nodeProcessMessage struct {
	Started bool               `json:",omitempty"` // the scheduler is ready
	Leader  string             `json:",omitempty"` // observed leader, or "none"
	Ran     int64              `json:",omitempty"` // handler start in Unix nanoseconds
	Tick    int64              `json:",omitempty"` // its nominal time
	Ledger  *tickOutcomeCounts `json:",omitempty"`
}

type tickOutcomeCounts struct {
	Ticks, Merged, Skipped, Other, Gaps int
	Ran                                 []int64 // nominal times
}

const schedule = "beat"

var beat = scheduler.NewJob[int]("beat")

// node is the entry point of a child process.
func node(c *harness.ParentProcessConn) error {
	var a harness.NodeArgs
	var e nodeConfig
	if err := errors.Join(c.Parse(&a), json.Unmarshal(a.Extra, &e)); err != nil {
		return err
	}

	cfg := a.Config()
	cfg.Heartbeat, cfg.Election, cfg.Lease = e.Heartbeat, e.Heartbeat, e.Heartbeat*4/5
	policy := scheduler.OverlapAllow
	if e.Skip {
		policy = scheduler.OverlapSkip
	}

	s, err := scheduler.New(
		scheduler.WithDataDir(a.Dir),
		scheduler.WithCluster(cfg),
		scheduler.WithLogger(slog.New(slog.NewTextHandler(os.Stderr, nil))),
		scheduler.WithFunc(beat, func(ctx context.Context, _ int) error {
			c.Report(nodeProcessMessage{Ran: time.Now().UnixNano(), Tick: scheduler.Current(ctx).ScheduledAt().UnixNano()})
			return nil
		}),
		scheduler.WithSchedule(schedule, scheduler.Every(e.Interval), beat.With(0), scheduler.Overlap(policy)),
	)
	if err != nil {
		return err
	}

	ctx := context.Background()
	if err := s.Start(ctx); err != nil {
		return err
	}
	c.Report(nodeProcessMessage{Started: true})
	go watch(ctx, s, c) // exits with the process

	for order := ""; c.Receive(&order); {
		switch order {
		case "ledger":
			t, err := count(ctx, s)
			if err != nil {
				return err
			}
			c.Report(nodeProcessMessage{Ledger: &t})
		case "stop":
			return s.Shutdown(ctx)
		}
	}
	return nil // exit without a graceful shutdown
}

func watch(ctx context.Context, s *scheduler.Scheduler, c *harness.ParentProcessConn) {
	for seen := "?"; ; time.Sleep(5 * time.Millisecond) {
		h := s.Health(ctx)
		leader := h.Leader
		if h.Role != "leader" && leader == h.Node || leader == "" {
			leader = "none" // not leading yet
		}
		if leader != seen {
			seen = leader
			c.Report(nodeProcessMessage{Leader: leader})
		}
	}
}

// count tallies the schedule's ticks by outcome. The result's Gaps field counts the
// places where a tick is missing or recorded twice.
func count(ctx context.Context, s *scheduler.Scheduler) (t tickOutcomeCounts, err error) {
	var last time.Time
	for tick, err := range s.Ticks(scheduler.Linearizable(ctx), schedule, time.Time{}, time.Unix(0, math.MaxInt64)) {
		if err != nil {
			return t, err
		}
		t.Ticks++
		switch tick.Outcome {
		case scheduler.TickRan:
			t.Ran = append(t.Ran, tick.Nominal.UnixNano())
		case scheduler.TickMerged:
			t.Merged++
		case scheduler.TickSkipped:
			t.Skipped++
		default:
			t.Other++
		}
		if !last.IsZero() && tick.Nominal.Sub(last) != *interval {
			t.Gaps++
		}
		last = tick.Nominal
	}
	return t, nil
}

type handlerStartEvent struct {
	node string
	at   time.Time
}

type testCluster struct {
	*harness.ProcessCluster
	ids []string

	mu      sync.Mutex // guards all below
	started map[string]bool
	leader  map[string]string // as each node sees it
	starts  []handlerStartEvent
	ran     map[int64]int // handler invocations per tick
	ledger  *tickOutcomeCounts
}

func (t *testCluster) handleEvent(id string, _ int, line []byte) {
	var w nodeProcessMessage
	if json.Unmarshal(line, &w) != nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	switch {
	case w.Started:
		t.started[id] = true
	case w.Leader != "":
		t.leader[id] = w.Leader
	case w.Ran != 0:
		t.starts = append(t.starts, handlerStartEvent{id, time.Unix(0, w.Ran)})
		t.ran[w.Tick]++
	case w.Ledger != nil:
		t.ledger = w.Ledger
	}
}

// awaitTimeout is generous because its only purpose is to detect a hung cluster.
const awaitTimeout = 60 * time.Second

// await polls until the callback returns true. It locks t.mu around each call.
func (t *testCluster) await(ctx context.Context, what string, is func() bool) error {
	for end := time.Now().Add(awaitTimeout); ; {
		t.mu.Lock()
		ok := is()
		t.mu.Unlock()
		if ok {
			return nil
		}
		if time.Now().After(end) {
			for _, id := range t.ids {
				fmt.Fprintf(os.Stderr, "node %s:\n%s\n", id, t.Process(id).Log())
			}
			return fmt.Errorf("waiting for %s: timed out after %v", what, awaitTimeout)
		}
		if err := program.Pause(ctx, 5*time.Millisecond); err != nil {
			return err
		}
	}
}

// steady waits until all nodes are running and agree on a leader, and returns the
// leader's ID.
func (t *testCluster) steady(ctx context.Context) (leader string, err error) {
	err = t.await(ctx, "a cluster of three", func() bool {
		leader = t.leader[t.ids[0]]
		for _, id := range t.ids {
			if !t.started[id] || t.leader[id] != leader {
				return false
			}
		}
		return leader != "none"
	})
	return leader, err
}

func (t *testCluster) start(id string) error {
	t.mu.Lock()
	t.started[id] = false
	t.mu.Unlock()
	_, err := t.Start(id)
	return err
}

func run(ctx context.Context, p *program.BenchmarkConfig) error {
	n, m := program.Pick(p, *rounds, 2), program.Pick(p, *stops, 1)
	t := &testCluster{ids: []string{"a", "b", "c"}, started: make(map[string]bool), leader: make(map[string]string), ran: make(map[int64]int)}
	var err error
	t.ProcessCluster, err = harness.NewProcessCluster(p.Dir, "node", nodeConfig{*interval, *heartbeat, *overlap == "skip"}, t.handleEvent, t.ids...)
	if err != nil {
		return err
	}
	defer t.Close() // there is no network to close

	for _, id := range t.ids {
		if err := t.start(id); err != nil {
			return err
		}
	}

	var kills, stopped []time.Duration
	for i := range n + m {
		gap, err := t.round(ctx, i >= n)
		if err != nil {
			return err
		}
		if i < n {
			kills = append(kills, gap)
		} else {
			stopped = append(stopped, gap)
		}
	}

	fmt.Printf("kill -9 of the leader, until the next tick starts on a survivor: %v\n", spread.Of(kills))
	fmt.Printf("graceful leader stop, longest gap between starts: %v\n", spread.Of(stopped))
	return t.verify(ctx)
}

// round stops the leader, measures how long ticks are interrupted, and restarts the node.
func (t *testCluster) round(ctx context.Context, gracefully bool) (gap time.Duration, err error) {
	leader, err := t.steady(ctx)
	if err != nil {
		return 0, err
	}

	// Randomize the phase of the Raft timers.
	if err := program.Pause(ctx, time.Second+time.Duration(rand.Int64N(int64(time.Second)))); err != nil {
		return 0, err
	}

	t.mu.Lock()
	t.starts = t.starts[:0]
	t.mu.Unlock()
	ended := time.Now()

	if victim := t.Process(leader); gracefully {
		err = victim.Send("stop")
	} else {
		victim.Signal(syscall.SIGKILL)
	}
	if err != nil {
		return 0, err
	}

	// Prefetched ticks start before the gap, so wait for a second of ticks after it.
	err = t.await(ctx, "the next tick", func() bool {
		gap = t.pause(leader, ended, gracefully)
		return gap != 0
	})
	if err != nil {
		return 0, err
	}

	<-t.Process(leader).Done()
	if gracefully {
		if err := t.Process(leader).Err(); err != nil {
			return 0, fmt.Errorf("shutdown: %w\n%s", err, t.Process(leader).Log())
		}
	}

	if *verbose {
		fmt.Printf("%s ms\n", spread.Ms(gap))
	}
	return gap, t.start(leader)
}

// pause measures how long the cluster started no runs after its leader was stopped, at
// the time given by ended. It returns 0 if it is too early to tell: a gap counts only
// once it has been followed by a full second of run starts.
func (t *testCluster) pause(leader string, ended time.Time, gracefully bool) (longest time.Duration) {
	var at []time.Time
	for _, s := range t.starts {
		if s.at.After(ended) && (gracefully || s.node != leader) {
			at = append(at, s.at)
		}
	}
	slices.SortFunc(at, time.Time.Compare)
	last, until := ended, time.Time{}
	for _, s := range at {
		if d := s.Sub(last); d > longest {
			longest, until = d, s
		}
		last = s
	}
	if until.IsZero() || last.Sub(until) < time.Second || last.Sub(ended) < 2*time.Second {
		return 0
	}
	if gracefully {
		return longest
	}
	return until.Sub(ended)
}

// verify compares handler invocations with the schedule's tick history.
func (t *testCluster) verify(ctx context.Context) error {
	if _, err := t.steady(ctx); err != nil {
		return err
	}

	if err := t.Process(t.ids[0]).Send("ledger"); err != nil {
		return err
	}
	if err := t.await(ctx, "the ledger", func() bool { return t.ledger != nil }); err != nil {
		return err
	}

	l := t.ledger
	t.mu.Lock()
	defer t.mu.Unlock()

	twice, wrongly := 0, 0
	for tick, n := range t.ran {
		if n > 1 {
			twice++
		}
		if _, is := slices.BinarySearch(l.Ran, tick); !is && tick <= l.Ran[len(l.Ran)-1] {
			wrongly++
		}
	}

	fmt.Printf("%d ticks: %d ran, %d merged, %d skipped, %d other; %d handlers started, %d repeated after a kill\n",
		l.Ticks, len(l.Ran), l.Merged, l.Skipped, l.Other, len(t.ran), twice)
	if l.Gaps > 0 {
		return fmt.Errorf("%d ticks have a missing or duplicate outcome", l.Gaps)
	}
	if wrongly > 0 {
		return fmt.Errorf("%d ticks ran but were recorded with another outcome", wrongly)
	}
	return nil
}
