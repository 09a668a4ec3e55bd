package workflow

import (
	"runtime"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler/internal/spawn"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

func TestReleaseOrder_LimitsTurnsAndCensuses(t *testing.T) {
	for name, tc := range map[string]struct {
		recorded              bool
		busy, census, timeout time.Duration
		want                  string
	}{
		"busy goroutine":         {busy: time.Minute, want: lostBusy},
		"slow census":            {busy: time.Minute, census: 6 * time.Second, want: lostUnchecked},
		"replay, busy goroutine": {recorded: true, busy: 12 * time.Second, want: lostBusy},
		"replay, slow census":    {recorded: true, busy: 7 * time.Second, census: 6 * time.Second},
		"replay, short timeout":  {recorded: true, busy: 7 * time.Second, census: 6 * time.Second, timeout: 10 * time.Second, want: lostUnchecked},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				id := store.RunID{15: 1}
				w := &turn{id: id, step: newOutcome(id), refuse: func(bool) error { return nil }}
				o := &releaseOrder{attempt: new(worker.Execution), began: time.Now(), timeout: tc.timeout}
				if tc.recorded {
					o.log.init(&store.ReleaseOrder{Outcomes: []uint32{w.key()}})
				}
				o.enable()

				err := o.await(t.Context(), w, func(spawn.Mark) (count spawn.Count, ok bool) {
					time.Sleep(tc.census)
					if time.Since(o.began) < tc.busy {
						count.Running = 1
					}
					return count, true
				})
				if got := o.lostReason(); err != nil || got != tc.want {
					t.Errorf("await = %v with reason %q, want %q", err, got, tc.want)
				}
			})
		})
	}
}

func TestReleaseOrder_WaitForPoolsRespectsTimeLimits(t *testing.T) {
	for name, tc := range map[string]struct{ timeout, totalTimeout, timeLeft, want time.Duration }{
		"no limit":        {want: time.Second},
		"long limits":     {timeout: time.Hour, totalTimeout: time.Hour, timeLeft: time.Hour, want: time.Second},
		"timeout":         {timeout: time.Second, totalTimeout: 2 * time.Second, want: 100 * time.Millisecond},
		"total timeout":   {timeout: time.Hour, totalTimeout: 2 * time.Second, want: 200 * time.Millisecond},
		"deadline":        {timeout: time.Hour, timeLeft: 3 * time.Second, want: 300 * time.Millisecond},
		"passed deadline": {timeLeft: -time.Second, want: time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			var o releaseOrder
			o.init(&store.Run{Spec: &store.Spec{Timeout: int64(tc.timeout), EndAfter: int64(tc.totalTimeout)}}, new(worker.Execution))
			if got := o.poolAllowance(&turn{timeLeft: tc.timeLeft}); got != tc.want {
				t.Errorf("poolAllowance = %v, want %v", got, tc.want)
			}
		})
	}
}

// This test needs real time. If each call restarted the wait, the reason would be lostBusy.
func TestReleaseOrder_StopsWaitingForPoolsInBusyProcess(t *testing.T) {
	id := store.RunID{15: 1}
	w := &turn{id: id, step: newOutcome(id), refuse: func(bool) error { return nil }}
	o := &releaseOrder{attempt: new(worker.Execution), began: time.Now(), timeout: time.Second}
	const missing = 7
	o.log.init(&store.ReleaseOrder{Outcomes: []uint32{missing, w.key()}})
	o.enable()

	var wg sync.WaitGroup
	t.Cleanup(wg.Wait)
	wg.Go(func() {
		for calls := time.Tick(20 * time.Millisecond); t.Context().Err() == nil; {
			select {
			case <-calls:
				o.beginCall()
				o.endCall()
			default:
				runtime.Gosched()
			}
		}
	})

	// The busy goroutine would count as the handler's if its parent waited.
	result := make(chan error)
	wg.Go(func() {
		result <- o.await(t.Context(), w, func(spawn.Mark) (spawn.Count, bool) { return spawn.Count{}, true })
	})
	err := <-result
	if got := o.lostReason(); err != nil || got != lostOvertaken {
		t.Errorf("await = %v with reason %q, want %q", err, got, lostOvertaken)
	}
}
