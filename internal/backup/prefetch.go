package backup

import (
	"context"
	"iter"
	"sync"
)

// Prefetch yields the result of fetch for each item, in order, running up to
// limit calls ahead of the consumer.
func Prefetch[In, Out any](ctx context.Context, items []In, limit int, fetch func(context.Context, In) (Out, error)) iter.Seq2[Out, error] {
	type prefetchResult struct {
		out Out
		err error
	}
	return func(yield func(Out, error) bool) {
		ctx, cancel := context.WithCancel(ctx)
		var fetching sync.WaitGroup
		defer fetching.Wait()
		defer cancel()

		var queue []chan prefetchResult
		for next := range items {
			for len(queue) < limit && next+len(queue) < len(items) {
				item, done := items[next+len(queue)], make(chan prefetchResult, 1)
				queue = append(queue, done)
				fetching.Go(func() {
					out, err := fetch(ctx, item)
					done <- prefetchResult{out, err}
				})
			}
			r := <-queue[0]
			if queue = queue[1:]; !yield(r.out, r.err) {
				return
			}
		}
	}
}
