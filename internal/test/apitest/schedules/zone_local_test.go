//go:build unix

package schedules_test

import (
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestWithZone_LocalStoresTheName(t *testing.T) {
	link := filepath.Join(t.TempDir(), "localtime")
	apitest.NoError(t, os.Symlink("../usr/share/zoneinfo/Asia/Tokyo", link))
	for tz, want := range map[string]string{"Asia/Tokyo": " (Asia/Tokyo)", ":" + link: " (Asia/Tokyo)", "": ""} {
		t.Setenv("TZ", tz)
		synctest.Test(t, func(t *testing.T) {
			s := apitest.Start(t, scheduler.WithTasks("echo"), scheduler.WithZone("Local"))
			apitest.MustSchedule(t, s, "daily", scheduler.Cron("0 9 * * *"))
			apitest.WantLines(t, "TZ="+tz, scheduleLines(t, s), "daily v1 at 09:00 every day"+want)
		})
	}
}

func TestWithZone_LocalNeedsAName(t *testing.T) {
	copied := filepath.Join(t.TempDir(), "localtime")
	writeFile(t, copied, "TZif")
	for _, tz := range []string{copied, "CET-1CEST,M3.5.0,M10.5.0/3", "Local"} {
		t.Setenv("TZ", tz)
		apitest.WantErr(t, "TZ="+tz, apitest.ErrOf(scheduler.New(scheduler.WithZone("Local"))), scheduler.ErrInvalid)
	}
}
