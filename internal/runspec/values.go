package runspec

import (
	"fmt"
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// Values returns, by name, the entries of t and those scalar options that differ from the built-in
// defaults. Entries are named by [Entry]. Hashes of the texts are stored, so they must not change.
func (t RunTemplate) Values() map[string]string {
	values := make(map[string]string)
	for i := range Fields {
		if f := &Fields[i]; f.isScalar() && !f.equal(&t, &builtInDefaults) {
			value, _ := f.render(&t)
			values[f.Name] = fmt.Sprint(value)
		}
	}
	for _, p := range t.Meta {
		values[Entry("meta", p.Key)] += fmt.Sprintf("%+q", p.Value)
	}
	for _, l := range t.Labels {
		values[Entry(optionRequires, l.Key)] += fmt.Sprintf("%+q", l.Value)
	}
	for _, u := range t.Uses {
		values[Entry("uses", u.Name)] = fmt.Sprint(u.N)
	}
	return values
}

// OwnValues names the scalar options and the entries that the own form t sets.
func (t RunTemplate) OwnValues() []string {
	return slices.DeleteFunc(slices.Concat(t.OwnNames(), t.SetOptions(0)), func(name string) bool { return !t.has(name) })
}

// WithValuesOf returns a copy of t in which the named scalar options and entries are as in from.
// It ignores unknown names, and fails if the resulting options conflict.
func (t RunTemplate) WithValuesOf(from RunTemplate, names []string) (RunTemplate, error) {
	t.Spec = t.Copy()
	for i := range Fields {
		if f := &Fields[i]; f.isScalar() && slices.Contains(names, f.Name) {
			f.setOwn(&t, &from, nil)
			t.SiteDefaults &^= siteBits[f.Name]
		}
	}
	t.Retry.Max = max(t.Retry.Max, t.Retry.Initial)

	for _, name := range names {
		t.Meta = replaceEntries(t.Meta, t.metaOf(name), from.metaOf(name), pairKey)
		t.Labels = replaceEntries(t.Labels, t.labelsOf(name), from.labelsOf(name), pairKey)
		t.Uses = replaceEntries(t.Uses, t.usesOf(name), from.usesOf(name), useKey)
	}

	var attempts uint32
	if slices.Contains(names, "attempts") {
		attempts = t.Retry.Attempts
	}
	_, err := Resolve(t.Spec, attempts)
	return t, err
}

func replaceEntries[T store.Pair | store.Use](all, old, replacement []T, key func(T) string) []T {
	if slices.Equal(old, replacement) {
		return all
	}
	return mergeSorted(replacement, otherKeys(all, old, key), key)
}
