package runs_test

import (
	"testing"
	"testing/synctest"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestRun_RecordsWorker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes), scheduler.WithNodeID("berlin"))
		f := apitest.Enqueue(t, s, apitest.Echo, "hello")
		apitest.Wait(t, f)
		if r, err := s.Get(t.Context(), f.ID()); err != nil || r.Worker != "berlin" {
			t.Errorf("Get: %q, %v; want berlin", r.Worker, err)
		}
		for _, r := range apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{})) {
			if r.Worker != "berlin" {
				t.Errorf("Runs: %q, want berlin", r.Worker)
			}
		}
	})
}
