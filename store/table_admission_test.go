package store_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/escapement-go/scheduler/internal/test/thorough"
	"github.com/escapement-go/scheduler/store"
)

// The admission table is not part of the digest, so compare the one that was
// maintained through random commands with one that was rebuilt from stored runs.
func TestLongAdmission_SurvivesRestart(t *testing.T) {
	blocked := 0
	describe := func(s *store.State) (lines []string) {
		for r := range s.NewestRuns() {
			line := fmt.Sprint(r.ID, s.Admission(r.Spec.Queue), s.KeyActive(r.KeyID()), s.OrderedRuns(r.KeyID()), s.KeyBreaker(r.KeyID()))
			if s.AwaitsTurn(r) {
				line += fmt.Sprint(s.OrderedBehind(r))
				blocked++
			}
			lines = append(lines, line)
		}
		return lines
	}

	for seed := range uint64(thorough.Rounds(t, 2, 12)) {
		log, node := entries(t, seed, 1000), newReplica(1)
		for i, data := range log {
			if node.apply(t, uint64(i+1), data); i%50 != 0 {
				continue
			}
			want := describe(node.s)
			node.restart(t, log[:i+1])
			if got := describe(node.s); !slices.Equal(got, want) {
				t.Fatalf("seed %d, index %d: got %q after the restart, want %q", seed, i+1, got, want)
			}
		}
	}
	if blocked == 0 {
		t.Error("no run was ever blocked by an ordered queue")
	}
}
