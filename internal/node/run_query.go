package node

import (
	"context"
	"iter"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/store"
)

// Runs yields the runs that match, the newest ID first. A run that is there from the beginning of the loop to its end, and
// matches all the while, is yielded exactly once, as it was at some moment of it; others may be missed.
func listRuns(ctx context.Context, n *cluster.Node, s Storage, q *store.Query) iter.Seq2[*store.Run, error] {
	return func(yield func(*store.Run, error) bool) {
		// First what is in memory: what is not among it by then is in the database, and stays there.
		recent := runsToMerge(ctx, n, maxMergedForList)

		for r, err := range s.Runs(ctx, q) {
			if err != nil {
				if !yield(nil, err) {
					return
				}
				continue
			}
			for len(recent) > 0 && recent[0].ID.Compare(r.ID) > 0 {
				if !yieldIfMatch(recent[0].Run, q, yield) {
					return
				}
				recent = recent[1:]
			}
			if len(recent) > 0 && recent[0].ID == r.ID {
				continue // the database has an older record of it
			}
			if !yield(r, nil) {
				return
			}
		}

		for _, c := range recent {
			if !yieldIfMatch(c.Run, q, yield) {
				return
			}
		}
	}
}

// Count counts the runs that match: each that [Runs] would yield, once.
func countRuns(ctx context.Context, n *cluster.Node, s Storage, q *store.Query, by store.Field) (store.Tally, error) {
	recent := runsToMerge(ctx, n, maxMergedForCount)
	tally, err := s.Count(ctx, q, by, recent)
	if err != nil {
		return nil, err
	}
	for _, c := range recent {
		if c.Run != nil && q.Matches(c.Run) {
			tally.Of(by.GroupOf(c.Run, q.Wall, q.Elapsed)).Add(1, c.Run.Took())
		}
	}
	return tally, nil
}

// give yields a run out of memory if it matches; nil is one that is gone.
func yieldIfMatch(r *store.Run, q *store.Query, yield func(*store.Run, error) bool) bool {
	return r == nil || !q.Matches(r) || yield(r, nil)
}

// How many changed runs are looked through for a question. Of each that is counted, an older record may have to be found.
const (
	maxMergedForList  = 10_000
	maxMergedForCount = 1_000
)

// patience is how long a question waits for a flush. A disk that takes longer is not well, and the question is answered without it.
const queryFlushTimeout = 2 * time.Second

// relaxed is the key of a context for questions that may miss what has happened lately.
type relaxedKey struct{}

// Relaxed returns a context with which a question has nothing written for it. If much has changed, it is answered by what was written last.
func Relaxed(ctx context.Context) context.Context { return context.WithValue(ctx, relaxedKey{}, true) }

// unwritten returns the runs that have changed and may not be in the database, the newest ID first. Under a flood these are a hundred
// thousand. To look through them for each question costs more than to write them a little earlier, as they will be anyway: then all
// that has happened before the question is in the database, and none is left.
func runsToMerge(ctx context.Context, n *cluster.Node, most int) []store.Unflushed {
	if n.Status().Unflushed > most {
		if ctx.Value(relaxedKey{}) != nil {
			return nil
		}
		soon, cancel := context.WithTimeout(ctx, queryFlushTimeout)
		defer cancel()
		if n.Flush(soon) == nil {
			return nil
		}
	}
	return unflushedRuns(n)
}

// changed returns the runs that have changed and may not be in the database, the newest ID first.
func unflushedRuns(n *cluster.Node) []store.Unflushed {
	all := slices.Collect(cluster.Walk(n, (*store.State).UnflushedRuns))
	slices.Reverse(all) // of a run that comes twice the later record counts
	slices.SortStableFunc(all, func(a, b store.Unflushed) int { return b.ID.Compare(a.ID) })
	return slices.CompactFunc(all, func(a, b store.Unflushed) bool { return a.ID == b.ID })
}
