package boltstore

import (
	"strconv"
	"testing"

	"github.com/escapement-go/scheduler/store"
)

// A rollup added later may have far more groups than the first.
func TestTallyCache_BoundsRollups(t *testing.T) {
	states, tenants := make(store.Tally), make(store.Tally)
	states.Of(store.Group{State: store.Succeeded}).N = 1
	for i := range maxCachedGroups / 10 {
		tenants.Of(store.Group{Tenant: strconv.Itoa(i)}).N = 1
	}

	var all runCountsCache
	for hour := range 20 {
		all.putStored("history/"+strconv.Itoa(hour), bucketChecksum{runs: 1}, store.ByState, states)
	}
	for hour := range 20 {
		all.putStored("history/"+strconv.Itoa(hour), bucketChecksum{runs: 1}, store.ByTenant, tenants)
	}

	n := 0
	for _, p := range all.buckets {
		n += p.groups()
	}
	if n > maxCachedGroups || n != all.groups {
		t.Errorf("cache has %d groups and counts %d, want equal and at most %d", n, all.groups, maxCachedGroups)
	}
}
