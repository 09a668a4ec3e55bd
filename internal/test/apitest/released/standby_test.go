package released_test

import (
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/bolttest"
	"github.com/escapement-go/scheduler/worker/remote"
)

// startOverlapping starts an owner or a standby. Their socket needs real time.
func startOverlapping(t *testing.T, dir string, opts ...scheduler.Option) *scheduler.Scheduler {
	t.Helper()
	return apitest.StartRealTime(t, append(opts, scheduler.WithDataDir(dir), remote.WithStandby(), scheduler.WithFunc(export, succeed))...)
}

func takeOver(t *testing.T, owner, standby *scheduler.Scheduler) {
	t.Helper()
	apitest.Shutdown(t, owner)
	apitest.Stats(t, standby) // waits for the takeover
}

// The new release opens the same store through a function of its own.
func TestLongStandby_TakesOverWithWrappedLog(t *testing.T) {
	for name, c := range map[string]struct {
		owner []scheduler.Option
		open  func(dir string) (cluster.LogStore, error)
	}{
		"bolt":    {[]scheduler.Option{scheduler.WithLog(bolttest.Open)}, bolttest.Open},
		"default": {nil, scheduler.LogSegments}, //nolint:staticcheck // the released way to wrap the default store
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			owner := startOverlapping(t, dir, c.owner...)
			id := apitest.Enqueue(t, owner, export, "", scheduler.In(apitest.Year)).ID()

			var opened atomic.Int32
			standby := startOverlapping(t, dir, scheduler.WithLog(func(dir string) (cluster.LogStore, error) {
				opened.Add(1)
				return c.open(dir)
			}))
			apitest.WantEqual(t, "ready", standby.Health(t.Context()).OK, true)
			apitest.WantEqual(t, "opens beside the owner", opened.Load(), 0)

			takeOver(t, owner, standby)
			apitest.WantState(t, standby, id, scheduler.Scheduled)
		})
	}
}

// A deploy script calls the new process before it stops the old one.
func TestLongStandby_RelaysEditsThatOutlastTheTakeover(t *testing.T) {
	const july, august = "0 0 1 7 *", "0 0 1 8 *"
	declare := func(id, expr string) scheduler.Option {
		return scheduler.WithSchedule(id, scheduler.Cron(expr), export.With(""))
	}
	dir := t.TempDir()
	owner := startOverlapping(t, dir, declare("unchanged", july), declare("moved", july), declare("paused", july))
	apitest.NoError(t, owner.Schedule(t.Context(), "undeclared", scheduler.Cron(july), export.With("")))
	console.New(owner, console.Config{Token: "owner-0123456789abcdef"}) // only an owner with a console accepts relayed requests
	standby := startOverlapping(t, dir, declare("unchanged", july), declare("moved", august), declare("paused", august))

	edited := []string{"undeclared", "unchanged", "moved"}
	for _, id := range edited {
		writeOverHTTP(t, standby, http.MethodPut, "schedules/"+id, `{"cron": "`+august+`"}`)
	}
	writeOverHTTP(t, standby, http.MethodPost, "schedules/paused/pause", "{}")
	takeOver(t, owner, standby)

	for _, id := range edited {
		sc, err := scheduler.SchedulesOf(standby).Get(t.Context(), id)
		apitest.NoError(t, err)
		if got := string(sc.Definition()); !strings.Contains(got, august) {
			t.Errorf("schedule %s is %s, want the trigger %q", id, got, august)
		}
	}
	sc, err := scheduler.SchedulesOf(standby).Get(t.Context(), "paused")
	apitest.NoError(t, err)
	apitest.WantEqual(t, "paused", sc.Paused, true)
}
