package boltstore

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"

	"github.com/cespare/xxhash/v2"
	"go.etcd.io/bbolt"

	"github.com/escapement-go/scheduler/internal/disk"
	"github.com/escapement-go/scheduler/store"
)

// A backup is the database file followed by a trailer with its hash, which detects
// truncation and corruption. bbolt ignores trailing bytes, so a backup renamed to
// state.db can be opened directly.
const (
	trailerMagic = "escapement copy\x01"
	trailerSize  = len(trailerMagic) + 8
)

// Backup writes a consistent snapshot to w and returns its Meta and cluster
// configuration. It first copies the rows of the database to a temporary file in the
// data directory, so that the snapshot has no free pages and a slow w holds no
// transaction open. Commits continue meanwhile; [Store.Close] aborts the copy.
//
// Backup fails with ENOSPC if the copy would take over three quarters of the free
// space, because the Raft log usually shares the disk. It fails with [ErrCorrupt] if a
// node could not start from the snapshot, so that an unusable backup never displaces a
// good one. Corrupt history rows are copied unchanged.
func (s *Store) Backup(w io.Writer) (store.Meta, []byte, error) {
	h, err := s.backup(w)
	if err != nil {
		return store.Meta{}, nil, fmt.Errorf("write snapshot: %w", err)
	}
	return h.meta, h.config, nil
}

func (s *Store) backup(w io.Writer) (header *databaseHeader, err error) {
	running := s.backups.begin()
	defer s.backups.end(running)
	if err := s.checkOpen(); err != nil {
		return nil, err
	}
	c, err := s.newCopy(s.checkOpen)
	if err != nil {
		return nil, err
	}
	defer c.discard()
	c.file.db.NoSync, c.file.db.NoGrowSync = true, true // the file is discarded after a crash

	var size int64
	err = s.longView(func(tx *bbolt.Tx, h *databaseHeader) error {
		header = h
		if err := c.copyAll(tx, h); err != nil {
			return err
		}
		if err := c.finish(tx, h); err != nil {
			return err
		}
		return c.file.db.View(func(tx *bbolt.Tx) error { size = tx.Size(); return nil })
	})
	if err != nil {
		return nil, err
	}
	return header, writeBackup(w, io.NewSectionReader(c.file.f, 0, size))
}

func writeBackup(w io.Writer, r io.Reader) error {
	hash := xxhash.New()
	if _, err := io.Copy(io.MultiWriter(w, hash), r); err != nil {
		return err
	}
	trailer := binary.LittleEndian.AppendUint64([]byte(trailerMagic), hash.Sum64())
	_, err := w.Write(trailer)
	return err
}

// Restore replaces the database with a snapshot from [Store.Backup], reading r to
// EOF. On error the old database remains, unless only the final directory sync or
// reopen failed. Errors: [ErrCorrupt], [ErrNewer], [ErrClosed], I/O errors.
func (s *Store) Restore(r io.Reader) error {
	s.writeMu.Lock()
	defer s.writeMu.Unlock()
	if err := s.replace(r); err != nil {
		return fmt.Errorf("restore: %w", err)
	}
	return nil
}

func (s *Store) replace(r io.Reader) error {
	if s.file == nil && errors.Is(s.err, ErrClosed) {
		return s.err
	}

	temp, err := createTempFile(s.dir)
	if err != nil {
		return err
	}
	defer os.Remove(temp.Name()) //nolint:errcheck // gone after the rename
	if err := errors.Join(receiveBackup(temp, r), temp.Close()); err != nil {
		return err
	}

	// Lock it before the rename, so that no other process can open it.
	f, err := openFile(temp.Name())
	if err != nil {
		return err
	}
	f, head, err := readOrMigrate(f, temp.Name())
	if err != nil {
		return err
	}
	if !canRenameOpenFiles {
		if err := f.close(false); err != nil {
			return err
		}
		return s.closeAndReplace(temp.Name())
	}
	if err := os.Rename(temp.Name(), s.path()); err != nil {
		return errors.Join(err, f.close(false))
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	if s.file != nil {
		_ = s.file.close(false) // already unlinked
	}
	s.file, s.header, s.err, s.needsReopen = f, head, nil, false
	s.tallies = runCountsCache{} // transaction IDs have changed
	return disk.SyncDir(s.dir)
}

// canRenameOpenFiles reports whether the OS can rename open files. Tests change it.
var canRenameOpenFiles = runtime.GOOS != "windows"

// closeAndReplace closes the database, renames the file at path over it and reopens
// it. If the rename fails, it reopens the old file. The caller holds s.writeMu.
func (s *Store) closeAndReplace(path string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.file != nil {
		_ = s.file.close(false) // every commit is already durable
	}
	s.file, s.tallies = nil, runCountsCache{}

	renameErr := os.Rename(path, s.path())
	s.err = s.open()
	s.needsReopen = s.err != nil
	return errors.Join(renameErr, s.err)
}

// CheckCopy verifies the checksum of a file written by [Store.Backup], bypassing
// the page cache where possible. Errors: [ErrCorrupt], [ErrNewer], I/O errors.
func CheckCopy(path string) error {
	dropPageCache(path)
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(readBackup(io.Discard, f), f.Close())
}

func receiveBackup(f *os.File, r io.Reader) error {
	if err := readBackup(f, r); err != nil {
		return err
	}
	return f.Sync()
}

// readBackup extracts the database file from a backup into w and verifies its checksum.
func readBackup(w io.Writer, backup io.Reader) error {
	const memstoreMagic = "escapement memory"
	r := bufio.NewReader(backup)
	if start, err := r.Peek(len(memstoreMagic)); string(start) == memstoreMagic {
		return fmt.Errorf("the backup of an in-memory scheduler cannot be restored to a data directory: %w", store.ErrInvalid)
	} else if err != nil && !errors.Is(err, io.EOF) {
		return err
	}

	hash := xxhash.New()
	stripper := &trailerStrippingWriter{w: io.MultiWriter(w, hash)}
	if _, err := io.Copy(stripper, r); err != nil {
		return err
	}
	want := binary.LittleEndian.AppendUint64([]byte(trailerMagic), hash.Sum64())
	if at := len(trailerMagic) - 1; len(stripper.tail) == trailerSize && bytes.Equal(stripper.tail[:at], want[:at]) && stripper.tail[at] > want[at] {
		return fmt.Errorf("%w: backup has version %d, this build reads up to %d", ErrNewer, stripper.tail[at], want[at])
	}
	if !bytes.Equal(stripper.tail, want) {
		return corruptf("snapshot is truncated or fails its checksum")
	}
	return nil
}

// A trailerStrippingWriter forwards all but the last trailerSize bytes to w.
type trailerStrippingWriter struct {
	w    io.Writer
	tail []byte
}

func (t *trailerStrippingWriter) Write(p []byte) (int, error) {
	t.tail = append(t.tail, p...)
	if n := len(t.tail) - trailerSize; n > 0 {
		if _, err := t.w.Write(t.tail[:n]); err != nil {
			return 0, err
		}
		t.tail = append(t.tail[:0], t.tail[n:]...)
	}
	return len(p), nil
}
