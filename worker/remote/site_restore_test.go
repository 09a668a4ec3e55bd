package remote_test

import (
	"bytes"
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/store"
)

// rollBack replaces berlin with a copy of a snapshot, before it can report anything more.
func (f *hubFixture) rollBack(berlin *scheduler.Scheduler, snapshot string) *scheduler.Scheduler {
	f.cut("berlin")
	time.Sleep(reconnectTime)
	apitest.Shutdown(f.T, berlin)
	restored := f.siteOn("berlin", "berlin", apitest.CrashCopy(f.T, snapshot))
	f.heal("berlin")
	time.Sleep(reconnectTime)
	return restored
}

// backUpHub returns a function that restores the hub to its present state.
func (f *hubFixture) backUpHub() (restore func()) {
	var backup bytes.Buffer
	f.ok(f.hub.Backup(f.Context(), &backup))
	return func() {
		dir := f.TempDir()
		f.ok(scheduler.Restore(dir, &backup, ""))
		f.startHub(scheduler.WithDataDir(dir))
		time.Sleep(reconnectTime)
	}
}

func (f *hubFixture) problem(kind string) string {
	for _, p := range f.hub.Health(f.Context()).Problems {
		if p.Kind == kind {
			return p.Reason
		}
	}
	return ""
}

func (f *hubFixture) wantHeld(id scheduler.RunID, sites string) {
	f.Helper()
	e, err := f.hub.Explain(f.Context(), id)
	f.ok(err)
	for _, reason := range []string{e.Reason, f.problem("restored_runs_held")} {
		if !strings.Contains(reason+";", "whether they have it: "+sites+";") {
			f.Errorf("got reason %q, want a hold for %s", reason, sites)
		}
	}
}

func TestLongSiteRestore_ForgottenRunHasUnknownOutcome(t *testing.T) {
	withHub(t, func(f *hubFixture) {
		dir, once := f.TempDir(), scheduler.AtMostOnce()
		berlin := f.siteOn("berlin", "berlin", dir)
		retried := f.ship(10*time.Second, once)
		f.ok(f.hub.Cancel(f.Context(), retried))
		time.Sleep(reconnectTime)
		snapshot := apitest.CrashCopy(f.T, dir)

		f.ok(f.hub.RetryNow(f.Context(), retried))
		forgotten, canceled, repeatable := f.ship(10*time.Second, once), f.ship(10*time.Second, once), f.ship(5*time.Second)
		f.network.SetCut("berlin", "hub", true)
		unclaimed := f.ship(0, once)
		f.ok(f.hub.Cancel(f.Context(), canceled))
		f.rollBack(berlin, snapshot)

		for id, starts := range map[scheduler.RunID]int{forgotten: 1, canceled: 1, retried: 2} {
			apitest.WantEqual(f.T, "unknown", f.want(id, scheduler.Failed).OutcomeUnknown, true)
			f.wantStarts(id, starts)
		}
		f.want(repeatable, scheduler.Succeeded)
		f.want(unclaimed, scheduler.Succeeded)
		f.wantStarts(unclaimed, 1)

		f.ok(f.hub.RetryNow(f.Context(), forgotten))
		time.Sleep(reconnectTime)
		f.want(forgotten, scheduler.Succeeded)
	})
}

func TestLongSiteRestore_InterruptedClaimIsHarmless(t *testing.T) {
	withHub(t, func(f *hubFixture) {
		dir := f.TempDir()
		berlin := f.siteOn("berlin", "berlin", dir)
		for step := range 8 { // the link's latency is 1 ms
			id := apitest.Enqueue(f.T, f.hub, ship, 0, atBerlin, scheduler.AtMostOnce()).ID()
			time.Sleep(time.Duration(step) * 700 * time.Microsecond)
			f.cut("berlin")
			time.Sleep(reconnectTime)
			apitest.Shutdown(f.T, berlin)
			berlin = f.siteOn("berlin", "berlin", dir)
			f.heal("berlin")
			time.Sleep(reconnectTime)
			f.want(id, scheduler.Succeeded)
			f.wantStarts(id, 1)
		}
	})
}

func TestLongSiteRestore_RejoinsAfterRemoval(t *testing.T) {
	withHub(t, func(f *hubFixture) {
		dir := f.TempDir()
		berlin := f.siteOn("berlin", "berlin", dir)
		earlier := f.ship(0)
		snapshot := apitest.CrashCopy(f.T, dir)
		f.cut("berlin")
		time.Sleep(reconnectTime)
		f.heal("berlin")

		for range 2 { // the second time, the snapshot predates a removal
			berlin = f.rollBack(berlin, snapshot)
			waiting := f.ship(0)
			f.want(waiting, scheduler.Ready)
			apitest.WantEqual(f.T, "refused", f.problem("site_refused") != "", true)

			f.ok(f.hub.RemoveSite(f.Context(), "berlin"))
			time.Sleep(reconnectTime)
			f.want(waiting, scheduler.Succeeded)
			apitest.WantState(f.T, berlin, earlier, scheduler.Succeeded)
			apitest.WantEqual(f.T, "problem", f.problem("site_refused"), "")
		}

		f.cut("berlin")
		time.Sleep(reconnectTime)
		f.ok(f.hub.RemoveSite(f.Context(), "berlin"))
		f.siteOn("original", "berlin", dir)
		f.heal("berlin")
		f.want(f.ship(0), scheduler.Ready) // neither removed copy can return
	})
}

func TestLongHubRestore_HoldsRunsThatAnotherSiteMayHave(t *testing.T) {
	withHub(t, func(f *hubFixture) {
		f.site("berlin")
		f.site("paris")
		f.cut("paris")
		once, anywhere := scheduler.AtMostOnce(), scheduler.Requires("site")
		soon, later := scheduler.In(20*time.Second), scheduler.In(35*time.Second)
		started := f.ship(0, once, anywhere, soon)
		unstarted, resumed, canceled := f.ship(0, once, anywhere, later), f.ship(0, once, anywhere, later), f.ship(0, once, anywhere, later)
		named, repeatable := f.ship(0, once, scheduler.Requires("site", "paris")), f.ship(0, anywhere, later)
		restore := f.backUpHub()
		time.Sleep(20 * time.Second)
		f.want(started, scheduler.Succeeded)

		f.cut("berlin")
		restore()
		f.wantHeld(started, "berlin, paris")
		f.heal("paris")
		f.backUpHub()()
		f.wantHeld(unstarted, "berlin")
		f.ok(f.hub.ResumeRun(f.Context(), resumed))
		f.ok(f.hub.Cancel(f.Context(), canceled))
		time.Sleep(time.Minute)
		for _, id := range []scheduler.RunID{resumed, named, repeatable} {
			f.want(id, scheduler.Succeeded)
		}
		apitest.WantEqual(f.T, "unknown", f.want(canceled, scheduler.Canceled).OutcomeUnknown, true)

		f.heal("berlin")
		f.ok(f.hub.RetryNow(f.Context(), canceled))
		time.Sleep(reconnectTime)
		for _, id := range []scheduler.RunID{started, unstarted, canceled} {
			f.want(id, scheduler.Succeeded)
			f.wantStarts(id, 1)
		}
		apitest.WantEqual(f.T, "problem", f.problem("restored_runs_held"), "")
	}, scheduler.WithDataDir(t.TempDir()))
}

func TestLongHubRestore_ReplacedSiteReleasesNothing(t *testing.T) {
	pay := scheduler.WithFunc(scheduler.NewJob[int]("pay", scheduler.AtMostOnce()), func(context.Context, int) error { return errors.ErrUnsupported })
	withHub(t, func(f *hubFixture) {
		f.site("berlin", pay)
		f.site("paris", pay)
		id := apitest.Enqueue(f.T, f.hub, scheduler.NewJob[int]("pay"), 0, scheduler.Requires("site"), scheduler.In(time.Second)).ID()
		f.cut("berlin")
		f.backUpHub()() // of the previous format level

		f.ok(f.hub.RemoveSite(f.Context(), "berlin"))
		f.siteOn("new", "berlin", f.TempDir(), pay)
		f.wantHeld(id, "berlin")
	}, scheduler.WithDataDir(t.TempDir()), apitest.WithMaxLevel(store.Level5))
}

func TestLongHubRestore_NewSiteRepeatsNothing(t *testing.T) {
	withHub(t, func(f *hubFixture) {
		f.site("berlin")
		id := f.ship(0, scheduler.AtMostOnce(), atAnySite, scheduler.In(20*time.Second))
		restore := f.backUpHub()
		time.Sleep(30 * time.Second)
		f.site("paris")
		f.cut("berlin")
		restore()
		time.Sleep(time.Minute)
		f.wantHeld(id, "berlin")
		f.heal("berlin")
		f.want(id, scheduler.Succeeded)
		f.wantStarts(id, 1)
	}, scheduler.WithDataDir(t.TempDir()))
}

func TestLongHubRestore_ShardWaitsOnlyForItsSite(t *testing.T) {
	withHub(t, func(f *hubFixture) {
		f.inspectingSite("kiosk", f.TempDir())
		f.inspectingSite("berlin", f.TempDir(), scheduler.AtMostOnce())
		f.cut("berlin")
		time.Sleep(2 * reconnectTime)
		id := apitest.Enqueue(f.T, f.hub, scheduler.Broadcast(inspect, scheduler.FailIfLost), 0, atAnySite).ID()
		time.Sleep(reconnectTime)
		f.cut("kiosk")
		f.backUpHub()()
		f.heal("berlin")
		time.Sleep(reconnectTime)
		f.want(id, scheduler.Succeeded)
	}, scheduler.WithDataDir(t.TempDir()))
}

func TestLongSiteRestore_ClaimsAreSkippedAtLevel5(t *testing.T) {
	for _, levels := range [][2]uint16{{store.Level5, store.Level6}, {store.Level6, store.Level5}} {
		withHub(t, func(f *hubFixture) {
			f.site("berlin", apitest.WithMaxLevel(levels[0]))
			f.want(f.ship(0, scheduler.AtMostOnce()), scheduler.Succeeded)
			f.cut("berlin")
			time.Sleep(reconnectTime)
			f.ok(f.hub.RemoveSite(f.Context(), "berlin"))
		}, apitest.WithMaxLevel(levels[1]))
	}
}
