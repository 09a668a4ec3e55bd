package cluster_test

import (
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/threshold"
)

func corruptHistory(t *testing.T, dir string) {
	t.Helper()
	for _, path := range historyFiles(dir) {
		data, err := os.ReadFile(path)
		apitest.NoError(t, err)
		clear(data[len(data)/4:])
		apitest.NoError(t, os.WriteFile(path, data, 0o600))
	}
}

func TestLongReplaceNode_CompletesDamagedSnapshotBeforeItIsReady(t *testing.T) {
	for _, damage := range []string{"missing", "corrupt", "corrupt everywhere"} {
		t.Run(damage, func(t *testing.T) {
			t.Cleanup(threshold.Shrink(func(n int) int { return n - 1 }))
			synctest.Test(t, func(t *testing.T) {
				c := apitest.StartDiskCluster(t, func(string) []scheduler.Option { return []scheduler.Option{echoHandler} })
				leader := c.Leader()
				ids := finishAndSeal(t, c.Nodes[leader], 5*time.Second)
				apitest.NoError(t, c.Nodes[leader].Purge(t.Context())) // new nodes need a snapshot
				for id, dir := range c.Dirs {
					if id == leader && damage == "missing" {
						apitest.NoError(t, os.RemoveAll(filepath.Join(dir, "history")))
					} else if id == leader || damage == "corrupt everywhere" {
						corruptHistory(t, dir)
					}
				}

				for _, p := range c.Peers {
					if p.ID == leader {
						continue
					}
					c.Stop(p.ID)
					c.Dirs[p.ID] = t.TempDir()
					s := c.Start(p.ID)
					c.Nodes[p.ID] = s
					for started := time.Now(); !s.Health(t.Context()).OK; time.Sleep(10 * time.Millisecond) {
						if time.Since(started) > time.Minute {
							t.Fatalf("not ready: %q", s.Health(t.Context()).Reasons)
						}
					}
					if damage != "corrupt everywhere" {
						wantSealedRuns(t, s, ids)
					} else if !namesFile(t, s, ".seg") {
						t.Error("Health does not name the lost files")
					}
				}
			})
		})
	}
}

func TestLongReplaceNode_StaysUnreadyAcrossRestartDuringRepair(t *testing.T) {
	t.Cleanup(threshold.Shrink(func(n int) int { return n - 1 }))
	synctest.Test(t, func(t *testing.T) {
		c := apitest.StartDiskCluster(t, func(string) []scheduler.Option { return []scheduler.Option{echoHandler} })
		leader := c.Leader()
		ids := finishAndSeal(t, c.Nodes[leader], 5*time.Second)
		apitest.NoError(t, c.Nodes[leader].Purge(t.Context())) // a new node needs a snapshot
		corruptHistory(t, c.Dirs[leader])
		followers := slices.DeleteFunc([]string{"a", "b", "c"}, func(id string) bool { return id == leader })
		replaced, intact := followers[0], followers[1]

		// The only intact copy is on a node that the new one cannot reach. The restarts are
		// over before the leader repairs its own copy.
		setCut := func(cut bool) {
			c.Net.SetCut(replaced, intact, cut)
			c.Net.SetCut(intact, replaced, cut)
		}
		c.Stop(replaced)
		c.Dirs[replaced] = t.TempDir()
		setCut(true)
		for start := range 3 {
			if start > 0 {
				c.Stop(replaced)
			}
			c.Nodes[replaced] = c.Start(replaced)
			for range 3 {
				if h := c.Nodes[replaced].Health(t.Context()); h.OK || !strings.Contains(strings.Join(h.Reasons, "\n"), ".seg") {
					t.Fatalf("start %d at %v: got OK %v and reasons %q, want it to wait for the history", start, time.Now(), h.OK, h.Reasons)
				}
				time.Sleep(500 * time.Millisecond)
			}
		}

		setCut(false)
		time.Sleep(time.Minute)
		apitest.WantEqual(t, "names a file", namesFile(t, c.Nodes[replaced], ".seg"), false)
		wantSealedRuns(t, c.Nodes[replaced], ids)

		// Later damage is reported, but leaves the node ready.
		c.Stop(replaced)
		setCut(true)
		apitest.NoError(t, os.RemoveAll(filepath.Join(c.Dirs[replaced], "history")))
		c.Nodes[replaced] = c.Start(replaced)
		time.Sleep(5 * time.Second)
		apitest.WantEqual(t, "names a file", namesFile(t, c.Nodes[replaced], ".seg"), true)
		setCut(false)
	})
}

func TestLongMissingHistory_LeavesStatusAndDeletionWorking(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		s := apitest.Start(t, echoHandler, scheduler.WithDataDir(dir))
		finishAndSeal(t, s, 11*time.Minute)
		apitest.Shutdown(t, s)
		apitest.NoError(t, os.RemoveAll(filepath.Join(dir, "history")))
		s = apitest.Start(t, echoHandler, scheduler.WithDataDir(dir))
		apitest.Wait(t, apitest.Enqueue(t, s, apitest.Echo, "readable"))

		for _, route := range []string{"status", "overview"} {
			r, w := httptest.NewRequestWithContext(t.Context(), "GET", "http://localhost/api/v1/"+route, nil), httptest.NewRecorder()
			r.Header.Set("Authorization", "Bearer token")
			if console.New(s, console.Config{Token: "token"}).ServeHTTP(w, r); w.Code != 200 {
				t.Errorf("%s: status %d: %s", route, w.Code, w.Body)
			}
		}

		apitest.NoError(t, apitest.ErrOf(s.DeleteMany(t.Context(), scheduler.RunFilter{Tenants: []string{"without runs"}})))
		n, err := s.DeleteMany(t.Context(), scheduler.RunFilter{Tasks: []string{"echo"}})
		apitest.WantErr(t, "DeleteMany", err, scheduler.ErrCorrupt)
		apitest.WantEqual(t, "deleted", n, 1)
	})
}
