package replica

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/escapement-go/scheduler/internal/dispatch"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/store"
)

// PutCanary starts a canary rollout of a task's handler, or ends it if c is nil.
// Errors: [store.ErrUnknownTask].
func (r *Replica) PutCanary(ctx context.Context, task string, c *dispatch.CanaryRollout) error {
	if err := r.Confirm(ctx, func() error { return r.CheckTask(task) }); err != nil {
		return err
	}
	p := store.PutRecord{Record: store.Record{Space: dispatch.Canaries, Key: task}, Delete: c == nil}
	r.View(func(st *store.State) {
		if rec := st.Record(p.Record.Space, task); rec != nil {
			p.Record.Version = rec.Version
		}
	})
	if c != nil {
		data, err := json.Marshal(c)
		if err != nil {
			return fmt.Errorf("%w: %w", store.ErrInvalid, err)
		}
		p.Record.Data = data
	}

	// Retry on conflict: the leader also updates the record, to count failures.
	for {
		res, err := r.Propose(ctx, store.Command{Kind: store.KindPutRecord, Record: new(p)})
		switch {
		case err != nil:
			return err
		case res.Code != store.CodeConflict:
			return nodeerr.ResultError(res)
		}
		p.Record.Version = res.N
	}
}
