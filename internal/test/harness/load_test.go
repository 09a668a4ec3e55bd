//go:build unix

package harness_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/crashtest"
	"github.com/escapement-go/scheduler/internal/test/harness"
)

type nodeOptions struct {
	Seed      uint64
	Heartbeat time.Duration
}

// A nodeReport is a message to the parent, with exactly one field set.
type nodeReport struct {
	Ack    *crashtest.SuccessfulAPICall `json:",omitempty"` // an acknowledged call or a finished run
	Did    string                       `json:",omitempty"` // a completed command, or "start"
	Leader string                       `json:",omitempty"` // the observed leader, or "none"
	Fault  string                       `json:",omitempty"` // an unexpected error
}

// A command is a message from the parent.
type command struct {
	Do    string
	Path  string               // dump: output file
	From  time.Time            // dump: earliest run ID time
	After uint64               // dump: only events after this index
	Ticks map[string]time.Time // dump: only ticks after these, by schedule
}

// A nodeDump is one node's view of runs and ticks.
type nodeDump struct {
	Applied uint64
	Level   int
	Runs    []scheduler.Run
	Ledgers map[string][]scheduler.Tick
	Ended   map[scheduler.RunID]int // finish events per run
}

var schedulePeriods = map[string]time.Duration{"fast": 100 * time.Millisecond, "slow": 150 * time.Millisecond, "second": time.Second}

var job = scheduler.NewTask[crashtest.HandlerInput, crashtest.RunResult]("job",
	scheduler.Retry(scheduler.Backoff{Initial: 5 * time.Millisecond, Max: 50 * time.Millisecond, Attempts: 10}))

// A node is the child process under test.
type node struct {
	harness.NodeArgs
	extra    nodeOptions
	child    *harness.ParentProcessConn
	s        *scheduler.Scheduler
	events   *crashtest.EventLog
	stopping atomic.Bool
}

// eventLogPath names a node's handler event log.
func eventLogPath(dir, id string) string { return filepath.Join(dir, id+".facts") }

func nodeRole(c *harness.ParentProcessConn) (err error) {
	n := &node{child: c}
	if err := errors.Join(c.Parse(&n.NodeArgs), json.Unmarshal(n.Extra, &n.extra)); err != nil {
		return err
	}
	n.events, err = crashtest.OpenEventLog(eventLogPath(filepath.Dir(n.Dir), n.ID), n.Generation)
	if err != nil {
		return err
	}
	cfg := n.Config()
	cfg.Heartbeat, cfg.Election, cfg.Lease = n.extra.Heartbeat, n.extra.Heartbeat, n.extra.Heartbeat*4/5
	newCall := func(k crashtest.HandlerBehavior, n int) scheduler.Call {
		return job.With(crashtest.HandlerInput{N: n, Kind: k})
	}
	n.s, err = scheduler.New(
		scheduler.WithDataDir(n.Dir),
		scheduler.WithRunCache(255), // evict every pending run
		scheduler.WithCluster(cfg),
		scheduler.WithLogger(slog.New(slog.NewTextHandler(os.Stderr, nil))),
		scheduler.WithConcurrency(8),
		scheduler.WithHandler(job, n.handle),
		scheduler.WithSchedule("fast", scheduler.Every(schedulePeriods["fast"]), newCall(crashtest.Plain, 1), scheduler.Overlap(scheduler.OverlapAllow)),
		scheduler.WithSchedule("slow", scheduler.Every(schedulePeriods["slow"]), newCall(crashtest.Slow, 2)),
		scheduler.WithSchedule("second", scheduler.Cron("* * * * * *"), newCall(crashtest.Flaky, 3), scheduler.Overlap(scheduler.OverlapAllow)),
	)
	if err != nil {
		return err
	}
	ctx := context.Background()
	if err := n.s.Start(ctx); err != nil {
		return err
	}
	go n.watch(ctx) // runs until exit
	c.Report(nodeReport{Did: "start"})
	return n.serveCommands(ctx)
}

// watch reports leader changes.
func (n *node) watch(ctx context.Context) {
	for seen := "?"; harness.Sleep(ctx, 5*time.Millisecond) == nil; {
		h := n.s.Health(ctx)
		leader := h.Leader
		if h.Role != "leader" && leader == h.Node || leader == "" {
			leader = "none" // elected but not yet leading
		}
		if leader != seen {
			seen = leader
			n.child.Report(nodeReport{Leader: leader})
		}
	}
}

// serveCommands runs until it receives "stop" or the parent exits.
func (n *node) serveCommands(ctx context.Context) error {
	var load sync.WaitGroup
	stopLoad := func() {}
	defer func() { stopLoad() }()
	for {
		var o command
		if !n.child.Receive(&o) {
			return nil
		}
		var err error
		switch o.Do {
		case "load":
			calls, cancel := context.WithCancel(ctx)
			stopLoad = cancel
			n.load(calls, &load)
		case "rest":
			stopLoad()
			load.Wait()
		case "settle":
			err = n.settle(ctx)
		case "resume":
			for id := range schedulePeriods {
				err = errors.Join(err, n.s.ResumeSchedule(ctx, id))
			}
		case "dump":
			err = n.dump(scheduler.Linearizable(ctx), &o)
		case "stop":
			n.stopping.Store(true)
			stopLoad()
			return n.s.Shutdown(ctx)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", o.Do, err)
		}
		n.child.Report(nodeReport{Did: o.Do})
	}
}

// settle pauses the schedules and waits until no run is live.
func (n *node) settle(ctx context.Context) error {
	for id := range schedulePeriods {
		if err := n.s.PauseSchedule(ctx, id); err != nil {
			return err
		}
	}
	for {
		st, err := n.s.Stats(scheduler.Linearizable(ctx))
		if err != nil || st.Live == 0 {
			return err
		}
		if err := harness.Sleep(ctx, 10*time.Millisecond); err != nil {
			return err
		}
	}
}

func (n *node) dump(ctx context.Context, o *command) error {
	p := nodeDump{Ledgers: make(map[string][]scheduler.Tick), Ended: make(map[scheduler.RunID]int)}
	for r, err := range n.s.Runs(ctx, scheduler.RunFilter{From: o.From}) {
		if err != nil {
			return err
		}
		p.Runs = append(p.Runs, r)
	}
	h := n.s.Health(ctx)
	p.Applied, p.Level = h.Applied, h.Level
	for id := range schedulePeriods {
		from := o.Ticks[id]
		if !from.IsZero() {
			from = from.Add(1)
		}
		for t, err := range n.s.Ticks(ctx, id, from, time.Unix(0, math.MaxInt64)) {
			if err != nil {
				return err
			}
			p.Ledgers[id] = append(p.Ledgers[id], t)
		}
	}
	for e, err := range n.s.Events(ctx, scheduler.EventFilter{After: o.After}) {
		if err != nil {
			return err
		}
		if e.Kind == "finished" {
			p.Ended[e.Run]++
		}
	}
	b, err := json.Marshal(p)
	if err != nil {
		return err
	}
	return os.WriteFile(o.Path, b, 0o600)
}

func (n *node) handle(ctx context.Context, w crashtest.HandlerInput) (crashtest.RunResult, error) {
	return n.events.Handle(ctx, w, crashtest.HandlerEvent{}, nil) // the load has no Held runs
}

// load makes calls until ctx is done. Calls in progress are not canceled.
func (n *node) load(ctx context.Context, callers *sync.WaitGroup) {
	for i := range 3 {
		rnd := rand.New(rand.NewPCG(n.extra.Seed, uint64(n.Generation*100+i)))
		callers.Go(func() {
			for c := 0; harness.Sleep(ctx, time.Duration(rnd.IntN(120))*time.Millisecond) == nil; c++ {
				number := (n.Generation*10+i)*1_000_000 + 100*c
				if i == 0 {
					n.enqueueMany(context.WithoutCancel(ctx), rnd, number)
				} else {
					n.enqueueOne(context.WithoutCancel(ctx), rnd, number)
				}
			}
		})
	}
}

// reportError reports a failed call. Calls have no deadline, so only shutdown may
// fail them.
func (n *node) reportError(call string, err error) {
	if n.stopping.Load() && (errors.Is(err, scheduler.ErrClosed) || errors.Is(err, scheduler.ErrOutcomeUnknown)) {
		return
	}
	n.child.Report(nodeReport{Fault: fmt.Sprintf("node %s, %s: %v", n.ID, call, err)})
}

func (n *node) reportEnqueue(id scheduler.RunID, w crashtest.HandlerInput, calledAt int64, delay time.Duration) {
	n.child.Report(nodeReport{Ack: &crashtest.SuccessfulAPICall{Op: crashtest.OpEnqueue, Round: n.Generation, Run: id, Work: w, CalledAt: calledAt, Delay: delay}})
}

func (n *node) enqueueOne(ctx context.Context, rnd *rand.Rand, number int) {
	kinds := []crashtest.HandlerBehavior{crashtest.Plain, crashtest.Flaky, crashtest.Failing, crashtest.Slow, crashtest.Steps}
	w := crashtest.HandlerInput{N: number, Kind: kinds[rnd.IntN(len(kinds))]}
	var delay time.Duration
	var opts []scheduler.RunOption
	if rnd.IntN(3) == 0 {
		delay = time.Duration(rnd.IntN(int(500 * time.Millisecond)))
		opts = append(opts, scheduler.In(delay))
	}
	calledAt := time.Now().UnixNano()
	f, err := job.Enqueue(ctx, n.s, w, opts...)
	if err != nil {
		n.reportError("enqueue", err)
		return
	}
	n.reportEnqueue(f.ID(), w, calledAt, delay)
	if rnd.IntN(2) == 0 {
		return
	}
	wait, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	if r, err := n.s.Await(wait, f.ID()); err == nil {
		n.child.Report(nodeReport{Ack: &crashtest.SuccessfulAPICall{Op: crashtest.OpEnded, Round: n.Generation, Run: r.ID, Ended: &r}})
	} else if wait.Err() == nil {
		n.reportError("await", err)
	}
}

func (n *node) enqueueMany(ctx context.Context, rnd *rand.Rand, number int) {
	calls := make([]scheduler.Call, 2+rnd.IntN(6))
	for i := range calls {
		calls[i] = job.With(crashtest.HandlerInput{N: number + i, Kind: crashtest.Plain})
	}
	ids, err := n.s.EnqueueMany(ctx, calls)
	if err != nil {
		n.reportError("enqueue many", err)
		return
	}
	for i, id := range ids {
		n.reportEnqueue(id, crashtest.HandlerInput{N: number + i, Kind: crashtest.Plain}, 0, 0)
	}
}
