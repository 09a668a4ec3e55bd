package remote_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
)

func TestLongReplay_ReproducesHubAndSite(t *testing.T) {
	dir := t.TempDir()
	var done, held scheduler.RunID
	withHub(t, func(f *hubFixture) {
		berlin := f.site("berlin", scheduler.WithBackups(f.TempDir(), 24*time.Hour, 1))
		time.Sleep(3 * time.Second)
		from := time.Now()
		done, held = f.ship(2*time.Second), f.ship(time.Hour)
		time.Sleep(reconnectTime)
		f.ok(f.hub.RemoveSite(f.Context(), "berlin"))
		time.Sleep(reconnectTime)

		for name, s := range map[string]*scheduler.Scheduler{"hub": f.hub, "site": berlin} {
			file, err := os.Create(filepath.Join(dir, name))
			f.ok(err)
			f.ok(errors.Join(s.Export(f.Context(), file, from, time.Time{}), file.Close()))
		}
	}, scheduler.WithDataDir(t.TempDir()), scheduler.WithBackups(t.TempDir(), 24*time.Hour, 1))

	for name, want := range map[string]scheduler.RunState{"hub": scheduler.Failed, "site": scheduler.Canceled} {
		t.Run(name, func(t *testing.T) {
			final, changed := schedulertest.Replay(t, filepath.Join(dir, name), apitest.Quiet)
			for _, d := range changed {
				t.Error(d)
			}
			apitest.WantState(t, final, done, scheduler.Succeeded)
			apitest.WantState(t, final, held, want)
		})
	}
}
