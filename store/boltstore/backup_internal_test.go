package boltstore

import (
	"errors"
	"os"
	"strings"
	"sync/atomic"
	"testing"
)

// stopAfter is an endless reader that sets stop after left bytes.
type stopAfter struct {
	left int
	stop *atomic.Bool
}

func (r *stopAfter) Read(b []byte) (int, error) {
	if r.left -= len(b); r.left <= 0 {
		r.stop.Store(true)
	}
	return len(b), nil
}

// Shutdown must not wait for a large backup.
func TestInterruptibleFile_StopsBetweenChunks(t *testing.T) {
	f, err := os.Create(t.TempDir() + "/copy")
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	var stop atomic.Bool
	w := &cancelableFileWriter{f, &stop}
	n, err := w.ReadFrom(&stopAfter{copyChunkBytes / 2, &stop})
	if n != copyChunkBytes || !errors.Is(err, ErrClosed) {
		t.Errorf("got %d bytes and %v, want one chunk and %v", n, err, ErrClosed)
	}
	stop.Store(false)
	if n, err := w.ReadFrom(strings.NewReader("all")); n != 3 || err != nil {
		t.Errorf("a short source: got %d bytes and %v, want all of it", n, err)
	}
}
