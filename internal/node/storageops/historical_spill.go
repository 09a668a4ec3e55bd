package storageops

import (
	"fmt"
	"os"
	"runtime"
	"syscall"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/boltstore"
)

// A spillFile is a temporary file that holds the run payloads of a point-in-time
// view. The view needs its own copy, because the node's storage may have changed or
// deleted them since.
//
// The file is written while the view is built, and is then safe for concurrent
// reads. A view has no Close, so the file lasts until it is garbage collected.
type spillFile struct {
	dir     string
	file    *os.File // nil until buf first fills
	written int64    // size of file
	buf     []byte   // logically follows the contents of file
	index   map[store.RunID]spillFileRange
}

type spillFileRange struct{ offset, size int64 }

const (
	spillBufferBytes  = 1 << 20
	spillReserveBytes = 256 << 20 // free space left for the Raft log
)

func newSpillFile(dir string) *spillFile {
	return &spillFile{dir: dir, index: make(map[store.RunID]spillFileRange)}
}

// put stores the parts of a run that can be evicted, superseding any earlier ones.
func (s *spillFile) put(r *store.Run) (err error) {
	payloads := store.Run{Input: r.Input}
	if r.More != nil {
		payloads.More = &store.RunMore{Checkpoint: r.More.Checkpoint, Error: r.More.Error, Attempts: r.More.Attempts}
	}
	start := len(s.buf)
	if s.buf, err = payloads.MarshalMsg(s.buf); err != nil {
		return err
	}
	s.index[r.ID] = spillFileRange{s.written + int64(start), int64(len(s.buf) - start)}

	if len(s.buf) < spillBufferBytes {
		return nil
	}
	if err := s.flush(); err != nil {
		return fmt.Errorf("write run inputs of a historical view to a temporary file: %w", err)
	}
	return nil
}

func (s *spillFile) flush() (err error) {
	if boltstore.Free(s.dir) < spillReserveBytes {
		return syscall.ENOSPC
	}
	if s.file == nil {
		if s.file, err = os.CreateTemp(s.dir, cluster.TemporaryFiles); err != nil {
			return err
		}
		if os.Remove(s.file.Name()) != nil { // Windows cannot remove an open file
			runtime.AddCleanup(s, closeAndRemove, s.file)
		}
	}

	_, err = s.file.Write(s.buf)
	s.written, s.buf = s.written+int64(len(s.buf)), s.buf[:0]
	return err
}

func (s *spillFile) discard() {
	if s.file != nil {
		closeAndRemove(s.file)
	}
}

func closeAndRemove(f *os.File) {
	_ = f.Close()
	_ = os.Remove(f.Name()) // leftovers are deleted at startup
}

// StoredRuns implements [store.RunSource]. Each returned Run holds only payload data.
func (s *spillFile) StoredRuns(ids []store.RunID) (runs []*store.Run, err error) {
	defer runtime.KeepAlive(s)
	for _, id := range ids {
		at := s.index[id]
		data := make([]byte, at.size)
		if at.offset >= s.written {
			copy(data, s.buf[at.offset-s.written:])
		} else if _, err := s.file.ReadAt(data, at.offset); err != nil {
			return runs, err
		}

		r := new(store.Run)
		if _, err := r.UnmarshalMsg(data); err != nil {
			return runs, &store.CorruptError{Reason: "temporary file of a historical view: " + err.Error()}
		}
		runs = append(runs, r)
	}
	return runs, nil
}
