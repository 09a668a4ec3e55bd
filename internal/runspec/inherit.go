package runspec

import (
	"cmp"
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// These flags of [store.ByName] mark options whose zero is a setting of its own. They
// count down from the highest bit, and are stored in outboxes, so their values never change.
const (
	OwnHeartbeatTimeout store.ByName = 1 << (15 - iota)
	OwnPauseOnFailure
)

// TemplateOf returns the run options in d, as a copy that may be modified.
func TemplateOf(d *store.TaskDefaults) RunTemplate {
	if d.Spec == nil {
		return RunTemplate{Spec: new(Default(d.Task)), Meta: d.Meta}
	}
	return RunTemplate{Spec: d.Spec.Copy(), Meta: d.Meta}
}

// Inherit completes the options of a run that names its task, as if they had been
// applied to a task with the defaults d. It returns an [*OptionConflictError] if they
// cannot be combined.
func Inherit(own *store.Spec, set store.ByName, d *store.TaskDefaults) (*store.Spec, error) {
	t, from, builtIn := RunTemplate{Spec: own.Copy()}, TemplateOf(d), builtInDefaults

	if set&store.OwnFileFields == 0 {
		for i := range AllFields {
			if inherit := AllFields[i].inherit; inherit != nil {
				inherit(&t, &from)
			}
		}

		if set&OwnHeartbeatTimeout != 0 {
			t.HeartbeatTimeout = own.HeartbeatTimeout
		}
		if set&OwnPauseOnFailure != 0 {
			t.PauseOnFailure = own.PauseOnFailure
		}

		// For these options, zero is not the built-in default.
		if set&store.OwnQueue == 0 && own.Queue == builtIn.Queue {
			t.Queue = from.Queue
		}
		if set&store.OwnPriority == 0 && own.Priority == builtIn.Priority {
			t.Priority = from.Priority
		}
		if t.Retry = own.Retry; set&store.OwnRetry == 0 && own.Retry == builtIn.Retry {
			t.Retry = from.Retry
		}
	}
	if set&store.OwnIdentity != 0 {
		t.Tenant = own.Tenant
	}

	t.AtMostOnce, t.Preemptible = t.AtMostOnce || from.AtMostOnce, t.Preemptible || from.Preemptible
	t.Within = cmp.Or(t.Within, from.Within)
	t.Labels = mergeSorted(own.Labels, from.Labels, func(l store.Pair) string { return l.Key })
	if set&store.OwnUses == 0 {
		t.Uses = mergeSorted(own.Uses, from.Uses, func(u store.Use) string { return u.Name })
	}

	var attempts uint32
	if set&store.OwnAttempts != 0 {
		attempts = own.Retry.Attempts
	}
	_, err := Resolve(t.Spec, attempts)
	return t.Spec, err
}

// InheritMeta is like [Inherit] for a run's metadata.
func InheritMeta(own []store.Pair, set store.ByName, d *store.TaskDefaults) []store.Pair {
	if set&(store.OwnIdentity|store.OwnFileFields) != 0 {
		return own
	}
	return store.InheritMeta(d.Meta, own)
}

// InheritEnqueue completes the fields of n that only an enqueued run has. Debouncing
// excludes a unique key and a due time, so a run that sets either kind inherits nothing
// of the other.
func InheritEnqueue(n *store.NewRun, d *store.TaskDefaults) {
	timed := n.Due != 0 || n.ByName&store.OwnDue != 0
	switch {
	case n.Debounce != nil:
		if d.Debounce != nil && n.Debounce.MaxDelay == 0 && d.Debounce.MaxDelay > 0 {
			n.Debounce = new(*n.Debounce)
			n.Debounce.MaxDelay = max(d.Debounce.MaxDelay, n.Debounce.Delay)
		}
	case d.Debounce != nil && d.Debounce.Key != "" && n.Unique == "" && !timed:
		n.Debounce = new(*d.Debounce)
		n.Debounce.Redelivered = !n.ID.IsZero()
	default:
		if n.Unique = cmp.Or(n.Unique, d.Unique); !timed {
			n.Clock, n.Due = d.Clock, d.Due
		}
	}
}

// mergeSorted returns own and the elements of defaults whose key own lacks, sorted by key.
func mergeSorted[T any](own, defaults []T, key func(T) string) []T {
	all := slices.Clone(own)
	for _, d := range defaults {
		if !slices.ContainsFunc(own, func(o T) bool { return key(o) == key(d) }) {
			all = append(all, d)
		}
	}
	slices.SortStableFunc(all, func(a, b T) int { return cmp.Compare(key(a), key(b)) })
	return all
}
