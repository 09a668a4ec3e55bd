package runs_test

import (
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
)

func withTrippedKey(t *testing.T, test func(f *gateFixture)) {
	t.Helper()
	withQueue(t, scheduler.Queue{KeyBreaker: scheduler.Breaker{Min: 2}}, func(f *gateFixture) {
		f.enqueue("down", keyA)
		f.enqueue("down", keyA)
		f.wantAfter(time.Second, "down", "down")
		test(f)
	})
}

func (f *gateFixture) wantTripped(n int) {
	f.t.Helper()
	if got := f.stats().TrippedKeys; got != n {
		f.t.Errorf("tripped keys: got %d, want %d", got, n)
	}
}

func TestKeyBreaker_SuspendsOnlyTheFailingKey(t *testing.T) {
	withTrippedKey(t, func(f *gateFixture) {
		blocked := f.enqueue("down 1", keyA)
		f.enqueue("down 2", keyA)
		f.enqueue("down 3", keyA)
		f.enqueue("healthy", keyB)
		f.wantAfter(time.Second, "healthy")
		f.wantGate(blocked, "key_breaker")
		f.wantAfter(10*time.Second, "down 1")

		f.restart()
		f.wantTripped(1)
		f.recovered.Store(true)
		f.wantAfter(15 * time.Second) // the failed probe doubled the delay
		f.wantAfter(5*time.Second, "down 2", "down 3")
		f.wantTripped(0)
	})
}

func TestKeyBreaker_Resets(t *testing.T) {
	for name, reset := range map[string]func(*gateFixture){
		"resumed": func(f *gateFixture) { f.must(f.ResumeQueue(f.t.Context(), "q")) },
		"changed": func(f *gateFixture) { f.setQueue(scheduler.Queue{KeyBreaker: scheduler.Breaker{Min: 3}}) },
		"removed": func(f *gateFixture) { f.setQueue(scheduler.Queue{}) },
	} {
		t.Run(name, func(t *testing.T) {
			withTrippedKey(t, func(f *gateFixture) {
				f.enqueue("next", keyA)
				f.wantAfter(time.Second)
				reset(f)
				f.wantAfter(time.Second, "next")
				f.restart()
				f.wantTripped(0)
			})
		})
	}
}

func TestKeyBreaker_ForgetsUnusedKey(t *testing.T) {
	f := new(gateFixture)
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		f.t, f.Scheduler = t, s.Scheduler
		f.enqueue("down", keyA)
		s.Advance(23 * time.Hour)
		f.wantTripped(1)
		s.Advance(3 * time.Hour)
		f.wantTripped(0)
	}, apitest.Quiet, scheduler.WithHandler(job, f.handle), scheduler.WithQueue("q", scheduler.Queue{KeyBreaker: scheduler.Breaker{Min: 1}}))
}
