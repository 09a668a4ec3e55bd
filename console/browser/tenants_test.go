package browser

import (
	"fmt"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

func TestTenants_FindsAndEditsOne(t *testing.T) {
	own := scheduler.Tenant{Like: "tier", MaxWaiting: scheduler.Unlimited, MaxUses: `{"cpu":1,"gpu":2}`}
	options := []scheduler.Option{scheduler.WithTenant("tier", scheduler.Tenant{Limit: 4}), scheduler.WithTenant("zeta/eu", own)}
	for i := range 30 {
		options = append(options, scheduler.WithTenant(fmt.Sprint("customer-", i), scheduler.Tenant{}))
	}
	s, address := serve(t, console.Config{}, options...)
	p := open(t, address)
	p.visit("queues")
	p.waitForText("The 20 busiest of 32 tenants")
	p.press("Browse by name")
	p.press("Next tenants")
	p.waitForText("12 of 32 tenants")
	p.tabTo("document.querySelector('.tenant-tools input')", "the search field")
	p.typeKeys("ze")
	p.waitFor("document.querySelectorAll('.tenants .edit').length === 1", "one tenant")

	eval[any](p, "document.querySelector('.tenants .edit').click()")
	p.fill("Resources for all runs", "gpu=unlimited")
	p.fill("Rate limit (starts per period)", "90/1x")
	p.press("Save limits")
	p.waitFor("document.querySelector('dialog[open] [role=alert]')", "the error")
	p.checkAccessibleOnPhone()

	own.Weight = 3 // a concurrent edit
	if err := s.SetTenant(t.Context(), "zeta/eu", own); err != nil {
		t.Fatal(err)
	}
	p.fill("Rate limit (starts per period)", "90/1m burst 2")
	p.press("Save limits")
	p.waitForText("rate limit 90 per")
	own.Rate = scheduler.Rate{N: 90, Per: time.Minute, Burst: 2}
	own.MaxUses = scheduler.NewResources(map[string]int{"gpu": scheduler.Unlimited})
	if got, err := s.Tenant(t.Context(), "zeta/eu"); err != nil || got != own {
		t.Errorf("got %+v, %v; want %+v", got, err, own)
	}
}

func TestTenants_AddsFirstOne(t *testing.T) {
	_, address := serve(t, console.Config{})
	p := open(t, address)
	p.visit("queues")
	p.press("Add tenant…")
	p.fill("Tenant name", "*")
	p.press("Edit limits")
	p.fill("Maximum waiting runs", "50")
	p.press("Save limits")
	p.waitForText("defaults for all tenants · max 50 waiting")
}
