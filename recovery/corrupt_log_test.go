package recovery_test

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/recovery"
)

// flipInLog changes one bit of text in the Raft log of a data directory.
func flipInLog(t *testing.T, dir, text string) {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(dir, "log", "*.seg"))
	apitest.NoError(t, err)
	for _, path := range paths {
		data, err := os.ReadFile(path)
		apitest.NoError(t, err)
		if at := bytes.Index(data, []byte(text)); at >= 0 {
			f, err := os.OpenFile(path, os.O_WRONLY, 0)
			apitest.NoError(t, err)
			apitest.NoError(t, apitest.ErrOf(f.WriteAt([]byte{data[at] ^ 1}, int64(at))))
			apitest.NoError(t, f.Close())
			return
		}
	}
	t.Fatalf("the log lacks %q", text)
}

func TestLongVerify_PassesOnceNodesHaveRepairedTheirLogs(t *testing.T) {
	for name, restart := range map[string]bool{"old file, before a start": true, "file in use": false} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := apitest.StartDiskCluster(t, func(string) []scheduler.Option {
					return []scheduler.Option{apitest.Quiet, scheduler.WithHandler(apitest.Echo, apitest.Echoes)}
				})
				c.Stop("c")
				run := apitest.Enqueue(t, c.Nodes["a"], apitest.Echo, "in a damaged entry")
				apitest.Wait(t, run)
				filler := "small"
				if restart {
					filler = strings.Repeat("x", 100<<10)
				}
				for range 3 {
					apitest.Wait(t, apitest.Enqueue(t, c.Nodes["a"], apitest.Echo, filler))
				}

				damaged := []string{"a", "b"} // so that the leader is among them
				for _, id := range damaged {
					flipInLog(t, c.Dirs[id], "in a damaged entry")
					if restart {
						c.Stop(id)
						c.Nodes[id] = c.Start(id)
					}
				}
				c.Nodes["c"] = c.Start("c")
				time.Sleep(15 * time.Second)
				apitest.WantState(t, c.Nodes["c"], run.ID(), scheduler.Succeeded)

				for _, id := range damaged {
					h := c.Nodes[id].Health(t.Context())
					apitest.WantEqual(t, "health of "+id, h.OK, true)
					wantText(t, "repaired without loss", h.Reasons...)

					c.Stop(id)
					apitest.NoError(t, apitest.ErrOf(recovery.Verify(t.Context(), c.Dirs[id], recovery.Options{})))
					c.Nodes[id] = c.Start(id)
				}
			})
		})
	}
}
