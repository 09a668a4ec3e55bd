package store

import (
	"cmp"
	"slices"
	"time"
)

// A schedule that follows its task stores only its own options; see [Spec].Own. The rules
// here complete them. [State.Apply] uses them, so they are part of the format.

// FollowsTask is set in [Spec].Own if a schedule follows its task.
const FollowsTask uint64 = 1 << 63

// Other bits of [Spec].Own and [Spec].Assumed. Their positions match the run option table.
const (
	ownQueue    uint64 = 1 << 0
	ownTenant   uint64 = 1 << 1
	ownPriority uint64 = 1 << 3
	ownBackoff  uint64 = 1 << 10
	ownMeta     uint64 = 1 << 14
	ownRequires uint64 = 1 << 23
	ownUses     uint64 = 1 << 24
)

// A scalarOption is a run option that a schedule either sets or inherits as a whole.
type scalarOption struct {
	bit   uint64
	copy  func(to, from *Spec)
	equal func(a, b *Spec) bool
}

func scalar[T comparable](bit uint64, field func(*Spec) *T) scalarOption {
	return scalarOption{
		bit:   bit,
		copy:  func(to, from *Spec) { *field(to) = *field(from) },
		equal: func(a, b *Spec) bool { return *field(a) == *field(b) },
	}
}

var scalarOptions = []scalarOption{
	scalar(ownQueue, func(s *Spec) *string { return &s.Queue }),
	scalar(ownTenant, func(s *Spec) *string { return &s.Tenant }),
	scalar(1<<2, func(s *Spec) *string { return &s.Key }),
	scalar(ownPriority, func(s *Spec) *Priority { return &s.Priority }),
	scalar(1<<4, func(s *Spec) *int64 { return &s.Timeout }),
	scalar(1<<5, func(s *Spec) *int64 { return &s.EndAfter }),
	scalar(1<<6, func(s *Spec) *int64 { return &s.ExpireAfter }),
	scalar(1<<7, func(s *Spec) *bool { return &s.Exclusive }),
	scalar(1<<8, func(s *Spec) *bool { return &s.AtMostOnce }),
	{
		bit:   1 << 9,
		copy:  func(to, from *Spec) { to.setLimit(from.limit()) },
		equal: func(a, b *Spec) bool { return a.limit() == b.limit() },
	},
	scalar(ownBackoff, func(s *Spec) *int64 { return &s.Retry.Initial }),
	scalar(1<<11, func(s *Spec) *int64 { return &s.Retry.Max }),
	scalar(1<<12, func(s *Spec) *float64 { return &s.Retry.Factor }),
	scalar(1<<13, func(s *Spec) *float64 { return &s.Retry.Jitter }),
	scalar(1<<15, func(s *Spec) *uint32 { return &s.Cost }),
	scalar(1<<17, func(s *Spec) *int64 { return &s.PauseOnFailure }),
	scalar(1<<18, func(s *Spec) *int64 { return &s.Retain }),
	scalar(1<<19, func(s *Spec) *int64 { return &s.RetainFailed }),
	scalar(1<<20, func(s *Spec) *bool { return &s.StrictRetry }),
	scalar(1<<21, func(s *Spec) *bool { return &s.SharedTrace }),
	scalar(1<<22, func(s *Spec) *int64 { return &s.HeartbeatTimeout }),
	scalar(1<<25, func(s *Spec) *bool { return &s.Preemptible }),
	scalar(1<<26, func(s *Spec) *int64 { return &s.Within }),
}

// builtInSpec holds the options of a task that declares none.
var builtInSpec = Spec{
	Queue: "default", Priority: Normal,
	Retry: Retry{Initial: int64(time.Second), Max: int64(time.Hour), Factor: 2, Jitter: 1, Attempts: defaultAttempts},
}

// follows reports whether s, which is nil in a tombstone, holds only a schedule's own options.
func (s *Spec) follows() bool { return s != nil && s.Own&FollowsTask != 0 }

// options returns the run options of d, which may be nil.
func (d *TaskDefaults) options() *Spec {
	if d == nil || d.Spec == nil {
		return &builtInSpec
	}
	return d.Spec
}

// Complete returns the options and metadata of a run of the task with the defaults d, which
// may be nil. own and meta belong to a schedule or step; see [Spec].Own. They are
// returned unchanged unless they follow the task.
//
// A conflict cannot be reported at a tick, so AtMostOnce prevails over options that would
// repeat a run.
func (d *TaskDefaults) Complete(own *Spec, meta []Pair) (*Spec, []Pair) {
	if !own.follows() {
		return own, meta
	}

	own = d.pinned(own)
	task := d.options()
	s := task.Copy()
	s.Task, s.Zone, s.SiteDefaults = own.Task, own.Zone, 0
	for _, o := range scalarOptions {
		if own.Own&o.bit != 0 {
			o.copy(s, own)
		}
	}
	if d.varies(tenantOption) {
		s.Tenant = own.Tenant
	}
	s.Labels = mergeEntries(own.Labels, d.inheritedLabels(own), pairKey)
	s.Uses = keepEntries(mergeEntries(own.Uses, task.Uses, useName), func(u Use) bool { return u.N > 0 })

	if own.Own&ownBackoff == 0 { // the task's backoff must not raise the schedule's maximum
		s.Retry.Initial = min(s.Retry.Initial, max(s.Retry.Max, builtInSpec.Retry.Initial))
	}
	s.Retry.Max = max(s.Retry.Max, s.Retry.Initial)

	// A broadcast's coordinator must repeat. Its shards become at-most-once when they are leased.
	s.AtMostOnce = (s.AtMostOnce || task.AtMostOnce) && !s.broadcasts()
	if s.AtMostOnce {
		s.Preemptible, s.Retry.Attempts = false, 1
	}
	return s, d.completeMeta(meta)
}

func (d *TaskDefaults) completeMeta(own []Pair) []Pair {
	if d == nil || len(d.Meta) == 0 {
		return own
	}
	return InheritMeta(d.Meta, own)
}

// settle returns own without the assumed options that d, the defaults with which the
// task was first registered, confirms. If d is nil, they all stay.
func (d *TaskDefaults) settle(own *Spec) *Spec {
	if own.Assumed == 0 || d == nil {
		return own
	}

	s, task := own.Copy(), d.options()
	s.Assumed, s.AssumedEntries = 0, nil
	for _, o := range scalarOptions {
		if own.Assumed&o.bit != 0 && o.equal(own, task) {
			s.Own &^= o.bit
			o.copy(s, &builtInSpec)
		}
	}
	s.Tenant = own.Tenant // see [CallerOptions]
	if own.Assumed&ownRequires != 0 {
		s.Labels = unconfirmedEntries(own, "requires", own.Labels, task.Labels, pairKey)
	}
	if own.Assumed&ownUses != 0 {
		s.Uses = unconfirmedEntries(own, "uses", own.Uses, task.Uses, useName)
	}
	return s
}

// settleMeta is like settle for the metadata that is stored with own.
func (d *TaskDefaults) settleMeta(own *Spec, meta []Pair) []Pair {
	if own.Assumed&ownMeta == 0 || d == nil {
		return meta
	}
	return unconfirmedEntries(own, "meta", meta, d.Meta, pairKey)
}

// mergeEntries returns own and the entries of task whose key own lacks, sorted by key.
func mergeEntries[T any](own, task []T, key func(T) string) []T {
	if len(own) == 0 {
		return task
	}
	all := slices.Concat(own, keepEntries(task, func(e T) bool {
		return !slices.ContainsFunc(own, func(o T) bool { return key(o) == key(e) })
	}))
	slices.SortStableFunc(all, func(a, b T) int { return cmp.Compare(key(a), key(b)) })
	return all
}

// unconfirmedEntries returns the entries of an option of s, without the assumed ones whose
// key has the same values in task.
func unconfirmedEntries[T comparable](s *Spec, option string, own, task []T, key func(T) string) []T {
	return keepEntries(own, func(e T) bool {
		sameKey := func(other T) bool { return key(other) == key(e) }
		assumed := slices.Contains(s.AssumedEntries, option+"="+key(e))
		return !assumed || !slices.Equal(keepEntries(own, sameKey), keepEntries(task, sameKey))
	})
}

func keepEntries[T any](list []T, keep func(T) bool) (kept []T) {
	for _, e := range list {
		if keep(e) {
			kept = append(kept, e)
		}
	}
	return kept
}

func pairKey(p Pair) string { return p.Key }
func useName(u Use) string  { return u.Name }
