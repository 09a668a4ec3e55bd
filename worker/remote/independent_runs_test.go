package remote_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/worker/remote"
)

var startingFlow = scheduler.NewTask[bool, string]("starting", apitest.ExactBackoff(time.Second, 1))

// startsEcho starts a run, and waits for it if its input is true.
func startsEcho(opts ...scheduler.RunOption) func(context.Context, bool) (string, error) {
	return func(ctx context.Context, waits bool) (string, error) {
		run, err := apitest.Echo.Start(ctx, "echo", "hello", opts...)
		if err != nil || !waits {
			return "", err
		}
		return run.Wait(ctx)
	}
}

func TestLongStart_IsAuthorizedLikeAClientsCalls(t *testing.T) {
	for _, c := range []struct {
		name, denied string
		waits, fails bool
		started      int
	}{
		{name: "allowed", waits: true, started: 1},
		{name: "enqueue denied", denied: "Enqueue", fails: true},
		{name: "wait denied", denied: "Await", waits: true, fails: true, started: 1},
		{name: "wait denied but not needed", denied: "Await", started: 1},
	} {
		policy := remote.Authorize(func(_ context.Context, a remote.Access) error {
			if a.Method == c.denied && (a.Method != "Enqueue" || slices.Equal(a.Tasks, []string{apitest.Echo.Name()})) {
				return errors.New("against the policy")
			}
			return nil
		})
		t.Run(c.name, func(t *testing.T) {
			withNode(t, func(t *testing.T, w *fixture) {
				w.startWorker(w.config("worker", "a"), scheduler.WithHandler(startingFlow, startsEcho()), scheduler.WithHandler(apitest.Echo, apitest.Echoes))
				time.Sleep(time.Second)
				_, err := apitest.Enqueue(t, w.s, startingFlow, c.waits).Wait(w.timeout(time.Minute))
				if (err != nil) != c.fails || c.fails && !strings.Contains(err.Error(), "against the policy") {
					t.Errorf("got error %v, want a denial: %v", err, c.fails)
				}
				started := apitest.Collect(t, w.s.Runs(t.Context(), scheduler.RunFilter{Tasks: []string{apitest.Echo.Name()}}))
				apitest.WantEqual(t, "started runs", len(started), c.started)
			}, policy)
		})
	}
}

func TestLongSite_IndependentRuns(t *testing.T) {
	echoes, flow := scheduler.WithHandler(apitest.Echo, apitest.Echoes), startingFlow
	wantHello := func(f *hubFixture, opts ...scheduler.RunOption) {
		result, err := apitest.Enqueue(f.T, f.hub, flow, true, opts...).Wait(f.Context())
		f.ok(err)
		apitest.WantEqual(f.T, "result", result, "hello")
	}
	echoesAt := func(f *hubFixture, s *scheduler.Scheduler) int {
		return len(apitest.Collect(f.T, s.Runs(f.Context(), scheduler.RunFilter{Tasks: []string{apitest.Echo.Name()}})))
	}

	t.Run("a hub starts a run at a site", func(t *testing.T) {
		withHub(t, func(f *hubFixture) {
			berlin := f.site("berlin", echoes)
			wantHello(f)
			apitest.WantEqual(f.T, "runs at the site", echoesAt(f, berlin), 1)
		}, scheduler.WithHandler(flow, startsEcho(atBerlin)))
	})
	t.Run("a site starts a run of its own", func(t *testing.T) {
		withHub(t, func(f *hubFixture) {
			berlin := f.site("berlin", echoes, scheduler.WithHandler(flow, startsEcho()))
			wantHello(f, atBerlin)
			apitest.WantEqual(f.T, "runs at the site and the hub", [2]int{echoesAt(f, berlin), echoesAt(f, f.hub)}, [2]int{1, 0})
		})
	})
}
