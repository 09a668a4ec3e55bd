package remote

import (
	"log/slog"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// The session can change during delivery. A new session's results spooled only
// under the old one would be rejected after a crash.
func TestSpool_RewritesOnSessionChange(t *testing.T) {
	s := &runResultSpool{dir: t.TempDir(), log: slog.New(slog.DiscardHandler)}
	old := store.Report{Run: store.NewRunID(time.Now(), [10]byte{1}), Fence: 1, Outcome: store.OutcomeSucceeded}
	recent := store.Report{Run: store.NewRunID(time.Now(), [10]byte{2}), Fence: 2, Outcome: store.OutcomeSucceeded}
	s.save(1, []store.Report{old, recent})
	s.save(2, []store.Report{old, recent})

	found := false
	for left := range (&runResultSpool{dir: s.dir, log: s.log}).recovered() {
		for _, r := range left.Reports {
			found = found || left.Session == 2 && r.Run == recent.Run
		}
	}
	if !found {
		t.Error("no result spooled under the new session")
	}
	s.acknowledge(2)
	for left := range s.recovered() {
		t.Errorf("after the acknowledgment: got %d results of session %d, want none", len(left.Reports), left.Session)
	}
}

func TestSpool_KeepsResultsBehindAnAcknowledgedBatch(t *testing.T) {
	s := &runResultSpool{dir: t.TempDir(), log: slog.New(slog.DiscardHandler)}
	reports := []store.Report{{Fence: 1}, {Fence: 2}, {Fence: 3}}
	s.save(1, reports[:1])
	s.save(1, reports)
	for i, want := range []int{2, 2, 0} {
		s.acknowledge(1)
		got := 0
		for left := range (&runResultSpool{dir: s.dir, log: s.log}).recovered() {
			got += len(left.Reports)
		}
		if got != want {
			t.Errorf("after %d acknowledgments: %d results on disk, want %d", i+1, got, want)
		}
	}
}
