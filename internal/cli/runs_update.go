package cli

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/cli/exit"
)

func (a *app) callUpdate(ctx context.Context, r *apiRequest, args []string) error {
	if err := a.fillValue(r, args); err != nil {
		return err
	}
	return a.awaitReply(ctx, r, func(*console.Problem) *apiRequest { return r })
}

// callUpdateOrStart sends an update with the run that the request enqueue describes.
// args holds the task, the update's name and its optional value.
func (a *app) callUpdateOrStart(ctx context.Context, enqueue *apiRequest, args []string) error {
	update := *enqueue
	if err := a.fillValue(&update, args[2:]); err != nil {
		return err
	}
	r := update
	r.path, r.body = "updates/"+escapeSegment(args[1]), map[string]any{"start": enqueue.body, "value": update.body}

	// Keep waiting for the same run, even if it finishes and releases its unique key.
	return a.awaitReply(ctx, &r, func(accepted *console.Problem) *apiRequest {
		update.path = fmt.Sprintf("runs/%v/%s", accepted.Run, r.path)
		return &update
	})
}

// awaitReply sends an update and prints its reply. The server limits each request's duration,
// so the request that repeat returns is sent, with the same idempotency key, until the reply arrives.
func (a *app) awaitReply(ctx context.Context, r *apiRequest, repeat func(accepted *console.Problem) *apiRequest) error {
	key := r.header.Get("Idempotency-Key")
	if key == "" {
		key = rand.Text()
		r.header.Set("Idempotency-Key", key)
	}

	var reply json.RawMessage
	err := a.client.call(ctx, r, &reply)
	problem, accepted := noReplyYet(err)
	if accepted {
		r = repeat(problem)
		a.notef("The workflow has the request. Waiting for its reply.")
		err = a.client.poll(ctx, func() (bool, error) {
			err := a.client.call(ctx, r, &reply)
			if _, pending := noReplyYet(err); !pending {
				return err == nil, err
			}
			return false, nil
		})
	}
	if exit.Code(err) == exit.OutcomeUnknown || accepted && (exit.Code(err) == exit.Unavailable || ctx.Err() != nil) {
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

// noReplyYet returns the problem in err, and whether it means that a run has the request.
func noReplyYet(err error) (*console.Problem, bool) {
	problem, ok := errors.AsType[*console.Problem](exit.Cause(err))
	return problem, ok && strings.HasSuffix(problem.Type, ":no-reply")
}
