package runs_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// Changes to a tier apply immediately to the tenants that inherit from it.
func TestTenants_InheritSettings(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		handle, release := apitest.Blocker()
		s := apitest.Start(t, scheduler.WithHandler(apitest.Block, handle), scheduler.WithConcurrency(20),
			scheduler.WithTenant(scheduler.AnyTenant, scheduler.Tenant{Limit: 1}),
			scheduler.WithTenant("acme", scheduler.Tenant{Like: "pro"}),
			scheduler.WithTenant("pro", scheduler.Tenant{Limit: 2, Weight: 4}))
		for _, tenant := range []string{"acme", "other"} {
			for range 5 {
				apitest.Enqueue(t, s, apitest.Block, 0, scheduler.ForTenant(tenant))
			}
		}
		synctest.Wait()
		want := []scheduler.TenantStats{
			{Name: "*", Weight: 1, Limit: 1},
			{Name: "acme", Like: "pro", Weight: 4, Limit: 2, Waiting: 3, Leased: 2},
			{Name: "other", Weight: 1, Limit: 1, Waiting: 4, Leased: 1},
			{Name: "pro", Weight: 4, Limit: 2},
		}
		apitest.WantEqual(t, "tenants", apitest.Stats(t, s).Tenants, want)

		apitest.NoError(t, s.SetTenant(t.Context(), "pro", scheduler.Tenant{Limit: 4}))
		apitest.NoError(t, s.SetTenant(t.Context(), "other", scheduler.Tenant{Limit: scheduler.Unlimited}))
		synctest.Wait()
		for _, got := range apitest.Stats(t, s).Tenants {
			if want := map[string]int{"acme": 4, "other": 5}[got.Name]; got.Leased != want {
				t.Errorf("tenant %s: Leased = %d, want %d", got.Name, got.Leased, want)
			}
		}
		apitest.WantErr(t, "unknown tier", s.SetTenant(t.Context(), "x", scheduler.Tenant{Like: "por"}), scheduler.ErrInvalid)
		apitest.WantErr(t, "chained inheritance", s.SetTenant(t.Context(), "x", scheduler.Tenant{Like: "acme"}), scheduler.ErrInvalid)
		apitest.WantErr(t, "AnyTenant inherits", s.SetTenant(t.Context(), scheduler.AnyTenant, scheduler.Tenant{Like: "pro"}), scheduler.ErrInvalid)
		apitest.WantErr(t, "pause unknown tenant", s.PauseTenant(t.Context(), "x"), scheduler.ErrNotFound)
		apitest.WantErr(t, "pause AnyTenant", s.PauseTenant(t.Context(), scheduler.AnyTenant), scheduler.ErrInvalid)
		close(release)
	})
}

// Tenants keep a limit when their tier later inherits from another.
func TestTenants_InheritThroughChangedTier(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		handle, release := apitest.Blocker()
		s := apitest.Start(t, scheduler.WithHandler(apitest.Block, handle), scheduler.WithTenant("large", scheduler.Tenant{Limit: 2}),
			scheduler.WithTenant("pro", scheduler.Tenant{Limit: 1}), scheduler.WithTenant("acme", scheduler.Tenant{Like: "pro"}))
		apitest.NoError(t, s.SetTenant(t.Context(), "pro", scheduler.Tenant{Like: "large"}))
		for range 5 {
			apitest.Enqueue(t, s, apitest.Block, 0, scheduler.ForTenant("acme"))
		}
		synctest.Wait()
		for _, got := range apitest.Stats(t, s).Tenants {
			if got.Name == "acme" && (got.Leased != 2 || got.Limit != 2) {
				t.Errorf("got %+v, want Leased and Limit of 2", got)
			}
		}
		close(release)
	})
}

// Waiting parents must release their permits, or they would deadlock.
func TestTenants_ParentsAndChildrenShareLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		family := scheduler.NewTask[int, int]("family")
		var s *scheduler.Scheduler
		s = apitest.Start(t, scheduler.WithTenant("acme", scheduler.Tenant{Limit: 2}), scheduler.WithHandler(family, func(ctx context.Context, fanOut int) (int, error) {
			time.Sleep(time.Second)
			sum := 1
			var children []scheduler.Future[int]
			for range fanOut { // children inherit the tenant
				child, err := family.Enqueue(ctx, s, fanOut-1)
				if err != nil {
					return 0, err
				}
				children = append(children, child)
			}
			for _, child := range children {
				n, err := child.Wait(ctx)
				if err != nil {
					return 0, err
				}
				sum += n
			}
			return sum, nil
		}))
		first := apitest.Enqueue(t, s, family, 3, scheduler.ForTenant("acme"))
		gates := make(map[string]bool) // gates that blocked a resuming run
		for range 40 {
			time.Sleep(250 * time.Millisecond)
			for _, r := range apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{States: []scheduler.RunState{scheduler.Running}})) {
				e, err := s.Explain(t.Context(), r.ID)
				if err != nil {
					t.Fatal(err)
				}
				gates[apitest.ClosedGate(e).Name] = true
			}
		}
		if !gates["tenant_limit"] {
			t.Errorf("gates = %v, want tenant_limit", gates)
		}
		if n, err := first.Wait(t.Context()); n != 16 || err != nil {
			t.Errorf("got %d runs, %v, want 16", n, err)
		}
	})
}
