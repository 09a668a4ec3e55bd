package browser

import (
	"fmt"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

// The search offers one run per tenant: the unfinished one, although another is newer.
func TestPalette_FindsRunByUniqueKey(t *testing.T) {
	const key = "<b>order&7</b>"
	ship := scheduler.NewJob[string]("parcel.ship", scheduler.In(time.Hour), scheduler.UniquePerTenant())
	s, address := serve(t, console.Config{}, scheduler.WithTasks("parcel.ship"))
	enqueue(t, s, ship, "to the harbor", scheduler.Unique(key), scheduler.ForTenant("lotus"))
	var runs []scheduler.RunID
	for _, to := range []string{"to the lighthouse", "to the mill"} {
		run := enqueue(t, s, ship, to, scheduler.Unique(key), scheduler.ForTenant("acme"))
		if err := run.Cancel(t.Context()); err != nil {
			t.Fatal(err)
		}
		runs = append(runs, run.ID())
	}
	if err := s.RetryNow(t.Context(), runs[0]); err != nil {
		t.Fatal(err)
	}

	p := open(t, address)
	p.visit("runs")
	p.waitForText("parcel.ship")
	eval[any](p, "document.querySelector('.find').click()")
	p.waitFor("document.querySelector('dialog[open] input')", "the search")
	p.typeKeys(key)
	p.waitFor(fmt.Sprintf("[...document.querySelectorAll('#found [role=option]')].filter(o => o.innerText.startsWith(%q)).length === 2", key), "a run per tenant")
	p.typeKeys("\r")
	p.waitFor(fmt.Sprintf("location.pathname.endsWith(%q)", runs[0].String()), "the retried run")
	p.waitForText("to the lighthouse")
}
