// Package runcount lets a count of runs avoid a large [store.Tally], which takes about 300
// bytes for each group while it grows.
package runcount

import (
	"context"

	"github.com/escapement-go/scheduler/store"
)

// A Sink sums the numbers of runs by group.
type Sink interface {
	// Add counts n more runs of g.
	Add(g store.Group, n int64)
	// Reset discards the sums, because the count starts over.
	Reset()
}

type sinkKey struct{}

// WithSink returns a context for one count. The storage may add any of the runs to s instead
// of the tally that it returns.
func WithSink(ctx context.Context, s Sink) context.Context {
	return context.WithValue(ctx, sinkKey{}, s)
}

// SinkOf returns the sink of [WithSink], or nil.
func SinkOf(ctx context.Context) Sink {
	s, _ := ctx.Value(sinkKey{}).(Sink)
	return s
}
