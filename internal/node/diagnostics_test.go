package node_test

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/invariant"
	"github.com/escapement-go/scheduler/internal/node"
)

func TestHealth_ReportsDispatcherRebuildForOneDay(t *testing.T) {
	defer invariant.SetMode(invariant.SetMode(invariant.Repair))
	inBubble(t, func(t *testing.T) {
		n, _ := newNode(t, func(*node.Config) {})
		if err := n.Start(t.Context()); err != nil {
			t.Fatal(err)
		}
		defer n.Shutdown(t.Context())
		reported := func() bool {
			h := n.Health()
			if !h.OK {
				t.Errorf("Health = %+v, want OK", h)
			}
			return slices.ContainsFunc(h.Problems, func(p health.Problem) bool { return p.Is(health.DispatcherRebuilt) })
		}

		n.PanicInDispatcher()
		if synctest.Wait(); !reported() {
			t.Errorf("problems = %+v, want the rebuild", n.Health().Problems)
		}
		if time.Sleep(25 * time.Hour); reported() {
			t.Errorf("a day later, problems = %+v", n.Health().Problems)
		}
	})
}
