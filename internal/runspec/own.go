package runspec

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/store"
)

// A schedule or step that follows its task is stored in its own form: a template with only the
// options that it sets; see [store.Spec].Own. [store.TaskDefaults.Complete] adds the rest.

// ownBits holds each option's bit in [store.Spec].Own.
var ownBits = func() map[string]uint64 {
	bits := make(map[string]uint64)
	for i := range AllFields {
		bits[AllFields[i].Name] = 1 << i
	}
	return bits
}()

// ownFlags lists the options that each flag declares as set.
var ownFlags = map[store.ByName][]string{
	store.OwnQueue:      {"queue"},
	store.OwnPriority:   {"priority"},
	store.OwnRetry:      retryOptions,
	OwnHeartbeatTimeout: {"heartbeat_timeout"},
	OwnPauseOnFailure:   {"pause_on_failure"},
}

// isScalar reports whether a bit tells if a schedule sets the option. The other options are
// stored as entries, of which the own form has only its own.
func (f *RunOptionField) isScalar() bool { return f.rebase == nil && f.Name != "broadcast" }

// NoOptions returns the own form of a schedule of task that sets no option.
func NoOptions(task string) RunTemplate {
	t := RunTemplate{Spec: new(Default(task))}
	t.Own = store.FollowsTask
	return t
}

// Follows reports whether t is in the own form.
func (t RunTemplate) Follows() bool { return t.Own&store.FollowsTask != 0 }

// Sets reports whether the own form t sets the named scalar option.
func (t RunTemplate) Sets(option string) bool { return t.Own&ownBits[option] != 0 }

// OwnNames lists the options of which the own form t sets at least a part.
func (t RunTemplate) OwnNames() (names []string) {
	for i := range Fields {
		f := &Fields[i]
		if _, present := f.render(&t); t.Sets(f.Name) || present && !f.isScalar() {
			names = append(names, f.Name)
		}
	}
	return names
}

// ApplyOwn is like [OptionValues.Apply] for the own form t, where null unsets an option.
// Validate v with Apply first.
func (v OptionValues) ApplyOwn(t RunTemplate) RunTemplate {
	t.Spec = t.Copy()
	for i := range Fields {
		f := &Fields[i]
		value, ok := v[f.Name]
		if !ok {
			continue
		}
		if f.Ignores(value) || value == "" || value == false && f.off == nil {
			value = nil
		}

		f.setOwn(&t, &builtInDefaults, value)
		t.Own, t.Assumed = t.Own&^ownBits[f.Name], t.Assumed&^ownBits[f.Name]
		if value != nil && f.isScalar() {
			t.Own |= ownBits[f.Name]
		}
	}

	amounts, _ := v["uses"].(map[string]int)
	t.removeUnlessUsed(slices.Collect(maps.Keys(amounts))...)
	return t
}

// setOwn sets the option in t to a valid value, or to its value in from if it is nil, and changes no other.
func (f *RunOptionField) setOwn(t, from *RunTemplate, value any) {
	attempts := t.Retry.Attempts
	_ = f.apply(t, from, value)
	if f.Name != "attempts" {
		t.Retry.Attempts = attempts
	}
}

// removeUnlessUsed keeps the own form t from inheriting the resources, which must be distinct.
func (t RunTemplate) removeUnlessUsed(resources ...string) {
	if len(resources) == 0 {
		return
	}
	removed := make([]store.Use, len(resources))
	for i, name := range resources {
		removed[i].Name = name
	}
	t.Uses = mergeSorted(t.Uses, removed, useKey)
}

// Entry names one entry of the option meta, requires or uses in a list of options.
func Entry(option, key string) string { return option + "=" + key }

// SetOptions lists the scalar options and the entries that Go options have set in t. flags
// are those that the options left.
func (t RunTemplate) SetOptions(flags store.ByName) (names []string) {
	for i := range Fields {
		f := &Fields[i]
		implied := f.Name == "attempts" && t.AtMostOnce
		if f.isScalar() && !implied && !f.equal(&t, &builtInDefaults) {
			names = append(names, f.Name)
		}
	}
	for flag, options := range ownFlags {
		if flags&flag != 0 {
			names = append(names, options...)
		}
	}

	for _, p := range t.Meta {
		names = append(names, Entry("meta", p.Key))
	}
	for _, l := range t.Labels {
		names = append(names, Entry("requires", l.Key))
	}
	for _, u := range t.Uses {
		names = append(names, Entry("uses", u.Name))
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// An Origin tells how a Go caller arrived at the options of a schedule.
type Origin struct {
	Flags store.ByName // left by all options, including the caller's task defaults

	// Explicit lists the options that were passed to the call or the schedule, as
	// [RunTemplate.SetOptions] does. The others come from the caller's definition of the task.
	// [Origin.WithHandler] adds entries that name no option.
	Explicit []string
}

// ofHandler prefixes the entries of [Origin.WithHandler]. They share a list with the explicit
// options because an earlier release ignores unknown names, but rejects an unknown field.
const ofHandler = "handler:"

// WithHandler returns o for a caller whose handler has the defaults d, and is not registered yet.
// A schedule inherits the options in which t equals d, as it would after the registration.
func (o Origin) WithHandler(t RunTemplate, d *store.TaskDefaults) Origin {
	handler := TemplateOf(d)
	o.Explicit = slices.Clip(o.Explicit)
	for _, option := range t.SetOptions(o.Flags) {
		if !slices.Contains(o.Explicit, option) && t.sameValue(handler, option) {
			o.Explicit = append(o.Explicit, ofHandler+option)
		}
	}
	return o
}

func (o Origin) isHandlers(option string) bool { return slices.Contains(o.Explicit, ofHandler+option) }

// OwnForm returns the own form of t, which has the origin o. An option from the caller's
// definition of the task is the schedule's own, unless the registered defaults d have it too.
// If d is nil, that is decided when the task is first registered.
func (o Origin) OwnForm(t RunTemplate, d *store.TaskDefaults) RunTemplate {
	set := t.SetOptions(o.Flags)
	own := t.keep(func(f *RunOptionField) bool { return slices.Contains(set, f.Name) })
	if d == nil {
		own.Assumed, own.AssumedEntries = o.assumed(set)
	} else {
		task := TemplateOf(d)
		own = own.without(&task, o.Explicit)
		if o.Flags&store.OwnUses != 0 { // removing one resource makes the list complete
			own.removeMissing(&t, &task)
		}
	}

	for _, name := range o.Explicit {
		if resource, ok := strings.CutPrefix(name, Entry("uses", "")); ok && CheckName("resource", resource) == nil {
			own.removeUnlessUsed(resource)
		}
	}
	return own
}

// assumed returns the bits and the entries of those options in set that are not explicit.
func (o Origin) assumed(set []string) (bits uint64, entries []string) {
	for _, name := range set {
		if slices.Contains(o.Explicit, name) {
			continue
		}
		option, _, isEntry := strings.Cut(name, "=")
		bits |= ownBits[option]
		if isEntry {
			entries = append(entries, name)
		}
	}
	return bits, entries
}

// keep returns an own form with the entries of t, and its matching scalar options.
func (t RunTemplate) keep(matches func(*RunOptionField) bool) RunTemplate {
	own := NoOptions(t.Task)
	own.Input, own.Zone = t.Input, t.Zone
	own.Meta, own.Labels, own.Uses = t.Meta, t.Labels, t.Uses
	for i := range Fields {
		if f := &Fields[i]; f.isScalar() && matches(f) {
			f.setOwn(&own, &t, nil)
			own.Own |= ownBits[f.Name]
		}
	}
	return own
}

// without returns the own form t without the options that equal the task's, except for pinned.
func (t RunTemplate) without(task *RunTemplate, pinned []string) RunTemplate {
	own := t.keep(func(f *RunOptionField) bool {
		return t.Sets(f.Name) && (!f.equal(&t, task) || slices.Contains(pinned, f.Name))
	})
	own.Meta = ownEntries("meta", t.Meta, task.Meta, pinned, pairKey)
	own.Labels = ownEntries("requires", t.Labels, task.Labels, pinned, pairKey)
	own.Uses = ownEntries("uses", t.Uses, task.Uses, pinned, useKey)
	return own
}

func ownEntries[T comparable](option string, entries, task []T, pinned []string, key func(T) string) []T {
	unpinned := filter(task, func(e T) bool { return !slices.Contains(pinned, Entry(option, key(e))) })
	return rebaseEntries(entries, unpinned, nil, key)
}

// removeMissing keeps the own form t from inheriting the resources of task that complete lacks.
func (t RunTemplate) removeMissing(complete, task *RunTemplate) {
	for _, u := range task.Uses {
		if !slices.ContainsFunc(complete.Uses, func(other store.Use) bool { return other.Name == u.Name }) {
			t.removeUnlessUsed(u.Name)
		}
	}
}

// Differences returns the own form that has the options in which the complete template t
// differs from task, as far as a schedule can set them.
func (t RunTemplate) Differences(task RunTemplate) RunTemplate {
	own := t.keep(func(f *RunOptionField) bool {
		_, expressible := f.override(&t, &task)
		return expressible
	}).without(&task, nil)
	own.removeMissing(&t, &task)
	return own
}

// Drift lists the options in which the complete template t differs from task. It omits those
// that describe a schedule, such as its tenant, unless the task sets them.
func (t RunTemplate) Drift(task RunTemplate) (names []string) {
	t.Spec = t.Copy()
	t.Labels = filter(t.Labels, func(l store.Pair) bool { return !isInternalLabel(l) })
	t.Meta = filter(t.Meta, func(p store.Pair) bool {
		return slices.ContainsFunc(task.Meta, func(other store.Pair) bool { return other.Key == p.Key })
	})
	if task.Tenant == "" {
		t.Tenant = ""
	}
	if task.Key == "" {
		t.Key = ""
	}

	for i := range Fields {
		if f := &Fields[i]; !f.equal(&t, &task) {
			names = append(names, f.Name)
		}
	}
	return names
}

// Changes returns the part of v that turned the complete template from into to, and its
// nulls. resets reports whether there are any.
func (v OptionValues) Changes(from, to RunTemplate) (changes OptionValues, resets bool) {
	changes = make(OptionValues)
	for i := range Fields {
		f := &Fields[i]
		if value, ok := v[f.Name]; ok && (value == nil || !f.equal(&from, &to)) {
			changes[f.Name], resets = value, resets || value == nil
		}
	}
	return changes, resets
}

// Indexed returns the own form t with the queue and tenant that it now inherits from d, under
// which it is indexed and counted.
func (t RunTemplate) Indexed(d *store.TaskDefaults) RunTemplate {
	complete, _ := d.Complete(t.Spec, nil)
	t.Spec = t.Copy()
	t.Queue, t.Tenant = complete.Queue, complete.Tenant
	return t
}

// MarshalOwn renders the task, the input and the options of the own form t as a schedule's
// fields, and also the scalar options named in also.
func (t RunTemplate) MarshalOwn(also ...string) (json.RawMessage, error) {
	return t.marshal(&builtInDefaults, func(f *RunOptionField) (any, bool) {
		value, present := f.render(&t)
		switch {
		case !f.isScalar():
			return value, present
		case !t.Sets(f.Name) && !slices.Contains(also, f.Name):
			return nil, false
		case !present:
			return f.off, f.off != nil
		}
		return value, true
	})
}

// DescribeInherited returns the options that the own form t takes from d, which may be nil, in
// the form of [DescribeDefaults]. It includes the built-in defaults that t does not override.
func (t RunTemplate) DescribeInherited(d *store.TaskDefaults) (options map[string]any) {
	if !t.Follows() {
		return nil
	}
	if d == nil {
		d = new(store.TaskDefaults)
	}

	task := RunTemplate{Spec: cmp.Or(d.Spec, builtInDefaults.Spec), Meta: d.Meta}
	var inherited RunTemplate
	inherited.Spec, _ = d.Complete(t.Spec, nil)
	inherited.Meta = otherKeys(task.Meta, t.Meta, pairKey)
	inherited.Labels = otherKeys(inherited.Labels, t.Labels, pairKey)
	inherited.Uses = otherKeys(task.Uses, t.Uses, useKey)

	task.Spec = task.Copy()
	task.Tenant, task.Labels = inherited.Tenant, inherited.Labels // they may vary by process
	for i := range Fields {
		f := &Fields[i]
		_, builtIn := f.render(&builtInDefaults)
		if t.Sets(f.Name) || !builtIn && f.equal(&task, &builtInDefaults) {
			continue
		}
		if value, ok := f.render(&inherited); ok {
			if options == nil {
				options = make(map[string]any)
			}
			options[f.Name] = asDecodedJSON(value)
		}
	}
	return options
}

// otherKeys returns the entries whose key own lacks.
func otherKeys[T any](entries, own []T, key func(T) string) []T {
	return filter(entries, func(e T) bool { return !slices.ContainsFunc(own, func(o T) bool { return key(o) == key(e) }) })
}
