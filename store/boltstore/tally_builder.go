package boltstore

import (
	"go.etcd.io/bbolt"

	"github.com/escapement-go/scheduler/store"
)

// A runCountsBuilder counts finished runs for the cache of run counts. It groups the
// runs in each of the ways listed in [baseGroupings], such as by minute, state and queue.
// Consecutive runs tend to increment the same counters, so it caches counter lookups.
type runCountsBuilder struct {
	tallies [len(baseGroupings)]store.Tally // nil if there are too many groups
	specs   specCache[*store.Spec, *runCountersByState]
}

// runCountersByState saves map lookups by pointing directly to the counters of
// finished runs that share a [store.Spec] and have never failed.
type runCountersByState struct {
	minute int64 // the creation minute that the per-minute counters belong to
	// counts[i][state] points into runCountsBuilder.tallies[i].
	counts [len(baseGroupings)][briefStates + 1]*store.Counted
}

func newRunCountsBuilder() *runCountsBuilder {
	all := &runCountsBuilder{specs: make(specCache[*store.Spec, *runCountersByState])}
	for i := range baseGroupings {
		all.tallies[i] = make(store.Tally)
	}
	return all
}

func (c *finishedRunCounts) builder() *runCountsBuilder {
	all := newRunCountsBuilder()
	for i, base := range c.base {
		if base == nil {
			all.tallies[i] = nil
		}
		for g, n := range base {
			all.tallies[i][g] = n.Clone()
		}
	}
	return all
}

// build returns the accumulated run counts as a cache entry. Pass the checksum of the
// bbolt bucket that holds the runs. The entry is valid until that checksum changes.
func (b *runCountsBuilder) build(checksum bucketChecksum) *finishedRunCounts {
	b.dropOversized()
	return &finishedRunCounts{sum: checksum, base: b.tallies, rollups: make(map[store.Field]store.Tally)}
}

func (b *runCountsBuilder) dropOversized() {
	for i, t := range b.tallies {
		if len(t) > maxGroups {
			b.tallies[i] = nil
			for _, counters := range b.specs {
				clear(counters.counts[i][:])
			}
		}
	}
}

// add counts a finished run, unless it is a stream page. It calls read only if it needs
// the full record.
func (b *runCountsBuilder) add(r *encodedRun, read func() (*store.Run, error)) error {
	if r.decodedSpec != nil && r.decodedSpec.IsStreamPage() {
		return nil
	}
	if r.decodedSpec == nil || r.brief.Failed || r.brief.EverFailed {
		run, err := read()
		if err != nil || run.Spec.IsStreamPage() {
			return err
		}
		for i, t := range b.tallies {
			if t != nil {
				t.Of(baseGroupings[i].GroupOf(run, 0, 0)).AddRun(1, run)
			}
		}
		return nil
	}

	counters := b.specs[r.decodedSpec]
	if counters == nil {
		counters = new(runCountersByState)
		b.specs.put(r.decodedSpec, counters)
	}
	minute := store.ByMinute.Time(keyTime(r.id))
	if counters.minute != minute {
		counters.minute = minute
		for i, by := range baseGroupings {
			if by&store.ByMinute != 0 {
				clear(counters.counts[i][:])
			}
		}
	}

	for i, t := range b.tallies {
		if t == nil {
			continue
		}
		counted := &counters.counts[i][r.brief.State]
		if *counted == nil {
			*counted = t.Of(baseGroupings[i].Of(store.Group{
				Time: minute, Task: r.decodedSpec.Task, Queue: r.decodedSpec.Queue, Tenant: r.decodedSpec.Tenant, State: r.brief.State,
			}))
		}
		(*counted).Add(1, r.brief.When)
	}
	return nil
}

// countBucket counts the finished runs in bucket b. Each value in the bucket is a block
// that holds many runs, and the second result is the number of blocks read.
func countBucket(b *bbolt.Bucket, path string, d *runReader) (all *runCountsBuilder, blocks int, err error) {
	all = newRunCountsBuilder()
	var block []encodedRun
	c := b.Cursor()
	for k, row := c.First(); k != nil; k, row = c.Next() {
		blocks++
		if block, err = decodeBlock(block[:0], path, k, row); err != nil {
			return nil, blocks, err
		}
		d.decodeSpecs(block)
		for i := range block {
			if err := all.add(&block[i], func() (*store.Run, error) { return d.read(path, &block[i]) }); err != nil {
				return nil, blocks, err
			}
		}
		all.dropOversized()
	}
	return all, blocks, nil
}
