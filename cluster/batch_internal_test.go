package cluster

import (
	"fmt"
	"runtime"
	"testing"
	"weak"

	"github.com/escapement-go/scheduler/store"
)

// Overestimating the size of steps would keep batches small.
func TestSizeOf_ApproximatesSteps(t *testing.T) {
	add := &store.AddSteps{Specs: [][]byte{(&store.Spec{Task: "leaf", Queue: "q"}).Encode()}}
	for n := range 100 {
		step := store.NewStep{Run: store.NewRun{Input: []byte("1")}, Step: store.Step{Name: fmt.Sprint("leaf ", n)}}
		if n == 99 {
			step.Step.Needs = make([]store.RunID, 99)
		}
		add.Steps = append(add.Steps, step)
	}

	cmd := store.Command{Kind: store.KindAddSteps, Steps: add}
	data, err := store.EncodeBatch(nil, &store.Batch{Commands: []store.Command{cmd}})
	if err != nil {
		t.Fatal(err)
	}
	if got, err := sizeOf(&cmd); err != nil || got < len(data)*3/4 || got > len(data)*3/2 {
		t.Errorf("sizeOf = %d, %v, want about %d", got, err, len(data))
	}
}

// An idle batcher must not pin its last entry, which may be megabytes.
func TestBatcher_DoesNotRetainSubmittedBatch(t *testing.T) {
	b, s := newCommandBatcher(new(Node)), new(batchSenderPool)
	b.senders = s
	bt := &proposalBatch{released: make(chan struct{})}
	stored := weak.Make(bt)
	if !b.markSubmitted(s, bt, []byte("entry")) {
		t.Fatal("markSubmitted = false, want true")
	}

	runtime.GC()
	if stored.Value() != nil {
		t.Error("batch is still reachable")
	}
	runtime.KeepAlive(b)
}
