package node

import (
	"context"
	"fmt"

	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// EncodeInputs encodes the inputs of e's runs in place. A nil codec does nothing.
func EncodeInputs(ctx context.Context, codec worker.Codec, e *store.Enqueue, maxPayload int) error {
	if codec == nil {
		return nil
	}
	var specs store.Specs
	for i := range e.Runs {
		n := &e.Runs[i]
		spec, err := specs.Intern(e.Specs[n.Spec])
		if err != nil {
			return err
		}
		r := &store.Run{ID: n.ID, Spec: spec, More: &store.RunMore{Unique: n.Unique, Meta: n.Meta}}
		if n.Input, err = worker.Seal(ctx, codec, r, n.Input); err != nil {
			return err
		}
		if len(n.Input) > maxPayload {
			return fmt.Errorf("%w: encoded input is %d bytes, limit is %d", store.ErrPayloadTooLarge, len(n.Input), maxPayload)
		}
	}
	return nil
}
