package browser

import (
	"encoding/json"
	"fmt"
	"net/http"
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

func TestRun_TellsPartialSuffixSearchFromMissingRun(t *testing.T) {
	t.Parallel()
	s := start(t, scheduler.WithTasks("parcel.ship"))
	id := enqueue(t, s, scheduler.NewJob[string]("parcel.ship"), "to the harbor").ID().String()
	handler := console.New(s, console.Config{})
	server := listen(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if query := r.URL.Query(); query.Get("id") != id[len(id)-10:] || query.Get("after") == "cursor" {
			query.Del("after")
			r.URL.RawQuery = query.Encode()
			handler.ServeHTTP(w, r)
			return
		}
		// The response of a node whose history is too long for one request.
		w.Header().Set("Content-Type", "application/json")
		page := console.RunPage{Runs: []console.Run{}, Next: "cursor", Searched: time.Now().Add(-time.Hour)}
		if err := json.NewEncoder(w).Encode(page); err != nil {
			t.Error(err)
		}
	}))

	p := open(t, server.URL+"/")
	p.visit("runs/" + id[len(id)-10:])
	p.waitForText("Searched back to")
	p.press("Continue search")
	p.waitForText("to the harbor")
	p.visit("runs/abc")
	p.waitForText("is not a run ID")
	p.visit("runs/0b0b0b0b")
	p.waitForText("Page not found")
	p.visit("runs/" + id[len(id)-8:])
	p.waitForText("to the harbor")
}
