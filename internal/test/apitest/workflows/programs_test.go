// Package programs_test checks the five workflow rules. It generates workflow
// programs, runs them under crashes, cancels, timeouts and retries, and compares
// their external effects with those of a reference interpreter.
//
//	go test ./internal/test/apitest/programs -run MatchInterpreter -programs 100000
//
// The build tag "legacy" restricts the package to the API of commit d5bda56b.
// In a checkout of that commit, with this directory copied in except for
// main_test.go, "go test -tags legacy" fails for each of the five rules.
package programs_test

import "testing"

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
