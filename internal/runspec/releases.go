package runspec

import (
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/store"
)

// Releases holds the current and recent definitions of a task. It decides which options a
// schedule inherits, and which placement (tenant and labels) the schedule records in case the
// task's processes disagree on it; see [store.CallerOptions].
//
// Options are named as by [RunTemplate.SetOptions].
type Releases struct{ Versions store.TaskVersions }

const optionTenant, optionRequires, optionQueue = "tenant", "requires", "queue"

// InForce returns the defaults that apply, or nil if the task was never registered.
func (r Releases) InForce() *store.TaskDefaults {
	if len(r.Versions.All) == 0 {
		return nil
	}
	return &r.Versions.All[0].Defaults
}

func (r Releases) varies(option string) bool { return slices.Contains(r.Versions.Varying, option) }

// OwnForm is like [Origin.OwnForm] and [RunTemplate.Indexed] for a caller that has its own
// definition of the task, which may be that of an earlier release or another region.
func (r Releases) OwnForm(t RunTemplate, o Origin) RunTemplate {
	own := o.OwnForm(t, r.InForce())
	caller := store.CallerOptions{Mark: r.LastMark()}
	for _, option := range t.SetOptions(o.Flags) {
		if slices.Contains(o.Explicit, option) {
			continue
		}
		caller.Labels = append(caller.Labels, t.labelsOf(option)...)
		switch {
		case !own.has(option):
		case r.inherits(t, option), r.InForce() != nil && o.isHandlers(option):
			own = own.unset(option)
		default:
			caller.Kept = append(caller.Kept, option)
		}
	}

	if !own.Sets(optionQueue) && r.isRegionalQueue(t) {
		own = OptionValues{optionQueue: t.Queue}.ApplyOwn(own)
		caller.Kept = append(caller.Kept, optionQueue)
	}

	own = own.withCaller(caller).Indexed(r.InForce())
	if t.Tenant != "" {
		own.Tenant = t.Tenant
	}
	return own
}

// inherits reports whether the value that a caller's definition t has for option is the task's.
func (r Releases) inherits(t RunTemplate, option string) bool {
	if r.varies(option) {
		return true
	}
	versions := slices.Concat(r.Versions.All, r.Versions.Recent)
	if name, _, _ := strings.Cut(option, "="); name == optionTenant || name == optionRequires {
		// Only generations tell a deploy from a region whose workers are stopped.
		versions = filter(versions, func(v store.TaskVersion) bool {
			return v.App == r.Versions.All[0].App && v.Gen != r.Versions.All[0].Gen
		})
	}
	return declares(versions, t, option)
}

// isRegionalQueue reports whether the definition t has the current queue of its region, and the
// same generation has another queue in another region. A region is a placement that varies.
func (r Releases) isRegionalQueue(t RunTemplate) bool {
	if len(r.Versions.Varying) == 0 {
		return false
	}
	versions := slices.Concat(r.Versions.All, r.Versions.Recent)
	if own := r.latestInRegion(versions, t); own == nil || TemplateOf(&own.Defaults).Queue != t.Queue {
		return false
	}

	return slices.ContainsFunc(versions, func(v store.TaskVersion) bool {
		other := TemplateOf(&v.Defaults)
		if other.Queue == t.Queue || TemplateOf(&r.latestInRegion(versions, other).Defaults).Queue != other.Queue {
			return false
		}
		peers := filter(versions, func(peer store.TaskVersion) bool { return peer.App != v.App || peer.Gen == v.Gen })
		own := r.latestInRegion(peers, t)
		return own != nil && TemplateOf(&own.Defaults).Queue != other.Queue
	})
}

// latestInRegion returns the first of the versions that agrees with t on all that varies, or nil.
func (r Releases) latestInRegion(versions []store.TaskVersion, t RunTemplate) *store.TaskVersion {
	for i := range versions {
		other := TemplateOf(&versions[i].Defaults)
		if !slices.ContainsFunc(r.Versions.Varying, func(option string) bool { return !t.sameValue(other, option) }) {
			return &versions[i]
		}
	}
	return nil
}

// A Replacement describes what a definition that only names its task replaces.
type Replacement struct {
	Previous RunTemplate  // the schedule's or step's options, from [Releases.Pinned]; zero if it is new
	Partial  bool         // the definition is an edit of Previous
	Options  OptionValues // as written
}

// Place is like [RunTemplate.Indexed] for a caller that only names the task. It records the
// placement in force, except where that would move an existing schedule to another region.
func (r Releases) Place(own RunTemplate, of Replacement) RunTemplate {
	task := builtInDefaults
	if d := r.InForce(); d != nil {
		task = TemplateOf(d)
	}
	source := func(option string) RunTemplate {
		if r.retains(of, own.Task, option) {
			return of.Previous.placement()
		}
		return task
	}

	caller := store.CallerOptions{Mark: r.LastMark(), Kept: filter(own.kept(), func(option string) bool {
		name, _, _ := strings.Cut(option, "=")
		_, named := of.Options[name]
		// Writing a definition back names every option, and must change nothing.
		return of.Previous.Task == own.Task && (!named || own.sameValue(of.Previous, option))
	})}
	for _, option := range labelOptions(slices.Concat(task.Labels, of.Previous.placement().Labels)) {
		if !own.has(option) || slices.Contains(caller.Kept, option) {
			caller.Labels = append(caller.Labels, source(option).labelsOf(option)...)
		}
	}

	own = own.Indexed(r.InForce())
	if !own.Sets(optionTenant) {
		own.Tenant = source(optionTenant).Tenant
	}
	return own.withCaller(caller)
}

// retains reports whether a part of the placement stays as it was recorded before.
func (r Releases) retains(of Replacement, task, option string) bool {
	previous := of.Previous
	if previous.Spec == nil || previous.Follows() && previous.has(option) && !slices.Contains(previous.kept(), option) {
		return false
	}
	name, _, _ := strings.Cut(option, "=")
	value, named := of.Options[name]
	recorded, sameTask := previous.placement(), previous.Task == task
	empty := recorded.sameValue(builtInDefaults, option)

	switch {
	case empty && !(sameTask && r.varies(option)):
		return false
	case declares(r.Versions.All, recorded, option):
		return true
	case named && value == nil: // unsetting gives up a value that no process has
		return false
	case of.Partial && sameTask && previous.Follows():
		return true
	}

	// Its workers may be scaled to zero, unless a release has dropped the label altogether.
	inUse := option == optionTenant || slices.ContainsFunc(r.Versions.All, func(v store.TaskVersion) bool {
		return TemplateOf(&v.Defaults).has(option)
	})
	return r.varies(option) && inUse
}

// unnamed lists the options that vary by process and that the own form t does not set.
func (r Releases) unnamed(t RunTemplate) []string {
	return filter(r.Versions.Varying, func(option string) bool { return !t.has(option) })
}

// Disputed lists the options on which the current processes disagree, and that the own form t
// does not set.
func (r Releases) Disputed(t RunTemplate) []string {
	options := r.unnamed(t)
	if d := r.InForce(); d != nil && !t.Sets(optionQueue) && r.isRegionalQueue(TemplateOf(d)) {
		options = append(options, optionQueue)
	}
	return filter(options, func(option string) bool {
		return slices.ContainsFunc(r.Versions.All, func(v store.TaskVersion) bool {
			return !TemplateOf(&v.Defaults).sameValue(TemplateOf(r.InForce()), option)
		})
	})
}

// Unplaced lists the [Releases.Disputed] options for which t has recorded no value either. Its
// runs may go to any region.
func (r Releases) Unplaced(t RunTemplate) []string {
	return filter(r.Disputed(t), func(option string) bool { return !t.records(option) || !r.Pinned(t).records(option) })
}

// Outdated lists the options for which the own form t has kept a value from a definition of the
// task that no process has any more.
func (r Releases) Outdated(t RunTemplate) []string {
	own := filter(t.kept(), func(option string) bool {
		wasDeclared := r.varies(option) || declares(r.Versions.Recent, t, option)
		return wasDeclared && !declares(r.Versions.All, t, option)
	})
	return append(own, r.undeclared(t)...)
}

// declares reports whether one of the versions has the value of t for option.
func declares(versions []store.TaskVersion, t RunTemplate, option string) bool {
	return slices.ContainsFunc(versions, func(v store.TaskVersion) bool { return t.sameValue(TemplateOf(&v.Defaults), option) })
}
