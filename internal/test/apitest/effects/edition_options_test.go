package effects_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
)

var (
	// encodeVideo is the handler's definition of the task, and urgentVideo is a producer's.
	encodeVideo = scheduler.NewJob[string]("video", scheduler.InQueue("media"), scheduler.Timeout(time.Minute), scheduler.Priority(scheduler.Low), scheduler.Meta("team", "media"))
	urgentVideo = scheduler.NewJob[string]("video", scheduler.Priority(scheduler.High))

	handleVideo = scheduler.WithFunc(encodeVideo, func(context.Context, string) error { return nil })
)

// wantVideos checks that n runs have the producer's priority, and whether they have the handler's other options.
func wantVideos(t *testing.T, s *scheduler.Scheduler, n int, inherited bool) {
	t.Helper()
	runs := apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{Tasks: []string{"video"}}))
	apitest.WantEqual(t, "runs", len(runs), n)
	for _, listed := range runs {
		r := apitest.Get(t, s, listed.ID)
		apitest.WantEqual(t, "priority of "+string(r.Input), r.Priority, scheduler.High)
		got := []bool{r.Queue == "media", r.Options["timeout"] != nil, r.Meta["team"] == "media"}
		apitest.WantEqual(t, "queue, timeout and metadata of "+string(r.Input), got, []bool{inherited, inherited, inherited})
	}
}

func TestNewTask_UnsetOptionsFollowCallersEdition(t *testing.T) {
	publish := scheduler.NewJob[int]("publish", scheduler.Timeout(scheduler.NoTimeout))
	wake := scheduler.NewSignal[int]("wake")
	producer := []scheduler.Option{
		scheduler.WithApp("site", 1),
		scheduler.WithSchedule("trailer", scheduler.Every(time.Minute), urgentVideo.With("tick"), scheduler.MaxRuns(1)),
		scheduler.WithFunc(publish, func(ctx context.Context, _ int) error {
			if _, err := scheduler.Step(ctx, "calls", func(ctx context.Context) (scheduler.RunID, error) {
				client := scheduler.Current(ctx).Client()
				if _, err := wake.SendOrStart(ctx, client, urgentVideo.With("signal", scheduler.Unique("one")), 1); err != nil {
					return scheduler.RunID{}, err
				}
				return client.Enqueue(ctx, urgentVideo.With("enqueue"))
			}); err != nil {
				return err
			}
			return apitest.ErrOf(urgentVideo.Step(ctx, "encode", "step").Wait(ctx))
		}),
	}

	for name, start := range map[string]func(t *testing.T, named bool) *scheduler.Scheduler{
		"node": func(t *testing.T, named bool) *scheduler.Scheduler {
			t.Helper()
			return startIn(t, t.TempDir(), named, append(producer, handleVideo)...)
		},
		"remote worker": func(t *testing.T, named bool) *scheduler.Scheduler {
			t.Helper()
			s := startIn(t, t.TempDir(), !named, handleVideo)
			remotetest.StartWorker(t, s, withEdition(named, producer...)...)
			return s
		},
	} {
		t.Run(name, func(t *testing.T) {
			inEditions(t, func(t *testing.T, named bool) {
				s := start(t, named)
				apitest.Wait(t, apitest.Enqueue(t, s, publish, 0))
				time.Sleep(2 * time.Minute)
				wantVideos(t, s, 4, named)
			})
		})
	}
}

// The node's edition completes neither a client's call nor a copy of a stored run.
func TestNewTask_NodesEditionLeavesOtherRuns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startIn(t, t.TempDir(), true, handleVideo)
		client, _ := remotetest.NewClient(t, s)
		id, err := client.Enqueue(t.Context(), urgentVideo.With("client"))
		apitest.NoError(t, err)
		apitest.NoError(t, apitest.ErrOf(s.RunAgain(t.Context(), id)))
		wantVideos(t, s, 2, false)
	})
}

func TestNewTask_SharedDefinitionIsAlikeInBothEditions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		task := scheduler.NewJob[int]("shared", scheduler.InQueue("media"), scheduler.Timeout(time.Hour), scheduler.HeartbeatTimeout(time.Minute), scheduler.Key("k"),
			scheduler.PauseOnFailure(time.Hour), scheduler.Priority(scheduler.Low), scheduler.Uses("gpu", 1), scheduler.Uses("disk", 2), scheduler.Requires("zone", "a"),
			scheduler.ForTenant("studio"), scheduler.Meta("team", "media"), apitest.ExactBackoff(time.Minute, 3))
		overrides := [][]scheduler.RunOption{
			nil,
			{scheduler.InQueue(scheduler.DefaultQueue), scheduler.Priority(scheduler.Normal), scheduler.Retry(scheduler.Backoff{}), scheduler.Timeout(scheduler.NoTimeout)},
			{scheduler.HeartbeatTimeout(0), scheduler.PauseOnFailure(0), scheduler.Uses("disk", 0), scheduler.Requires("zone"), scheduler.ForTenant("other")},
			{scheduler.PauseOnFailure(0), scheduler.AtMostOnce()},
		}

		dir := t.TempDir()
		var options [2][]map[string]any
		for i, named := range []bool{false, true} {
			s := startIn(t, dir, named, scheduler.WithFunc(task, func(context.Context, int) error { return nil }),
				scheduler.WithSchedule("nightly", scheduler.Cron("@daily"), task.With(0, overrides[1]...)))
			for _, opts := range overrides {
				options[i] = append(options[i], apitest.Get(t, s, apitest.Enqueue(t, s, task, 0, opts...).ID()).Options)
			}
			apitest.WantEqual(t, "version of the schedule", apitest.Collect(t, s.Schedules(t.Context()))[0].Version, 1)
			apitest.Shutdown(t, s)
		}
		apitest.WantEqual(t, "options with the edition", options[1], options[0])
	})
}

// A release that makes a task at-most-once must not fail the calls of the previous one.
func TestNewTask_RegisteredAtMostOnceOverridesDefaultRetry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		once := scheduler.NewJob[int]("wire", scheduler.AtMostOnce(), scheduler.Timeout(time.Minute))
		retried := scheduler.NewJob[int]("wire", apitest.ExactBackoff(time.Minute, 5))
		s := startIn(t, t.TempDir(), true, scheduler.WithFunc(once, func(context.Context, int) error { return nil }))

		run := apitest.Enqueue(t, s, retried, 0, scheduler.In(time.Hour))
		apitest.WantEqual(t, "at_most_once", apitest.Get(t, s, run.ID()).Options["at_most_once"], any(true))
		apitest.WantErr(t, "a call's attempts", apitest.ErrOf(retried.Enqueue(t.Context(), s, 0, apitest.ExactBackoff(time.Minute, 5))), scheduler.ErrInvalid)
	})
}
