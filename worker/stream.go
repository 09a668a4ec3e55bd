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

	replay     appendReplay
	backlog    []store.Append // to send before items, when the output starts over
	startsOver bool           // see [store.Append]

	sent, settled uint64 // Seq of the last [store.Append] sent, and of the last acknowledged
	queued        bool
	err           error         // the first rejection; it also applies to all later items
	changed       chan struct{} // closed when sent or settled changes; nil without waiters
}

// appendItem queues an item for a stream of the run, or of its outermost workflow. It blocks
// only while many items are queued. The items are committed in order, and before the
// attempt's checkpoints and outcome. If they are rejected, later calls return the reason
// and the attempt cannot succeed.
//
// An item without a Step is skipped if a replayed handler has appended it before. plain
// is its value before the codec.
func (x *Execution) appendItem(ctx context.Context, item store.StreamItem, plain []byte) error {
	resume := x.pauseHeartbeat()
	defer resume()
	s := &x.pool.streams
	if err := s.checkSupported(ctx, x); err != nil {
		return err
	}
	var sum uint64
	if item.Step == "" {
		key, err := s.digestKey(ctx, x)
		if err != nil {
			return err
		}
		sum = itemSum(key, item.Stream, plain)
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	for {
		w, err := s.writerLocked(x)
		switch {
		case err != nil:
			return err
		case w.bytes < maxQueuedItemBytes.Get():
			s.addLocked(w, item, sum)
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
	returned, verdict, startsOver := x.returned, x.verdict, x.startsOver
	x.mu.Unlock()
	switch {
	case returned:
		return nil, errHandlerEnded
	case lostOwnership(verdict):
		return nil, verdict
	}

	w := s.writers[x]
	if w == nil {
		w = &streamWriter{x: x, replay: newAppendReplay(x.run), startsOver: startsOver}
		s.writers[x] = w
	}
	return w, w.err
}

func (s *streamSender) addLocked(w *streamWriter, item store.StreamItem, sum uint64) {
	if item.Step == "" {
		if w.replay.calls == w.replay.skip {
			s.verifyLocked(w)
		}
		if w.replay.add(item, sum) {
			return
		}
	}
	w.push(item)
	s.enqueueLocked(w)
}

func (w *streamWriter) push(item store.StreamItem) {
	w.items, w.bytes = append(w.items, item), w.bytes+item.Size()+len(item.Stream)+len(item.Step)
}

// pop removes the next command's items from w. more is true if another command follows.
func (w *streamWriter) pop() (a store.Append, more bool) {
	if more = len(w.backlog) > 0; more {
		a, w.backlog = w.backlog[0], w.backlog[1:]
	} else {
		a = store.Append{Position: max(w.replay.calls, w.replay.skip), Digests: w.replay.digests(), Items: w.items}
		w.items, w.bytes = nil, 0
	}
	w.sent++
	a.Run, a.Fence, a.Seq, a.StartsOver = w.x.run.ID, w.x.fence, w.sent, w.startsOver && w.sent == 1
	return a, more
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
	last := w.sent + uint64(len(w.backlog))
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
	succeeded := err == nil && !x.Left()
	s.mu.Lock()
	if succeeded {
		s.verifyLocked(w)
	}
	lost := s.flushLocked(ctx, w)
	lost = cmp.Or(w.err, lost)
	s.mu.Unlock()
	if lost == nil {
		return err
	}

	x.noteRejection(lost)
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
	var again []*streamWriter
	taken := 0
	for size := 0; taken < len(s.queue) && len(appends) < maxBatch; taken++ {
		w := s.queue[taken]
		if size += w.bytes + min(len(w.backlog), 1)*maxQueuedItemBytes.Get(); len(appends) > 0 && size > maxBatchBytes.Get() {
			break
		}
		if w.err == nil {
			var a store.Append
			a, w.queued = w.pop()
			writers, appends = append(writers, w), append(appends, a)
		} else {
			w.items, w.bytes, w.backlog, w.queued = nil, 0, nil, false
		}
		if w.queued {
			again = append(again, w)
		}
		w.notifyLocked()
	}
	s.queue = append(slices.Delete(s.queue, 0, taken), again...) // keeps the array for reuse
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
		case codes[i] == store.CodeFull:
			w.err = errStreamsAreFull
		default:
			w.err = ErrLeaseLost
		}
		w.settled = w.sent
		w.notifyLocked()
	}
}
