package runspec

import (
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// These methods access the [store.CallerOptions] of an own form, and single options or entries
// by the names that [RunTemplate.SetOptions] gives them.

// withCaller sets the caller's options in t, whose spec must not be shared.
func (t RunTemplate) withCaller(c store.CallerOptions) RunTemplate {
	t.Caller = nil
	if len(c.Labels)+len(c.Kept) > 0 || c.Mark > 0 {
		t.Caller = &c
	}
	return t
}

// SameCaller reports whether two own forms record the same about their callers' tasks.
func (t RunTemplate) SameCaller(other RunTemplate) bool {
	return t.Tenant == other.Tenant && slices.Equal(t.placement().Labels, other.placement().Labels) && slices.Equal(t.kept(), other.kept())
}

// kept lists the options that the own form t sets because its caller's task had them.
func (t RunTemplate) kept() []string {
	if t.Caller == nil {
		return nil
	}
	return filter(t.Caller.Kept, t.has) // the task may have confirmed assumed ones
}

// placement returns a template with the tenant and labels that t, which may be zero, has recorded.
func (t RunTemplate) placement() RunTemplate {
	switch {
	case t.Spec == nil:
		return builtInDefaults
	case !t.Follows():
		return t
	case t.Caller == nil:
		return RunTemplate{Spec: &store.Spec{Tenant: t.Tenant}}
	}
	return RunTemplate{Spec: &store.Spec{Tenant: t.Tenant, Labels: t.Caller.Labels}}
}

// records reports whether the own form t has recorded a value for the tenant or a label.
func (t RunTemplate) records(option string) bool {
	return option == optionTenant || t.placement().has(option)
}

// has reports whether t has the entry, or is an own form that sets the scalar option.
func (t RunTemplate) has(option string) bool {
	return t.Sets(option) || len(t.labelsOf(option))+len(t.metaOf(option))+len(t.usesOf(option)) > 0
}

// unset returns the own form t without an option or entry.
func (t RunTemplate) unset(option string) RunTemplate {
	own := t.keep(func(f *RunOptionField) bool { return t.Sets(f.Name) && f.Name != option })
	own.Labels = otherKeys(t.Labels, t.labelsOf(option), pairKey)
	own.Meta = otherKeys(t.Meta, t.metaOf(option), pairKey)
	own.Uses = otherKeys(t.Uses, t.usesOf(option), useKey)
	return own
}

// sameValue reports whether t and other agree on a scalar option or an entry.
func (t RunTemplate) sameValue(other RunTemplate, option string) bool {
	for i := range Fields {
		if f := &Fields[i]; f.Name == option {
			return f.equal(&t, &other)
		}
	}
	return slices.Equal(t.labelsOf(option), other.labelsOf(option)) &&
		slices.Equal(t.metaOf(option), other.metaOf(option)) && slices.Equal(t.usesOf(option), other.usesOf(option))
}

func (t RunTemplate) labelsOf(entry string) []store.Pair {
	return filter(t.Labels, func(l store.Pair) bool { return Entry(optionRequires, l.Key) == entry })
}

func (t RunTemplate) metaOf(entry string) []store.Pair {
	return filter(t.Meta, func(p store.Pair) bool { return Entry("meta", p.Key) == entry })
}

func (t RunTemplate) usesOf(entry string) []store.Use {
	return filter(t.Uses, func(u store.Use) bool { return Entry("uses", u.Name) == entry })
}

// labelOptions returns the sorted, distinct entry names of labels.
func labelOptions(labels []store.Pair) (entries []string) {
	for _, l := range labels {
		entries = append(entries, Entry(optionRequires, l.Key))
	}
	slices.Sort(entries)
	return slices.Compact(entries)
}
