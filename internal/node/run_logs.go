package node

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"slices"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/internal/clock"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/runlog"
	"github.com/escapement-go/scheduler/store"
)

// runLogService stores and reads run logs. They are not replicated: each node stores the
// output of its own pool and of the remote workers connected to it, and readers
// merge the parts from all nodes.
type runLogService struct {
	replica *replica.Replica
	runs    *RunService
	peers   *PeerClient
	waiters *runWaiters
	store   *runlog.Store
	sender  *runlog.Sender // used by the local pool
}

func (l *runLogService) close(ctx context.Context) error {
	_ = l.sender.Flush(ctx) // write errors are logged and do not fail the shutdown
	return l.store.Close()
}

// appendLocal stores the local pool's logs, dropping those of deleted runs. A canceled
// handler can outlive its run, and no purge may follow to remove what it logs then.
func (l *runLogService) appendLocal(chunks []runlog.Chunk) error {
	applied := l.replica.Meta().Fence // a run with a later lease may not have arrived yet
	deleted := func(c runlog.Chunk) bool {
		return c.Fence <= applied && c.Fence < l.minFence(c.Run)
	}
	return l.store.Put(slices.DeleteFunc(slices.Clone(chunks), deleted)) // the sender retries with chunks
}

// minFence returns the lowest fencing token that an attempt of a run can have, or [runlog.NoFence]
// if the run does not exist. Lines with lower tokens are those of a deleted run.
func (l *runLogService) minFence(id store.RunID) uint64 {
	if run := l.runs.InMemory(id); run != nil {
		return minFenceOf(run)
	}
	switch run, err := l.runs.Find(id); {
	case err == nil:
		return minFenceOf(run)
	case errors.Is(err, store.ErrNotFound):
		return runlog.NoFence
	}
	return 0 // it may exist
}

func minFenceOf(run *store.Run) uint64 {
	if run.More == nil || run.More.PriorFence == 0 {
		return 0
	}
	return run.More.PriorFence + 1
}

// appendRemote stores a remote worker's logs, dropping those for other workers' attempts.
func (l *runLogService) appendRemote(ctx context.Context, from store.Session, chunks []runlog.Chunk) error {
	var owned []runlog.Chunk
	for _, c := range chunks {
		run, err := l.runs.Find(c.Run)
		if errors.Is(err, store.ErrNotFound) || err == nil && run.Fence < c.Fence { // this node may not have applied the lease yet
			run, err = l.runs.Get(replica.Linearizable(ctx), c.Run)
		}
		switch {
		case err != nil && !errors.Is(err, store.ErrNotFound):
			return err
		case err == nil && c.Fence >= minFenceOf(run) && l.mayOwn(from, run, c.Fence) && len(c.Lines) > 0:
			owned = append(owned, c)
		}
	}
	return l.store.Put(owned)
}

// mayOwn reports whether worker may have executed the attempt with the given
// fencing token. A run records only the worker of its latest attempt. For earlier
// attempts, any worker with a handler for the task qualifies.
func (l *runLogService) mayOwn(worker store.Session, run *store.Run, fence uint64) bool {
	var holder store.Session
	if fence == run.Fence {
		l.replica.View(func(st *store.State) { holder, _ = st.Session(run.Session) })
	}
	if holder.ID != 0 && holder.ID == worker.ID { // it may have dropped the task since
		return true
	}
	return fence <= run.Fence && slices.Contains(worker.Tasks, run.Spec.Task) && (holder.ID == 0 || holder.Worker && holder.Node == worker.Node)
}

func (l *runLogService) pruneHourly(ctx context.Context) {
	for clock.Sleep(ctx, time.Hour) {
		_ = l.prune() // retried in an hour
	}
}

// prune deletes the logs of runs that retention has deleted. It skips runs created
// in the last hour: a lagging node may not have received them, so they look deleted.
func (l *runLogService) prune() error {
	m := l.replica.Meta()
	if m.Dropped == 0 {
		return nil
	}

	const skew = int64(time.Minute) // an ID's timestamp comes from its creator's clock
	before := time.Unix(0, m.Wall-(m.Elapsed-m.Dropped)+skew)
	if recent := l.replica.Clock().Now().Add(-time.Hour); recent.Before(before) {
		before = recent
	}
	return l.store.Prune(before, l.minFence)
}

// purge deletes the logs of all runs that no longer exist, and removes them from the disk.
func (l *runLogService) purge(ctx context.Context) error {
	_ = l.sender.Flush(ctx) // lines that cannot be written are not on the disk

	// Prune has listed the runs by its first call, so none of them is then missing
	// merely because this node lags.
	catchUp := sync.OnceValue(func() error { return l.replica.AwaitAllWrites(ctx) })
	var stopped error
	anyTime := store.RunID{0xff, 0xff, 0xff, 0xff, 0xff, 0xff}.Time()
	err := l.store.Prune(anyTime, func(id store.RunID) uint64 {
		stopped = cmp.Or(catchUp(), ctx.Err())
		if stopped != nil {
			return 0
		}
		return l.minFence(id)
	})
	if err := cmp.Or(err, stopped); err != nil {
		return err
	}
	return l.store.Compact()
}

// A LogFilter selects lines of a run's log.
type LogFilter struct {
	Attempt int      // 0 means all
	Last    int      // only this many newest lines; 0 means all
	Follow  bool     // stream until the run finishes
	Nodes   []string // the nodes to read from; nil means all
}

func (l *runLogService) read(ctx context.Context, id store.RunID, f LogFilter) iter.Seq2[runlog.AttemptLogLine, error] {
	return func(yield func(runlog.AttemptLogLine, error) bool) {
		run, err := l.runs.Resolve(ctx, id)
		if err != nil {
			yield(runlog.AttemptLogLine{}, err)
			return
		}
		id := run.ID

		r := &runLogReader{
			replica: l.replica, logs: l, merger: runlog.NewPageMerger(f.Last), cursors: make(map[string]runlog.ChunkPosition),
			query: runLogRequest{Query: runlog.Query{Run: id, Attempt: f.Attempt, Last: f.Last, MinFence: minFenceOf(run)}}, nodes: f.Nodes,
		}
		for readAgain, confirmed := true, false; ; {
			// Check before reading: if the run has finished, this read is complete.
			ended := !f.Follow || l.ended(id)
			r.query.Wait = !readAgain && !ended
			more, err := r.next(ctx)
			if err != nil {
				yield(runlog.AttemptLogLine{}, err)
				return
			}

			lines, held := r.merger.Next(confirmed)
			for _, line := range lines {
				if !yield(line, nil) {
					return
				}
			}
			if readAgain, confirmed = more || held, held; ended && !readAgain {
				break
			}
		}
		if line, missing := r.merger.End(); missing {
			yield(line, nil)
		}
	}
}

func (l *runLogService) ended(id store.RunID) bool {
	run, err := l.runs.Find(id)
	return err != nil || run.State.Final()
}

type runLogRequest struct {
	runlog.Query
	Wait bool `json:"wait,omitzero"` // long-poll for new lines
}

// A runLogReader merges a run's log from all nodes.
type runLogReader struct {
	replica *replica.Replica
	logs    *runLogService
	query   runLogRequest
	nodes   []string // see [LogFilter]
	merger  *runlog.PageMerger
	cursors map[string]runlog.ChunkPosition // by node
}

const (
	logPeerTimeout = 2 * time.Second // for a peer's response
	logPollTimeout = time.Second     // for new lines
)

// next reads a page of a run's log from every node and reports whether more remain.
// When long-polling, it returns as soon as any node has new lines or the run finishes.
func (r *runLogReader) next(ctx context.Context) (more bool, err error) {
	fetchCtx, stop := context.WithCancel(ctx)
	var fetches sync.WaitGroup
	defer fetches.Wait()
	defer stop()

	type logPageResult struct {
		node string
		page runlog.Page
		err  error
	}
	nodes := r.nodes
	if nodes == nil {
		nodes = append([]string{r.replica.ID()}, r.replica.OtherNodes()...)
	}
	results := make(chan logPageResult, len(nodes)) // one per node
	for _, node := range nodes {
		q := r.query
		q.After = r.cursors[node]
		fetches.Go(func() {
			page, err := r.fetch(fetchCtx, node, q)
			results <- logPageResult{node, page, err}
		})
	}

	var ended chan *store.Run
	if r.query.Wait {
		waiter := r.logs.waiters.Add(&replica.Waiter{Run: r.query.Run})
		defer r.logs.waiters.Remove(waiter)
		ended = waiter.C
	}
	r.merger.Unreachable = nil
	for remaining := len(nodes); remaining > 0; {
		var res logPageResult
		select {
		case <-ended:
			ended = nil
			stop()
			continue
		case res = <-results:
			remaining--
		}

		switch {
		case ctx.Err() != nil:
			return false, ctx.Err()
		case res.err == nil:
			r.merger.Add(&res.page)
			r.cursors[res.node] = res.page.End
			more = more || res.page.More
			if r.query.Wait && len(res.page.Chunks) > 0 {
				stop()
			}
		case res.node == r.replica.ID() && errors.Is(res.err, nodeerr.ErrShutDown):
			return false, res.err
		case fetchCtx.Err() != nil: // the next call fetches this page again
		case res.node == r.replica.ID():
			return false, res.err
		default:
			r.merger.Unreachable = append(r.merger.Unreachable, res.node)
		}
	}
	r.query.Last = 0 // applies only to the first page
	return more, nil
}

func (r *runLogReader) fetch(ctx context.Context, node string, q runLogRequest) (runlog.Page, error) {
	if node == r.replica.ID() {
		return r.logs.page(ctx, q)
	}
	ctx, cancel := context.WithTimeout(ctx, logPeerTimeout)
	defer cancel()
	res, err := r.logs.peers.request(ctx, node, peerRequest{Log: &q})
	return res.Log, err
}

// page reads a page of a run's log from this node. If q.Wait is set, it waits for output
// to arrive. Otherwise it reads only once, so it first flushes the lines that this
// node's handlers have buffered.
func (l *runLogService) page(ctx context.Context, q runLogRequest) (runlog.Page, error) {
	if !q.Wait {
		_ = l.sender.Flush(ctx) // unwritten lines appear in a later read
	}
	timeout := time.NewTimer(logPollTimeout)
	defer timeout.Stop()
	for {
		changed := l.store.Changed()
		page, err := l.store.Read(q.Query)
		if err != nil || !q.Wait || len(page.Chunks) > 0 {
			return page, err
		}
		select {
		case <-changed:
		case <-timeout.C:
			return page, nil
		case <-ctx.Done():
			return page, ctx.Err()
		}
	}
}
