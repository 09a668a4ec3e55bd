package console_test

import (
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler/console"
)

func TestCache_StaysWithinCPUBudget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const caches, cost = 10, 10 * time.Millisecond
		var all console.Caches
		refreshes := 0
		poll := func() {
			for i := range caches {
				if err := all.Get(i, time.Second, func() { refreshes++; time.Sleep(cost) }); err != nil {
					t.Fatal(err)
				}
			}
		}

		// Poll four times a second for ten minutes.
		for started := time.Now(); time.Since(started) < 10*time.Minute; time.Sleep(250 * time.Millisecond) {
			poll()
		}
		if cores := float64(refreshes) * cost.Seconds() / (10 * time.Minute).Seconds(); cores > 0.03 || cores < 0.01 {
			t.Errorf("refreshes used %.3f cores, want about 0.02", cores)
		}
	})
}

func TestCache_CapsExtendedTTL(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var all console.Caches
		refreshes := 0
		for range 4 {
			if err := all.Get(0, time.Second, func() { refreshes++; time.Sleep(time.Hour) }); err != nil { // a very slow refresh
				t.Fatal(err)
			}
			time.Sleep(5 * time.Minute)
		}
		if refreshes != 4 {
			t.Errorf("refreshed %d times, want 4", refreshes)
		}
	})
}

func TestCache_RefreshOutlivesRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var all console.Caches
		all.RefreshInBackground()
		get := func() (time.Duration, error) {
			started := time.Now()
			err := all.Get(0, time.Hour, func() { time.Sleep(time.Minute) })
			return time.Since(started), err
		}

		for range 3 {
			if took, err := get(); took != 2*time.Second || console.ProblemOf(err).Status != http.StatusServiceUnavailable {
				t.Errorf("got %v after %v, want 503 after two seconds", err, took)
			}
		}
		time.Sleep(time.Minute)
		if took, err := get(); took != 0 || err != nil {
			t.Errorf("got %v after %v, want the cached value immediately", err, took)
		}
	})
}

func TestCache_ReportsBackgroundPanic(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var all console.Caches
		all.RefreshInBackground()
		for i, want := range []int{http.StatusServiceUnavailable, http.StatusInternalServerError} {
			err := all.Get(0, time.Hour, func() { time.Sleep(time.Minute); panic("damaged") })
			if err == nil || console.ProblemOf(err).Status != want || strings.Contains(err.Error(), "goroutine") {
				t.Errorf("request %d: got %v, want status %d without a stack trace", i+1, err, want)
			}
			time.Sleep(time.Minute) // let the refresh finish
		}
	})
}
