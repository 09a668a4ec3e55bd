package store

import (
	"bytes"
	"encoding/binary"
	"slices"
)

// A page, like a stream's tail, is a sequence of fields. Each begins with a uvarint: twice
// its length, plus 1 for a source. A source applies to the items after it, and holds the
// run's ID, a uvarint with the attempt in its low 32 bits and the checkpoint above them,
// and the step's name. Other fields are items.

// An ItemSource identifies the attempt that appended an item.
type ItemSource struct {
	Run     RunID
	Attempt uint32
	Step    string // "" for the handler of the stream's own run

	// Checkpoint is the offset up to which the writer's checkpoint covered its items. It
	// is 0 below format level 4.
	Checkpoint uint32
}

// A StoredItem is an item that was read from a stream.
type StoredItem struct {
	ItemSource
	Offset int64
	Value  []byte // must not be modified
}

func (s *Stream) add(from ItemSource, value []byte) {
	source := make([]byte, 0, 64)
	source = append(binary.AppendUvarint(append(source, from.Run[:]...), uint64(from.Checkpoint)<<32|uint64(from.Attempt)), from.Step...)
	if !bytes.Equal(source, s.Source) {
		s.Source = bytes.Clone(source)
		s.Tail = append(binary.AppendUvarint(s.Tail, uint64(len(source))<<1|1), source...)
	}
	s.Tail = append(binary.AppendUvarint(s.Tail, uint64(len(value))<<1), value...)
	s.Length++
}

// A StreamCursor reads one stream in order. It remembers its place in a page, so that
// following a stream decodes each item once.
type StreamCursor struct {
	Offset int64 // of the next item to return; must not decrease

	page    int   // index in [Stream].Pages, or their number for the tail
	decoded int   // bytes of the page
	items   int64 // in those bytes
	source  ItemSource
}

// Read appends the items from c.Offset to the end of their page to items, and advances c.
// s is the latest known state of a stream of run owner. find returns a page by its ID.
// Errors: those of find; [ErrCorrupt].
func (c *StreamCursor) Read(items []StoredItem, owner RunID, s *Stream, find func(RunID) (*Run, error)) ([]StoredItem, error) {
	if c.Offset >= int64(s.Length) {
		return items, nil
	}
	page, _ := slices.BinarySearch(s.Pages, uint32(c.Offset)+1)
	if page != c.page {
		*c = StreamCursor{Offset: c.Offset, page: page}
	}

	data, first, end := s.Tail, int64(0), int64(s.Length)
	if page > 0 {
		first = int64(s.Pages[page-1])
	}
	if page < len(s.Pages) {
		r, err := find(s.pageID(owner, page))
		if err != nil {
			return items, err
		}
		if !r.Spec.IsStreamPage() || r.Streams() == nil || len(r.Streams().List) != 1 {
			return items, errMalformedPage
		}
		data, end = r.Streams().List[0].Tail, int64(s.Pages[page])
	}

	for first+c.items < end {
		value, ok := c.next(data)
		if !ok {
			return items, errMalformedPage
		}
		if offset := first + c.items - 1; offset >= c.Offset {
			items = append(items, StoredItem{c.source, offset, value})
			c.Offset++
		}
	}
	return items, nil
}

var errMalformedPage = &CorruptError{Reason: "malformed page of a stream"}

// next decodes the next item in data, and the sources before it.
func (c *StreamCursor) next(data []byte) (value []byte, ok bool) {
	for c.decoded < len(data) {
		head, n := binary.Uvarint(data[c.decoded:])
		if n <= 0 || head>>1 > uint64(len(data)-c.decoded-n) {
			break
		}
		start := c.decoded + n
		c.decoded = start + int(head>>1)
		field := data[start:c.decoded:c.decoded]
		if head&1 == 0 {
			c.items++
			return field, true
		}

		id := min(len(RunID{}), len(field))
		attempt, n := binary.Uvarint(field[id:])
		if n <= 0 {
			break
		}
		c.source = ItemSource{RunID(field), uint32(attempt), string(field[id+n:]), uint32(attempt >> 32)}
	}
	return nil, false
}
