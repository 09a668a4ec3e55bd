package reconcile

import (
	"maps"
	"math"
	"slices"

	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/store"
)

// An ownership records whether a task that a build lacks belongs to the build's application.
type ownership int

// In ascending order of certainty that the build has lost the task.
const (
	foreign ownership = iota // another program handles it
	perhapsOwn
	own
)

// taskOwners distinguishes the tasks that a build has lost from other programs' tasks.
//
// A program is an application's name in a role: node, worker or both. The build's roles are
// those in which its remaining tasks are registered. Data below format level 7 has no roles,
// and processes without a name or with a commands file may differ on purpose, so the
// sessions decide in those cases.
type taskOwners struct {
	has      func(task string) bool // the build has it
	dropped  func(task string) bool
	versions map[string][]store.TaskVersion
	sessions []sessionTasks // that have not ended

	apps             map[string]bool // the names of the build's application
	hasTasks         bool
	registered       bool // the data has a task under one of those names
	onNode, onWorker bool
}

type sessionTasks struct {
	app     string
	worker  bool
	tasks   map[string]bool
	similar bool // it shares a task with the build, or neither has any
}

// newTaskOwners reads the registrations. isNode means that the build is known to run as a
// node, and as nothing else.
func (r *Reconciler) newTaskOwners(c *Config, isNode bool) *taskOwners {
	o := &taskOwners{has: c.provides, hasTasks: !r.cfg.NoTasks, versions: make(map[string][]store.TaskVersion), apps: map[string]bool{c.App: true}}
	o.dropped = func(task string) (dropped bool) {
		r.node.Replica.View(func(st *store.State) { dropped = st.TaskDropped(task, math.MaxInt64) })
		return dropped
	}
	taskOf := make(map[uint64]string)
	for task := range node.Walk(r.node, (*store.State).TasksWithDefaults) {
		o.versions[task] = r.taskVersions(task).All
		for _, v := range o.versions[task] {
			taskOf[v.ID] = task
		}
	}
	for ses := range node.Walk(r.node, (*store.State).Sessions) {
		if !ses.Ended {
			o.addSession(&ses, taskOf)
		}
	}

	// The application may be getting a name, or a test may have omitted it.
	if !o.anyVersion(func(string, *store.TaskVersion) bool { return true }) {
		for task, all := range o.versions {
			for _, v := range all {
				o.apps[v.App] = o.apps[v.App] || c.localTask(task) != nil
			}
		}
	}
	o.registered = o.anyVersion(func(string, *store.TaskVersion) bool { return true })

	o.onNode = isNode || o.anyVersion(func(task string, v *store.TaskVersion) bool { return v.OnNode && c.localTask(task) != nil })
	o.onWorker = !isNode && o.anyVersion(func(task string, v *store.TaskVersion) bool { return v.OnWorker && c.localTask(task) != nil })
	if !o.onNode && !o.onWorker { // all of its tasks are new
		onNodes := o.anyVersion(func(_ string, v *store.TaskVersion) bool { return v.OnNode })
		onWorkers := o.anyVersion(func(_ string, v *store.TaskVersion) bool { return v.OnWorker })
		o.onWorker = o.hasTasks && onWorkers && !onNodes
		o.onNode = !o.onWorker
	}
	return o
}

func (o *taskOwners) addSession(ses *store.Session, taskOf map[uint64]string) {
	s := sessionTasks{app: ses.App, worker: ses.Worker || ses.Site != nil, tasks: make(map[string]bool)}
	for _, task := range ses.Tasks {
		s.tasks[task] = true
	}
	for _, id := range ses.Defaults { // a node without slots lists its tasks only here
		s.tasks[taskOf[id]] = true
	}
	maps.DeleteFunc(s.tasks, func(task string, _ bool) bool { return task == "" || isBuiltIn(task) })

	s.similar = len(s.tasks) == 0 && !o.hasTasks
	for task := range s.tasks {
		s.similar = s.similar || o.has(task)
	}
	o.sessions = append(o.sessions, s)
}

// anyVersion reports whether a task version of the build's application matches.
func (o *taskOwners) anyVersion(match func(task string, v *store.TaskVersion) bool) bool {
	for task, all := range o.versions {
		if slices.ContainsFunc(all, func(v store.TaskVersion) bool { return o.apps[v.App] && match(task, &v) }) {
			return true
		}
	}
	return false
}

func (o *taskOwners) anySession(match func(s sessionTasks) bool) bool {
	return slices.ContainsFunc(o.sessions, match)
}

// of returns the ownership of a task that the build lacks.
func (o *taskOwners) of(task string) ownership {
	all := o.versions[task]
	if len(all) == 0 { // it never had a handler, or the data is below format level 3
		if o.anySession(func(s sessionTasks) bool { return s.tasks[task] && o.isPredecessor(s) }) {
			return own
		}
		return foreign
	}
	result := own
	for i := range all {
		result = min(result, o.ofVersion(&all[i]))
	}
	return result
}

// isPredecessor reports whether s seems to execute an earlier release of the build.
func (o *taskOwners) isPredecessor(s sessionTasks) bool {
	return o.apps[s.app] && (s.similar || !s.worker && o.onNode)
}

func (o *taskOwners) ofVersion(v *store.TaskVersion) ownership {
	task, inGo := v.Defaults.Task, v.Defaults.Handler != nil
	hasRoles, hasName := v.OnNode || v.OnWorker, v.App != ""
	handled := o.anySession(func(s sessionTasks) bool { return s.tasks[task] })
	mayDiffer := !hasName || v.Defaults.Command != nil

	switch {
	case !o.apps[v.App] && (inGo || !hasRoles) && o.hasTasks && !o.registered:
		return perhapsOwn // nothing in the data matches the build, so its name may be wrong
	case !o.apps[v.App]:
		return foreign
	case hasRoles && !(v.OnNode && o.onNode) && !(v.OnWorker && o.onWorker && inGo):
		return foreign
	case mayDiffer && handled && o.anySession(func(s sessionTasks) bool { return o.apps[s.app] && s.similar && !s.tasks[task] }):
		// A process like the build already does without the task.
		if o.anySession(func(s sessionTasks) bool { return s.similar && s.tasks[task] }) {
			return perhapsOwn
		}
		return foreign
	case hasRoles, o.anySession(func(s sessionTasks) bool { return s.tasks[task] && o.isPredecessor(s) }):
		return own
	case hasName && !handled:
		return own
	}
	return perhapsOwn
}

// ofUnhandled is like of for a running node. A task that any process has is not lost, and one
// that Health would report as dropped may be, whichever application it belongs to.
func (o *taskOwners) ofUnhandled(task string) ownership {
	switch {
	case o.anySession(func(s sessionTasks) bool { return s.tasks[task] }):
		return foreign
	case o.registered && o.of(task) == own:
		return own
	case o.dropped(task):
		return perhapsOwn
	}
	return foreign
}

// ofTrigger returns the ownership of the custom trigger of sc. Only nodes have triggers.
func (o *taskOwners) ofTrigger(sc *store.Schedule) ownership {
	switch {
	case !o.onNode:
		return foreign
	case sc.App != "" && o.apps[sc.App], o.has(sc.Spec.Task):
		return own
	}

	otherNodes := o.anySession(func(s sessionTasks) bool { return !s.worker && !o.apps[s.app] })
	for _, v := range o.versions[sc.Spec.Task] {
		if o.apps[v.App] {
			return own
		}
		otherNodes = otherNodes || v.OnNode
	}
	if otherNodes {
		return foreign
	}
	return own
}

func isBuiltIn(task string) bool { return task == StepsTask || task == store.Locks }

// provides reports whether the options have a handler for task, or state that another
// process has.
func (c *Config) provides(task string) bool { return c.localTask(task) != nil || c.HasTask(task) }

func (r *Reconciler) taskVersions(task string) (versions store.TaskVersions) {
	_, now := r.node.Replica.Now()
	r.node.Replica.View(func(st *store.State) { versions = st.TaskVersions(task, now) })
	return versions
}
