package message

import "strings"

// Rejection converts stored, the Result.Text of a command that State.Apply rejected,
// to the message shown to users. Text with no entry in rejectionForms is unchanged.
func Rejection(stored string) string {
	for _, form := range rejectionForms {
		values, ok := match(form.stored, stored)
		if !ok {
			continue
		}
		parts := strings.Split(form.display, "%s")
		for i, v := range values {
			parts[i] += v
		}
		return strings.Join(parts, "")
	}
	return stored
}

// rejectionForms maps the error texts that State.Apply returns to the wording shown to
// callers. The stored texts must never change. Neither form is localized.
var rejectionForms = []struct{ stored, display string }{
	// Quotas.
	{"%s has %s runs waiting, and may have %s", TickQuotaFull},
	{"%s has %s runs waiting, and takes those of class Low only up to %s", "%s has %s pending runs, the limit for Low priority is %s"},
	{"%s has asked for more than %s runs and schedules in %s", "%s exceeded its rate limit of %s runs and schedules per %s"},
	{"%s has %s schedules, as many as it may", "%s has reached its limit of %s schedules"},
	{"a call for %s runs, and %s may have %s waiting: split it", "batch has %s runs, but %s allows only %s pending: split it"},
	{
		"a call for %s runs, and %s takes those of class Low only up to %s waiting: split it",
		"batch has %s runs, but %s allows only %s pending at Low priority: split it",
	},
	{"tenant %s is not configured, or is like another one itself", "Tenant.Like refers to tenant %s, which is not configured or itself inherits from another tenant"},
	{"a record needs a space and a key", "a record requires a namespace and a key"},
	{"the space of a record has a control character", "the record's namespace contains a control character"},
	{"records take too much room", "total size of records exceeds the limit"},

	// Runs and workflows.
	{"no such spec", "command refers to run options that it does not contain"},
	{"no such clock", "the due time has an unknown clock type"},
	{"its cleanup is being retried", "the run's cleanup steps are being retried"},
	{"its run was retried and will clean up again", "the step's workflow was retried and will run its cleanup steps again"},
	{"run has moved on", "run was modified concurrently"},
	{"it is a step: retry its run, or ask for a new one if that has succeeded", "run is a step: retry its workflow, or enqueue a new one if it succeeded"},
	{"steps of it were undone, so it cannot go on: RunAgain begins a new run like it", "the run's steps were compensated: start a new run with \"escapement runs again\" (in Go, RunAgain)"},
	{
		"the history of its steps is gone, so they would all run again: RunAgain begins a new run like it",
		"the run's step history is no longer retained, so every step would repeat: start a new run with \"escapement runs again\" (in Go, RunAgain)",
	},
	{"it has ended already, and its steps clean up", "run already finished and is running its cleanup steps"},
	{"it was answered before", "the waiting step already received a signal"},
	{"%s signals wait to be read", "run has reached its limit of %s unread signals"},
	{"the signals that wait to be read would take more than %s", "unread signals would exceed %s"},
	{
		"%s of its steps need others that have not ended: wait for some of them before you ask for more",
		"%s steps are blocked on dependencies: wait for some before declaring more",
	},
	{"a step needs at most %s others", "a step can depend on at most %s others"},
	{"it needs a step that runs at the end", "step cannot depend on an Undo or Finally step"},
	{"it waits for signal %s", "the step is waiting for signal %s"},
	{"the run has fewer steps", "command refers to steps that the run does not have"},
	{"the ID of a step has the time of its run", "a step's ID must have the same timestamp as its run's ID"},
	{"no step: %s", "step has an invalid ID, name or options: %s"},
	{"more needs are met than it has", "step's count of finished dependencies exceeds its total"},
	{"a need is said to be met, and has not ended", "a dependency is marked as finished, but is still active"},

	// Schedules and calendars.
	{"a version on trial changes what runs, not when", "a canary can change only the task, input and run options"},
	{"no version is on trial", "schedule has no active canary"},
	{"the schedule is of another version", "schedule version does not match"},
	{"%s starts of its schedule wait for their turn already", "the run's schedule already has %s queued starts"},
	{"%s spans of ticks wait for their turn already", "schedule already has %s queued tick ranges"},
	{"the schedule has no tick to keep", "schedule was deleted concurrently"},
	{"the schedule does not keep its tick", "schedule was modified concurrently"},
	{"the schedules that it ticks after are not in order", "AfterAll schedules must be sorted and unique"},
	{"only a trigger of that kind ticks after other schedules", "only an AfterAll trigger can depend on other schedules"},
	{"a calendar names another one", "a calendar must not contain a named calendar"},
	{"schedule %s excludes it", "calendar is in use by schedule %s"},
}
