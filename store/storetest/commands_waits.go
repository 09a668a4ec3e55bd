package storetest

import "github.com/escapement-go/scheduler/store"

func (g *Generator) waitUpdate(s *store.State, a *store.AddSteps) *store.WaitUpdate {
	number := func() uint32 { return g.rng.Uint32N(a.Before + 1) }
	u := &store.WaitUpdate{Inline: g.oneIn(3)}
	if r := s.LiveRun(a.Run); r != nil && len(r.Waits().Held) > 0 {
		u.Verdict = &store.SignalVerdict{Number: r.Waits().Held[0].Number, Rejected: g.oneIn(2)}
	}
	if g.oneIn(2) {
		u.Handled, u.Causes = []uint32{number()}, stepsOf(s, a.Run)
	}
	if g.oneIn(3) {
		u.Next = &store.Continuation{Run: g.newID(s.Meta().Wall), Fence: a.Fence, Input: []byte{}}
	}
	if g.oneIn(3) {
		signal := &store.Signal{Name: tasks[g.rng.IntN(len(tasks)-1)], Value: []byte("1")}
		u.Withdraw = append(u.Withdraw, store.Withdrawal{Number: number(), Signal: signal, Rejected: g.oneIn(2)})
	}
	for r := range s.LiveSteps(a.Run) {
		if r.IsSignalWait() && g.oneIn(2) {
			u.Withdraw = append(u.Withdraw, store.Withdrawal{Step: r.ID, Number: r.Step.Number})
		} else if r.IsSignalWait() {
			u.Guard = &store.WaitGuard{Step: r.ID, Guard: store.GuardHandler + store.SignalGuard(r.Step.Number%2)}
		}
	}
	return u
}
