package workflow

import (
	"context"

	"github.com/escapement-go/scheduler/store"
)

type senderKey struct{}

// WithSender returns a context for sending a signal on behalf of a workflow, whose record
// then deduplicates it; see [store.SendSignal].Sender.
func WithSender(ctx context.Context, workflow store.RunID) context.Context {
	return context.WithValue(ctx, senderKey{}, workflow)
}

// SenderOf returns the workflow that was passed to [WithSender], or zero.
func SenderOf(ctx context.Context) store.RunID {
	id, _ := ctx.Value(senderKey{}).(store.RunID)
	return id
}
