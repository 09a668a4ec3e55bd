package cluster

import (
	"fmt"
	"runtime"
	"slices"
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
	if got, err := estimateSize(&cmd); err != nil || got < len(data)*3/4 || got > len(data)*3/2 {
		t.Errorf("sizeOf = %d, %v, want about %d", got, err, len(data))
	}
}

func TestBatcher_LargeCallSharesEntryWithReports(t *testing.T) {
	for _, tt := range []struct {
		name                 string
		limit                int
		reports, calls, want []int // sizes in bytes
	}{
		{"small calls", 100, []int{50}, []int{20, 21, 22}, []int{50, 20, 21}},
		{"large calls", 100, []int{50}, []int{150, 1}, []int{50, 150}},
		{"large report", 100, []int{250}, []int{150}, []int{250, 150}},
		{"too large to share", 100, []int{251}, []int{150}, []int{251}},
		{"no reports", 100, nil, []int{500, 1}, []int{500}},
		{"more reports queued", 100, []int{60, 61}, []int{150}, []int{60}},
		{"entry limit", MaxEntryBytes, []int{1}, []int{MaxEntryBytes}, []int{1}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			n := new(Node)
			n.cfg.MaxBatchBytes, n.cfg.MaxUnflushed = tt.limit, DefaultMaxUnflushed
			n.flusher = newStateFlusher(n)
			b := newCommandBatcher(n)
			b.remote = new(peerConn)
			for queue, sizes := range map[*proposalQueue][]int{&b.reports: tt.reports, &b.intake: tt.calls} {
				for _, size := range sizes {
					queue.waiters = append(queue.waiters, &pendingProposal{size: size})
				}
			}

			bt, _, _ := b.takeBatch()
			var got []int
			for _, w := range bt.waiters {
				got = append(got, w.size)
			}
			if !slices.Equal(got, tt.want) {
				t.Errorf("batch has calls of %v bytes, want %v", got, tt.want)
			}
		})
	}
}

// An idle batcher must not pin its last entry, which may be megabytes.
func TestBatcher_DoesNotRetainSubmittedBatch(t *testing.T) {
	b, s := newCommandBatcher(new(Node)), new(commandSenderPool)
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
