package node

import (
	"context"
	"errors"
	"iter"
	"slices"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/internal/runlog"
	"github.com/escapement-go/scheduler/store"
)

// logs are what runs have said. Each node keeps what its own worker says, and what the workers say that come to it. So a log is asked of
// all nodes, and made one by who reads it.
type logs struct {
	replica *Replica
	runs    *Runs
	peers   *Peers
	waiters *waiters
	kept    *runlog.Store
	sender  *runlog.Sender // of this node's worker
}

// close keeps what was said last.
func (l *logs) close(ctx context.Context) error {
	_ = l.sender.Flush(ctx) // a log that cannot be written is told of, and fails nothing
	return l.kept.Close()
}

// hear keeps what a worker that is no node has said. What it says of the attempts of others is dropped.
func (l *logs) hear(ctx context.Context, from store.Session, chunks []runlog.Chunk) error {
	var its []runlog.Chunk
	for _, c := range chunks {
		run, err := l.runs.Find(c.Run)
		if errors.Is(err, store.ErrNotFound) || err == nil && run.Fence < c.Fence { // another node may have granted it just now
			run, err = l.runs.Get(Linearizable(ctx), c.Run)
		}
		switch {
		case err != nil && !errors.Is(err, store.ErrNotFound):
			return err
		case err == nil && l.executes(from, run, c.Fence) && len(c.Lines) > 0:
			its = append(its, c)
		}
	}
	return l.kept.Put(its)
}

// executes reports whether an attempt is, or may have been, that of a worker. Who had the last lease is known, for a while after its end
// too. Of earlier ones nobody knows it, so there the worker's tasks have to do.
func (l *logs) executes(worker store.Session, run *store.Run, fence uint64) bool {
	var holder store.Session
	if fence == run.Fence {
		l.replica.View(func(st *store.State) { holder, _ = st.Session(run.Session) })
	}
	return fence <= run.Fence && slices.Contains(worker.Tasks, run.Spec.Task) && (holder.ID == 0 || holder.Worker && holder.Node == worker.Node)
}

// tidy drops logs, an hour late at most, with the history that their runs were in.
func (l *logs) tidy(ctx context.Context) {
	hourly := time.NewTicker(time.Hour)
	defer hourly.Stop()
	for {
		select {
		case <-hourly.C:
		case <-ctx.Done():
			return
		}

		_ = l.forget() // if the disk fails, an hour later
	}
}

// forget drops the logs of runs that are gone. Only those need a look that are as old as what was last dropped of the history. What is of the
// last hour stays: this node may lag, and not know of the run yet.
func (l *logs) forget() error {
	var m store.Meta
	l.replica.View(func(st *store.State) { m = st.Meta() })
	if m.Dropped == 0 {
		return nil
	}

	const skew = int64(time.Minute) // an ID has the time of the node that made it
	before := time.Unix(0, m.Wall-(m.Elapsed-m.Dropped)+skew)
	if recent := l.replica.clock.Now().Add(-time.Hour); recent.Before(before) {
		before = recent
	}
	return l.kept.Forget(before, func(id store.RunID) bool {
		_, err := l.runs.Find(id)
		return errors.Is(err, store.ErrNotFound)
	})
}

// A LogFilter chooses lines of a run's log.
type LogFilter struct {
	Attempt int  // 0: all
	Last    int  // so many lines at most, the newest; 0: all
	Follow  bool // go on until the run has ended
}

// read is [Node.Logs].
func (l *logs) read(ctx context.Context, id store.RunID, f LogFilter) iter.Seq2[runlog.Told, error] {
	return func(yield func(runlog.Told, error) bool) {
		if _, err := l.runs.Get(ctx, id); err != nil {
			yield(runlog.Told{}, err)
			return
		}

		r := &reader{
			replica: l.replica, logs: l, merger: runlog.NewMerger(f.Last), places: make(map[string]runlog.Place),
			query: logQuestion{Query: runlog.Query{Run: id, Attempt: f.Attempt, Last: f.Last}},
		}
		for again, sure := true, false; ; {
			// A run that has ended has said everything. So what is read after this look is all there is.
			ended := !f.Follow || l.ended(id)
			r.query.Wait = !again && !ended
			more, err := r.next(ctx)
			if err != nil {
				yield(runlog.Told{}, err)
				return
			}

			lines, held := r.merger.Tell(sure)
			for _, line := range lines {
				if !yield(line, nil) {
					return
				}
			}
			if again, sure = more || held, held; ended && !again {
				break
			}
		}
		if line, missing := r.merger.End(); missing {
			yield(line, nil)
		}
	}
}

// ended reports whether a run says nothing more.
func (l *logs) ended(id store.RunID) bool {
	run, err := l.runs.Find(id)
	return err != nil || run.State.Final()
}

// A logQuestion asks a node for a part of a run's log.
type logQuestion struct {
	runlog.Query
	Wait bool `json:"wait,omitzero"` // for something new, but not for long
}

// A reader reads the log of a run from all nodes.
type reader struct {
	replica *Replica
	logs    *logs
	query   logQuestion
	merger  *runlog.Merger
	places  map[string]runlog.Place // by node: what has been read
}

const (
	logTime = 2 * time.Second // for the answer of another node
	tailFor = time.Second     // for something new
)

// next reads the next page of each node, and reports whether there is more. If it is to wait, it returns as soon as one of them has
// something new, or the run has ended.
func (r *reader) next(ctx context.Context) (more bool, err error) {
	asking, enough := context.WithCancel(ctx)
	var asked sync.WaitGroup
	defer asked.Wait()
	defer enough()

	type answer struct {
		node string
		page runlog.Page
		err  error
	}
	nodes := append([]string{r.replica.id}, r.replica.otherNodes()...)
	answers := make(chan answer, len(nodes)) // each sends once
	for _, node := range nodes {
		q := r.query
		q.After = r.places[node]
		asked.Go(func() { // ends with asking; awaited above
			page, err := r.ask(asking, node, q)
			answers <- answer{node, page, err}
		})
	}

	var ended chan *store.Run
	if r.query.Wait {
		ended = r.logs.waiters.add(r.query.Run)
		defer r.logs.waiters.remove(r.query.Run, ended)
	}
	r.merger.Silent = nil
	for left := len(nodes); left > 0; {
		var a answer
		select {
		case <-ended:
			ended = nil
			enough()
			continue
		case a = <-answers:
			left--
		}

		switch {
		case ctx.Err() != nil:
			return false, ctx.Err()
		case a.err == nil:
			r.merger.Add(&a.page)
			r.places[a.node] = a.page.End
			more = more || a.page.More
			if r.query.Wait && len(a.page.Chunks) > 0 {
				enough()
			}
		case a.node == r.replica.id && errors.Is(a.err, errShutDown): // there is no next time
			return false, a.err
		case asking.Err() != nil: // what it would have said is read the next time
		case a.node == r.replica.id:
			return false, a.err
		default:
			r.merger.Silent = append(r.merger.Silent, a.node)
		}
	}
	r.query.Last = 0 // from now on, all that is new
	return more, nil
}

// ask returns what a node has.
func (r *reader) ask(ctx context.Context, node string, q logQuestion) (runlog.Page, error) {
	if node == r.replica.id {
		return r.logs.page(ctx, q)
	}
	ctx, cancel := context.WithTimeout(ctx, logTime)
	defer cancel()
	a, err := r.logs.peers.ask(ctx, node, question{Log: &q})
	return a.Log, err
}

// page returns what this node has. Without waiting, that is everything that its worker has said.
func (l *logs) page(ctx context.Context, q logQuestion) (runlog.Page, error) {
	if !q.Wait {
		_ = l.sender.Flush(ctx) // what cannot be written now is read later
	}
	soon := time.NewTimer(tailFor)
	defer soon.Stop()
	for {
		changed := l.kept.Changed()
		page, err := l.kept.Read(q.Query)
		if errors.Is(err, runlog.ErrClosed) {
			err = errShutDown
		}
		if err != nil || !q.Wait || len(page.Chunks) > 0 {
			return page, err
		}
		select {
		case <-changed:
		case <-soon.C:
			return page, nil
		case <-ctx.Done():
			return page, ctx.Err()
		}
	}
}
