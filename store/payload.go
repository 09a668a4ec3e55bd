package store

import (
	"errors"
	"fmt"
	"slices"

	"github.com/cespare/xxhash/v2"
)

// A run's payloads are its input and checkpoint. Apply carries them but needs
// only their sizes, so a state with an [Eviction] can leave them in the backend.

// placeholder stands in for an evicted payload. It is recognized by its address,
// so no real payload can be mistaken for it, and assigning a new payload needs no
// bookkeeping. It is deliberately neither empty nor valid JSON.
var placeholder = slices.Clip([]byte("<evicted payload: not loaded>"))

func isPlaceholder(b []byte) bool { return len(b) > 0 && &b[0] == &placeholder[0] }

// ErrEvicted reports an attempt to store a run without loading its evicted
// payloads; see [Eviction.Load].
var ErrEvicted = errors.New("the run's input or checkpoint has not been loaded from disk")

// A payloadRef identifies a run input or checkpoint that was dropped from memory.
type payloadRef struct{ size, checksum uint32 }

func newPayloadRef(payload []byte) payloadRef {
	return payloadRef{uint32(len(payload)), uint32(xxhash.Sum64(payload))}
}

// sizeOf returns the length of payload or, if it was evicted, its original length.
func (p payloadRef) sizeOf(payload []byte) int {
	if isPlaceholder(payload) {
		return int(p.size)
	}
	return len(payload)
}

func (r *Run) checkpoint() []byte {
	if r.More == nil {
		return nil
	}
	return r.More.Checkpoint
}

// Evicted reports whether the run's input, checkpoint, attempt history or the end of its
// last error was dropped from memory. If so, call [Eviction.Load] before executing,
// showing or encoding the run. r may be nil.
func (r *Run) Evicted() bool {
	return r != nil && (isPlaceholder(r.Input) || isPlaceholder(r.checkpoint()) || r.More.failuresEvicted())
}

// PayloadBytes returns the size of the run's input and checkpoint, even if they
// are evicted.
func (r *Run) PayloadBytes() int {
	return r.inputRef.sizeOf(r.Input) + r.checkpointRef.sizeOf(r.checkpoint())
}

// withPayloadsOf returns a copy of r in which the parts that were dropped from memory
// are restored from stored. stored may be a different version of the same run.
func (r *Run) withPayloadsOf(stored *Run) (*Run, error) {
	if stored == nil {
		return nil, &CorruptError{Reason: "the run is missing from storage"}
	}

	n := *r
	if isPlaceholder(r.Input) {
		if n.Input = stored.Input; newPayloadRef(n.Input) != r.inputRef && !n.InputLost() {
			return nil, &CorruptError{Reason: "input does not match its checksum"}
		}
	}
	if isPlaceholder(r.checkpoint()) {
		n.More = r.cloneMore()
		if n.More.Checkpoint = stored.checkpoint(); newPayloadRef(n.More.Checkpoint) != r.checkpointRef && !n.isLost(n.More.Checkpoint) {
			return nil, &CorruptError{Reason: "checkpoint does not match its checksum"}
		}
	}
	if n.More.failuresEvicted() {
		if n.More = n.More.withFailuresOf(stored.More); n.More.failuresEvicted() {
			return nil, &CorruptError{Reason: "attempt history or last error does not match its checksum"}
		}
	}
	return &n, nil
}

// Load restores the parts of runs that were dropped from memory to save
// space. It replaces each affected element of runs with a complete copy, reading
// the missing data from e.Source. It does not use the [State], so it needs no
// lock. e may be nil if nothing was dropped from these runs.
//
// Load stops at the first error, which names the run. [ErrCorrupt] means that the
// data on disk is not what was dropped. Either the disk is corrupt, or the caller's
// copy of the run is outdated. Data that a repair has already marked as lost causes
// no error; see [Run.PayloadLost].
func (e *Eviction) Load(runs []*Run) error {
	var ids []RunID
	for _, r := range runs {
		if r.Evicted() {
			ids = append(ids, r.ID)
		}
	}
	if len(ids) == 0 {
		return nil
	}

	stored, readErr := e.Source.StoredRuns(ids)
	for i, r := range runs {
		if !r.Evicted() {
			continue
		}
		loaded, err := r, readErr
		if len(stored) > 0 || readErr == nil {
			loaded, err = r.withPayloadsOf(stored[0])
		}
		if err != nil {
			return fmt.Errorf("load input of run %v: %w", r.ID, err)
		}
		runs[i], stored = loaded, stored[1:]
	}
	return nil
}

// LoadFlush prepares f, a batch of state changes, to be committed to disk. A commit
// writes whole runs, but their inputs and checkpoints may have been dropped from
// memory. LoadFlush reads that data from e.Source and returns the completed batch.
// e may be nil if nothing was dropped.
//
// If the commit fails, retry it with the returned Flush. Do not call LoadFlush
// again, because the failed commit may have overwritten the data in e.Source.
func (e *Eviction) LoadFlush(f *Flush) (*Flush, error) {
	if !f.Evicted() {
		return f, nil
	}

	runs := make([]*Run, len(f.Runs))
	for i := range f.Runs {
		runs[i] = f.Runs[i].Run
	}
	if err := e.Load(runs); err != nil {
		return nil, err
	}

	loaded := *f // readers of the state still use f
	loaded.Runs = slices.Clone(f.Runs)
	for i, r := range runs {
		loaded.Runs[i].Run = r
	}
	return &loaded, nil
}

// Evicted reports whether any run in f has had its payload dropped from memory.
func (f *Flush) Evicted() bool {
	return slices.ContainsFunc(f.Runs, func(c ChangedRun) bool { return c.Run.Evicted() })
}
