//go:build unix

package docs_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/harness"
	"github.com/escapement-go/scheduler/worker/remote"
)

const customersToken = "a-token-for-the-customers-guide"

// A customersGuide runs the code and commands of customers.md against "escapement serve".
type customersGuide struct {
	*testing.T
	binary, dir, address string
	env                  []string
	client               *remote.Client
}

func TestLongCustomers_SignUpChangePauseAndLeave(t *testing.T) {
	binary := filepath.Join(t.TempDir(), "escapement")
	if out, err := exec.CommandContext(t.Context(), "go", "build", "-o", binary, "../cmd/escapement").CombinedOutput(); err != nil {
		t.Fatalf("build: %v\n%s", err, out)
	}

	t.Run("go", func(t *testing.T) {
		g := serveCustomers(t, binary)
		g.follow(g.callGo)
	})
	t.Run("python", func(t *testing.T) {
		if os.Getenv("ESCAPEMENT_PYTHON") == "" {
			t.Skip(`needs the Python package; run "make python"`)
		}
		g := serveCustomers(t, binary)
		g.follow(g.callPython)
	})
}

func serveCustomers(t *testing.T, binary string) *customersGuide {
	g := &customersGuide{T: t, binary: binary, dir: t.TempDir(), address: harness.FreeAddress()}
	web := harness.FreeAddress()
	g.env = append(os.Environ(), "WORKER_TOKEN="+customersToken, "DATA_DIR="+g.dir, "HTTP_ADDR="+web, "CONSOLE_TOKEN="+customersToken,
		"ESCAPEMENT_URL=http://"+web, "ESCAPEMENT_TOKEN="+customersToken, "no_grpc_proxy=127.0.0.1")

	node := g.command(strings.ReplaceAll(g.blocks("sh")[0], "localhost:9090", g.address))
	node.Stderr, node.SysProcAttr = t.Output(), harness.DieWithParent()
	apitest.NoError(t, node.Start())
	t.Cleanup(func() { _ = node.Wait() }) // the end of the test's context kills it

	var err error
	g.client, err = remote.NewClient(remote.Config{Addresses: []string{g.address}, Token: customersToken})
	apitest.NoError(t, err)
	t.Cleanup(g.client.Close)
	return g
}

func (g *customersGuide) follow(call func(function string, c customer)) {
	ctx, schedules := apitest.Context(g.T), scheduler.SchedulesOf(g.client)
	want := func(id, state string) {
		g.Helper()
		sc, err := schedules.Get(ctx, id)
		apitest.NoError(g.T, err)
		apitest.WantEqual(g.T, id, fmt.Sprint("v", sc.Version, " ", sc.Next.Format("15:04 "), sc.Next.Location(), " ", sc.Paused), state)
	}
	leaver, stayer := customer{"c42", "leaver@example.com", "0 8 * * *", "Asia/Tokyo"}, customer{"c43", "stayer@example.com", "0 7 * * *", "Asia/Tokyo"}

	call("save_digest", leaver)
	want("digest-c42", "v1 08:00 Asia/Tokyo false")
	leaver.Cron, leaver.Zone = "30 18 * * *", "Europe/Paris"
	call("save_digest", leaver)
	want("digest-c42", "v2 18:30 Europe/Paris false")
	call("pause_digest", leaver)
	call("sync_digests", leaver)
	call("sync_digests", stayer)
	want("digest-c42", "v2 00:00 UTC true")

	apitest.NoError(g.T, apitest.ErrOf(schedules.RunNow(ctx, "digest-c42")))
	apitest.WantEqual(g.T, "on disk before the purge", g.onDisk(leaver.Email), true)
	for line := range strings.Lines(g.blocks("sh")[1]) {
		g.run(g.command(line))
	}
	apitest.WantEqual(g.T, "on disk after the purge", g.onDisk(leaver.Email), false)
	apitest.WantEqual(g.T, "another customer on disk", g.onDisk(stayer.Email), true)
	want("digest-c43", "v1 07:00 Asia/Tokyo false")
}

func (g *customersGuide) callGo(function string, c customer) {
	functions := map[string]func(context.Context, scheduler.Client, customer) error{
		"save_digest": saveDigest, "pause_digest": pauseDigest,
		"sync_digests": func(ctx context.Context, client scheduler.Client, c customer) error {
			return syncDigests(ctx, client, []customer{c})
		},
	}
	apitest.NoError(g.T, functions[function](apitest.Context(g.T), g.client, c))
}

func (g *customersGuide) callPython(function string, c customer) {
	argument := fmt.Sprintf("types.SimpleNamespace(id=%q, email=%q, cron=%q, zone=%q)", c.ID, c.Email, c.Cron, c.Zone)
	if function == "sync_digests" {
		argument = "[" + argument + "]"
	}
	program := fmt.Sprintf("import escapement, types\n%s\nassert not %s(escapement.Client(%q, token=%q), %s)",
		strings.Join(g.blocks("python"), "\n"), function, g.address, customersToken, argument)
	cmd := exec.CommandContext(g.Context(), os.Getenv("ESCAPEMENT_PYTHON"), "-c", program)
	cmd.Env = g.env
	g.run(cmd)
}

func (g *customersGuide) blocks(language string) (blocks []string) {
	page, err := os.ReadFile("customers.md")
	apitest.NoError(g.T, err)
	for _, found := range regexp.MustCompile("(?s)```"+language+"\n(.*?)\n```").FindAllSubmatch(page, -1) {
		blocks = append(blocks, string(found[1]))
	}
	return blocks
}

func (g *customersGuide) command(line string) *exec.Cmd {
	cmd := exec.CommandContext(g.Context(), g.binary, strings.Fields(line)[1:]...)
	cmd.Env = g.env
	return cmd
}

func (g *customersGuide) run(cmd *exec.Cmd) {
	if out, err := cmd.CombinedOutput(); err != nil {
		g.Fatalf("%v: %v\n%s", cmd, err, out)
	}
}

func (g *customersGuide) onDisk(text string) (found bool) {
	apitest.NoError(g.T, filepath.WalkDir(g.dir, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			var data []byte
			data, err = os.ReadFile(path)
			found = found || bytes.Contains(data, []byte(text))
		}
		if errors.Is(err, fs.ErrNotExist) { // the node is running
			return nil
		}
		return err
	}))
	return found
}
