package exec_test

import (
	"bytes"
	"net/http"
	"net/url"
	"os"
	osexec "os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/test/prereq"
	"github.com/escapement-go/scheduler/internal/test/thorough"
)

// newDocker starts a private Docker daemon without networking, with the same images
// as newPodman, or skips the test.
func newDocker(t *testing.T) (socket string) {
	t.Helper()
	thorough.Only(t)
	busybox := prereq.Program(t, "busybox") // must be linked statically
	prereq.Program(t, "dockerd")
	prereq.Program(t, "unshare")
	if os.Geteuid() != 0 {
		prereq.CannotRun(t, "dockerd", "it requires root")
	}
	dir, err := os.MkdirTemp("", "docker") //nolint:usetesting // socket paths must be short
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	if err := os.WriteFile(dir+"/config", []byte("{}"), 0o600); err != nil {
		t.Fatal(err)
	}

	// Its own namespaces and /run keep it away from the host's bridge and containerd.
	socket = dir + "/sock"
	var output bytes.Buffer
	daemon := osexec.Command("unshare", "--net", "--mount", "sh", "-c", `mount -t tmpfs tmpfs /run && exec dockerd "$@"`, "sh",
		"--host=unix://"+socket, "--config-file="+dir+"/config", "--data-root="+dir+"/data",
		"--storage-driver=vfs", "--bridge=none", "--iptables=false", "--ip-forward=false")
	daemon.Stderr, daemon.WaitDelay = &output, time.Second
	if err := daemon.Start(); err != nil {
		prereq.CannotRun(t, "dockerd", "%v", err)
	}
	exited := make(chan struct{})
	go func() { _ = daemon.Wait(); close(exited) }()
	t.Cleanup(func() { _ = daemon.Process.Signal(syscall.SIGTERM); <-exited })
	for {
		_, err := tryEngine(t.Context(), socket, http.MethodGet, "/_ping", "")
		if err == nil {
			break
		}
		if strings.Contains(err.Error(), "too old") {
			prereq.CannotRun(t, "dockerd", "the tests use API version 1.41: %v", err)
		}
		select {
		case <-exited:
			prereq.CannotRun(t, "dockerd", "%s", &output)
		case <-time.After(50 * time.Millisecond):
		}
	}

	image, err := osexec.Command("tar", "-C", filepath.Dir(busybox), "-chf", "-", "busybox").Output()
	if err != nil {
		t.Fatal(err)
	}
	query := url.Values{"fromSrc": {"-"}, "repo": {"localhost/busybox"}, "changes": {`ENTRYPOINT ["/busybox"]`}}
	callEngine(t, socket, http.MethodPost, "/images/create?"+query.Encode(), string(image))

	// An import cannot set STOPSIGNAL.
	callEngine(t, socket, http.MethodPost, "/containers/create?name=template", `{"Image": "localhost/busybox"}`)
	callEngine(t, socket, http.MethodPost, "/commit?container=template&repo=localhost/sighup", `{"StopSignal": "SIGHUP"}`)
	callEngine(t, socket, http.MethodDelete, "/containers/template", "")
	return socket
}
