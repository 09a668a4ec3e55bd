package boltstore_test

import (
	"fmt"
	"os"
	"time"

	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/boltstore"
)

// This example commits a flush and reloads the state after a restart.
func Example() {
	dir, err := os.MkdirTemp("", "")
	if err != nil {
		panic(err)
	}
	defer os.RemoveAll(dir)
	db, err := boltstore.Open(dir, boltstore.Options{})
	if err != nil {
		panic(err)
	}

	state := store.NewState()
	spec := store.Spec{Task: "mail.send", Queue: "default", Retry: store.Retry{Attempts: 3}}
	state.Apply(1, 1, &store.Batch{Level: store.FormatLevel, Commands: []store.Command{
		{Kind: store.KindOpenSession, Open: &store.OpenSession{Node: "a", Tasks: []string{"mail.send"}}},
		{Kind: store.KindEnqueue, Enqueue: &store.Enqueue{
			Specs: [][]byte{spec.Encode()},
			Runs:  []store.NewRun{{ID: store.NewRunID(time.UnixMilli(0), [10]byte{1})}},
		}},
	}})
	flush := state.TakeFlush()
	if err := db.Commit(flush, []byte("configuration")); err != nil {
		panic(err)
	}
	state.Flushed(flush)
	if err := db.Close(); err != nil {
		panic(err)
	}

	db, err = boltstore.Open(dir, boltstore.Options{})
	if err != nil {
		panic(err)
	}
	defer db.Close()
	img, err := db.Image()
	if err != nil {
		panic(err)
	}
	loaded := store.NewState()
	if err := loaded.Load(img); err != nil {
		panic(err)
	}
	fmt.Println(loaded.Live(), "run at index", loaded.Meta().Index)
	fmt.Println(loaded.Digest() == state.Digest())
	// Output:
	// 1 run at index 1
	// true
}
