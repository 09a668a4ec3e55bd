package releasedata_test

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/recovery"
)

func TestLongRecover_KeepsReleasedDataWhole(t *testing.T) {
	for kind, source := range map[string]string{"killed-early": "data", "killed-bolt": "data", "cluster": "a"} {
		forEachRelease(t, kind, kind, func(t *testing.T, dir string, a *app) {
			recovered := filepath.Join(dir, "recovered")
			report, err := recovery.Recover(t.Context(), recovered, filepath.Join(dir, source), recovery.Options{})
			noError(t, err)
			if len(report.Problems) > 0 {
				t.Errorf("got problems %q, want none", report.Problems)
			}

			s := apitest.Start(t, append(a.options(time.Second), scheduler.WithDataDir(recovered))...)
			a.checkContent(t, s)
			a.finishWork(t, s)
		})
	}
}

func TestRecover_RejectsFirstLayoutLogWithoutDatabase(t *testing.T) {
	dir, _ := extract(t, "a39920b", "killed")
	noError(t, os.Remove(filepath.Join(dir, "data", "state.db")))
	_, err := recovery.Recover(t.Context(), t.TempDir(), filepath.Join(dir, "data"), recovery.Options{})
	apitest.WantErr(t, "recover", err, scheduler.ErrCorrupt)
}
