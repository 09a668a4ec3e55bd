// Command generate records a random workload with the state machine and database
// of commit a39920b. Copy it into an empty directory of that commit's checkout and run:
//
//	go run . SEED ENTRIES >history.zip
//
// The archive holds the log with each command's result, and the database before
// the first entry, halfway and at the end.
package main

import (
	"archive/zip"
	"bytes"
	"os"
	"strconv"

	"github.com/tinylib/msgp/msgp"

	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/boltstore"
	"github.com/escapement-go/scheduler/store/storetest"
)

func main() {
	seed, entries := must(strconv.ParseUint(os.Args[1], 10, 64)), must(strconv.ParseUint(os.Args[2], 10, 64))
	dir := must(os.MkdirTemp("", "generate"))
	defer os.RemoveAll(dir)

	out, db := zip.NewWriter(os.Stdout), must(boltstore.Open(dir, boltstore.Options{}))
	state, g := store.NewState(), storetest.NewGenerator(seed)
	save := func(name string) {
		if f := state.TakeFlush(); f != nil {
			check(db.Commit(f, []byte("members")))
			state.Flushed(f)
		}
		_, _, err := db.Backup(must(out.Create(name)))
		check(err)
	}

	save("empty.db")
	var log []byte
	for index := uint64(1); index <= entries; index++ {
		b := g.Next(state)
		for _, c := range b.Commands {
			adjust(c)
		}
		data := must(store.EncodeBatch(nil, b))
		results, events := state.Apply(index, 1, must(store.DecodeBatch(bytes.Clone(data))))
		g.Observe(index, events)

		log = msgp.AppendBytes(log, data)
		for _, res := range results {
			log = must(res.MarshalMsg(log))
		}
		if index == entries/2 {
			save("half.db")
		}
	}
	save("full.db")
	must(must(out.Create("log")).Write(log))
	check(out.Close())
}

// adjust matches what a real leader proposes, and adds unlimited retries.
func adjust(c store.Command) {
	if c.EndLease != nil {
		c.EndLease.Outcome = store.OutcomeCrashed
	}
	if c.Enqueue == nil {
		return
	}
	for i, raw := range c.Enqueue.Specs {
		if spec, err := new(store.Specs).Intern(raw); err == nil && spec.Retry.Attempts == 4 {
			spec.Retry.Attempts = store.Unlimited
			c.Enqueue.Specs[i] = spec.Encode()
		}
	}
}

func must[T any](v T, err error) T {
	check(err)
	return v
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}
