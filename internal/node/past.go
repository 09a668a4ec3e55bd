package node

import (
	"context"
	"fmt"
	"io"
	"iter"
	"log/slog"
	"math/rand/v2"
	"runtime"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/cluster"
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
	if err := n.Read(ctx); err != nil {
		return nil, err
	}
	if n.cfg.Backups.Dir == "" {
		return nil, fmt.Errorf("nothing keeps the past: WithBackups does: %w", store.ErrNotFound)
	}
	if now := n.clock.Now(); t.After(now) {
		return nil, fmt.Errorf("%v is yet to come: %w", t.UTC().Format(time.RFC3339), store.ErrInvalid)
	}
	if err := n.copies.archive.reach(ctx, t); err != nil {
		return nil, err
	}
	return archive.Open(n.clusterFolder(n.cfg.Backups.Dir))
}

// reach brings the archive up to a time that it may not have yet.
func (a *archiver) reach(ctx context.Context, t time.Time) error {
	err := a.follow(ctx)
	if err == nil {
		return nil
	}
	if err := a.lock(ctx); err != nil {
		return err
	}
	defer func() { <-a.busy }()
	if a.w != nil && t.Before(a.w.Until()) {
		return nil
	}
	return fmt.Errorf("the archive does not reach so far: %w", err)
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
		id: n.id, state: state, clock: frozen(t), storage: &pastStorage{Storage: n.storage, upTo: index, state: state, wall: t.UnixNano()},
		dispatch: func(c *dispatch.Config) { c.Ask = func(*dispatch.Query) {} },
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
	p.View(func(st *store.State) { p.dispatch.Lead(st, true) })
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
	cfg.Dir, cfg.Backups, cfg.Clock = "", Backups{}, s.clock
	cfg.LogTo, cfg.Meters, cfg.Tracers = slog.DiscardHandler, nil, nil
	cfg.Failed, cfg.Recovered, cfg.Missed, cfg.Undeclared = nil, nil, nil, nil
	p, err := New(cfg)
	if err != nil {
		return nil, err
	}
	p.past, p.id, p.storage = true, s.id, s.storage
	p.works, p.stop = context.WithCancel(context.WithoutCancel(ctx))
	p.copies.works = p.works
	p.triggers.asker.Start(ctx)
	p.waiters.close() // what has not ended by then does not end

	decides := dispatch.Config{
		Kick: func() {}, Steady: true, Random: rand.Uint64, Logger: p.log, LostAfter: lostAfter,
		Now:     func() (wall, elapsed int64) { return p.raft.Now() },
		Compile: func(st *store.State, sc *store.Schedule) (dispatch.Rule, error) { return p.compile(st, sc) },
	}
	s.dispatch(&decides)
	p.connect(dispatch.New(decides))

	setup := cluster.Setup{ID: p.id, Storage: p.storage, Clock: cfg.Clock, Logger: p.log}
	if s.setup != nil {
		s.setup(&setup)
	}
	if p.raft, err = cluster.Still(ctx, setup, s.state, errPast); err != nil {
		return nil, err
	}
	p.phase = running
	close(p.ready)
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
		if _, err := n.Get(ctx, id); err != nil {
			yield(runlog.Told{}, err)
			return
		}
		if n.present == nil { // it was played again, and nobody has said anything
			return
		}

		end := n.clock.Now().UnixNano()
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
func (r *replica) pastMembers() (list []cluster.Member) {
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

// pastStorage is the storage of a node as it was when a piece of the archive began. What has happened from then on is in the state, as
// if no flush had taken it.
type pastStorage struct {
	Storage // of today
	upTo    uint64
	state   *store.State
	wall    int64
}

// Commit, Restore and Backup are refused, and the storage is not the past's to close.
func (*pastStorage) Commit(*store.Flush, []byte) error            { return errPast }
func (*pastStorage) Restore(io.Reader) error                      { return errPast }
func (*pastStorage) Backup(io.Writer) (store.Meta, []byte, error) { return store.Meta{}, nil, errPast }
func (*pastStorage) Close() error                                 { return nil }

// had reports whether a row of the history was there.
func (s *pastStorage) had(r *store.Run) bool { return r.State.Final() && r.Index <= s.upTo }

func (s *pastStorage) FinalRun(id store.RunID) (*store.Run, store.SegmentKey, error) {
	r, at, err := s.Storage.FinalRun(id)
	if r != nil && !s.had(r) {
		return nil, store.SegmentKey{}, nil
	}
	return r, at, err
}

// Runs yields the live runs of the state, and the history of then.
func (s *pastStorage) Runs(ctx context.Context, q *store.Query) iter.Seq2[*store.Run, error] {
	return func(yield func(*store.Run, error) bool) {
		var live []*store.Run
		for r := range s.state.LiveRuns() { // it changes no more
			if q.Matches(r) {
				live = append(live, r)
			}
		}
		slices.SortFunc(live, func(a, b *store.Run) int { return b.ID.Compare(a.ID) })

		if q.Wants(store.Final) {
			ended := *q
			ended.Retrying = false
			if ended.States &= store.Final; ended.States == 0 {
				ended.States = store.Final
			}
			for r, err := range s.Storage.Runs(ctx, &ended) {
				for err == nil && len(live) > 0 && live[0].ID.Compare(r.ID) > 0 {
					if !yield(live[0], nil) {
						return
					}
					live = live[1:]
				}
				if (err != nil || s.had(r)) && !yield(r, err) {
					return
				}
			}
		}
		for _, r := range live {
			if !yield(r, nil) {
				return
			}
		}
	}
}

// Count looks at each run: the counts that are kept are today's.
func (s *pastStorage) Count(ctx context.Context, q *store.Query, by store.Field, but []store.Unflushed) (store.Tally, error) {
	tally := make(store.Tally)
	for r, err := range s.Runs(ctx, q) {
		if err != nil {
			return nil, err
		}
		_, recent := slices.BinarySearchFunc(but, r.ID, func(u store.Unflushed, id store.RunID) int { return id.Compare(u.ID) })
		if !recent {
			tally.Of(by.GroupOf(r, q.Wall, q.Elapsed)).Add(1, r.Took())
		}
	}
	return tally, nil
}

func (s *pastStorage) Ticks(schedule uint64, from, to int64, newestFirst bool) iter.Seq2[*store.Tick, error] {
	return kept(s.Storage.Ticks(schedule, from, to, newestFirst), func(t *store.Tick) bool { return t.Index <= s.upTo })
}

func (s *pastStorage) Versions(schedule uint64) iter.Seq2[*store.ScheduleVersion, error] {
	return kept(s.Storage.Versions(schedule), func(v *store.ScheduleVersion) bool { return v.At <= s.wall })
}

func (s *pastStorage) Events(from uint64) iter.Seq2[store.PackedEvents, error] {
	return kept(s.Storage.Events(from), func(e store.PackedEvents) bool { return e.Index <= s.upTo })
}

// kept yields the rows that had been written, and errors.
func kept[T any](rows iter.Seq2[T, error], had func(T) bool) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		for row, err := range rows {
			if (err != nil || had(row)) && !yield(row, err) {
				return
			}
		}
	}
}
