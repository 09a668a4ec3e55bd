// Package frames writes the records of a state one after another, each with a checksum, and reads them again. Pieces of the archive are made
// of frames, and so are the copies of a store in memory.
package frames

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/cespare/xxhash/v2"

	"github.com/escapement-go/scheduler/store"
)

// A frame is the length of its body (4 bytes), its kind (1 byte), a checksum of all three (8 bytes), and the body.
const headerBytes = 4 + 1 + 8

// The kinds of frames. They are written, and never renumbered. Those from Meta to LiveEnd are a live state, in the order in which a state is
// loaded.
const (
	Head byte = iota + 1
	Meta
	Arrivals
	Queue
	Pace
	Run
	Schedule
	Session
	Unique
	Calendar
	Record
	Task
	Segment
	LiveEnd
	Entry
	Digest // of a recording, at its end

	Config // this and the following are of copies
	Version
	Final
	Tick
	Event
	End
)

// maxBody bounds a frame, so that a damaged length is not allocated. No entry is larger, and no record.
const maxBody = 64 << 20

func checksum(header, body []byte) uint64 {
	h := xxhash.New()
	_, _ = h.Write(header) // xxhash never fails
	_, _ = h.Write(body)
	return h.Sum64()
}

// Append appends a frame whose body is what put appends.
func Append(b []byte, kind byte, put func([]byte) ([]byte, error)) ([]byte, error) {
	at := len(b)
	b = append(b, make([]byte, headerBytes)...)
	b, err := put(b)
	if err != nil {
		return b[:at], err
	}
	header, body := b[at:at+headerBytes], b[at+headerBytes:]
	if len(body) > maxBody {
		return b[:at], fmt.Errorf("a record takes %d bytes", len(body))
	}
	binary.LittleEndian.PutUint32(header, uint32(len(body)))
	header[4] = kind
	binary.LittleEndian.PutUint64(header[5:], checksum(header[:5], body))
	return b, nil
}

// ErrTorn is the end of a file whose last frame is not whole, or not what was written.
var ErrTorn = errors.New("it ends within a frame")

// GoesOn reports whether a whole frame of a kind lies somewhere behind the beginning of rest, and none at it. Then a file that cannot be
// read on there was damaged, and does not end. A frame that is whole there by now was still being written.
func GoesOn(rest []byte, kind byte) bool {
	for i := 0; i+headerBytes < len(rest); i++ {
		header, n := rest[i:i+headerBytes], binary.LittleEndian.Uint32(rest[i:])
		if header[4] != kind || uint64(n) > uint64(len(rest)-i-headerBytes) {
			continue
		}
		if binary.LittleEndian.Uint64(header[5:]) == checksum(header[:5], rest[i+headerBytes:][:n]) {
			return i > 0
		}
	}
	return false
}

// A Reader reads frames.
type Reader struct {
	Rest func() // is called after some records of a live state, of which there may be a million; may be nil

	r    *bufio.Reader
	End  int64 // of the last whole frame
	kind byte  // of the frame that was peeked at; 0: none
	body []byte
}

// NewReader returns a reader with the given buffer size, after checking that r
// starts with magic. A magic string ends with a version byte and a newline.
// Errors: [store.ErrCorrupt], [store.ErrNewer].
func NewReader(r io.Reader, magic string, bytes int) (*Reader, error) {
	f := &Reader{r: bufio.NewReaderSize(r, bytes), End: int64(len(magic))}
	begin := make([]byte, len(magic))
	_, err := io.ReadFull(f.r, begin)
	if at := len(magic) - 2; err == nil && at > 0 && string(begin[:at]) == magic[:at] && begin[at] > magic[at] && begin[at+1] == '\n' {
		return nil, fmt.Errorf("%w: file has version %d, this build reads up to %d", store.ErrNewer, begin[at], magic[at])
	}
	if err != nil || string(begin) != magic {
		return nil, &store.CorruptError{Reason: fmt.Sprintf("it does not begin with %q", magic)}
	}
	return f, nil
}

// Next returns the next frame. The body is valid until the call after it.
// Errors: [io.EOF], [ErrTorn], those of the disk.
func (f *Reader) Next() (kind byte, body []byte, err error) {
	if f.kind != 0 {
		kind, f.kind = f.kind, 0
		return kind, f.body, nil
	}

	var header [headerBytes]byte
	if _, err := io.ReadFull(f.r, header[:]); err != nil {
		return 0, nil, torn(err)
	}
	n := binary.LittleEndian.Uint32(header[:])
	if n > maxBody {
		return 0, nil, ErrTorn
	}
	if uint32(cap(f.body)) < n {
		f.body = make([]byte, n)
	}
	f.body = f.body[:n]
	if _, err := io.ReadFull(f.r, f.body); errors.Is(err, io.EOF) {
		return 0, nil, ErrTorn
	} else if err != nil {
		return 0, nil, torn(err)
	}
	if binary.LittleEndian.Uint64(header[5:]) != checksum(header[:5], f.body) {
		return 0, nil, ErrTorn
	}
	f.End += headerBytes + int64(n)
	return header[4], f.body, nil
}

// torn tells a file that ends from one that cannot be read.
func torn(err error) error {
	if errors.Is(err, io.ErrUnexpectedEOF) {
		return ErrTorn
	}
	return err
}

// Take returns the next frame if it is of a kind; ok is false if it is of another one, which stays.
func (f *Reader) Take(want byte) (body []byte, ok bool, err error) {
	kind, body, err := f.Next()
	if err != nil {
		return nil, false, err
	}
	if kind != want {
		f.kind = kind
		return nil, false, nil
	}
	return body, true, nil
}
