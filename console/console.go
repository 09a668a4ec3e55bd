package console

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/bridge"
)

// New returns the console of a scheduler and its HTTP API, to be mounted on a server of yours under any path. The
// scheduler need not be started yet; until it is, calls are answered with 503. Streams of events end when the scheduler
// or the server shuts down.
func New(s *scheduler.Scheduler, c Config) http.Handler {
	if c.User == nil && c.hasCredentials() {
		c.User = credentialUser
	}
	if c.localOnly() {
		behind.Node(s).Logger().Warn("console has no authentication and must not be put behind a proxy; set Password, Token or Authorize in console.Config")
	}
	a := newAPI(s, c)

	for _, r := range routes() {
		a.mux.Handle(r.method+" /api/v1/"+r.path, a.call(r))
		a.features = append(a.features, firstPart(r.path))
	}
	if c.Advisor != nil {
		a.mux.Handle("/api/v1/advisor/", a.advisor())
		a.features = append(a.features, "advisor")
	}
	if slices.ContainsFunc(behind.Settings(s), func(o bridge.Setting) bool { return o.Name == "WithBackups" && !o.Usual }) {
		a.features = append(a.features, "past") // the parameter as_of
	}
	slices.Sort(a.features)
	a.features = slices.Compact(a.features)

	a.mux.HandleFunc("/api/", func(w http.ResponseWriter, r *http.Request) {
		problemOf(fmt.Errorf("%w: %s %s", errNoRoute, r.Method, r.URL.Path)).write(w)
	})
	a.mux.HandleFunc("/", a.page)
	return http.HandlerFunc(a.serveHTTP)
}

// firstPart returns a path up to its first slash.
func firstPart(path string) string {
	part, _, _ := strings.Cut(path, "/")
	return part
}

// api answers the calls of the table in routes.go, and the console's files.
type api struct {
	s          *scheduler.Scheduler
	then       time.Time // when s was so; zero: it is the present
	present    *api      // of which this is the past; nil: it is none
	pasts      pasts
	config     Config
	mux        *http.ServeMux // below the mount path
	features   []string       // see Meta
	thrift     thrift
	linted     memo[[]Finding]
	hour       memo[[]Count]           // the last one, by minute, state and queue
	day        memo[*UsualFigures]     // the one before
	late       memo[[]time.Duration]   // how late runs have started
	failing    memo[[]Cause]           // of the last minutes
	soon       memo[[]scheduler.Count] // ticks to come
	asking     memo[[]asking]
	running    memo[[]scheduler.Run] // the longest
	fronts     memo[front]
	held       memo[[]Count] // live runs, by queue and state
	past       memos[pastKey, fare]
	counts     memos[string, []Count] // of filters
	reasons    memos[string, []Cause] // of filters
	before     memo[counted]          // the last hour, except for its end
	usual      memo[map[string]int]   // failures of a day, by cause
	proposals  memo[[]proposal]
	flows      flows
	operations operations
	feed       feed
	tails      seats // of those who follow a log
	shutdown   shutdown
	bounds     bounds
	refusals   refusals

	foreign http.CrossOriginProtection
}

// serveHTTP is the way in for every request: what holds for all answers is here.
func (a *api) serveHTTP(w http.ResponseWriter, r *http.Request) {
	mount, rest := mountOf(r, a.config.Path)
	secure(w.Header())
	if !a.config.authenticate(r) {
		if r.Header.Get("Authorization") != "" { // a browser's first request never has credentials
			a.refused(anonymousRequest(r), errUnauthorized) //nolint:contextcheck // the request carries the context
		}
		a.config.challenge(w.Header())
		problemOf(errUnauthorized).write(w)
		return
	}

	// The mux below sees paths without the mount path, whatever is above this handler.
	inner := r.Clone(withMount(r.Context(), mount))
	inner.URL.Path, inner.URL.RawPath = rest, rawEnd(r.URL.EscapedPath(), rest)
	inner.Pattern = ""
	a.mux.ServeHTTP(w, inner)
}

// secure sets the headers that keep a browser from doing what a page must not ask of it.
func secure(h http.Header) {
	h.Set("Content-Security-Policy", "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "+
		"form-action 'self'; base-uri 'none'; frame-ancestors 'self'; require-trusted-types-for 'script'")
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "same-origin")
}

// call answers the calls of one route.
func (a *api) call(route route) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		q, end := a.begin(route, w, r)
		defer end()
		err := a.check(q)
		var out any
		at := a
		if err == nil {
			at, err = a.asOf(q) //nolint:contextcheck // the call has it
		}
		if err == nil {
			out, err = route.serve(at, q)
		}
		if err != nil {
			a.refused(q, err)                           //nolint:contextcheck // it is written down, though the caller may be gone
			problemOf(a.withoutHolder(q, err)).write(w) //nolint:contextcheck // the call has it
			return
		}
		q.answer(out)
	})
}

// encode writes a value as the API does: texts as they are, since an answer is never markup.
func encode(v any) ([]byte, error) {
	var b strings.Builder
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	err := enc.Encode(v)
	return []byte(b.String()), err
}
