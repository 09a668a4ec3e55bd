// Handshakes take a fifth of these tests' time, and a third of that is a part of them that no test here is about.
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

// hang is how long a test waits for what must happen before it calls it a hang.
const hang = 5 * time.Minute

func deadline(tb testing.TB) context.Context {
	tb.Helper()
	ctx, cancel := context.WithTimeout(tb.Context(), hang)
	tb.Cleanup(cancel)
	return ctx
}

func logger() *slog.Logger {
	if os.Getenv("CLUSTER_LOG") == "" {
		return nil
	}
	return slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelDebug}))
}

// open starts a node and waits until it leads and its cluster has a name; it is shut down
// with the test.
func open(tb testing.TB, cfg cluster.Setup) *cluster.Node {
	tb.Helper()
	n := start(tb, cfg)
	if err := n.Ready(deadline(tb)); err != nil {
		tb.Fatalf("node does not get ready: %v", err)
	}
	for named := false; !named; {
		n.View(func(st *store.State) { named = st.Meta().Cluster != "" })
		if !named {
			<-tick()
		}
	}
	return n
}

// reopen opens a node again, and returns the digest of what it had before it added anything: one that was down for more
// than a second notes that its clock has leapt.
func reopen(tb testing.TB, cfg cluster.Setup) (n *cluster.Node, sum uint64) {
	tb.Helper()
	var once sync.Once
	look := func(st *store.State) { once.Do(func() { sum = st.Digest() }) }
	cfg.Prepare = func(_ *store.Batch, st *store.State) { look(st) }
	n = open(tb, cfg)
	n.View(look)
	return n, sum
}

// secret is what the nodes of the tests have in common.
const secret = "known to the nodes of the tests"

// trusting returns c with the secret, unless it has another or certificates.
func trusting(c cluster.Config) *cluster.Config {
	if c.TLS == nil && c.Secret == "" {
		c.Secret = secret
	}
	return &c
}

// start starts a node; it is shut down with the test.
func start(tb testing.TB, cfg cluster.Setup) *cluster.Node {
	tb.Helper()
	if cfg.Cluster != nil {
		cfg.Cluster = trusting(*cfg.Cluster)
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
	ctx, cancel := context.WithTimeout(context.WithoutCancel(tb.Context()), hang)
	defer cancel()
	if err := n.Shutdown(ctx); err != nil {
		tb.Errorf("shutdown: %v", err)
	}
}

// storage opens the storage of a folder, or one in memory.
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

// session opens a session that knows the task of enqueue.
func session(tb testing.TB, n *cluster.Node) uint64 {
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

// runID is the n-th run ID.
func runID(n int) store.RunID {
	var entropy [10]byte
	binary.BigEndian.PutUint64(entropy[2:], uint64(n))
	return store.NewRunID(time.UnixMilli(1_700_000_000_000+int64(n)), entropy)
}

// enqueue is the command that adds the n-th run.
func enqueue(n, bytes int) store.Command {
	return store.Command{Kind: store.KindEnqueue, Enqueue: &store.Enqueue{
		Specs: [][]byte{spec}, Runs: []store.NewRun{{ID: runID(n), Input: make([]byte, bytes)}},
	}}
}

// enqueueMany is one command that adds runs, the first of them the n-th.
func enqueueMany(n, runs, bytes int) store.Command {
	cmd := enqueue(n, bytes)
	for i := 1; i < runs; i++ {
		cmd.Enqueue.Runs = append(cmd.Enqueue.Runs, enqueue(n+i, bytes).Enqueue.Runs...)
	}
	return cmd
}

func digest(n *cluster.Node) (sum uint64) {
	n.View(func(st *store.State) { sum = st.Digest() })
	return sum
}

func live(n *cluster.Node) (runs int) {
	n.View(func(st *store.State) { runs = st.Live() })
	return runs
}

// tick returns a channel that delivers soon: for waiting until another goroutine
// got where it is going.
func tick() <-chan time.Time { return time.After(time.Millisecond) }
