package workflow

import (
	"reflect"

	"github.com/escapement-go/scheduler/internal/payload"
)

// EncodeInline encodes the result of the named inline step. The handler goes on with the
// original, but a replay gets the decoded value, so an [InputChecker] reports any difference.
func (t *StepTracker) EncodeInline(name string, result reflect.Value) payload.Encoded {
	c := t.inputs.checker
	if c == nil {
		return payload.EncodeAs(name, result.Type(), result.Interface(), payload.Exact)
	}

	e := payload.EncodeAs(name, result.Type(), result.Interface(), payload.Exact|payload.Unsampled)
	if e.Loss != nil {
		c.reportf(t.run, "would get another result from step %q: %v", name, e.Loss)
	}
	return e
}
