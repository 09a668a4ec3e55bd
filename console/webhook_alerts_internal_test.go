package console

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/alerting"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestWebhook_DeletingFailedScheduleRaisesNoAlert(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fail := func(context.Context) error { return scheduler.Permanent(errors.New("declined")) }
		s := apitest.Start(t, scheduler.WithCron("wages", "1 0 * * *", fail))
		time.Sleep(95 * time.Second)
		apitest.NoError(t, s.DeleteSchedule(t.Context(), "wages"))
		apitest.WantEqual(t, "problems before the next health check", len(s.Health(t.Context()).Problems), 1)

		active, err := alerting.NewEvaluator(s, newWorkloadReader(s)).ObserveCluster(t.Context(), new(alerting.Input))
		if err != nil || len(active.Problems) > 0 {
			t.Errorf("got alerts %+v, %v; want none", active.Problems, err)
		}
	})
}
