package node_test

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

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
			return slices.ContainsFunc(h.Reasons, func(r string) bool { return strings.Contains(r, "dispatcher was rebuilt") })
		}

		n.PanicInDispatcher()
		if synctest.Wait(); !reported() {
			t.Errorf("reasons = %q, want the rebuild", n.Health().Reasons)
		}
		if time.Sleep(25 * time.Hour); reported() {
			t.Errorf("a day later, reasons = %q", n.Health().Reasons)
		}
	})
}
