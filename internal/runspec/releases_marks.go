package runspec

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/internal/storebridge/storeops"
)

// These methods describe the tenant and labels that a schedule keeps while its task varies by
// process; see [store.PlacementMark].

// LastMark returns the [store.CallerOptions].Mark of a schedule that is set now.
func (r Releases) LastMark() uint64 {
	if r.Versions.Marks == nil {
		return 0
	}
	return r.Versions.Marks.Last
}

// Pinned returns t as if it had recorded the values that it keeps. The result shares its spec.
func (r Releases) Pinned(t RunTemplate) RunTemplate {
	if t.Follows() {
		t.Spec = storeops.Table.Pinned(r.InForce(), t.Spec)
	}
	return t
}

// undeclared lists the varying options for which the own form t keeps a value that no process has.
func (r Releases) undeclared(t RunTemplate) []string {
	t = r.Pinned(t)
	return filter(r.unnamed(t), func(option string) bool {
		return t.records(option) && !declares(r.Versions.All, t.placement(), option)
	})
}

// Stranded lists the options for which the own form t keeps a value that no process has, only
// because they vary. Among the processes of several tenants, a schedule may well belong to none.
func (r Releases) Stranded(t RunTemplate) []string {
	return filter(r.undeclared(t), func(option string) bool {
		shared := option == optionTenant && r.Pinned(t).Tenant == "" && slices.Contains(r.Disputed(t), option)
		return !shared
	})
}

// PlacementKey is equal for releases of a task whose [Releases.Stranded] gives the same results.
// Restarts, and deploys that change other options, do not affect it.
func (r Releases) PlacementKey() string {
	var parts []string
	for _, v := range r.Versions.All {
		for _, option := range r.Versions.Varying {
			parts = append(parts, fmt.Sprintf("%q %q", option, TemplateOf(&v.Defaults).describePlacement(option)))
		}
	}
	if marks := r.Versions.Marks; marks != nil {
		for _, m := range marks.All {
			parts = append(parts, fmt.Sprintf("%q %d %d", m.Option, m.Number, len(m.Regions)))
		}
	}
	slices.Sort(parts)
	return strings.Join(slices.Compact(parts), ",")
}

// A Move is a change of a schedule's tenant or of one label. An empty value means none.
type Move struct{ Option, From, To string }

// Moves returns how the own form t changes if the given options stop varying.
func (r Releases) Moves(t RunTemplate, options []string) (moves []Move) {
	var current RunTemplate
	current.Spec, _ = r.InForce().Complete(t.Spec, nil)
	task := TemplateOf(r.InForce())
	for _, option := range options {
		if !t.has(option) && !current.sameValue(task, option) {
			moves = append(moves, Move{option, current.describePlacement(option), task.describePlacement(option)})
		}
	}
	return moves
}

func (t RunTemplate) describePlacement(option string) string {
	if option == optionTenant {
		return t.Tenant
	}
	var values []string
	for _, l := range t.labelsOf(option) {
		values = append(values, cmp.Or(l.Value, "*"))
	}
	return strings.Join(values, ", ")
}
