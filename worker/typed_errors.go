package worker

import (
	"fmt"

	"github.com/escapement-go/scheduler/internal/typederr"
	"github.com/escapement-go/scheduler/store"
)

// encodeTypedErrors returns the stored form of the typed errors in a handler's error, if
// any, and the error to report. As for a result, an error of the codec replaces the
// handler's, so that another attempt can store them.
func (x *Execution) encodeTypedErrors(failure error) (typed *store.TypedErrors, report error) {
	defer func() { // the codec and the error's methods are application code
		if v := recover(); v != nil {
			typed, report = nil, fmt.Errorf("encode typed error: panic: %v; the handler had failed: %v", v, failure)
		}
	}()

	set := typederr.Of(failure)
	if set == nil || IsSnooze(failure) {
		return nil, failure
	}
	typed, err := set.Encode(func(plain []byte) ([]byte, error) { return x.Seal(x.Context(), plain) })
	if err != nil {
		return nil, fmt.Errorf("encode typed error: %w; the handler had failed: %v", err, failure)
	}
	if err := typederr.Check(typed, x.pool.cfg.MaxResult); err != nil {
		return nil, typederr.Drop(failure, err)
	}
	return typed, failure
}
