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

// moments is how many moments of the past each node opens.
const moments = 5

// goBack opens moments of the past on each node, whatever has happened to the nodes since.
func (w *world) goBack(ctx context.Context) {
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

		for range moments {
			at := since.Add(time.Duration(w.rng.Int64N(int64(now.Sub(since)))))
			then, err := l.s.At(ctx, at)
			if err != nil {
				w.rec.wrong(n.id, "it says that each moment since %v can be opened, and of %v: %v", since, at, err)
				continue
			}
			v := Sample{Node: "the past of " + n.id, Asked: at}
			w.o.Inside(then).View(func(st *store.State) { v.Index, v.Digest = st.Meta().Index, st.Digest() })
			w.rec.sample(v)
			w.moments++
			if w.moments%moments == 1 {
				w.restore(ctx, at, then, l.s)
			}
		}
	}
}

// resumed is a task of clusters that are restored.
var resumed = scheduler.NewTask[none, none]("resumed")

// restore has a new cluster go on from a moment of the past: it has the runs of then and no later ones, it works, and its fences are
// higher than all that were given out.
func (w *world) restore(ctx context.Context, at time.Time, then, now *scheduler.Scheduler) {
	const name = "restored"
	wrong := func(format string, args ...any) {
		w.rec.wrong(name, "to %v: %s", at, fmt.Sprintf(format, args...))
	}
	disk := NewDisk(w.o.Seed, 0, 0)
	if err := w.o.Restore(disk.Mount(), w.o.Backups, at, name); err != nil {
		wrong("%v", err)
		return
	}

	var fence atomic.Uint64
	mount := disk.Mount()
	s, err := w.o.New(Life{
		ID: name, Clock: NewClock(), Logger: slog.New(slog.DiscardHandler),
		Options: []scheduler.Option{scheduler.WithHandler(resumed, func(ctx context.Context, _ none) (none, error) {
			fence.Store(scheduler.Current(ctx).Fence())
			return none{}, nil
		})},
		OpenLog: mount.OpenLog, OpenStorage: func() *Storage { return mount.OpenStorage(nil) },
	})
	if err == nil {
		err = s.Start(ctx)
	}
	if err != nil {
		wrong("start: %v", err)
		return
	}
	defer func() {
		if err := s.Shutdown(context.WithoutCancel(ctx)); err != nil {
			wrong("shutdown: %v", err)
		}
	}()

	run, err := resumed.Enqueue(ctx, s, none{})
	if err == nil {
		_, err = run.Wait(ctx)
	}
	if err != nil {
		wrong("a run: %v", err)
		return
	}
	for _, n := range w.nodes {
		if l := n.current(); l != nil {
			w.o.Inside(l.s).View(func(st *store.State) {
				if given := st.Meta().Fence; fence.Load() <= given {
					wrong("a run has the fence %d, and %d was given out before", fence.Load(), given)
				}
			})
		}
	}

	had, has, later := runsOf(ctx, then), runsOf(ctx, s), runsOf(ctx, now)
	for id, was := range had {
		if is, there := has[id]; !there || was.State.Final() && (is.State != was.State || is.Attempt != was.Attempt || !bytes.Equal(is.Result, was.Result)) {
			wrong("run %v is %v, and was %v", id, is.State, was.State)
		}
	}
	for id := range has {
		_, was := had[id]
		if _, is := later[id]; is && !was {
			wrong("it has run %v, which came later", id)
		}
	}
}

type none struct{}

func runsOf(ctx context.Context, s *scheduler.Scheduler) map[scheduler.RunID]scheduler.Run {
	all := make(map[scheduler.RunID]scheduler.Run)
	for r, err := range s.Runs(ctx, scheduler.RunFilter{}) {
		if err == nil {
			all[r.ID] = r
		}
	}
	return all
}

// checkPast: a moment of the past has all entries that were stamped up to then, and none that came later. checkDigests looks at what they made.
func checkPast(s *Story) (b Breaches) {
	for _, v := range s.Samples {
		if v.Asked.IsZero() {
			continue
		}
		var last, next *Applied // batches around the index
		for i := range s.Applied {
			a := &s.Applied[i]
			if a.Index > v.Index {
				next = a
				break
			}
			last = a
		}
		asked := v.Asked.UnixNano()
		if last != nil && last.Batch.Wall > asked {
			b.add("%s at %v has entry %d, which came later", v.Node, v.Asked, last.Index)
		}
		if next != nil && next.Batch.Wall <= asked {
			b.add("%s at %v ends with entry %d, and entry %d came before that time too", v.Node, v.Asked, v.Index, next.Index)
		}
	}
	return b
}
