package effects_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestOutput_LogsUnfinishedLineWithEdition(t *testing.T) {
	inEditions(t, func(t *testing.T, named bool) {
		s := startIn(t, t.TempDir(), named, scheduler.WithFunc(fetch, func(ctx context.Context, _ int) error {
			for _, write := range []struct {
				text  string
				pause time.Duration
			}{
				{"quick ", 4 * time.Second},
				{"line\n.", 2 * time.Second},
				{".", 2 * time.Second},
				{".", 2 * time.Second},
				{"\r", time.Minute},
				{"\n\nZ\xc3", time.Minute},
				{"\xbcrich", 0},
			} {
				fmt.Fprint(scheduler.Current(ctx).Output(), write.text)
				time.Sleep(write.pause)
			}
			return nil
		}))
		id := apitest.Enqueue(t, s, fetch, 0).ID()
		wantLog := func(without, with []string) {
			t.Helper()
			var got []string
			for _, line := range apitest.Collect(t, s.Logs(t.Context(), id, scheduler.LogFilter{})) {
				if line.Source == "output" {
					got = append(got, line.Text)
				}
			}
			apitest.WantLines(t, "log", got, map[bool][]string{false: without, true: with}[named]...)
		}

		time.Sleep(11 * time.Second)
		wantLog([]string{"quick line"}, []string{"quick line", "..."})
		time.Sleep(3 * time.Minute)
		wantLog([]string{"quick line", "...", "", "Zürich"}, []string{"quick line", "...", "", "Z", "ürich"})
	})
}
