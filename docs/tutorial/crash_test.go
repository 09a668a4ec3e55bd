package main

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// The step "Crash it", on a machine that has neither NTP nor a boot clock.
func TestOnboard_ResumesAfterCrashWithoutNTP(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := apitest.ClockAt(apitest.Epoch)
		c.SetSynchronised(false)
		start := func(dir string) *scheduler.Scheduler {
			return apitest.Start(t, append(options(), scheduler.WithDataDir(dir), apitest.WithClock(c))...)
		}

		dir := t.TempDir()
		s := start(dir)
		id, err := s.Enqueue(t.Context(), Onboard.With("a@example.com"))
		apitest.NoError(t, err)
		time.Sleep(10 * time.Second)
		welcome := apitest.Steps(t, s, id)["welcome"]
		crashed := apitest.CrashCopy(t, dir)
		apitest.Shutdown(t, s)

		time.Sleep(40 * time.Second)
		s = start(crashed)
		time.Sleep(time.Second)
		apitest.WantEqual(t, "pause", apitest.Steps(t, s, id)["pause"].State, scheduler.Succeeded)

		time.Sleep(10 * time.Second) // the second email is retried too
		apitest.WantState(t, s, id, scheduler.Succeeded)
		apitest.WantEqual(t, "welcome sent at", apitest.Steps(t, s, id)["welcome"].Finished, welcome.Finished)
	})
}
