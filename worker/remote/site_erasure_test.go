package remote_test

import (
	"bytes"
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/store"
)

const (
	leaverData = "leaver@example.com"
	stayerData = "stayer@example.com"

	// sitePollTime covers a site's poll and its confirmation.
	sitePollTime = 30 * time.Second
)

var (
	leaver = scheduler.ForTenant("Acme, Inc.")

	greetCustomer = scheduler.NewTask[string, string]("customer.greet")
	greetTwice    = scheduler.NewTask[string, string]("customer.twice") // runs a step, and continues as new once

	customerHandlers = []scheduler.Option{
		scheduler.WithHandler(greetCustomer, func(ctx context.Context, to string) (string, error) {
			scheduler.Current(ctx).Logger().Info("greeting", "to", to)
			return to, nil
		}),
		scheduler.WithHandler(greetTwice, func(ctx context.Context, to string) (string, error) {
			if _, err := greetCustomer.Step(ctx, "greet", to).Wait(ctx); err != nil || to[0] == '+' {
				return to, err
			}
			return "", greetTwice.ContinueAsNew(ctx, "+"+to)
		}),
	}
)

func (f *hubFixture) wantOnDisk(dir, text string, want bool) {
	f.Helper()
	synctest.Wait()
	var files []string
	f.ok(filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		data, err := os.ReadFile(path)
		if bytes.Contains(data, []byte(text)) {
			files = append(files, path)
		}
		return err
	}))
	if got := len(files) > 0; got != want {
		f.Errorf("%s is in %q, want it on disk: %v", text, files, want)
	}
}

func (f *hubFixture) wantRuns(s *scheduler.Scheduler, want int) {
	f.Helper()
	apitest.WantEqual(f.T, "runs", len(apitest.Collect(f.T, s.Runs(f.Context(), scheduler.RunFilter{}))), want)
}

func (f *hubFixture) wantErasure(kinds, unpurged []string) {
	f.Helper()
	erased, err := f.hub.EraseTenant(f.Context(), "Acme, Inc.")
	if kinds == nil {
		f.ok(err)
	} else {
		apitest.WantErr(f.T, "EraseTenant", err, scheduler.ErrConflict)
	}
	var got []string
	for _, l := range erased.Remaining {
		got = append(got, l.Kind)
	}
	apitest.WantEqual(f.T, "remaining", got, kinds)
	apitest.WantEqual(f.T, "sites that must purge", erased.UnpurgedSites, unpurged)
}

func TestLongEraseTenant_LeavesNothingInTheFilesOfHubAndSites(t *testing.T) {
	hubDir, berlinDir, parisDir := t.TempDir(), t.TempDir(), t.TempDir()
	withHub(t, func(f *hubFixture) {
		berlin, paris := f.siteOn("berlin", "berlin", berlinDir, customerHandlers...), f.siteOn("paris", "paris", parisDir, customerHandlers...)
		f.site("rome")
		for _, at := range []scheduler.RunOption{atBerlin, scheduler.Requires("site", "paris")} {
			apitest.Wait(f.T, apitest.Enqueue(f.T, f.hub, greetCustomer, leaverData, leaver, at))
			apitest.Wait(f.T, apitest.Enqueue(f.T, f.hub, greetTwice, leaverData, leaver, at))
			apitest.Wait(f.T, apitest.Enqueue(f.T, f.hub, greetCustomer, stayerData, scheduler.ForTenant("Acme"), at))
		}
		f.ok(f.hub.Schedule(f.Context(), "digest", scheduler.Every(apitest.Year), greetCustomer.With(leaverData, leaver, atBerlin)))
		f.ship(time.Hour, leaver, scheduler.Meta("mail", leaverData))
		for _, dir := range []string{hubDir, berlinDir, parisDir} {
			f.wantOnDisk(dir, leaverData, true)
		}

		f.cut("berlin")
		f.cut("rome") // it never had a run of the tenant
		time.Sleep(reconnectTime)
		f.wantErasure([]string{"site_offline", "site_offline"}, []string{"berlin", "paris"}) // the unfinished run, and the finished ones
		f.wantRuns(paris, 1)

		f.startHub(scheduler.WithDataDir(hubDir))
		f.heal("berlin")
		f.wantErasure(nil, []string{"berlin", "paris"})
		f.wantRuns(berlin, 1)

		f.ok(paris.Purge(f.Context()))
		time.Sleep(sitePollTime)
		f.wantErasure(nil, []string{"berlin"})
		f.ok(berlin.Purge(f.Context()))
		f.ok(f.hub.Purge(f.Context()))
		time.Sleep(sitePollTime)
		f.wantErasure(nil, nil)
		for _, dir := range []string{hubDir, berlinDir, parisDir} {
			f.wantOnDisk(dir, leaverData, false)
			f.wantOnDisk(dir, stayerData, true)
		}
	}, scheduler.WithDataDir(hubDir))
}

func TestSite_DeletesOnlyTheCopyOfADeletedRun(t *testing.T) {
	withHub(t, func(f *hubFixture) {
		berlin := f.site("berlin")
		id := scheduler.NewRunID()
		apitest.Wait(f.T, apitest.Enqueue(f.T, berlin, ship, 0, scheduler.WithID(id))) // the site's own run
		f.ship(0, scheduler.WithID(id))
		reused := f.ship(0)
		f.wantRuns(berlin, 3)

		f.cut("berlin")
		f.ok(f.hub.DeleteRun(f.Context(), id))
		f.ok(f.hub.DeleteRun(f.Context(), reused))
		f.ship(0, scheduler.WithID(reused))
		time.Sleep(time.Minute)
		f.heal("berlin")
		time.Sleep(sitePollTime)

		f.want(reused, scheduler.Succeeded)
		f.wantRuns(berlin, 2)
		apitest.WantState(f.T, berlin, id, scheduler.Succeeded)
	})
}

func TestSite_KeepsCopiesWhileHubIsAtLevel6(t *testing.T) {
	withHub(t, func(f *hubFixture) {
		berlin := f.site("berlin")
		f.ok(f.hub.DeleteRun(f.Context(), f.ship(0)))
		time.Sleep(sitePollTime)
		f.wantRuns(berlin, 1)
		apitest.WantErr(f.T, "EraseTenant", apitest.ErrOf(f.hub.EraseTenant(f.Context(), "acme")), scheduler.ErrFormatLevel)
	}, apitest.WithMaxLevel(store.Level6))
}

func TestLongEraseTenant_ReachesCopiesOfRunsThatExpiredAtTheHub(t *testing.T) {
	withHub(t, func(f *hubFixture) {
		berlin := f.site("berlin")
		f.ship(0, leaver)
		f.ship(0, scheduler.ForTenant("Acme"))
		apitest.Wait(f.T, apitest.Enqueue(f.T, berlin, ship, 0, leaver)) // the site's own run
		f.cut("berlin")
		time.Sleep(3 * time.Hour)
		f.wantRuns(f.hub, 0)
		f.wantRuns(berlin, 3)

		f.wantErasure([]string{"site_offline"}, []string{"berlin"})
		f.heal("berlin")
		f.wantErasure(nil, []string{"berlin"})
		f.wantRuns(berlin, 2)

		f.cut("berlin") // it has confirmed
		time.Sleep(reconnectTime)
		f.wantErasure(nil, []string{"berlin"})
		f.ok(f.hub.RemoveSite(f.Context(), "berlin"))
		f.wantErasure(nil, nil)
	}, scheduler.WithRetention(scheduler.Retention{MaxAge: time.Hour}))
}

func TestEraseTenant_DoesNotWaitForAStepAtAnOfflineSite(t *testing.T) {
	order := scheduler.NewJob[string]("order")
	withHub(t, func(f *hubFixture) {
		berlin := f.site("berlin")
		apitest.Enqueue(f.T, f.hub, order, "", leaver)
		time.Sleep(time.Second)
		f.cut("berlin")
		time.Sleep(reconnectTime)
		f.wantErasure([]string{"site_offline"}, nil)

		f.heal("berlin")
		f.wantErasure(nil, []string{"berlin"})
		f.wantRuns(berlin, 0)
	}, scheduler.WithFunc(order, func(ctx context.Context, _ string) error {
		return apitest.ErrOf(ship.Step(ctx, "ship", time.Hour, atBerlin).Wait(ctx))
	}))
}
