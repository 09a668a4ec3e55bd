package recovery_test

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/recovery"
)

func skewed(offset time.Duration) scheduler.Option {
	c := clock.NewSkewedClock(clock.System, offset)
	c.SetSynchronised(false)
	return apitest.Root.Override(bridge.TestOverrides{Clock: c})
}

func wantRunsAt(t *testing.T, backups string, at time.Time, want int64) *recovery.Report {
	t.Helper()
	report, err := recovery.Inspect(t.Context(), backups, recovery.Options{At: at})
	noError(t, err)
	if got := report.UnfinishedRuns + report.FinishedRuns; got != want {
		t.Errorf("at %v: got %d runs, want %d", at, got, want)
	}
	return report
}

func TestLongRestore_AfterStartWithWrongClock(t *testing.T) {
	for _, offset := range []time.Duration{30 * 24 * time.Hour, time.Minute, -30 * 24 * time.Hour} {
		t.Run(offset.String(), func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				dir, backups := t.TempDir(), t.TempDir()
				runOnce(t, dir, backups, 1)
				before := time.Now()
				time.Sleep(time.Second)
				runOnce(t, dir, backups, 1)
				runOnce(t, dir, backups, 0, skewed(offset))
				runOnce(t, dir, backups, 5)
				after := time.Now()
				time.Sleep(time.Second)
				runOnce(t, dir, backups, 1)

				wantRunsAt(t, backups, before, 1)
				wantRunsAt(t, backups, after, 7)
				wantRunsAt(t, backups, time.Time{}, 8)
				s := start(t, dir, scheduler.WithBackups(backups, time.Hour, 5))
				then, err := s.At(t.Context(), after)
				noError(t, err)
				wantRuns(t, then, 7)

				time.Sleep(2 * time.Hour)
				if name := filepath.Base(s.Health(t.Context()).Backup.File); !strings.HasPrefix(name, "20000101T") {
					t.Errorf("the newest backup is named %s, want today's date", name)
				}
			})
		})
	}
}

func TestLongRestore_ReportsTimeThatOccurredTwice(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, backups := t.TempDir(), t.TempDir()
		runOnce(t, dir, backups, 1)
		at := time.Now().Add(time.Minute + 3*time.Second)
		runOnce(t, dir, backups, 1, skewed(time.Minute))
		for range 14 {
			runOnce(t, dir, backups, 1)
		}

		warnings := strings.Join(wantRunsAt(t, backups, at, 2).Warnings, "\n")
		match := regexp.MustCompile(`occurred twice.*exactly (\S+)`).FindStringSubmatch(warnings)
		if match == nil {
			t.Fatalf("got warnings %q, want one about the clock", warnings)
		}
		second, err := time.Parse(time.RFC3339, match[1])
		noError(t, err)
		if at.Sub(second) > 3*time.Second {
			t.Errorf("the warning suggests %v, want about %v", second, at)
		}
	})
}

func TestRestore_FailsIfBackupsStoppedBeforeTheTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		backups := t.TempDir()
		s := start(t, t.TempDir(), scheduler.WithBackups(backups, time.Hour, 2))
		enqueue(t, s, 1)
		time.Sleep(10 * time.Minute)
		stale, idle := apitest.CrashCopy(t, backups), time.Now()
		apitest.Shutdown(t, s)
		time.Sleep(10 * time.Minute)

		wantRunsAt(t, stale, idle, 1)
		wantRunsAt(t, backups, time.Now(), 1) // the node was stopped
		_, err := recovery.Restore(t.Context(), t.TempDir(), stale, recovery.Options{At: time.Now()})
		apitest.WantErr(t, "restore", err, scheduler.ErrNotFound)
		suggested, err := time.Parse(time.RFC3339, regexp.MustCompile(`after (\S+)`).FindStringSubmatch(err.Error())[1])
		noError(t, err)
		wantRunsAt(t, stale, suggested, 1)
	})
}
