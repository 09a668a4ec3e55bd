package apitest

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/test/harness"
	"github.com/escapement-go/scheduler/internal/test/prereq"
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
	server { %s }
}
`

// StartNginx runs nginx on a free loopback port and returns its address. It appends
// params to the listen directive. See [TryNginx] for the lifetime of the process.
func StartNginx(t *testing.T, params, locations string) (address string) {
	t.Helper()
	for range 3 { // another process may take the port before nginx binds it
		address = harness.FreeAddress()
		if TryNginx(t, fmt.Sprintf("listen %s %s; %s", address, params, locations)) {
			return address
		}
	}
	t.Fatal("nginx did not start")
	return ""
}

// TryNginx runs nginx with the given server directives until the test's cleanup, and
// reports whether it started. nginx must be on the PATH; see [prereq.Program].
func TryNginx(t *testing.T, server string) bool {
	t.Helper()
	binary := prereq.Program(t, "nginx")
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "nginx.conf"), fmt.Appendf(nil, nginxConfig, server), 0o600); err != nil {
		t.Fatal(err)
	}

	ctx, stop := context.WithCancel(context.WithoutCancel(t.Context())) // workers drain through it during cleanup
	cmd := exec.CommandContext(ctx, binary, "-p", dir, "-c", "nginx.conf")
	cmd.Stderr = t.Output()
	exited := make(chan struct{})
	go func() {
		defer close(exited)
		t.Log("nginx exited:", cmd.Run())
	}()
	t.Cleanup(func() { stop(); <-exited })

	for { // nginx writes its PID file once it is listening
		if _, err := os.Stat(filepath.Join(dir, "nginx.pid")); err == nil {
			return true
		}
		select {
		case <-exited:
			return false
		case <-time.After(5 * time.Millisecond):
		}
	}
}
