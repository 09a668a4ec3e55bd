// Package thorough divides the tests into two tiers.
//
// A test that needs more than about 100 ms of CPU, or half a second of real
// time, is named TestLongSubject_Behavior. The ESCAPEMENT_THOROUGH variable selects
// these tests, and scales the randomized ones:
//
//	(unset)  few rounds; long tests run only if -run selects them
//	1        all tests, all rounds
//	whole    exhaustive cases; takes hours
//
// A package with long tests must use testmain.Run, which skips them.
package thorough

import "os"

// LongPrefix starts the name of every long test.
const LongPrefix = "TestLong"

const where = "ESCAPEMENT_THOROUGH"

// TestingT is the subset of [testing.TB] that this package uses.
type TestingT interface {
	Helper()
	Logf(format string, args ...any)
	Skipf(format string, args ...any)
}

// Rounds returns many if thorough tests are enabled, and few otherwise.
func Rounds(t TestingT, few, many int) int {
	t.Helper()
	if All() {
		return many
	}
	t.Logf("%d of %d rounds; ESCAPEMENT_THOROUGH=1 runs all", few, many)
	return few
}

// All reports whether all tests should run, with their full number of rounds.
func All() bool { return os.Getenv(where) == "1" || Whole() }

// Only skips the test unless [All] is true. It is for long tests that CI has no time for,
// because they compile the product again or start a large server.
func Only(t TestingT) {
	t.Helper()
	if !All() {
		t.Skipf("run make thorough, or set ESCAPEMENT_THOROUGH=1")
	}
}

// Whole reports whether tests should be exhaustive (ESCAPEMENT_THOROUGH=whole).
func Whole() bool { return os.Getenv(where) == "whole" }
