package browser

import (
	"context"
	"net/http"
	"regexp"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

func TestPages_ShowPlaceholdersWhileLoading(t *testing.T) {
	for _, tc := range []struct{ page, section, loaded string }{
		{"schedules", ".coming", "svg"},
		{"schedules/close", ".ledger-cols", ".ledger"},
		{"queues", ".tenants", "td:nth-child(5) .faint"},
	} {
		t.Run(tc.page, func(t *testing.T) {
			t.Parallel()
			s := start(t, scheduler.WithCron("close", "@yearly", func(context.Context) error { return nil }), scheduler.WithTenant("acme", scheduler.Tenant{Weight: 2}))
			h, slow, release := console.New(s, console.Config{}), regexp.MustCompile(`/(forecast|ticks|tally)$`), make(chan struct{})
			server := listen(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if slow.MatchString(r.URL.Path) {
					select {
					case <-release:
					case <-r.Context().Done():
					}
				}
				h.ServeHTTP(w, r)
			}))

			p := open(t, server.URL+"/")
			p.visit(tc.page)
			placeholder, content := "document.querySelector('"+tc.section+" .skeleton')", "document.querySelector('"+tc.section+" "+tc.loaded+"')"
			p.waitFor(placeholder+" && !"+content, "a placeholder")
			close(release)
			p.waitFor(content+" && !"+placeholder, "the content")
		})
	}
}

func TestTenants_CountWaitingRunsLikeQueues(t *testing.T) {
	s, address := serve(t, console.Config{}, scheduler.WithTasks("job"))
	job := scheduler.NewJob[int]("job")
	enqueue(t, s, job, 1, scheduler.ForTenant("acme"))
	enqueueMany(t, s, job, []int{2, 3}, scheduler.ForTenant("acme"), scheduler.In(time.Hour))
	enqueue(t, s, job, 4)

	p := open(t, address)
	p.visit("queues")
	p.waitFor("document.querySelector('.queues .wide-num')?.innerText === '4'", "the queue's backlog")
	p.waitFor("document.querySelector('.tenants td:nth-child(4)')?.innerText === '3'", "the tenant's backlog")
	p.waitForText("1 waiting run has no tenant.")
}
