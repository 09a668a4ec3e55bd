// Package prereq decides what happens to a test that needs something besides Go.
//
// Such a test is skipped by default, so that "go test ./..." passes on a new machine.
// With ESCAPEMENT_REQUIRE_PROGRAMS=1, as in CI, it fails instead, so that a missing
// program cannot silently disable it.
package prereq

import (
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
)

const (
	requireVar     = "ESCAPEMENT_REQUIRE_PROGRAMS"
	unsupportedVar = "ESCAPEMENT_UNSUPPORTED"
)

// TestingT is the subset of [testing.TB] that this package uses.
type TestingT interface {
	Helper()
	Fatalf(format string, args ...any)
	Skipf(format string, args ...any)
}

// Required reports whether a missing program is a failure.
func Required() bool { return os.Getenv(requireVar) == "1" }

// Program returns the path of a program on the PATH, or calls [Missing].
func Program(t TestingT, name string) string {
	t.Helper()
	path, err := exec.LookPath(name)
	if err != nil {
		Missing(t, "%v", err)
	}
	return path
}

// Unix skips a test on Windows, for the given reason.
func Unix(t TestingT, reason string) {
	t.Helper()
	if runtime.GOOS == "windows" {
		t.Skipf("needs Unix: %s", reason)
	}
}

// Missing ends a test that lacks something that can be installed.
func Missing(t TestingT, format string, args ...any) {
	t.Helper()
	end := t.Skipf
	if Required() {
		end = t.Fatalf
	}
	end("missing prerequisite: %s", fmt.Sprintf(format, args...))
}

// CannotRun ends a test whose program is installed but does not work on this machine,
// such as a container engine without privileges. It acts like [Missing], unless the
// program is in the space-separated list ESCAPEMENT_UNSUPPORTED, which always skips.
func CannotRun(t TestingT, program, format string, args ...any) {
	t.Helper()
	end := t.Skipf
	if Required() && !slices.Contains(strings.Fields(os.Getenv(unsupportedVar)), program) {
		end = t.Fatalf
	}
	end("%s cannot run here (see %s): %s", program, unsupportedVar, fmt.Sprintf(format, args...))
}

// Fixtures requires the package's directory testdata. Large ones are left out of the module that
// users download, whose tests an application's "go test all" runs.
func Fixtures(t TestingT) {
	t.Helper()
	if _, err := os.Stat("testdata"); err != nil {
		Missing(t, "the fixtures are only in a checkout: %v", err)
	}
}
