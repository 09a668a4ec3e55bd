package store

import (
	"encoding/binary"
	"math/bits"
)

// finishedRunIndex locates the finished runs in Flush.Runs by ID. Every run is
// inserted and few are looked up, so it is a linear-probing table of positions,
// which is much cheaper to write than a map. Its size is a power of two and it is
// at most half full.
type finishedRunIndex struct {
	slots []uint32 // 1 + position in the list; 0 if free
	n     int
}

const minFinishedSlots = 64

func newFinishedRunIndex(n int) finishedRunIndex {
	size := minFinishedSlots
	for size < 2*n {
		size *= 2
	}
	return finishedRunIndex{slots: make([]uint32, size)}
}

// homeSlot returns the first hash table index to probe for a run. It hashes the whole
// ID, because caller-chosen IDs may differ in only a few bits.
func (x *finishedRunIndex) homeSlot(id *RunID) int {
	high, low := bits.Mul64(binary.BigEndian.Uint64(id[:8])^0x9e3779b97f4a7c15, binary.BigEndian.Uint64(id[8:])^0xd1b54a32d192ed03)
	return int(high^low) & (len(x.slots) - 1)
}

func (x *finishedRunIndex) add(list []ChangedRun, pos uint32) {
	if 2*x.n < len(x.slots) {
		x.put(&list[pos].ID, pos)
		return
	}
	*x = newFinishedRunIndex(len(x.slots))
	for at := range list {
		if list[at].Final { // includes the new run
			x.put(&list[at].ID, uint32(at))
		}
	}
}

func (x *finishedRunIndex) put(id *RunID, pos uint32) {
	i := x.homeSlot(id)
	for x.slots[i] != 0 {
		i = (i + 1) & (len(x.slots) - 1)
	}
	x.slots[i] = pos + 1
	x.n++
}

// find returns a finished run's latest record, or nil if it is absent or pruned.
func (x *finishedRunIndex) find(list []ChangedRun, id RunID) (last *ChangedRun) {
	if x.n == 0 {
		return nil
	}
	pos := uint32(0)
	for i := x.homeSlot(&id); x.slots[i] != 0; i = (i + 1) & (len(x.slots) - 1) {
		if at := x.slots[i]; at > pos && list[at-1].ID == id && list[at-1].Final {
			pos, last = at, &list[at-1]
		}
	}
	return last
}
