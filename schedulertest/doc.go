// Package schedulertest tests schedules, handlers and workflows in virtual time.
// The clock advances only when the scheduler is idle, so days pass in milliseconds
// and results do not depend on machine speed. Start with [Run], and add [RealIO] if
// the test uses a database or HTTP.
//
// To unit-test code that only enqueues, use [NewClient].
package schedulertest
