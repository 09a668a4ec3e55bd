//go:build unix

package console_test

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

const nginxConfig = `
daemon off;
master_process off;
pid nginx.pid;
error_log stderr;
events {}
http {
	access_log off;
	client_body_temp_path tmp; proxy_temp_path tmp; fastcgi_temp_path tmp; uwsgi_temp_path tmp; scgi_temp_path tmp;
	server {
		listen %[1]s;
		location /        { proxy_pass %[2]s; }
		location /http11/ { proxy_pass %[2]s/; proxy_http_version 1.1; }
	}
}
`

// startNginx proxies a loopback port to upstream until the test ends, and
// returns the proxy's URL.
func startNginx(t *testing.T, upstream string) string {
	t.Helper()
	binary, err := exec.LookPath("nginx")
	if err != nil {
		if binary, err = exec.LookPath("/usr/sbin/nginx"); err != nil {
			t.Skip("this test needs a real reverse proxy; install nginx to run it")
		}
	}

	for range 3 { // another process may take the port before nginx binds it
		if addr, ok := tryNginx(t, binary, upstream); ok {
			return "http://" + addr
		}
	}
	t.Fatal("nginx did not start")
	return ""
}

func tryNginx(t *testing.T, binary, upstream string) (addr string, ok bool) {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	addr, dir := ln.Addr().String(), t.TempDir()
	ln.Close()
	if err := os.WriteFile(filepath.Join(dir, "nginx.conf"), fmt.Appendf(nil, nginxConfig, addr, upstream), 0o600); err != nil {
		t.Fatal(err)
	}

	cmd := exec.CommandContext(t.Context(), binary, "-p", dir, "-c", "nginx.conf")
	cmd.Stderr = t.Output()
	exited := make(chan struct{})
	go func() {
		defer close(exited)
		t.Log("nginx exited:", cmd.Run())
	}()
	t.Cleanup(func() { <-exited })

	for { // nginx writes its PID file once it is listening
		if _, err := os.Stat(filepath.Join(dir, "nginx.pid")); err == nil {
			return addr, true
		}
		select {
		case <-exited:
			return "", false
		case <-time.After(5 * time.Millisecond):
		}
	}
}

func TestConsole_BehindNginx(t *testing.T) {
	mux := http.NewServeMux()
	server := httptest.NewServer(mux)
	defer server.Close()
	proxy := startNginx(t, server.URL)

	s, err := scheduler.New(scheduler.WithLogger(slog.New(slog.DiscardHandler)), scheduler.WithHandler(greet, handleGreet))
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	defer s.Shutdown(context.WithoutCancel(t.Context()))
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
