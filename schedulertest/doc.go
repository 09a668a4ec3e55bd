// Package schedulertest tests schedules, handlers and workflows in virtual time.
// The clock advances only when all goroutines are blocked, so days pass in
// milliseconds and results do not depend on machine speed.
//
// To unit-test code that only enqueues, use [NewClient].
package schedulertest
