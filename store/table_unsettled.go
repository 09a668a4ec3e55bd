package store

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/tinylib/msgp/msgp"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/storebridge"
)

// These are the [Record] namespaces of the [unsettledTables]. A record's key is
// the run's ID. Its data is an [unsettledHeader] in big-endian order, followed by the task, tenant
// and queue as MessagePack strings.
const (
	unknownOutcomeSpace = "\x01unknown-outcomes"
	failedCleanupSpace  = "\x01failed-cleanup"
)

// Once an [unsettledTable] has maxUnsettled runs, it adds a run only if it is the first of its
// group, or if its task has fewer than reservedUnsettled entries. One task thus cannot hide the
// runs of another. All replicas must agree on both numbers.
const (
	maxUnsettled      = 50_000
	reservedUnsettled = 1000
)

// unsettledTables list the finished runs that need an operator. A run may be in several.
type unsettledTables [2]*unsettledTable // by [storebridge.Unsettled]

func newUnsettledTables(shared *stateMachineContext) unsettledTables {
	failedCleanup := func(r *Run) bool { return r.Step != nil && r.cleanupFailed() }
	return unsettledTables{
		storebridge.UnknownOutcome: newUnsettledTable(shared, unknownOutcomeSpace, format.UnknownOutcomes, (*Run).OutcomeUnknown),
		storebridge.FailedCleanup:  newUnsettledTable(shared, failedCleanupSpace, format.FailedCleanups, failedCleanup),
	}
}

func (all unsettledTables) remove(id RunID) {
	for _, t := range all {
		t.remove(id)
	}
}

func (all unsettledTables) records() (records []*Record) {
	for _, t := range all {
		for _, o := range t.byRun {
			records = append(records, o.record(t.space))
		}
	}
	return records
}

// An unsettledTable lists the finished runs of one kind, until they are retried, resolved
// or deleted. No other part of the state depends on it.
type unsettledTable struct {
	*stateMachineContext
	space string
	gate  format.Gate
	lists func(*Run) bool

	byRun  map[RunID]*unsettledRun
	byStep map[stepIdentity][]*unsettledRun
	groups map[unsettledGroup][]*unsettledRun // in the order of [unsettledRun.compare]
	counts map[string]int                     // by task
}

type unsettledGroup struct{ task, tenant, queue string }

type unsettledRun struct {
	unsettledHeader
	id    RunID
	group unsettledGroup
}

// An unsettledHeader is the fixed-size part of a record. Its layout is a stored format.
type unsettledHeader struct {
	Finished int64  // ns wall
	Part     uint32 // of its history segment

	// These are zero unless the run is a step.
	Parent, Root RunID
	Identities   [2]stepIdentity
}

// A stepIdentity is shared by the executions of a step, each of which has its own run ID.
type stepIdentity [16]byte

// stepIdentities returns the idempotency key of step r, which survives a restart of its parent,
// and a digest of its parent and name, which survives a compensation.
func (r *Run) stepIdentities() [2]stepIdentity {
	sum := sha256.Sum256(slices.Concat(r.Step.Parent[:], []byte(r.Step.Name)))
	return [2]stepIdentity{stepIdentity(cmp.Or(r.Step.First, r.ID)), stepIdentity(sum[:])}
}

func newUnsettledTable(shared *stateMachineContext, space string, gate format.Gate, lists func(*Run) bool) *unsettledTable {
	return &unsettledTable{
		stateMachineContext: shared, space: space, gate: gate, lists: lists,
		byRun: make(map[RunID]*unsettledRun), byStep: make(map[stepIdentity][]*unsettledRun),
		groups: make(map[unsettledGroup][]*unsettledRun), counts: make(map[string]int),
	}
}

func (t *unsettledTable) load(r *Record) error {
	o := new(unsettledRun)
	n, err := binary.Decode(r.Data, binary.BigEndian, &o.unsettledHeader)
	rest := r.Data[n:]
	for _, name := range []*string{&o.group.task, &o.group.tenant, &o.group.queue} {
		if err == nil {
			*name, rest, err = msgp.ReadStringBytes(rest)
		}
	}
	if err != nil || len(r.Key) != len(o.id) {
		return fmt.Errorf("%w: malformed record of an unsettled run", ErrFormat)
	}
	o.id = RunID([]byte(r.Key))
	t.index(o)
	return nil
}

// finished lists r, which has just finished and is stored in seg, if it is of t's kind.
// A site omits its copy of a hub's run, since the hub lists the original.
func (t *unsettledTable) finished(r *Run, seg SegmentKey) {
	if !t.lists(r) || r.HubSource() != nil || !t.gate.Open(t) {
		return
	}
	t.remove(r.ID)
	o := &unsettledRun{unsettledHeader{Finished: r.Finished, Part: seg.Part}, r.ID, unsettledGroup{r.Spec.Task, r.Spec.Tenant, r.Spec.Queue}}
	full := len(t.byRun) >= maxUnsettled && t.counts[o.group.task] >= reservedUnsettled
	if full && len(t.groups[o.group]) > 0 {
		return
	}
	if r.Step != nil {
		o.Parent, o.Root, o.Identities = r.Step.Parent, r.Step.Root, r.stepIdentities()
	}
	t.index(o)
	t.save(o)
}

// archived updates the entry of r, if it has one, after its new row was stored in seg.
func (t *unsettledTable) archived(r *Run, seg SegmentKey) {
	switch o := t.byRun[r.ID]; {
	case o == nil:
	case t.lists(r):
		o.Part = seg.Part
		t.save(o)
	default:
		t.remove(r.ID)
	}
}

// stepAdded removes the earlier executions of the new step r, which retries them.
func (t *unsettledTable) stepAdded(r *Run) {
	if len(t.byStep) == 0 || r.Step.skipsExecution() {
		return
	}
	for _, identity := range r.stepIdentities() {
		for _, o := range slices.Clone(t.byStep[identity]) {
			t.remove(o.id)
		}
	}
}

// segmentDropped removes the runs of a pruned segment, except for the steps that keep moves.
func (t *unsettledTable) segmentDropped(seg SegmentKey, keep *Keep) {
	for id, o := range t.byRun { // order does not matter
		switch {
		case seg != SegmentKey{RunSegment, id.hour(), o.Part}:
		case !o.Parent.IsZero() && keep.Has(&Run{Step: &Step{Parent: o.Parent, Root: o.Root}}):
			o.Part = keep.To.Part
			t.save(o)
		default:
			t.remove(id)
		}
	}
}

func (t *unsettledTable) index(o *unsettledRun) {
	t.byRun[o.id] = o
	t.counts[o.group.task]++
	insertUnsettled(t.groups, o.group, o)
	for _, identity := range o.identities() {
		insertUnsettled(t.byStep, identity, o)
	}
}

func (t *unsettledTable) save(o *unsettledRun) {
	row := o.record(t.space)
	t.dirty.Records[row.ID()] = row
}

func (t *unsettledTable) remove(id RunID) {
	o := t.byRun[id]
	if o == nil {
		return
	}
	delete(t.byRun, id)
	t.counts[o.group.task]--
	if t.counts[o.group.task] == 0 {
		delete(t.counts, o.group.task)
	}
	deleteUnsettled(t.groups, o.group, o)
	for _, identity := range o.identities() {
		deleteUnsettled(t.byStep, identity, o)
	}
	t.dirty.Records[o.record(t.space).ID()] = nil
}

func (t *unsettledTable) summarize(sample int) (all []storebridge.UnsettledGroup) {
	for key, runs := range t.groups {
		g := storebridge.UnsettledGroup{Task: key.task, Tenant: key.tenant, Queue: key.queue, Count: len(runs), Latest: runs[len(runs)-1].Finished}
		for _, o := range runs[:min(len(runs), sample)] {
			g.Oldest = append(g.Oldest, storebridge.UnsettledRun{Run: o.id, Finished: o.Finished})
		}
		all = append(all, g)
	}
	return all
}

func (o *unsettledRun) identities() []stepIdentity {
	if o.Parent.IsZero() {
		return nil
	}
	return o.Identities[:]
}

func (o *unsettledRun) compare(other *unsettledRun) int {
	return cmp.Or(cmp.Compare(o.Finished, other.Finished), o.id.Compare(other.id))
}

func (o *unsettledRun) record(space string) *Record {
	data, _ := binary.Append(nil, binary.BigEndian, &o.unsettledHeader) // its size is fixed
	for _, name := range []string{o.group.task, o.group.tenant, o.group.queue} {
		data = msgp.AppendString(data, name)
	}
	return &Record{Space: space, Key: string(o.id[:]), Data: data}
}

func insertUnsettled[K comparable](lists map[K][]*unsettledRun, key K, o *unsettledRun) {
	at, _ := slices.BinarySearchFunc(lists[key], o, (*unsettledRun).compare)
	lists[key] = slices.Insert(lists[key], at, o)
}

func deleteUnsettled[K comparable](lists map[K][]*unsettledRun, key K, o *unsettledRun) {
	at, _ := slices.BinarySearchFunc(lists[key], o, (*unsettledRun).compare)
	lists[key] = slices.Delete(lists[key], at, at+1)
	if len(lists[key]) == 0 {
		delete(lists, key)
	}
}
