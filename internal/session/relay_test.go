package session_test

import (
	"testing"
	"testing/synctest"
	"time"
)

// A worker connected through a follower gets runs and keeps them across elections.
func TestRelay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newFixture(t, 4, nil)
		advance(time.Second)
		r.locked(func() { r.relayed = true })
		r.stream().cutAfter(0)
		advance(2 * time.Second)

		long := r.enqueue("hang", 1, 0)[0]
		r.enqueue("work", 1, 0)
		advance(time.Second)
		if got := len(r.starts()); got != 2 {
			t.Fatalf("started %d through the relay, want 2", got)
		}

		r.lead()
		r.enqueue("work", 1, 0)
		advance(2 * time.Second)
		if got := len(r.starts()); got != 3 {
			t.Fatalf("started %d, want a third one from the next leader", got)
		}
		if got := r.run(long); got.Attempt != 1 || got.Crashes != 0 || len(r.ended()) != 0 {
			t.Fatalf("long run = %+v, want its first attempt", got)
		}

		before := r.connections()
		advance(time.Minute)
		if got := r.connections(); got != before {
			t.Fatalf("idle reconnects = %d, want 0", got-before)
		}
	})
}
