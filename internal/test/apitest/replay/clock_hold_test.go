package replay_test

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// A machineClock is the clock of a machine that booted at the start of the test.
type machineClock struct {
	ahead  time.Duration
	synced bool
	boot   string // "" without a boot clock
	asleep time.Duration
}

func (c machineClock) Now() time.Time     { return time.Now().Add(c.ahead) }
func (c machineClock) Synchronised() bool { return c.synced }

func (c machineClock) Uptime() (string, time.Duration) {
	return c.boot, time.Since(apitest.Epoch) + c.asleep
}

// raceWaits races waits such as "sleep 30s" and "signal 1m", and returns the winner.
var raceWaits = scheduler.NewTask[[]string, string]("race-waits")

func racesWaits(ctx context.Context, waits []string) (string, error) {
	futures := make([]scheduler.AnyFuture, len(waits))
	for i, name := range waits {
		kind, length, _ := strings.Cut(name, " ")
		d, err := time.ParseDuration(length)
		if err != nil {
			return "", err
		}
		if kind == "sleep" {
			futures[i] = scheduler.Timer(ctx, kind+length, d)
		} else {
			futures[i] = scheduler.NewSignal[int](kind).Receive(ctx, kind+length, scheduler.ExpireAfter(d))
		}
	}
	winner, err := scheduler.WaitAny(ctx, "race", futures...)
	if err != nil {
		return "", err
	}
	return waits[winner], nil
}

type restartFixture struct {
	t    *testing.T
	s    *scheduler.Scheduler
	opts []scheduler.Option
}

func newRestartFixture(t *testing.T, c clock.Clock, opts ...scheduler.Option) *restartFixture {
	opts = append(opts, scheduler.WithDataDir(t.TempDir()), scheduler.WithHandler(raceWaits, racesWaits))
	return &restartFixture{t, apitest.Start(t, append(opts, apitest.WithClock(c))...), opts}
}

// race starts a workflow and lets it declare its waits.
func (f *restartFixture) race(waits ...string) scheduler.RunID {
	id := apitest.Enqueue(f.t, f.s, raceWaits, waits).ID()
	time.Sleep(100 * time.Millisecond)
	return id
}

func (f *restartFixture) restart(outage time.Duration, c clock.Clock) {
	apitest.Shutdown(f.t, f.s)
	time.Sleep(outage)
	f.s = apitest.Start(f.t, append(f.opts, apitest.WithClock(c))...)
}

func (f *restartFixture) wantWinner(id scheduler.RunID, want string, after time.Duration) {
	f.t.Helper()
	ctx, cancel := context.WithTimeout(f.t.Context(), after+time.Hour)
	defer cancel()
	began := time.Now()
	got, err := raceWaits.Future(f.s, id).Wait(ctx)
	if took := time.Since(began).Round(time.Second); got != want || took != after {
		f.t.Errorf("got %q (%v) after %v, want %q after %v", got, err, took, want, after)
	}
}

// The outage takes 40 seconds, and the first wait must win.
func TestLongTimers_AfterRestart(t *testing.T) {
	const years = 5 * apitest.Year
	booted, synced := machineClock{boot: "a"}, machineClock{synced: true}
	paused := machineClock{boot: "a", ahead: time.Minute} // only the wall clock counted that minute
	for name, tc := range map[string]struct {
		before, after machineClock
		level         uint16
		waits         string
		ends          time.Duration // from the restart
	}{
		"sleep":                        {waits: "sleep 30s"},
		"sleep, level 5":               {waits: "sleep 30s,sleep 50s", level: 5, before: booted, after: booted, ends: 40 * time.Second},
		"sleep, awaiting NTP":          {waits: "sleep 30s,signal 50s", before: synced, ends: 40 * time.Second},
		"sleep, awaiting NTP in vain":  {waits: "sleep 30s", before: synced, after: machineClock{ahead: years}, ends: 2 * time.Minute},
		"sleep before a timeout":       {waits: "sleep 20s,signal 30s"},
		"timeout":                      {waits: "signal 30s", ends: 40 * time.Second},
		"timeout after the outage":     {waits: "signal 50s", ends: 10 * time.Second},
		"timeout before other waits":   {waits: "signal 20s,sleep 30s,sleep 50s,signal 60s", ends: 40 * time.Second},
		"same boot":                    {waits: "signal 30s", before: booted, after: booted},
		"same boot, clock set forward": {waits: "sleep 100s", before: booted, after: machineClock{boot: "a", ahead: years}, ends: time.Minute},
		"same boot, clock set back":    {waits: "signal 100s", before: booted, after: machineClock{boot: "a", ahead: -years}, ends: time.Minute},
		"same boot, paused":            {waits: "sleep 100s", before: booted, after: paused},
		"same boot, paused briefly":    {waits: "sleep 200s", before: booted, after: paused, ends: 100 * time.Second},
		"timeout during a pause":       {waits: "signal 90s", before: booted, after: paused, ends: 100 * time.Second},
		"same boot, paused, NTP":       {waits: "signal 90s", before: booted, after: machineClock{boot: "a", ahead: time.Minute, synced: true}},
		"boot clock set back":          {waits: "signal 30s", before: machineClock{boot: "a", asleep: time.Hour}, after: booted, ends: 40 * time.Second},
		"reboot":                       {waits: "signal 30s", before: booted, after: machineClock{boot: "b"}, ends: 40 * time.Second},
		"reboot, years ahead":          {waits: "signal 24h", before: booted, after: machineClock{boot: "b", ahead: years}, ends: 10 * time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := newRestartFixture(t, tc.before, apitest.WithMaxLevel(tc.level))
				waits := strings.Split(tc.waits, ",")
				id := f.race(waits...)
				f.restart(40*time.Second, tc.after)
				f.wantWinner(id, waits[0], tc.ends)
			})
		})
	}
}

func TestLongTimers_HeldTimeoutDelaysOnlyItsWorkflow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newRestartFixture(t, machineClock{})
		held, other := f.race("signal 20s"), f.race("sleep 30s")
		f.restart(time.Minute, machineClock{})
		f.wantWinner(other, "sleep 30s", 0)
		f.wantWinner(f.race("signal 10s"), "signal 10s", 10*time.Second)
		f.wantWinner(held, "signal 20s", 50*time.Second)
	})
}

func TestLongTimers_SignalReleasesLaterSleep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		approval := scheduler.NewSignal[int]("approval")
		f := newRestartFixture(t, machineClock{}, scheduler.WithHandler(parent, func(ctx context.Context, _ string) (string, error) {
			approval.Receive(ctx, "approve", scheduler.ExpireAfter(20*time.Second))
			return "", scheduler.Sleep(ctx, "nap", 30*time.Second)
		}))
		id := apitest.Enqueue(t, f.s, parent, "").ID()
		time.Sleep(10 * time.Second)
		f.restart(time.Minute, machineClock{})

		time.Sleep(10 * time.Second)
		e, err := f.s.Explain(t.Context(), id)
		if !strings.Contains(e.Reason, message.WaitAwaitsClock) {
			t.Errorf("got reason %q (%v), want the hold", e.Reason, err)
		}
		apitest.NoError(t, approval.Send(t.Context(), f.s, id, 1))
		time.Sleep(time.Second)
		apitest.WantState(t, f.s, id, scheduler.Succeeded)
	})
}

func TestLongTimers_KeepOrderWhileAwaitingNTP(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newRestartFixture(t, machineClock{synced: true})
		first, second := f.race("sleep 30s"), f.race("sleep 70s")
		f.restart(time.Minute, machineClock{})
		f.wantWinner(f.race("sleep 5s"), "sleep 5s", 5*time.Second)
		f.wantWinner(second, "sleep 70s", 55*time.Second)
		f.wantWinner(first, "sleep 30s", 0)
	})
}

func TestLongTimers_SurviveClockThatIsYearsAhead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := apitest.ClockAt(apitest.Epoch)
		f := newRestartFixture(t, c)
		finished, sleep, timeout := f.race("sleep 1ms"), f.race("sleep 1h"), f.race("signal 2h")

		wrong := apitest.ClockAt(time.Now().Add(5 * apitest.Year))
		wrong.SetSynchronised(false)
		f.restart(0, wrong)
		time.Sleep(time.Minute)
		wrong.Step(-5 * apitest.Year)
		wrong.SetSynchronised(true)

		f.wantWinner(sleep, "sleep 1h", 59*time.Minute)
		f.wantWinner(timeout, "signal 2h", time.Hour)
		apitest.WantState(t, f.s, finished, scheduler.Succeeded)
	})
}

// A steppedClock's boot clock does not advance with Step.
type steppedClock struct{ *clock.SkewedClock }

func (steppedClock) Uptime() (string, time.Duration) { return "a", time.Since(apitest.Epoch) }

func TestLongTimers_FalsePauseIsCorrected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := steppedClock{apitest.ClockAt(apitest.Epoch)}
		f := newRestartFixture(t, c)
		sleep, timeout := f.race("sleep 1h"), f.race("signal 2h")

		wrong := steppedClock{apitest.ClockAt(time.Now().Add(24 * time.Hour))}
		wrong.SetSynchronised(false)
		f.restart(time.Minute, wrong)
		time.Sleep(time.Minute)
		wrong.Step(-24 * time.Hour)
		wrong.SetSynchronised(true)

		f.wantWinner(sleep, "sleep 1h", 58*time.Minute)
		f.wantWinner(timeout, "signal 2h", time.Hour)
	})
}

// A suspendingClock's wall and boot clocks both advance with Step.
type suspendingClock struct{ *clock.SkewedClock }

func (c suspendingClock) Uptime() (string, time.Duration) { return "a", c.Now().Sub(apitest.Epoch) }

func TestLongTimers_EarlierSuspensionIsNotDowntime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := suspendingClock{apitest.ClockAt(apitest.Epoch)}
		c.SetSynchronised(false)
		f := newRestartFixture(t, c)
		c.Step(8 * time.Hour)
		id := f.race("signal 1m")
		f.restart(10*time.Second, c)
		f.wantWinner(id, "signal 1m", 50*time.Second)
	})
}

// A wait times out during the first of three outages, each longer than the uptime after it.
func TestLongTimers_HoldSpansRestarts(t *testing.T) {
	const day = 24 * time.Hour
	for name, tc := range map[string]struct {
		ahead [3]time.Duration // after each restart
		fires bool
	}{
		"correct clock":           {fires: true},
		"ahead since the first":   {ahead: [3]time.Duration{day, day, day}},
		"ahead after the last":    {ahead: [3]time.Duration{2: day}},
		"set back after the last": {ahead: [3]time.Duration{2: -day}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := newRestartFixture(t, machineClock{})
				id := f.race("signal 4m")
				for _, ahead := range tc.ahead {
					f.restart(5*time.Minute, machineClock{ahead: ahead})
					time.Sleep(70 * time.Second)
				}
				apitest.WantEqual(t, "fired", apitest.Get(t, f.s, id).State == scheduler.Succeeded, tc.fires)
			})
		})
	}
}
