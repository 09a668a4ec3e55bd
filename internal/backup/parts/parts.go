// Package parts defines the format of incremental backups.
//
// A store divides its contents into parts of a few hundred kilobytes or megabytes, so that
// unchanged data gives the same parts each time. A backup location keeps each part once,
// under a name derived from its content. A backup is then only an [Index] of its parts,
// which a restore joins into a stream.
package parts

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"iter"
	"strings"

	"github.com/escapement-go/scheduler/store"
)

// A Digest identifies the content of a part.
type Digest [32]byte

// A Writer receives one backup. A store either writes a self-contained stream to it, or adds
// all of its parts in order.
type Writer interface {
	io.Writer

	// Has reports whether a part is already stored. It does not block.
	Has(d Digest) bool

	// Add appends a part, and may modify data. data may be nil if Has(d) was true. file
	// names the history file that the part holds, if any.
	Add(d Digest, file string, data []byte) error
}

// StreamMagic starts the joined parts of a backup. Each part follows with its length, as 8
// bytes in little endian order, and a length of zero ends the stream. It is never stored.
const StreamMagic = "escapement parts"

// Join returns the stream of the parts that next returns, which ends them with [io.EOF].
func Join(next func() ([]byte, error)) io.Reader {
	return &joiner{next: next, current: strings.NewReader(StreamMagic)}
}

type joiner struct {
	next    func() ([]byte, error)
	current io.Reader
	err     error // follows current
}

func (j *joiner) Read(p []byte) (int, error) {
	for {
		if n, err := j.current.Read(p); n > 0 || err == nil {
			return n, nil
		}
		if j.err != nil {
			return 0, j.err
		}

		var data []byte
		if data, j.err = j.next(); j.err == nil || j.err == io.EOF { //nolint:errorlint // a wrapped EOF is a failure
			j.current = io.MultiReader(bytes.NewReader(binary.LittleEndian.AppendUint64(nil, uint64(len(data)))), bytes.NewReader(data))
		}
	}
}

// Split reverses [Join]. Each part is valid until the next. An error ends the sequence.
func Split(r io.Reader) iter.Seq2[[]byte, error] {
	return func(yield func([]byte, error) bool) {
		var part bytes.Buffer
		_, err := io.CopyN(io.Discard, r, int64(len(StreamMagic)))
		for err == nil {
			var size int64
			if err = binary.Read(r, binary.LittleEndian, &size); err != nil {
				break
			}
			if size <= 0 {
				return
			}
			part.Reset()
			if _, err = io.CopyN(&part, r, size); err == nil && !yield(part.Bytes(), nil) {
				return
			}
		}

		if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
			err = &store.CorruptError{Reason: "snapshot is truncated"}
		}
		yield(nil, err)
	}
}
