package console_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestLongWebhook_ManyFailingSchedulesHideNoOtherTask(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var hook, ticks webhookReceiver
		var repaired atomic.Bool
		handle := func(context.Context, int) error {
			if repaired.Load() {
				return nil
			}
			return scheduler.Permanent(errors.New("declined"))
		}
		remind, wages := scheduler.NewJob[int]("remind"), scheduler.NewJob[int]("wages")
		onlyTicks := console.WithWebhook(console.Webhook{URL: "https://ticks.invalid/", Transport: &ticks, Filter: func(n console.Need) bool { return n.Kind == "ticks" }})
		s := apitest.Start(t, hook.option(console.Webhook{}), onlyTicks, scheduler.WithFunc(remind, handle), scheduler.WithFunc(wages, handle))
		for i := range 250 {
			apitest.NoError(t, s.Schedule(t.Context(), fmt.Sprint("customer-", i), scheduler.Every(20*time.Minute), remind.With(i)))
		}
		apitest.NoError(t, s.Schedule(t.Context(), "wages", scheduler.Every(20*time.Minute), wages.With(0)))
		hook.expect(t)

		time.Sleep(20 * time.Minute)
		hook.expect(t, "additional failing schedules: 241", "firing remind keeps failing", "firing wages failed")
		ticks.expect(t, "firing 250 schedules of remind need attention", "firing wages failed")
		time.Sleep(14 * time.Minute)
		hook.expect(t)
		repaired.Store(true)
		time.Sleep(3 * time.Minute)
		hook.expect(t, "resolved Node", "resolved remind keeps failing", "resolved wages failed")
		ticks.expect(t, "resolved 250 schedules", "resolved wages failed")
	})
}

func TestLongWebhook_ManySkippingSchedulesHideNoFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var hook webhookReceiver
		bill := scheduler.NewJob[string]("bill")
		s := apitest.Start(t, hook.option(console.Webhook{}), scheduler.WithConcurrency(120), scheduler.WithFunc(bill, func(_ context.Context, card string) error {
			if card == "expired" {
				return scheduler.Permanent(errors.New("declined"))
			}
			time.Sleep(2 * time.Second)
			return nil
		}))
		twice := scheduler.Times(time.Now().Add(time.Second), time.Now().Add(2*time.Second))
		for i := range 120 {
			apitest.NoError(t, s.Schedule(t.Context(), fmt.Sprint("customer-", i), twice, bill.With("valid")))
		}
		time.Sleep(time.Minute)
		hook.expect(t, "firing 120 schedules of bill need attention")

		apitest.NoError(t, s.Schedule(t.Context(), "wholesale", scheduler.Times(time.Now().Add(time.Second)), bill.With("expired")))
		hook.expect(t, "firing wholesale failed")
		apitest.NoError(t, s.DeleteSchedule(t.Context(), "wholesale"))
		hook.expect(t, "resolved wholesale failed")
	})
}

func TestLongJobs_FloodOfFailuresHidesNoOtherTask(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var mail mailbox
		_, commands := backupCommand()
		ping := scheduler.NewJob[int]("ping")
		s := apitest.Start(t, commands, mail.option(),
			scheduler.WithFunc(ping, func(context.Context, int) error { return scheduler.Permanent(errors.New("refused")) }),
			scheduler.WithCron("backup", "1 0 * * *", failBackup, apitest.ExactBackoff(time.Hour, 2)))
		time.Sleep(61 * time.Second)
		for i := range 5100 {
			apitest.Enqueue(t, s, ping, i)
		}

		time.Sleep(time.Minute)
		if got := mail.Take(); !slices.Contains(got, "backup failed") {
			t.Errorf("got mail %q, want one about the backup", got)
		}
	})
}

func TestLongForecast_IsSharedOnlyWithManySchedules(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		remind := scheduler.NewJob[int]("remind")
		s := apitest.Start(t, scheduler.WithTasks("remind"))
		handler, created := console.New(s, console.Config{Authorize: func(*http.Request, console.Action, console.Target) error { return nil }}), 0
		for _, step := range []struct {
			schedules, want int
			after, wantAge  time.Duration
		}{{1, 1, 0, 0}, {2, 2, time.Second, 0}, {2001, 2001, 0, 0}, {2002, 2001, time.Second, time.Second}, {2002, 2002, time.Minute, 0}} {
			for ; created < step.schedules; created++ {
				apitest.NoError(t, s.Schedule(t.Context(), fmt.Sprint("customer-", created), scheduler.Cron("0 9 * * *"), remind.With(0)))
			}
			time.Sleep(step.after)

			response := httptest.NewRecorder()
			handler.ServeHTTP(response, httptest.NewRequest(http.MethodGet, "/api/v1/forecast", nil))
			var got console.Forecast
			apitest.NoError(t, json.Unmarshal(response.Body.Bytes(), &got))
			if age := time.Since(got.ComputedAt).Round(time.Second); got.Most.Schedules != step.want || age != step.wantAge {
				t.Errorf("%+v: counted %d schedules, %v ago", step, got.Most.Schedules, age)
			}
		}
	})
}
