package archive

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"os"
	"strings"

	"github.com/escapement-go/scheduler/internal/backup/crypt"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/frames"
)

// An age file cannot grow, so an encrypted segment keeps its frames and encrypts their
// bodies. Positions and times stay readable, so that listing, comparing and pruning
// archives needs no key:
//
//	Head     the header, with the ID of the key
//	Meta     the snapshot's position and cluster
//	Record*  pieces of one age file, which holds the snapshot's frames
//	LiveEnd
//	Entry*   one per append: its last index and timestamp, and an age file of its entries
const sealedMagic = "escapement log\x02\n"

// newSegmentReader returns a reader of a segment's frames, and whether it is encrypted.
func newSegmentReader(f *os.File, bufferSize int) (r *frames.Reader, sealed bool, err error) {
	const at = len(magic) - 2
	var version [1]byte
	if _, err := f.ReadAt(version[:], int64(at)); err != nil || version[0] < sealedMagic[at] {
		r, err = newFrameReader(f, bufferSize) // reports the error, if it recurs
		return r, false, err
	}
	r, err = frames.NewReader(f, sealedMagic, bufferSize)
	return r, true, err
}

// writeSealedSnapshot writes the frames from Meta to LiveEnd.
func writeSealedSnapshot(w io.Writer, keys crypt.Keys, at store.Meta, snapshot io.Reader) error {
	at.Nodes, at.Legacy = nil, nil
	meta, err := at.MarshalMsg(nil)
	if err == nil {
		_, err = frameWriter{w, frames.Meta}.Write(meta)
	}
	if err == nil {
		err = keys.Write(frameWriter{w, frames.Record}, func(plain io.Writer) error {
			_, err := io.Copy(plain, snapshot)
			return err
		})
	}
	if err == nil {
		_, err = frameWriter{w, frames.LiveEnd}.Write(nil)
	}
	return err
}

// A frameWriter writes one frame per call.
type frameWriter struct {
	w    io.Writer
	kind byte
}

func (f frameWriter) Write(body []byte) (int, error) {
	frame, err := frames.Append(nil, f.kind, frames.Bytes(body))
	if err == nil {
		_, err = f.w.Write(frame)
	}
	if err != nil {
		return 0, err
	}
	return len(body), nil
}

// openSealedSnapshot takes a reader that is past the header, and returns one of the
// snapshot's own frames.
func openSealedSnapshot(r *frames.Reader, keys crypt.Keys) (*frames.Reader, error) {
	if _, err := frames.ReadMeta(r); err != nil {
		return nil, err
	}
	plain, _, err := keys.Reader(&pieceReader{frames: r})
	if err != nil {
		return nil, err
	}
	return newFrameReader(io.MultiReader(strings.NewReader(magic), plain), segmentBufferSize)
}

// A pieceReader concatenates the bodies of consecutive Record frames.
type pieceReader struct {
	frames *frames.Reader
	rest   []byte
}

func (p *pieceReader) Read(b []byte) (int, error) {
	for len(p.rest) == 0 {
		body, ok, err := p.frames.Take(frames.Record)
		switch {
		case errors.Is(err, io.EOF), errors.Is(err, frames.ErrTorn):
			return 0, &store.CorruptError{Reason: "encrypted state snapshot is truncated or fails its checksum"}
		case err != nil:
			return 0, err
		case !ok:
			return 0, io.EOF
		}
		p.rest = body
	}
	n := copy(b, p.rest)
	p.rest = p.rest[n:]
	return n, nil
}

// A sealedBatch is the body of an Entry frame in an encrypted segment.
type sealedBatch struct {
	last uint64
	wall int64  // of the last entry up to last that has a timestamp
	data []byte // an age file of Entry frames
}

func (s sealedBatch) append(b []byte) ([]byte, error) {
	b = binary.LittleEndian.AppendUint64(b, s.last)
	b = binary.LittleEndian.AppendUint64(b, uint64(s.wall))
	return append(b, s.data...), nil
}

func decodeSealedBatch(body []byte) (sealedBatch, error) {
	if len(body) < 16 {
		return sealedBatch{}, &store.CorruptError{Reason: "encrypted log entries have no position"}
	}
	return sealedBatch{binary.LittleEndian.Uint64(body), int64(binary.LittleEndian.Uint64(body[8:])), body[16:]}, nil
}

// read decrypts the batch and passes on each entry's frame body, until yield returns
// false or an error.
func (s sealedBatch) read(keys crypt.Keys, yield func(body []byte) (bool, error)) (more bool, err error) {
	plain, err := keys.Unseal(s.data)
	if err != nil {
		return false, err
	}
	r, err := newFrameReader(io.MultiReader(strings.NewReader(magic), bytes.NewReader(plain)), headerBufferSize)
	for more = true; more && err == nil; {
		var body []byte
		if _, body, err = r.Next(); errors.Is(err, io.EOF) {
			return true, nil
		} else if err != nil {
			return false, errCorruptFrame
		}
		more, err = yield(body)
	}
	return false, err
}
