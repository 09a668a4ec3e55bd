package store

import (
	"encoding/binary"
	"slices"
)

// A scheduleTemplate is the packed form of one schedule, which others store their
// differences from. Similar schedules differ in only a few bytes. It is immutable.
type scheduleTemplate struct {
	spec *Spec
	row  string // the encoded fields except ID and Spec
}

// minEqualRun is the fewest equal bytes that are worth ending a difference for.
const minEqualRun = 3

// appendDelta appends the differences between t.row and row, which has the same length.
// Each is the number of equal bytes before it and its length, as uvarints, and its bytes.
func (t *scheduleTemplate) appendDelta(delta, row []byte) []byte {
	for start, done := 0, 0; start < len(row); start++ {
		if row[start] == t.row[start] {
			continue
		}
		end := start + 1
		for i := end; i < len(row) && i < end+minEqualRun; i++ {
			if row[i] != t.row[i] {
				end = i + 1
			}
		}

		delta = binary.AppendUvarint(delta, uint64(start-done))
		delta = binary.AppendUvarint(delta, uint64(end-start))
		delta = append(delta, row[start:end]...)
		start, done = end, end
	}
	return delta
}

// restore reverses appendDelta. The result reuses buf.
func (t *scheduleTemplate) restore(buf []byte, delta string) []byte {
	buf = slices.Grow(buf[:0], len(t.row)+len(delta))
	buf = append(append(buf, t.row...), delta...)
	row, rest := buf[:len(t.row)], buf[len(t.row):]
	for at := uint64(0); len(rest) > 0; {
		equal, n := binary.Uvarint(rest)
		length, m := binary.Uvarint(rest[n:])
		rest = rest[n+m:]
		copy(row[at+equal:], rest[:length])
		at += equal + length
		rest = rest[length:]
	}
	return row
}
