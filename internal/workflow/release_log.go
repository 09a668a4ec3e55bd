package workflow

import (
	"encoding/binary"
	"math"
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// maxReleases limits a releaseLog, which is stored in the run's record.
const maxReleases = 1 << 16

// unlisted is the position of an outcome that no earlier attempt returned.
const unlisted = math.MaxInt

// A releaseLog holds the order in which a handler's waits returned their outcomes. An
// attempt follows the stored order and extends it. If the attempt deviates, as after a
// retry, it stores its own order, followed by the part that it has not reached.
type releaseLog struct {
	stored    []uint32         // by earlier attempts
	positions map[uint32][]int // in stored, of the outcomes that no wait has claimed
	next      int              // the position in stored that is due
	released  []uint32         // by this attempt
	saved     int              // length of the prefix of released that the run has
	outdated  bool             // the run needs an update even so, as when outcomes were removed
	closed    bool             // further outcomes are not recorded
	version   uint32

	firstReplaced int // position of the first failure known to have been replaced, or unlisted
}

// resolvedVersion is added to the version of an outcome that Resolve has replaced.
const resolvedVersion = 1 << 31

// outcomeKey identifies an outcome of step id in a releaseLog. It is 0 for a zero id,
// and is a storage format.
func outcomeKey(id store.RunID, version uint32) uint32 {
	return binary.BigEndian.Uint32(id[len(id)-4:]) + version
}

func (l *releaseLog) init(order *store.ReleaseOrder) {
	l.firstReplaced = unlisted
	if order == nil {
		return
	}
	l.stored, l.version = order.Outcomes, order.Version
	l.positions = make(map[uint32][]int, len(l.stored))
	for i, key := range l.stored {
		l.positions[key] = append(l.positions[key], i)
	}
}

// claim returns the position at which an earlier attempt returned the outcome, or unlisted.
func (l *releaseLog) claim(key uint32) int {
	for i, position := range l.positions[key] {
		if position >= l.next {
			l.positions[key] = l.positions[key][i+1:]
			return position
		}
	}
	return unlisted
}

// due returns the key of the outcome that the stored order has next, or 0.
func (l *releaseLog) due() uint32 {
	if l.next >= len(l.stored) {
		return 0
	}
	return l.stored[l.next]
}

// lists reports whether the rest of the stored order has the outcome.
func (l *releaseLog) lists(key uint32) bool {
	positions := l.positions[key]
	return len(positions) > 0 && positions[len(positions)-1] >= l.next
}

// skip removes the outcome that is due.
func (l *releaseLog) skip() { l.next, l.outdated = l.next+1, true }

func (l *releaseLog) noteReplaced(key uint32) {
	if positions := l.positions[key]; len(positions) > 0 {
		l.firstReplaced = min(l.firstReplaced, positions[0])
	}
}

// replaying reports whether stored outcomes remain to be returned.
func (l *releaseLog) replaying() bool { return l.next < len(l.stored) }

// overtakes reports whether the stored order has other outcomes due before position.
func (l *releaseLog) overtakes(position int) bool { return l.next < min(position, len(l.stored)) }

// add appends an outcome, unless key is 0. It returns false if the log is full.
func (l *releaseLog) add(key uint32, position int) bool {
	switch {
	case key == 0, l.closed:
		return true
	case position == unlisted && len(l.released) >= maxReleases:
		return false
	case position == l.next && !l.unsaved():
		l.saved++
	}
	if l.released = append(l.released, key); position != unlisted {
		l.next = max(l.next, position+1)
	}
	return true
}

// retract removes the outcomes of steps that were discarded without being stored.
func (l *releaseLog) retract(dropped lazySet[store.RunID]) {
	if len(dropped) == 0 {
		return
	}
	var keys lazySet[uint32]
	for id := range dropped {
		keys.add(outcomeKey(id, 0))
	}
	isDropped := func(key uint32) bool { return keys[key] }
	if first := slices.IndexFunc(l.released, isDropped); first >= 0 {
		l.outdated = l.outdated || first < l.saved
		l.released, l.saved = slices.DeleteFunc(l.released, isDropped), min(l.saved, first)
	}
}

// markUnsaved causes an update, for the sake of what is stored with it.
func (l *releaseLog) markUnsaved() { l.outdated = true }

func (l *releaseLog) unsaved() bool { return l.saved < len(l.released) || l.outdated }

// update returns the change to store, or nil, and the argument for commit.
func (l *releaseLog) update() (_ *store.ReleaseOrder, released int) {
	if !l.unsaved() {
		return nil, l.saved
	}
	l.version++
	return &store.ReleaseOrder{Version: l.version, From: uint32(l.saved), Outcomes: slices.Concat(l.released[l.saved:], l.stored[l.next:])}, len(l.released)
}

// commit records that an update was stored.
func (l *releaseLog) commit(released int) { l.saved, l.outdated = max(l.saved, released), false }
