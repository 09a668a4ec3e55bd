//go:build unix

package console_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

const nginxLocations = `
location /        { proxy_pass %[1]s; }
location /http11/ { proxy_pass %[1]s/; proxy_http_version 1.1; }
`

func TestConsole_BehindNginx(t *testing.T) {
	mux := http.NewServeMux()
	server := httptest.NewServer(mux)
	defer server.Close()
	proxy := "http://" + apitest.StartNginx(t, "", fmt.Sprintf(nginxLocations, server.URL))

	s := apitest.StartRealTime(t, scheduler.WithHandler(greet, handleGreet))
	open := console.New(s, console.Config{})
	mux.HandleFunc("/open/", func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Upstream-Proto", r.Proto)
		open.ServeHTTP(w, r)
	})
	mux.Handle("/secured/", console.New(s, console.Config{Password: "pw", Token: "tok"}))

	for _, tc := range []struct {
		name, url, header string
		want              int
	}{
		{"direct", server.URL + "/open", "", 201},
		{"bare proxy_pass", proxy + "/open", "", 403},
		{"browser over HTTP 1.1", proxy + "/http11/open", "Referer: https://jobs.example.com/", 403},
		{"no credentials", proxy + "/secured", "", 401},
		{"no credentials over HTTP 1.1", proxy + "/http11/secured", "", 401},
		{"password", proxy + "/secured", basicAuth("ann", "pw"), 201},
		{"token", proxy + "/secured", "Authorization: Bearer tok", 201},
	} {
		t.Run(tc.name, func(t *testing.T) {
			r, err := http.NewRequestWithContext(t.Context(), "POST", tc.url+"/api/v1/runs", strings.NewReader(`{"task": "greet"}`))
			if err != nil {
				t.Fatal(err)
			}
			r.Header.Set("Content-Type", "application/json")
			if name, value, ok := strings.Cut(tc.header, ": "); ok {
				r.Header.Set(name, value)
			}
			res, err := server.Client().Do(r)
			if err != nil {
				t.Fatal(err)
			}
			defer res.Body.Close()

			if tc.url == proxy+"/open" && res.Header.Get("Upstream-Proto") == "HTTP/1.1" {
				t.Skip("this nginx defaults to HTTP/1.1, so a bare proxy_pass cannot be detected")
			}
			if res.StatusCode != tc.want {
				t.Errorf("got %s %s, want %d", res.Status, readBody(t, res), tc.want)
			}
		})
	}
}
