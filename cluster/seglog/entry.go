package seglog

import (
	"encoding/binary"
	"errors"
	"time"

	"github.com/hashicorp/raft"
)

// Entry encoding. The index is implied by the position in the frame.
//
//	type 1 | flags 1 | term uvarint | [seconds varint | nanoseconds uvarint] |
//	data length uvarint | extensions length uvarint | data | extensions
const entryHasTimestamp = 1 // flag: AppendedAt is present

func appendEntry(b []byte, l *raft.Log) []byte {
	var flags byte
	if !l.AppendedAt.IsZero() {
		flags |= entryHasTimestamp
	}
	b = append(b, byte(l.Type), flags)

	b = binary.AppendUvarint(b, l.Term)
	if flags&entryHasTimestamp != 0 {
		b = binary.AppendVarint(b, l.AppendedAt.Unix())
		b = binary.AppendUvarint(b, uint64(l.AppendedAt.Nanosecond()))
	}

	b = binary.AppendUvarint(b, uint64(len(l.Data)))
	b = binary.AppendUvarint(b, uint64(len(l.Extensions)))
	b = append(b, l.Data...)
	return append(b, l.Extensions...)
}

// maxEntryOverhead is the maximum number of bytes that appendEntry adds to data and
// extensions.
const maxEntryOverhead = 2 + 5*binary.MaxVarintLen64

var errMalformedEntry = errors.New("malformed log entry")

// decodeEntry decodes the first Raft log entry of b into l and returns the rest of b.
// The slices in l alias b, or are nil if empty. l.AppendedAt is in UTC.
func decodeEntry(b []byte, index uint64, l *raft.Log) ([]byte, error) {
	r := byteReader{b: b}
	*l = raft.Log{Index: index, Type: raft.LogType(r.byte())}

	flags := r.byte()
	l.Term = r.uvarint()
	if flags&entryHasTimestamp != 0 {
		seconds, nanos := r.varint(), r.uvarint()
		if nanos >= uint64(time.Second) {
			return nil, errMalformedEntry
		}
		l.AppendedAt = time.Unix(seconds, int64(nanos)).UTC()
	}

	data, extensions := r.uvarint(), r.uvarint()
	l.Data, l.Extensions = r.bytes(data), r.bytes(extensions)
	if r.malformed || flags&^entryHasTimestamp != 0 {
		return nil, errMalformedEntry
	}
	return r.b, nil
}
