package store_test

import (
	"slices"
	"testing"

	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/storetest"
)

// The dispatcher queues a run only for the event that has its newest record.
func TestAcquit_PublishesRunThatIsNoSuspect(t *testing.T) {
	s, g := store.NewState(), storetest.NewGenerator(1)
	for index := uint64(1); index <= 500; index++ {
		b := g.Next(s)
		var lost store.RunID
		for r := range s.NewestRuns() {
			if r.State == store.Running && s.AtLevel(store.FormatLevel) {
				lost = r.ID
				end := &store.EndLease{Run: r.ID, Fence: r.Fence, Suspicion: new(store.Suspicion), Quarantine: &store.Quarantine{Losses: 1, Process: 7}}
				b.Commands = []store.Command{
					{Kind: store.KindEndLease, EndLease: end},
					{Kind: store.KindAcquit, Acquit: &store.Acquit{Process: 7, Runs: []store.RunID{r.ID}}},
				}
			}
		}
		_, events := s.Apply(index, 1, b)
		g.Observe(index, events)

		quarantined := func(e store.Event) bool { return e.Run != nil && e.Run.Quarantine().Process == 7 }
		if r := s.LiveRun(lost); r != nil && slices.ContainsFunc(events, quarantined) {
			if !slices.ContainsFunc(events, func(e store.Event) bool { return e.Run == r }) {
				t.Errorf("no event has the acquitted record of run %v", lost)
			}
			return
		}
	}
	t.Error("no run was lost")
}
