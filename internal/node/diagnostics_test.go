package node_test

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/invariant"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/store"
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

func TestHealth_ReportsStalledQueues(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		n, _ := newNode(t, func(*node.Config) {})
		if err := n.Start(t.Context()); err != nil {
			t.Fatal(err)
		}
		defer n.Shutdown(t.Context())
		synctest.Wait()

		run := store.RunID{15: 1}
		var stalled []dispatch.StalledQueue
		for i := range 12 {
			stalled = append(stalled, dispatch.StalledQueue{Queue: fmt.Sprintf("q%02d", 11-i), Run: run, For: 90*time.Second + time.Millisecond})
		}
		n.StallQueues(stalled...)

		h := n.Health()
		if !h.OK || len(h.Problems) != 11 {
			t.Fatalf("Health = %+v, want OK with ten stalled queues and a count", h)
		}
		want := `queue "q00" is stalled: it has had free capacity for 1m30s but has not started due run ` + run.String()
		if p := h.Problems[0]; p.Kind != "queue_stalled" || p.Subject != "q00" || p.Severity != health.Warning || p.Reason != want {
			t.Errorf("got %+v, want a queue_stalled warning about q00: %s", p, want)
		}
		if p := h.Problems[10]; p.Kind != "omitted" || p.Subject != "queue_stalled" || p.Reason != "additional stalled queues: 2" {
			t.Errorf("got %+v, want the count of two more", p)
		}
	})
}
