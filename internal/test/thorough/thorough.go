// Package thorough says how long tests look that could look for ever: those that play random calls, spoil bytes or cut
// the power. Who runs go test ./... waits for them; CI has more time.
//
// The environment variable ESCAPEMENT_THOROUGH says where a test runs. In CI it is "1", and under the race detector, which takes
// long, "once": all tests, with few rounds. "whole" is for who has hours: tests do not choose among their cases then.
package thorough

import "os"

const where = "ESCAPEMENT_THOROUGH"

// A Test is a [testing.TB].
type Test interface {
	Helper()
	Logf(format string, args ...any)
	Skipf(format string, args ...any)
}

// Rounds returns few, or many in CI.
func Rounds(t Test, few, many int) int {
	t.Helper()
	if All() {
		return many
	}
	t.Logf("%d of %d rounds; ESCAPEMENT_THOROUGH=1 plays all", few, many)
	return few
}

// All reports whether tests play all their rounds.
func All() bool { return os.Getenv(where) == "1" || Whole() }

// Whole reports whether tests play all their cases, though it takes hours.
func Whole() bool { return os.Getenv(where) == "whole" }

// Short reports whether somebody waits for go test: it is not CI.
func Short() bool { return os.Getenv(where) == "" }

// Only leaves a test to CI: it takes long, and others find most of what it finds.
func Only(t Test) {
	t.Helper()
	if Short() {
		t.Skipf("CI has it; ESCAPEMENT_THOROUGH=1 runs it here")
	}
}
