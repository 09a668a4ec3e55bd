package runs_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// One tenant's backlog must not delay another tenant, regardless of run duration.
func TestForTenant_FairUnderRateLimit(t *testing.T) {
	for _, runTime := range []time.Duration{0, 100 * time.Millisecond, 700 * time.Millisecond} {
		t.Run(runTime.String(), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				mail := scheduler.NewJob[string]("mail", scheduler.InQueue("mail"))
				s := apitest.Start(t, scheduler.WithQueue("mail", scheduler.Queue{Limit: 5, Rate: scheduler.Rate{N: 10, Per: time.Second}}),
					scheduler.WithHandler(apitest.Echo, apitest.Echoes), scheduler.WithFunc(mail, func(context.Context, string) error { time.Sleep(runTime); return nil }))
				// The tenant first occupies every slot with short runs.
				apitest.Wait(t, apitest.Enqueue(t, s, apitest.Echo, ""))
				if _, err := apitest.Echo.EnqueueMany(t.Context(), s, make([]string, 100), scheduler.ForTenant("acme")); err != nil {
					t.Fatal(err)
				}
				if _, err := mail.EnqueueMany(t.Context(), s, make([]string, 100), scheduler.ForTenant("acme")); err != nil {
					t.Fatal(err)
				}
				time.Sleep(2050 * time.Millisecond)

				for _, opts := range [][]scheduler.RunOption{nil, {scheduler.Priority(scheduler.High)}} {
					began := time.Now()
					id := apitest.Enqueue(t, s, mail, "", opts...)
					apitest.Wait(t, id)
					if waited := time.Since(began) - runTime; waited > time.Second {
						t.Errorf("run waited %v, want at most 1s", waited)
					}
				}
			})
		})
	}
}
