package engine

import (
	"iter"
	"math"
	"math/bits"
)

// Dimensions of the hierarchical timing wheel. Each level groups timers into slots by
// due time. One slot covers 100 ms at level 0, 20 s at level 1, and 64 times more at
// each further level. The top level's 10.6-year slots span the whole int64 range.
//
// Timers move down a level early and a few at a time, so the lower level needs spare
// room. Each level is therefore as long as at least three slots of the level above.
const (
	tickNanos       = 100_000_000
	levelCount      = 6
	level0Slots     = 600
	upperLevelSlots = 256
	level1SlotTicks = 200
	ratioBits       = 6 // log2 of the slot width ratio of adjacent levels, from level 1 up

	// firstUpperHead is the index of level 1's first list head. Level 0's start at 0.
	firstUpperHead = 640
	headCount      = firstUpperHead + (levelCount-1)*upperLevelSlots

	// tickBias is added to tick numbers so that they are never negative. It keeps
	// time 0 at the start of a slot on every level.
	tickBias = 28 * (level1SlotTicks << ((levelCount - 2) * ratioBits))
)

var _ [chunkSize - headCount]struct{} // the heads fit in the first chunk

// timingWheelLevels tracks which due times each wheel level covers. Level l holds the
// timers due in [edge[l], edge[l+1]); earlier ones are in the [dueSoonTimerHeap]. As
// time passes, the edges advance and timers move to lower levels.
type timingWheelLevels struct {
	edge          [levelCount]uint64 // in ticks
	draining      [levelCount]bool   // the slot just below edge may still hold timers
	cascadedUntil uint64             // everything due before this tick is in the front heap

	occupied [headCount / 64]uint64 // bitmap of non-empty lists
}

func (lv *timingWheelLevels) init(tick uint64) {
	*lv = timingWheelLevels{}
	for l := range levelCount {
		lv.edge[l] = (slotNumber(l, tick) + 2) * slotTicks(l)
	}
	lv.updateCascadedUntil()
}

// tickOf converts ns to ticks, the timing wheel's unit of resolution.
func tickOf(ns int64) uint64 {
	t := ns / tickNanos
	if ns%tickNanos < 0 {
		t--
	}
	return uint64(t + tickBias)
}

// nanosOf returns the start of a timing wheel tick in ns, clamped to math.MinInt64.
func nanosOf(tick uint64) int64 {
	t := int64(tick) - tickBias
	if t < math.MinInt64/tickNanos {
		return math.MinInt64
	}
	return t * tickNanos
}

// slotTicks returns the time that one slot of wheel level l covers, in ticks.
func slotTicks(l int) uint64 {
	if l == 0 {
		return 1
	}
	return level1SlotTicks << ((l - 1) * ratioBits)
}

// slotNumber divides a time, in ticks, by the slot width of wheel level l.
func slotNumber(l int, tick uint64) uint64 {
	if l == 0 {
		return tick
	}
	return tick / level1SlotTicks >> ((l - 1) * ratioBits)
}

func slotListHead(l int, slot uint64) uint32 {
	if l == 0 {
		return uint32(slot % level0Slots)
	}
	return uint32(firstUpperHead + (l-1)*upperLevelSlots + int(slot%upperLevelSlots))
}

// slotsThrough yields the list head of each slot that may hold timers due by tick.
func (lv *timingWheelLevels) slotsThrough(tick uint64) iter.Seq[uint32] {
	return func(yield func(uint32) bool) {
		for l := range levelCount {
			first, count := slotNumber(l, lv.edge[l]), uint64(upperLevelSlots)
			if l == 0 {
				count = level0Slots
			}
			if lv.draining[l] {
				first--
			}
			for slot := first; slot < first+count && slot <= slotNumber(l, tick); slot++ {
				if !yield(slotListHead(l, slot)) {
					return
				}
			}
		}
	}
}

// firstOccupied returns the number of the earliest non-empty slot of wheel level l.
func (lv *timingWheelLevels) firstOccupied(l int) (slot uint64, ok bool) {
	slot = slotNumber(l, lv.edge[l])
	first, count := firstUpperHead+(l-1)*upperLevelSlots, upperLevelSlots
	if l == 0 {
		first, count = 0, level0Slots
	}
	at := int(slotListHead(l, slot))
	if i := lv.firstBit(at, first+count); i >= 0 {
		return slot + uint64(i-at), true
	}
	if i := lv.firstBit(first, at); i >= 0 {
		return slot + uint64(i-at+count), true
	}
	return 0, false
}

// firstBit returns the index of the first non-empty wheel slot in [from, to), or -1.
func (lv *timingWheelLevels) firstBit(from, to int) int {
	for i := from &^ 63; i < to; i += 64 {
		word := lv.occupied[i/64]
		if i < from {
			word &= ^uint64(0) << (from - i)
		}
		if word != 0 {
			if i += bits.TrailingZeros64(word); i < to {
				return i
			}
			return -1
		}
	}
	return -1
}

// nextCascade returns when timers must next move to a finer wheel level: one slot
// width before the start of their slot. ok is false if all slots are empty.
func (lv *timingWheelLevels) nextCascade() (at int64, ok bool) {
	first := uint64(math.MaxUint64)
	for l := range levelCount {
		if slot, ok := lv.firstOccupied(l); ok {
			first = min(first, (slot-1)*slotTicks(l))
		}
	}
	if first == math.MaxUint64 {
		return 0, false
	}
	return nanosOf(first), true
}

func (lv *timingWheelLevels) updateCascadedUntil() {
	lv.cascadedUntil = math.MaxUint64
	for l := range levelCount {
		edge := lv.edge[l]
		if lv.draining[l] {
			edge -= slotTicks(l)
		}
		lv.cascadedUntil = min(lv.cascadedUntil, edge)
	}
}

// cascade moves timers that are nearly due down to wheel levels with narrower slots.
// tick is the current time. It moves at most steps timers (no limit if negative)
// and reports whether it finished.
func (w *Wheel[P]) cascade(tick, ahead uint64, steps int) bool {
	defer w.updateCascadedUntil()
	for l := range levelCount {
		// Empty the slots through the current one (ahead == 1) or the next (2).
		goal := slotNumber(l, tick) + ahead
		for {
			if w.draining[l] {
				slot := slotNumber(l, w.edge[l]) - 1
				if slot >= goal {
					break // draining early, so the rest can wait
				}
				if steps = w.drain(slotListHead(l, slot), steps); steps == 0 {
					return false
				}
				w.draining[l] = false
			}

			slot, ok := w.firstOccupied(l)
			if !ok || slot >= goal {
				w.edge[l] = max(w.edge[l], goal*slotTicks(l))
				break
			}
			w.edge[l], w.draining[l] = (slot+1)*slotTicks(l), true
		}
	}
	return true
}

// drain moves timers to finer levels from the wheel slot whose list starts at head.
// steps is the most that it may move; a negative value means no limit. It returns
// the unused part of steps. A result of 0 means that the slot may still hold timers.
func (w *Wheel[P]) drain(head uint32, steps int) int {
	var batch [64]uint32
	for steps != 0 {
		limit := len(batch)
		if steps > 0 {
			limit = min(limit, steps)
		}
		n := w.unlinkBatch(head, batch[:limit])
		for _, i := range batch[:n] {
			w.insert(i)
		}
		steps -= n
		if w.link(head).next == head {
			w.occupied[head/64] &^= 1 << (head % 64)
			break
		}
	}
	return steps
}

// insert puts timer i in the wheel slot for its due time, or in the heap if it is due
// soon. The timer must not be in a slot already.
func (w *Wheel[P]) insert(i uint32) {
	e := w.entry(i)
	tick := tickOf(e.due)
	node := w.link(i)
	if tick < w.edge[0] {
		node.prev = inFront
		w.front.push(heapItem[P]{due: e.due, seq: e.seq, payload: e.payload, index: i})
		return
	}
	l := 0
	for l < levelCount-1 && tick >= w.edge[l+1] {
		l++
	}
	head := slotListHead(l, slotNumber(l, tick))
	w.occupied[head/64] |= 1 << (head % 64)
	h := w.link(head)
	node.next, node.prev = h.next, head
	w.link(h.next).prev = i
	h.next = i
}

// detach removes pending timer i from its wheel slot. If the timer has moved to the
// [dueSoonTimerHeap], detach only counts it as stale, to be removed later.
func (w *Wheel[P]) detach(i uint32) {
	node := w.link(i)
	if node.prev == inFront {
		w.front.stale++
		return
	}
	w.link(node.prev).next = node.next
	w.link(node.next).prev = node.prev
	if node.prev == node.next && node.prev < firstIndex {
		head := node.prev
		w.occupied[head/64] &^= 1 << (head % 64)
	}
}
