package console_test

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/console"
)

func TestBulkRetry_ReportsOutcomes(t *testing.T) {
	withPartner(t, func(w *fixture, available *atomic.Bool) {
		// A second handler has only the published record, like another node.
		other := &fixture{T: w.T, s: w.s, h: console.New(w.s, console.Config{})}
		var o console.Operation
		check := func(want console.RetryOutcomes) {
			w.Helper()
			time.Sleep(2 * time.Second)
			if got := other.awaitOperation(o.ID).Outcomes; got != want {
				w.Errorf("outcomes = %+v, want %+v", got, want)
			}
		}
		w.mustDo(&o, "POST runs/retry?state=failed", "{}")
		check(console.RetryOutcomes{Failed: 30})

		available.Store(true)
		w.mustDo(new(console.Queue), "POST queues/default/pause", "")
		w.mustDo(&o, "POST runs/retry?state=failed", "{}")
		check(console.RetryOutcomes{Pending: 30})
		w.mustDo(new(console.Queue), "POST queues/default/resume", "")
		check(console.RetryOutcomes{Succeeded: 30})
	})
}

func TestPulse_KeepsFailedAttemptsAfterRetry(t *testing.T) {
	withPartner(t, func(w *fixture, available *atomic.Bool) {
		available.Store(true)
		var o console.Operation
		w.mustDo(&o, "POST runs/retry?state=failed", "{}")
		w.awaitOperation(o.ID)

		for filter, want := range map[string]console.Minute{
			"":         {N: 31, FailedEarlier: 30, FailedAttempts: 30},
			"text=ok":  {N: 30, FailedEarlier: 30, FailedAttempts: 30},
			"worker=a": {N: 31, FailedEarlier: 30, FailedAttempts: 30},
			"worker=b": {},
		} {
			var pulse console.Pulse
			if w.mustDo(&pulse, "GET pulse?minutes=1&"+filter, ""); pulse.Minutes[0] != want {
				w.Errorf("%q: got %+v, want %+v", filter, pulse.Minutes[0], want)
			}
		}
	})
}
