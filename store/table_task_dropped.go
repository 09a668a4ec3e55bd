package store

import (
	"iter"
	"slices"

	"github.com/cespare/xxhash/v2"
	"github.com/tinylib/msgp/msgp"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/schedtable"
)

// Time alone cannot tell a task that a release dropped from one whose workers were scaled
// to zero. The difference is that a dropped task's process has a successor, which runs without it.

// maxHandlerPeers limits [LastHandler].Peers.
const maxHandlerPeers = 8

func newLastHandler(ses *Session, task string) *LastHandler {
	h := &LastHandler{Node: ses.Node, Remote: ses.Worker, Pool: poolOf(ses)}
	for _, other := range ses.Tasks {
		if len(h.Peers) == maxHandlerPeers {
			break
		}
		if other != task && other != format.StepsTask {
			h.Peers = append(h.Peers, other)
		}
	}
	return h
}

// poolOf returns a hash of the attributes that the workers of a pool share across releases.
func poolOf(ses *Session) uint64 {
	var b []byte
	for _, l := range ses.Labels {
		if l.Key != VersionLabel {
			b = msgp.AppendString(msgp.AppendString(b, l.Key), l.Value)
		}
	}
	for _, r := range ses.Resources {
		b = msgp.AppendString(b, r.Name)
	}
	return xxhash.Sum64(b)
}

// hasHandler reports whether a process that is not known to be gone handles task.
func (t *sessionTable) hasHandler(task string) bool {
	for _, ses := range t.byID { // order does not matter
		if ses.mayExecute() && slices.Contains(ses.Tasks, task) {
			return true
		}
	}
	return false
}

func (ses *Session) mayExecute() bool { return !ses.Ended && !ses.Lost && !ses.Stops }

// succeeds reports whether ses has taken the place of the last process that had the version v.
func (t *sessionTable) succeeds(ses *Session, v *TaskVersion) bool {
	last := v.Last
	switch {
	case !last.Remote: // nodes are not scaled to zero
		return !ses.Worker
	case !ses.Worker:
		return false
	case ses.Node == last.Node:
		return true
	case ses.App != v.App || ses.Gen <= v.Gen || poolOf(ses) != last.Pool:
		return false
	case len(last.Peers) > 0:
		return slices.ContainsFunc(last.Peers, func(task string) bool { return slices.Contains(ses.Tasks, task) })
	}

	// Its only task was renamed if a later release has only new ones.
	return len(ses.Tasks) > 0 && !slices.ContainsFunc(ses.Tasks, func(task string) bool {
		first := t.defaults.first[task]
		return first == nil || first.Gen <= v.Gen
	})
}

// lacksHandler reports whether no session has a version of task.
func (t *sessionTable) lacksHandler(task string) bool {
	all := t.defaults.byTask[task]
	return len(all) == 1 && all[0].Unused
}

// A DroppedTask has schedules, but the release that is running has no handler for it.
type DroppedTask struct {
	Task      string
	Schedules int
}

// DroppedTasks yields, in no order, the tasks that have schedules but have had no handler
// since the elapsed time since, while a successor of their last process was running. Its
// cost does not depend on the number of schedules.
func (s *State) DroppedTasks(since int64) iter.Seq[DroppedTask] {
	return func(yield func(DroppedTask) bool) {
		for task, set := range s.scheduleTable.index.byTask {
			if s.TaskDropped(task, since) && s.mayTick(set) && !yield(DroppedTask{task, set.Len()}) {
				return
			}
		}
	}
}

// TaskDropped is the test of [State.DroppedTasks] for one task, which need not have schedules.
func (s *State) TaskDropped(task string, since int64) bool {
	if !s.unhandledSince(task, since) {
		return false
	}
	v := &s.taskDefaultsTable.byTask[task][0]
	if v.Last == nil {
		return false
	}
	for _, ses := range s.sessionTable.byID {
		if ses.mayExecute() && ses.Opened <= since && s.succeeds(&ses.Session, v) {
			return true
		}
	}
	return false
}

// unhandledSince reports whether no process has had task after the elapsed time since.
func (s *State) unhandledSince(task string, since int64) bool {
	return s.lacksHandler(task) && s.taskDefaultsTable.byTask[task][0].Since <= since &&
		!s.hasHandler(task) // a worker need not register defaults
}

// mayTick reports whether one of the schedules is neither paused nor finished. It examines
// a bounded number, and assumes that one of the others is.
func (t *scheduleTable) mayTick(set *schedtable.Set) bool {
	const maxExamined = 256
	examined := 0
	for ref := range t.slots.Union("", set) {
		if examined == maxExamined {
			return true
		}
		examined++
		if t.slots.Flags(ref)&schedtable.Paused != 0 {
			continue
		}
		if sc := t.at(ref); sc.Next != 0 || len(sc.Live)+len(sc.Waiting) > 0 || sc.Trigger.Kind == TriggerAfterAll {
			return true
		}
	}
	return false
}
