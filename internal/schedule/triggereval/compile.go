package triggereval

import (
	"context"
	"errors"
	"fmt"

	"github.com/escapement-go/scheduler/internal/schedule/trigger"
	"github.com/escapement-go/scheduler/store"
)

// Compile calls [trigger.Compile]. It wraps errors in [store.ErrInvalid], except
// for [ErrUnavailable] and context errors.
func Compile(t *store.Trigger, env trigger.CompileDependencies) (*trigger.CompiledTrigger, error) {
	r, err := trigger.Compile(t, env)
	switch {
	case err == nil:
		return r, nil
	case errors.Is(err, ErrUnavailable), errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded):
		return nil, err
	}
	return nil, fmt.Errorf("%w: %w", store.ErrInvalid, err)
}
