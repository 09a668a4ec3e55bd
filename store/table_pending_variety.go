package store

import (
	"github.com/cespare/xxhash/v2"

	"github.com/escapement-go/scheduler/internal/storebridge"
)

// varietySampling is the number of distinct values for which a [varietyCounter] tracks one.
const varietySampling = 64

// A varietyCounter maintains the [storebridge.Variety] of the pending runs. Only
// backpressure reads it, so it may differ between nodes.
type varietyCounter struct {
	storebridge.Variety
	groups, requirements, keys hashSample
	hours                      dueHourCounter

	last   *Spec
	hashes specHashes // of last
}

// specHashes identifies the values that a spec adds to a variety.
type specHashes struct {
	tenant, queue, group uint64
	requirements         uint64 // 0 if there are none
}

// A hashSample counts the runs for one in varietySampling hashes.
type hashSample map[uint64]int

// count adds n (+1 or -1) runs. It returns the resulting changes in the estimated numbers of
// hashes with at least one run, and with at least two.
func (s *hashSample) count(hash uint64, n int) (distinct, repeated int) {
	if hash%varietySampling != 0 {
		return 0, 0
	}
	if *s == nil {
		*s = make(hashSample)
	}
	runs := (*s)[hash] + n
	(*s)[hash] = runs
	if runs == 0 {
		delete(*s, hash)
	}
	return varietySampling * crossing(runs, n, 1), varietySampling * crossing(runs, n, 2)
}

// crossing returns n if adding it (+1 or -1) has made count reach level or fall below it, and otherwise 0.
func crossing(count, n, level int) int {
	if max(count, count-n) == level {
		return n
	}
	return 0
}

// count adds n (+1 or -1) for a pending run. The counts of its queue and tenant are up to date.
func (v *varietyCounter) count(r *Run, queue *queueState, tenantRuns, n int) {
	v.Queues += crossing(queue.waiting, n, 1)
	v.Tenants += crossing(tenantRuns, n, 1)

	if r.Spec != v.last {
		v.hash(r.Spec)
	}
	groups, _ := v.groups.count(v.hashes.group, n)
	v.Groups += groups
	if v.hashes.requirements != 0 {
		requirements, _ := v.requirements.count(v.hashes.requirements, n)
		v.Requirements += requirements
	}

	if r.Key == "" {
		v.hours.count(r, queue, &v.hashes, 0, n)
		return
	}
	keyHash := combineHash(v.hashes.group, r.Key)
	v.hours.count(r, queue, &v.hashes, keyHash, n)
	keys, repeated := v.keys.count(keyHash, n)
	v.countKeys(queue, -1)
	queue.pendingKeys += int32(keys)
	queue.repeatedKeys += int32(repeated)
	v.countKeys(queue, +1)
}

// configure gives q new settings, which decide whether its keys count.
func (v *varietyCounter) configure(q *queueState, settings Queue) {
	switch was, is := q.Keyed(), settings.Keyed(); {
	case is && !was:
		v.hours.countKeys(q, +1)
	case was && !is:
		v.hours.countKeys(q, -1)
	}
	v.countKeys(q, -1)
	q.Queue = settings
	v.countKeys(q, +1)
}

// countKeys adds (n = +1) or removes (n = -1) the keys of q, if its settings make them matter.
func (v *varietyCounter) countKeys(q *queueState, n int) {
	if q.Keyed() {
		v.Keys += n * int(q.pendingKeys)
		v.Groups += n * int(q.repeatedKeys)
	}
}

func (v *varietyCounter) hash(spec *Spec) {
	var h uint64
	for _, l := range spec.Labels {
		h = combineHash(combineHash(h, l.Key), l.Value)
	}
	for _, u := range spec.Uses {
		h = combineHash(h+uint64(u.N), u.Name)
	}
	group := combineHash(combineHash(combineHash(h+uint64(spec.Within), spec.Queue), spec.Task), spec.Tenant)
	v.last, v.hashes = spec, specHashes{
		tenant: combineHash(1, spec.Tenant), queue: combineHash(2, spec.Queue), // the seeds keep equal names apart
		group: group, requirements: h,
	}
}

func combineHash(h uint64, s string) uint64 { return mixHash(h ^ xxhash.Sum64String(s)) }

func mixHash(h uint64) uint64 {
	h *= 0x9e3779b97f4a7c15
	return h ^ h>>32
}
