package cluster_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/store"
)

// fenceRecorder records the fences of a task's attempts.
type fenceRecorder struct {
	mu  sync.Mutex
	all []uint64
}

func (f *fenceRecorder) handler() scheduler.Option {
	return scheduler.WithHandler(apitest.Echo, func(ctx context.Context, in string) (string, error) {
		f.mu.Lock()
		defer f.mu.Unlock()
		f.all = append(f.all, scheduler.Current(ctx).Fence())
		return in, nil
	})
}

// takeRange returns the lowest and highest fence and resets the recorder.
func (f *fenceRecorder) takeRange() (lowest, highest uint64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	lowest, highest = slices.Min(f.all), slices.Max(f.all)
	f.all = nil
	return lowest, highest
}

func runTen(t *testing.T, s *scheduler.Scheduler) {
	t.Helper()
	for range 10 {
		apitest.Wait(t, apitest.Enqueue(t, s, apitest.Echo, ""))
	}
}

func restoreToTempDir(t *testing.T, backup []byte, nodeID string) (dir string) {
	t.Helper()
	dir = filepath.Join(t.TempDir(), "restored")
	apitest.NoError(t, scheduler.Restore(dir, bytes.NewReader(backup), nodeID))
	return dir
}

// A fenced resource rejects any fence below one it has seen, including those issued
// before the restore.
func TestRestore_FencesKeepIncreasing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var issued fenceRecorder
		s := apitest.Start(t, scheduler.WithDataDir(t.TempDir()), issued.handler())
		runTen(t, s)
		var backup bytes.Buffer
		apitest.NoError(t, s.Backup(t.Context(), &backup))
		runTen(t, s)
		_, highest := issued.takeRange()

		for _, timeline := range []string{"first restore", "second restore of the same backup"} {
			time.Sleep(time.Second) // virtual time does not advance otherwise
			s := apitest.Start(t, scheduler.WithDataDir(restoreToTempDir(t, backup.Bytes(), "")), issued.handler())
			runTen(t, s)
			lowest, last := issued.takeRange()
			if lowest <= highest {
				t.Errorf("%s: fences start at %d, but %d was already issued", timeline, lowest, highest)
			}
			highest = last
		}
	})
}

// Runs executing during the backup hold queue, tenant and key permits. No worker in
// the restored cluster owns those runs, so the permits must be released.
func TestRestore_ReleasesPermits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var backup bytes.Buffer
		var s *scheduler.Scheduler
		handler := scheduler.WithHandler(apitest.Echo, func(ctx context.Context, in string) (string, error) {
			if in == "back up" && backup.Len() == 0 {
				return in, s.Backup(ctx, &backup)
			}
			return in, nil
		})
		opts := []scheduler.Option{
			handler, scheduler.WithQueue("narrow", scheduler.Queue{Limit: 1, KeyLimit: 1}), scheduler.WithTenant("acme", scheduler.Tenant{Limit: 1}),
		}
		wants := []scheduler.RunOption{scheduler.InQueue("narrow"), scheduler.Key("a"), scheduler.ForTenant("acme")}
		s = apitest.Start(t, append(opts, scheduler.WithDataDir(t.TempDir()))...)
		first := apitest.Enqueue(t, s, apitest.Echo, "back up", wants...)
		apitest.Wait(t, first)

		s = apitest.Start(t, append(opts, scheduler.WithDataDir(restoreToTempDir(t, backup.Bytes(), "")))...)
		for _, run := range []scheduler.Future[string]{apitest.Enqueue(t, s, apitest.Echo, "after it", wants...), apitest.Echo.Future(s, first.ID())} {
			if _, err := run.Wait(t.Context()); err != nil {
				t.Error(err)
			}
		}
		if r := apitest.Get(t, s, first.ID()); r.State != scheduler.Succeeded || r.Attempt != 2 {
			t.Errorf("run executing during the backup = %+v, want success on attempt 2", r)
		}
	})
}

// A service that deduplicates by key must not repeat a payment made after the backup.
func TestRestore_PreservesStepIdempotencyKeys(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var backup bytes.Buffer
		var keys []scheduler.RunID
		pay := scheduler.NewTask[string, string]("pay")
		s := new(scheduler.Scheduler)
		handlers := []scheduler.Option{
			scheduler.WithHandler(pay, func(ctx context.Context, in string) (string, error) {
				keys = append(keys, scheduler.Current(ctx).IdempotencyKey())
				return in, nil
			}),
			scheduler.WithHandler(apitest.Echo, func(ctx context.Context, in string) (string, error) {
				if backup.Len() == 0 {
					if err := s.Backup(ctx, &backup); err != nil {
						return "", err
					}
				}
				return pay.Step(ctx, "pay", in).Wait(ctx)
			}),
		}
		s = apitest.Start(t, append(handlers, scheduler.WithDataDir(t.TempDir()))...)
		run := apitest.Enqueue(t, s, apitest.Echo, "ann").ID()
		for _, timeline := range []string{"original", "restored"} {
			if _, err := apitest.Echo.Future(s, run).Wait(t.Context()); err != nil {
				t.Fatalf("%s: %v", timeline, err)
			}
			if timeline == "original" {
				s = apitest.Start(t, append(handlers, scheduler.WithDataDir(restoreToTempDir(t, backup.Bytes(), "")))...)
			}
		}
		if len(keys) != 2 || keys[0] != keys[1] {
			t.Errorf("keys = %v, want the same key twice", keys)
		}
	})
}

func meta(s *scheduler.Scheduler) (m store.Meta) {
	apitest.Root.Node(s).Replica.View(func(st *store.State) { m = st.Meta() })
	return m
}

func TestRestore_CreatesNewCluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithDataDir(t.TempDir()), scheduler.WithNodeID("old"), scheduler.WithHandler(apitest.Echo, apitest.Echoes))
		f := apitest.Enqueue(t, s, apitest.Echo, "kept")
		apitest.Wait(t, f)
		var backup bytes.Buffer
		apitest.NoError(t, s.Backup(t.Context(), &backup))
		original := meta(s)
		if original.Cluster == "" || original.Origin != nil {
			t.Errorf("original cluster: ID %q, origin %v; want an ID and no origin", original.Cluster, original.Origin)
		}

		seen := []string{original.Cluster}
		for nodeID, want := range map[string]string{"": "old", "new": "new"} {
			dir := restoreToTempDir(t, backup.Bytes(), nodeID)
			for range 2 { // also after a restart
				s := apitest.Start(t, scheduler.WithDataDir(dir), scheduler.WithHandler(apitest.Echo, apitest.Echoes))
				if got := s.Health(t.Context()).Node; got != want {
					t.Errorf("restored as %q: node %q, want %q", nodeID, got, want)
				}
				if run, err := s.Get(t.Context(), f.ID()); err != nil || run.State != scheduler.Succeeded {
					t.Errorf("restored as %q: earlier run: %+v, %v", nodeID, run, err)
				}
				now := meta(s)
				if now.Origin == nil || now.Origin.Cluster != original.Cluster || now.Origin.Index == 0 || now.Origin.Index > original.Index {
					t.Errorf("restored as %q: origin %+v, want cluster %s and an index of at most %d", nodeID, now.Origin, original.Cluster, original.Index)
				}
				if last := seen[len(seen)-1]; now.Cluster != last {
					if slices.Contains(seen, now.Cluster) {
						t.Errorf("restored as %q: cluster ID was reused", nodeID)
					}
					seen = append(seen, now.Cluster)
				}
				apitest.Shutdown(t, s)
			}
		}
		if len(seen) != 3 {
			t.Errorf("got %d clusters, want the original plus one per restore", len(seen))
		}
	})
}

func TestRestore_RejectsInvalidNodeID(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "restored")
	apitest.WantErr(t, "Restore", scheduler.Restore(dir, strings.NewReader(""), "a\nb"), scheduler.ErrInvalid)
}

// A returning former member would bring back the abandoned timeline.
func TestLongRestore_IsolatedFromOldMembers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := apitest.StartDiskCluster(t, func(string) []scheduler.Option { return nil })
		ctx := apitest.Context(t)
		var backup bytes.Buffer
		apitest.NoError(t, c.Nodes["a"].Backup(ctx, &backup))
		nodes, err := c.Nodes["a"].Nodes(ctx)
		if err != nil {
			t.Fatal(err)
		}
		config := cluster.Config{Bind: "restored:1", Network: c.Net.Host("restored"), Secret: apitest.Secret}
		for _, n := range nodes {
			if n.ID != "a" {
				config.Peers = append(config.Peers, cluster.Peer{ID: n.ID, Address: n.Address})
			}
		}
		config.Peers = append(config.Peers, cluster.Peer{ID: "a", Address: "nowhere:1"})

		// The restored node has a member's ID and the other members' addresses.
		s, err := scheduler.New(apitest.Quiet, scheduler.WithDataDir(restoreToTempDir(t, backup.Bytes(), "a")), scheduler.WithCluster(config))
		if err != nil {
			t.Fatal(err)
		}
		apitest.NoError(t, s.Start(ctx))
		defer func() { _ = s.Shutdown(context.WithoutCancel(ctx)) }()
		if got, err := s.Nodes(ctx); err != nil || len(got) != 1 || !got[0].Leader {
			t.Errorf("nodes of the restored cluster: %+v, %v; want only itself", got, err)
		}
		if got, err := c.Nodes["b"].Nodes(ctx); err != nil || len(got) != len(nodes) {
			t.Errorf("nodes of the old cluster: %+v, %v; want %d", got, err, len(nodes))
		}
		if mine, theirs := meta(s).Cluster, meta(c.Nodes["b"]).Cluster; mine == theirs || mine == "" {
			t.Errorf("cluster IDs = %q and %q, want distinct IDs", mine, theirs)
		}
	})
}

// Otherwise a scheduler would start there with empty state.
func TestRestore_IncompleteDirectoryCannotBeOpened(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var backup bytes.Buffer
		apitest.NoError(t, apitest.Start(t, scheduler.WithDataDir(t.TempDir())).Backup(t.Context(), &backup))
		dir, data := t.TempDir(), backup.Bytes()
		apitest.WantErr(t, "restore from a truncated backup", scheduler.Restore(dir, bytes.NewReader(data[:len(data)/2]), ""), scheduler.ErrCorrupt)
		apitest.WantErr(t, "start", apitest.NewScheduler(t, scheduler.WithDataDir(dir)).Start(t.Context()), scheduler.ErrCorrupt)

		if err := scheduler.Restore(dir, bytes.NewReader(data), ""); err != nil {
			t.Fatalf("second restore: %v", err)
		}
		apitest.Start(t, scheduler.WithDataDir(dir))
	})
}

// hookReader is an empty reader that calls a function when read.
type hookReader func()

func (f hookReader) Read([]byte) (int, error) {
	f()
	return 0, io.EOF
}

func TestRestore_RetryRemovesOnlyItsOwnFiles(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var backup bytes.Buffer
		apitest.NoError(t, apitest.Start(t, scheduler.WithDataDir(t.TempDir())).Backup(t.Context(), &backup))
		dir, data := t.TempDir(), backup.Bytes()
		again := func() error { return scheduler.Restore(dir, bytes.NewReader(data), "") }

		var second error
		first := io.MultiReader(bytes.NewReader(data[:len(data)/2]), hookReader(func() { second = again() }), bytes.NewReader(data[len(data)/2:]))
		apitest.NoError(t, scheduler.Restore(dir, first, ""))
		apitest.WantErr(t, "concurrent restore", second, scheduler.ErrInUse)

		// Simulate a restore interrupted just before it finished.
		copies := filepath.Join(dir, "copies")
		apitest.NoError(t, errors.Join(os.WriteFile(filepath.Join(dir, "restoring"), nil, 0o600), os.Mkdir(copies, 0o700)))
		apitest.WantErr(t, "restore into a directory with other files", again(), scheduler.ErrConflict)
		if err := os.Remove(copies); err != nil {
			t.Fatalf("remove the other files: %v", err)
		}
		apitest.NoError(t, again())
		apitest.Start(t, scheduler.WithDataDir(dir))
	})
}
