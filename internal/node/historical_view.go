package node

import (
	"context"
	"fmt"
	"iter"
	"log/slog"
	"math/rand/v2"
	"runtime"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/backup"
	"github.com/escapement-go/scheduler/internal/backup/archive"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/runlog"
	"github.com/escapement-go/scheduler/internal/throttle"
	"github.com/escapement-go/scheduler/store"
)

// errPast refuses to change what has been.
const errPast closedError = "this is the past, which cannot be changed"

// maxPast bounds the rows that a moment of the past has in memory besides its live state: they take about a gigabyte.
const maxPast = 1 << 20

// At returns the node as it was at a time: right after the last entry of the log that was stamped up to then. It answers every question,
// and changes nothing. It has no goroutine and needs no Shutdown.
//
// The state is that of the archive. The history that is older than the nearest piece of the archive is today's, without the rows that
// were written since.
// Errors: [store.ErrNotFound] if the archive does not have the time; [cluster.ErrOverloaded] if it would take too much memory;
// [ErrCorrupt]; that of ctx.
func (n *Node) At(ctx context.Context, t time.Time) (*Node, error) {
	if n.present != nil {
		return n.present.At(ctx, t)
	}
	all, err := n.openArchive(ctx, t)
	if err != nil {
		return nil, err
	}
	from, common := all.Reaching(t)
	state, index, err := from.State(n.calm.Context(ctx), t, common, bounded)
	if err != nil {
		return nil, StorageError(err)
	}
	return n.still(ctx, state, index, t)
}

// openArchive opens the archive, which has all up to a time. Errors: as of [Node.At].
func (n *Node) openArchive(ctx context.Context, t time.Time) (*archive.Archive, error) {
	if err := n.Replica.Read(ctx); err != nil {
		return nil, err
	}
	if n.cfg.Backups.Dir == "" {
		return nil, fmt.Errorf("nothing keeps the past: WithBackups does: %w", store.ErrNotFound)
	}
	if now := n.Replica.clock.Now(); t.After(now) {
		return nil, fmt.Errorf("%v is yet to come: %w", t.UTC().Format(time.RFC3339), store.ErrInvalid)
	}
	return n.backups.OpenArchive(ctx, t)
}

// bounded refuses a state that takes too much memory.
func bounded(st *store.State) error {
	if st.Unflushed() <= maxPast {
		return nil
	}
	return fmt.Errorf("so much has happened between that time and the piece of the archive before it that it would take more than 1 GiB of memory: restore it into a folder with RestoreAt: %w",
		cluster.ErrOverloaded)
}

// newCalm returns what work on the past may take from the runs beside it: a tenth of a processor, where there are few.
func newCalm() *throttle.Budget {
	if runtime.GOMAXPROCS(0) > 4 {
		return nil
	}
	return &throttle.Budget{Pause: time.Millisecond}
}

// frozen is a clock that shows one time.
type frozen time.Time

func (f frozen) Now() time.Time { return time.Time(f) }

// still makes a node of a state. The history up to an index is that of this node.
func (n *Node) still(ctx context.Context, state *store.State, index uint64, t time.Time) (*Node, error) {
	p, err := stillNode(ctx, n.cfg, &scene{
		id: n.Replica.id, state: state, clock: frozen(t), storage: &pastStorage{Storage: n.Replica.storage, upTo: index, state: state, wall: t.UnixNano()},
		dispatch: func(c *dispatch.Config) { c.Query = func(*dispatch.Query) {} },
	})
	if err != nil {
		return nil, err
	}
	p.present = n
	for ses := range state.Sessions() {
		if !ses.Ended && len(ses.Tasks) > 0 {
			p.dispatch.Attach(ses.ID, nobody{}, ses.Tasks, int(ses.Slots))
			p.dispatch.SetCapacity(ses.ID, int(ses.Slots), 0)
		}
	}
	p.Replica.View(func(st *store.State) { p.dispatch.Lead(st, true) })
	return p, nil
}

// A scene is what a node stands on that has no log.
type scene struct {
	id      string
	state   *store.State
	clock   clock.Clock
	storage Storage // the history

	dispatch func(*dispatch.Config) // adds to what the dispatcher is made of
	setup    func(*cluster.Setup)   // adds to what the node of the log is made of; may be nil
}

// stillNode makes a node that answers for a state, and has no goroutine.
func stillNode(ctx context.Context, cfg Config, s *scene) (*Node, error) {
	cfg.Dir, cfg.Backups, cfg.Clock = "", backup.Policy{}, s.clock
	cfg.LogTo, cfg.Meters, cfg.Tracers = slog.DiscardHandler, nil, nil
	cfg.Failed, cfg.Recovered, cfg.Missed, cfg.Undeclared = nil, nil, nil, nil
	p, err := New(cfg)
	if err != nil {
		return nil, err
	}
	p.Replica.past, p.Replica.id, p.Replica.storage = true, s.id, s.storage
	p.works, p.stop = context.WithCancel(context.WithoutCancel(ctx))
	p.snapshots.works = p.works
	p.Triggers.asker.Start(ctx)
	p.waiters.close() // what has not ended by then does not end

	decides := dispatch.Config{
		Kick: func() {}, Steady: true, Random: rand.Uint64, Logger: p.log, LostAfter: lostAfter,
		Now:     func() (wall, elapsed int64) { return p.Replica.raft.Now() },
		Compile: func(st *store.State, sc *store.Schedule) (dispatch.Rule, error) { return p.Triggers.compile(st, sc) },
	}
	s.dispatch(&decides)
	p.connect(dispatch.New(decides))

	setup := cluster.Setup{ID: p.Replica.id, Storage: p.Replica.storage, Clock: cfg.Clock, Logger: p.log}
	if s.setup != nil {
		s.setup(&setup)
	}
	if p.Replica.raft, err = cluster.Still(ctx, setup, s.state, errPast); err != nil {
		return nil, err
	}
	p.life.phase = running
	close(p.life.ready)
	return p, nil
}

// nobody is a worker of the past. It is there for the gates, which ask who could take a run.
type nobody struct{}

func (nobody) Assign([]dispatch.Grant)    {}
func (nobody) Cancel(*store.Run, uint64)  {}
func (nobody) Preempt(*store.Run, uint64) {}

// toldUntil yields what a run had said at a time, out of what the present knows.
func (n *Node) toldUntil(ctx context.Context, id store.RunID, f LogFilter) iter.Seq2[runlog.Told, error] {
	return func(yield func(runlog.Told, error) bool) {
		if _, err := n.Runs.Get(ctx, id); err != nil {
			yield(runlog.Told{}, err)
			return
		}
		if n.present == nil { // it was played again, and nobody has said anything
			return
		}

		end := n.Replica.clock.Now().UnixNano()
		last := f.Last
		f.Last, f.Follow = 0, false // the last ones of then
		var lines []runlog.Told
		for line, err := range n.present.Logs(ctx, id, f) {
			if err != nil {
				yield(line, err)
				return
			}
			if line.Time <= end {
				lines = append(lines, line)
			}
		}

		if last > 0 {
			lines = lines[max(len(lines)-last, 0):]
		}
		for _, line := range lines {
			if !yield(line, nil) {
				return
			}
		}
	}
}

// pastMembers returns the nodes that the state of the past knows.
func (r *Replica) pastMembers() (list []cluster.Member) {
	r.View(func(st *store.State) {
		for _, m := range st.Meta().Nodes {
			list = append(list, cluster.Member{ID: m.ID, Address: m.Address, Voter: !m.Observer, Observer: m.Observer, Contact: -1})
		}
	})
	if len(list) == 0 {
		list = []cluster.Member{{ID: r.id, Voter: true, Leader: true}}
	}
	return list
}
