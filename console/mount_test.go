package console_test

import (
	"net/http"
	"net/http/httptest"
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
