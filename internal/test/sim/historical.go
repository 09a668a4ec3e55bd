package sim

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/store"
)

const viewsPerNode = 5

// openHistoricalViews reads each node's state as of random past times and records
// the digests. It also tests a point-in-time restore to some of those times.
func (w *simulation) openHistoricalViews(ctx context.Context) {
	if w.o.Backups == "" {
		return
	}
	for _, n := range w.nodes {
		l := n.current()
		if l == nil {
			continue
		}
		since, now := l.s.Health(ctx).Backup.Since, n.clock.Now()
		if since.IsZero() || !since.Before(now) { // the clock was ahead, or nothing is archived yet
			continue
		}

		for range viewsPerNode {
			at := since.Add(time.Duration(w.rng.Int64N(int64(now.Sub(since)))))
			then, err := l.s.At(ctx, at)
			if err != nil {
				w.rec.failf(n.id, "archive starts at %v, but At(%v) failed: %v", since, at, err)
				continue
			}
			v := StateDigestSample{Node: "historical view of " + n.id, AsOf: at}
			w.o.ClusterNode(then).View(func(st *store.State) { v.Index, v.Digest = st.Meta().Index, st.Digest() })
			w.rec.sample(v)
			w.views++
			if w.views%viewsPerNode == 1 {
				w.restore(ctx, at, then, l.s)
			}
		}
	}
}

// resumed is the task that verifies that a restored cluster executes runs.
var resumed = scheduler.NewTask[emptyPayload, emptyPayload]("resumed")

// restore checks point-in-time recovery by restoring a new cluster to a past time.
// The new cluster must hold exactly the runs that existed at that time, execute new
// runs, and issue higher fencing tokens than the original cluster. The "then" argument
// shows the original cluster at that time, and "now" shows it at present.
func (w *simulation) restore(ctx context.Context, at time.Time, then, now *scheduler.Scheduler) {
	const name = "restored"
	failf := func(format string, args ...any) {
		w.rec.failf(name, "restore to %v: %s", at, fmt.Sprintf(format, args...))
	}
	disk := NewDisk(w.o.Seed, 0, 0)
	if err := w.o.Restore(disk.Mount(), w.o.Backups, at, name); err != nil {
		failf("%v", err)
		return
	}

	var fence atomic.Uint64
	mount := disk.Mount()
	s, err := w.o.New(ProcessConfig{
		ID: name, Clock: NewClock(), Logger: slog.New(slog.DiscardHandler),
		Options: []scheduler.Option{scheduler.WithHandler(resumed, func(ctx context.Context, _ emptyPayload) (emptyPayload, error) {
			fence.Store(scheduler.Current(ctx).Fence())
			return emptyPayload{}, nil
		})},
		OpenLog: mount.OpenLog, OpenStorage: func() *Storage { return mount.OpenStorage(nil) },
	})
	if err == nil {
		err = s.Start(ctx)
	}
	if err != nil {
		failf("start: %v", err)
		return
	}
	defer func() {
		if err := s.Shutdown(context.WithoutCancel(ctx)); err != nil {
			failf("shutdown: %v", err)
		}
	}()

	run, err := resumed.Enqueue(ctx, s, emptyPayload{})
	if err == nil {
		_, err = run.Wait(ctx)
	}
	if err != nil {
		failf("run on the restored cluster failed: %v", err)
		return
	}
	for _, n := range w.nodes {
		if l := n.current(); l != nil {
			w.o.ClusterNode(l.s).View(func(st *store.State) {
				if given := st.Meta().Fence; fence.Load() <= given {
					failf("fencing token after restore = %d, want more than %d", fence.Load(), given)
				}
			})
		}
	}

	had, has, later := runsOf(ctx, then), runsOf(ctx, s), runsOf(ctx, now)
	for id, was := range had {
		if is, there := has[id]; !there || was.State.Final() && (is.State != was.State || is.Attempt != was.Attempt || !bytes.Equal(is.Result, was.Result)) {
			failf("run %v is %v, want %v", id, is.State, was.State)
		}
	}
	for id := range has {
		_, was := had[id]
		if _, is := later[id]; is && !was {
			failf("restored cluster has run %v, which was enqueued after the restore point", id)
		}
	}
}

type emptyPayload struct{}

func runsOf(ctx context.Context, s *scheduler.Scheduler) map[scheduler.RunID]scheduler.Run {
	all := make(map[scheduler.RunID]scheduler.Run)
	for r, err := range s.Runs(ctx, scheduler.RunFilter{}) {
		if err == nil {
			all[r.ID] = r
		}
	}
	return all
}

// checkHistoricalViews verifies that each point-in-time read stopped at the right log
// entry. A read as of time T must include all entries up to T, and no later ones.
func checkHistoricalViews(s *Trace) (b Violations) {
	for _, v := range s.Samples {
		if v.AsOf.IsZero() {
			continue
		}
		var last, next *AppliedEntry // batches around the index
		for i := range s.Applied {
			a := &s.Applied[i]
			if a.Index > v.Index {
				next = a
				break
			}
			last = a
		}
		asked := v.AsOf.UnixNano()
		if last != nil && last.Batch.Wall > asked {
			b.add("%s at %v includes later entry %d", v.Node, v.AsOf, last.Index)
		}
		if next != nil && next.Batch.Wall <= asked {
			b.add("%s at %v ends at entry %d and omits earlier entry %d", v.Node, v.AsOf, v.Index, next.Index)
		}
	}
	return b
}
