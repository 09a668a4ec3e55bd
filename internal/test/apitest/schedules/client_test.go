package schedules_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/schedulertest"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker/remote"
)

var (
	newsletter      = scheduler.NewJob[string]("newsletter")
	knowsNewsletter = scheduler.WithTasks(newsletter.Name())
	everyMorning    = scheduler.Cron("0 8 * * *")
)

func remoteSchedules(t *testing.T, s *scheduler.Scheduler, opts ...remote.ServerOption) scheduler.ScheduleClient {
	c, _ := remotetest.NewClient(t, s, append(opts, remote.AllowSchedules())...)
	return scheduler.SchedulesOf(c)
}

func forEachScheduleClient(t *testing.T, test func(*testing.T, scheduler.ScheduleClient)) {
	opts := []scheduler.Option{knowsNewsletter, scheduler.WithZone("Asia/Tokyo"), scheduler.WithTenant("free", scheduler.Tenant{MaxSchedules: 1})}
	for name, open := range map[string]func(*testing.T) scheduler.ScheduleClient{
		"node":   func(t *testing.T) scheduler.ScheduleClient { return scheduler.SchedulesOf(apitest.Start(t, opts...)) },
		"remote": func(t *testing.T) scheduler.ScheduleClient { return remoteSchedules(t, apitest.Start(t, opts...)) },
		"kit": func(t *testing.T) scheduler.ScheduleClient {
			return scheduler.SchedulesOf(schedulertest.NewClient(t, opts...))
		},
	} {
		t.Run(name, func(t *testing.T) { synctest.Test(t, func(t *testing.T) { test(t, open(t)) }) })
	}
}

func getThrough(t *testing.T, c scheduler.ScheduleClient, id string) scheduler.Schedule {
	t.Helper()
	sc, err := c.Get(t.Context(), id)
	apitest.NoError(t, err)
	return sc
}

func setEach(t *testing.T, c scheduler.ScheduleClient, specs ...scheduler.ScheduleSpec) (outcomes []string) {
	t.Helper()
	results, err := c.SetEach(t.Context(), specs)
	apitest.NoError(t, err)
	for _, r := range results {
		apitest.WantEqual(t, "has an error", r.Err != nil, r.Outcome == "failed")
		outcomes = append(outcomes, r.Outcome)
	}
	return outcomes
}

// editErrors tries every call that changes or runs a schedule.
func editErrors(ctx context.Context, c scheduler.ScheduleClient, id string) []error {
	return []error{c.Pause(ctx, id), c.Resume(ctx, id), apitest.ErrOf(c.RunNow(ctx, id)), c.Delete(ctx, id)}
}

func TestScheduleClient_Lifecycle(t *testing.T) {
	forEachScheduleClient(t, func(t *testing.T, c scheduler.ScheduleClient) {
		ctx := t.Context()
		apitest.NoError(t, c.Set(ctx, "a", everyMorning, newsletter.With("one"), scheduler.ForTenant("acme")))
		sc := getThrough(t, c, "a")
		apitest.WantEqual(t, "created", fmt.Sprint(sc.Tenant, sc.Next.Format(" 15:04 MST")), "acme 08:00 JST")

		apitest.NoError(t, c.Pause(ctx, "a"))
		apitest.NoError(t, c.Set(ctx, "a", scheduler.Every(time.Hour), newsletter.With("two")))
		paused := apitest.Collect(t, c.List(ctx, scheduler.ScheduleFilter{Paused: new(true), Tenants: []string{"z", ""}}))
		if len(paused) != 1 || paused[0].Version != 2 || !strings.Contains(string(paused[0].Definition()), `"two"`) {
			t.Errorf("got %+v, want the second version, paused and without a tenant", paused)
		}
		apitest.NoError(t, c.Resume(ctx, "a"))
		if wait := time.Until(getThrough(t, c, "a").Next); wait <= 0 || wait > time.Hour {
			t.Errorf("got the next tick in %v, want it within an hour", wait)
		}

		run, err := c.RunNow(ctx, "a")
		apitest.NoError(t, err)
		if held, ok := errors.AsType[*scheduler.UniqueError](apitest.ErrOf(c.RunNow(ctx, "a"))); !ok || held.Holder != run {
			t.Errorf("overlapping run: got %v, want the holder %v", held, run)
		}

		apitest.NoError(t, c.Delete(ctx, "a"))
		for _, err := range append(editErrors(ctx, c, "a"), apitest.ErrOf(c.Get(ctx, "a"))) {
			apitest.WantErr(t, "deleted", err, scheduler.ErrNotFound)
		}
	})
}

func TestScheduleClient_ReturnsErrorsOfNode(t *testing.T) {
	forEachScheduleClient(t, func(t *testing.T, c scheduler.ScheduleClient) {
		call := newsletter.With("")
		apitest.NoError(t, c.Set(t.Context(), "first", everyMorning, call, scheduler.ForTenant("free")))
		for want, spec := range map[error]scheduler.ScheduleSpec{
			cron.ErrSyntax:           {When: scheduler.Cron("0 25 * * *"), Call: call},
			cron.ErrUnknownZone:      {When: everyMorning.With(scheduler.Zone("Mars/Base")), Call: call},
			scheduler.ErrInvalid:     {When: scheduler.Cron("0 8 30 2 *"), Call: call},
			scheduler.ErrUnknownTask: {When: everyMorning, Call: scheduler.NewJob[int]("unknown").With(0)},
			scheduler.ErrOverloaded:  {When: everyMorning, Call: newsletter.With("", scheduler.ForTenant("free"))},
		} {
			apitest.WantErr(t, "set", c.Set(t.Context(), "second", spec.When, spec.Call), want)
		}
		for _, when := range []scheduler.Trigger{scheduler.Custom("unknown", 0), everyMorning.With(scheduler.Except(scheduler.NamedCalendar("unknown")))} {
			apitest.WantErr(t, "unknown name in the trigger", c.Set(t.Context(), "second", when, call), scheduler.ErrInvalid)
		}
		apitest.WantErr(t, "get without an ID", apitest.ErrOf(c.Get(t.Context(), "")), scheduler.ErrInvalid)
	})
}

func TestScheduleClient_DescribesMistakeWithoutSentinel(t *testing.T) {
	forEachScheduleClient(t, func(t *testing.T, c scheduler.ScheduleClient) {
		for _, expr := range []string{"0 25 * * *", "0 8 30 2 *"} {
			err := c.Set(t.Context(), "a", scheduler.Cron(expr), newsletter.With(""))
			apitest.WantErr(t, expr, err, scheduler.ErrInvalid)
			if got := errors.Unwrap(err).Error(); !strings.Contains(got, expr) || strings.Contains(got, scheduler.ErrInvalid.Error()) {
				t.Errorf("got %q, want only the description of %q", got, expr)
			}
		}
	})
}

func TestLongScheduleClient_BatchesAndPages(t *testing.T) {
	forEachScheduleClient(t, func(t *testing.T, c scheduler.ScheduleClient) {
		var specs []scheduler.ScheduleSpec
		var want []string
		add := func(id, input, outcome string) {
			specs = append(specs, scheduler.ScheduleSpec{ID: id, When: everyMorning, Call: newsletter.With(input)})
			want = append(want, outcome)
		}
		add("twice", "a", "created")
		add("", "no ID", "failed")
		add("twice", "b", "updated")
		add("huge", strings.Repeat("x", 5<<20), "failed")
		add("twice", "b", "unchanged")
		for i := range 1100 {
			add(fmt.Sprintf("n%04d", i), strings.Repeat("x", 600), "created")
		}
		apitest.WantLines(t, "outcomes", setEach(t, c, specs...), want...)

		apitest.WantEqual(t, "all", len(apitest.Collect(t, c.List(t.Context(), scheduler.ScheduleFilter{}))), 1101)
		page := apitest.Collect(t, c.List(t.Context(), scheduler.ScheduleFilter{After: "n0009", Limit: 900}))
		apitest.WantEqual(t, "page", fmt.Sprintln(len(page), page[0].ID, page[899].ID), "900 n0010 n0909\n")
	})
}

func TestScheduleClient_RepeatedDefinitionWritesNothingOnFollower(t *testing.T) {
	apitest.RunSimCluster(t, func(string) []scheduler.Option { return []scheduler.Option{knowsNewsletter} }, func(w *apitest.SimCluster) {
		t, leader := w.T, w.Nodes[w.Leader()]
		follower := scheduler.SchedulesOf(w.Nodes[w.Followers()[0]])
		spec := scheduler.ScheduleSpec{ID: "a", When: scheduler.After(time.Hour), Call: newsletter.With("")}
		apitest.NoError(t, leader.Schedule(t.Context(), spec.ID, spec.When, spec.Call))
		before := getThrough(t, follower, "a")

		time.Sleep(2 * time.Second)
		index := leader.Health(t.Context()).Applied
		apitest.WantLines(t, "outcomes", setEach(t, follower, spec), "unchanged")
		apitest.WantEqual(t, "log index", leader.Health(t.Context()).Applied, index)
		apitest.WantEqual(t, "tick moved by", getThrough(t, follower, "a").Next.Sub(before.Next).Round(time.Second), 0)

		apitest.NoError(t, leader.DeleteSchedule(t.Context(), "a")) // the follower has not applied it yet
		apitest.WantLines(t, "outcomes", setEach(t, follower, spec), "created")
	})
}

func TestScheduleClient_NeverChangesDeclaredSchedule(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, s := t.Context(), apitest.Start(t, knowsNewsletter, scheduler.WithSchedule("payroll", everyMorning, newsletter.With("")))
		c := remoteSchedules(t, s)
		for _, err := range append(editErrors(ctx, c, "payroll"), c.Set(ctx, "payroll", everyMorning, newsletter.With("x"))) {
			apitest.WantErr(t, "declared", err, scheduler.ErrConflict)
		}
		sc := getThrough(t, c, "payroll")
		apitest.WantEqual(t, "state", fmt.Sprint(sc.Declared, sc.Version, sc.Paused, len(sc.Live)), "true 1 false 0")

		apitest.NoError(t, s.DeleteSchedule(ctx, "payroll"))
		apitest.WantErr(t, "taking its ID", c.Set(ctx, "payroll", everyMorning, newsletter.With("x")), scheduler.ErrConflict)
	})
}

func TestScheduleClient_NeedsOptInAndFormatLevel(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, s := t.Context(), apitest.Start(t, knowsNewsletter, apitest.WithMaxLevel(store.Level5))
		apitest.NoError(t, s.Schedule(ctx, "a", everyMorning, newsletter.With("")))
		client, _ := remotetest.NewClient(t, s, remote.Authorize(func(context.Context, remote.Access) error { return nil }))
		c := scheduler.SchedulesOf(client)
		for _, err := range append(editErrors(ctx, c, "a"), apitest.ErrOf(c.Get(ctx, "a")), c.Set(ctx, "b", everyMorning, newsletter.With(""))) {
			apitest.WantEqual(t, "status", status.Code(err), codes.PermissionDenied)
		}
		apitest.WantErr(t, "level 5", remoteSchedules(t, s).Pause(ctx, "a"), scheduler.ErrFormatLevel)
	})
}

func TestScheduleClient_AuthorizesBeforeAndAfter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, s := t.Context(), apitest.Start(t, knowsNewsletter)
		apitest.NoError(t, s.DefineSchedule(ctx, "a", 0, []byte(`{"every": "1h", "tenant": "old", "steps": [{"name": "s", "task": "newsletter"}]}`)))
		var seen apitest.LineRecorder
		c := remoteSchedules(t, s, remote.Authorize(func(_ context.Context, a remote.Access) error {
			seen.Add("%s %q %q %v", a.Method, a.Schedule, a.Tenant, a.Tasks)
			return nil
		}))
		apitest.NoError(t, c.Set(ctx, "a", everyMorning, newsletter.With(""), scheduler.ForTenant("new")))
		apitest.WantLines(t, "requests", seen.Take(), `SetSchedule "" "" []`,
			`SetSchedule "a" "old" [`+scheduler.StepsTask+`]`, `SetSchedule "a" "old" [newsletter]`, `SetSchedule "a" "new" [newsletter]`)
	})
}

func TestScheduleClient_AuthorizesAgainAfterConcurrentChange(t *testing.T) {
	for _, action := range []string{"create", "delete"} {
		synctest.Test(t, func(t *testing.T) {
			ctx, s := t.Context(), apitest.Start(t, knowsNewsletter)
			takeOver := sync.OnceValue(func() error {
				return s.Schedule(ctx, "a", everyMorning, newsletter.With(""), scheduler.ForTenant("other"))
			})
			c := remoteSchedules(t, s, remote.Authorize(func(_ context.Context, a remote.Access) error {
				switch {
				case a.Tenant == "other":
					return errors.New("not yours")
				case a.Schedule != "":
					return takeOver()
				}
				return nil
			}))

			var err error
			if action == "create" {
				err = c.Set(ctx, "a", everyMorning, newsletter.With(""))
			} else {
				apitest.NoError(t, s.Schedule(ctx, "a", everyMorning, newsletter.With("")))
				err = c.Delete(ctx, "a")
			}
			apitest.WantEqual(t, action, status.Code(err), codes.PermissionDenied)
			apitest.WantEqual(t, "reason", status.Convert(errors.Unwrap(err)).Message(), "not yours")
			apitest.WantEqual(t, "get", status.Code(apitest.ErrOf(c.Get(ctx, "a"))), codes.PermissionDenied)
			apitest.WantEqual(t, "tenant", getThrough(t, scheduler.SchedulesOf(s), "a").Tenant, "other")
		})
	}
}

func TestScheduleClient_SurvivesLostResponses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, s := t.Context(), apitest.Start(t, knowsNewsletter)
		client, loseResponse := remotetest.NewClient(t, s, remote.AllowSchedules())
		c := scheduler.SchedulesOf(client)
		loseResponse()
		apitest.NoError(t, c.Set(ctx, "a", everyMorning, newsletter.With(""), scheduler.Overlap(scheduler.OverlapAllow)))
		loseResponse()
		run, err := c.RunNow(ctx, "a")
		apitest.NoError(t, err)
		apitest.WantEqual(t, "runs", getThrough(t, c, "a").Live, []scheduler.RunID{run})
		loseResponse()
		apitest.NoError(t, c.Delete(ctx, "a"))
	})
}

func TestPurge_ErasesVersionsOfDeletedSchedulesOnlyOnRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, s := t.Context(), apitest.Start(t, knowsNewsletter, scheduler.WithSchedule("declared", everyMorning, newsletter.With("")))
		for _, id := range []string{"left", "stays"} {
			apitest.NoError(t, s.Schedule(ctx, id, everyMorning, newsletter.With("")))
		}
		apitest.NoError(t, errors.Join(s.DeleteSchedule(ctx, "left"), s.DeleteSchedule(ctx, "declared"), s.Purge(ctx)))
		apitest.WantEqual(t, "versions after Purge", len(apitest.Collect(t, s.ScheduleVersions(ctx, "left"))), 1)

		apitest.NoError(t, s.PurgeSchedules(ctx))
		for id, want := range map[string]int{"left": 0, "stays": 1, "declared": 1} {
			apitest.WantEqual(t, "versions of "+id, len(apitest.Collect(t, s.ScheduleVersions(ctx, id))), want)
		}

		apitest.NoError(t, s.Schedule(ctx, "left", everyMorning, newsletter.With("")))
		apitest.WantEqual(t, "versions after returning", len(apitest.Collect(t, s.ScheduleVersions(ctx, "left"))), 1)
	})
}

func TestPurge_OfSchedulesNeedsItsLevel(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, apitest.WithMaxLevel(format.ManagedSchedules.Level()-1))
		apitest.NoError(t, s.Purge(t.Context()))
		apitest.WantErr(t, "PurgeSchedules", s.PurgeSchedules(t.Context()), scheduler.ErrFormatLevel)
	})
}

func TestScheduleClient_WorksInHandlerOfRemoteWorker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, signUp := apitest.Start(t, knowsNewsletter), scheduler.NewTask[string, string]("sign-up")
		remotetest.StartWorker(t, s, scheduler.WithHandler(signUp, func(ctx context.Context, id string) (string, error) {
			return id, scheduler.Permanent(scheduler.SchedulesOf(scheduler.Current(ctx).Client()).Set(ctx, id, everyMorning, newsletter.With(id)))
		}))
		apitest.Wait(t, apitest.Enqueue(t, s, signUp, "a"))
		apitest.WantEqual(t, "task", getThrough(t, scheduler.SchedulesOf(s), "a").Task, newsletter.Name())
	})
}

func TestScheduleClient_ReportsMoveToAnotherTenant(t *testing.T) {
	forEachScheduleClient(t, func(t *testing.T, c scheduler.ScheduleClient) {
		var specs []scheduler.ScheduleSpec
		for i, tenant := range []string{"oak", "ash", "ash", "elm"} {
			specs = append(specs, scheduler.ScheduleSpec{ID: "news", When: everyMorning, Call: newsletter.With(fmt.Sprint(i), scheduler.ForTenant(tenant))})
		}
		results, err := c.SetEach(t.Context(), specs)
		apitest.NoError(t, err)
		apitest.WantEqual(t, "results", results, []scheduler.ScheduleResult{
			{Outcome: "created"}, {Outcome: "updated", Moved: true, PreviousTenant: "oak"}, {Outcome: "updated"}, {Outcome: "updated", Moved: true, PreviousTenant: "ash"},
		})
	})
}

func TestAudit_NamesRemoteClientWithAddress(t *testing.T) {
	for _, level := range []uint16{store.Level6, store.FormatLevel} {
		synctest.Test(t, func(t *testing.T) {
			s, ctx := apitest.Start(t, knowsNewsletter, apitest.WithMaxLevel(level)), t.Context()
			client, _ := remotetest.NewClient(t, s, remote.AllowSchedules())
			run := apitest.Enqueue(t, s, newsletter, "").ID()
			apitest.NoError(t, scheduler.SchedulesOf(client).Set(ctx, "news", everyMorning, newsletter.With("")))
			apitest.NoError(t, client.Reschedule(ctx, run, scheduler.In(time.Hour)))
			apitest.NoError(t, client.Signal(ctx, run, "go", []byte("1")))
			apitest.NoError(t, client.Cancel(ctx, run))

			events := apitest.Collect(t, s.Events(ctx, scheduler.EventFilter{Kinds: []string{"changed"}}))
			apitest.WantEqual(t, "audit entries", len(events), 4)
			for _, e := range events {
				name, address := e.Author, e.From
				if level == store.Level6 {
					name, address, _ = strings.Cut(e.Author, " at ")
				}
				if name != "remote client" || address == "" {
					t.Errorf("level %d: %s: got author %q from %q, want the client and its address", level, e.Action, e.Author, e.From)
				}
			}
		})
	}
}
