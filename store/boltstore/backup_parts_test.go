package boltstore_test

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"testing"
	"testing/synctest"

	"github.com/escapement-go/scheduler/internal/backup/parts"
	"github.com/escapement-go/scheduler/internal/test/thorough"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/boltstore"
)

// A partPool is an in-memory [parts.Writer] for consecutive backups.
type partPool struct {
	bytes.Buffer // a self-contained backup
	stored       map[parts.Digest][]byte
	index        []parts.Digest
	written      int
}

func newPartPool() *partPool { return &partPool{stored: make(map[parts.Digest][]byte)} }

func (p *partPool) Has(d parts.Digest) bool { return p.stored[d] != nil }

func (p *partPool) Add(d parts.Digest, _ string, data []byte) error {
	if p.index = append(p.index, d); !p.Has(d) {
		p.stored[d], p.written = data, p.written+len(data)
	}
	return nil
}

// backUp writes a backup of s and returns it as a stream.
func (p *partPool) backUp(t *testing.T, s *boltstore.Store) io.Reader {
	t.Helper()
	p.index, p.written = nil, 0
	_, _, err := s.Backup(p)
	if noError(t, err); p.index == nil {
		return &p.Buffer
	}
	rest := p.index
	return parts.Join(func() (data []byte, _ error) {
		if len(rest) == 0 {
			return nil, io.EOF
		}
		data, rest = p.stored[rest[0]], rest[1:]
		return data, nil
	})
}

func (m *mirror) checkRestored(backup io.Reader) {
	m.t.Helper()
	s := mustOpen(m.t, m.t.TempDir())
	noError(m.t, s.Restore(backup))
	m.check(s)
	noError(m.t, s.Close())
}

func TestLongBackup_InPartsRestoresEveryState(t *testing.T) {
	shrinkThresholds(t)
	for seed := range uint64(thorough.Rounds(t, 1, 10)) {
		m, pool := newMirror(t, t.TempDir(), 20+seed), newPartPool()
		for round := range 10 {
			m.advance(30)
			noError(t, m.s.MaintainNow(t.Context()))
			if round%4 == 3 {
				noError(t, m.s.Purge(t.Context()))
			}
			m.checkRestored(pool.backUp(t, m.s))
		}
		if len(pool.index) < 3 {
			t.Errorf("seed %d: the last backup has %d parts", seed, len(pool.index))
		}
	}
}

func TestLongBackup_InPartsWritesOnlyNearChanges(t *testing.T) {
	s, pool := mustOpen(t, t.TempDir()), newPartPool()
	mustCommit(t, s, withLevel3(flushOf(1, 0, 20_000, 200)))
	pool.backUp(t, s)
	first := pool.written

	// The backlog loses its head and grows, and compaction moves every page.
	f := withLevel3(flushOf(2, 20_000, 100, 200))
	for n := range uint64(100) {
		f.Runs = append(f.Runs, store.ChangedRun{ID: benchID(n), Gone: true})
	}
	mustCommit(t, s, f)
	noError(t, s.Purge(t.Context()))
	if pool.backUp(t, s); pool.written == 0 || pool.written > first/5 {
		t.Errorf("wrote %d bytes, and %d the first time", pool.written, first)
	}
	if pool.backUp(t, s); pool.written > 0 {
		t.Errorf("wrote %d bytes without a change", pool.written)
	}
}

// The queues precede the backlog, and the header follows it.
func TestBackup_InPartsKeepsBacklogApartFromSmallBuckets(t *testing.T) {
	s, pool := mustOpen(t, t.TempDir()), newPartPool()
	backlog, random := withLevel3(emptyFlush(1)), rand.NewChaCha8([32]byte{})
	const inputBytes = 8 << 10
	for n := range uint64(200) {
		input := make([]byte, inputBytes)
		_, _ = random.Read(input)
		addLive(backlog, benchRun(n, benchSpec, input, false))
	}
	mustCommit(t, s, backlog)
	pool.backUp(t, s)

	f := withLevel3(emptyFlush(2))
	f.Queues = map[string]*store.Queue{"mail": {Limit: 1}}
	mustCommit(t, s, f)
	if pool.backUp(t, s); pool.written == 0 || pool.written >= inputBytes {
		t.Errorf("wrote %d bytes for a changed queue, want less than one run's %d", pool.written, inputBytes)
	}
}

func TestBackup_InPartsWritesFinishedRunsOnce(t *testing.T) {
	b, pool := newOrderBook(t, t.TempDir()), newPartPool()
	b.sealFile(1, 10, 1)
	b.finish(10, 1000, 1)
	pool.backUp(t, b.s)
	first := pool.written

	b.seal()
	if b.checkRestored(pool.backUp(t, b.s)); pool.written > 0 {
		t.Errorf("wrote %d bytes after sealing, and %d before", pool.written, first)
	}
}

func TestBackup_InPartsAddsFewSmallFiles(t *testing.T) {
	b, pool := newOrderBook(t, t.TempDir()), newPartPool()
	b.sealFile(1, 10, 1)
	for round := range uint64(18) {
		b.commit(func(f *store.Flush) { addFinal(f, benchRun(10+round, benchSpec, make([]byte, 40<<10), true), false) })
		pool.backUp(t, b.s)
	}
	if files := sealedPaths(b.dir); len(files) != 16 {
		t.Errorf("%d files, want 16", len(files))
	}
	b.checkRestored(pool.backUp(t, b.s))
}

// A repair may wait for a snapshot, whose installation waits for the backup.
func TestBackup_InPartsDoesNotWaitForRepair(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newOrderBook(t, t.TempDir())
		noError(t, os.Remove(b.sealFile(1, 10, 1)))
		b.restart()
		noError(t, b.s.MaintainNow(t.Context()))
		fetch := b.fetchFromReference(func() { newPartPool().backUp(t, b.s) })
		noError(t, b.s.RepairFile(t.Context(), b.s.CorruptFiles()[0].Name, fetch))
		b.check(b.s)
	})
}

func withLevel3(f *store.Flush) *store.Flush {
	f.Meta.Format, f.Meta.Level = store.FormatLevel, store.Level3
	return f
}

func TestBackup_InPartsKeepsIntactCopyOfCorruptFile(t *testing.T) {
	b, pool := newOrderBook(t, t.TempDir()), newPartPool()
	path := b.sealFile(1, 100, 1)
	flipBit(t, path, 30)
	restored := mustOpen(t, t.TempDir())
	noError(t, restored.Restore(pool.backUp(t, b.s)))
	if err := restored.Verify(t.Context()); !errors.Is(err, boltstore.ErrCorrupt) {
		t.Errorf("Verify: %v, want ErrCorrupt", err)
	}

	flipBit(t, path, 30)
	b.checkRestored(pool.backUp(t, b.s))
	noError(t, os.Remove(path))
	b.checkRestored(pool.backUp(t, b.s))
}

func TestRestore_RejectsTruncatedParts(t *testing.T) {
	b := newOrderBook(t, t.TempDir())
	b.sealFile(1, 20, 1)
	whole, err := io.ReadAll(newPartPool().backUp(t, b.s))
	noError(t, err)
	for size := len(whole) - 1; size > 0; size -= 97 {
		if err := b.s.Restore(bytes.NewReader(whole[:size])); !errors.Is(err, boltstore.ErrCorrupt) {
			t.Fatalf("%d of %d bytes: got %v, want ErrCorrupt", size, len(whole), err)
		}
	}
	b.check(b.s)
}
