package message

// Status messages for a run that is debounced, rescheduled, unique or at-most-once.
const (
	Debouncing      = "run is debounced: waiting for a pause in enqueue calls with key %q (calls so far: %d)"
	DebounceCapped  = "each call postpones it to %v after that call, but to no more than %v after the first"
	DebounceEndless = "each call postpones it to %v after that call, without a maximum"
	DebounceMovable = "another call may postpone it"
	DebouncedBehind = "waiting for run %v with the same debounce key to finish"
	Rescheduled     = "run was rescheduled (requested at %v) and is not due yet"
	HoldsTenantKey  = "run holds unique key %q within its tenant"
	RunsAtMostOnce  = "run will not be repeated if it is interrupted"
)

// Run errors, rejection reasons and audit log actions. Package store produces these
// strings; they are repeated here so that they can be translated.
const (
	Superseded        = "superseded by run %v"
	RunOutcomeUnknown = "outcome unknown: the at-most-once run was interrupted; check its side effects before retrying it"
	AuditReschedule   = "reschedule"
	RescheduleLeased  = "the run is running or assigned to a worker"
	RescheduleBlocked = "the run is blocked by other steps or by its schedule"
	RescheduleTooLate = "the run would expire or time out before the new due time"
	RescheduleQueue   = "a debounced run or started workflow cannot change its queue"
	DebounceKeyInUse  = "another run with its debounce key is unfinished"
)
