package replay_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/store"
)

// fullInbox has the first letter of each signal that fillInbox sends.
const fullInbox = "abcdefgh"

// fillInbox sends a run 8 MiB of signals, which is twice the size of a normal log entry.
func fillInbox(t *testing.T, s *scheduler.Scheduler, id scheduler.RunID) {
	t.Helper()
	for _, letter := range fullInbox {
		if err := reply.Send(t.Context(), s, id, string(letter)+strings.Repeat(".", 1<<20-3)); err != nil {
			t.Error(err)
		}
	}
}

// readInbox returns the first letter of each buffered signal.
func readInbox(ctx context.Context) (letters string, _ error) {
	for {
		value, err := reply.Next(ctx, scheduler.ExpireAfter(time.Second)).Wait(ctx)
		if errors.Is(err, scheduler.ErrExpired) {
			return letters, nil
		} else if err != nil {
			return "", err
		}
		letters += value[:1]
	}
}

// readInboxAfterStep is a workflow that reads its signals if the step "book" succeeds.
func readInboxAfterStep(ctx context.Context, _ string) (string, error) {
	if _, err := effect.Step(ctx, "book", "book", scheduler.In(long)).Wait(ctx); err != nil {
		return "", err
	}
	return readInbox(ctx)
}

var largePayloads = scheduler.WithMaxPayload(1 << 20)

func TestLongFullInbox_SurvivesRetryOnFollower(t *testing.T) {
	f := new(fixture)
	f.failSteps("book")
	apitest.RunSimCluster(t, func(string) []scheduler.Option {
		return []scheduler.Option{largePayloads, scheduler.WithHandler(effect, f.do), scheduler.WithHandler(parent, readInboxAfterStep)}
	}, func(w *apitest.SimCluster) {
		f.t, f.s = w.T, w.Nodes[w.Followers()[0]]
		f.client = f.s
		f.enqueue()
		fillInbox(w.T, w.Nodes[w.Leader()], f.id)
		f.retry(scheduler.Failed)
		f.wantResult(fullInbox)
	})
}

func TestLongFullInbox_RetryNeedsLevel2(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &fixture{t: t}
		f.onDisk(apitest.WithMaxLevel(store.Level1))
		f.failSteps("book")
		f.run(readInboxAfterStep, largePayloads)
		fillInbox(t, f.s, f.id)
		f.wantState(scheduler.Failed)
		apitest.WantErr(t, "RetryNow", f.s.RetryNow(t.Context(), f.id), scheduler.ErrFormatLevel)

		f.restart()
		f.failSteps()
		f.must(f.s.RetrySteps(t.Context(), f.id, apitest.Steps(t, f.s, f.id)["book"].ID))
		f.wantResult(fullInbox)
	})
}

func TestLongFullInbox_SurvivesResumeOfChild(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.node = append(f.node, largePayloads)
		f.failSteps("book")
		f.run(func(ctx context.Context, _ string) (string, error) {
			return child.Step(ctx, "child", "").Wait(ctx)
		}, scheduler.WithHandler(child, readInboxAfterStep))
		fillInbox(t, f.s, apitest.Steps(t, f.s, f.id)["child"].ID)
		f.retry(scheduler.Failed)
		f.wantResult(fullInbox)
	})
}

// The run has finished by the time that its handler declares the cleanup.
func TestFullInbox_AcceptsLateSteps(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &fixture{t: t}
		f.run(func(ctx context.Context, _ string) (string, error) {
			<-ctx.Done()
			time.Sleep(time.Second)
			effect.Step(ctx, "delete", "delete", scheduler.Finally())
			return "", ctx.Err()
		}, largePayloads)
		fillInbox(t, f.s, f.id)
		f.must(f.s.Cancel(t.Context(), f.id))
		time.Sleep(time.Minute)
		f.wantEffects("delete")
	})
}

// The second execution of the child records its first step after losing its lease.
func TestLongFullInbox_SurvivesCanceledRestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &fixture{t: t, node: []scheduler.Option{largePayloads}}
		var executions atomic.Int32
		f.failSteps("book")
		f.runUnderLock(1, func(ctx context.Context) (string, error) {
			switch executions.Add(1) {
			case 1:
				fillInbox(t, f.s, scheduler.Current(ctx).ID())
			case 2:
				return scheduler.Step(ctx, "prepare", func(ctx context.Context) (string, error) {
					<-ctx.Done()
					return "", nil
				})
			}
			if _, err := step(ctx, "book"); err != nil {
				return "", err
			}
			return readInbox(ctx)
		})
		f.retry(scheduler.Failed)
		time.Sleep(time.Second)
		f.must(f.s.Cancel(t.Context(), f.id))
		f.retry(scheduler.Canceled)
		f.wantResult(fullInbox)
	})
}

// Waits that the handler never reads return their signals to the inbox.
func TestLongFullInbox_SurvivesContinueAsNew(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.node = append(f.node, largePayloads)
		f.run(func(ctx context.Context, in string) (string, error) {
			if in == "next" {
				return readInbox(ctx)
			}
			for i := range fullInbox {
				reply.Receive(ctx, fmt.Sprint("unused", i))
			}
			_, _ = effect.Step(ctx, "book", "book", scheduler.In(long)).Wait(ctx)
			return "", parent.ContinueAsNew(ctx, "next")
		})
		fillInbox(t, f.s, f.id)
		f.wantResult(fullInbox)
	})
}
