package workflows_test

import "testing"

// The programs tests check the five workflow rules. They generate workflow
// programs, run them under crashes, cancels, timeouts and retries, and compare
// their external effects with those of a reference interpreter.
//
//	go test ./internal/test/apitest/workflows -run MatchInterpreter -programs 100000
//
// The build tag "legacy" restricts them to the API of commit d5bda56b. In a
// checkout of that commit, with the files programs_*.go copied to a directory,
// "go test -tags legacy" fails for each of the five rules.

// rules maps each rule to the features that exercise it and no other.
var rules = map[string]features{
	"0 control":             0,
	"1 stable outcomes":     failures,
	"2 one wait per signal": signals,
	"3 steps exist":         probes,
	"4 cleanup after work":  cleanups | interrupts,
	"5 retry budget":        flakiness,
}

func TestPrograms_ObeyEachRule(t *testing.T) {
	for name, f := range rules {
		t.Run(name, func(t *testing.T) {
			b := newBatch(0, f)
			b.runLocally(t)
			wantNoViolations(t, b)
		})
	}
}

func wantNoViolations(t *testing.T, b *batch) {
	t.Helper()
	if found := b.violations(); len(found) > 0 {
		t.Errorf("%d of %d programs differ from the interpreter, such as %s", len(found), batchSize, found[0])
	}
}
