package schedules_test

import (
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestLint_ReportsWarningsOfAppliedFiles(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "schedules.yaml")
		write := func(attempts string) {
			text := "schedules: [{id: a, task: " + apitest.Echo.Name() + ", every: 1h, attempts: " + attempts + "}]"
			apitest.NoError(t, os.WriteFile(path, []byte(text), 0o600))
		}
		write("0")
		s := apitest.Start(t, scheduler.WithScheduleFile(path), scheduler.WithHandler(apitest.Echo, apitest.Echoes))
		if got, err := s.Lint(t.Context()); err != nil || len(got) != 1 || got[0].Rule != "schedule-file" {
			t.Errorf("got %v, %v, want a schedule-file warning", got, err)
		}

		write("10")
		time.Sleep(5 * time.Second)
		if got, err := s.Lint(t.Context()); err != nil || len(got) != 0 {
			t.Errorf("after the correction: got %v, %v, want no findings", got, err)
		}
	})
}
