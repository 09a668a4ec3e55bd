// Package thorough scales randomized tests by the ESCAPEMENT_THOROUGH variable:
//
//	(unset)  skip slow tests, few rounds
//	once     all tests, few rounds (used with the race detector)
//	1        all tests, all rounds (used in CI)
//	whole    exhaustive cases; takes hours
package thorough

import "os"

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

// All reports whether randomized tests should run their full number of rounds.
func All() bool { return os.Getenv(where) == "1" || Whole() }

// Whole reports whether tests should be exhaustive (ESCAPEMENT_THOROUGH=whole).
func Whole() bool { return os.Getenv(where) == "whole" }

// Short reports whether slow tests should be skipped.
func Short() bool { return os.Getenv(where) == "" }

// Only skips the test unless ESCAPEMENT_THOROUGH is set.
func Only(t TestingT) {
	t.Helper()
	if Short() {
		t.Skipf("slow test; set ESCAPEMENT_THOROUGH=1 to run it")
	}
}
