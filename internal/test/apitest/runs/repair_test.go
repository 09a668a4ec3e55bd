package runs_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/store"
)

// overwriteStored replaces every copy of a text in the database of an idle node.
func overwriteStored(t *testing.T, dir, from, to string) {
	t.Helper()
	f, err := os.OpenFile(filepath.Join(dir, "state.db"), os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	data, err := io.ReadAll(f)
	if err != nil || !bytes.Contains(data, []byte(from)) {
		t.Fatalf("%q is not in the database (%v)", from, err)
	}
	for at := bytes.Index(data, []byte(from)); at >= 0; at = bytes.Index(data, []byte(from)) {
		copy(data[at:], to)
		_, err = f.WriteAt([]byte(to), int64(at))
		apitest.WantErr(t, "overwrite", err, nil)
	}
}

func TestLongRepair_CorruptInputFailsOnlyItsRun(t *testing.T) {
	for _, foundBy := range []string{"dispatch", "get", "list", "count", "backup", "flush"} {
		t.Run(foundBy, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var seen apitest.LineRecorder
				ctx, dir := t.Context(), t.TempDir()
				opts := []scheduler.Option{
					scheduler.WithDataDir(dir),
					scheduler.WithHandler(apitest.Echo, func(_ context.Context, in string) (string, error) { seen.Add("%s", in); return "", nil }),
				}
				s := apitest.Start(t, append(opts, apitest.TinyRunCache)...)
				var ids []scheduler.RunID
				for _, in := range []string{"before", "pay 100", "after"} { // the first two share a block
					ids = append(ids, apitest.Enqueue(t, s, apitest.Echo, in, scheduler.In(time.Minute)).ID())
				}
				flushAndWantEvicted(t, s, ids[1])
				overwriteStored(t, dir, "pay 100", "pay 900")

				switch foundBy {
				case "dispatch":
					time.Sleep(2 * time.Minute)
					apitest.WantState(t, s, ids[1], scheduler.Failed)
				case "get":
					if r := apitest.Get(t, s, ids[1]); r.Input != nil || r.Error != store.PayloadLostReason {
						t.Errorf("Get: got input %q and error %q, want no input and PayloadLostReason", r.Input, r.Error)
					}
				case "list":
					if got := len(apitest.Collect(t, s.Runs(ctx, scheduler.RunFilter{}))); got != len(ids) {
						t.Errorf("listed %d runs, want %d", got, len(ids))
					}
				case "count":
					if counts, err := s.Count(ctx, scheduler.RunFilter{Text: "after"}); err != nil || counts[0].N != 1 {
						t.Errorf("Count: got %+v, %v, want one run", counts, err)
					}
				case "backup":
					apitest.WantErr(t, "Backup", s.Backup(ctx, io.Discard), nil)
				case "flush":
					for _, kind := range []store.Kind{store.KindPauseRun, store.KindResumeRun} { // PauseRun would read the run first
						change := store.Command{Kind: kind, Run: &store.RunCommand{ID: store.RunID(ids[0])}}
						apitest.WantErr(t, "change", apitest.Root.Node(s).Replica.Call(ctx, change), nil)
					}
					flushAndWantEvicted(t, s, ids[0])
				}
				if h := s.Health(ctx); !h.OK {
					t.Errorf("Health: %v", h.Reasons)
				}
				apitest.Shutdown(t, s)

				s = apitest.Start(t, opts...)
				time.Sleep(2 * time.Minute)
				if r := apitest.Get(t, s, ids[1]); r.State != scheduler.Failed || r.Error != store.PayloadLostReason {
					t.Errorf("got a %v run with error %q, want failed with PayloadLostReason", r.State, r.Error)
				}
				_, err := s.RunAgain(ctx, ids[1])
				apitest.WantErr(t, "RunAgain", err, scheduler.ErrCorrupt)
				apitest.WantErr(t, "RetryNow", s.RetryNow(ctx, ids[1]), nil)
				time.Sleep(time.Second)
				apitest.WantState(t, s, ids[1], scheduler.Failed)
				apitest.WantLines(t, "calls", slices.Sorted(slices.Values(seen.Take())), "after", "before")
			})
		})
	}
}

func TestRepair_SeveralBlocks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		s := apitest.Start(t, scheduler.WithDataDir(dir), apitest.TinyRunCache, scheduler.WithTasks("echo"))
		var ids []scheduler.RunID
		for i := range 40 {
			in := fmt.Sprintf("input %02d %s", i, strings.Repeat("x", 1500))
			ids = append(ids, apitest.Enqueue(t, s, apitest.Echo, in, scheduler.Key(fmt.Sprintf("key %02d", i))).ID())
		}
		flushAndWantEvicted(t, s, ids[0])
		overwriteStored(t, dir, "key 0", "KEY 0") // restored from memory
		overwriteStored(t, dir, "input 25", "INPUT 25")

		runs := apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{}))
		for _, r := range runs {
			if i := slices.Index(ids, r.ID); r.Key != fmt.Sprintf("key %02d", i) || bytes.Contains(r.Input, fmt.Appendf(nil, "input %02d", i)) == (i == 25) {
				t.Errorf("run %d has key %q and input %.12q", i, r.Key, r.Input)
			}
		}
		if n, err := s.CancelMany(t.Context(), scheduler.RunFilter{Tasks: []string{"echo"}}); n != len(ids) || len(runs) != n || err != nil {
			t.Errorf("listed %d runs and canceled %d (%v), want %d", len(runs), n, err, len(ids))
		}
		apitest.WantErr(t, "Backup", s.Backup(t.Context(), io.Discard), nil)
	})
}

func TestRepair_CorruptCheckpointFailsRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		s := apitest.Start(t, scheduler.WithDataDir(dir), apitest.TinyRunCache,
			scheduler.WithHandler(apitest.Echo, func(ctx context.Context, _ string) (string, error) {
				apitest.WantErr(t, "Checkpoint", scheduler.Current(ctx).Checkpoint("paid 100"), nil)
				return "", io.ErrUnexpectedEOF
			}))
		id := apitest.Enqueue(t, s, apitest.Echo, "payroll", apitest.ExactBackoff(time.Minute, 3)).ID()
		time.Sleep(5 * time.Second)
		flushAndWantEvicted(t, s, id)
		overwriteStored(t, dir, "paid 100", "paid 000")

		if r, _ := s.Await(t.Context(), id); r.Error != store.PayloadLostReason || string(r.Input) != `"payroll"` {
			t.Errorf("got input %s and error %q, want payroll and PayloadLostReason", r.Input, r.Error)
		}
	})
}

func TestLongRepair_ClusterFetchesIntactCopy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := apitest.StartDiskCluster(t, func(string) []scheduler.Option {
			return []scheduler.Option{apitest.TinyRunCache, scheduler.WithHandler(apitest.Echo, apitest.Echoes)}
		})
		leader := c.Leader()
		f := apitest.Enqueue(t, c.Nodes[leader], apitest.Echo, "pay 100", scheduler.In(3*time.Second))
		time.Sleep(time.Second)
		for id, s := range c.Nodes {
			flushAndWantEvicted(t, s, f.ID())
			overwriteStored(t, c.Dirs[id], "pay 100", "pay 900")
		}

		// A cluster member never discards an input, since a peer's fault may be temporary.
		_, err := c.Nodes[leader].Get(t.Context(), f.ID())
		apitest.WantErr(t, "Get without an intact copy", err, scheduler.ErrCorrupt)
		overwriteStored(t, c.Dirs[map[string]string{"a": "b", "b": "c", "c": "a"}[leader]], "pay 900", "pay 100")

		time.Sleep(4 * time.Second)
		if got, err := f.Wait(apitest.Context(t)); got != "pay 100" || err != nil {
			t.Errorf("Wait: got %q, %v; want pay 100", got, err)
		}
		for id, s := range c.Nodes {
			if h := s.Health(t.Context()); !h.OK || h.Leader != leader {
				t.Errorf("node %s: %+v, want healthy under the same leader", id, h)
			}
			wantInputVisible(t, s, f.ID(), "pay 100")
		}
	})
}

func TestLongRepair_UnreachablePeerCostsOneTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := apitest.StartDiskCluster(t, func(string) []scheduler.Option {
			return []scheduler.Option{apitest.TinyRunCache, scheduler.WithTasks("echo")}
		})
		leader := c.Leader()
		s := c.Nodes[leader]
		var id scheduler.RunID
		for range 10 {
			id = apitest.Enqueue(t, s, apitest.Echo, "pay 100").ID()
		}
		flushAndWantEvicted(t, s, id)
		time.Sleep(5 * time.Second)
		synctest.Wait()
		overwriteStored(t, c.Dirs[leader], "pay 100", "pay 900")
		c.Net.SetCut(map[string]string{"a": "b", "b": "a", "c": "a"}[leader], leader, true) // the first peer queried
		defer c.Net.Heal()

		started := time.Now()
		if r := apitest.Get(t, s, id); string(r.Input) != `"pay 100"` || time.Since(started) > 3*time.Second {
			t.Errorf("got input %s after %v of virtual time, want the intact input within 3s", r.Input, time.Since(started))
		}
	})
}

func TestRepair_CorruptSchedulePageLosesNothing(t *testing.T) {
	for _, foundBy := range []string{"tick", "backup"} {
		t.Run(foundBy, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var seen apitest.LineRecorder
				ctx, dir := t.Context(), t.TempDir()
				opts := []scheduler.Option{
					scheduler.WithDataDir(dir),
					scheduler.WithHandler(apitest.Echo, func(_ context.Context, in string) (string, error) { seen.Add("%s", in); return "", nil }),
				}
				s := apitest.Start(t, opts...)
				for _, id := range []string{"ann", "bob"} {
					apitest.NoError(t, scheduler.SchedulesOf(s).Set(ctx, id, scheduler.Every(time.Hour), apitest.Echo.With("pay "+id)))
				}
				time.Sleep(time.Minute)
				overwriteStored(t, dir, "\x03bob\x00", "\x03BOB\x00") // its ID and empty tenant, as only a page has them

				if foundBy == "backup" {
					apitest.WantErr(t, "Backup", s.Backup(ctx, io.Discard), nil)
				}
				time.Sleep(time.Hour)
				if h := s.Health(ctx); !h.OK {
					t.Errorf("Health: %v", h.Reasons)
				}
				apitest.Shutdown(t, s)

				apitest.Start(t, opts...)
				time.Sleep(time.Hour)
				apitest.WantLines(t, "calls", slices.Sorted(slices.Values(seen.Take())), "pay ann", "pay ann", "pay bob", "pay bob")
			})
		})
	}
}
