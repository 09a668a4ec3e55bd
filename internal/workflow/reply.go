package workflow

import (
	"context"
	"errors"
	"fmt"

	"github.com/escapement-go/scheduler/internal/workflow/retryplan"
	"github.com/escapement-go/scheduler/store"
)

// Reply stores the reply to an update's request in a marker step, and commits it together
// with the buffered steps. It has no effect, and isNew is false, if an earlier attempt replied
// to the request. plain is result before the codec.
//
// Errors: [store.ErrDuplicate] if this attempt has; see also [StepTracker.Flush].
func (t *StepTracker) Reply(ctx context.Context, reply store.Reply, plain, result []byte) (isNew bool, err error) {
	switch s, err := t.route(ctx); {
	case err != nil:
		return false, err
	case s != nil:
		s.admit()
	}

	name := retryplan.ReplyName(reply.Update, reply.Request)
	err = t.withLock(ctx, func(logCtx context.Context) error {
		found, err := t.reserveNameLocked(logCtx, name, sequential)
		if errors.Is(err, store.ErrDuplicate) {
			return fmt.Errorf("the request already has a reply: %w", store.ErrDuplicate)
		}
		if err == nil && found.record != nil && found.record.Step.Reply() == nil {
			return mismatchErrorf("step %q was declared by the handler, but the current code needs its name for a reply", name)
		}
		if err != nil || found.record != nil {
			return err
		}

		n := t.newMarker(name, result)
		n.Step.More = &store.StepMore{Reply: &reply}
		t.addLocked(n, t.host.ValueSpec())
		t.replied.Store(true)
		isNew = true
		return t.flushLocked(logCtx)
	})
	if err == nil {
		t.CheckMessage(ctx, name, func() string {
			if reply.Rejected {
				return fmt.Sprintf("the rejection %s", plain)
			}
			return fmt.Sprintf("the reply %s", plain)
		})
	}
	return isNew && err == nil, err
}
