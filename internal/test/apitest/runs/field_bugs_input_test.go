package runs_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/store"
)

// setUnknownZone stores a time zone that is missing from this build.
func setUnknownZone(t *testing.T, s *scheduler.Scheduler, id string) {
	t.Helper()
	put := new(store.PutSchedule)
	apitest.Root.Node(s).Replica.View(func(st *store.State) { put.Schedule = *st.Schedule(id) })
	put.Schedule.Trigger.Zone, put.Next = "Mars/Olympus_Mons", put.Schedule.Next
	apitest.NoError(t, apitest.Root.Node(s).Replica.Call(t.Context(), store.Command{Kind: store.KindPutSchedule, Schedule: put}))
}

// Time zones are embedded. A stored schedule with an unknown zone stalls and is
// reported without affecting the others.
func TestFieldBug19_UnknownZone(t *testing.T) {
	if _, err := scheduler.Cron("0 9 * * *", scheduler.Zone("Europe/Isle_of_Man")).Next(apitest.Epoch, 1); err != nil {
		t.Errorf("Europe/Isle_of_Man: %v", err)
	}
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		s := apitest.Start(t, scheduler.WithDataDir(dir), scheduler.WithTasks("echo"))
		for i := range 99 {
			apitest.MustSchedule(t, s, fmt.Sprintf("good %d", i), scheduler.Cron("0 * * * *", scheduler.Zone("Europe/Paris")))
		}
		apitest.MustSchedule(t, s, "odd", scheduler.Cron("0 * * * *"))
		setUnknownZone(t, s, "odd")
		apitest.Shutdown(t, s)

		var log apitest.LogBuffer
		done := make(map[string]int)
		s = apitest.Start(t, scheduler.WithDataDir(dir), scheduler.WithConcurrency(1), log.Capture(slog.LevelInfo),
			scheduler.WithHandler(apitest.Echo, func(_ context.Context, in string) (string, error) {
				done[in]++
				return "", nil
			}))
		time.Sleep(2*time.Hour + time.Minute)
		synctest.Wait()
		if len(done) != 99 || done["good 0"] != 2 || done["odd"] != 0 {
			t.Errorf("got %d schedules with runs, %d runs of good 0 and %d of odd; want 99, 2 and 0", len(done), done["good 0"], done["odd"])
		}
		if got := log.String(); !strings.Contains(got, "schedule_id=odd") || !strings.Contains(got, "Mars/Olympus_Mons") {
			t.Errorf("log does not name the schedule and its zone:\n%s", got)
		}
		if n := strings.Count(log.String(), "schedule_id=odd"); n > 5 {
			t.Errorf("schedule was logged %d times, want at most 5", n)
		}
		if n := len(apitest.Collect(t, s.Schedules(t.Context()))); n != 100 {
			t.Errorf("got %d schedules, want 100", n)
		}
		apitest.MustSchedule(t, s, "odd", scheduler.Cron("0 * * * *")) // fix the zone
		time.Sleep(time.Hour)
		synctest.Wait()
		if done["odd"] != 1 {
			t.Errorf("runs after the fix = %d, want 1", done["odd"])
		}
	})
}

// Long errors are truncated with a marker. Oversized inputs are rejected.
func TestLongFieldBug20_HugePayloads(t *testing.T) {
	for _, size := range []int{2 << 10, 1 << 20, 64 << 20} {
		t.Run(fmt.Sprintf("error of %d KiB", size>>10), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				run, starts, err := runAttempts(t, func(_ context.Context, n int) error {
					if n == 1 {
						return errors.New(strings.Repeat("ü", size/2))
					}
					return nil
				}, apitest.ExactBackoff(time.Second, 2))
				if err != nil || len(starts) != 2 {
					t.Fatalf("got %d attempts, %v; want 2", len(starts), err)
				}
				text := run.Attempts[0].Error
				const limit = 8 << 10
				if len(text) > limit || size > limit != strings.HasSuffix(text, fmt.Sprintf("[cut: %d bytes in all]", size)) {
					t.Errorf("error has %d bytes and ends in %q; want at most %d, with a marker only if truncated", len(text), text[max(0, len(text)-40):], limit)
				}
			})
		})
	}
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes))
		const limit = 256 << 10
		got, err := apitest.Enqueue(t, s, apitest.Echo, strings.Repeat("x", limit-2)).Wait(t.Context())
		if err != nil || len(got) != limit-2 {
			t.Errorf("at the limit: got %d bytes, %v; want %d", len(got), err, limit-2)
		}
		for _, n := range []int{limit - 1, 100 * limit} {
			_, err := apitest.Echo.Enqueue(t.Context(), s, strings.Repeat("x", n))
			apitest.WantErr(t, fmt.Sprintf("%d bytes", n), err, scheduler.ErrPayloadTooLarge)
		}
		if got, err := apitest.Enqueue(t, s, apitest.Echo, "after").Wait(t.Context()); got != "after" || err != nil {
			t.Errorf("after the rejections: %q, %v; want %q", got, err, "after")
		}
	})
}

// A name is either preserved exactly or rejected.
func TestFieldBug21_SpecialNames(t *testing.T) {
	names := []string{
		".", "..", "a/b", "a b", " ", "#x", "%00", "🗓", "שלום", "jobs", "all", "1am", "Case", "case", "é", "e\u0301",
		"\u202eright to left", strings.Repeat("x", 255),
	}
	rejected := []string{"", "a\nb", "\x00", "\x7f", "\xff\xfe", strings.Repeat("x", 256), strings.Repeat("x", 10<<10)}
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		opts := []scheduler.Option{scheduler.WithDataDir(dir)}
		done := make(map[string]int)
		var mu sync.Mutex
		for _, name := range names {
			opts = append(opts, scheduler.WithHandler(scheduler.NewTask[string, string](name), func(_ context.Context, in string) (string, error) {
				mu.Lock()
				defer mu.Unlock()
				done[name+"|"+in]++
				return name, nil
			}), scheduler.WithLabel(name, name), scheduler.WithResource(name, 1))
		}
		s := apitest.Start(t, opts...)
		for _, name := range names {
			task := scheduler.NewTask[string, string](name)
			f := apitest.Enqueue(t, s, task, "call", scheduler.InQueue(name), scheduler.Unique(name), scheduler.Meta(name, name), scheduler.ForTenant(name), scheduler.Key(name),
				scheduler.Requires(name, name), scheduler.Uses(name, 1))
			if got, err := f.Wait(t.Context()); got != name || err != nil {
				t.Errorf("task %q: got %q, %v; want the task's name", name, got, err)
			}
			r := apitest.Get(t, s, f.ID())
			if r.Task != name || r.Queue != name || r.UniqueKey != name || r.Meta[name] != name || r.Tenant != name {
				t.Errorf("name %q was not preserved: %+v", name, r)
			}
			if err := s.Schedule(t.Context(), name, scheduler.Times(apitest.Epoch.Add(time.Hour)), task.With("tick")); err != nil {
				t.Errorf("schedule %q: %v", name, err)
			}
		}
		apitest.Shutdown(t, s)
		s = apitest.Start(t, opts...)
		time.Sleep(2 * time.Hour)
		synctest.Wait()
		for _, name := range names {
			if done[name+"|call"] != 1 || done[name+"|tick"] != 1 {
				t.Errorf("%q: got %d calls and %d ticks, want 1 each", name, done[name+"|call"], done[name+"|tick"])
			}
			if n := len(apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{Tasks: []string{name}, Queues: []string{name}}))); n != 1 {
				t.Errorf("%q: got %d runs, want 1", name, n)
			}
			if n := len(apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{Schedule: name}))); n != 1 {
				t.Errorf("%q: got %d scheduled runs, want 1", name, n)
			}
			if n := len(apitest.Collect(t, s.Ticks(t.Context(), name, apitest.Epoch, apitest.Epoch.Add(24*time.Hour)))); n != 1 {
				t.Errorf("%q: got %d ticks, want 1", name, n)
			}
			before := len(apitest.Collect(t, s.Schedules(t.Context())))
			if err := s.DeleteSchedule(t.Context(), name); err != nil {
				t.Errorf("delete %q: %v", name, err)
			}
			if n := len(apitest.Collect(t, s.Schedules(t.Context()))); n != before-1 {
				t.Errorf("after deleting %q: got %d schedules, want one fewer than %d", name, n, before)
			}
		}
		task := scheduler.NewTask[string, string]("all")
		for _, name := range rejected {
			for what, err := range map[string]error{
				"schedule": s.Schedule(t.Context(), name, scheduler.Every(time.Hour), task.With("")),
				"pause":    s.PauseQueue(t.Context(), name),
				"queue":    apitest.ErrOf(task.Enqueue(t.Context(), s, "", scheduler.InQueue(name))),
				"unique":   apitest.ErrOf(task.Enqueue(t.Context(), s, "", scheduler.Unique(name))),
				"key":      apitest.ErrOf(task.Enqueue(t.Context(), s, "", scheduler.Key(name))),
				"tenant":   apitest.ErrOf(task.Enqueue(t.Context(), s, "", scheduler.ForTenant(name))),
				"meta":     apitest.ErrOf(task.Enqueue(t.Context(), s, "", scheduler.Meta(name, ""))),
				"task":     apitest.ErrOf(scheduler.NewTask[string, string](name).Enqueue(t.Context(), s, "")),
			} {
				apitest.WantErr(t, fmt.Sprintf("%s %.20q", what, name), err, scheduler.ErrInvalid)
			}
		}
		apitest.WantEqual(t, "live runs", apitest.Live(t, s), 0)
	})
}
