package reconcile

import (
	"context"
	"time"

	"github.com/escapement-go/scheduler/internal/clock"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/store"
)

// StopTicks commits a command that pauses or deletes a schedule. Ticks are dispatched
// slightly early, so one may already be in flight. StopTicks then sleeps until that
// tick is due, so that the schedule never fires after StopTicks returns.
func (r *Reconciler) StopTicks(ctx context.Context, c store.Command) error {
	res, err := r.node.Replica.Propose(ctx, c)
	if err != nil {
		return err
	}
	if err := nodeerr.ResultError(res); err != nil || res.N == 0 {
		return err
	}

	clock.Sleep(ctx, time.Duration(res.N)) // the command is committed even if ctx is done
	return nil
}
