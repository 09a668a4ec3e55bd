package workflow_test

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// An unsyncedClock is off by its value, and cannot report synchronization.
type unsyncedClock time.Duration

func (c unsyncedClock) Now() time.Time { return time.Now().Add(time.Duration(c)) }

// A timer is due during the first of four brief outages, which are three minutes apart.
func TestLongSleep_ClockHoldSpansRestarts(t *testing.T) {
	const day = unsyncedClock(24 * time.Hour)
	for name, tc := range map[string]struct {
		clocks [4]unsyncedClock // after each restart
		fires  bool
	}{
		"correct clock":           {fires: true},
		"ahead since the first":   {clocks: [4]unsyncedClock{day, day, day, day}},
		"ahead after the last":    {clocks: [4]unsyncedClock{3: day}},
		"set back after the last": {clocks: [4]unsyncedClock{3: -day}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				dir := scheduler.WithDataDir(t.TempDir())
				sleeps := scheduler.WithHandler(parent, func(ctx context.Context, _ string) (string, error) {
					return "", scheduler.Sleep(ctx, "nap", 2*time.Minute)
				})
				s := apitest.Start(t, dir, sleeps, apitest.WithClock(unsyncedClock(0)))
				id := apitest.Enqueue(t, s, parent, "").ID()
				time.Sleep(2*time.Minute - 5*time.Second)

				for _, clock := range tc.clocks {
					apitest.Shutdown(t, s)
					time.Sleep(10 * time.Second)
					s = apitest.Start(t, dir, sleeps, apitest.WithClock(clock))

					time.Sleep(50 * time.Second)
					e, err := s.Explain(t.Context(), id)
					apitest.NoError(t, err)
					if !strings.Contains(e.Reason, message.ExpiryUnverified) {
						t.Errorf("got reason %q, want the hold", e.Reason)
					}
					time.Sleep(130 * time.Second)
				}
				apitest.WantEqual(t, "fired", apitest.Get(t, s, id).State == scheduler.Succeeded, tc.fires)
			})
		})
	}
}
