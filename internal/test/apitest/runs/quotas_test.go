package runs_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// wantOverloaded asserts that err is an OverloadedError and returns it.
func wantOverloaded(t *testing.T, what string, err error) scheduler.OverloadedError {
	t.Helper()
	overloaded := new(scheduler.OverloadedError)
	if !errors.As(err, &overloaded) {
		t.Fatalf("%s: got %v, want an OverloadedError", what, err)
	}
	return *overloaded
}

func TestMaxWaiting_RejectsExcessRuns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		handle, release := apitest.Blocker()
		s := apitest.Start(t, scheduler.WithHandler(apitest.Block, handle),
			scheduler.WithTenant("acme", scheduler.Tenant{Limit: 1, MaxWaiting: 3}), scheduler.WithQueue("small", scheduler.Queue{Limit: 1, MaxWaiting: 1}))
		enqueue := func(n int, opts ...scheduler.RunOption) error {
			_, err := apitest.Block.EnqueueMany(t.Context(), s, make([]int, n), opts...)
			synctest.Wait()
			return err
		}
		acme, small := scheduler.ForTenant("acme"), scheduler.InQueue("small")
		for _, n := range []int{1, 2, 1} { // the first one runs
			apitest.NoError(t, enqueue(n, acme))
		}
		overloaded := wantOverloaded(t, "over the tenant quota", enqueue(1, acme))
		if overloaded.Tenant != "acme" || overloaded.What != `tenant "acme" has 3 pending runs, the limit is 3` || overloaded.RetryAfter < 800*time.Millisecond || overloaded.RetryAfter > 1200*time.Millisecond {
			t.Errorf("got %+v, want acme's quota and a RetryAfter of about 1s", overloaded)
		}
		if err := enqueue(1); err != nil {
			t.Errorf("Enqueue for another tenant: %v", err)
		}
		release <- struct{}{}
		synctest.Wait()
		if err := enqueue(1, acme); err != nil {
			t.Errorf("with free capacity: %v", err)
		}

		for _, ok := range []bool{true, true, false} {
			if err := enqueue(1, small); (err == nil) != ok {
				t.Errorf("Enqueue in the small queue = %v, want accepted = %v", err, ok)
			}
		}
		if overloaded := wantOverloaded(t, "over the queue limit", enqueue(1, small)); overloaded.Tenant != "" {
			t.Errorf("Tenant = %q, want empty for a full queue", overloaded.Tenant)
		}
		close(release)
	})
}

func TestMaxWaiting_BlocksTicks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes), scheduler.WithTenant("acme", scheduler.Tenant{MaxWaiting: 1}),
			scheduler.WithSchedule("hourly", scheduler.Every(time.Hour), apitest.Echo.With("", scheduler.ForTenant("acme"))))
		apitest.NoError(t, s.PauseTenant(t.Context(), "acme"))
		apitest.Enqueue(t, s, apitest.Echo, "", scheduler.ForTenant("acme"))
		time.Sleep(90 * time.Minute)
		apitest.NoError(t, s.ResumeTenant(t.Context(), "acme"))
		time.Sleep(time.Hour)
		var got []string
		for _, tick := range apitest.Collect(t, s.Ticks(t.Context(), "hourly", apitest.Epoch, time.Now())) {
			got = append(got, tick.Outcome.String()+": "+tick.Reason)
		}
		apitest.WantLines(t, "ticks", got, `blocked: tenant "acme" has 1 runs waiting, and may have 1`, "ran: ")
	})
}

func TestMaxWaiting_QueuesCatchUpTick(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		opts := []scheduler.Option{
			scheduler.WithDataDir(t.TempDir()), scheduler.WithHandler(apitest.Echo, apitest.Echoes),
			scheduler.WithQueue("bank", scheduler.Queue{MaxWaiting: 1}),
			scheduler.WithSchedule("payroll", scheduler.Cron("0 2 * * *"), apitest.Echo.With("", scheduler.InQueue("bank"))),
		}
		s := apitest.Start(t, opts...)
		apitest.NoError(t, s.PauseQueue(t.Context(), "bank"))
		apitest.Enqueue(t, s, apitest.Echo, "", scheduler.InQueue("bank"))
		apitest.Shutdown(t, s)
		time.Sleep(3 * time.Hour)

		s = apitest.Start(t, opts...)
		time.Sleep(65 * time.Second)
		two := apitest.Epoch.Add(2 * time.Hour)
		tick, err := s.ExplainTick(t.Context(), "payroll", two)
		if want := "tick is queued: the queue or tenant is at its MaxWaiting limit"; err != nil || !strings.HasPrefix(tick.Reason, want) {
			t.Errorf("got %q, %v, want %q", tick.Reason, err, want)
		}
		apitest.NoError(t, s.ResumeQueue(t.Context(), "bank"))
		time.Sleep(time.Minute)
		if tick, err = s.ExplainTick(t.Context(), "payroll", two); err != nil || tick.Outcome != scheduler.TickRan {
			t.Errorf("with free capacity: %+v, %v; want TickRan", tick, err)
		}
	})
}

func TestMaxWaiting_RejectsRunNowAndQueuesBackfill(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes), scheduler.WithTenant("acme", scheduler.Tenant{MaxWaiting: 1}),
			scheduler.WithSchedule("hourly", scheduler.Cron("0 * * * *"), apitest.Echo.With("", scheduler.ForTenant("acme"))))
		apitest.NoError(t, s.PauseTenant(t.Context(), "acme"))
		from := time.Now().Add(time.Second)
		apitest.Enqueue(t, s, apitest.Echo, "", scheduler.ForTenant("acme"))
		time.Sleep(3*time.Hour + time.Minute)
		_, err := s.RunNow(t.Context(), "hourly")
		if overloaded := wantOverloaded(t, "RunNow", err); overloaded.Tenant != "acme" {
			t.Errorf("got %+v, want the tenant's quota", overloaded)
		}
		if n, err := s.Backfill(t.Context(), "hourly", from, time.Now(), 0); n != 3 || err != nil {
			t.Fatalf("Backfill = %d, %v; want 3", n, err)
		}
		time.Sleep(time.Minute)
		stats, err := s.Stats(t.Context())
		if err != nil || stats.Live != 1 {
			t.Errorf("live runs at the quota = %d, %v; want 1", stats.Live, err)
		}

		apitest.NoError(t, s.ResumeTenant(t.Context(), "acme"))
		time.Sleep(time.Minute)
		var ran int
		for _, tick := range apitest.Collect(t, s.Ticks(t.Context(), "hourly", from, time.Now())) {
			if tick.Outcome == scheduler.TickRan {
				ran++
			}
		}
		if ran != 3 {
			t.Errorf("%d ticks ran after resume, want 3", ran)
		}
	})
}

func TestMaxWaiting_LimitsOverlappingBackfill(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes), scheduler.WithTenant("acme", scheduler.Tenant{MaxWaiting: 2}),
			scheduler.WithSchedule("hourly", scheduler.Cron("0 * * * *"), apitest.Echo.With("", scheduler.ForTenant("acme")),
				scheduler.Overlap(scheduler.OverlapAllow)))
		apitest.NoError(t, s.PauseTenant(t.Context(), "acme"))
		from := time.Now().Add(time.Second)
		early := []scheduler.Future[string]{
			apitest.Enqueue(t, s, apitest.Echo, "", scheduler.ForTenant("acme")), apitest.Enqueue(t, s, apitest.Echo, "", scheduler.ForTenant("acme")),
		}
		time.Sleep(5*time.Hour + time.Minute)
		for _, run := range early {
			apitest.NoError(t, run.Cancel(t.Context()))
		}

		if n, err := s.Backfill(t.Context(), "hourly", from, time.Now(), 0); n != 5 || err != nil {
			t.Fatalf("Backfill = %d, %v; want 5", n, err)
		}
		time.Sleep(time.Minute)
		if n := apitest.Live(t, s); n != 2 {
			t.Errorf("live runs = %d, want 2", n)
		}
	})
}

func TestMaxWaiting_ReservesCapacityForHigherPriorities(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes), scheduler.WithQueue("small", scheduler.Queue{MaxWaiting: 10}))
		apitest.NoError(t, s.PauseQueue(t.Context(), "small"))
		enqueue := func(n int, class scheduler.PriorityClass) error {
			_, err := apitest.Echo.EnqueueMany(t.Context(), s, make([]string, n), scheduler.InQueue("small"), scheduler.Priority(class))
			return err
		}
		apitest.NoError(t, enqueue(7, scheduler.Low))
		wantOverloaded(t, "eighth Low run", enqueue(1, scheduler.Low))
		apitest.WantErr(t, "batch larger than the Low capacity", enqueue(8, scheduler.Low), scheduler.ErrInvalid)
		if err := enqueue(3, scheduler.Normal); err != nil {
			t.Errorf("runs of class Normal: %v", err)
		}
	})
}

func TestTenant_CallsAndMaxSchedules(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes),
			scheduler.WithTenant("acme", scheduler.Tenant{Calls: scheduler.Rate{N: 1, Per: time.Second}, MaxSchedules: 1}))
		acme := scheduler.ForTenant("acme")
		if _, err := apitest.Echo.EnqueueMany(t.Context(), s, make([]string, 10), acme); err != nil {
			t.Fatalf("many runs in one call: %v", err)
		}
		_, err := apitest.Echo.Enqueue(t.Context(), s, "", acme)
		if overloaded := wantOverloaded(t, "over the call rate", err); overloaded.RetryAfter != 10*time.Second || overloaded.Tenant != "acme" {
			t.Errorf("got %+v, want RetryAfter 10s", overloaded)
		}
		time.Sleep(10 * time.Second)

		hourly := func(id string) error {
			return s.Schedule(t.Context(), id, scheduler.Every(time.Hour), apitest.Echo.With("", acme))
		}
		apitest.NoError(t, hourly("first"))
		if overloaded := wantOverloaded(t, "over the schedule quota", hourly("second")); overloaded.RetryAfter != 0 {
			t.Errorf("got %+v, want zero RetryAfter", overloaded)
		}
		apitest.NoError(t, s.DeleteSchedule(t.Context(), "first"))
		time.Sleep(time.Second)
		if err := hourly("second"); err != nil {
			t.Errorf("Schedule after delete: %v", err)
		}
	})
}

func TestMaxSchedules_AppliesOnTenantChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes), scheduler.WithTenant("acme", scheduler.Tenant{MaxSchedules: 1}))
		set := func(id, input string, opts ...scheduler.RunOption) error {
			return s.Schedule(t.Context(), id, scheduler.Every(time.Hour), apitest.Echo.With(input, opts...))
		}
		acme := scheduler.ForTenant("acme")
		for _, err := range []error{set("first", "", acme), set("second", ""), set("first", "other input", acme)} {
			if err != nil {
				t.Fatal(err)
			}
		}
		err := s.Schedule(t.Context(), "second", scheduler.Every(time.Hour), apitest.Echo.With("", acme), scheduler.Canary{Share: 1})
		if overloaded := wantOverloaded(t, "canary for the tenant", err); overloaded.Tenant != "acme" {
			t.Errorf("got %+v, want the quota of acme", overloaded)
		}
		if overloaded := wantOverloaded(t, "second schedule for the tenant", set("second", "", acme)); overloaded.Tenant != "acme" {
			t.Errorf("got %+v, want the quota of acme", overloaded)
		}
	})
}

// Schedule edits count against the call rate. Declarations do not, because a
// release may add thousands.
func TestCalls_CountsScheduleOperations(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		opts := []scheduler.Option{
			scheduler.WithHandler(apitest.Echo, apitest.Echoes),
			scheduler.WithTenant(scheduler.AnyTenant, scheduler.Tenant{Calls: scheduler.Rate{N: 1, Per: time.Hour}}),
		}
		for _, id := range []string{"a", "b", "c"} {
			opts = append(opts, scheduler.WithSchedule(id, scheduler.Every(time.Hour), apitest.Echo.With("")))
		}
		s := apitest.Start(t, opts...)
		if h := s.Health(t.Context()); len(h.Reasons) > 0 {
			t.Errorf("reasons after Start = %q, want none", h.Reasons)
		}

		set := func(input string) error {
			return s.Schedule(t.Context(), "a", scheduler.Every(time.Hour), apitest.Echo.With(input))
		}
		apitest.NoError(t, set("one"))
		if overloaded := wantOverloaded(t, "second change", set("two")); overloaded.RetryAfter != time.Hour {
			t.Errorf("got %+v, want RetryAfter 1h", overloaded)
		}
		time.Sleep(time.Hour)
		if err := set("two"); err != nil {
			t.Errorf("an hour later: %v", err)
		}
		time.Sleep(time.Minute) // no tick is due now
		_, err := s.RunNow(t.Context(), "b")
		wantOverloaded(t, "RunNow", err)
		time.Sleep(time.Hour)
		if _, err := s.RunNow(t.Context(), "b"); err != nil {
			t.Errorf("RunNow an hour later: %v", err)
		}
		_, err = apitest.Echo.Enqueue(t.Context(), s, "")
		wantOverloaded(t, "call after RunNow", err)
	})
}

// The AnyTenant quota also covers schedules without a tenant.
func TestMaxSchedules_DoesNotFailStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes), scheduler.WithTenant(scheduler.AnyTenant, scheduler.Tenant{MaxSchedules: 1}),
			scheduler.WithSchedule("first", scheduler.Every(time.Hour), apitest.Echo.With("")),
			scheduler.WithSchedule("second", scheduler.Every(time.Hour), apitest.Echo.With("")))
		if h := s.Health(t.Context()); !h.OK || len(h.Reasons) != 1 || !strings.Contains(h.Reasons[0], `"second"`) {
			t.Errorf("Health = %+v, want the inactive schedule reported", h)
		}
		apitest.NoError(t, s.SetTenant(t.Context(), "", scheduler.Tenant{MaxSchedules: scheduler.Unlimited}))
		time.Sleep(time.Minute)
		if h := s.Health(t.Context()); len(h.Reasons) > 0 {
			t.Errorf("reasons after raising the quota = %q", h.Reasons)
		}
	})
}

// Rejections are local and append nothing, so refills cannot rely on log time.
func TestCalls_RefillWhileIdle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes),
			scheduler.WithTenant("acme", scheduler.Tenant{Calls: scheduler.Rate{N: 1, Per: time.Minute}}))
		for range 3 {
			apitest.Wait(t, apitest.Enqueue(t, s, apitest.Echo, "", scheduler.ForTenant("acme")))
			time.Sleep(2 * time.Minute)
		}
	})
}

// A retryable error would make a handler retry forever.
func TestMaxWaiting_BatchLargerThanQuotaIsInvalid(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes), scheduler.WithTenant("acme", scheduler.Tenant{MaxWaiting: 3}))
		_, err := apitest.Echo.EnqueueMany(t.Context(), s, make([]string, 4), scheduler.ForTenant("acme"))
		apitest.WantErr(t, "4 runs with MaxWaiting 3", err, scheduler.ErrInvalid)
		if _, err := apitest.Echo.EnqueueMany(t.Context(), s, make([]string, 3), scheduler.ForTenant("acme")); err != nil {
			t.Errorf("batch at the quota: %v", err)
		}
	})
}

func TestOverloaded_SnoozesHandler(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		spread := scheduler.NewJob[int]("spread", scheduler.ForTenant("acme"), scheduler.Retry(scheduler.Backoff{Attempts: 1}))
		var s *scheduler.Scheduler
		s = apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes),
			scheduler.WithTenant("acme", scheduler.Tenant{Calls: scheduler.Rate{N: 1, Per: time.Minute}}),
			scheduler.WithFunc(spread, func(ctx context.Context, _ int) error {
				_, err := apitest.Echo.Enqueue(ctx, s, "")
				return err
			}))
		f := apitest.Enqueue(t, s, spread, 0)
		apitest.Wait(t, f)
		if r := apitest.Get(t, s, f.ID()); r.Snoozes != 1 || r.Finished.Sub(apitest.Epoch) < time.Minute {
			t.Errorf("got %d snoozes and finish time %v, want one snooze of at least 1m", r.Snoozes, r.Finished)
		}
	})
}

// The queue drains one run every ten seconds.
func TestMaxWaiting_EstimatesRetryAfter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		long := scheduler.NewJob[int]("long", scheduler.InQueue("small"))
		s := apitest.Start(t, scheduler.WithQueue("small", scheduler.Queue{Limit: 1, MaxWaiting: 10}),
			scheduler.WithFunc(long, func(context.Context, int) error { time.Sleep(10 * time.Second); return nil }))
		if _, err := long.EnqueueMany(t.Context(), s, make([]int, 10)); err != nil {
			t.Fatal(err)
		}
		time.Sleep(5 * time.Second)
		enqueue := func(n int) time.Duration {
			_, err := long.EnqueueMany(t.Context(), s, make([]int, n))
			return wantOverloaded(t, "over MaxWaiting", err).RetryAfter
		}
		enqueue(4)
		time.Sleep(30 * time.Second)
		for n, want := range map[int]time.Duration{5: 10 * time.Second, 7: 30 * time.Second} { // six pending, limit ten
			if got := enqueue(n); got < want*8/10 || got > want*12/10 {
				t.Errorf("got %d runs: RetryAfter = %v, want about %v", n, got, want)
			}
		}
	})
}
