package runspec

import (
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// A hub does not know which site will execute a run when it completes the run's options.
// Its task defaults therefore mark the options that sites supply ([ForHub]), setting an
// option clears its mark, and [AtSite] replaces those that remain.

// siteBits holds the bit in [store.Spec].SiteDefaults of each option that a site supplies.
// The other options identify, authorize or route a run, or do not work through a site.
var siteBits = bitsOf(
	"priority", "timeout", "total_timeout", "expire_after", "exclusive",
	"attempts", "backoff", "max_backoff", "backoff_factor", "backoff_jitter",
	"cost", "retain", "retain_failed", "strict_retry", "shared_trace", "heartbeat_timeout", "uses", "start_within",
)

func bitsOf(names ...string) map[string]uint64 {
	bits := make(map[string]uint64)
	for _, name := range names {
		bits[name] = 1 << slices.IndexFunc(AllFields, func(f RunOptionField) bool { return f.Name == name })
	}
	return bits
}

// handlerOptions also describe one site's handler, but need no mark: the lease applies
// at_most_once, the copy gets the site's labels, and the rest do not work through a site.
var handlerOptions = []string{"at_most_once", "requires", "preemptible", "pause_on_failure"}

var retryOptions = []string{"attempts", "backoff", "max_backoff", "backoff_factor", "backoff_jitter"}

// flaggedOptions lists the options of siteBits that each flag declares as set.
var flaggedOptions = map[store.ByName][]string{
	store.OwnPriority:   {"priority"},
	store.OwnRetry:      retryOptions,
	store.OwnUses:       {"uses"},
	OwnHeartbeatTimeout: {"heartbeat_timeout"},
}

// RequiresSite reports whether a run with the given requirements can go to a site.
func RequiresSite(labels []store.Pair) bool {
	return slices.ContainsFunc(labels, func(l store.Pair) bool { return l.Key == store.SiteLabel })
}

// ForHub returns a copy of d in which every option that a site supplies is marked. If
// d is a site's, others holds the defaults of the other sites. Options on which they differ
// are left unset, so that one site's limits and requirements do not stop runs for another.
func ForHub(d *store.TaskDefaults, others ...*store.TaskDefaults) *store.TaskDefaults {
	t := TemplateOf(d)
	for _, other := range others {
		theirs := TemplateOf(other)
		for i := range AllFields {
			f := &AllFields[i]
			perSite := siteBits[f.Name] != 0 || slices.Contains(handlerOptions, f.Name)
			if perSite && !f.equal(&t, &theirs) {
				_ = f.apply(&t, &builtInDefaults, nil) // a default is valid
			}
		}
	}

	marked := *d
	marked.Spec = t.Spec
	for _, bit := range siteBits {
		marked.Spec.SiteDefaults |= bit
	}
	return &marked
}

// Unset returns the marks of the options that a Go caller has not set; see [store.ByName].
func Unset(own *store.Spec, set store.ByName) uint64 {
	marks := equalOptions(&RunTemplate{Spec: own}, &builtInDefaults)
	for flag, names := range flaggedOptions {
		for _, name := range names {
			if set&flag != 0 {
				marks &^= siteBits[name]
			}
		}
	}
	return marks
}

func equalOptions(a, b *RunTemplate) (marks uint64) {
	for i := range AllFields {
		if f := &AllFields[i]; f.equal(a, b) {
			marks |= siteBits[f.Name]
		}
	}
	return marks
}

// AtSite returns spec with the values of d for its marked options, which keep their marks
// only if d has them.
func AtSite(spec *store.Spec, d *store.TaskDefaults) (*store.Spec, error) {
	unset := make(OptionValues)
	for i := range AllFields {
		if f := &AllFields[i]; f.leftToSite(spec) {
			unset[f.Name] = nil
		}
	}
	t, _, err := unset.Apply(&RunTemplate{Spec: spec}, TemplateOf(d))
	return t.Spec, err
}

func (f *RunOptionField) leftToSite(spec *store.Spec) bool {
	return spec.SiteDefaults != 0 && spec.SiteDefaults&siteBits[f.Name] != 0
}

// renderForSite renders an option of siteBits so that it is present exactly if it is set.
func (f *RunOptionField) renderForSite(t, defaults *RunTemplate) (value any, present bool) {
	if f.leftToSite(t.Spec) {
		return nil, false
	}
	if value, ok := f.override(t, defaults); ok {
		return value, true
	}
	return f.off, f.off != nil
}
