//go:build unix

package harness_test

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/test/harness"
)

const (
	workerID = "worker"

	// stepTimeout bounds each wait of the upgrade test.
	stepTimeout = 90 * time.Second
)

var (
	nodeIDs    = []string{"a", "b", "c"}
	processIDs = []string{"a", "b", "c", workerID}
)

// buildVersions builds testdata/upgrade against a commit and against the
// working tree, and returns the two binaries.
func buildVersions(t *testing.T, commit string) (released, current string) {
	t.Helper()
	run := func(dir string, args ...string) string {
		cmd := exec.CommandContext(t.Context(), args[0], args[1:]...)
		var stderr strings.Builder
		cmd.Dir, cmd.Stderr = dir, &stderr
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("%s: %v\n%s", cmd, err, &stderr)
		}
		return strings.TrimSpace(string(out))
	}
	bin := t.TempDir()
	released, current = filepath.Join(bin, "released"), filepath.Join(bin, "current")

	// Files that are named on the command line use the module of the working directory.
	program, err := filepath.Abs("testdata/upgrade/main.go")
	if err != nil {
		t.Fatal(err)
	}
	run(run(".", "../../../scripts/release-sources.sh", commit), "go", "build", "-o", released, program)
	run(".", "go", "build", "-o", current, "./testdata/upgrade")
	return released, current
}

// A deployment is three nodes and a remote worker running testdata/upgrade.
// Only request and recordedEffects are safe for concurrent use.
type deployment struct {
	t                *testing.T
	dir              string
	raft, grpc, http map[string]string // addresses by process ID
	client           *http.Client
	processes        map[string]*harness.Process

	// If role is set, the processes that start next run that function of the test
	// binary instead, and are passed release.
	role, release string

	mu      sync.Mutex
	effects map[string]int // how often handlers reported each side effect
}

// deploy starts all processes from one binary and waits until they are ready.
func deploy(t *testing.T, binary string) *deployment {
	t.Helper()
	d := newDeployment(t)
	d.start(binary, processIDs...)
	return d
}

func newDeployment(t *testing.T) *deployment {
	t.Helper()
	addresses := func(ids []string) map[string]string {
		byID := make(map[string]string)
		for _, id := range ids {
			byID[id] = harness.FreeAddress()
		}
		return byID
	}
	return &deployment{
		t: t, dir: t.TempDir(), raft: addresses(nodeIDs), grpc: addresses(nodeIDs), http: addresses(processIDs),
		client:    &http.Client{Timeout: 15 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}},
		processes: make(map[string]*harness.Process), effects: make(map[string]int),
	}
}

// start starts processes and waits until they are ready.
func (d *deployment) start(binary string, ids ...string) {
	d.t.Helper()
	for _, id := range ids {
		args := map[string]any{"ID": id, "Dir": filepath.Join(d.dir, id), "Raft": d.raft, "GRPC": d.grpc, "HTTP": d.http, "Release": d.release}
		p, err := harness.Spawn(binary, cmp.Or(d.role, id), args, func(line []byte) {
			d.mu.Lock()
			defer d.mu.Unlock()
			d.effects[strings.TrimSpace(string(line))]++
		})
		if err != nil {
			d.t.Fatal(err)
		}
		d.processes[id] = p
		d.t.Cleanup(func() {
			if p.Kill(); d.t.Failed() {
				d.t.Logf("log of %s (%s):\n%s", id, filepath.Base(binary), p.Log())
			}
		})
	}
	for _, id := range ids {
		d.eventually(func() error {
			if h := d.health(id); !h.OK {
				return fmt.Errorf("%s is not ready: %q", id, h.Reasons)
			}
			return nil
		})
	}
}

// stop shuts a process down gracefully.
func (d *deployment) stop(id string) {
	d.t.Helper()
	p := d.processes[id]
	p.Signal(syscall.SIGTERM)
	select {
	case <-p.Done():
	case <-time.After(stepTimeout):
		p.DumpStacks()
	}
	if err := p.Err(); err != nil {
		d.t.Fatalf("shut down %s: %v", id, err)
	}
}

func (d *deployment) restart(binary, id string) {
	d.t.Helper()
	d.stop(id)
	d.start(binary, id)
}

type healthReport struct {
	OK      bool
	Role    string
	Level   int
	Reasons []string
}

func (d *deployment) health(id string) (h healthReport) {
	d.t.Helper()
	d.query(id, "/health", &h)
	return h
}

// withRole waits until a node has the given role and returns its ID.
func (d *deployment) withRole(role string, among []string) (id string) {
	d.t.Helper()
	d.eventually(func() error {
		for _, id = range among {
			if d.health(id).Role == role {
				return nil
			}
		}
		return fmt.Errorf("none of %q is a %s", among, role)
	})
	return id
}

func (d *deployment) recordedEffects() map[string]int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return maps.Clone(d.effects)
}

// query retries a request until it succeeds.
func (d *deployment) query(id, path string, response any) {
	d.t.Helper()
	d.eventually(func() error { return d.request(id, path, response) })
}

func (d *deployment) request(id, path string, response any) error {
	resp, err := d.client.Post("http://"+d.http[id]+path, "", nil)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		return err
	}
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("%s%s: %s", id, path, body)
	}
	return json.Unmarshal(body, response)
}

func (d *deployment) eventually(f func() error) {
	d.t.Helper()
	if err := retry(d.t.Context(), f); err != nil {
		d.t.Fatal(err)
	}
}

// retry calls f until it succeeds, and returns its last error on timeout.
func retry(ctx context.Context, f func() error) error { return retryFor(ctx, stepTimeout, f) }

func retryFor(ctx context.Context, timeout time.Duration, f func() error) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for {
		if err := f(); err == nil || harness.Sleep(ctx, 50*time.Millisecond) != nil {
			return err
		}
	}
}
