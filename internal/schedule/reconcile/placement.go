package reconcile

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/store"
)

// A schedule or step that follows its task records the task's tenant and labels, and keeps them
// if they vary by process. [runspec.Releases] has the rules.

// releases returns the definitions of a task. One that only ended sessions have counts as recent
// unless it is in force, since an idle cluster takes up to an hour to remove them.
func (r *Reconciler) releases(task string) runspec.Releases {
	versions := r.taskVersions(task)
	if len(versions.All) < 2 {
		return runspec.Releases{Versions: versions}
	}

	others := versions.All[1:]
	var ended map[uint64]bool
	r.node.Replica.View(func(st *store.State) { ended = endedVersions(st) })

	versions.All, versions.Recent = slices.Clip(versions.All[:1]), slices.Clip(versions.Recent)
	for _, v := range others {
		if !ended[v.ID] {
			versions.All = append(versions.All, v)
		} else {
			versions.Recent = append(versions.Recent, v)
		}
	}
	return runspec.Releases{Versions: versions}
}

// endedVersions returns the IDs of the task versions that only ended sessions have.
func endedVersions(st *store.State) map[uint64]bool {
	ended := make(map[uint64]bool)
	for ses := range st.Sessions() {
		if ses.Ended {
			for _, id := range ses.Defaults {
				ended[id] = true
			}
		}
	}
	for ses := range st.Sessions() {
		if !ses.Ended && len(ended) > 0 {
			for _, id := range ses.Defaults {
				delete(ended, id)
			}
		}
	}
	return ended
}

// place returns the own form of a definition that only names its task, as it is stored.
func (c *Config) place(own runspec.RunTemplate, of runspec.Replacement) runspec.RunTemplate {
	if c.releases == nil {
		return own.Indexed(c.inCluster(own.Task))
	}
	if of.Previous.Spec != nil {
		of.Previous = c.releases(of.Previous.Task).Pinned(of.Previous)
	}
	return c.releases(own.Task).Place(own, of)
}

// previousOptions returns the options of the schedule that is being replaced, or zero.
func (c *Config) previousOptions() runspec.RunTemplate {
	if c.previous == nil {
		return runspec.RunTemplate{}
	}
	return templateOf(c.previous)
}

// previousSteps returns the options of the following steps that are being replaced, by name.
func (c *Config) previousSteps() map[string]runspec.RunTemplate {
	byName := make(map[string]runspec.RunTemplate)
	for _, s := range followingStepsOf(c.previous) {
		byName[s.Name] = s.own
	}
	return byName
}

// followingStepsOf returns the steps of sc, which may be nil, if they follow their tasks.
func followingStepsOf(sc *store.Schedule) []WorkflowStep {
	if sc == nil || sc.Spec.Task != StepsTask {
		return nil
	}
	if def := readFollowing(sc.Input); def != nil {
		return def.All
	}
	return nil
}

// ownForms returns the options of sc and its steps, as far as they follow their tasks.
func ownForms(sc *store.Schedule) (forms []runspec.RunTemplate) {
	if t := templateOf(sc); t.Follows() {
		forms = append(forms, t)
	}
	for _, s := range followingStepsOf(sc) {
		forms = append(forms, s.own)
	}
	return forms
}

// A followerCursor pages through the [ownForms] of the schedules of some tasks, and of all
// schedules with steps.
type followerCursor struct {
	r     *Reconciler
	query store.ScheduleQuery
	read  int // schedules so far
}

func (r *Reconciler) followersOf(tasks ...string) followerCursor {
	tasks = append(slices.Clone(tasks), StepsTask)
	slices.Sort(tasks)
	return followerCursor{r: r, query: store.ScheduleQuery{Tasks: tasks}}
}

// next visits one page, and reports whether more may follow. The state must not be locked.
func (c *followerCursor) next(visit func(id string, own runspec.RunTemplate)) bool {
	var page []store.ScheduleRef
	c.r.node.Replica.View(func(st *store.State) { page, c.query.After = st.SchedulePage(&c.query) })
	for _, ref := range page {
		sc := c.r.settled(ref.Schedule())
		for _, own := range ownForms(sc) {
			visit(sc.ID, own)
		}
	}
	c.read += len(page)
	return c.query.After != ""
}

// rest visits the remaining pages.
func (c *followerCursor) rest(ctx context.Context, visit func(id string, own runspec.RunTemplate)) error {
	for c.next(visit) {
		if err := context.Cause(ctx); err != nil {
			return err
		}
	}
	return nil
}

// samePlacement reports whether two own forms of one task now give their runs the same tenant and labels.
func (r *Reconciler) samePlacement(a, b runspec.RunTemplate) bool {
	defaults := r.clusterDefaults(a.Task)
	x, _ := defaults.Complete(a.Spec, nil)
	y, _ := defaults.Complete(b.Spec, nil)
	return x.Tenant == y.Tenant && slices.Equal(x.Labels, y.Labels)
}

// placementWarnings returns a warning if sc, whose caller only named its tasks, is new and has
// taken an option that varies by process. old may be nil.
func (r *Reconciler) placementWarnings(old, sc *store.Schedule) []Warning {
	if old != nil {
		return nil
	}
	for _, own := range ownForms(sc) {
		if options := r.releases(own.Task).Disputed(own); len(options) > 0 {
			return []Warning{{warnTaskVaries, fmt.Sprintf(message.ScheduleTaskVaries, own.Task, listOptions(options))}}
		}
	}
	return nil
}

// listOptions renders the names of options and entries, such as "requires.region, tenant".
func listOptions(options []string) string {
	names := make([]string, len(options))
	for i, option := range options {
		names[i] = optionName(option)
	}
	return strings.Join(names, ", ")
}

func optionName(option string) string { return strings.Replace(option, "=", ".", 1) }
