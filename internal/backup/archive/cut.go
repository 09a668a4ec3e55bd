package archive

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// A Cut finds the log position that corresponds to a wall time.
//
// That is normally the entry before the first one with a later timestamp. But a
// clock that ran ahead and was corrected leaves such entries in the middle of the
// log. The cut therefore moves past them if the log resumes between the cut's
// timestamp and the target time, or has an entry stamped exactly at the target. If the
// log resumes earlier, the target time occurred twice, and the first occurrence is used.
type Cut struct {
	Index  uint64 // the last entry to include
	Wall   int64  // the latest timestamp among those included, up to the target, in Unix ns
	Passed bool   // an entry after Index has a later timestamp than the target

	target   int64
	previous int64 // timestamp of the last entry observed
	repeated int64 // the latest timestamp of a second occurrence, or 0
}

// repeatWindow is how close to the cut an excluded entry's timestamp must be to count as
// a second occurrence. An earlier one comes from a clock that was briefly far behind.
const repeatWindow = int64(time.Minute)

// NewCut starts a search for target at a position with the timestamp wall, both in Unix ns.
func NewCut(target int64, index uint64, wall int64) Cut {
	return Cut{Index: index, Wall: wall, target: target, previous: wall}
}

// Observe takes the next entry's index and timestamp, which is 0 if it has none.
// Entries may be skipped if their timestamps increase and do not cross the target.
func (c *Cut) Observe(index uint64, wall int64) {
	if wall == 0 {
		if !c.Passed {
			c.Index = index
		}
		return
	}

	setBack := c.previous > c.target
	switch c.previous = wall; {
	case wall > c.target:
		c.Passed = true
	case !c.Passed, wall > c.Wall && (setBack || wall == c.target):
		c.Index, c.Wall, c.Passed, c.repeated = index, max(c.Wall, wall), false, 0
	case wall > c.Wall-repeatWindow:
		c.repeated = max(c.repeated, wall)
	}
}

// Warnings describes a second occurrence of the target time, if there is one.
func (c *Cut) Warnings() []string {
	if c.repeated == 0 {
		return nil
	}
	return []string{fmt.Sprintf("the clock was set back, so the requested time occurred twice and the first occurrence was used; for the second, restore to exactly %s",
		time.Unix(0, c.repeated).UTC().Format(time.RFC3339Nano))}
}

// cutAt searches the log for time t, starting at a segment. An error is the gap or
// corruption that ended the search before t.
func (a *Archive) cutAt(from *Segment, t time.Time) (Cut, error) {
	cut, seen := NewCut(t.UnixNano(), from.Index, from.Meta.Wall), from.Index
	observe := func(e store.Entry) bool {
		cut.Observe(e.Index, e.Wall())
		seen = e.Index
		return true
	}
	for e, err := range a.Entries(from.Index) {
		if err != nil {
			return cut, err
		}
		if observe(e); cut.Passed {
			break
		}
	}
	if !cut.Passed {
		return cut, nil
	}

	// Look for a correction of the clock up to the end of the next segment, and then
	// only in segments whose ends suggest one.
	segments := slices.SortedStableFunc(slices.Values(a.Segments), func(x, y Segment) int { return cmp.Compare(x.Index, y.Index) })
	next := slices.IndexFunc(segments, func(s Segment) bool { return s.Index >= seen })
	for i, s := range segments {
		if s.Last > seen && (next < 0 || i <= next || !cut.Passed || !s.To.After(t) || s.To.Before(s.From)) {
			_, _ = s.read(seen, observe) // a replay reports corruption before the cut
		}
	}
	return cut, nil
}
