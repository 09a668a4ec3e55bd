package replica

import (
	"context"
	"iter"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/threshold"
	"github.com/escapement-go/scheduler/store"
)

// listRuns merges matching runs from memory and storage, newest ID first. A run
// that exists and matches throughout the iteration is yielded exactly once; others
// may be missed.
func listRuns(ctx context.Context, n *cluster.Node, s Storage, q *store.Query) iter.Seq2[*store.Run, error] {
	return func(yield func(*store.Run, error) bool) {
		// Read memory first: any run not found there is already in storage.
		unflushed := runsToMerge(ctx, n, maxMergedForList.Get())

		for r, err := range s.Runs(ctx, q) {
			if err != nil {
				if !yield(nil, err) {
					return
				}
				continue
			}
			for len(unflushed) > 0 && unflushed[0].ID.Compare(r.ID) > 0 {
				if !yieldIfMatch(n, unflushed[0].Run, q, yield) {
					return
				}
				unflushed = unflushed[1:]
			}
			if len(unflushed) > 0 && unflushed[0].ID == r.ID {
				continue // the stored version is stale
			}
			if !yield(r, nil) {
				return
			}
		}

		for _, c := range unflushed {
			if !yieldIfMatch(n, c.Run, q, yield) {
				return
			}
		}
	}
}

func countRuns(ctx context.Context, n *cluster.Node, s Storage, q *store.Query, by store.Field) (store.Tally, error) {
	unflushed := runsToMerge(ctx, n, maxMergedForCount.Get())
	tally, err := s.Count(ctx, q, by, unflushed)
	if err != nil && (tally == nil || !skipsCorruption(ctx, err)) {
		return nil, err
	}
	for _, c := range unflushed {
		r, err := MatchRun(n.LoadPayloads, c.Run, q, by&store.ByCause != 0)
		if err != nil {
			return nil, err
		}
		if r != nil {
			tally.Of(by.GroupOf(r, q.Wall, q.Elapsed)).AddRun(1, r)
		}
	}
	return tally, nil
}

func yieldIfMatch(n *cluster.Node, r *store.Run, q *store.Query, yield func(*store.Run, error) bool) bool {
	r, err := MatchRun(n.LoadPayloads, r, q, true)
	return r == nil && err == nil || yield(r, err)
}

// Recent changes to runs are in memory only, so a query must merge them into its results.
// These thresholds limit how many runs it merges; see [runsToMerge]. The limit for
// counting is lower, since a count may look up each of those runs on disk.
var (
	maxMergedForList  = threshold.New(10_000, 4)
	maxMergedForCount = threshold.New(1_000, 2)
)

// queryFlushTimeout is how long a query waits for changed runs to be flushed to disk.
// After that, it combines the runs on disk with the changes still in memory.
const queryFlushTimeout = 2 * time.Second

type staleReadContextKey struct{}

// Relaxed returns a context whose queries never force a flush to disk. Under load
// they may miss recent changes.
func Relaxed(ctx context.Context) context.Context {
	return context.WithValue(ctx, staleReadContextKey{}, true)
}

// IsRelaxed reports whether ctx is [Relaxed] and not also [Linearizable].
func IsRelaxed(ctx context.Context) bool {
	return ctx.Value(staleReadContextKey{}) != nil && ctx.Value(linearizableReadContextKey{}) == nil
}

// HasDefaultConsistency reports whether ctx is neither [Relaxed] nor [Linearizable].
func HasDefaultConsistency(ctx context.Context) bool {
	return ctx.Value(staleReadContextKey{}) == nil && ctx.Value(linearizableReadContextKey{}) == nil
}

// runsToMerge returns the runs whose latest changes are not on disk yet, newest ID
// first. A query merges them into the results that it reads from disk.
//
// Merging more than limit runs is costly, so runsToMerge then flushes them and returns
// nil, unless the flush fails. A [Relaxed] ctx skips that flush and still gets nil, so
// the query may miss recent changes.
func runsToMerge(ctx context.Context, n *cluster.Node, limit int) []store.Unflushed {
	if n.Status().Unflushed > limit {
		if ctx.Value(staleReadContextKey{}) != nil {
			return nil
		}
		flushCtx, cancel := context.WithTimeout(ctx, queryFlushTimeout)
		defer cancel()
		if n.Flush(flushCtx) == nil {
			return nil
		}
	}
	return unflushedRuns(n)
}

// unflushedRuns returns the changed runs that may not be in storage, newest ID first.
func unflushedRuns(n *cluster.Node) []store.Unflushed {
	all := slices.Collect(cluster.Walk(n, (*store.State).UnflushedRuns))
	slices.Reverse(all) // the later version of a run wins
	slices.SortStableFunc(all, func(a, b store.Unflushed) int { return b.ID.Compare(a.ID) })
	return slices.CompactFunc(all, func(a, b store.Unflushed) bool { return a.ID == b.ID })
}
