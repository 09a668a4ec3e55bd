//go:build unix

package mcp_test

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"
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
		listen unix:%[1]s;
		location /bare { proxy_pass %[2]s; }
		location /host { proxy_pass %[2]s; proxy_set_header Host $host; }
	}
}
`

// startNginx proxies to upstream until the test ends. The returned client sends
// every request to the proxy.
func startNginx(t *testing.T, upstream string) *http.Client {
	t.Helper()
	binary, err := exec.LookPath("nginx")
	if err != nil {
		if binary, err = exec.LookPath("/usr/sbin/nginx"); err != nil {
			t.Skip("this test needs a real reverse proxy; install nginx to run it")
		}
	}
	dir := t.TempDir()
	socket := filepath.Join(dir, "s")
	if err := os.WriteFile(filepath.Join(dir, "nginx.conf"), fmt.Appendf(nil, nginxConfig, socket, upstream), 0o600); err != nil {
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

	dial := func(context.Context, string, string) (net.Conn, error) { return net.Dial("unix", socket) }
	for { // nginx writes its PID file once it is listening
		if _, err := os.Stat(filepath.Join(dir, "nginx.pid")); err == nil {
			return &http.Client{Transport: &http.Transport{DialContext: dial, DisableKeepAlives: true}}
		}
		select {
		case <-exited:
			t.Fatal("nginx did not start")
		case <-time.After(5 * time.Millisecond):
		}
	}
}

func TestHandler_BehindNginx(t *testing.T) {
	t.Parallel()
	client := startNginx(t, serve(t))
	for _, location := range []string{"bare", "host"} {
		t.Run(location, func(t *testing.T) { checkAuthentication(t, client, "http://localhost/"+location) })
	}
}
