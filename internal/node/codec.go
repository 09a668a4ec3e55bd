package node

import (
	"context"
	"fmt"

	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// EncodeInputs encodes the inputs of e's runs in place, unless codec is nil. It then
// limits each to maxPayload bytes, so a codec may replace a large input by a reference.
func EncodeInputs(ctx context.Context, codec worker.Codec, e *store.Enqueue, maxPayload int) error {
	var specs store.Specs
	for i := range e.Runs {
		n := &e.Runs[i]
		what := "input"
		if codec != nil {
			spec, err := specs.Intern(e.Specs[n.Spec])
			if err != nil {
				return err
			}
			r := &store.Run{ID: n.ID, Spec: spec, More: &store.RunMore{Unique: n.Unique, Meta: n.Meta}}
			if n.Input, err = worker.Seal(ctx, codec, r, n.Input); err != nil {
				return err
			}
			if what = "encoded input"; n.ByName != 0 {
				n.ByName |= store.OwnIdentity
			}
		}

		if len(n.Input) > maxPayload {
			if len(e.Runs) > 1 {
				what = fmt.Sprintf("call %d: %s", i, what)
			}
			return runspec.PayloadTooLarge(what, len(n.Input), maxPayload)
		}
	}
	return nil
}
