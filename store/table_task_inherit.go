package store

import (
	"github.com/escapement-go/scheduler/internal/schedtable"
	"github.com/escapement-go/scheduler/internal/storebridge"
)

func scheduleUrgency(s *State, number uint64) storebridge.Urgency {
	e := s.scheduleTable.entry(s.scheduleTable.slots.At(number))
	priority, follows := s.currentPriority(e.options())
	return storebridge.Urgency{Priority: uint8(priority), Follows: follows, Declared: e.flags&schedtable.Declared != 0}
}

// A completedSpec caches the result of [TaskDefaults.Complete] for one version of a task.
type completedSpec struct {
	version uint64 // 0 if the task has none
	spec    *Spec
}

// RunOptions returns the options of a run that a schedule with the options own creates at the
// elapsed time now. The result must not be modified.
func (t *taskDefaultsTable) RunOptions(own *Spec, now int64) *Spec {
	spec, _ := t.lookUpOptions(own, now)
	return spec
}

func (t *taskDefaultsTable) lookUpOptions(own *Spec, now int64) (spec *Spec, cached bool) {
	if !own.follows() {
		return own, true
	}

	var buf [256]byte
	version, defaults := t.inForce(own.Task, now)
	key, perTenant := completionKey(buf[:0], own)
	switch c := t.completed[string(key)]; {
	case c.spec == nil || c.version != version:
		spec, _ = defaults.Complete(t.firstDefaults(own.Task).settle(own), nil)
		return spec, false
	case perTenant:
		return t.specs.forTenant(c.spec, own.Tenant), true
	default:
		return c.spec, true
	}
}

// completionKey returns the cache key of own, which is empty if it was never stored. If
// perTenant is set, the key is shared by specs that differ only in their tenant.
func completionKey(buf []byte, own *Spec) (key []byte, perTenant bool) {
	if own.raw != nil && own.Tenant != "" && own.Own&^own.Assumed&ownTenant != 0 {
		return own.appendForTenant(buf, ""), true
	}
	return own.raw, false
}

// forRun returns the options and metadata of a new run of a schedule or its canary. It
// fills the cache, so only [State.Apply] may call it.
func (t *taskDefaultsTable) forRun(own *Spec, meta []Pair) (*Spec, []Pair) {
	if !own.follows() {
		return own, meta
	}

	version, defaults := t.inForce(own.Task, 0)
	meta = defaults.completeMeta(t.firstDefaults(own.Task).settleMeta(own, meta))
	spec, cached := t.lookUpOptions(own, 0)
	if cached {
		return t.specs.share(spec), meta
	}

	spec = t.specs.internSpec(spec)
	if t.completed == nil || len(t.completed) >= maxSharedSpecs.Get() {
		t.completed = make(map[string]completedSpec)
	}
	if key, _ := completionKey(nil, own); len(key) > 0 {
		t.completed[string(key)] = completedSpec{version, spec}
	}
	return spec, meta
}

// OwnOptions returns sc without the options that it assumed to be its task's, if the task has
// confirmed them; see [Spec].Assumed. The result must not be modified.
func (t *taskDefaultsTable) OwnOptions(sc *Schedule) *Schedule {
	if !sc.Spec.follows() || sc.Spec.Assumed == 0 {
		return sc
	}
	own, first := *sc, t.firstDefaults(sc.Spec.Task)
	own.Spec, own.Meta = first.settle(sc.Spec), first.settleMeta(sc.Spec, sc.Meta)
	return &own
}

// currentNames returns the task, queue and tenant of the runs of a schedule, without decoding it.
func (t *taskDefaultsTable) currentNames(e *scheduleEntry) scheduleNames {
	names, own := e.names(), e.options()
	if !own.follows() {
		return names
	}

	_, defaults := t.inForce(names.Task, 0)
	first := t.firstDefaults(names.Task)
	if own.inherits(ownQueue, first != nil && names.Queue == first.options().Queue) {
		names.Queue = defaults.options().Queue
	}
	switch mark := defaults.tenantMark(); {
	case !own.inherits(ownTenant, first != nil && names.Tenant == first.options().Tenant):
	case !defaults.varies(tenantOption):
		names.Tenant = defaults.options().Tenant
	case mark.pins(names.Tenant, own.Caller):
		names.Tenant = mark.Pinned.Tenant
	}
	return names
}

// currentPriority returns the priority of the runs of a schedule with the options own, and
// the task whose defaults can change it, if any.
func (t *taskDefaultsTable) currentPriority(own *Spec) (_ Priority, follows string) {
	if !own.follows() || !own.inherits(ownPriority, true) {
		return own.Priority, ""
	}
	if first := t.firstDefaults(own.Task); !own.inherits(ownPriority, first != nil && own.Priority == first.options().Priority) {
		return own.Priority, own.Task
	}
	_, defaults := t.inForce(own.Task, 0)
	return defaults.options().Priority, own.Task
}

// inherits reports whether s, which follows its task, takes an option from it. confirmed
// means that the task was first registered with the value in s; see [Spec].Assumed.
func (s *Spec) inherits(bit uint64, confirmed bool) bool {
	return s.Own&bit == 0 || s.Assumed&bit != 0 && confirmed
}

func (t *taskDefaultsTable) firstDefaults(task string) *TaskDefaults {
	if v := t.first[task]; v != nil {
		return &v.Defaults
	}
	return nil
}
