package cluster_test

import (
	"errors"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/memstore"
)

// This follows Raft's path: snapshot store, sink, FSM.
func TestSnapshot_InstallsOnAnotherNode(t *testing.T) {
	from := open(t, cluster.Setup{})
	openSession(t, from)
	proposeRuns(t, from, 50, 10)
	noError(t, from.Flush(t.Context()))
	list, err := from.Snapshots().List()
	if err != nil {
		t.Fatal(err)
	}
	meta, body, err := from.Snapshots().Open(list[0].ID)
	if err != nil {
		t.Fatal(err)
	}

	log := cluster.NewMemLog()
	cfg := cluster.Setup{Storage: reusableStorage{memstore.New(memstore.Options{})}}
	cluster.WrapLog(&cfg, func(cluster.LogStore) cluster.LogStore { return log })
	to := open(t, cfg)
	install(t, to, meta, body)
	if got, want := digest(to), digest(from); got != want {
		t.Errorf("digest: got %x, want %x", got, want)
	}
	if s := to.Status(); s.Applied != meta.Index || s.Flushed != meta.Index {
		t.Errorf("after the installation: applied %d, flushed %d, want %d", s.Applied, s.Flushed, meta.Index)
	}
	shutdown(t, to)

	// Storage is now legitimately ahead of the log.
	to = open(t, cfg)
	to.View(func(st *store.State) {
		if st.Live() != 50 {
			t.Errorf("live runs after a restart: got %d, want 50", st.Live())
		}
	})
}

// The installation discards the flush that was failing. On an idle cluster, no later
// commit would show that Storage works again.
func TestSnapshot_InstallationClearsStorageFault(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		from := open(t, cluster.Setup{})
		openSession(t, from)
		proposeRuns(t, from, 50, 10)
		noError(t, from.Flush(t.Context()))
		meta, body, err := from.Snapshots().Open("")
		if err != nil {
			t.Fatal(err)
		}

		storage := newFaultyStorage()
		to := open(t, cluster.Setup{Storage: storage})
		openSession(t, to)
		storage.onCommit(func(*store.Flush, func() error) error { return errFull })
		if err := to.Flush(t.Context()); !errors.Is(err, errFull) {
			t.Fatalf("flush: got %v, want %v", err, errFull)
		}

		storage.commit.Store(nil)
		install(t, to, meta, body)
		time.Sleep(time.Minute)
		if fault := to.Status().Fault; fault != nil {
			t.Errorf("got fault %v after the installation, want none", fault)
		}
	})
}

func install(t *testing.T, n *cluster.Node, meta *raft.SnapshotMeta, body io.ReadCloser) {
	t.Helper()
	sink, err := n.Snapshots().Create(meta.Version, meta.Index, meta.Term, meta.Configuration, meta.ConfigurationIndex, nil)
	if err != nil {
		t.Fatal(err)
	}
	_, err = io.Copy(sink, body)
	if err = errors.Join(err, body.Close(), sink.Close()); err != nil {
		t.Fatal(err)
	}
	got, received, err := n.Snapshots().Open(sink.ID())
	if err != nil {
		t.Fatal(err)
	}
	if got.Index != meta.Index || got.Term != meta.Term || got.Size != meta.Size {
		t.Errorf("received: got %+v, want %+v", got, meta)
	}
	noError(t, n.Install(received))
}
