package store

import "slices"

// EventKind identifies the type of an [Event].
type EventKind uint8

// The kinds of events. They are stored and never renumbered.
const (
	_                  EventKind = iota
	EventEnqueued                // Run was added
	EventLeased                  // Run was granted to Run.Session under Run.Fence
	EventRescheduled             // Run is pending again; Session and Fence identify the ended lease
	EventFinished                // Run finished; Session and Fence identify its lease, if any
	EventCheckpointed            // Run has a new checkpoint
	EventScheduleSet             // Schedule was created, changed, paused, resumed or rearmed
	EventScheduleGone            // Schedule was deleted
	EventTick                    // Tick was decided
	EventQueueSet                // Queue was configured
	EventSessionOpened           // Session is new, or a [SessionUpdate] changed it
	EventSessionEnded            // Session was deleted
	EventPruned                  // history was dropped
	EventClusterSet              // cluster metadata or membership changed
	EventCalendarSet             // Calendar is new, changed or deleted
	EventYielded                 // Run released its concurrency permit
	EventResuming                // Run is waiting to reacquire its permit
	EventResumed                 // Run reacquired its permit
	EventSteps                   // Run's workflow state changed, or it was resolved, acquitted or changed after it finished, or is about to move
	EventRunPaused               // Run and its steps were paused
	EventRunResumed              // Run and its steps were resumed
	EventChanged                 // Change was written into the audit log
	EventTenantSet               // the tenant in Queue was configured
)

// An Event describes a change made by a command. Its pointer fields, such as Run and
// Schedule, point to values that the [State] also uses. Do not modify those values.
type Event struct {
	Kind     EventKind
	Outcome  Outcome // EventRescheduled, EventFinished: how the attempt ended, if one did
	Run      *Run
	Previous *Run // EventRescheduled by a change of options or a debounced call: the replaced record
	Schedule *Schedule
	Tick     *Tick
	Queue    *Queue
	Calendar *Calendar
	Change   *Change
	Session  uint64
	Fence    uint64
}

var eventNames = [...]string{
	"", "enqueued", "leased", "rescheduled", "finished", "checkpointed", "schedule_set", "schedule_gone",
	"tick", "queue_set", "session_opened", "session_ended", "pruned", "cluster_set", "calendar_set",
	"yielded", "resuming", "resumed", "steps", "run_paused", "run_resumed", "changed", "tenant_set",
}

// EventKinds returns the names of all event kinds.
func EventKinds() []string { return slices.Clone(eventNames[1:]) }

// String returns the kind's name.
func (k EventKind) String() string { return enumName(eventNames[:], k) }
