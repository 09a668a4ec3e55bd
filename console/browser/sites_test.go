package browser

import (
	"io"
	"net/http"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

// The hub is simulated, which keeps gRPC out of this module.
func TestSites_SelectedSiteReceivesEveryRequest(t *testing.T) {
	t.Parallel()
	shop := start(t, scheduler.WithTasks("restock"))
	run := enqueue(t, shop, scheduler.NewTask[string, string]("restock"), "tea", scheduler.In(time.Hour))
	hub, site := console.New(start(t), console.Config{}), console.New(shop, console.Config{})
	server := listen(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch query := r.URL.Query(); {
		case query.Get("site") == "a&b <shop>":
			query.Del("site")
			r.URL.RawQuery = query.Encode()
			site.ServeHTTP(w, r)
		case r.URL.Path == "/api/v1/sites":
			_, _ = io.WriteString(w, `{"total": 2, "sites": [
				{"node": "a&b <shop>", "connected": true, "site": {"access": "operate", "last_seen": "2026-01-01T00:00:00Z"}},
				{"node": "kiosk", "runs": 7, "site": {}}]}`)
		default:
			hub.ServeHTTP(w, r)
		}
	}))

	p := open(t, server.URL+"/")
	p.visit("sites")
	p.waitForText("Offline")
	p.visit(eval[string](p, "document.querySelector('.sites a').search"))
	p.waitForText("Site a&b <shop>")
	p.press("Runs")
	p.waitFor("location.pathname === '/runs' && location.search.includes('site=')", "the site's runs")
	p.waitForText(run.ID().String()[28:])
	p.press("Select a site")
	p.waitForText("kiosk")
	p.checkAccessibleOnPhone()
}
