package schedules_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/threshold"
	"github.com/escapement-go/scheduler/store"
)

var yearly = scheduler.Cron("@yearly")

func foundIDs(t *testing.T, s *scheduler.Scheduler, f scheduler.ScheduleFilter) (ids []string) {
	t.Helper()
	for _, sc := range apitest.Collect(t, s.FindSchedules(t.Context(), f)) {
		ids = append(ids, sc.ID)
	}
	return ids
}

func scheduleFor(t *testing.T, s *scheduler.Scheduler, tenant string, ids ...string) {
	t.Helper()
	for _, id := range ids {
		apitest.NoError(t, s.Schedule(t.Context(), id, yearly, apitest.Echo.With("", scheduler.ForTenant(tenant))))
	}
}

// scanIDs evaluates a filter without an index.
func scanIDs(all map[string]scheduler.Schedule, f scheduler.ScheduleFilter) (ids []string) {
	among := func(names []string, name string) bool { return len(names) == 0 || slices.Contains(names, name) }
	for _, id := range slices.Sorted(maps.Keys(all)) {
		sc := all[id]
		named := among(f.Tenants, sc.Tenant) && among(f.Tasks, sc.Task) && among(f.Queues, sc.Queue)
		spelled := strings.HasPrefix(id, f.Prefix) && strings.Contains(id+" "+sc.Task, strings.ToLower(f.Text))
		if named && spelled && (f.Paused == nil || *f.Paused == sc.Paused) {
			ids = append(ids, id)
		}
	}
	return ids
}

func TestLongFindSchedules_MatchesScanAcrossEditsAndRestarts(t *testing.T) {
	tenants, tasks, queues := []string{"", "ash", "elm", "oak"}, []string{"bill", "mail"}, []string{"default", "fast", "slow"}
	for seed := range uint64(4) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			defer threshold.Shrink(random.IntN)()
			pick := func(names ...string) string { return names[random.IntN(len(names))] }
			some := func(names []string) []string { return []string{pick(names...), pick(names...)}[:random.IntN(3)] }
			opts := []scheduler.Option{scheduler.WithDataDir(t.TempDir())}
			for _, task := range tasks {
				opts = append(opts, scheduler.WithHandler(scheduler.NewTask[string, string](task), apitest.Echoes))
			}

			all := make(map[string]scheduler.Schedule)
			edit := func(t *testing.T, s *scheduler.Scheduler) {
				id := fmt.Sprint(random.IntN(60))
				if all[id].ID != "" && random.IntN(3) == 0 {
					apitest.NoError(t, s.DeleteSchedule(t.Context(), id))
					delete(all, id)
					return
				}
				sc := scheduler.Schedule{ID: id, Tenant: pick(tenants...), Task: pick(tasks...), Queue: pick(queues...), Paused: random.IntN(3) == 0}
				placement := []scheduler.RunOption{scheduler.InQueue(sc.Queue)}
				if sc.Tenant != "" {
					placement = append(placement, scheduler.ForTenant(sc.Tenant))
				}
				call := scheduler.NewTask[string, string](sc.Task).With("", placement...)
				apitest.NoError(t, s.Schedule(t.Context(), id, yearly, call))
				if sc.Paused {
					apitest.NoError(t, s.PauseSchedule(t.Context(), id))
				} else {
					apitest.NoError(t, s.ResumeSchedule(t.Context(), id))
				}
				all[id] = sc
			}

			synctest.Test(t, func(t *testing.T) {
				for range 3 {
					s := apitest.Start(t, opts...)
					for range 80 {
						f := scheduler.ScheduleFilter{
							Tenants: some(tenants), Tasks: some(tasks), Queues: some(queues), Prefix: pick("", "", "1", "42"), Text: pick("", "", "3", "AIL"),
							Paused: []*bool{nil, new(true), new(false)}[random.IntN(3)], Limit: random.IntN(4),
						}
						var got []string
						for page := foundIDs(t, s, f); len(page) > 0; page = foundIDs(t, s, f) {
							got, f.After = append(got, page...), page[len(page)-1]
						}
						apitest.WantEqual(t, fmt.Sprintf("%+v", f), got, scanIDs(all, f))
						apitest.WantEqual(t, "all", foundIDs(t, s, scheduler.ScheduleFilter{}), slices.Sorted(maps.Keys(all)))
						edit(t, s)
					}
					apitest.Shutdown(t, s)
				}
			})
		})
	}
}

func TestLongSchedulePage_ExaminesOnlyCandidates(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes))
		for i := range 1100 {
			scheduleFor(t, s, "large", fmt.Sprint(i))
		}
		apitest.NoError(t, s.Schedule(t.Context(), "z", yearly, apitest.Echo.With("", scheduler.ForTenant("small"), scheduler.InQueue("rare"))))
		apitest.NoError(t, s.PauseSchedule(t.Context(), "z"))

		apitest.Root.Node(s).Replica.View(func(st *store.State) {
			if _, next := st.SchedulePage(&store.ScheduleQuery{Text: "z"}); next == "" {
				t.Error("a scan took one page, want several")
			}
			for _, q := range []store.ScheduleQuery{
				{Tenants: []string{"small"}}, {Tenants: []string{"unknown"}}, {Tasks: []string{"unknown"}}, {Queues: []string{"rare"}}, {Prefix: "0"}, {Paused: new(true)}, {Active: true},
			} {
				if _, next := st.SchedulePage(&q); next != "" {
					t.Errorf("%+v scanned up to %q, want a single page", q, next)
				}
			}
		})
	})
}

func TestFindSchedules_Failing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, func(_ context.Context, id string) (string, error) {
			if id == "busy" {
				time.Sleep(5 * time.Second)
				return "", nil
			}
			return "", scheduler.Permanent(errors.New("declined"))
		}))
		for _, id := range []string{"broken", "busy", "paused"} {
			apitest.MustSchedule(t, s, id, scheduler.Cron("* * * * *"))
		}
		time.Sleep(62 * time.Second)
		apitest.NoError(t, s.PauseSchedule(t.Context(), "paused"))
		apitest.WantLines(t, "failing", foundIDs(t, s, scheduler.ScheduleFilter{Failing: true}), "broken")
	})
}

func TestSchedules_ChangesDuringIteration(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes))
		scheduleFor(t, s, "ash", "a", "b", "c")

		var got []string
		for sc, err := range s.FindSchedules(t.Context(), scheduler.ScheduleFilter{Tenants: []string{"ash"}, Limit: 9}) {
			apitest.NoError(t, err)
			got = append(got, sc.ID)
			scheduleFor(t, s, "ash", sc.ID+"-copy")
			scheduleFor(t, s, "elm", "b")
			time.Sleep(time.Second)
		}
		apitest.WantLines(t, "without new and moved schedules", got, "a", "c")

		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		var errs []error
		for _, err := range s.Schedules(ctx) {
			errs = append(errs, err)
			cancel()
		}
		if len(errs) != 2 || !errors.Is(errs[1], context.Canceled) {
			t.Errorf("got %v, want one schedule and then the cancellation", errs)
		}
	})
}

// A deleted schedule is yielded only if its page was not read again.
func TestFindSchedules_RelaxedKeepsPageAcrossPauses(t *testing.T) {
	for name, c := range map[string]struct {
		with  func(context.Context) context.Context
		pause time.Duration
		want  string
	}{
		"default":    {context.WithoutCancel, time.Second, "a c"},
		"relaxed":    {scheduler.Relaxed, time.Second, "a b c"},
		"long pause": {scheduler.Relaxed, time.Minute, "a c"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes))
				scheduleFor(t, s, "shop", "a", "b", "c")
				var ids []string
				for sc, err := range s.FindSchedules(c.with(t.Context()), scheduler.ScheduleFilter{}) {
					apitest.NoError(t, err)
					ids = append(ids, sc.ID)
					if sc.ID == "a" {
						apitest.NoError(t, s.DeleteSchedule(t.Context(), "b"))
						time.Sleep(c.pause)
					}
				}
				apitest.WantEqual(t, "schedules", strings.Join(ids, " "), c.want)
			})
		})
	}
}

func TestSchedules_ChangeByFilter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes),
			scheduler.WithSchedule("a-declared", yearly, apitest.Echo.With("", scheduler.ForTenant("ash"))))
		scheduleFor(t, s, "ash", "b", "c", "d")
		scheduleFor(t, s, "elm", "e")
		for _, f := range []scheduler.ScheduleFilter{{}, {Tenants: []string{}}, {Tenants: []string{""}}, {After: "a", Limit: 1}, {Prefix: "b", Limit: -1}} {
			apitest.WantErr(t, fmt.Sprintf("delete %+v", f), apitest.ErrOf(s.DeleteSchedules(t.Context(), f)), scheduler.ErrInvalid)
		}

		ash := []string{"ash"}
		for i, step := range []struct {
			change func(context.Context, scheduler.ScheduleFilter) (scheduler.ScheduleCounts, error)
			filter scheduler.ScheduleFilter
			want   scheduler.ScheduleCounts
			paused []string
		}{
			{s.PauseSchedules, scheduler.ScheduleFilter{Tenants: ash, Limit: 2}, scheduler.ScheduleCounts{Changed: 2, Declared: 1}, []string{"b", "c"}},
			{s.PauseSchedules, scheduler.ScheduleFilter{}, scheduler.ScheduleCounts{Changed: 2, Declared: 1}, []string{"b", "c", "d", "e"}},
			{s.ResumeSchedules, scheduler.ScheduleFilter{Tenants: ash}, scheduler.ScheduleCounts{Changed: 3}, []string{"e"}},
			{s.DeleteSchedules, scheduler.ScheduleFilter{Tenants: ash}, scheduler.ScheduleCounts{Changed: 3, Declared: 1}, []string{"e"}},
		} {
			got, err := step.change(t.Context(), step.filter)
			apitest.NoError(t, err)
			apitest.WantEqual(t, fmt.Sprint("step ", i), got, step.want)
			apitest.WantEqual(t, "paused", foundIDs(t, s, scheduler.ScheduleFilter{Paused: new(true)}), step.paused)
		}
		apitest.WantLines(t, "remaining", foundIDs(t, s, scheduler.ScheduleFilter{}), "a-declared", "e")

		var audit []string
		for _, c := range apitest.Root.Node(s).Replica.Changes(0) {
			if c.Author.Operation != 0 {
				audit = append(audit, fmt.Sprintf("%s [%s] %d", c.Action, c.Author.Filter, c.Count))
			}
		}
		apitest.WantLines(t, "audit log", audit,
			"pause schedule [limit=2 tenant=ash] 2", "pause schedule [] 2", "resume schedule [tenant=ash] 3", "delete schedule [tenant=ash] 3")
	})
}

func TestLongDeleteSchedules_TombstonesArePrunedGradually(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes))
		for i := range 21_000 {
			scheduleFor(t, s, "ash", fmt.Sprintf("%05d", i))
		}
		apitest.NoError(t, apitest.ErrOf(s.DeleteSchedules(t.Context(), scheduler.ScheduleFilter{Tenants: []string{"ash"}})))

		time.Sleep(24*time.Hour - 30*time.Second) // the deletion can be undone for a day

		var counts []int
		var kept []*store.Schedule
		for range 200 {
			apitest.Enqueue(t, s, apitest.Echo, "") // an idle leader checks only once an hour
			apitest.Root.Node(s).Replica.View(func(st *store.State) { kept = slices.AppendSeq(kept[:0], st.ScheduleTombstones()) })
			counts = append(counts, len(kept))
			time.Sleep(450 * time.Millisecond)
		}
		apitest.WantEqual(t, "tombstones", slices.Compact(counts), []int{21_000, 11_000, 10_000})
		if slices.ContainsFunc(kept, func(sc *store.Schedule) bool { return sc.ID < "10700" }) { // a batch is deleted in any order
			t.Error("an old tombstone was kept instead of a newer one")
		}
	})
}

func TestBulkChanges_EmptyListMatchesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, none := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes)), []string{}
		scheduleFor(t, s, "ash", "active", "paused")
		apitest.NoError(t, s.PauseSchedule(t.Context(), "paused"))
		apitest.Wait(t, apitest.Enqueue(t, s, apitest.Echo, ""))
		apitest.Enqueue(t, s, apitest.Echo, "", scheduler.In(time.Hour))

		for _, f := range []scheduler.ScheduleFilter{{Tenants: none, Prefix: "a"}, {Tasks: none, Tenants: []string{"ash"}}, {Queues: none, Text: "a"}} {
			for _, change := range []func(context.Context, scheduler.ScheduleFilter) (scheduler.ScheduleCounts, error){s.PauseSchedules, s.ResumeSchedules, s.DeleteSchedules} {
				if counts, err := change(t.Context(), f); counts.Changed != 0 || err != nil {
					t.Errorf("%+v: got %+v, %v, want no change", f, counts, err)
				}
			}
			if len(foundIDs(t, s, f)) == 0 {
				t.Errorf("%+v: a query must ignore the empty list", f)
			}
		}
		counts, err := s.PauseSchedules(t.Context(), scheduler.ScheduleFilter{Tenants: none})
		apitest.NoError(t, err)
		apitest.WantEqual(t, "paused by only an empty list", counts.Changed, 0)

		echo := []string{apitest.Echo.Name()}
		for _, f := range []scheduler.RunFilter{
			{Tasks: none, Queues: []string{"default"}}, {Tasks: echo, Tenants: none}, {Tasks: echo, Queues: none}, {Tasks: echo, Workers: none}, {Tasks: echo, States: []scheduler.RunState{}},
		} {
			for _, change := range []func(context.Context, scheduler.RunFilter) (int, error){s.RetryMany, s.CancelMany, s.DeleteMany} {
				if n, err := change(t.Context(), f); n != 0 || err != nil {
					t.Errorf("%+v: got %d, %v, want no change", f, n, err)
				}
			}
		}
	})
}
