package node

import (
	"context"
	"errors"
	"fmt"

	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/store"
)

// Reschedule changes a pending run. Errors: [store.ErrNotFound]; [store.ErrConflict]
// if its state does not allow the change.
func (r *RunService) Reschedule(ctx context.Context, c *store.Reschedule) error {
	for {
		err := r.replica.Call(ctx, store.Command{Kind: store.KindReschedule, Reschedule: c})
		if !errors.Is(err, store.ErrNotFound) {
			return err
		}

		// Apply sees only live runs. One that is live now was retried in the meantime.
		run, err := r.Get(Linearizable(ctx), c.ID)
		if err != nil {
			return err
		}
		if run.State.Final() {
			return fmt.Errorf(message.AlreadyFinished+": %w", run.State, store.ErrConflict)
		}
	}
}
