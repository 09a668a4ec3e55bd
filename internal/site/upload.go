package site

import (
	"context"
	"time"
)

// A request that a broken link interrupts is lost as a whole, so it should take about
// uploadTime. It may exceed its limit by one item.
const (
	uploadTime     = time.Second
	minUploadBytes = 32 << 10
)

// An uploadSizer adapts the size of requests to the link. Its zero value assumes a slow one.
type uploadSizer struct{ bytes int }

func (s *uploadSizer) limit() int { return min(max(s.bytes, minUploadBytes), maxBatchBytes) }

func (s *uploadSizer) observe(size int, took time.Duration) {
	if took > uploadTime {
		s.bytes = size / 2
	} else {
		s.bytes = max(s.bytes, 2*size)
	}
}

// upload sends one item per outcome, in order, and calls done for each that the hub has
// acknowledged. encode returns the item and its size in bytes.
func upload[T any](
	ctx context.Context, sizer *uploadSizer, batch []*outcome,
	encode func(*outcome) (T, int), send func(context.Context, []T) error, done func(*outcome),
) error {
	for len(batch) > 0 {
		var items []T
		total := 0
		for total < sizer.limit() && len(items) < len(batch) {
			item, size := encode(batch[len(items)])
			items = append(items, item)
			total += size
		}
		if err := ctx.Err(); err != nil { // the items may be incomplete
			return err
		}

		began := time.Now()
		if err := send(ctx, items); err != nil {
			return err
		}
		sizer.observe(total, time.Since(began))
		for _, o := range batch[:len(items)] {
			done(o)
		}
		batch = batch[len(items):]
	}
	return nil
}
