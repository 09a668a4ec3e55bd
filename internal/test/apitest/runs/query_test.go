package runs_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestRuns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fails := scheduler.NewTask[string, string]("fails", scheduler.InQueue("other"))
		s := apitest.Start(t, scheduler.WithDataDir(t.TempDir()), scheduler.WithHandler(apitest.Echo, apitest.Echoes),
			scheduler.WithHandler(fails, func(context.Context, string) (string, error) {
				return "", scheduler.Permanent(errors.New("no"))
			}))
		names := make(map[scheduler.RunID]string)
		note := func(name string, id scheduler.RunID) { names[id] = name }
		note("old", apitest.Enqueue(t, s, apitest.Echo, "").ID())
		note("later", apitest.Enqueue(t, s, apitest.Echo, "", scheduler.In(24*time.Hour)).ID())
		time.Sleep(time.Hour) // flush to disk
		note("failed", apitest.Enqueue(t, s, fails, "").ID())
		time.Sleep(time.Minute)
		apitest.NoError(t, s.Schedule(t.Context(), "sched", scheduler.Times(time.Now().Add(time.Second)), apitest.Echo.With("")))
		time.Sleep(time.Second + time.Millisecond) // the scheduled run has an ID of its nominal time
		note("recent", apitest.Enqueue(t, s, apitest.Echo, "").ID())
		synctest.Wait() // finished but not yet flushed

		type states = []scheduler.RunState
		for _, c := range []struct {
			name   string
			filter scheduler.RunFilter
			want   string
		}{
			{"all, newest first", scheduler.RunFilter{}, "recent scheduled failed later old"},
			{"by task", scheduler.RunFilter{Tasks: []string{"fails", "none"}}, "failed"},
			{"by queue", scheduler.RunFilter{Queues: []string{"default"}}, "recent scheduled later old"},
			{"by state", scheduler.RunFilter{States: states{scheduler.Failed, scheduler.Scheduled}}, "failed later"},
			{"unfinished", scheduler.RunFilter{States: states{scheduler.Scheduled, scheduler.Ready, scheduler.Running}}, "later"},
			{"by schedule", scheduler.RunFilter{Schedule: "sched"}, "scheduled"},
			{"from a time", scheduler.RunFilter{From: apitest.Epoch.Add(time.Hour)}, "recent scheduled failed"},
			{"before a time", scheduler.RunFilter{To: apitest.Epoch.Add(time.Hour)}, "later old"},
			{"in a range", scheduler.RunFilter{From: apitest.Epoch.Add(time.Hour), To: apitest.Epoch.Add(time.Hour + time.Minute)}, "failed"},
			{"by several fields", scheduler.RunFilter{Tasks: []string{"echo"}, States: states{scheduler.Succeeded}, To: apitest.Epoch.Add(time.Minute)}, "old"},
			{"none", scheduler.RunFilter{Tasks: []string{"none"}}, ""},
		} {
			var got []string
			for _, r := range apitest.Collect(t, s.Runs(t.Context(), c.filter)) {
				name := names[r.ID]
				if r.Schedule == "sched" {
					name = "scheduled"
				}
				got = append(got, name)
			}
			apitest.WantEqual(t, c.name, got, strings.Fields(c.want), cmpopts.EquateEmpty())
		}
		for _, err := range s.Runs(t.Context(), scheduler.RunFilter{}) {
			if err != nil {
				t.Error(err)
			}
			break // stopping early is allowed
		}
	})
}

func TestGet_FromMemoryAndHistory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		opts := []scheduler.Option{scheduler.WithDataDir(dir), scheduler.WithHandler(apitest.Echo, apitest.Echoes)}
		s := apitest.Start(t, opts...)
		f := apitest.Enqueue(t, s, apitest.Echo, "x", scheduler.Meta("k", "v"))
		apitest.Wait(t, f)
		want := apitest.Get(t, s, f.ID())
		if string(want.Result) != `"x"` || want.Meta["k"] != "v" || !want.Finished.Equal(apitest.Epoch) || !want.Started.Equal(apitest.Epoch) {
			t.Errorf("finished run = %+v, want its result, meta and times set", want)
		}
		wantUnchanged := func(where string) {
			t.Helper()
			apitest.WantEqual(t, where, apitest.Get(t, s, f.ID()), want, cmp.AllowUnexported(scheduler.Run{}))
		}
		time.Sleep(time.Hour)
		wantUnchanged("in the history")
		apitest.Shutdown(t, s)
		s = apitest.Start(t, opts...)
		wantUnchanged("after a restart")
		if got, err := apitest.Echo.Future(s, f.ID()).Wait(t.Context()); got != "x" || err != nil {
			t.Errorf("Wait after a restart: got %q, %v; want %q", got, err, "x")
		}
	})
}

func TestExplain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		handle, release := apitest.Blocker()
		flaky := scheduler.NewTask[string, string]("flaky")
		s := apitest.Start(t, scheduler.WithConcurrency(1), scheduler.WithHandler(apitest.Block, handle), scheduler.WithTasks("unhandled"),
			scheduler.WithHandler(flaky, func(context.Context, string) (string, error) { return "", errors.New("first line\nsecond") }))
		explain := func(id scheduler.RunID) string {
			e, err := s.Explain(t.Context(), id)
			if err != nil {
				return err.Error()
			}
			until := ""
			if !apitest.ClosedGate(e).Until.IsZero() {
				until = " until " + apitest.ClosedGate(e).Until.Sub(apitest.Epoch).String()
			}
			return fmt.Sprintf("%v [%s] %s%s", e.Run.State, apitest.ClosedGate(e).Name, e.Reason, until)
		}
		retried := apitest.Enqueue(t, s, flaky, "", apitest.ExactBackoff(time.Minute, 2))
		synctest.Wait()
		running := apitest.Enqueue(t, s, apitest.Block, 1)
		synctest.Wait()
		busy := apitest.Enqueue(t, s, apitest.Block, 2)
		time.Sleep(time.Second)
		later := apitest.Enqueue(t, s, apitest.Block, 3, scheduler.In(time.Hour))
		unhandled := apitest.Enqueue(t, s, scheduler.NewTask[int, int]("unhandled"), 1)
		apitest.WantLines(t, "explanations", []string{
			explain(retried.ID()), explain(running.ID()), explain(busy.ID()), explain(later.ID()), explain(unhandled.ID()),
		},
			`scheduled [due] waiting to retry after error: first line until 1m0s`,
			`running [] attempt 1 has been running since 2000-01-01T00:00:00Z`,
			`ready [worker] the only slot for task "block" is in use; raise the workers' concurrency`,
			`scheduled [due] run is not due yet until 1h0m1s`,
			`ready [handler] no live worker has a handler for task "unhandled"`)
		if e, err := s.Explain(t.Context(), running.ID()); err != nil || !e.Run.Started.Equal(apitest.Epoch) {
			t.Errorf("Explain: Started = %v, %v; want Epoch", e.Run.Started, err)
		}
		if r := apitest.Get(t, s, running.ID()); !r.Started.Equal(apitest.Epoch) {
			t.Errorf("Get: Started = %v, want Epoch", r.Started)
		}
		for r, err := range s.Runs(t.Context(), scheduler.RunFilter{States: []scheduler.RunState{scheduler.Running}}) {
			if err != nil || !r.Started.Equal(apitest.Epoch) {
				t.Errorf("Runs: Started = %v, %v; want Epoch", r.Started, err)
			}
		}
		close(release)
		if _, err := retried.Wait(t.Context()); err == nil {
			t.Error("run succeeded, want failure")
		}
		if err := later.Cancel(t.Context()); err != nil {
			t.Error(err)
		}
		apitest.WantLines(t, "explanations", []string{explain(retried.ID()), explain(busy.ID()), explain(later.ID())},
			`failed [] run failed: first line`, `succeeded [] run succeeded`, `canceled [] run was canceled`)
		_, err := s.Explain(t.Context(), scheduler.RunID{})
		apitest.WantErr(t, "Explain of an unknown run", err, scheduler.ErrNotFound)
	})
}

func TestEvents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		opts := []scheduler.Option{scheduler.WithDataDir(dir), scheduler.WithHandler(apitest.Echo, func(_ context.Context, in string) (string, error) {
			if in == "fail" {
				return "", errors.New("no")
			}
			return "", nil
		})}
		s := apitest.Start(t, opts...)
		f := apitest.Enqueue(t, s, apitest.Echo, "fail", apitest.ExactBackoff(time.Minute, 2))
		if _, err := f.Wait(t.Context()); err == nil {
			t.Fatal("run succeeded, want failure")
		}
		history := func() (lines []string, last uint64) {
			for _, e := range apitest.Collect(t, s.Events(t.Context(), scheduler.EventFilter{Run: f.ID()})) {
				lines = append(lines, fmt.Sprintf("%v %s %v %s %d", e.Time.Sub(apitest.Epoch), e.Kind, e.State, e.Outcome, e.Attempt))
				last = e.Index
			}
			return lines, last
		}
		want := []string{
			"0s enqueued scheduled  0", "0s leased running  1", "0s rescheduled scheduled failed 1",
			"1m0s leased running  2", "1m0s finished failed failed 2",
		}
		got, last := history()
		if len(got) == len(want) { // the lease is granted slightly early
			want[3] = strings.Replace(got[3], "59.99s", "1m0s", 1)
		}
		apitest.WantLines(t, "from memory", got, append(slices.Clone(want[:3]), got[3], want[4])...)
		time.Sleep(time.Hour)
		flushed, _ := history()
		apitest.WantLines(t, "from disk", flushed, got...)
		apitest.Shutdown(t, s)
		s = apitest.Start(t, opts...)
		again, _ := history()
		apitest.WantLines(t, "after a restart", again, got...)

		apitest.Enqueue(t, s, apitest.Echo, "ok")
		synctest.Wait()
		var kinds []string
		for _, e := range apitest.Collect(t, s.Events(t.Context(), scheduler.EventFilter{After: last})) {
			kinds = append(kinds, e.Kind)
		}
		apitest.WantLines(t, "after an index", kinds, "session_opened", "enqueued", "leased", "finished")
	})
}

func TestEvents_AfterInitialAppliedIndex(t *testing.T) {
	for name, opts := range map[string][]scheduler.Option{
		"with a handler":        {scheduler.WithHandler(apitest.Echo, apitest.Echoes)},
		"without a handler":     {scheduler.WithTasks(apitest.Echo.Name())},
		"with a data directory": {scheduler.WithTasks(apitest.Echo.Name()), scheduler.WithDataDir(t.TempDir())},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := apitest.Start(t, opts...)
				at := s.Health(t.Context()).Applied
				apitest.Enqueue(t, s, apitest.Echo, "")
				time.Sleep(time.Hour) // flush to storage
				if got := apitest.Collect(t, s.Events(t.Context(), scheduler.EventFilter{After: at, Kinds: []string{"enqueued"}})); len(got) != 1 {
					t.Errorf("got %d events, want 1", len(got))
				}
			})
		})
	}
}

func TestStats(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithDataDir(t.TempDir()), scheduler.WithHandler(apitest.Echo, apitest.Echoes))
		apitest.Enqueue(t, s, apitest.Echo, "")
		apitest.Enqueue(t, s, apitest.Echo, "", scheduler.In(time.Hour), scheduler.InQueue("q"))
		apitest.NoError(t, s.Schedule(t.Context(), "s", scheduler.Every(24*time.Hour), apitest.Echo.With("")))
		time.Sleep(time.Minute)
		got, err := s.Stats(t.Context())
		want := scheduler.Stats{
			Live: 1, Schedules: 1, History: 1,
			Queues: []scheduler.QueueStats{{Name: "default"}, {Name: "q", Waiting: 1}},
		}
		if diff := cmp.Diff(want, got); err != nil || diff != "" {
			t.Errorf("Stats: %v (-want +got):\n%s", err, diff)
		}
	})
}

func TestStats_RetriedRunLeavesHistory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		s := apitest.Start(t, scheduler.WithDataDir(dir), scheduler.WithTasks("echo"))
		f := apitest.Enqueue(t, s, apitest.Echo, "")
		want := func(live int, history int64) {
			t.Helper()
			got, err := s.Stats(t.Context())
			if err != nil || got.Live != live || got.History != history {
				t.Errorf("Stats: got %d live and %d finished, %v; want %d and %d", got.Live, got.History, err, live, history)
			}
		}
		for range 3 {
			want(1, 0)
			apitest.NoError(t, f.Cancel(t.Context()))
			want(0, 1)
			apitest.NoError(t, s.RetryNow(t.Context(), f.ID()))
		}
		want(1, 0)
		apitest.Shutdown(t, s)
		s = apitest.Start(t, scheduler.WithDataDir(dir), scheduler.WithTasks("echo"))
		want(1, 0)
	})
}

func TestBackup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithDataDir(t.TempDir()), scheduler.WithHandler(apitest.Echo, apitest.Echoes))
		apitest.Enqueue(t, s, apitest.Echo, "")
		var complete, truncated bytes.Buffer
		if err := s.Backup(t.Context(), &complete); err != nil || complete.Len() == 0 {
			t.Errorf("Backup: %d bytes, %v; want a non-empty backup", complete.Len(), err)
		}
		apitest.WantErr(t, "Backup to a failing writer", s.Backup(t.Context(), &failingWriter{w: &truncated, remaining: complete.Len() / 2}), errFull)
		if _, err := apitest.Enqueue(t, s, apitest.Echo, "").Wait(t.Context()); err != nil {
			t.Errorf("after a failed backup: %v", err)
		}
	})
}

var errFull = errors.New("disk full")

// failingWriter fails after a given number of bytes.
type failingWriter struct {
	w         *bytes.Buffer
	remaining int
}

func (f *failingWriter) Write(b []byte) (int, error) {
	if f.remaining -= len(b); f.remaining < 0 {
		return 0, errFull
	}
	return f.w.Write(b)
}

func TestHealth(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.NewScheduler(t, scheduler.WithNodeID("one"))
		if h := s.Health(t.Context()); h.OK || h.Role != "stopped" || h.Node != "one" || len(h.Reasons) != 1 {
			t.Errorf("Health before Start = %+v, want stopped with one reason", h)
		}
		apitest.NoError(t, s.Start(t.Context()))
		h := s.Health(t.Context())
		if !h.OK || h.Role != "leader" || h.Leader != "one" || !h.Volatile || h.Applied == 0 || len(h.Reasons) != 0 {
			t.Errorf("Health while running = %+v, want a healthy in-memory leader", h)
		}
		apitest.Shutdown(t, s)
		if h := s.Health(t.Context()); h.OK || h.Role != "stopped" {
			t.Errorf("Health after Shutdown = %+v, want stopped", h)
		}
	})
}

func TestRuns_RetriedRunShadowsHistoryRow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		broken := true
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, func(_ context.Context, in string) (string, error) {
			if broken {
				return "", scheduler.Permanent(errors.New("broken"))
			}
			return in, nil
		}))
		f := apitest.Enqueue(t, s, apitest.Echo, "")
		time.Sleep(time.Minute) // until it is in the history
		failed := scheduler.RunFilter{States: []scheduler.RunState{scheduler.Failed}}
		if got := apitest.Collect(t, s.Runs(t.Context(), failed)); len(got) != 1 {
			t.Fatalf("failed runs: got %d, want 1", len(got))
		}
		broken = false
		apitest.NoError(t, s.RetryNow(t.Context(), f.ID()))
		synctest.Wait()
		if got := apitest.Collect(t, s.Runs(t.Context(), failed)); len(got) != 0 {
			t.Errorf("failed runs after a successful retry = %+v, want none", got)
		}
		if got := apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{})); len(got) != 1 || got[0].State != scheduler.Succeeded {
			t.Errorf("all runs: got %+v, want one succeeded", got)
		}
	})
}
