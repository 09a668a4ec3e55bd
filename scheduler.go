package scheduler

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/schedule/reconcile"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// A Scheduler is a node: it keeps the state, decides what is due and executes
// runs. [New] makes one, [Scheduler.Run] or [Scheduler.Start] starts it.
// It is safe for concurrent use.
type Scheduler struct {
	inside any // *inside, see there
}

// inside is what a scheduler is made of. It is hidden even from the compiler: else each package that imports this one would
// compile its own copy of all generic code that these types reach, a second of work for a program of one line.
type inside struct {
	cfg    *config
	node   *node.Node        // does the work
	keeper *reconcile.Keeper // of the schedules, on the node
}

// in is a function, and no method, for the same reason.
func in(s *Scheduler) *inside { return s.inside.(*inside) }

// New makes a scheduler from its options and starts nothing. Its error lists all
// faults of the options at once.
func New(opts ...Option) (*Scheduler, error) {
	cfg, err := newConfig(opts)
	if err != nil {
		return nil, err
	}
	s := &Scheduler{&inside{cfg: cfg}}
	if in(s).node, err = node.New(cfg.process(s)); err != nil {
		return nil, fmt.Errorf("scheduler: %w", err)
	}
	in(s).keeper = reconcile.NewKeeper(cfg.declares(), in(s).node)
	return s, nil
}

// Run starts the scheduler, waits until ctx ends or another call has shut it down,
// and shuts down within [WithDrainTimeout]. It returns what Shutdown returns, or
// the error of [Scheduler.Start].
//
// A node that was removed from its cluster, or that cannot carry out an entry of the log, stops
// for good by itself. Run then shuts down too and returns [ErrParked] with the reason, so that
// a supervisor of the process notices.
func (s *Scheduler) Run(ctx context.Context) error {
	if err := s.Start(ctx); err != nil {
		return err
	}
	parked := in(s).node.Wait(ctx)
	if parked != nil {
		parked = fmt.Errorf("scheduler: %w", parked)
	}

	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), in(s).cfg.drainTimeout)
	defer cancel()
	return errors.Join(parked, s.Shutdown(ctx))
}

// Start opens the data folder, and returns once the node accepts calls and all schedules and queues
// of the options are in force. Only schedules whose Go triggers cannot be asked ([Custom]), or whose tenants have as many
// as they may, follow later. ctx limits the start, not the life of the scheduler. A scheduler can be started once.
//
// If another process has the folder, Start waits for up to 5 s: a process that was killed may still
// be writing.
//
// Errors: [ErrInUse], [ErrNewer], [ErrCorrupt]; [ErrClosed] if the scheduler was started or
// shut down before; errors of the operating system about the folder; the error of ctx.
func (s *Scheduler) Start(ctx context.Context) (err error) {
	defer during(&err, "start")
	return in(s).node.Start(ctx)
}

// WithBackground has f called beside the scheduler, on a goroutine of its own: from the end of [Scheduler.Start] until the shutdown,
// which waits for it. It is for what an application does as long as it has a scheduler, such as the relay of package outbox. The
// option may be given several times. Default: none.
//
// The context of f ends with [ErrShutdown] when the handlers are done; f may still make its last calls then. It may also return before. If it
// returns an error, or panics, [Scheduler.Run] shuts the scheduler down, and returns the error as Shutdown does. After Start alone the scheduler goes
// on, and [Health] names the error. A function that does not return is given up when the time for the shutdown is over, but has a second at least.
// f must not wait for Shutdown itself.
func WithBackground(f func(ctx context.Context, s *Scheduler) error) Option {
	return option(func(c *config) {
		if f == nil {
			c.fault(fmt.Errorf("function for the background is nil: %w", ErrInvalid))
			return
		}
		c.background = append(c.background, f)
	})
}

// Ready returns a channel that is closed once Start has succeeded.
func (s *Scheduler) Ready() <-chan struct{} { return in(s).node.Ready() }

// Shutdown stops the scheduler; the package's documentation has the order. Handlers may finish
// until ctx ends. Then their contexts end with [ErrShutdown], and they get two more seconds to
// return. Shutdown returns nil only if every result was written. A scheduler that is shut down
// before Start cannot be started any more.
//
// All calls share one shutdown: each waits for it and returns its result, and the
// ctx that ends first counts for all.
//
// A node of several that finds no leader for ten seconds, once no handler runs, gives up the
// results that nobody has taken. Their runs are executed again.
//
// A shutdown waits for the handlers, so a handler must not wait for the shutdown. When a handler
// calls Shutdown, it returns as soon as ctx ends, and the shutdown goes on without it. If ctx has no
// deadline, it does nothing and returns [ErrInHandler]. To stop the scheduler without waiting, a
// handler calls Shutdown in a goroutine, with [context.WithoutCancel].
func (s *Scheduler) Shutdown(ctx context.Context) (err error) {
	defer during(&err, "shutdown")
	return in(s).node.Shutdown(ctx)
}

// Backup writes a consistent copy of all data to w, while the scheduler works. The copy has
// everything that this node has acknowledged before the call or, if ctx is [Linearizable], any
// node. [Restore] fills a folder from it. After an error, what w has got is no backup.
// [WithBackups] writes backups into files by itself.
//
// The copy is first made in the data folder, which needs free space for it. Backup refuses if the copy
// would take more than three quarters of the free space.
//
// Errors: [ErrClosed], also while the scheduler shuts down; the errors of ctx, of w and of the disk.
func (s *Scheduler) Backup(ctx context.Context, w io.Writer) (err error) {
	defer during(&err, "backup")
	return in(s).node.Backup(ctx, w)
}

// Restore fills a folder from what [Scheduler.Backup] wrote. [WithDataDir] opens it. The folder must be
// empty or not exist. After an error or a crash the folder cannot be opened: restore again.
//
// The restored node is a new cluster of one node, also if the backup was made of several. Stop all old
// nodes first; they cannot join the new cluster with their old folders, but with empty ones. nodeID names
// the node. If it is "", the node keeps its old name, or gets a new one if the backup was made of several
// nodes.
//
// What happened after the backup is forgotten, so runs that ended since may run again. Fences after the
// restore are higher than all fences before it. They are counted from the time of day, so the clock of
// this machine must be right.
//
// Errors: [ErrInvalid] for a name that no node can have; [ErrConflict] if the folder has
// something; [ErrInUse] while another restore fills it; [ErrCorrupt] if the backup is damaged or
// cut short; [ErrNewer].
func Restore(dir string, r io.Reader, nodeID string) (err error) {
	defer during(&err, "restore %s", dir)
	if nodeID != "" {
		if err := reconcile.Name("node ID", nodeID); err != nil {
			return err
		}
	}
	return node.Restore(dir, r, nodeID)
}

// RestoreAt fills a folder, as [Restore] does, with everything as it was at a time, out of the folder of [WithBackups]. The zero time
// means the newest moment that is there: at most a second before the disk was lost.
//
// It takes the newest copy before that time and applies the log since then: [BackupHealth] says since when that can be done. All that was
// said of Restore holds. Calls that were acknowledged after that time are forgotten, though what their runs did has happened: runs that
// were live then run again. To look at them before anything runs, start the folder with WithConcurrency([NoWorkers]), and cancel what must
// not run twice.
//
// If the folder has the archives of several clusters that do not stem from each other, name the folder of one in it.
//
// Errors: those of Restore; [ErrNotFound] if the archive does not have the time: the text says which times it has.
func RestoreAt(dir, backups string, t time.Time, nodeID string) (err error) {
	defer during(&err, "restore %s", dir)
	if nodeID != "" {
		if err := reconcile.Name("node ID", nodeID); err != nil {
			return err
		}
	}
	return node.RestoreAt(dir, backups, t, nodeID)
}

// At returns the scheduler as it was at a time. It answers every question, such as [Scheduler.Runs], [Scheduler.Explain],
// [Scheduler.Schedules] and [Scheduler.Ticks]. Calls that change something return [ErrClosed]. It has no goroutine and needs no Shutdown.
//
// [WithBackups] keeps what it needs; [Health] says since when every moment can be opened. At(ctx, event.Time) shows what there was right
// after an [Event]. Where the wall clock was set back, the first time that it showed a time counts.
//
// Some things are not there: progress and notes of handlers, which are in no log; ended runs and ticks that retention has dropped
// since; the first end of a run that was retried since. Triggers written in Go answer as their code does today.
//
// [Scheduler.Events] begins where the piece of the log does in which the time lies, some minutes before it or more. For what a run did earlier, open the
// times that its record names: when it was asked for, and when its attempts began and ended.
//
// The cost grows with the live runs, and with what has happened since that piece began. Where processors are few it is done slowly, so that the runs
// beside it start on time: 10,000 live runs take a second or two. All of that is in memory for as long as the result is.
//
// Errors: [ErrNotFound] if the time is not in the archive: the text says which times are; [ErrInvalid] for a time to come;
// [ErrOverloaded] if it would take more than 1 GiB of memory; [ErrCorrupt] for a damaged archive; [ErrClosed]; that of ctx.
func (s *Scheduler) At(ctx context.Context, t time.Time) (then *Scheduler, err error) {
	defer during(&err, "at %s", t.UTC().Format(time.RFC3339))
	if err := s.check(); err != nil {
		return nil, err
	}
	past, err := in(s).node.At(ctx, t)
	if err != nil {
		return nil, err
	}
	return &Scheduler{&inside{cfg: in(s).cfg, node: past, keeper: reconcile.NewKeeper(in(s).cfg.declares(), past)}}, nil
}

// Export writes what was decided between two times into w, as one file without personal data. schedulertest.Replay makes a test of it, and
// plays it against another release. The zero time for to means now.
//
// The file has the names of tasks, schedules, queues and calendars, and what triggers say. Inputs, results, checkpoints and the texts of calendars are
// not in it. Tenants, keys, errors, authors and the values of [Meta] become words that stand for them in this file alone.
//
// Like At it works slowly where processors are few: a million runs take some minutes.
//
// Errors: as of [Scheduler.At], [ErrInvalid] if to is not after from or the cluster was restored in between, and those of w.
func (s *Scheduler) Export(ctx context.Context, w io.Writer, from, to time.Time) (err error) {
	defer during(&err, "export")
	if err := s.check(); err != nil {
		return err
	}
	return in(s).node.Record(ctx, w, from, to)
}

// replay plays what Export has written. It returns the scheduler at the end, which changes no more, and what was decided otherwise.
func replay(ctx context.Context, recording io.Reader, opts []Option) (then *Scheduler, changed []node.Difference, err error) {
	defer during(&err, "replay")
	cfg, err := newConfig(opts)
	if err != nil {
		return nil, nil, err
	}
	then = &Scheduler{&inside{cfg: cfg}}
	n, play, err := node.Rehearse(ctx, cfg.process(then), recording)
	if err != nil {
		return nil, nil, err
	}
	in(then).node, in(then).keeper = n, reconcile.NewKeeper(cfg.declares(), n)
	changed, err = play()
	return then, changed, err
}

// What packages beside this one need of it, and its users do not, goes through the door.
var _ = bridge.Open(bridge.Root[*Scheduler, Option, Call]{
	Node:  func(s *Scheduler) *node.Node { return in(s).node },
	Calls: newEnqueue,
	Call:  callOf,
	Task: func(s *Scheduler, name string) (any, *store.Spec) {
		if base := in(s).cfg.bases[name]; base != nil {
			return Task[json.RawMessage, json.RawMessage]{name, base}, &base.spec
		}
		return NewTask[json.RawMessage, json.RawMessage](name), nil
	},
	Codec:  func(o Option) worker.Codec { cfg, _ := newConfig([]Option{o}); return cfg.Codec }, // New says what is wrong
	Worker: workerOf,
	Test:   withParts,
	Zone:   func(s *Scheduler) string { return cmp.Or(in(s).cfg.zone, "UTC") },
	Drain:  func(s *Scheduler) time.Duration { return in(s).cfg.drainTimeout },
	Fault:  refusal,

	By: func(ctx context.Context, author, note, from string) context.Context {
		return cluster.By(ctx, &store.Author{Name: author, Note: note, From: from})
	},
	Say: func(ctx context.Context, source, line string) { worker.Current(ctx).Say(source, line) },
	Refuse: func(ctx context.Context, s *Scheduler, action, target string, times int) error {
		return in(s).node.Call(ctx, store.Command{Kind: store.KindRefused, Refused: &store.Change{Action: action, Target: target, Count: uint32(times)}})
	},
	RunNow: func(ctx context.Context, s *Scheduler, schedule string, run [16]byte) error {
		return runNowAs(ctx, s, schedule, run)
	},
	WithItsRun: func(s *Scheduler, step, filter any, keeps func(run any) bool) bool {
		f := filter.(RunFilter)
		return s.endsWithItsRun(step.(*Run), &f, func(r *store.Run) bool {
			run := s.view(r)
			return keeps(&run)
		})
	},
	Replay:   replay,
	Settings: func(s *Scheduler) []bridge.Setting { return in(s).cfg.settings() },
})

// check returns an error unless calls are accepted.
func (s *Scheduler) check() error {
	if s == nil { // a variable that is not set yet
		return errNoClient
	}
	return in(s).node.Check()
}

// reading returns an error unless the state may be read, as new as ctx asks for.
func (s *Scheduler) reading(ctx context.Context) error {
	if s == nil {
		return errNoClient
	}
	return in(s).node.Read(ctx)
}
