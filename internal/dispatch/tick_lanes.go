package dispatch

import (
	"iter"
	"time"

	"github.com/escapement-go/scheduler/internal/storebridge/storeops"
	"github.com/escapement-go/scheduler/store"
)

// A lane is a class of schedules whose ticks never wait behind another class. In a log
// entry, every lane has its own allowance of ticks, except that bulkLane gets the remainder.
type lane uint8

const (
	declaredUrgentLane lane = iota // declared in code or a file, with high or critical priority
	criticalLane
	highLane
	declaredLane
	bulkLane // set at run time, with normal or low priority
	numLanes
)

// tickLanes holds the tick timers of all schedules. The zero value is empty.
type tickLanes struct {
	queues [numLanes][2]laneQueue // by lane and store.Clock

	// A lane is chosen when the timer is set, so it depends on the priority that the
	// tasks of following schedules had then.
	followed  map[string]store.Priority
	nextCheck int64 // of followed, elapsed ns
}

// A laneQueue holds the timers of one lane on one clock.
type laneQueue struct {
	tickQueue
	lane  lane
	clock store.Clock

	streak int // timers popped since none was left due
}

// priorityCheckInterval limits how often tasks' priorities are compared. Their defaults can
// change without a command, when an older version's time is up.
const priorityCheckInterval = int64(time.Second)

// laneOf returns the lane of an existing schedule.
func (l *tickLanes) laneOf(st *store.State, number uint64) lane {
	u := storeops.Table.ScheduleUrgency(st, number)
	if _, known := l.followed[u.Follows]; !known && u.Follows != "" {
		if l.followed == nil {
			l.followed = make(map[string]store.Priority)
		}
		l.followed[u.Follows] = taskUrgency(st, u.Follows)
	}

	switch priority := store.Priority(u.Priority); {
	case u.Declared && priority >= store.High:
		return declaredUrgentLane
	case u.Declared:
		return declaredLane
	case priority == store.Critical:
		return criticalLane
	case priority == store.High:
		return highLane
	}
	return bulkLane
}

// taskUrgency returns a task's default priority, where low counts as normal.
func taskUrgency(st *store.State, task string) store.Priority {
	if d := st.TaskDefaults(task, 0); d != nil && d.Spec != nil {
		return max(d.Spec.Priority, store.Normal)
	}
	return store.Normal
}

// outdated reports whether timers may be in the wrong lane, because a task's priority changed.
func (l *tickLanes) outdated(st *store.State, elapsed int64) bool {
	if elapsed < l.nextCheck {
		return false
	}
	l.nextCheck = elapsed + priorityCheckInterval
	for task, was := range l.followed {
		if taskUrgency(st, task) != was {
			return true
		}
	}
	return false
}

// checkSoon makes the next call of outdated compare the priorities.
func (l *tickLanes) checkSoon() { l.nextCheck = 0 }

func (l *tickLanes) set(in lane, t store.Armed) {
	q := &l.queues[in][t.Clock]
	q.lane, q.clock = in, t.Clock
	q.set(t.Tick, t.Number)
}

// all yields the queues that have a timer, in the order in which they are served.
func (l *tickLanes) all() iter.Seq[*laneQueue] {
	return func(yield func(*laneQueue) bool) {
		for i := range l.queues {
			for j := range l.queues[i] {
				if q := &l.queues[i][j]; q.n > 0 && !yield(q) {
					return
				}
			}
		}
	}
}

// hasMissedDeclared reports whether the timer of a declared schedule is over missedAfter late.
func (l *tickLanes) hasMissedDeclared(now clockReading) bool {
	for q := range l.all() {
		declared := q.lane == declaredUrgentLane || q.lane == declaredLane
		if declared && q.hasDue(now.on(q.clock)-missedAfter-1) {
			return true
		}
	}
	return false
}

func (l *tickLanes) clearClock(c store.Clock) {
	for i := range l.queues {
		l.queues[i][c] = laneQueue{}
	}
}
