package console_test

import (
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/escapement-go/scheduler/console"
)

func TestRouter_SupportsSlashesInNames(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		res := w.mustDo(nil, "POST schedules", `{"id": "reports/daily", "every": "24h", "task": "greet"}`)
		mux := http.NewServeMux()
		mux.Handle("/admin/jobs/", w.h)
		mux.Handle("/jobs/", http.StripPrefix("/jobs", w.h))
		for _, at := range []string{"", "/admin/jobs", "/jobs"} {
			w.h = mux
			if at == "" {
				w.h = console.New(w.s, console.Config{})
			}
			var s console.Schedule
			if w.mustDo(&s, "GET "+at+res.Header.Get("Location"), ""); s.ID != "reports/daily" {
				t.Errorf("mounted at %q: got %+v", at, s.Schedule)
			}
		}
	})
}

func TestRouter_DetectsMountPath(t *testing.T) {
	strip := http.StripPrefix
	for name, test := range map[string]struct {
		mount func(mux *http.ServeMux, h http.Handler)
		path  string // request path
		conf  string
		want  string
	}{
		"at the root":            {func(m *http.ServeMux, h http.Handler) { m.Handle("/", h) }, "/runs/x", "", "/ /runs/x"},
		"by a pattern":           {func(m *http.ServeMux, h http.Handler) { m.Handle("/admin/jobs/", h) }, "/admin/jobs/runs/", "", "/admin/jobs/ /runs/"},
		"by a pattern of a host": {func(m *http.ServeMux, h http.Handler) { m.Handle("example.com/jobs/", h) }, "/jobs/", "", "/jobs/ /"},
		"by StripPrefix":         {func(m *http.ServeMux, h http.Handler) { m.Handle("/jobs/", strip("/jobs", h)) }, "/jobs/runs", "", "/jobs/ /runs"},
		"by StripPrefix with a slash": {
			func(m *http.ServeMux, h http.Handler) { m.Handle("/a/b/", strip("/a/b/", h)) }, "/a/b/runs", "", "/a/b/ /runs",
		},
		"by StripPrefix and a mux below": {func(m *http.ServeMux, h http.Handler) {
			below := http.NewServeMux()
			below.Handle("/jobs/", h)
			m.Handle("/admin/", strip("/admin", below))
		}, "/admin/jobs/runs", "", "/admin/jobs/ /runs"},
		"proxy strips the prefix":    {func(m *http.ServeMux, h http.Handler) { m.Handle("/", h) }, "/runs", "/tools/jobs", "/tools/jobs/ /runs"},
		"proxy preserves the prefix": {func(m *http.ServeMux, h http.Handler) { m.Handle("/", h) }, "/tools/jobs/runs", "tools/jobs/", "/tools/jobs/ /runs"},
	} {
		var got string
		mux := http.NewServeMux()
		test.mount(mux, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			mount, rest := console.SplitMount(r, test.conf)
			got = mount + " " + rest
		}))
		mux.ServeHTTP(httptest.NewRecorder(), httptest.NewRequestWithContext(t.Context(), http.MethodGet, test.path, nil))
		if got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}

// Routers other than ServeMux set Request.Pattern in their own syntax. The module
// integration tests the routers themselves.
func TestRouter_ReadsPatterns(t *testing.T) {
	for _, test := range []struct{ pattern, strip, path, want string }{
		{"/jobs/{rest...}", "", "/jobs/runs/x", "/jobs/ /runs/x"},
		{"GET /{org}/jobs/", "", "/acme/jobs/runs", "/acme/jobs/ /runs"},
		{"/jobs/{$}", "", "/jobs/", "/jobs/ /"},
		{"/:org/jobs/*", "", "/a%2Fb%22/jobs/runs", "/a%2Fb%22/jobs/ /runs"},
		{"/:org/jobs/*", "", "//jobs/runs", "/ //jobs/runs"},
		{"/任务/*", "", "/%E4%BB%BB%E5%8A%A1/runs", "/%E4%BB%BB%E5%8A%A1/ /runs"},
		{"/jobs*", "", "/jobs", "/jobs/ /"},
		{"/jobs*", "", "/jobsruns", "/ /jobsruns"},
		{"/jobs", "", "/jobs/", "/jobs/ /"},
		{"/jobs", "/jobs", "/jobs", "/jobs/ /"},
		{"/workflows/", "/workflows", "/workflows/workflows/w/1", "/workflows/ /workflows/w/1"},
		{"/api/*", "", "/api/v1/runs", "/ /api/v1/runs"},
		{"/api/v1/runs", "", "/api/v1/runs", "/ /api/v1/runs"},
		{"/app.js", "", "/app.js", "/ /app.js"},
		{"/api/v1/jobs/*", "", "/api/v1/jobs/api/v1/runs", "/api/v1/jobs/ /api/v1/runs"},
	} {
		var got string
		r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, test.path, nil)
		r.Pattern = test.pattern
		http.StripPrefix(test.strip, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			mount, rest := console.SplitMount(r, "")
			got = mount + " " + rest
		})).ServeHTTP(httptest.NewRecorder(), r)
		if got != test.want {
			t.Errorf("%s under %s: got %q, want %q", test.path, test.pattern, got, test.want)
		}
	}
}

func TestRouter_ReportsUnknownMountPath(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		for _, call := range []string{"GET /jobs/", "GET /jobs/api/v1/health", "POST /jobs/api/v1/runs", "GET /queues/api/v1/runs", "GET /api/jobs/"} {
			res := w.do(call, "")
			if body := string(readBody(t, res)); res.StatusCode != http.StatusNotFound || !strings.Contains(body, "set Path in console.Config") {
				t.Errorf("%s: got %s, want 404 with advice:\n%s", call, res.Status, body)
			}
		}
	})
}

func TestRouter_KnowsEveryPage(t *testing.T) {
	source, err := os.ReadFile("ui/src/app.ts")
	if err != nil {
		t.Fatal(err)
	}
	var routed []string
	for _, match := range regexp.MustCompile(`case '(\w*)':`).FindAllSubmatch(source, -1) {
		routed = append(routed, string(match[1]))
	}
	if !slices.Equal(console.Pages, routed) {
		t.Errorf("the server has the pages %q, and the UI %q", console.Pages, routed)
	}
}
