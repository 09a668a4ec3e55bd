package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"

	"github.com/hashicorp/raft"
)

// snapshotStore implements [raft.SnapshotStore] by treating the node's database
// (Storage) as the only snapshot. Nothing has to be restored at startup, and data
// is copied only when a follower needs it. Taking a snapshot just flushes Storage,
// so a snapshot never claims a log index that its data has not reached.
type snapshotStore struct {
	node *Node

	mu       sync.Mutex
	incoming *raft.SnapshotMeta // received from a leader, not yet installed
	file     string             // path of the incoming data
}

var errStaleSnapshot = errors.New("snapshot is stale")

const (
	storageID  = "storage"
	incomingID = "incoming"
)

func (s *snapshotStore) List() ([]*raft.SnapshotMeta, error) {
	at := s.node.flusher.position()
	if at.index == 0 {
		return nil, nil
	}
	meta, err := snapshotMeta(at.index, at.term, at.config)
	if err != nil {
		return nil, err
	}
	return []*raft.SnapshotMeta{meta}, nil
}

func snapshotMeta(index, term uint64, config []byte) (*raft.SnapshotMeta, error) {
	at, servers, err := decodeConfiguration(config)
	if err != nil {
		return nil, err
	}
	return &raft.SnapshotMeta{
		Version: raft.SnapshotVersionMax, ID: storageID, Index: index, Term: term,
		Configuration: servers, ConfigurationIndex: at,
	}, nil
}

// Open implements [raft.SnapshotStore]. The snapshot may be newer than the one
// listed; the returned metadata is accurate.
func (s *snapshotStore) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	if id == incomingID {
		return s.openIncoming()
	}

	f, err := newTempFile(s.node.cfg.Dir)
	if err != nil {
		return nil, nil, err
	}
	meta, err := s.copyTo(f)
	if err != nil {
		return nil, nil, errors.Join(err, f.Close())
	}
	return meta, f, nil
}

// openIncoming opens the snapshot received from the leader. Each snapshot can be
// opened only once, and closing the reader deletes its file.
func (s *snapshotStore) openIncoming() (*raft.SnapshotMeta, io.ReadCloser, error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.incoming == nil {
		return nil, nil, errors.New("no snapshot was received")
	}
	meta, path := s.incoming, s.file
	s.incoming, s.file = nil, ""
	f, err := os.Open(path)
	if err != nil {
		return nil, nil, fmt.Errorf("open received snapshot: %w", err)
	}
	return meta, tempFile{f}, nil
}

// copyTo writes a snapshot of Storage to f and rewinds it.
func (s *snapshotStore) copyTo(f tempFile) (*raft.SnapshotMeta, error) {
	s.node.flusher.copying.RLock()
	defer s.node.flusher.copying.RUnlock()

	at, config, err := s.node.cfg.Storage.Backup(f)
	if err != nil {
		s.node.Repair(s.node.ctx, err) // Raft retries
		return nil, fmt.Errorf("snapshot storage: %w", err)
	}
	meta, err := snapshotMeta(at.Index, at.Term, config)
	if err != nil {
		return nil, err
	}

	if meta.Size, err = f.Seek(0, io.SeekEnd); err == nil {
		_, err = f.Seek(0, io.SeekStart)
	}
	return meta, err
}

func (s *snapshotStore) Create(version raft.SnapshotVersion, index, term uint64, c raft.Configuration, at uint64, _ raft.Transport) (raft.SnapshotSink, error) {
	return &snapshotSink{to: s, meta: raft.SnapshotMeta{
		Version: version, ID: incomingID, Index: index, Term: term, Configuration: c, ConfigurationIndex: at,
	}}, nil
}

// snapshotSink receives a leader's snapshot. Local snapshots write no data to it.
type snapshotSink struct {
	to   *snapshotStore
	meta raft.SnapshotMeta
	body *tempFile
}

func (k *snapshotSink) ID() string { return k.meta.ID }

func (k *snapshotSink) Write(b []byte) (int, error) {
	if k.body == nil {
		f, err := newTempFile(k.to.node.cfg.Dir)
		if err != nil {
			return 0, err
		}
		k.body = &f
	}

	n, err := k.body.Write(b)
	k.meta.Size += int64(n)
	return n, err
}

// Close implements [raft.SnapshotSink]. It durably records that the received
// snapshot is about to replace the log. It runs on Raft's main goroutine, so the
// log cannot change meanwhile.
func (k *snapshotSink) Close() error {
	if k.body == nil {
		return nil
	}

	if inst := k.to.node.inst.Load(); inst != nil {
		if inst.trans.has(k.meta.Index, k.meta.Term) { // became stale during the transfer
			return errors.Join(errStaleSnapshot, k.Cancel())
		}
		if err := inst.guard.beginInstall(k.meta.Index); err != nil {
			return errors.Join(err, k.Cancel())
		}
	}

	k.to.mu.Lock()
	defer k.to.mu.Unlock()
	k.to.incoming, k.to.file = &k.meta, k.body.Name()
	return k.body.File.Close()
}

func (k *snapshotSink) Cancel() error {
	if k.body == nil {
		return nil
	}
	return k.body.Close()
}

// tempFile is a temporary file that is deleted on Close.
type tempFile struct{ *os.File }

func newTempFile(dir string) (tempFile, error) {
	f, err := os.CreateTemp(dir, tempFilePattern)
	if err != nil {
		return tempFile{}, fmt.Errorf("create temporary file: %w", err)
	}
	return tempFile{f}, nil
}

func (s tempFile) Close() error { return errors.Join(s.File.Close(), os.Remove(s.Name())) }

// storageSnapshot implements [raft.FSMSnapshot] by flushing Storage.
type storageSnapshot struct{ node *Node }

func (r storageSnapshot) Persist(to raft.SnapshotSink) error {
	k, ours := to.(*snapshotSink)
	if !ours {
		return errors.New("unexpected snapshot sink type")
	}
	r.node.replica.advance(k.meta.Index, k.meta.Term)                      // the last entry may be a no-op
	return r.node.flusher.flushThrough(context.Background(), k.meta.Index) //nolint:forbidigo // Raft passes no context
}

func (r storageSnapshot) Release() {}
