package store

import (
	"slices"

	"github.com/escapement-go/scheduler/internal/storebridge"
)

// A blockedKeyIndex lists the keys of ordered queues whose started run, the holder, is failing
// while other runs wait behind it. A holder is also failing if one of its steps is. The index
// is not stored, and [State.Apply] never reads it.
//
// A key has several started runs only if they started before its queue was ordered. The index
// then follows one at a time.
type blockedKeyIndex struct {
	failing map[RunID]holderRef // the failing runs and steps
	holders map[concurrencyKeyHash]failingHolder

	// These are sorted, and have only the holders with runs behind them.
	byQueue  map[string][]runSortKey
	byTenant map[KeyID][]runSortKey // without Key
}

type holderRef struct {
	key concurrencyKeyHash
	run RunID
}

type failingHolder struct {
	key      KeyID
	order    runSortKey
	latest   RunID // the run or step that most recently began to fail
	failures int32 // the entries of failing that refer to it
	listed   bool
}

func newBlockedKeyIndex() blockedKeyIndex {
	return blockedKeyIndex{
		make(map[RunID]holderRef), make(map[concurrencyKeyHash]failingHolder), make(map[string][]runSortKey), make(map[KeyID][]runSortKey),
	}
}

// isFailing reports whether the unfinished run r, which may be nil, has yet to get past an error.
func (r *Run) isFailing() bool {
	return r != nil && (r.Failures > 0 && !r.suspended() || r.FailurePause() != nil || r.incompatibility() != 0)
}

// updateBlockedKeys follows [runTable.updateAdmission], with the same arguments.
func (t *runTable) updateBlockedKeys(r, n *Run) {
	x, failing := &t.blockedKeys, n.isFailing()
	if len(x.failing) == 0 && !failing {
		return
	}

	from, to := t.admission.stateOf(r), t.admission.stateOf(n)
	moved := from.key != to.key
	if r != nil && (!failing || moved) {
		x.clearFailure(r.ID)
	}
	if from.ordered() && moved {
		x.release(holderRef{t.admission.keys.get(from.key).hash, r.ID})
		x.review(t.admission.keys.get(from.key))
	}
	if failing {
		t.noteFailing(n)
	}
	if to.ordered() && moved {
		x.review(t.admission.keys.get(to.key))
	}
}

// noteFailing charges the failing run r to the ordered key that it or one of its workflows holds.
func (t *runTable) noteFailing(r *Run) {
	holder, state := r, t.admission.stateOf(r)
	for !state.ordered() {
		if holder == nil || holder.Step == nil {
			return
		}
		holder = t.LiveRun(holder.Step.Owner())
		state = t.admission.stateOf(holder)
	}

	x, key := &t.blockedKeys, t.admission.keys.get(state.key)
	ref := holderRef{key.hash, holder.ID}
	h, known := x.holders[key.hash]
	if !state.active || known && (h.order.id != holder.ID || x.failing[r.ID] == ref) {
		return
	}
	if !known {
		h = failingHolder{key: state.key, order: state.order}
	}
	x.clearFailure(r.ID)
	h.latest = r.ID
	h.failures++
	x.failing[r.ID], x.holders[key.hash] = ref, h
	x.review(key)
}

// clearFailure records that a run or step is not failing.
func (x *blockedKeyIndex) clearFailure(id RunID) {
	ref, found := x.failing[id]
	if !found {
		return
	}
	delete(x.failing, id)

	h := x.holders[ref.key]
	if h.order.id != ref.run || h.failures == 1 {
		x.release(ref)
		return
	}
	h.failures--
	x.holders[ref.key] = h
}

// release removes a holder, if it is in the index.
func (x *blockedKeyIndex) release(ref holderRef) {
	if h := x.holders[ref.key]; h.order.id == ref.run {
		x.setListed(&h, false)
		delete(x.holders, ref.key)
	}
}

// review lists the failing holder of a key, if it has one, for as long as runs wait behind it.
func (x *blockedKeyIndex) review(key concurrencyKeyEntry) {
	if h, found := x.holders[key.hash]; found {
		x.setListed(&h, key.length > key.active)
		x.holders[key.hash] = h
	}
}

func (x *blockedKeyIndex) setListed(h *failingHolder, listed bool) {
	if h.listed == listed {
		return
	}
	h.listed = listed
	setMember(x.byQueue, h.key.Queue, h.order, listed)
	setMember(x.byTenant, KeyID{Queue: h.key.Queue, Tenant: h.key.Tenant}, h.order, listed)
}

// setMember adds e to a sorted list or removes it. New runs are added near the end, and
// old ones removed near the start, where both are cheap.
func setMember[K comparable](lists map[K][]runSortKey, name K, e runSortKey, member bool) {
	list := lists[name]
	at, _ := slices.BinarySearchFunc(list, e, runSortKey.compare)
	switch {
	case member:
		lists[name] = slices.Insert(list, at, e)
	case len(list) == 1:
		delete(lists, name)
	default:
		lists[name] = withoutSortKey(list, at)
	}
}

// rebuildAdmission is [activeRunLimiter.rebuildIfStale], together with the blocked keys.
func (s *State) rebuildAdmission() {
	if !s.admissionStale {
		return
	}
	s.admission.rebuildIfStale(s.ScanRuns())
	s.blockedKeys = newBlockedKeyIndex()
	if s.admissionQueues == 0 {
		return
	}

	var failing []runSortKey
	for r := range s.ScanRuns() {
		if r.isFailing() {
			failing = append(failing, sortKeyOf(r))
		}
	}
	slices.SortFunc(failing, runSortKey.compare)
	for _, e := range failing {
		s.noteFailing(s.LiveRun(e.id))
	}
}

// BlockedKeys implements [storebridge.EndlessRetries].
func (x retryReader) BlockedKeys(queue string, tenants []string, limit int) (oldest []storebridge.BlockedKey, total int) {
	s, index := x.state, &x.state.blockedKeys
	var first []runSortKey
	take := func(list []runSortKey) {
		first = append(first, list[:min(len(list), limit)]...)
		total += len(list)
	}
	if len(tenants) == 0 {
		take(index.byQueue[queue])
	}
	for _, tenant := range slices.Compact(slices.Sorted(slices.Values(tenants))) {
		take(index.byTenant[KeyID{Queue: queue, Tenant: tenant}])
	}
	slices.SortFunc(first, runSortKey.compare)

	for _, e := range first[:min(len(first), limit)] {
		key := s.admission.keys.get(s.LiveRun(e.id).KeyID())
		h := index.holders[key.hash]
		blocked := storebridge.BlockedKey{Key: h.key.Key, Tenant: h.key.Tenant, Holder: e.id, Failing: e.id, Waiting: int(key.length - key.active)}
		if _, stillFailing := index.failing[h.latest]; stillFailing {
			blocked.Failing = h.latest
		}
		oldest = append(oldest, blocked)
	}
	return oldest, total
}
