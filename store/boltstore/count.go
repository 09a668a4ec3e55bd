package boltstore

import (
	"cmp"
	"context"
	"maps"

	"github.com/escapement-go/scheduler/internal/runcount"
	"github.com/escapement-go/scheduler/store"
)

// Count counts the committed runs that match q, grouped by the fields in by. It skips
// the runs in exclude, which must be sorted by descending ID. It decodes a run in full
// only if the query requires it, and caches the counts of whole hours.
// Errors: [ErrCorrupt], with the counts of the readable runs; [ErrClosed], ctx.Err().
func (s *Store) Count(ctx context.Context, q *store.Query, by store.Field, exclude []store.Unflushed) (store.Tally, error) {
	scanner := newRunScanner(q, s.files)
	scanner.tallies = &s.tallies
	scanner.counter = &runCounter{q: q, by: by, exclude: exclude, tally: make(store.Tally), groups: make(specCache[runCountGroupKey, *store.Counted])}
	scanner.counter.sink = runcount.SinkOf(ctx)

	var unreadable error
	for !scanner.done {
		if err := cmp.Or(ctx.Err(), s.view(scanner.scanChunk)); err != nil {
			return nil, err
		}
		for _, f := range scanner.found {
			if f.err != nil {
				unreadable = cmp.Or(unreadable, f.err)
				continue
			}
			if counted := scanner.counter.counterOf(by.GroupOf(f.run, q.Wall, q.Elapsed)); counted != nil {
				counted.AddRun(1, f.run)
			}
		}
	}

	maps.DeleteFunc(scanner.counter.tally, func(_ store.Group, n *store.Counted) bool { return n.N == 0 })
	return scanner.counter.tally, unreadable
}

// A runCounter counts scanned runs from their summaries, without decoding them.
type runCounter struct {
	q       *store.Query
	by      store.Field
	exclude []store.Unflushed
	tally   store.Tally
	sink    runcount.Sink // may be nil

	groups specCache[runCountGroupKey, *store.Counted] // caches lookups in tally, whose string keys are slow
}

// A runCountGroupKey identifies runs that a [runCounter] counts together.
type runCountGroupKey struct {
	spec  *store.Spec
	state store.RunState
	time  int64 // creation time, rounded down as [store.Field.Time] does
}

// excludes reports whether a run is excluded from the count. Pass IDs in descending order.
func (c *runCounter) excludes(id []byte) bool {
	for len(c.exclude) > 0 {
		switch c.exclude[0].ID.Compare(store.RunID(id)) {
		case 0:
			return true
		case -1:
			return false
		}
		c.exclude = c.exclude[1:]
	}
	return false
}

// maxGroupsWithSink is the size of the tally from which runs go to the sink, if there is one.
const maxGroupsWithSink = 1000

// counterOf returns the counter for a run of g, or nil after adding that run to the sink.
func (c *runCounter) counterOf(g store.Group) *store.Counted {
	if c.sink == nil || len(c.tally) < maxGroupsWithSink {
		return c.tally.Of(g)
	}
	c.sink.Add(g, 1)
	return nil
}

// add counts r in c.tally from its summary (r.brief), without decoding it. If the
// summary is not enough, add counts nothing and returns false, and the caller must
// decode the run. spec is the result of [runReader.names].
func (c *runCounter) add(r *encodedRun, spec *store.Spec) bool {
	// The summary has neither the number of failed attempts nor their cause.
	if spec == nil || c.q.Records() || r.brief.EverFailed || r.brief.Failed && (c.by&store.ByCause != 0 || c.q.Cause != 0) {
		return false
	}

	key := runCountGroupKey{spec, r.brief.Phase(c.q.Wall, c.q.Elapsed), c.by.Time(keyTime(r.id))}
	counted := c.groups[key]
	if counted == nil {
		counted = c.counterOf(c.by.Of(store.Group{
			Time: key.time, Task: spec.Task, Queue: spec.Queue, Tenant: spec.Tenant, State: key.state,
		}))
		if counted == nil {
			return true
		}
		if spec == r.decodedSpec {
			c.groups.put(key, counted)
		}
	}

	duration := int64(0)
	if r.brief.State.Final() {
		duration = r.brief.When
	}
	counted.Add(1, duration)
	return true
}
