package console

import (
	"context"
	"net/http"
	"reflect"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/internal/edition"
	"github.com/escapement-go/scheduler/internal/health"
)

// New returns a handler that serves the web console and HTTP API under any mount
// path; see [Config.Path]. API requests return 503 until the scheduler is started.
// Event streams end when the scheduler or the HTTP server shuts down.
//
// If s has an edition and c has neither credentials nor [Config.AllowLocal], New logs an
// error, and the handler responds to every request with 403.
func New(s *scheduler.Scheduler, c Config) http.Handler {
	log := internals.Node(s).Logger()
	if c.User == nil && c.hasCredentials() {
		c.User = credentialUser
	}
	if c.localOnly() && !c.AllowLocal && internals.Node(s).Follows(edition.ExplicitConsoleAccess) {
		log.Error("console rejects every request", keyError, errNoCredentials)
		return http.HandlerFunc(rejectWithoutCredentials)
	}
	if c.localOnly() {
		log.Warn("console has no authentication and serves only local requests; do not expose it through a proxy until Password, Token or Authorize is set in console.Config; edition 2027 refuses this unless AllowLocal is set")
		internals.Node(s).AddHealthCheck(func() []health.Problem { return []health.Problem{health.ConsoleOpen.New("")} })
	}

	rt := newRouter(s, &c, func(*apiRoute) bool { return true })
	if c.Advisor != nil {
		rt.mux.Handle("/api/v1/advisor/", &aiAdvisorProxy{
			sched: s, admission: rt.admission, denials: rt.denials, next: http.StripPrefix("/api/v1/advisor", c.Advisor),
		})
	}
	rt.mux.HandleFunc("/", rt.serveUI)
	serveStandbys(s, c.Title)
	return rt
}

// A router is the console's entry point. Every API request passes through the same
// stages, so no handler can skip one: authentication, general checks such as CSRF
// ([authAndLimitsMiddleware.check]), the choice of live or historical data, and finally
// input validation and authorization ([apiHandlers.admit]).
type router struct {
	config    *Config
	mux       *http.ServeMux // matches paths relative to the mount point
	admission *authAndLimitsMiddleware
	denials   *accessDenialLog
	live      *apiHandlers
}

// newRouter returns a router for the API routes that serves selects.
func newRouter(s *scheduler.Scheduler, c *Config, serves func(*apiRoute) bool) *router {
	rt := &router{config: c, mux: http.NewServeMux(), live: newLiveView(s, c), denials: &accessDenialLog{sched: s, repeats: make(map[denialDedupKey]map[string]int)}}
	budget := &cacheRefreshBudget{spawn: newSpawner(s), log: internals.Node(s).Logger()}
	rt.admission = &authAndLimitsMiddleware{sched: s, config: c, budget: budget}

	var served []apiRoute
	for i, r := range rt.live.routes {
		if serves(&r) {
			served = append(served, r)
			rt.mux.Handle(r.method+" /api/v1/"+r.path, rt.routeHandler(i))
		}
	}
	rt.mux.HandleFunc("/api/", notFound)
	rt.live.meta.features = listFeatures(s, served, c.Advisor != nil)
	return rt
}

func (rt *router) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if !canFlush(w) {
		w = bufferedWriter{w}
	}
	mount, rest := rt.splitMount(r)
	setSecurityHeaders(w.Header())
	if !rt.config.authenticate(r) {
		if r.Header.Get("Authorization") != "" { // a browser's first request never has credentials
			rt.denials.record(anonymousRequest(r), errUnauthorized) //nolint:contextcheck // the request carries the context
		}
		rt.config.challenge(w.Header())
		toProblem(errUnauthorized).write(w)
		return
	}

	// Routes match the path relative to the mount point.
	inner := r.Clone(context.WithValue(r.Context(), mountPathContextKey{}, mount))
	inner.URL.Path, inner.URL.RawPath = rest, escapedSuffix(r.URL.EscapedPath(), rest)
	inner.Pattern = ""
	rt.mux.ServeHTTP(w, hideSlashNames(inner))
}

// routeHandler returns the HTTP handler for entry i of the route table.
//
//nolint:contextcheck // q carries the context
func (rt *router) routeHandler(i int) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		restoreSlashNames(r, &rt.live.routes[i])
		q, end := rt.admission.begin(rt.live.routes[i], w, r)
		defer end()

		if err := rt.serve(q, i); err != nil {
			rt.denials.record(q, err)
			toProblem(hideConflictingRun(q, rt.live.sched, err)).write(w)
		}
	}
}

// serve responds to q, unless it returns an error.
func (rt *router) serve(q *apiRequest, i int) error {
	if err := checkParameterLimits(q.http, &q.route); err != nil {
		return err
	}
	if q.http.URL.Query().Has(siteParam) {
		return rt.forward(q)
	}
	if owner := internals.Node(rt.live.sched).Owner(q.ctx()); owner != nil && q.route.relayed() {
		return rt.relay(q, owner)
	}
	dispatch := rt.dispatch
	if q.route.enqueues {
		dispatch = rt.dispatchEnqueue
	}
	out, err := dispatch(q, i)
	if err == nil {
		q.respond(out)
	}
	return err
}

func (rt *router) dispatch(q *apiRequest, i int) (any, error) {
	if err := rt.admission.check(q); err != nil {
		return nil, err
	}
	v, err := rt.live.selectView(q)
	if err != nil {
		return nil, err
	}
	in := reflect.New(q.route.in).Interface()
	if err := v.admit(q, in); err != nil {
		return nil, err
	}
	if q.route.action.isWrite() {
		return q.handleWrite(in)
	}
	if q.route.scans && q.acceptsProgress() {
		return v.scans.serve(q, func(q *apiRequest) (any, error) { return v.routes[i].handle(q, in) })
	}
	return v.routes[i].handle(q, in)
}

func setSecurityHeaders(h http.Header) {
	h.Set("Content-Security-Policy", "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "+
		"form-action 'self'; base-uri 'none'; frame-ancestors 'self'; require-trusted-types-for 'script'")
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "same-origin")
}

// internals gives access to unexported parts of the scheduler.
var internals = bridge.Of[*scheduler.Scheduler, scheduler.Option, scheduler.Call, scheduler.RunFilter, scheduler.Run]()
