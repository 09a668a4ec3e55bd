// Command replay records random logs with one release and replays them with
// another. It is compiled against both, so it uses only their common API.
//
//	replay record FILE
//	replay verify FILE
//
// Verify prints one line for each log whose replay diverges.
package main

import (
	"bytes"
	"encoding/gob"
	"fmt"
	"hash/fnv"
	"os"

	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/storetest"
)

const (
	seeds   = 40
	entries = 1000
)

type entry struct {
	Batch  []byte
	Effect effect
}

// An effect summarizes all that replicas must agree on after a Raft log entry.
type effect struct {
	Results       string
	Events, State uint64
}

func main() {
	var logs [seeds][]entry
	if os.Args[1] == "record" {
		for seed := range logs {
			logs[seed] = record(uint64(seed))
		}
		f := must(os.Create(os.Args[2]))
		check(gob.NewEncoder(f).Encode(logs))
		check(f.Close())
		return
	}

	check(gob.NewDecoder(must(os.Open(os.Args[2]))).Decode(&logs))
	for seed, log := range logs {
		state := store.NewState()
		for i, e := range log {
			if got, _ := apply(state, e.Batch); got != e.Effect {
				fmt.Printf("seed %d, entry %d: got %+v, want %+v\n", seed, i+1, got, e.Effect)
				break
			}
		}
	}
}

func record(seed uint64) (log []entry) {
	state, g := store.NewState(), storetest.NewGenerator(seed)
	g.Steps, g.Leaps = seed%4 != 0, seed%3 == 0
	for range entries {
		batch := must(store.EncodeBatch(nil, g.Next(state)))
		result, events := apply(state, batch)
		g.Observe(state.Meta().Index, events)
		log = append(log, entry{batch, result})
	}
	return log
}

func apply(state *store.State, batch []byte) (effect, []store.Event) {
	results, events := state.Apply(state.Meta().Index+1, 1, must(store.DecodeBatch(bytes.Clone(batch))))

	var encoded []byte
	for _, r := range results {
		encoded = must(r.MarshalMsg(encoded))
	}

	// Finished runs and ticks are not part of the state's digest.
	h := fnv.New64a()
	for _, e := range events {
		fmt.Fprintf(h, "%d %d %d %d", e.Kind, e.Outcome, e.Session, e.Fence)
		if e.Run != nil {
			h.Write(must(e.Run.MarshalMsg(nil)))
		}
		if e.Tick != nil {
			h.Write(must(e.Tick.MarshalMsg(nil)))
		}
	}
	return effect{Results: fmt.Sprintf("%q", encoded), Events: h.Sum64(), State: state.Digest()}, events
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
