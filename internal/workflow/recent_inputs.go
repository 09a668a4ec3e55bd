package workflow

import (
	"hash/maphash"
	"sync/atomic"

	"github.com/escapement-go/scheduler/store"
)

// recentInputSlots is the size of a recentInputs, at 8 bytes each.
const recentInputSlots = 1 << 15

var recentInputSeed = maphash.MakeSeed()

// A recentInputs holds fingerprints of the steps that one worker has created, so that the first
// execution counts when its replays are compared. A newer step may overwrite any other. Its
// zero value is ready to use, and it is safe for concurrent use.
type recentInputs [recentInputSlots]atomic.Uint64

// add records a new step with its encoded input.
func (r *recentInputs) add(step store.RunID, input []byte) {
	sum := inputFingerprint(step, input)
	r[sum%recentInputSlots].Store(sum)
}

// has reports whether the worker is known to have given the step its recorded input.
func (r *recentInputs) has(fingerprint uint64) bool {
	return r[fingerprint%recentInputSlots].Load() == fingerprint
}

func inputFingerprint(step store.RunID, input []byte) uint64 {
	return maphash.Comparable(recentInputSeed, step) ^ maphash.Bytes(recentInputSeed, input)
}
