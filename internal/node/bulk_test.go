package node_test

import (
	"context"
	"sync/atomic"
	"testing"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/node"
)

// A few retries of runs with many unread signals fill the queue of the Raft log.
func TestChangeBatch_RepeatsChangesRejectedAsOverload(t *testing.T) {
	var calls [3]atomic.Int32
	done, err := node.ChangeBatch(t.Context(), []int{0, 1, 2}, func(_ context.Context, i int) error {
		if calls[i].Add(1) == 1 && i > 0 {
			return cluster.ErrOverloaded
		}
		return nil
	})
	if done != len(calls) || err != nil {
		t.Errorf("ChangeBatch = %d, %v, want %d, nil", done, err, len(calls))
	}
}
