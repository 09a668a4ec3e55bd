package console_test

import (
	"net/http"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestTriggerPreview_SkipsPeriodThatHadItsTick(t *testing.T) {
	withConsole(t, console.Config{Scope: acmeScope}, func(w *fixture) {
		w.mustDo(nil, "POST schedules", `{"id": "bill", "task": "greet", "tenant": "acme", "cron": "1 0 1 * *", "once_per": "month"}`)
		time.Sleep(2 * time.Minute)

		const edit = `"cron": "0 9 20 * *", "once_per": "month"`
		var preview console.TriggerPreview
		w.mustDo(&preview, "POST triggers/preview", `{"schedule": "bill", "ticks": 1, `+edit+`}`)
		apitest.WantEqual(w.T, "preview", preview.Next, []time.Time{time.Date(2000, 2, 20, 9, 0, 0, 0, time.UTC)})
		apitest.WantEqual(w.T, "description", preview.Says, console.Words{English: "at 09:00 on the 20th of every month, at most once per month", Chinese: "每月 20 日 09:00，每月最多一次"})

		var saved struct{ Next time.Time }
		w.mustDo(&saved, "PUT schedules/bill", `{`+edit+`}`)
		apitest.WantEqual(w.T, "next tick", []time.Time{saved.Next}, preview.Next)

		for _, body := range []string{`{"cron": "0 9 * * *", "once_per": "week"}`, `{"every": "24h", "once_per": "day"}`, `{"cron": "@yearly", "once_per": "year"}`} {
			var got console.TriggerPreview
			if w.mustDo(&got, "POST triggers/preview", body); got.Fault == nil {
				t.Errorf("%s: got %+v, want a fault", body, got)
			}
		}

		apitest.NoError(w.T, w.s.Schedule(w.Context(), "theirs", scheduler.Cron("@monthly"), greet.With(""), scheduler.ForTenant("rival")))
		w.wantProblem(http.StatusNotFound, "POST triggers/preview", `{"schedule": "theirs", `+edit+`}`)
	})
}
