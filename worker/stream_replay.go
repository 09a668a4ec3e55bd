package worker

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"io"
	"slices"
	"strconv"

	"github.com/escapement-go/scheduler/store"
)

// maxSegments is the number of segments whose digests a run stores.
const maxSegments = 8

// An appendReplay decides which appends outside of steps a workflow's attempt skips,
// because an earlier attempt has committed them.
//
// It counts the calls. After a failed attempt it also compares them, in segments: the
// appends between two steps or checkpoints. If the handler differs in a segment that no
// recorded step follows, such as a model's response, its whole output starts over under
// the new attempt number. Other segments may differ, as by a timestamp.
type appendReplay struct {
	calls uint64 // appends so far
	skip  uint64 // how many of them an earlier attempt committed

	sums    []uint64 // of the latest segments
	open    bool     // the last of sums is the current segment
	earlier *store.AppendDigests

	compares bool               // the skipped appends have yet to be verified
	skipped  []store.StreamItem // while compares is true

	key, sealedKey []byte // see [streamSender.digestKey]
}

func newAppendReplay(run *store.Run) appendReplay {
	st := run.Streams()
	if st == nil {
		return appendReplay{}
	}
	return appendReplay{skip: st.Position, earlier: st.Digests, compares: st.Digests != nil && st.Position > 0 && st.Epoch != run.StreamEpoch()}
}

// add counts an append whose [itemSum] is sum, and reports whether it is skipped.
func (r *appendReplay) add(item store.StreamItem, sum uint64) (skipped bool) {
	if !r.open {
		r.open, r.sums = true, append(r.sums[max(len(r.sums)+1-maxSegments, 0):], r.calls)
	}
	const prime = 1099511628211
	last := &r.sums[len(r.sums)-1]
	*last = *last*prime + sum

	if r.calls++; r.calls > r.skip {
		r.skipUpTo(r.skip)
		return false
	}
	if r.compares {
		r.skipped = append(r.skipped, item)
	}
	return true
}

// skipUpTo ends the replay at a position that the handler has reached.
func (r *appendReplay) skipUpTo(position uint64) {
	r.skip, r.compares, r.skipped = position, false, nil
}

// digests returns the digests to store with the current position.
func (r *appendReplay) digests() *store.AppendDigests {
	switch {
	case r.calls < r.skip:
		return r.earlier
	case r.calls == 0:
		return nil
	}
	return &store.AppendDigests{Sums: slices.Clone(r.sums), Key: r.sealedKey}
}

// itemSum hashes an item. It is a storage format.
func itemSum(key []byte, stream string, plain []byte) uint64 {
	h := sha256.New()
	h.Write(key)
	_, _ = io.WriteString(h, stream)
	h.Write([]byte{0})
	h.Write(plain)
	return binary.BigEndian.Uint64(h.Sum(make([]byte, 0, sha256.Size)))
}

// digestKey returns the key of [itemSum]. With a codec it is random and stored encoded,
// so that the digests do not reveal short items.
func (s *streamSender) digestKey(ctx context.Context, x *Execution) (key []byte, err error) {
	if s.cfg.Codec == nil {
		return nil, nil
	}
	s.mu.Lock()
	w, err := s.writerLocked(x)
	if err == nil {
		key = w.replay.key
	}
	s.mu.Unlock()
	if key != nil || err != nil {
		return key, err
	}

	var sealedKey []byte
	if earlier := w.replay.earlier; earlier != nil && len(earlier.Key) > 0 {
		sealedKey = earlier.Key
		key, err = Open(ctx, s.cfg.Codec, x.run, sealedKey)
	} else {
		key = strconv.AppendQuote(nil, rand.Text())
		sealedKey, err = x.Seal(ctx, key)
	}
	if err != nil {
		return nil, err
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	if w.replay.key == nil { // another goroutine may have been faster
		w.replay.key, w.replay.sealedKey = key, sealedKey
	}
	return w.replay.key, nil
}

// verifyLocked makes the output of w start over, unless the earlier attempt had a segment
// that equals the current one.
func (s *streamSender) verifyLocked(w *streamWriter) {
	r := &w.replay
	if !r.compares || !r.open || slices.Contains(r.earlier.Sums, r.sums[len(r.sums)-1]) {
		return
	}

	// Position 0 gives the next items a new attempt number. If the worker is lost among
	// them, the empty digests make the next attempt start over too.
	w.backlog, w.items, w.bytes = []store.Append{{Items: w.items}}, nil, 0
	for i, item := range r.skipped {
		if w.bytes >= maxQueuedItemBytes.Get() {
			w.backlog = append(w.backlog, store.Append{Position: uint64(i), Digests: new(store.AppendDigests), Items: w.items})
			w.items, w.bytes = nil, 0
		}
		w.push(item)
	}
	r.skipUpTo(0)
	s.enqueueLocked(w)
}

// endStreamSegment is called when the handler reaches a step or a checkpoint. isNew is
// true if no earlier attempt recorded that step.
func (x *Execution) endStreamSegment(isNew bool) {
	if x.pool == nil || !x.pool.streams.used.Load() {
		return
	}
	s := &x.pool.streams
	s.mu.Lock()
	defer s.mu.Unlock()
	if w := s.writers[x]; w != nil {
		if isNew {
			s.verifyLocked(w)
		}
		w.replay.open = false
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
	if w, err := s.writerLocked(x); err == nil && w.replay.calls < w.replay.skip {
		w.replay.skipUpTo(w.replay.calls)
		s.enqueueLocked(w) // later replays must not skip more either
	}
}

// lastAppend implements workerbridge.LastAppend.
func (x *Execution) lastAppend() (position uint64, skipped bool) {
	s := &x.pool.streams
	s.mu.Lock()
	defer s.mu.Unlock()
	if w := s.writers[x]; w != nil {
		return w.replay.calls, w.replay.calls <= w.replay.skip
	}
	return 0, false
}
