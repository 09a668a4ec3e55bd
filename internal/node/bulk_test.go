package node_test

import (
	"context"
	"sync/atomic"
	"testing"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/node"
)

// A few retries of runs with many unread signals fill the queue of the Raft log.
func TestChangeMany_RepeatsChangesRejectedAsOverload(t *testing.T) {
	var calls [3]atomic.Int32
	list := func(yield func(int, error) bool) {
		for i := 0; i < len(calls) && yield(i, nil); i++ {
		}
	}
	done, err := node.ChangeMany(t.Context(), list, func(_ context.Context, i int) error {
		if calls[i].Add(1) == 1 && i > 0 {
			return cluster.ErrOverloaded
		}
		return nil
	})
	if done != len(calls) || err != nil {
		t.Errorf("ChangeMany = %d, %v, want %d, nil", done, err, len(calls))
	}
}
