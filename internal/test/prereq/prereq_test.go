package prereq_test

import (
	"testing"

	"github.com/escapement-go/scheduler/internal/test/prereq"
)

// An outcome records how a test was ended.
type outcome string

func (*outcome) Helper()                 {}
func (o *outcome) Fatalf(string, ...any) { *o = "failed" }
func (o *outcome) Skipf(string, ...any)  { *o = "skipped" }

func TestPrerequisites_FailOnlyIfRequired(t *testing.T) {
	t.Setenv("ESCAPEMENT_UNSUPPORTED", "no-such-program podman")
	for name, c := range map[string]struct {
		call               func(prereq.TestingT)
		optional, required outcome
	}{
		"installed":   {func(t prereq.TestingT) { prereq.Program(t, "go") }, "", ""},
		"missing":     {func(t prereq.TestingT) { prereq.Program(t, "no-such-program") }, "skipped", "failed"},
		"broken":      {func(t prereq.TestingT) { prereq.CannotRun(t, "dockerd", "exited") }, "skipped", "failed"},
		"unsupported": {func(t prereq.TestingT) { prereq.CannotRun(t, "podman", "exited") }, "skipped", "skipped"},
	} {
		for setting, want := range map[string]outcome{"": c.optional, "1": c.required} {
			t.Setenv("ESCAPEMENT_REQUIRE_PROGRAMS", setting)
			var got outcome
			if c.call(&got); got != want {
				t.Errorf("%s, with ESCAPEMENT_REQUIRE_PROGRAMS=%s: got %q, want %q", name, setting, got, want)
			}
		}
	}
}
