package runspec

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// placement marks an option that a schedule's step stores only if the step sets it.
// Otherwise the step takes it from its task when it starts. Storing the task's value, as
// for other options, would change the hashes of steps from before format level 6.
func placement(ownFlag store.ByName, c runOptionCodec) runOptionCodec {
	c.isPlacement, c.ownFlag = true, ownFlag
	return c
}

// Placement returns the name of a placement option that v sets, or "", and the flags with
// which [Inherit] keeps all those that it sets.
func (v OptionValues) Placement() (name string, own store.ByName) {
	for i := range Fields {
		if f := &Fields[i]; f.isPlacement && v[f.Name] != nil {
			name = cmp.Or(name, f.Name)
			own |= f.ownFlag
		}
	}
	return name, own
}

// SetRequires replaces the requirement for a worker label. Without values, any is accepted.
func SetRequires(spec *store.Spec, label string, anyOf []string) error {
	return replaceRequirements(spec, map[string][]string{label: anyOf})
}

// replaceRequirements is [SetRequires] for many labels, and sorts only once.
func replaceRequirements(spec *store.Spec, requires map[string][]string) (err error) {
	if len(requires) == 0 {
		return nil
	}
	labels := filter(spec.Labels, func(l store.Pair) bool {
		_, replaced := requires[l.Key]
		return !replaced
	})
	for _, label := range slices.Sorted(maps.Keys(requires)) {
		if err == nil {
			err = CheckLabel(label)
		}
		for _, value := range slices.Compact(slices.Sorted(slices.Values(requires[label]))) {
			if err == nil {
				err = CheckName("value of label "+label, value)
			}
			labels = append(labels, store.Pair{Key: label, Value: value})
		}
		if len(requires[label]) == 0 {
			labels = append(labels, store.Pair{Key: label})
		}
	}
	spec.Labels = sortLabels(labels)
	return err
}

// requirements returns the accepted values of each of the application's labels that spec
// requires. An empty list accepts any value.
func requirements(spec *store.Spec) map[string][]string {
	requires := make(map[string][]string)
	for _, l := range spec.Labels {
		switch {
		case isInternalLabel(l):
		case l.Value == "":
			requires[l.Key] = []string{}
		default:
			requires[l.Key] = append(requires[l.Key], l.Value)
		}
	}
	return requires
}

func isInternalLabel(l store.Pair) bool {
	return l.Key == BroadcastLabel || l.Key == store.SessionLabel
}

// CheckRequiresWithin returns an error if spec accepts a value of a label that task excludes.
func CheckRequiresWithin(spec, task *store.Spec) error {
	allowed := requirements(task)
	for _, l := range spec.Labels {
		values := allowed[l.Key] // sorted, like the labels
		if _, found := slices.BinarySearch(values, l.Value); len(values) > 0 && !found {
			return fmt.Errorf("the schedule requires the label %s to be %q, but task %q requires %q: set requires as well, or unset it to take the task's: %w",
				l.Key, requirements(spec)[l.Key], task.Task, values, store.ErrInvalid)
		}
	}
	return nil
}

func requiresCodec() runOptionCodec {
	values := map[string]any{"type": []string{"array", "string"}, "items": map[string]any{"type": "string"}}
	return runOptionCodec{
		Kind:   KindLabels,
		schema: map[string]any{"type": "object", "additionalProperties": values},
		parse:  func(d OptionValueDecoder) any { return d.ListMap() },
		apply: func(t, defaults *RunTemplate, value any) error {
			t.Labels = mergeSorted(filter(t.Labels, isInternalLabel), defaults.Labels, pairKey)

			own, _ := value.(map[string][]string)
			return replaceRequirements(t.Spec, own)
		},
		render: func(t *RunTemplate) (any, bool) {
			requires := requirements(t.Spec)
			return requires, len(requires) > 0
		},
		equal:   func(a, b *RunTemplate) bool { return slices.Equal(a.Labels, b.Labels) },
		rebase:  func(t, from, to *RunTemplate) { t.Labels = rebaseEntries(t.Labels, from.Labels, to.Labels, pairKey) },
		inherit: func(t, defaults *RunTemplate) { t.Labels = mergeSorted(t.Labels, defaults.Labels, pairKey) },
	}
}

// SetUses replaces the amount of a worker resource that a run reserves. 0 removes it.
func SetUses(spec *store.Spec, resource string, n int) error {
	return replaceUses(spec, map[string]int{resource: n})
}

// replaceUses is [SetUses] for many resources, and sorts only once.
func replaceUses(spec *store.Spec, amounts map[string]int) error {
	if len(amounts) == 0 {
		return nil
	}
	var added []store.Use
	for _, resource := range slices.Sorted(maps.Keys(amounts)) {
		n := amounts[resource]
		if err := checkUse(resource, n); err != nil {
			return err
		}
		if n > 0 {
			added = append(added, store.Use{Name: resource, N: uint32(n)})
		}
	}

	kept := slices.DeleteFunc(slices.Clone(spec.Uses), func(u store.Use) bool {
		_, replaced := amounts[u.Name]
		return replaced
	})
	spec.Uses = mergeSorted(kept, added, useKey)
	return nil
}

func checkUse(resource string, n int) error {
	if err := CheckName("resource", resource); err != nil {
		return err
	}
	if n < 0 || n > math.MaxInt32 {
		return fmt.Errorf("amount %d of resource %s must be between 0 and 2147483647: %w", n, resource, store.ErrInvalid)
	}
	return nil
}

func usesCodec() runOptionCodec {
	renderOver := func(t, defaults *RunTemplate) (any, bool) {
		amounts := make(map[string]uint32)
		for _, u := range defaults.Uses {
			amounts[u.Name] = 0
		}
		for _, u := range t.Uses {
			amounts[u.Name] = u.N
		}
		return amounts, len(amounts) > 0
	}
	return runOptionCodec{
		Kind:   KindAmounts,
		schema: map[string]any{"type": "object", "additionalProperties": map[string]any{"type": "integer", "minimum": 0}},
		parse:  func(d OptionValueDecoder) any { return d.CountMap() },
		apply: func(t, defaults *RunTemplate, value any) error {
			t.Uses = defaults.Uses
			own, _ := value.(map[string]int)
			return replaceUses(t.Spec, own)
		},
		render:     func(t *RunTemplate) (any, bool) { return renderOver(t, t) },
		renderOver: renderOver,
		equal:      func(a, b *RunTemplate) bool { return slices.Equal(a.Uses, b.Uses) },
		rebase:     func(t, from, to *RunTemplate) { t.Uses = rebaseEntries(t.Uses, from.Uses, to.Uses, useKey) },
		inherit:    func(t, defaults *RunTemplate) { t.Uses = mergeSorted(t.Uses, defaults.Uses, useKey) },
	}
}

func startWithinCodec() runOptionCodec {
	c := durationCodec(func(t *RunTemplate) *int64 { return &t.Within })
	c.parse = func(d OptionValueDecoder) any {
		if within := d.Duration(); within > 0 {
			return RoundUp(int64(within))
		}
		return int64(0)
	}
	return c
}
