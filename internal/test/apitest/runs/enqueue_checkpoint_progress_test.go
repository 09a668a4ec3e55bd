package runs_test

import (
	"context"
	"encoding/binary"
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// nonceCodec never encodes a value the same way twice, like a cipher.
type nonceCodec struct{ nonce *atomic.Uint64 }

func (c nonceCodec) Encode(_ context.Context, _ scheduler.Run, plain []byte) ([]byte, error) {
	return append(binary.BigEndian.AppendUint64(nil, c.nonce.Add(1)), plain...), nil
}

func (nonceCodec) Decode(_ context.Context, _ scheduler.Run, data []byte) ([]byte, error) {
	return data[8:], nil
}

var crawl = scheduler.NewJob[string]("crawl", apitest.ExactBackoff(time.Second, 5))

// doCrawl saves the checkpoints that its input specifies, and waits to be canceled.
func doCrawl(ctx context.Context, how string) error {
	x := scheduler.Current(ctx)
	var last int
	x.Resume(&last)
	for _, n := range map[string][]int{"same": {1}, "starts over": {1, 2, 3}, "advances": {last, last + 1}, "adds steps": {1}}[how] {
		if err := x.Checkpoint(n); err != nil {
			return err
		}
	}
	if how == "adds steps" {
		for i := range x.Attempt() {
			if _, err := scheduler.Step(ctx, string(rune('a'+i)), func(context.Context) (int, error) { return i, nil }); err != nil {
				return err
			}
		}
		if err := x.Checkpoint(1); err != nil {
			return err
		}
	}
	<-ctx.Done()
	return ctx.Err()
}

// attemptsAfterCrashes crashes the worker of a run six times, and returns its attempts.
func attemptsAfterCrashes(f *fixture, how string) int {
	id := apitest.Enqueue(f.t, f.Scheduler.Scheduler, crawl, how).ID()
	for range 6 {
		f.Advance(5 * time.Second)
		f.CrashWorker()
	}
	attempts := f.get(id).Attempt
	f.must(apitest.ErrOf(f.CancelMany(f.t.Context(), scheduler.RunFilter{Tasks: []string{crawl.Name()}})))
	return attempts
}

func TestCheckpoint_ResetsCrashesOnlyOnProgress(t *testing.T) {
	handler := scheduler.WithFunc(crawl, doCrawl)
	for how, want := range map[string]int{"same": 3, "starts over": 3, "advances": 6, "adds steps": 6} {
		test := func(f *fixture) { apitest.WantEqual(f.t, "attempts", attemptsAfterCrashes(f, how), want) }
		t.Run(how+"/plain", func(t *testing.T) { run(t, test, handler) })
		t.Run(how+"/codec", func(t *testing.T) { run(t, test, handler, scheduler.WithCodec(nonceCodec{new(atomic.Uint64)})) })
	}
}

func TestCheckpoint_UnchangedKeepsInterruptsAcrossRestarts(t *testing.T) {
	run(t, func(f *fixture) {
		id := apitest.Enqueue(f.t, f.Scheduler.Scheduler, crawl, "same").ID()
		for range 3 {
			f.Advance(time.Second)
			f.Outage(time.Second)
		}
		f.Advance(time.Second)
		apitest.WantEqual(f.t, "Interrupts", f.get(id).Interrupts, 3)
		f.must(f.Cancel(f.t.Context(), id))
	}, scheduler.WithDataDir("data"), scheduler.WithFunc(crawl, doCrawl))
}

func TestCheckpoint_AlwaysResetsCrashesAtLevel2(t *testing.T) {
	run(t, func(f *fixture) {
		apitest.WantEqual(f.t, "attempts", attemptsAfterCrashes(f, "same"), 6)
	}, apitest.WithMaxLevel(2), scheduler.WithFunc(crawl, doCrawl))
}
