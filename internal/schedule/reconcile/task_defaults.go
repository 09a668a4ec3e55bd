package reconcile

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/store"
)

// taskDefaults returns a task's defaults. A declaration takes them from the handler that
// is declared with it, if there is one, and otherwise from the cluster.
func (c *Config) taskDefaults(name string) *TaskDefaults {
	t := &TaskDefaults{Spec: runspec.Default(name), CheckInput: acceptAnyInput}
	if name == StepsTask {
		t.CheckInput = func(input []byte) error {
			_, err := ReadSteps(input)
			return err
		}
		return t
	}

	local := c.localTask(name)
	if local != nil {
		t = local
	}
	if c.registered == nil {
		return t
	}
	switch d := c.registered(name); {
	case d == nil:
	case local == nil || c.adHoc:
		t = new(*t)
		t.Spec, t.Meta, t.Command = *runspec.TemplateOf(d).Spec, d.Meta, cmp.Or(t.Command, d.Command)
	case d.Spec != nil:
		t = new(*local)
		t.Spec.SiteDefaults = d.Spec.SiteDefaults
	}
	return t
}

func (c *Config) localTask(name string) *TaskDefaults {
	if c.Task == nil {
		return nil
	}
	return c.Task(name)
}

// forAdHoc returns the configuration for schedules that are defined at run time. They
// get the same task defaults on every node.
func (c *Config) forAdHoc() *Config {
	adHoc := *c
	adHoc.adHoc = true
	return &adHoc
}

// Complete returns d with the defaults of its task applied, if it only names the task.
func (c *Config) Complete(d *ScheduleDefinition) (*ScheduleDefinition, error) {
	if d.ByName == 0 {
		return d, nil
	}
	t := c.taskDefaults(d.Schedule.Spec.Task)
	defaults := &store.TaskDefaults{Task: t.Spec.Task, Spec: &t.Spec, Meta: t.Meta}
	spec, err := runspec.Inherit(d.Schedule.Spec, d.ByName, defaults)
	if err != nil {
		return nil, err
	}

	done := *d
	done.Schedule.Spec, done.Schedule.Meta, done.ByName = spec, runspec.InheritMeta(d.Schedule.Meta, d.ByName, defaults), 0
	done.rebuild = func() (*ScheduleDefinition, error) { return c.Complete(d) }
	return &done, nil
}

// tasks returns the tasks that d runs, possibly with duplicates.
func (d *ScheduleDefinition) tasks() []string {
	if d.steps == nil {
		return []string{d.Schedule.Spec.Task}
	}
	names := make([]string, len(d.steps.All))
	for i, s := range d.steps.All {
		names[i] = s.Spec.Task
	}
	return names
}

// requiresSite reports whether d or one of its steps can go to a site.
func (d *ScheduleDefinition) requiresSite() bool {
	if d.steps == nil {
		return runspec.RequiresSite(d.Schedule.Spec.Labels)
	}
	return slices.ContainsFunc(d.steps.All, func(s WorkflowStep) bool { return runspec.RequiresSite(s.Spec.Labels) })
}

// A defaultsFollower tracks the declared schedules of tasks that other processes handle.
// Their defaults can change while this node runs, as when the first worker connects.
type defaultsFollower struct {
	start sync.Once

	mu   sync.Mutex
	byID map[string]*followedSchedule
	seen map[string]*store.TaskDefaults // by task, as of the last poll
}

type followedSchedule struct {
	def   *ScheduleDefinition
	sum   uint64 // as declared
	stale bool   // it must be built again
}

// defaultsPollInterval is how often the defaults of followed schedules are checked. Under
// testing/synctest it is longer, so that simulating a day stays cheap.
func defaultsPollInterval() time.Duration {
	if clock.Virtual() {
		return idlePollInterval
	}
	return 2 * time.Second
}

// follow keeps the schedule that was declared as d, with the hash sum, up to date with
// the defaults of its tasks.
func (r *Reconciler) follow(d *ScheduleDefinition, sum uint64) {
	f := &r.follower
	f.mu.Lock()
	defer f.mu.Unlock()

	toSite := d.requiresSite()
	remote := slices.DeleteFunc(d.tasks(), func(task string) bool { return r.cfg.localTask(task) != nil && !toSite })
	if d.rebuild == nil || len(remote) == 0 || r.cfg.ofWorker {
		delete(f.byID, d.Schedule.ID)
		return
	}
	if f.byID == nil {
		f.byID, f.seen = make(map[string]*followedSchedule), make(map[string]*store.TaskDefaults)
	}
	f.byID[d.Schedule.ID] = &followedSchedule{def: d, sum: sum, stale: true} // the defaults may have changed since d was built
	for _, task := range remote {
		if _, ok := f.seen[task]; !ok {
			f.seen[task] = nil
		}
	}

	f.start.Do(func() {
		r.node.Go(func(ctx context.Context) {
			for clock.Sleep(ctx, defaultsPollInterval()) {
				for _, s := range r.staleSchedules() {
					r.refresh(ctx, s)
				}
			}
		})
	})
}

func (f *defaultsFollower) forget(id string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.byID, id)
}

// staleSchedules returns the followed schedules whose tasks' defaults may have changed.
func (r *Reconciler) staleSchedules() (stale []*followedSchedule) {
	f := &r.follower
	f.mu.Lock()
	defer f.mu.Unlock()

	changed := make(map[string]bool)
	for task, last := range f.seen {
		if d := r.node.Replica.TaskDefaults(task); d != last {
			f.seen[task], changed[task] = d, true
		}
	}
	for s := range maps.Values(f.byID) {
		if s.stale || len(changed) > 0 && slices.ContainsFunc(s.def.tasks(), func(task string) bool { return changed[task] }) {
			stale = append(stale, s)
		}
	}
	return stale
}

// refresh stores s with the current defaults. It leaves the schedule alone if the stored
// declaration is another one, such as from a node that has a newer file.
func (r *Reconciler) refresh(ctx context.Context, s *followedSchedule) {
	id := s.def.Schedule.ID
	s.stale = false
	d, err := s.def.rebuild()
	if err != nil {
		r.log.Warn("schedule conflicts with the new defaults of its task; keeping its options", keyScheduleID, id, keyError, err)
		return
	}

	stored := r.stored(id)
	put := *d
	put.Schedule, put.ICSFiles = d.scheduleToStore(stored), nil
	put.Schedule.App, put.Schedule.Gen, put.Author = s.def.Schedule.App, s.def.Schedule.Gen, s.def.Author
	put.Declared, put.declaresPause = declarationSum(stored, &put.Schedule, d.Canary), d.Schedule.Paused
	if stored != nil && stored.Declared == s.sum && put.Declared != s.sum {
		put.Only = stored.Version
		if r.cfg.AppliesChanges && stored.Declaration != nil { // another process may have changed Paused since
			put.declaresPause = stored.Declaration.Paused
		}
		switch err := r.putDeclared(ctx, &put); {
		case errors.Is(err, store.ErrInvalid):
			r.log.Warn("schedule conflicts with the new defaults of its task; keeping its options", keyScheduleID, id, keyError, err)
			return
		case err != nil:
			s.stale = true
			return
		}
	}
	s.sum = put.Declared
}
