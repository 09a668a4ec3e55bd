package archive

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/cespare/xxhash/v2"

	"github.com/escapement-go/scheduler/internal/disk"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/frames"
)

// A head says where a piece stands among the pieces of its node.
type head struct {
	Begun int64 `json:"begun"` // ns wall

	// After is the last entry that the node has archived before. The entries between it and the piece's live state are missing:
	// a gap, which began at Until.
	After uint64 `json:"after,omitempty"`
	Until int64  `json:"until,omitempty"` // ns wall, of the entry After
	Prev  uint64 `json:"prev,omitempty"`  // index at which the piece with this entry begins

	From int64 `json:"from,omitempty"` // ns wall, of a [Recording]
	To   int64 `json:"to,omitempty"`
}

// PieceBytes is how much the entries of a piece take at least, before there is another one.
const PieceBytes = 8 << 20

// A Writer writes the pieces of a node. What [Writer.Append] has returned for is on disk. After an error the same is written
// again by the next call. Not safe for concurrent use.
type Writer struct {
	dir, node string

	file *os.File // nil before the first piece
	end  int64    // of what is on disk
	torn bool     // there may be something behind end
	live int64    // bytes before the entries
	from uint64   // index of the live state
	last uint64   // index of the newest entry, or of the live state
	wall int64    // of it
	buf  []byte

	found uint64 // checksum of the last entry that was there when the piece was opened again, 0 if there was none
}

// New returns a writer that begins without looking at what the node has written before.
func New(dir, node string) *Writer { return &Writer{dir: dir, node: node} }

// Resume opens the newest piece of a node in the folder of a cluster, to go on with it. There need not be one.
func Resume(dir, node string) (*Writer, error) {
	w := New(dir, node)
	pieces, err := List(dir, pieceSuffix)
	if err != nil {
		return nil, err
	}
	pieces = Of(node, pieces)
	if len(pieces) == 0 {
		return w, nil
	}

	path := pieces[len(pieces)-1].Path
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	if err := w.scan(f); err != nil {
		return nil, errors.Join(fmt.Errorf("%s: %w", path, err), f.Close())
	}
	w.file, w.torn = f, true
	if err := w.mend(); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return w, nil
}

// scan finds the end of a piece, and what it has. A power cut may have left a frame that is not whole.
func (w *Writer) scan(f *os.File) error {
	r, err := newFrames(f, wholePiece)
	if err != nil {
		return err
	}
	for {
		kind, body, err := r.Next()
		switch {
		case errors.Is(err, io.EOF), errors.Is(err, frames.ErrTorn):
			if w.live == 0 {
				return &store.CorruptError{Reason: "its live state is damaged"} // it was durable before the file had its name
			}
			w.end = r.End
			return nil
		case err != nil:
			return err
		}

		switch kind {
		case frames.Meta:
			var meta store.Meta
			if _, err := meta.UnmarshalMsg(body); err != nil {
				return &store.CorruptError{Reason: err.Error()}
			}
			w.from, w.last, w.wall = meta.Index, meta.Index, meta.Wall
		case frames.LiveEnd:
			w.live = r.End
		case frames.Entry:
			e, err := decodeEntry(body)
			if err != nil {
				return err
			}
			w.saw(e)
			w.found = xxhash.Sum64(body)
		}
	}
}

// GoesOn reports whether a log that has an entry at the index [Writer.Last] is the one that the piece has been written from. It is to be
// asked right after [Resume].
func (w *Writer) GoesOn(e store.Entry) bool {
	return w.found == 0 || w.found == xxhash.Sum64(appendEntry(nil, e))
}

// saw notes the newest entry.
func (w *Writer) saw(e store.Entry) {
	w.last = e.Index
	if wall := e.Wall(); wall != 0 {
		w.wall = wall
	}
}

// mend cuts off what a write has left that failed.
func (w *Writer) mend() error {
	if !w.torn {
		return nil
	}
	if err := errors.Join(w.file.Truncate(w.end), w.file.Sync()); err != nil {
		return err
	}
	w.torn = false
	return nil
}

// Last returns the index up to which all is on disk, 0 if there is nothing yet.
func (w *Writer) Last() uint64 { return w.last }

// Until returns when the newest entry was stamped.
func (w *Writer) Until() time.Time { return time.Unix(0, w.wall).UTC() }

// Full reports whether it is time for another piece: when the entries take as much as the live state before them, and enough. So a
// moment is near the beginning of a piece, and the archive takes at most twice the log.
func (w *Writer) Full() bool { return w.end-w.live >= max(PieceBytes, w.live) }

// Begin begins a piece with a live state, as [frames.WriteLive] has written it, of an index of the log. After an error the last piece goes on.
func (w *Writer) Begin(now time.Time, at store.Meta, live io.Reader) error {
	if err := os.MkdirAll(w.dir, 0o700); err != nil {
		return err
	}
	temp := filepath.Join(w.dir, Escape(w.node)+".beginning") // whatever ends the process, there is one at most
	f, err := os.OpenFile(temp, os.O_CREATE|os.O_TRUNC|os.O_RDWR, 0o600)
	if err != nil {
		return err
	}

	begun := max(now.UnixNano(), at.Wall)
	size, err := writeBegin(f, head{Begun: begun, After: w.last, Until: w.wall, Prev: w.from}, live)
	err = errors.Join(err, f.Close()) // not everywhere can an open file get another name
	if err != nil {
		return err
	}
	name, err := NextName(w.dir, pieceSuffix, Name{Begun: time.Unix(0, begun), Index: at.Index, Node: w.node})
	if err != nil {
		return err
	}

	path := filepath.Join(w.dir, name)
	if err = errors.Join(os.Rename(temp, path), disk.SyncDir(w.dir)); err == nil {
		f, err = os.OpenFile(path, os.O_RDWR, 0)
	}
	if err != nil {
		_ = os.Remove(path) // what follows goes into the last piece, which must stay the newest
		return err
	}

	old := w.file
	*w = Writer{dir: w.dir, node: w.node, file: f, end: size, live: size, from: at.Index, last: at.Index, wall: at.Wall, buf: w.buf}
	if old != nil {
		_ = old.Close() // all of it is on disk
	}
	return nil
}

// writeBegin writes what stands before the entries of a piece, and returns its size.
func writeBegin(f *os.File, h head, live io.Reader) (int64, error) {
	data, err := json.Marshal(h)
	if err != nil {
		return 0, err
	}
	begin, err := frames.Append([]byte(magic), frames.Head, frames.Bytes(data))
	if err != nil {
		return 0, err
	}
	if _, err := f.Write(begin); err != nil {
		return 0, err
	}
	n, err := io.Copy(f, live)
	return int64(len(begin)) + n, errors.Join(err, f.Sync())
}

// Append writes entries that follow on the last one. Those that are there already are passed over.
func (w *Writer) Append(entries []store.Entry) error {
	if err := w.mend(); err != nil {
		return err
	}
	next := *w
	next.buf = w.buf[:0]
	for _, e := range entries {
		if e.Index <= next.last {
			continue
		}
		next.buf, _ = frames.Append(next.buf, frames.Entry, func(b []byte) ([]byte, error) { return appendEntry(b, e), nil }) // it is not too large
		next.saw(e)
	}
	if len(next.buf) == 0 {
		return nil
	}

	w.torn = true
	if _, err := w.file.WriteAt(next.buf, w.end); err != nil {
		return err
	}
	if err := w.file.Sync(); err != nil {
		return err
	}
	next.end += int64(len(next.buf))
	if cap(next.buf) > 4<<20 { // an entry was very large
		next.buf = nil
	}
	*w = next
	return nil
}

// Close closes the newest piece. All that was appended is on disk.
func (w *Writer) Close() error {
	if w.file == nil {
		return nil
	}
	return w.file.Close()
}

func appendEntry(b []byte, e store.Entry) []byte {
	b = binary.AppendUvarint(b, e.Index)
	b = binary.AppendUvarint(b, e.Term)
	return append(b, e.Data...)
}

// decodeEntry reads an entry, which shares its data with the body.
func decodeEntry(body []byte) (e store.Entry, err error) {
	var n, m int
	if e.Index, n = binary.Uvarint(body); n > 0 {
		e.Term, m = binary.Uvarint(body[n:])
	}
	if n <= 0 || m <= 0 {
		return e, &store.CorruptError{Reason: "an entry has no index"}
	}
	e.Data = body[n+m:]
	return e, nil
}

// Prune removes the pieces of a node that end before a log index.
func Prune(dir, node string, before uint64) error {
	pieces, err := List(dir, pieceSuffix)
	pieces = Of(node, pieces)
	for i := 0; i+1 < len(pieces) && pieces[i+1].Index <= before; i++ {
		err = errors.Join(err, os.Remove(pieces[i].Path))
	}
	return err
}

// Forget removes the files of nodes that are gone, once all of a node were begun before a time.
func Forget(dir string, gone func(node string) bool, before time.Time) error {
	copies, err := List(dir, CopySuffix)
	pieces, wrong := List(dir, pieceSuffix)
	all := append(copies, pieces...)
	for _, f := range all {
		young := func(o File) bool { return o.Node == f.Node && !o.Begun.Before(before) }
		if !gone(f.Node) || slices.ContainsFunc(all, young) {
			continue
		}
		if wrong := os.Remove(f.Path); !errors.Is(wrong, fs.ErrNotExist) { // else another node was quicker
			err = errors.Join(err, wrong)
		}
	}
	return errors.Join(err, wrong)
}
