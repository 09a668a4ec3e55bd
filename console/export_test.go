package console

import (
	"context"
	"log/slog"
	"net/http"
	"reflect"
	"time"

	"github.com/escapement-go/scheduler"
)

// Route is an entry of the route table.
type Route struct {
	Method, Path string
	Action       Action
	Changes      bool
	Input        reflect.Type
}

func routes() []apiRoute { return routeTable(new(apiHandlers)) }

func Routes() (all []Route) {
	for _, r := range routes() {
		all = append(all, Route{r.method, r.path, r.action, r.action.isWrite(), r.in})
	}
	return all
}

// ProblemSentinels returns the sentinel error of each problem code.
func ProblemSentinels() map[string]error {
	all := make(map[string]error)
	for _, k := range problemKinds {
		all[k.code] = k.err
	}
	return all
}

func ProblemOf(err error) *Problem { return toProblem(err) }

func SplitMount(r *http.Request, configured string) (mount, rest string) {
	rt := &router{config: &Config{Path: configured}, mux: http.NewServeMux()}
	rt.mux.Handle("GET /api/v1/runs", http.NotFoundHandler())
	return rt.splitMount(r)
}

// Pages lists the first segments of the UI's paths.
var Pages = pages

func MaskText(text string) string { return maskText(text) }

// MaskJSON redacts data, with "salary" as an application-defined secret.
func MaskJSON(data string) string {
	a := &redactor{config: &Config{Mask: func(_, field string) bool { return field == "salary" }}}
	return string(a.maskJSON("task", []byte(data)))
}

// Caches is a set of caches that share a refresh budget.
type Caches struct {
	all    cacheRefreshBudget
	caches [10]cachedValue[noContent]
}

// RefreshInBackground makes refreshes asynchronous.
func (m *Caches) RefreshInBackground() {
	m.all.log = slog.New(slog.DiscardHandler)
	m.all.spawn = func(refresh func(context.Context)) bool { go refresh(context.Background()); return true } // synctest waits for it
}

// Get reads cache i and calls load if it is stale.
func (m *Caches) Get(i int, ttl time.Duration, load func()) error {
	q := &apiRequest{http: new(http.Request), budget: &m.all, started: time.Now()}
	_, err := m.caches[i].get(q, ttl, func(context.Context) (noContent, error) { load(); return noContent{}, nil })
	return err
}

// OpenViews requests all times before loading any, and returns how many views were loaded.
func OpenViews(ctx context.Context, s *scheduler.Scheduler, times ...time.Time) (opened int) {
	views := newLiveView(s, new(Config)).history
	var all []*historicalViewCacheEntry
	for _, t := range times {
		x, _ := views.entry(t)
		all = append(all, x)
	}
	for _, x := range all {
		views.fill(ctx, x)
		if x.view != nil {
			opened++
		}
	}
	return opened
}
