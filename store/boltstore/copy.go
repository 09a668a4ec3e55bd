package boltstore

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"sync/atomic"
	"syscall"

	"github.com/cespare/xxhash/v2"
	"go.etcd.io/bbolt"

	"github.com/escapement-go/scheduler/internal/disk"
	"github.com/escapement-go/scheduler/store"
)

// A copy is the file, followed by a trailer: so that a copy cut short or changed
// on its way is not taken for a state. bbolt ignores what follows its pages: a
// copy that is named state.db in a folder of its own can be opened.
const (
	trailerMagic = "escapement copy\x01"
	trailerSize  = len(trailerMagic) + 8
)

// Backup writes a copy of everything, as of one commit, and returns its position
// and configuration. The copy is made in the store's folder first, so that a slow
// w does not hold up anything. Commits go on meanwhile. [Store.Close] ends it.
//
// A copy that would take more than three quarters of what is free there is refused with
// ENOSPC: the log, which is mostly on the same disk, must have room.
func (s *Store) Backup(w io.Writer) (store.Meta, []byte, error) {
	temp, err := tempFile(s.dir)
	if err != nil {
		return store.Meta{}, nil, fmt.Errorf("copy: %w", err)
	}
	defer os.Remove(temp.Name()) //nolint:errcheck // it is swept when the folder is opened next
	defer temp.Close()           //nolint:errcheck // nothing of it is kept

	var h head
	err = s.view(func(tx *bbolt.Tx) (err error) {
		if h.meta, err = readMetaRow(tx); err != nil {
			return err
		}
		config, err := lookup(tx.Bucket([]byte(configBucket)), configBucket, configKey)
		if config != nil {
			h.config = bytes.Clone(config)
		}
		if err != nil {
			return err
		}

		// The log needs room on this disk more than a copy does.
		if size, room := tx.Size(), Free(s.dir); size > room/4*3 {
			return fmt.Errorf("it takes %d bytes, and %d are free: %w", size, room, syscall.ENOSPC)
		}

		_, err = tx.WriteTo(&interruptible{temp, &s.closing})
		return err
	})

	if err == nil {
		_, err = temp.Seek(0, io.SeekStart)
	}
	if err == nil {
		err = sendCopy(w, temp)
	}
	if err != nil {
		return store.Meta{}, nil, fmt.Errorf("copy: %w", err)
	}
	return h.meta, h.config, nil
}

// An interruptible file is written in pieces, until stop is set.
type interruptible struct {
	f    *os.File
	stop *atomic.Bool
}

// pieceSize is how much is written at once, bytes.
const pieceSize = 16 << 20

func (w *interruptible) Write(b []byte) (int, error) {
	if w.stop.Load() {
		return 0, ErrClosed
	}
	return w.f.Write(b)
}

// ReadFrom implements [io.ReaderFrom], by which the system copies from file to file.
func (w *interruptible) ReadFrom(r io.Reader) (n int64, err error) {
	from := io.LimitedReader{R: r, N: math.MaxInt64}
	if limited, is := r.(*io.LimitedReader); is { // the system has to see the file in it
		from = *limited
	}

	for from.N > 0 && err == nil {
		if w.stop.Load() {
			return n, ErrClosed
		}
		var piece int64
		piece, err = io.CopyN(w.f, from.R, min(from.N, pieceSize))
		from.N -= piece
		n += piece
	}

	if errors.Is(err, io.EOF) {
		err = nil
	}
	return n, err
}

func sendCopy(w io.Writer, r io.Reader) error {
	hash := xxhash.New()
	if _, err := io.Copy(io.MultiWriter(w, hash), r); err != nil {
		return err
	}
	trailer := binary.LittleEndian.AppendUint64([]byte(trailerMagic), hash.Sum64())
	_, err := w.Write(trailer)
	return err
}

// Restore replaces everything by a copy that [Store.Backup] made, read to its
// end. The old state stays until the new one is durable, and stays for good if
// that fails; only when making the file's new name durable fails is the new state
// there together with an error.
// Errors: [ErrCorrupt] for a copy that is cut short or changed, [ErrNewer],
// [ErrClosed], those of r and of the operating system.
func (s *Store) Restore(r io.Reader) error {
	s.writing.Lock()
	defer s.writing.Unlock()
	if err := s.replace(r); err != nil {
		return fmt.Errorf("restore: %w", err)
	}
	return nil
}

func (s *Store) replace(r io.Reader) error {
	if s.file == nil && errors.Is(s.err, ErrClosed) {
		return s.err
	}

	temp, err := tempFile(s.dir)
	if err != nil {
		return err
	}
	defer os.Remove(temp.Name()) //nolint:errcheck // after the rename there is nothing of this name
	if err := errors.Join(receiveCopy(temp, r), temp.Close()); err != nil {
		return err
	}

	// It is locked under its first name, so nobody can come between.
	f, err := openFile(temp.Name())
	if err != nil {
		return err
	}
	f, head, err := readOrMigrate(f, temp.Name())
	if err != nil {
		return err
	}
	if err := os.Rename(temp.Name(), s.path()); err != nil {
		return errors.Join(err, f.close(false))
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	if s.file != nil {
		_ = s.file.close(false) // it has no name any more
	}
	s.file, s.head, s.err, s.retry = f, head, nil, false
	s.tallies = tallies{} // its transactions have other numbers
	return disk.SyncDir(s.dir)
}

// CheckCopy reads a copy that [Store.Backup] has written to a file, from the disk where the
// system allows that. Errors: [ErrCorrupt], those of the operating system.
func CheckCopy(path string) error {
	uncache(path)
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(readCopy(io.Discard, f), f.Close())
}

// receiveCopy writes the file in a copy to f and checks its trailer.
func receiveCopy(f *os.File, r io.Reader) error {
	if err := readCopy(f, r); err != nil {
		return err
	}
	return f.Sync()
}

// readCopy writes what is in a copy to w, and checks its trailer.
func readCopy(w io.Writer, r io.Reader) error {
	hash := xxhash.New()
	held := &holder{w: io.MultiWriter(w, hash)}
	if _, err := io.Copy(held, r); err != nil {
		return err
	}
	want := binary.LittleEndian.AppendUint64([]byte(trailerMagic), hash.Sum64())
	if at := len(trailerMagic) - 1; len(held.tail) == trailerSize && bytes.Equal(held.tail[:at], want[:at]) && held.tail[at] > want[at] {
		return fmt.Errorf("%w: backup has version %d, this build reads up to %d", ErrNewer, held.tail[at], want[at])
	}
	if !bytes.Equal(held.tail, want) {
		return damaged("the copy is cut short or changed")
	}
	return nil
}

// A holder passes on all that is written to it, except the last trailerSize bytes.
type holder struct {
	w    io.Writer
	tail []byte
}

func (h *holder) Write(p []byte) (int, error) {
	h.tail = append(h.tail, p...)
	if n := len(h.tail) - trailerSize; n > 0 {
		if _, err := h.w.Write(h.tail[:n]); err != nil {
			return 0, err
		}
		h.tail = append(h.tail[:0], h.tail[n:]...)
	}
	return len(p), nil
}
