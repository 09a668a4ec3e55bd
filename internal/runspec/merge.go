package runspec

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// OptionValues maps the names of run options to their parsed values. An option that is
// set to null maps to nil. See [RunOptionField.Parse].
type OptionValues map[string]any

// Apply sets the options in v on a copy of old and returns the copy. If old is nil, it
// starts from the task's defaults, which also replace each null. On an error, field names
// the invalid option.
func (v OptionValues) Apply(old *RunTemplate, defaults RunTemplate) (t RunTemplate, field string, err error) {
	t = *cmp.Or(old, &defaults)
	t.Spec = t.Copy()
	if old != nil && defaults.SiteDefaults != 0 && !RequiresSite(old.Labels) { // v may send it to a site
		t.SiteDefaults = equalOptions(old, &defaults)
	}

	for i := range AllFields {
		f := &AllFields[i]
		value, ok := v[f.Name]
		if !ok {
			continue
		}
		if f.Ignores(value) {
			value = nil
		}
		if err := f.apply(&t, &defaults, value); err != nil {
			return t, f.Name, err
		}
		t.SiteDefaults &^= siteBits[f.Name]
		if value == nil || value == "" {
			t.SiteDefaults |= defaults.SiteDefaults & siteBits[f.Name]
		}
	}

	if t.DebounceKey == "" && v["debounce_delay"] != nil {
		return t, "debounce_delay", fmt.Errorf("debounce_delay requires debounce: %w", store.ErrInvalid)
	}
	if r := t.Retry; r != (store.Retry{}) { // the options of Reschedule have no retry policy
		// The task's backoff must not raise a maximum that the user set. The built-in one
		// does, and the hashes of schedules depend on that.
		if own, _ := v["backoff"].(int64); own == 0 && r.Initial == defaults.Retry.Initial {
			r.Initial = min(r.Initial, max(r.Max, int64(defaultInitial)))
		}
		t.Retry, err = Backoff{time.Duration(r.Initial), time.Duration(r.Max), r.Factor, r.Jitter, r.Attempts}.Retry()
		if err != nil {
			return t, "backoff", err
		}
	}
	attempts, _ := v["attempts"].(uint32)
	field, err = Resolve(t.Spec, attempts)
	return t, field, err
}

// Rebase returns a copy of t, which was built on the defaults from, with the defaults to in
// their place. Templates are stored complete, so an option, or an entry of a map, counts
// as t's own if it differs from the one in from. [OptionValues.Apply] validates the result.
func (t RunTemplate) Rebase(from, to RunTemplate) RunTemplate {
	moved := t
	moved.Spec = t.Copy()
	for i := range AllFields {
		f := &AllFields[i]
		_, expressible := f.override(&t, &from)
		switch {
		case f.rebase != nil:
			f.rebase(&moved, &from, &to)
		case f.equal(&t, &from) || !expressible: // the task may have gained the option later
			_ = f.apply(&moved, &to, nil) // a default is valid
		}
	}
	return moved
}

// rebaseEntries is [RunTemplate.Rebase] for a map, in which a key may have several entries.
func rebaseEntries[T comparable](entries, from, to []T, key func(T) string) []T {
	byKey := func(list []T) map[string][]T {
		groups := make(map[string][]T)
		for _, e := range list {
			groups[key(e)] = append(groups[key(e)], e)
		}
		return groups
	}

	current, inherited := byKey(entries), byKey(from)
	own := filter(entries, func(e T) bool { return !slices.Equal(current[key(e)], inherited[key(e)]) })
	return mergeSorted(own, to, key)
}

// mergeSorted returns own and the elements of defaults whose key own lacks, sorted by key.
func mergeSorted[T any](own, defaults []T, key func(T) string) []T {
	byKey := func(a, b T) int { return cmp.Compare(key(a), key(b)) }
	all := slices.Clone(own)
	slices.SortStableFunc(all, byKey)
	for _, d := range defaults {
		if _, found := slices.BinarySearchFunc(all[:len(own)], d, byKey); !found {
			all = append(all, d)
		}
	}
	slices.SortStableFunc(all, byKey)
	return all
}

// filter returns nil rather than an empty list, which has another encoding and hash.
func filter[T any](list []T, keep func(T) bool) (kept []T) {
	for _, e := range list {
		if keep(e) {
			kept = append(kept, e)
		}
	}
	return kept
}

func pairKey(p store.Pair) string { return p.Key }
func useKey(u store.Use) string   { return u.Name }
