package session_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

func TestSession_Executes(t *testing.T) {
	t.Run("immediate runs", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			r := newFixture(t, 4, nil)
			advance(time.Second)
			ids := r.enqueue("work", 500, 0)
			advance(time.Second)
			for _, id := range ids {
				r.wantState(id, store.Succeeded)
			}
			if got := len(r.starts()); got != 500 {
				t.Fatalf("started: got %d, want 500", got)
			}
		})
	})
	t.Run("delayed runs start on time", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			r := newFixture(t, 100, nil)
			advance(time.Second)
			begin := time.Now()
			r.enqueue("work", 50, 3*time.Second)
			advance(2 * time.Second)
			r.stream().mu.Lock()
			r.stream().latency = 40 * time.Millisecond // the earlier, tighter bound still applies
			r.stream().mu.Unlock()
			advance(2 * time.Second)
			got := r.starts()
			if len(got) != 50 {
				t.Fatalf("started: got %d, want 50", len(got))
			}
			for _, s := range got {
				late := s.at.Sub(begin.Add(3 * time.Second))
				if late < 0 || late > latency+3*time.Millisecond {
					t.Fatalf("late by %v, want 0 … %v", late, latency+3*time.Millisecond)
				}
			}
		})
	})
	t.Run("capacity changes", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			r := newFixture(t, 2, nil)
			advance(time.Second)
			stop := r.enqueue("hang", 2, 0)
			ids := r.enqueue("work", 1, 0)
			advance(time.Second)
			r.wantState(ids[0], store.Scheduled)
			r.must(store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: stop[0]}})
			advance(time.Second)
			r.wantState(stop[0], store.Canceled)
			r.wantState(ids[0], store.Succeeded)
			r.wantEnded(worker.ErrCanceled)
		})
	})
}

func TestSession_SamplesClock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newFixture(t, 2, nil)
		advance(5500 * time.Millisecond)
		r.mu.Lock()
		defer r.mu.Unlock()
		if len(r.samples) < 5 {
			t.Fatalf("samples: got %v, want one a second", r.samples)
		}
		for _, offset := range r.samples {
			if offset < -latency || offset > latency {
				t.Fatalf("offset = %v, want about 0", offset)
			}
		}
	})
}

// Every run must execute, at most once per fence.
func TestLongSession_SurvivesDisconnectAtAnyOffset(t *testing.T) {
	for n := range 120 {
		synctest.Test(t, func(t *testing.T) {
			r := newFixture(t, 4, nil)
			advance(time.Second)
			ids := append(r.enqueue("work", 3, 0), r.enqueue("work", 3, 50*time.Millisecond)...)
			r.locked(func() { r.cutAfter = n * 17 }) // cut later connections too
			r.stream().cutAfter(n * 7)
			advance(500 * time.Millisecond)
			r.locked(func() { r.cutAfter = -1 })
			r.stream().cutAfter(-1)
			advance(5 * time.Second)
			for _, id := range ids {
				r.wantState(id, store.Succeeded)
			}
			wantOnce(t, r)
		})
	}
}

// wantOnce fails if an attempt was started twice.
func wantOnce(t *testing.T, r *fixture) {
	t.Helper()
	seen := make(map[uint64]bool)
	for _, s := range r.starts() {
		if seen[s.fence] {
			t.Fatalf("run %v was started twice under fence %d", s.run, s.fence)
		}
		seen[s.fence] = true
	}
}

func TestSession_SurvivesLeaderChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newFixture(t, 4, nil)
		advance(time.Second)
		running := r.enqueue("hang", 2, 0)
		advance(time.Second)
		// This assignment is in flight when the leader fails.
		r.stream().hold()
		lost := r.enqueue("work", 1, 0)
		fence := r.run(running[0]).Fence
		advance(100 * time.Millisecond)
		r.lead()
		r.client.Redial()
		advance(time.Second)
		r.wantState(running[0], store.Running)
		if got := r.run(running[0]).Fence; got != fence {
			t.Fatalf("fence = %d, want %d", got, fence)
		}
		r.wantState(lost[0], store.Succeeded)
		next := r.enqueue("work", 1, 0)
		advance(2 * lostAfter)
		r.wantState(running[0], store.Running)
		r.wantState(next[0], store.Succeeded)
		wantOnce(t, r)
		r.wantEnded()
		r.stream().release()
	})
}

func TestSession_Partition(t *testing.T) {
	t.Run("starts stop after TTL while attempts continue", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			r := newFixture(t, 4, nil)
			advance(time.Second)
			running := r.enqueue("hang", 1, 0)
			advance(time.Second)
			r.partition()
			partitionedAt := time.Now()
			for range 80 { // simulate frames that were in flight
				r.pool.Assign([]worker.Assignment{stray("work")})
				advance(100 * time.Millisecond)
			}
			var last time.Time
			n := 0
			for _, s := range r.starts() {
				if s.at.After(partitionedAt) {
					last = s.at
					n++
				}
			}
			// The last acknowledged ping was sent up to a second before the partition.
			if since := last.Sub(partitionedAt); n == 0 || since > ttl || since < ttl-1200*time.Millisecond {
				t.Fatalf("last of %d starts came %v after the partition, want about %v", n, since, ttl)
			}
			r.wantState(running[0], store.Running)
			r.wantEnded()
			r.heal()
			advance(3 * time.Second)
			r.wantState(running[0], store.Running)
			again := r.enqueue("work", 1, 0)
			advance(time.Second)
			r.wantState(again[0], store.Succeeded)
		})
	})
	t.Run("expired leases are canceled on reconnect", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			r := newFixture(t, 4, nil)
			advance(time.Second)
			running := r.enqueue("hang", 1, 0)
			canceled := r.enqueue("hang", 1, 0)
			advance(time.Second)
			r.partition()
			advance(time.Second)
			r.must(store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: canceled[0]}})
			advance(lostAfter + connTimeout)
			r.wantState(running[0], store.Scheduled) // in its backoff, or waiting for a worker
			if got := r.run(running[0]).Crashes; got != 1 {
				t.Fatalf("crashes: got %d, want 1", got)
			}
			fence := r.run(running[0]).Fence
			r.heal()
			advance(3 * time.Second)
			got := r.ended()
			if len(got) != 2 {
				t.Fatalf("causes: got %v, want two", got)
			}
			for _, want := range []error{worker.ErrLeaseLost, worker.ErrCanceled} {
				if !errors.Is(got[0], want) && !errors.Is(got[1], want) {
					t.Fatalf("causes: got %v, want %v among them", got, want)
				}
			}
			r.wantState(running[0], store.Running) // again
			if now := r.run(running[0]).Fence; now <= fence {
				t.Fatalf("fence: got %d, want more than %d", now, fence)
			}
		})
	})
	t.Run("timely reconnect keeps leases", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			r := newFixture(t, 4, nil)
			advance(time.Second)
			running := r.enqueue("hang", 2, 0)
			advance(time.Second)
			fence := r.run(running[0]).Fence
			r.partition()
			advance(lostAfter - time.Second)
			r.heal()
			advance(2 * lostAfter)
			r.wantState(running[0], store.Running)
			if got := r.run(running[0]); got.Fence != fence || got.Crashes != 0 {
				t.Fatalf("got fence %d and %d crashes, want %d and none", got.Fence, got.Crashes, fence)
			}
			r.wantEnded()
		})
	})
	t.Run("TTL applies before the first connection", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			r := newFixture(t, 4, nil)
			r.partition()
			r.depose()
			advance(ttl + time.Second)
			r.pool.Assign([]worker.Assignment{stray("work")})
			advance(time.Second)
			if got := r.starts(); len(got) != 0 {
				t.Fatalf("started: got %v, want nothing", got)
			}
			r.lead()
		})
	})
}

// stray returns an assignment that is absent from the state.
func stray(task string) worker.Assignment {
	strays++
	fence := 1<<40 + strays
	id := store.NewRunID(time.Now(), [10]byte{9: byte(strays), 8: byte(strays >> 8), 7: 9})
	run := &store.Run{ID: id, Spec: &store.Spec{Task: task, Priority: store.Normal}, State: store.Running, Fence: fence, Attempt: 1}
	return worker.Assignment{Run: run, Fence: fence}
}

var strays uint64 // tests of this package do not run in parallel

func TestSession_CancelsUnknownLeaseOnAttach(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newFixture(t, 4, nil)
		advance(time.Second)
		kept := r.enqueue("hang", 1, 0)
		advance(time.Second)
		r.pool.Assign([]worker.Assignment{stray("hang")})
		r.client.Redial()
		advance(time.Second)
		r.wantEnded(worker.ErrLeaseLost)
		r.wantState(kept[0], store.Running)
	})
}

// A deposed leader would cancel the leases granted by its successor.
func TestSession_IgnoresDeposedLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newFixture(t, 4, nil)
		advance(time.Second)
		r.lead()
		advance(2 * time.Second)
		running := r.enqueue("hang", 1, 0)
		advance(time.Second)
		r.leader.term.Store(1) // impersonate the first leader
		r.client.Redial()
		advance(2 * time.Second)
		r.wantEnded()
		r.leader.term.Store(2)
		next := r.enqueue("work", 1, 0)
		advance(2 * time.Second)
		r.wantState(next[0], store.Succeeded)
		r.wantState(running[0], store.Running)
	})
}

func TestSession_RedialsWhenLeaderStepsDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newFixture(t, 4, nil)
		advance(time.Second)
		n := r.connections()
		r.leader.term.Store(0)
		advance(3 * time.Second)
		if got := r.connections(); got < n+2 {
			t.Fatalf("connections = %d, want repeated redials", got)
		}
		r.lead()
		ids := r.enqueue("work", 1, 0)
		advance(2 * time.Second)
		r.wantState(ids[0], store.Succeeded)
	})
}

func TestSession_ReplacedByNewSession(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newFixture(t, 4, nil)
		advance(time.Second)
		r.enqueue("hang", 1, 0)
		advance(time.Second)
		r.must(store.Command{Kind: store.KindOpenSession, Open: &store.OpenSession{Node: "n"}})
		advance(3 * time.Second)
		r.wantEnded(worker.ErrLeaseLost)
		r.mu.Lock()
		defer r.mu.Unlock()
		if len(r.gone) == 0 || r.gone[0] != r.session {
			t.Fatalf("gone: got %v, want %d", r.gone, r.session)
		}
	})
}

func TestSession_Retire(t *testing.T) {
	t.Run("delivers granted runs and no more", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			r := newFixture(t, 100, nil)
			advance(time.Second)
			r.locked(func() { r.latency = 30 * time.Millisecond })
			r.client.Redial()
			advance(time.Second)
			granted := r.enqueue("hang", 50, 0) // still in flight
			if err := r.client.Retire(r.ctx); err != nil {
				t.Fatal(err)
			}
			for _, id := range granted {
				r.wantState(id, store.Running)
			}
			if got := len(r.pool.Held()); got != 50 {
				t.Fatalf("held: got %d, want 50", got)
			}
			later := r.enqueue("work", 1, 0)
			r.client.NotifyCapacity()
			advance(time.Second)
			r.client.Redial()
			advance(time.Second)
			r.wantState(later[0], store.Scheduled)
		})
	})
	t.Run("survives leader change", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			r := newFixture(t, 4, nil)
			advance(time.Second)
			r.partition()
			resp := make(chan error, 1)
			go func() { resp <- r.client.Retire(r.ctx) }() // awaited below
			advance(time.Second)
			r.heal()
			r.stream().cutAfter(0)
			r.lead()
			if err := <-resp; err != nil {
				t.Fatal(err)
			}
			later := r.enqueue("work", 1, 0)
			advance(time.Second)
			r.wantState(later[0], store.Scheduled)
		})
	})
	t.Run("honors context", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			r := newFixture(t, 4, nil)
			r.partition()
			ctx, cancel := context.WithTimeout(r.ctx, time.Second)
			defer cancel()
			if err := r.client.Retire(ctx); !errors.Is(err, context.DeadlineExceeded) {
				t.Fatalf("got %v, want DeadlineExceeded", err)
			}
		})
	})
}
