package worker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/threshold"
	"github.com/escapement-go/scheduler/store"
)

// maxQueuedItemBytes is the size of an attempt's unsent items at which Append blocks.
var maxQueuedItemBytes = threshold.New(256<<10, 64)

var (
	errNoStreams      = fmt.Errorf("the worker does not support streams: %w", store.ErrInvalid)
	errHandlerEnded   = fmt.Errorf("the handler has returned: %w", store.ErrInvalid)
	errStreamsAreFull = Permanent(fmt.Errorf("%w: a run has at most %d streams with %d MiB of items in all: use ContinueAsNew, or append references to the data",
		store.ErrPayloadTooLarge, store.MaxStreams, store.MaxStreamBytes>>20))
)

// A streamSender commits the stream items of all attempts in a pool. It has one command
// in flight, while the items for the next one accumulate.
type streamSender struct {
	cfg  *Config
	wake chan struct{}
	used atomic.Bool // the cluster supports streams; until then, there are no writers

	mu      sync.Mutex // guards the fields below, and the writers' fields
	writers map[*Execution]*streamWriter
	queue   []*streamWriter // writers with unsent items
}

// A streamWriter holds the items of one attempt until they are committed.
type streamWriter struct {
	x     *Execution
	items []store.StreamItem // not yet sent
	bytes int                // of items

	calls uint64 // appends that a replay repeats, so far
	skip  uint64 // how many of these appends an earlier attempt committed

	sent, settled uint64 // Seq of the last [store.Append] sent, and of the last acknowledged
	queued        bool
	discarded     bool          // items of a cleanup step did not fit
	err           error         // the first rejection; it also applies to all later items
	changed       chan struct{} // closed when sent or settled changes; nil without waiters
}

// appendItem queues an item for a stream of the run, or of its outermost workflow. It blocks
// only while many items are queued. The items are committed in order, and before the
// attempt's checkpoints and outcome. If they are rejected, later calls return the reason
// and the attempt cannot succeed.
//
// An item without a Step is skipped if a replayed handler has appended it before.
func (x *Execution) appendItem(ctx context.Context, item store.StreamItem) error {
	resume := x.pauseHeartbeat()
	defer resume()
	s := &x.pool.streams
	if err := s.checkSupported(ctx, x); err != nil {
		return err
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	for {
		w, err := s.writerLocked(x)
		switch {
		case err != nil:
			return err
		case w.bytes < maxQueuedItemBytes.Get():
			s.addLocked(w, item)
			return nil
		}
		if err := s.awaitLocked(ctx, w); err != nil {
			return err
		}
	}
}

func (s *streamSender) checkSupported(ctx context.Context, x *Execution) error {
	switch {
	case s.used.Load():
		return nil
	case s.cfg.Append == nil:
		return errNoStreams
	}
	ctx, cancel := x.Lasting(ctx)
	defer cancel()
	if _, err := s.cfg.Append(ctx, nil); err != nil {
		return err
	}
	s.used.Store(true)
	return nil
}

// writerLocked returns the writer of x, or the reason why x cannot append.
func (s *streamSender) writerLocked(x *Execution) (*streamWriter, error) {
	x.mu.Lock()
	returned, verdict := x.returned, x.verdict
	x.mu.Unlock()
	switch {
	case returned:
		return nil, errHandlerEnded
	case lostOwnership(verdict):
		return nil, verdict
	}

	w := s.writers[x]
	if w == nil {
		w = &streamWriter{x: x}
		if earlier := x.run.Streams(); earlier != nil {
			w.skip = earlier.Position
		}
		s.writers[x] = w
	}
	return w, w.err
}

func (s *streamSender) addLocked(w *streamWriter, item store.StreamItem) {
	if item.Step == "" {
		if w.calls++; w.calls <= w.skip {
			return
		}
	}
	w.items, w.bytes = append(w.items, item), w.bytes+item.Size()+len(item.Stream)+len(item.Step)
	s.enqueueLocked(w)
}

func (s *streamSender) enqueueLocked(w *streamWriter) {
	if !w.queued {
		w.queued, s.queue = true, append(s.queue, w)
		chansync.Notify(s.wake)
	}
}

// awaitLocked releases s.mu until w changes or ctx is done.
func (s *streamSender) awaitLocked(ctx context.Context, w *streamWriter) error {
	if w.changed == nil {
		w.changed = make(chan struct{})
	}
	changed := w.changed
	s.mu.Unlock()
	defer s.mu.Lock()
	select {
	case <-changed:
		return nil
	case <-w.x.pool.writes.Done():
		return context.Cause(w.x.pool.writes) //nolint:contextcheck // the pool has closed
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

func (w *streamWriter) notifyLocked() {
	if w.changed != nil {
		close(w.changed)
		w.changed = nil
	}
}

// endStreamReplay notes that the handler has declared a new step. After a failed attempt,
// it may now take another path, so none of its further appends are skipped.
func (x *Execution) endStreamReplay() {
	if x.pool == nil || x.pool.cfg.Append == nil {
		return
	}
	if earlier := x.run.Streams(); earlier == nil || earlier.Position == 0 || earlier.Epoch == x.run.StreamEpoch() {
		return
	}
	s := &x.pool.streams
	s.used.Store(true)
	s.mu.Lock()
	defer s.mu.Unlock()
	if w, err := s.writerLocked(x); err == nil && w.calls < w.skip {
		w.skip = w.calls
		s.enqueueLocked(w) // later replays must not skip more either
	}
}

// lastAppend implements workerbridge.LastAppend.
func (x *Execution) lastAppend() (position uint64, skipped bool) {
	s := &x.pool.streams
	s.mu.Lock()
	defer s.mu.Unlock()
	if w := s.writers[x]; w != nil {
		return w.calls, w.calls <= w.skip
	}
	return 0, false
}

// flushStreams blocks until the items that the attempt has appended so far are committed
// or rejected. It returns an error only if ctx is done or the pool closes first.
func (x *Execution) flushStreams(ctx context.Context) error {
	if x.pool == nil || !x.pool.streams.used.Load() {
		return nil
	}
	s := &x.pool.streams
	s.mu.Lock()
	defer s.mu.Unlock()
	if w := s.writers[x]; w != nil {
		return s.flushLocked(ctx, w)
	}
	return nil
}

func (s *streamSender) flushLocked(ctx context.Context, w *streamWriter) error {
	last := w.sent
	if w.queued {
		last++
	}
	for w.settled < last && w.err == nil {
		if err := s.awaitLocked(ctx, w); err != nil {
			return err
		}
	}
	return nil
}

// closeStreams commits the remaining items after the handler has returned err, and
// returns the attempt's error. If items are lost, the attempt neither succeeds nor suspends.
func (x *Execution) closeStreams(err error) error {
	x.mu.Lock()
	x.returned = true
	x.mu.Unlock()
	s := &x.pool.streams
	if !s.used.Load() {
		return err
	}

	s.mu.Lock()
	w := s.writers[x]
	delete(s.writers, x)
	s.mu.Unlock()
	if w == nil {
		return err
	}

	ctx, cancel := x.writeContext()
	defer cancel()
	s.mu.Lock()
	lost := s.flushLocked(ctx, w)
	lost = cmp.Or(w.err, lost)
	s.mu.Unlock()
	if lost == nil {
		return err
	}

	lost = fmt.Errorf("commit stream items: %w", lost)
	if x.Left() && len(x.steps.awaits) > 0 {
		x.steps.why, x.steps.awaits = lost, nil
	}
	return cmp.Or(err, lost)
}

// run sends items until ctx is done.
func (s *streamSender) run(ctx context.Context) {
	for {
		if writers, appends := s.take(); len(writers) > 0 {
			codes, err := s.deliver(ctx, appends)
			s.settle(writers, codes, err)
			continue
		}
		select {
		case <-s.wake:
		case <-ctx.Done():
			return
		}
	}
}

// take removes the items for one command from the queue.
func (s *streamSender) take() (writers []*streamWriter, appends []store.Append) {
	s.mu.Lock()
	defer s.mu.Unlock()
	n := min(len(s.queue), maxBatch)
	writers, appends = make([]*streamWriter, 0, n), make([]store.Append, 0, n)
	taken := 0
	for size := 0; taken < len(s.queue) && len(appends) < maxBatch; taken++ {
		w := s.queue[taken]
		if size += w.bytes; len(appends) > 0 && size > maxBatchBytes.Get() {
			break
		}
		if w.err == nil {
			w.sent++
			writers = append(writers, w)
			appends = append(appends, store.Append{Run: w.x.run.ID, Fence: w.x.fence, Seq: w.sent, Position: max(w.calls, w.skip), Items: w.items})
		}
		w.items, w.bytes, w.queued = nil, 0, false
		w.notifyLocked()
	}
	s.queue = slices.Delete(s.queue, 0, taken) // keeps the array for reuse
	return writers, appends
}

// deliver calls Config.Append until it succeeds or is rejected, or ctx is done.
func (s *streamSender) deliver(ctx context.Context, appends []store.Append) ([]store.Code, error) {
	for wait := firstBackoff; ; wait = min(2*wait, maxBackoff) {
		codes, err := s.cfg.Append(ctx, appends)
		if err == nil || errors.Is(err, ErrLeaseLost) || errors.Is(err, store.ErrInvalid) || errors.Is(err, store.ErrPayloadTooLarge) {
			return codes, err
		}
		if wait == firstBackoff && ctx.Err() == nil {
			s.cfg.Logger.LogAttrs(ctx, slog.LevelWarn, "cannot deliver stream items; retrying", slog.Any(keyError, err))
		}
		if !clock.Sleep(ctx, wait) {
			return nil, context.Cause(ctx)
		}
	}
}

func (s *streamSender) settle(writers []*streamWriter, codes []store.Code, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i, w := range writers {
		switch {
		case err != nil:
			w.err = err
		case i >= len(codes) || codes[i] == store.OK:
		case codes[i] == store.CodeFull && w.x.run.Step != nil && w.x.run.Step.When != store.StepNow:
			// Cleanup must not fail because other steps have filled the streams.
			if !w.discarded {
				w.discarded = true
				w.x.PoolLogger().Warn("discarding stream items of a cleanup step, because the workflow's streams are full")
			}
		case codes[i] == store.CodeFull:
			w.err = errStreamsAreFull
		default:
			w.err = ErrLeaseLost
		}
		w.settled = w.sent
		w.notifyLocked()
	}
}
