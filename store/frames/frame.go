// Package frames encodes a state's records as a stream of checksummed frames.
// Archive segments and memstore backups use this format.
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

// A frame is a body length (4 bytes), a kind (1 byte), a checksum of length, kind
// and body (8 bytes), and the body.
const headerBytes = 4 + 1 + 8

// Frame kinds. Their values are stored, so never renumber them. A state snapshot
// consists of the kinds from [Meta] to [LiveEnd], which are loaded in that order.
const (
	Head byte = iota + 1 // header of an archive segment
	Meta
	Arrivals // a page of recent run IDs
	Queue
	Pace // a rate limiter's state
	Run
	Schedule
	Session
	Unique
	Calendar
	Record
	Task
	Segment
	LiveEnd // ends the snapshot
	Entry   // a Raft log entry
	Digest  // the state hash that ends a recorded log

	Config // this and the following are used by backups
	Version
	Final // a finished run
	Tick
	Event
	End
)

// maxBody keeps a corrupt length from causing a huge allocation. No entry or record
// exceeds it.
const maxBody = 64 << 20

func checksum(header, body []byte) uint64 {
	h := xxhash.New()
	_, _ = h.Write(header) // xxhash never fails
	_, _ = h.Write(body)
	return h.Sum64()
}

// Append appends a length-prefixed, checksummed record to b; put appends its body.
func Append(b []byte, kind byte, put func([]byte) ([]byte, error)) ([]byte, error) {
	at := len(b)
	b = append(b, make([]byte, headerBytes)...)
	b, err := put(b)
	if err != nil {
		return b[:at], err
	}
	header, body := b[at:at+headerBytes], b[at+headerBytes:]
	if len(body) > maxBody {
		return b[:at], fmt.Errorf("record of %d bytes exceeds the frame size limit", len(body))
	}
	binary.LittleEndian.PutUint32(header, uint32(len(body)))
	header[4] = kind
	binary.LittleEndian.PutUint64(header[5:], checksum(header[:5], body))
	return b, nil
}

// ErrTorn reports a frame that is truncated or fails its checksum.
var ErrTorn = errors.New("truncated or corrupt frame")

// GoesOn reports whether a valid record of the given kind follows one that failed to
// read. If so, the failure was corruption rather than an interrupted final write.
// rest is the file's content, starting at the failed record.
//
// A read can also fail because the record is still being written. If rest starts with
// a valid record, that write has since completed, and GoesOn returns false.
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

// A Reader reads length-prefixed, checksummed records (frames) from a stream.
type Reader struct {
	Rest func() // optional throttling hook, called periodically while reading a snapshot

	r    *bufio.Reader
	End  int64 // offset after the last valid frame
	kind byte  // kind of the peeked frame, or 0
	body []byte
}

// NewReader returns a reader with the given buffer size, after checking that r
// starts with magic. A magic string ends with a version byte and a newline.
// Errors: [store.ErrCorrupt], [store.ErrNewer], read errors.
func NewReader(r io.Reader, magic string, bufferSize int) (*Reader, error) {
	f := &Reader{r: bufio.NewReaderSize(r, bufferSize), End: int64(len(magic))}
	signature := make([]byte, len(magic))
	_, err := io.ReadFull(f.r, signature)
	if isReadError(mapTruncation(err)) {
		return nil, err
	}
	if at := len(magic) - 2; err == nil && at > 0 && string(signature[:at]) == magic[:at] && signature[at] > magic[at] && signature[at+1] == '\n' {
		return nil, fmt.Errorf("%w: file has version %d, this build reads up to %d", store.ErrNewer, signature[at], magic[at])
	}
	if err != nil || string(signature) != magic {
		return nil, &store.CorruptError{Reason: fmt.Sprintf("missing file signature %q", magic)}
	}
	return f, nil
}

// Next returns the next checksummed record. The body is valid until the next call.
// Errors: [io.EOF], [ErrTorn], read errors.
func (f *Reader) Next() (kind byte, body []byte, err error) {
	if f.kind != 0 {
		kind, f.kind = f.kind, 0
		return kind, f.body, nil
	}

	var header [headerBytes]byte
	if _, err := io.ReadFull(f.r, header[:]); err != nil {
		return 0, nil, mapTruncation(err)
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
		return 0, nil, mapTruncation(err)
	}
	if binary.LittleEndian.Uint64(header[5:]) != checksum(header[:5], f.body) {
		return 0, nil, ErrTorn
	}
	f.End += headerBytes + int64(n)
	return header[4], f.body, nil
}

// isReadError reports whether err is an I/O failure rather than a fault in the data.
func isReadError(err error) bool {
	return err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, ErrTorn)
}

func mapTruncation(err error) error {
	if errors.Is(err, io.ErrUnexpectedEOF) {
		return ErrTorn
	}
	return err
}

// Take returns the next checksummed record if it has the given kind. Otherwise ok
// is false and the record is not consumed.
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
