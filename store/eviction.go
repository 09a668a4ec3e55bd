package store

import (
	"math"

	"github.com/escapement-go/scheduler/internal/threshold"
)

// A RunSource reads committed runs. It must be safe for concurrent use, including
// during a commit.
type RunSource interface {
	// StoredRuns returns, for each ID, the live run, or else its latest history
	// row, or nil. On error it returns the results for the preceding IDs.
	StoredRuns(ids []RunID) ([]*Run, error)
}

// Eviction limits the memory that pending runs take in a [State]. Beyond the limit,
// flushed runs are stored compactly, and their inputs, checkpoints and attempt
// histories are kept only on disk; see [Run.Evicted].
//
// Eviction is local to a node. It changes neither the results of [State.Apply], nor
// the digest, nor what is stored.
type Eviction struct {
	// CacheBytes is the approximate memory for pending runs that stay decoded.
	CacheBytes int

	// Source is the backend that the state is flushed to. If it is nil, runs are
	// packed but keep their payloads.
	Source RunSource

	// Spill is set for a state that is never flushed. It adds a run to Source
	// before its payloads are evicted; see [State.Spill].
	Spill func(*Run) error
}

// DefaultCacheBytes is the scheduler's default for [Eviction].CacheBytes.
const DefaultCacheBytes = 8 << 20

const (
	decodedRunBytes     = 256 // approximate size of a Run and its map entry
	decodedFailureBytes = 512 // approximate size of a RunMore with its last attempt
	maxInlineBytes      = 64  // see inlineBytes
)

// historyFlushDiscount lets a flush hold more bytes of attempts than of inputs. Each retry
// rewrites its run's history, so a storm of them would otherwise keep pausing other runs.
const historyFlushDiscount = 4

// evictStepBytes limits the work of one call to Evict to about a millisecond.
var evictStepBytes = threshold.New(1<<20, 256)

// NewEvictingState is like [NewState], but the state drops pending runs' payloads
// from memory as e specifies. A nil e disables eviction. The caller must pass each
// [Flush] through [Eviction.LoadFlush] before writing it to disk, and to
// [State.Evict] afterward.
func NewEvictingState(e *Eviction) *State {
	s := NewState()
	s.runTable.eviction, s.scheduleTable.repairs = e, e.repairsSource()
	return s
}

// inlineBytes returns the size up to which a payload stays in memory to save a disk read.
func (e *Eviction) inlineBytes() int {
	if e.Source == nil {
		return math.MaxInt
	}
	return min(maxInlineBytes, e.CacheBytes>>10)
}

func (e *Eviction) evictableBytes(payload []byte) int {
	if len(payload) <= e.inlineBytes() || isPlaceholder(payload) {
		return 0
	}
	return len(payload)
}

// droppableBytes returns the size of the parts of r that eviction leaves only on disk.
func (e *Eviction) droppableBytes(r *Run) int {
	history, errorTail := e.evictableFailures(r)
	return e.evictableBytes(r.Input) + e.evictableBytes(r.checkpoint()) + history + errorTail
}

// savings returns the approximate bytes of memory that evicting r would free, or 0
// if r cannot be evicted.
func (e *Eviction) savings(r *Run) int {
	if e == nil || r.State != Scheduled || r.Spec.Task == Locks {
		return 0
	}
	n := e.droppableBytes(r)
	if r.packable() {
		n += decodedRunBytes
		if r.lastAttempt() != nil {
			n += decodedFailureBytes
		}
	}
	return n
}

// flushBytes returns the size of payloads and attempts that a changed run adds to [State.DirtyBytes].
// Small payloads count as 0: the limit on unflushed runs already bounds their total.
func (e *Eviction) flushBytes(r *Run) int {
	if e == nil || r == nil {
		return 0
	}
	evicted, resident := r.More.historyBytes()
	if n := r.PayloadBytes() + (evicted+resident)/historyFlushDiscount; n > e.inlineBytes() {
		return n
	}
	return 0
}

// spill saves r through the optional e.Spill callback, if r has parts that are
// large enough to drop from memory. They can then be read back.
func (e *Eviction) spill(r *Run) error {
	if e.Spill == nil || e.droppableBytes(r) == 0 {
		return nil
	}
	loaded := []*Run{r}
	if err := e.Load(loaded); err != nil {
		return err
	}
	return e.Spill(loaded[0])
}

// DirtyBytes returns the approximate size of the payloads, including evicted ones, and
// schedule definitions that the next flush will write. It is 0 unless the state evicts runs.
func (t *runTable) DirtyBytes() int { return t.dirty.payloadBytes }

// Evict frees the memory of the pending runs in f, which must already be on disk. It
// stops once memory use is within [Eviction].CacheBytes. Each call does limited work
// and reports whether to call again. Log entries may be applied between calls.
func (t *runTable) Evict(f *Flush) (more bool) {
	for work := 0; t.eviction != nil && t.cachedBytes > t.eviction.CacheBytes && f.evictNext < len(f.Runs); f.evictNext++ {
		if work >= evictStepBytes.Get() {
			return true
		}
		r := f.Runs[f.evictNext].Run
		if r == nil {
			continue
		}
		saved := t.eviction.savings(r)
		if saved > 0 && t.decoded[r.ID] == r { // otherwise the stored row is outdated
			t.evict(r)
		}
		work += max(saved, decodedRunBytes)
	}
	return false
}

// Spill limits the memory of a [State] that has no backend to flush to, such as one
// that replays an archived log. When memory use is high, it saves pending runs' large
// payloads through [Eviction].Spill and evicts the runs. [State.UnflushedRuns] may
// omit them afterward. Call Spill after each log entry, before the state is shared.
func (t *runTable) Spill() error {
	// The last term amortizes the pass over the finished runs, which accumulate.
	if t.eviction == nil || t.cachedBytes/2 <= t.eviction.CacheBytes+8*len(t.dirty.Runs) {
		return nil
	}

	changed := t.dirty.Runs
	t.dirty.Runs = nil
	t.dirty.finished = finishedRunIndex{}
	for _, c := range changed {
		// A retried run stays listed, to hide its row in the history.
		if _, revived := c.Before(); c.Run != nil && !revived && t.eviction.savings(c.Run) > 0 {
			if err := t.eviction.spill(c.Run); err != nil {
				return err
			}
			t.evict(c.Run)
			continue
		}

		slot := t.dirty.addRun()
		if t.dirty.Runs[slot] = c; c.Run != nil {
			c.Run.flushIndex = slot
		}
		if c.Final {
			t.dirty.finished.add(t.dirty.Runs, slot)
		}
	}
	return nil
}

func (t *runTable) evict(r *Run) {
	t.cachedBytes -= t.eviction.savings(r)
	if t.putEvicted(r); r.packable() {
		delete(t.decoded, r.ID)
	}
}

// putEvicted stores r without its large payloads and failures, in compact form if possible.
func (t *runTable) putEvicted(r *Run) {
	n := *r
	n.lastFlush, n.More = 0, t.eviction.withoutFailures(r)
	if t.eviction.evictableBytes(r.Input) > 0 {
		n.Input, n.inputRef = placeholder, newPayloadRef(r.Input)
	}
	if t.eviction.evictableBytes(r.checkpoint()) > 0 {
		n.More = n.cloneMore()
		n.More.Checkpoint, n.checkpointRef = placeholder, newPayloadRef(r.checkpoint())
	}

	if r.packable() {
		t.packed.put(&n, t.queues.hasFewRuns(r.Spec))
		t.onlyPacked++
	} else {
		t.decoded[r.ID] = new(n)
	}
}
