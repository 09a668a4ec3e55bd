package store

import (
	"iter"
	"time"

	"github.com/escapement-go/scheduler/internal/storebridge"
)

// minCrowdedHour is the fewest distinct values for which an hour is reported. Fewer cost the
// leader under a megabyte, and are mostly noise of the sample.
const minCrowdedHour = 8 * varietySampling

// A dueHourCounter maintains the [storebridge.Variety] of the pending runs of each hour. All
// of it is estimated from a sample of the pairs of a value and an hour, so most runs touch
// no map, and most hours with few runs take no memory.
type dueHourCounter struct {
	sample  hashSample
	byHour  map[storebridge.DueHour]storebridge.Variety
	crowded map[storebridge.DueHour]struct{} // see minCrowdedHour
}

// keyCounts estimates how many keys have a pending run, and how many have several.
type keyCounts struct{ distinct, repeated int }

// count adds n (+1 or -1) for a pending run. keyHash is ignored if the run has no key.
func (c *dueHourCounter) count(r *Run, queue *queueState, of *specHashes, keyHash uint64, n int) {
	if r.Due == Never {
		return
	}
	hour := storebridge.DueHour{Wall: r.Clock == Wall, Number: r.Due / int64(time.Hour)}
	salt := mixHash(uint64(hour.Number)<<1 | uint64(r.Clock))

	var change storebridge.Variety
	change.Tenants, _ = c.sample.count(mixHash(of.tenant^salt), n)
	change.Queues, _ = c.sample.count(mixHash(of.queue^salt), n)
	change.Groups, _ = c.sample.count(mixHash(of.group^salt), n)
	if of.requirements != 0 {
		change.Requirements, _ = c.sample.count(mixHash(of.requirements^salt), n)
	}
	if r.Key != "" {
		var keys keyCounts
		keys.distinct, keys.repeated = c.sample.count(mixHash(keyHash^salt), n)
		queue.addKeysOfHour(hour, keys)
		if queue.Keyed() {
			change.Keys, change.Groups = keys.distinct, change.Groups+keys.repeated
		}
	}
	c.add(hour, change)
}

// countKeys adds (n = +1) or removes (n = -1) the keys of q, which has gained or lost its
// per-key settings.
func (c *dueHourCounter) countKeys(q *queueState, n int) {
	for hour, keys := range q.keysByHour {
		c.add(hour, storebridge.Variety{Keys: n * keys.distinct, Groups: n * keys.repeated})
	}
}

func (c *dueHourCounter) add(hour storebridge.DueHour, change storebridge.Variety) {
	if change == (storebridge.Variety{}) {
		return
	}
	if c.byHour == nil {
		c.byHour, c.crowded = make(map[storebridge.DueHour]storebridge.Variety), make(map[storebridge.DueHour]struct{})
	}

	v := c.byHour[hour].Plus(change)
	c.byHour[hour] = v
	if v == (storebridge.Variety{}) {
		delete(c.byHour, hour)
	}
	if v.Tenants+v.Queues+v.Requirements+v.Keys+v.Groups >= minCrowdedHour {
		c.crowded[hour] = struct{}{}
	} else {
		delete(c.crowded, hour)
	}
}

func (q *queueState) addKeysOfHour(hour storebridge.DueHour, change keyCounts) {
	if change == (keyCounts{}) {
		return
	}
	if q.keysByHour == nil {
		q.keysByHour = make(map[storebridge.DueHour]keyCounts)
	}

	keys := q.keysByHour[hour]
	keys.distinct += change.distinct
	keys.repeated += change.repeated
	q.keysByHour[hour] = keys
	if keys == (keyCounts{}) {
		delete(q.keysByHour, hour)
	}
}

// A varietyReader implements [storebridge.PendingVariety].
type varietyReader struct{ queues *queueTable }

func (v varietyReader) Total() storebridge.Variety { return v.queues.variety.Variety }

func (v varietyReader) CrowdedHours() iter.Seq2[storebridge.DueHour, storebridge.Variety] {
	c := &v.queues.variety.hours
	return func(yield func(storebridge.DueHour, storebridge.Variety) bool) {
		for hour := range c.crowded {
			if !yield(hour, c.byHour[hour]) {
				return
			}
		}
	}
}
