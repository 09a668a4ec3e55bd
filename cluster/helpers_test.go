// The post-quantum key exchange slows handshakes and is not under test.
//go:debug tlsmlkem=0

package cluster_test

import (
	"context"
	"encoding/binary"
	"log/slog"
	"os"
	"sync"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/test/testmain"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/boltstore"
	"github.com/escapement-go/scheduler/store/memstore"
)

func TestMain(m *testing.M) { testmain.Run(m) }

// testTimeout bounds waits for events that must happen.
const testTimeout = 5 * time.Minute

func deadline(tb testing.TB) context.Context {
	tb.Helper()
	ctx, cancel := context.WithTimeout(tb.Context(), testTimeout)
	tb.Cleanup(cancel)
	return ctx
}

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func logger() *slog.Logger {
	if os.Getenv("CLUSTER_LOG") == "" {
		return nil
	}
	return slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelDebug}))
}

// open starts a node and waits until it is ready and has a cluster ID.
func open(tb testing.TB, cfg cluster.Setup) *cluster.Node {
	tb.Helper()
	n := start(tb, cfg)
	if err := n.Ready(deadline(tb)); err != nil {
		tb.Fatalf("Ready: %v", err)
	}
	waitCluster(tb, n)
	return n
}

// waitCluster waits until n has a cluster ID.
func waitCluster(tb testing.TB, n *cluster.Node) {
	tb.Helper()
	ctx := deadline(tb)
	for named := false; !named; {
		n.View(func(st *store.State) { named = st.Meta().Cluster != "" })
		if !named && !nextPoll(ctx) {
			tb.Fatal("the cluster has no ID")
		}
	}
}

// reopen opens a node and returns its digest before any new entry, such as one that
// records the downtime.
func reopen(tb testing.TB, cfg cluster.Setup) (n *cluster.Node, sum uint64) {
	tb.Helper()
	var once sync.Once
	fn := func(st *store.State) { once.Do(func() { sum = st.Digest() }) }
	cfg.Prepare = func(_ *store.Batch, st *store.State) { fn(st) }
	n = open(tb, cfg)
	n.View(fn)
	return n, sum
}

const secret = "shared secret of the test cluster"

// withSecret sets the test secret unless c has credentials.
func withSecret(c cluster.Config) *cluster.Config {
	if c.TLS == nil && c.Secret == "" {
		c.Secret = secret
	}
	return &c
}

// start opens a node and shuts it down when the test ends.
func start(tb testing.TB, cfg cluster.Setup) *cluster.Node {
	tb.Helper()
	if cfg.Cluster != nil {
		cfg.Cluster = withSecret(*cfg.Cluster)
	}
	if cfg.ID == "" {
		cfg.ID = "one"
	}
	if cfg.Storage == nil {
		cfg.Storage = storage(tb, cfg.Dir)
	}
	cfg.Logger = logger()
	n, err := cluster.Open(deadline(tb), cfg)
	if err != nil {
		tb.Fatalf("open: %v", err)
	}
	tb.Cleanup(func() { shutdown(tb, n) })
	return n
}

// shutdown may be called more than once.
func shutdown(tb testing.TB, n *cluster.Node) {
	tb.Helper()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(tb.Context()), testTimeout)
	defer cancel()
	if err := n.Shutdown(ctx); err != nil {
		tb.Errorf("shutdown: %v", err)
	}
}

// storage opens a Storage in dir, or in memory if dir is empty.
func storage(tb testing.TB, dir string) cluster.Storage {
	tb.Helper()
	if dir == "" {
		return memstore.New(memstore.Options{})
	}
	s, err := boltstore.Open(dir, boltstore.Options{})
	if err != nil {
		tb.Fatalf("open storage: %v", err)
	}
	return s
}

// openSession opens a session that handles the test task.
func openSession(tb testing.TB, n *cluster.Node) uint64 {
	tb.Helper()
	id, err := n.OpenSession(deadline(tb), store.OpenSession{Node: "worker", Tasks: []string{"test"}})
	if err != nil {
		tb.Fatalf("open session: %v", err)
	}
	return id
}

var spec = (&store.Spec{
	Task: "test", Queue: "default", Priority: store.Normal,
	Retry: store.Retry{Initial: 1e9, Max: 60e9, Factor: 2, Attempts: 5},
}).Encode()

func runID(n int) store.RunID {
	var entropy [10]byte
	binary.BigEndian.PutUint64(entropy[2:], uint64(n))
	return store.NewRunID(time.UnixMilli(1_700_000_000_000+int64(n)), entropy)
}

// enqueue returns a command that enqueues run n.
func enqueue(n, bytes int) store.Command {
	return store.Command{Kind: store.KindEnqueue, Enqueue: &store.Enqueue{
		Specs: [][]byte{spec}, Runs: []store.NewRun{{ID: runID(n), Input: make([]byte, bytes)}},
	}}
}

// enqueueMany returns a command that enqueues consecutive runs starting at n.
func enqueueMany(n, runs, bytes int) store.Command {
	cmd := enqueue(n, bytes)
	for i := 1; i < runs; i++ {
		cmd.Enqueue.Runs = append(cmd.Enqueue.Runs, enqueue(n+i, bytes).Enqueue.Runs...)
	}
	return cmd
}

// propose commits a command and ignores its result.
func propose(tb testing.TB, n *cluster.Node, cmd store.Command) {
	tb.Helper()
	if _, err := n.Propose(tb.Context(), cmd); err != nil {
		tb.Fatalf("propose: %v", err)
	}
}

// proposeRuns enqueues runs 0 to runs-1, each in its own entry.
func proposeRuns(tb testing.TB, n *cluster.Node, runs, bytes int) {
	tb.Helper()
	for i := range runs {
		propose(tb, n, enqueue(i, bytes))
	}
}

func digest(n *cluster.Node) (sum uint64) {
	n.View(func(st *store.State) { sum = st.Digest() })
	return sum
}

func liveRuns(n *cluster.Node) (runs int) {
	n.View(func(st *store.State) { runs = st.Live() })
	return runs
}

// tick paces polling loops.
func tick() <-chan time.Time { return time.After(time.Millisecond) }

// nextPoll waits for a tick. It returns false if ctx is done first.
func nextPoll(ctx context.Context) bool {
	select {
	case <-tick():
		return true
	case <-ctx.Done():
		return false
	}
}
