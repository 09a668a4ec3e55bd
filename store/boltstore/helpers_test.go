package boltstore_test

import (
	"errors"
	"fmt"
	"hash/fnv"
	"math"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"go.etcd.io/bbolt"

	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/boltstore"
	"github.com/escapement-go/scheduler/store/storetest"
)

func stateFile(dir string) string { return filepath.Join(dir, "state.db") }

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func mustOpen(tb testing.TB, dir string) *boltstore.Store {
	tb.Helper()
	s, err := boltstore.Open(dir, boltstore.Options{JournalBytes: 20_000})
	if err != nil {
		tb.Fatalf("Open: %v", err)
	}
	tb.Cleanup(func() { _ = s.Close() })
	return s
}

func mustCommit(tb testing.TB, s *boltstore.Store, f *store.Flush) {
	tb.Helper()
	if err := s.Commit(f, nil); err != nil {
		tb.Fatal(err)
	}
}

// populate applies generated entries, committing every few and then calling after.
// It returns the IDs of all enqueued runs.
func populate(tb testing.TB, s *boltstore.Store, seed, entries uint64, after func(index uint64)) []store.RunID {
	tb.Helper()
	g := storetest.NewGenerator(seed)
	g.Prune = false
	state := store.NewState()
	var ids []store.RunID
	for index := uint64(1); index <= entries; index++ {
		_, events := state.Apply(index, 1, g.Next(state))
		g.Observe(index, events)
		for _, e := range events {
			if e.Kind == store.EventEnqueued {
				ids = append(ids, e.Run.ID)
			}
		}
		if index%7 != 0 && index != entries {
			continue
		}
		f := state.TakeFlush()
		if err := s.Commit(f, []byte{byte(index)}); err != nil {
			tb.Fatalf("Commit: %v", err)
		}
		state.Flushed(f)
		after(index)
	}
	slices.SortFunc(ids, store.RunID.Compare)
	return slices.Compact(ids)
}

// content maps each section of a store to its hash, or to "corrupt".
type content map[string]string

// partial lists the sections that are verified on read.
var partial = []string{"final", "ticks", "journal", "lookups"}

// readAll hashes the whole store. Errors other than ErrCorrupt fail the test.
func readAll(tb testing.TB, s *boltstore.Store, ids []store.RunID) content {
	tb.Helper()
	c := content{"configuration": fmt.Sprintf("%x", s.Configuration())}
	c.part(tb, "live", func(add func(string)) error {
		img, err := s.Image()
		if err != nil {
			return err
		}
		state := store.NewState()
		if err := state.Load(img); err != nil {
			return err
		}
		add(fmt.Sprintf("%d %x", img.Meta.Index, state.Digest()))
		return nil
	})
	c.part(tb, "final", func(add func(string)) (corruption error) {
		for r, err := range s.Runs(tb.Context(), &store.Query{States: store.Final}) {
			if err != nil {
				corruption = err
				continue
			}
			add(encoded(tb, r))
		}
		return corruption
	})
	c.part(tb, "ticks", func(add func(string)) (corruption error) {
		for n := range uint64(10) {
			for tick, err := range s.Ticks(n, math.MinInt64, math.MaxInt64, false) {
				if err != nil {
					corruption = err
					continue
				}
				b, _ := tick.MarshalMsg(nil)
				add(string(b))
			}
		}
		return corruption
	})
	c.part(tb, "journal", func(add func(string)) (corruption error) {
		for e, err := range s.Events(0) {
			if err != nil {
				corruption = err
				continue
			}
			add(fmt.Sprintf("%d %x", e.Index, e.Data))
		}
		return corruption
	})
	c.part(tb, "lookups", func(add func(string)) error {
		for _, id := range ids {
			r, at, err := s.FinalRun(id)
			if err != nil {
				return err
			}
			if r != nil {
				add(fmt.Sprint(at) + encoded(tb, r))
			} else {
				add("none")
			}
		}
		return nil
	})
	return c
}

func (c content) part(tb testing.TB, name string, read func(add func(string)) error) {
	tb.Helper()
	h := fnv.New64a()
	n := 0
	err := read(func(row string) {
		n++
		fmt.Fprintf(h, "%d %s", len(row), row)
	})
	if err == nil {
		c[name] = fmt.Sprintf("%d rows %x", n, h.Sum64())
		return
	}
	if !errors.Is(err, store.ErrCorrupt) {
		tb.Errorf("%s: %v, want ErrCorrupt", name, err)
	}
	c[name] = "corrupt"
}

// within reports whether each section equals want or is reported as corrupt.
func (c content) within(want content) bool {
	for part, got := range c {
		if got != want[part] && (got != "corrupt" || !slices.Contains(append(partial, "live"), part)) {
			return false
		}
	}
	return true
}

func encoded(tb testing.TB, r *store.Run) string {
	tb.Helper()
	b, err := r.MarshalMsg(nil)
	if err != nil {
		tb.Fatal(err)
	}
	return string(b)
}

func mustRead(tb testing.TB, path string) []byte {
	tb.Helper()
	b, err := os.ReadFile(path)
	if err != nil {
		tb.Fatal(err)
	}
	return b
}

// trimZeroPages removes trailing pages of zeros.
func trimZeroPages(b []byte) []byte {
	n := len(b)
	for n > 0 && b[n-1] == 0 {
		n--
	}
	return b[:min((n+pageSize-1)/pageSize*pageSize, len(b))]
}

const pageSize = 4096

// writeFile writes b and resizes the file to size.
func writeFile(tb testing.TB, path string, b []byte, size int64) {
	tb.Helper()
	if err := os.WriteFile(path, b, 0o600); err != nil {
		tb.Fatal(err)
	}
	if err := os.Truncate(path, size); err != nil {
		tb.Fatal(err)
	}
}

// editDatabase changes the database of a closed store in one transaction.
func editDatabase(t *testing.T, dir string, edit func(*bbolt.Tx) error) {
	t.Helper()
	db, err := bbolt.Open(stateFile(dir), 0o600, &bbolt.Options{Timeout: time.Second, NoFreelistSync: true})
	noError(t, err)
	noError(t, errors.Join(db.Update(edit), db.Close()))
}

func wantNoTempFiles(t *testing.T, dir string) {
	t.Helper()
	if left, _ := filepath.Glob(filepath.Join(dir, "state.new-*")); len(left) > 0 {
		t.Errorf("temporary files remain: %v", left)
	}
}
