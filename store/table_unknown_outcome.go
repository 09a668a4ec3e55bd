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

// unknownOutcomeSpace is the [Record] namespace of an [unknownOutcomeTable]. A record's key is
// the run's ID. Its data is an [unknownRun] in big-endian order, followed by the task, tenant
// and queue as MessagePack strings.
const unknownOutcomeSpace = "\x01unknown-outcomes"

// Once an [unknownOutcomeTable] has maxUnknownOutcomes runs, it adds only the first run of a
// group, and those of a task with fewer than reservedUnknownOutcomes. One task thus cannot
// hide the runs of another. All replicas must agree on both numbers.
const (
	maxUnknownOutcomes      = 50_000
	reservedUnknownOutcomes = 1000
)

// An unknownOutcomeTable lists the finished runs for which [Run.OutcomeUnknown] holds, until
// they are retried, resolved or deleted. No other part of the state depends on it.
type unknownOutcomeTable struct {
	*stateMachineContext
	byRun  map[RunID]*unknownOutcome
	byStep map[stepIdentity][]*unknownOutcome
	groups map[unknownGroup][]*unknownOutcome // in the order of [unknownOutcome.compare]
	counts map[string]int                     // by task
}

type unknownGroup struct{ task, tenant, queue string }

type unknownOutcome struct {
	unknownRun
	id    RunID
	group unknownGroup
}

// An unknownRun is the fixed-size part of a record. Its layout is a stored format.
type unknownRun struct {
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

func newUnknownOutcomeTable(shared *stateMachineContext) unknownOutcomeTable {
	return unknownOutcomeTable{
		stateMachineContext: shared, byRun: make(map[RunID]*unknownOutcome), byStep: make(map[stepIdentity][]*unknownOutcome),
		groups: make(map[unknownGroup][]*unknownOutcome), counts: make(map[string]int),
	}
}

func (t *unknownOutcomeTable) load(r *Record) error {
	o := new(unknownOutcome)
	n, err := binary.Decode(r.Data, binary.BigEndian, &o.unknownRun)
	rest := r.Data[n:]
	for _, name := range []*string{&o.group.task, &o.group.tenant, &o.group.queue} {
		if err == nil {
			*name, rest, err = msgp.ReadStringBytes(rest)
		}
	}
	if err != nil || len(r.Key) != len(o.id) {
		return fmt.Errorf("%w: malformed record of an unknown outcome", ErrFormat)
	}
	o.id = RunID([]byte(r.Key))
	t.index(o)
	return nil
}

// finished lists r, which has just finished and is stored in seg, if its outcome is unknown.
// A site omits its copy of a hub's run, since the hub lists the original.
func (t *unknownOutcomeTable) finished(r *Run, seg SegmentKey) {
	if !r.OutcomeUnknown() || r.HubSource() != nil || !format.UnknownOutcomes.Open(t) {
		return
	}
	t.remove(r.ID)
	o := &unknownOutcome{unknownRun{Finished: r.Finished, Part: seg.Part}, r.ID, unknownGroup{r.Spec.Task, r.Spec.Tenant, r.Spec.Queue}}
	full := len(t.byRun) >= maxUnknownOutcomes && t.counts[o.group.task] >= reservedUnknownOutcomes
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
func (t *unknownOutcomeTable) archived(r *Run, seg SegmentKey) {
	switch o := t.byRun[r.ID]; {
	case o == nil:
	case r.OutcomeUnknown():
		o.Part = seg.Part
		t.save(o)
	default:
		t.remove(r.ID)
	}
}

// stepAdded removes the earlier executions of the new step r, which retries them.
func (t *unknownOutcomeTable) stepAdded(r *Run) {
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
func (t *unknownOutcomeTable) segmentDropped(seg SegmentKey, keep *Keep) {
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

func (t *unknownOutcomeTable) index(o *unknownOutcome) {
	t.byRun[o.id] = o
	t.counts[o.group.task]++
	insertUnknownOutcome(t.groups, o.group, o)
	for _, identity := range o.identities() {
		insertUnknownOutcome(t.byStep, identity, o)
	}
}

func (t *unknownOutcomeTable) save(o *unknownOutcome) {
	row := o.record()
	t.dirty.Records[row.ID()] = row
}

func (t *unknownOutcomeTable) remove(id RunID) {
	o := t.byRun[id]
	if o == nil {
		return
	}
	delete(t.byRun, id)
	t.counts[o.group.task]--
	if t.counts[o.group.task] == 0 {
		delete(t.counts, o.group.task)
	}
	deleteUnknownOutcome(t.groups, o.group, o)
	for _, identity := range o.identities() {
		deleteUnknownOutcome(t.byStep, identity, o)
	}
	t.dirty.Records[o.record().ID()] = nil
}

func (t *unknownOutcomeTable) records() (all []*Record) {
	for _, o := range t.byRun {
		all = append(all, o.record())
	}
	return all
}

func (t *unknownOutcomeTable) summarize(sample int) (all []storebridge.UnknownOutcomeGroup) {
	for key, runs := range t.groups {
		g := storebridge.UnknownOutcomeGroup{Task: key.task, Tenant: key.tenant, Queue: key.queue, Count: len(runs), Latest: runs[len(runs)-1].Finished}
		for _, o := range runs[:min(len(runs), sample)] {
			g.Oldest = append(g.Oldest, storebridge.UnknownOutcome{Run: o.id, Finished: o.Finished})
		}
		all = append(all, g)
	}
	return all
}

func (o *unknownOutcome) identities() []stepIdentity {
	if o.Parent.IsZero() {
		return nil
	}
	return o.Identities[:]
}

func (o *unknownOutcome) compare(other *unknownOutcome) int {
	return cmp.Or(cmp.Compare(o.Finished, other.Finished), o.id.Compare(other.id))
}

func (o *unknownOutcome) record() *Record {
	data, _ := binary.Append(nil, binary.BigEndian, &o.unknownRun) // its size is fixed
	for _, name := range []string{o.group.task, o.group.tenant, o.group.queue} {
		data = msgp.AppendString(data, name)
	}
	return &Record{Space: unknownOutcomeSpace, Key: string(o.id[:]), Data: data}
}

func insertUnknownOutcome[K comparable](lists map[K][]*unknownOutcome, key K, o *unknownOutcome) {
	at, _ := slices.BinarySearchFunc(lists[key], o, (*unknownOutcome).compare)
	lists[key] = slices.Insert(lists[key], at, o)
}

func deleteUnknownOutcome[K comparable](lists map[K][]*unknownOutcome, key K, o *unknownOutcome) {
	at, _ := slices.BinarySearchFunc(lists[key], o, (*unknownOutcome).compare)
	lists[key] = slices.Delete(lists[key], at, at+1)
	if len(lists[key]) == 0 {
		delete(lists, key)
	}
}
