package message

// Warnings about a request that succeeded, but probably has a mistake.
const (
	QueueIsNew         = "queue %q did not exist and was created"
	QueueIsNewNear     = "queue %q did not exist and was created, but there is a queue %q"
	SignalNotAwaited   = "the run is not waiting for signal %q, which stays unread until it does"
	SignalNotAwaitedBy = "the run is waiting for %s, so signal %q stays unread"
	InputRejected      = "the handler of task %q cannot decode the input: %s"
	InputParamsInvalid = "the command of task %q rejects the input: %s"
	InputCodecFailed   = "the input of task %q is encoded, and this program's codec is missing or fails"
	InputFieldsDropped = "the handler of task %q ignores input fields that the last release read: %s"
	InputFieldsUnknown = "the strict handler of task %q rejects these input fields: %s"
	InputFieldsIgnored = "the handler of task %q ignores these input fields: %s"
	CalendarsRemoved   = "the new trigger does not support %q, so its calendars were removed: to restore them, roll back to version %d"

	ScheduleChangedTenant = "schedule %q moved from tenant %q to tenant %q"
	ScheduleTaskVaries    = "the processes of task %q differ in %s, and the schedule took the value of one of them: to choose it, set the option"
	ScheduleKeptTenant    = "the schedule exists outside the handler's tenant %q, and stays there: to move it, name the tenant"
	ScheduleTimePassed    = "%s had already passed when it was set, so it does not run"
	ScheduleTimesPassed   = "%d times up to %s had already passed when they were set, so they do not run"
	ScheduleTickRepeated  = "the schedule had a tick at %s, and this edit adds another at %s: once_per prevents that"
	ScheduleTickDropped   = "this edit moves the tick of %s into the past, so none runs until %s: once_per prevents that"
)

// Errors for a request that would create a schedule without a trigger.
const (
	NoSuchSchedule     = "schedule %q does not exist: to create it, set cron, every, after, after_all, times or custom"
	NoSuchScheduleNear = "schedule %q does not exist, but there is a schedule %q"
)
