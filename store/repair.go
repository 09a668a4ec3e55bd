package store

import (
	"bytes"
	"cmp"
	"iter"

	"github.com/tinylib/msgp/msgp"
)

// A state with an [Eviction] has every field of the backend's live runs except
// their evicted payloads, and it has the checksums of those. Its owner can
// therefore rebuild corrupt rows, and likewise the pages of schedules.

// repairsSource reports whether e, which may be nil, reads from the backend that the state flushes to.
func (e *Eviction) repairsSource() bool { return e != nil && e.Source != nil && e.Spill == nil }

// retainFlushedVersion retains in memory the version of a run that was last written to disk,
// so that the disk copy can be rebuilt if it is corrupt. Call it before changing r.
// It does nothing if r has already changed since that write.
func (t *runTable) retainFlushedVersion(r *Run) {
	if r.lastFlush != t.flushNumber && t.eviction.repairsSource() {
		t.dirty.replaced = append(t.dirty.replaced, cmp.Or(t.decoded[r.ID], r)) // r may be a modified copy
	}
}

// FlushedRuns yields what the disk should contain for each unfinished run, so that
// corrupt storage can be rebuilt from memory. If a run has changed since it was
// written to disk, FlushedRuns yields the written version. It covers the IDs
// strictly between after and before, in no particular order. A yielded run may be
// incomplete; see [Run.Evicted].
//
// [Eviction].Source must be set to the state's storage backend. Log entries may be
// applied during the iteration, but no flush may begin or end.
func (t *runTable) FlushedRuns(after, before RunID) iter.Seq[*Run] {
	return func(yield func(*Run) bool) {
		seen := make(map[RunID]bool)
		visit := func(r *Run) bool {
			unflushed := r.lastFlush == t.flushNumber || t.flushing != nil && r.lastFlush == t.flushNumber-1
			if unflushed || r.ID.Compare(after) <= 0 || r.ID.Compare(before) >= 0 || seen[r.ID] {
				return true
			}
			seen[r.ID] = true
			return yield(r)
		}

		for r := range t.runsAfter(after) {
			if r.ID.Compare(before) >= 0 {
				break
			}
			if !visit(r) {
				return
			}
		}

		// These come last, to include the runs that changed during the loop above.
		for _, f := range t.unflushed() {
			for _, r := range f.replaced {
				if !visit(r) {
					return
				}
			}
		}
	}
}

// retainFlushedSchedule retains old, the version of a schedule before a change, unless the schedule
// has changed since the last flush was taken. old is zero for a new schedule.
func (t *scheduleTable) retainFlushedSchedule(number uint64, old *scheduleEntry) {
	if _, changed := t.dirty.replacedSchedules[number]; changed || !t.repairs {
		return
	}
	if t.dirty.replacedSchedules == nil {
		t.dirty.replacedSchedules = make(map[uint64]*scheduleEntry)
	}

	var retained *scheduleEntry
	if old.rec.Used() {
		retained = new(*old)
	}
	t.dirty.replacedSchedules[number] = retained
}

func encodeFlushedSchedule(s *State, number uint64) (id string, row []byte) {
	e := s.scheduleTable.flushedSchedule(number)
	if e == nil {
		return "", nil
	}
	sc := e.schedule()
	return sc.ID, mustEncode(sc.MarshalMsg(nil))
}

// flushedSchedule returns the stored version of the schedule with the given number, or nil.
func (t *scheduleTable) flushedSchedule(number uint64) *scheduleEntry {
	for _, f := range t.unflushed() {
		if old, changed := f.replacedSchedules[number]; changed {
			return old
		}
	}
	if ref := t.slots.At(number); ref != 0 {
		return new(t.entry(ref))
	}
	return nil
}

// SalvagePayloads tries to recover the parts of the run that were dropped from
// memory; see [Run.Evicted]. It searches data, which holds encoded runs and may be
// corrupt, and returns the run with any intact payloads restored.
//
// r may be nil and is not modified. data is not retained.
func (r *Run) SalvagePayloads(data []byte) *Run {
	return r.replaceEvicted(func(ref payloadRef) []byte {
		header := msgp.AppendBytesHeader(nil, ref.size)
		for rest := data; ; {
			at := bytes.Index(rest, header)
			if at < 0 || len(rest)-at-len(header) < int(ref.size) {
				return placeholder
			}
			if payload := rest[at+len(header):][:ref.size]; newPayloadRef(payload) == ref {
				return bytes.Clone(payload)
			}
			rest = rest[at+1:]
		}
	}, func(m *RunMore) *RunMore { return m.salvageFailures(data) })
}

// MarkPayloadsLost gives up on an input or checkpoint that was dropped from memory and
// whose only copy, on disk, is corrupt. It returns r with each dropped payload replaced
// by a marker that a backend can store; see [Run.PayloadLost]. Dropped attempts and error
// text get markers too, but do not keep the run from executing. r is not modified.
func (r *Run) MarkPayloadsLost() *Run {
	return r.replaceEvicted(func(ref payloadRef) []byte {
		// Retention counts payload sizes, so the marker is padded to the same length.
		marker := append([]byte{lostMarker}, r.ID[:]...)
		return append(marker, make([]byte, max(int(ref.size)-len(marker), 0))...)
	}, (*RunMore).markFailuresLost)
}

// lostMarker is the first byte of the marker that replaces an input or checkpoint
// destroyed by disk corruption. The run's ID comes next. No valid JSON, UTF-8 or
// MessagePack data starts with this byte.
const lostMarker = 0xc1

// PayloadLostReason is the error of a run for which [Run.PayloadLost] is true.
const PayloadLostReason = "the run's input or checkpoint was lost to disk corruption; enqueue a new run"

// PayloadLost reports whether disk corruption destroyed the run's input or checkpoint.
// Such a run must not execute. If [Run.Evicted] is true, call [Eviction.Load] first.
func (r *Run) PayloadLost() bool { return r.InputLost() || r.isLost(r.checkpoint()) }

// InputLost reports whether disk corruption destroyed the run's input. Unlike
// [Run.PayloadLost], it does not check the run's checkpoint.
func (r *Run) InputLost() bool { return r.isLost(r.Input) }

func (r *Run) isLost(payload []byte) bool {
	return len(payload) > len(r.ID) && payload[0] == lostMarker && RunID(payload[1:]) == r.ID
}

// replaceEvicted returns a copy of r in which each payload that was dropped from
// memory is replaced with the result of payloadOf, and dropped failures are restored by
// withFailures. It returns r itself if nothing was dropped.
func (r *Run) replaceEvicted(payloadOf func(payloadRef) []byte, withFailures func(*RunMore) *RunMore) *Run {
	if !r.Evicted() {
		return r
	}
	n := *r
	if isPlaceholder(r.Input) {
		n.Input = payloadOf(r.inputRef)
	}
	if isPlaceholder(r.checkpoint()) {
		n.More = r.cloneMore()
		n.More.Checkpoint = payloadOf(r.checkpointRef)
	}
	if n.More.failuresEvicted() {
		n.More = withFailures(n.More)
	}
	return &n
}
