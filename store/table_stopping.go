package store

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/escapement-go/scheduler/internal/format"
)

// A stoppingTable lists the handlers that count toward limits and overlap policies, or delay a retry,
// although their leases were revoked; see [runFinalizer.countStopping]. The run may be retried or
// deleted before its handler returns, so each entry is a separate [Run] with only these fields:
//
//   - ID, Fence and Session identify the lease, and More.TimedOut why it ended. State is Canceled.
//   - If Place is PlaceHeld, Spec.Queue, Spec.Tenant, Key and More.Schedule name the limits and
//     the schedule that it counts toward.
//   - If Spec.Exclusive is set, it delays a retry. In a step, Step.Parent is the outermost workflow.
//     More.Revived is copied from that workflow, or else from the run.
//   - Due is the elapsed time at which it stops counting.
//
// Entries are stored as records in [format.StoppingHandlerSpace], with the fence as their key.
// Each list is in the order of [compareStopping].
type stoppingTable struct {
	shared *stateMachineContext

	all        []*Run
	byFence    map[uint64]*Run
	bySession  map[uint64][]*Run
	byLimit    map[KeyID][]*Run // queues and tenants set only KeyID.Queue
	bySchedule map[string][]*Run
	exclusive  map[RunID][]*Run

	changed []*Run // added or removed by the last entry
}

func newStoppingTable(shared *stateMachineContext) *stoppingTable {
	return &stoppingTable{
		shared: shared, byFence: make(map[uint64]*Run), bySession: make(map[uint64][]*Run),
		byLimit: make(map[KeyID][]*Run), bySchedule: make(map[string][]*Run), exclusive: make(map[RunID][]*Run),
	}
}

func (t *stoppingTable) load(r *Record) error {
	h := new(Run)
	if _, err := h.UnmarshalMsg(r.Data); err != nil || h.Spec == nil || h.More == nil {
		return fmt.Errorf("%w: malformed record of a canceled handler", ErrFormat)
	}
	t.byFence[h.Fence] = h
	t.reindex(h, insertStopping)
	return nil
}

func (t *stoppingTable) add(h *Run) {
	t.byFence[h.Fence] = h
	t.reindex(h, insertStopping)
	t.changed = append(t.changed, h)

	row := stoppingRecord(h)
	t.shared.dirty.Records[row.ID()] = row
}

func (t *stoppingTable) remove(h *Run) {
	delete(t.byFence, h.Fence)
	t.reindex(h, deleteStopping)
	t.changed = append(t.changed, h)
	t.shared.dirty.Records[stoppingRecord(h).ID()] = nil
}

// reindex applies edit to each list to which h belongs.
func (t *stoppingTable) reindex(h *Run, edit func(list []*Run, h *Run) []*Run) {
	t.all = edit(t.all, h)
	setList(t.bySession, h.Session, edit(t.bySession[h.Session], h))
	for _, id := range retriesAwaiting(h) {
		setList(t.exclusive, id, edit(t.exclusive[id], h))
	}
	if h.Place != PlaceHeld {
		return
	}

	limits := []KeyID{{Queue: h.Spec.Queue}, {Queue: TenantQueue(h.Spec.Tenant)}}
	if h.Key != "" {
		limits = append(limits, h.KeyID())
	}
	for _, id := range limits {
		setList(t.byLimit, id, edit(t.byLimit[id], h))
	}
	if id := h.More.Schedule; id != "" {
		setList(t.bySchedule, id, edit(t.bySchedule[id], h))
	}
}

func (t *stoppingTable) records() (all []*Record) {
	for _, h := range t.all {
		all = append(all, stoppingRecord(h))
	}
	return all
}

// find returns the entry for l, or nil.
func (t *stoppingTable) find(l RevokedLease) *Run {
	if h := t.byFence[l.Fence]; h != nil && h.lease() == l {
		return h
	}
	return nil
}

// The exported methods implement storebridge.StoppingHandlers.

func (t *stoppingTable) All() []*Run                     { return t.all }
func (t *stoppingTable) Changed() []*Run                 { return t.changed }
func (t *stoppingTable) OfSession(session uint64) []*Run { return t.bySession[session] }

func (t *stoppingTable) HoldsPermit(fence uint64) bool {
	h := t.byFence[fence]
	return h != nil && h.Place == PlaceHeld
}

func (t *stoppingTable) InQueue(name string) []*Run {
	if len(t.all) == 0 {
		return nil
	}
	return t.byLimit[KeyID{Queue: name}]
}

func (t *stoppingTable) WithKeyOf(r *Run) []*Run {
	if len(t.all) == 0 || r.Key == "" {
		return nil
	}
	return t.byLimit[r.KeyID()]
}

func (t *stoppingTable) BlockingSchedule(sc *Schedule) []*Run {
	if sc.Overlap == OverlapAllow {
		return nil
	}
	return t.bySchedule[sc.ID]
}

func (t *stoppingTable) BlockingRetry(r *Run) (handlers []*Run) {
	if len(t.exclusive) == 0 {
		return nil
	}
	for _, h := range t.exclusive[r.ID] {
		if blocksRetry(h, r) {
			handlers = append(handlers, h)
		}
	}
	return handlers
}

// retriesAwaiting returns the runs whose retry would repeat the exclusive handler h. A workflow
// repeats a step under a new ID.
func retriesAwaiting(h *Run) []RunID {
	switch {
	case !h.Spec.Exclusive:
		return nil
	case h.Step != nil:
		return []RunID{h.ID, h.Step.Parent}
	}
	return []RunID{h.ID}
}

// blocksRetry reports whether r, which is among the [retriesAwaiting] of h, was retried after h
// was canceled. A workflow that merely continues without its step does not wait.
func blocksRetry(h, r *Run) bool {
	if h.Step != nil && h.ID == r.ID {
		return r.revivals() > 0
	}
	return r.revivals() > h.More.Revived
}

// revivals returns [RunMore].Revived. r may be nil.
func (r *Run) revivals() uint32 {
	if r == nil || r.More == nil {
		return 0
	}
	return r.More.Revived
}

func (r *Run) lease() RevokedLease { return RevokedLease{r.ID, r.Fence, r.Session} }

func stoppingRecord(h *Run) *Record {
	data, _ := h.MarshalMsg(nil) // it has no field that can fail
	return &Record{Space: format.StoppingHandlerSpace, Key: string(binary.BigEndian.AppendUint64(nil, h.Fence)), Data: data}
}

func compareStopping(a, b *Run) int {
	return cmp.Or(cmp.Compare(a.Due, b.Due), cmp.Compare(a.Fence, b.Fence))
}

func insertStopping(list []*Run, h *Run) []*Run {
	at, _ := slices.BinarySearchFunc(list, h, compareStopping)
	return slices.Insert(list, at, h)
}

func deleteStopping(list []*Run, h *Run) []*Run {
	at, _ := slices.BinarySearchFunc(list, h, compareStopping)
	return slices.Delete(list, at, at+1)
}

// setList stores list under key, or deletes the key if the list is empty.
func setList[K comparable](lists map[K][]*Run, key K, list []*Run) {
	if len(list) == 0 {
		delete(lists, key)
		return
	}
	lists[key] = list
}
