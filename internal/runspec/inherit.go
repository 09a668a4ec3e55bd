package runspec

import (
	"cmp"

	"github.com/escapement-go/scheduler/store"
)

// These flags of [store.ByName] mark options whose zero is a setting of its own. They
// count down from the highest bit, and are stored in outboxes, so their values never change.
const (
	OwnHeartbeatTimeout store.ByName = 1 << (15 - iota)
	OwnPauseOnFailure
	OwnPreemptible
)

// TemplateOf returns the run options in d, as a copy that may be modified.
func TemplateOf(d *store.TaskDefaults) RunTemplate {
	t := RunTemplate{Meta: d.Meta, Unique: d.Unique, Objective: d.Objective}
	if d.Spec == nil {
		t.Spec = new(Default(d.Task))
	} else {
		t.Spec = d.Spec.Copy()
	}
	if b := d.Debounce; b != nil {
		t.DebounceKey = b.Key
		t.DebounceDelay, t.DebounceMaxDelay = b.Delay, b.MaxDelay
	}
	return t
}

// Inherit completes the options of a run that names its task, as if they had been
// applied to a task with the defaults d. It returns an [*OptionConflictError] if they
// cannot be combined.
func Inherit(own *store.Spec, set store.ByName, d *store.TaskDefaults) (*store.Spec, error) {
	t, from, builtIn := RunTemplate{Spec: own.Copy()}, TemplateOf(d), builtInDefaults

	for i := range AllFields {
		f := &AllFields[i]
		complete := store.OwnFileFields
		if f.isPlacement {
			complete = f.ownFlag
		}
		if f.inherit != nil && set&complete == 0 {
			f.inherit(&t, &from)
		}
	}

	if set&store.OwnFileFields == 0 {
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

	t.AtMostOnce = t.AtMostOnce || from.AtMostOnce

	switch {
	case own.SiteDefaults != 0: // a schedule's step, which does not store the marked options
		t.SiteDefaults &= from.SiteDefaults
		return AtSite(t.Spec, d)
	case from.SiteDefaults != 0 && set&store.OwnFileFields == 0:
		t.SiteDefaults = Unset(own, set)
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
