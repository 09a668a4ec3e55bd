package cli

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/escapement-go/scheduler/console"
)

// callUpdate sends an update and prints its reply. The server limits each request's
// duration, so the call is repeated with one idempotency key until the reply arrives.
func (a *app) callUpdate(ctx context.Context, r *apiRequest, args []string) error {
	if err := a.fillValue(r, args); err != nil {
		return err
	}
	key := r.header.Get("Idempotency-Key")
	if key == "" {
		key = rand.Text()
		r.header.Set("Idempotency-Key", key)
	}

	var reply json.RawMessage
	err := a.client.call(ctx, r, &reply)
	accepted := hasNoReplyYet(err)
	if accepted {
		a.notef("The workflow has the request. Waiting for its reply.")
		err = a.client.poll(ctx, func() (bool, error) {
			if err := a.client.call(ctx, r, &reply); !hasNoReplyYet(err) {
				return err == nil, err
			}
			return false, nil
		})
	}
	if exitCode(err) == exitOutcomeUnknown || accepted && (exitCode(err) == exitUnavailable || ctx.Err() != nil) {
		a.notef("To get the reply, repeat the command with --idempotency-key %q", key)
	}
	if err != nil {
		return err
	}

	value := jsonField(reply, "value")
	switch {
	case a.json:
		return a.print(reply)
	case value == nil:
		a.notef("The workflow replied, but you may not read the reply.")
		return nil
	}
	return a.printJSON(indent(fmt.Appendln(nil, string(value))))
}

func hasNoReplyYet(err error) bool {
	if exit, ok := errors.AsType[*exitError](err); ok {
		err = exit.error
	}
	problem, ok := errors.AsType[*console.Problem](err)
	return ok && strings.HasSuffix(problem.Type, ":no-reply")
}
