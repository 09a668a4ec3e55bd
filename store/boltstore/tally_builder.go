package boltstore

import (
	"go.etcd.io/bbolt"

	"github.com/escapement-go/scheduler/store"
)

// A runCountsBuilder counts finished runs for each of baseGroupings. It caches
// counter lookups, since consecutive runs usually have the same options and
// creation minute.
type runCountsBuilder struct {
	tallies [len(baseGroupings)]store.Tally // nil if there are too many groups
	specs   map[*store.Spec]*runCountersByState
}

// runCountersByState caches the counters for runs that have the same options and
// have not failed.
type runCountersByState struct {
	minute int64
	counts [len(baseGroupings)][briefStates + 1]*store.Counted // per-minute groupings refer to minute
}

func newTallyBuilder() *runCountsBuilder {
	all := &runCountsBuilder{specs: make(map[*store.Spec]*runCountersByState)}
	for i := range baseGroupings {
		all.tallies[i] = make(store.Tally)
	}
	return all
}

func (p *bucketRunCounts) builder() *runCountsBuilder {
	all := newTallyBuilder()
	for i, base := range p.base {
		if base == nil {
			all.tallies[i] = nil
		}
		for g, n := range base {
			all.tallies[i][g] = n.Clone()
		}
	}
	return all
}

// part returns the accumulated run counts as a cache entry. now is the current
// checksum of the counted bucket; the entry is stale once that changes.
func (all *runCountsBuilder) part(now bucketChecksum) *bucketRunCounts {
	all.dropOversized()
	return &bucketRunCounts{sum: now, base: all.tallies, by: make(map[store.Field]store.Tally)}
}

func (all *runCountsBuilder) dropOversized() {
	for i, t := range all.tallies {
		if len(t) > maxGroups {
			all.tallies[i] = nil
			for _, of := range all.specs {
				clear(of.counts[i][:])
			}
		}
	}
}

// add counts a finished run. It calls read only if it needs the full record.
func (all *runCountsBuilder) add(r *encodedRun, read func() (*store.Run, error)) error {
	if r.shared == nil || r.brief.Failed || r.brief.EverFailed {
		run, err := read()
		if err != nil {
			return err
		}
		for i, t := range all.tallies {
			if t != nil {
				t.Of(baseGroupings[i].GroupOf(run, 0, 0)).AddRun(1, run)
			}
		}
		return nil
	}

	of := all.specs[r.shared]
	if of == nil {
		of = new(runCountersByState)
		all.specs[r.shared] = of
	}
	minute := store.ByMinute.Time(keyTime(r.id))
	if of.minute != minute {
		of.minute = minute
		for i, by := range baseGroupings {
			if by&store.ByMinute != 0 {
				clear(of.counts[i][:])
			}
		}
	}

	for i, t := range all.tallies {
		if t == nil {
			continue
		}
		counted := &of.counts[i][r.brief.State]
		if *counted == nil {
			*counted = t.Of(baseGroupings[i].Of(store.Group{
				Time: minute, Task: r.shared.Task, Queue: r.shared.Queue, Tenant: r.shared.Tenant, State: r.brief.State,
			}))
		}
		(*counted).Add(1, r.brief.When)
	}
	return nil
}

// countBucket counts the finished runs in a bucket and returns how many values it read.
func countBucket(b *bbolt.Bucket, path string, d *runReader) (all *runCountsBuilder, blocks int, err error) {
	all = newTallyBuilder()
	var block []encodedRun
	c := b.Cursor()
	for k, row := c.First(); k != nil; k, row = c.Next() {
		blocks++
		if block, err = openBlock(block[:0], path, k, row); err != nil {
			return nil, blocks, err
		}
		d.shareSpecs(block)
		for i := range block {
			if err := all.add(&block[i], func() (*store.Run, error) { return d.read(path, &block[i]) }); err != nil {
				return nil, blocks, err
			}
		}
		all.dropOversized()
	}
	return all, blocks, nil
}
