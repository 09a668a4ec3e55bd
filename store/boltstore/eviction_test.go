package boltstore_test

import (
	"bytes"
	"errors"
	"io"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/boltstore"
)

// Loading reuses its memory every other transaction, so the runs span several.
func TestImage_LoadsEvictingState(t *testing.T) {
	db, err := boltstore.Open(t.TempDir(), boltstore.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()

	spec := &store.Spec{Task: "task", Queue: "queue"}
	f := &store.Flush{Meta: store.Meta{Format: store.Level1, Level: store.Level1, Index: 1}}
	for i := range 600 {
		r := &store.Run{ID: store.NewRunID(time.UnixMilli(int64(i)), [10]byte{}), Spec: spec}
		r.Input = bytes.Repeat([]byte{byte(i)}, []int{0, 10, 25_000}[i%3])
		if i%5 == 0 { // evicted without being packed
			r.More = &store.RunMore{Checkpoint: make([]byte, 100), Steps: &store.Steps{Paused: true}}
		}
		f.Runs = append(f.Runs, store.ChangedRun{ID: r.ID, Run: r})
	}
	noError(t, db.Commit(f, nil))

	img, err := db.Image()
	if err != nil {
		t.Fatal(err)
	}
	eviction := &store.Eviction{CacheBytes: 64 << 10, Source: db}
	plain, evicting := store.NewState(), store.NewEvictingState(eviction)
	noError(t, errors.Join(plain.Load(img), evicting.Load(img)))
	if plain.Digest() != evicting.Digest() || !evicting.LiveRun(f.Runs[599].ID).Evicted() {
		t.Error("want equal digests, with the last run evicted")
	}
	for _, c := range f.Runs {
		if !bytes.Equal(plain.LiveRun(c.ID).Input, c.Run.Input) {
			t.Fatalf("run %v has the wrong input", c.ID)
		}
	}

	if err := img.ScanRuns(func(*store.Run) error { return io.EOF }); !errors.Is(err, io.EOF) {
		t.Errorf("stopped scan: got %v, want the caller's error", err)
	}
}
