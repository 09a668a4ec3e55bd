package site

import (
	"context"
	"slices"
	"sync"

	"github.com/escapement-go/scheduler/internal/chansync"
)

// Limits of one command or report. A batch may exceed maxBatchBytes by one payload.
const (
	maxBatchRuns  = 1000
	maxBatchBytes = 512 << 10
)

// A queue passes items to one consumer in batches. The site's capacity bounds its length.
type queue[T any] struct {
	ready chan struct{} // capacity 1

	mu    sync.Mutex
	items []T
}

func newQueue[T any]() *queue[T] { return &queue[T]{ready: make(chan struct{}, 1)} }

func (q *queue[T]) push(items ...T) {
	q.mu.Lock()
	q.items = append(q.items, items...)
	q.mu.Unlock()
	chansync.Notify(q.ready)
}

// consume passes batches of items to handle, in order, until it fails or ctx is done.
func (q *queue[T]) consume(ctx context.Context, handle func(context.Context, []T) error) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-q.ready:
		}

		q.mu.Lock()
		items := q.items
		q.items = nil
		q.mu.Unlock()
		for batch := range slices.Chunk(items, maxBatchRuns) {
			if err := handle(ctx, batch); err != nil {
				return err
			}
		}
	}
}
