package boltstore_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/escapement-go/scheduler/internal/threshold"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/boltstore"
	"github.com/escapement-go/scheduler/store/storetest"
)

// shrinkThresholds sets every threshold to its least value.
func shrinkThresholds(t *testing.T) {
	t.Helper()
	t.Cleanup(threshold.Shrink(func(n int) int {
		if n == 5 { // whether to lower this limit
			return 1
		}
		return 0
	}))
}

// A mirror commits generated flushes to a store, and to a reference that is never maintained.
type mirror struct {
	t         *testing.T
	dir       string
	s, ref    *boltstore.Store
	generator *storetest.Generator
	state     *store.State
	index     uint64
	ids       []store.RunID
}

func newMirror(t *testing.T, dir string, seed uint64) *mirror {
	t.Helper()
	return &mirror{t: t, dir: dir, s: mustOpen(t, dir), ref: mustOpen(t, t.TempDir()), generator: storetest.NewGenerator(seed), state: store.NewState()}
}

// advance applies entries and commits them in one flush.
func (m *mirror) advance(entries int) {
	m.t.Helper()
	flushed := m.index
	for range entries {
		m.index++
		b := m.generator.Next(m.state)
		for _, c := range b.Commands {
			var run *store.RunCommand
			switch {
			case c.Resolve != nil:
				run = &c.Resolve.Run
			case c.ChangeRun != nil && c.ChangeRun.Run.Row != nil:
				run = &c.ChangeRun.Run
			case c.LateResult != nil && c.LateResult.Run.Row != nil && c.LateResult.Run.Row.State.Final():
				run = &c.LateResult.Run // a duplicate command has the row set below, which may be nil
			default:
				continue
			}
			// The generator guesses the segment of a row. A node reads it from storage.
			row, segment, err := m.ref.FinalRun(run.ID)
			noError(m.t, err)
			run.Row, run.Segment, run.AsOf = row, segment, flushed
		}
		_, events := m.state.Apply(m.index, 1, b)
		m.generator.Observe(m.index, events)
		for _, e := range events {
			if e.Kind == store.EventEnqueued {
				m.ids = append(m.ids, e.Run.ID)
			}
		}
	}
	f := m.state.TakeFlush()
	noError(m.t, errors.Join(m.s.Commit(f, []byte{byte(m.index)}), m.ref.Commit(f, []byte{byte(m.index)})))
	m.state.Flushed(f)
}

// read is like readAll, but orders finished runs with the same ID by their log index. The
// generator can reuse the ID of a finished run, and the order of the two in a listing depends on
// which is sealed.
func (m *mirror) read(s *boltstore.Store) content {
	m.t.Helper()
	var runs []*store.Run
	for r, err := range s.Runs(m.t.Context(), &store.Query{States: store.Final}) {
		noError(m.t, err)
		runs = append(runs, r)
		for i := len(runs) - 1; i > 0 && runs[i-1].ID == r.ID && runs[i-1].Index > r.Index; i-- {
			runs[i-1], runs[i] = runs[i], runs[i-1]
		}
	}

	c := readAll(m.t, s, m.ids)
	c.part(m.t, "final", func(add func(string)) error {
		for _, r := range runs {
			add(encoded(m.t, r))
		}
		return nil
	})
	return c
}

// check fails the test unless s is intact and equals the reference.
func (m *mirror) check(s *boltstore.Store) {
	m.t.Helper()
	if diff := cmp.Diff(m.read(m.ref), m.read(s)); diff != "" {
		m.t.Fatalf("at index %d (-want +got):\n%s", m.index, diff)
	}
	if got, want := s.Stats().FinalRuns, m.ref.Stats().FinalRuns; got != want {
		m.t.Fatalf("at index %d: %d finished runs, want %d", m.index, got, want)
	}
	for _, by := range []store.Field{store.ByState | store.ByTask, store.ByMinute} {
		q := &store.Query{States: store.Final}
		want, refErr := m.ref.Count(m.t.Context(), q, by, nil)
		got, err := s.Count(m.t.Context(), q, by, nil)
		noError(m.t, errors.Join(refErr, err))
		if diff := cmp.Diff(want, got, cmpopts.EquateEmpty()); diff != "" {
			m.t.Fatalf("counts at index %d (-want +got):\n%s", m.index, diff)
		}
	}
	noError(m.t, s.Verify(m.t.Context()))
}

// checkKilled checks the files that killing the process now would leave.
func (m *mirror) checkKilled() {
	m.t.Helper()
	dir := m.t.TempDir()
	noError(m.t, os.CopyFS(dir, os.DirFS(m.dir)))
	s := mustOpen(m.t, dir)
	m.check(s)
	noError(m.t, errors.Join(s.Close(), os.RemoveAll(dir)))
}

// filesWith returns the files under dir that contain text.
func filesWith(t *testing.T, dir, text string) (names []string) {
	t.Helper()
	noError(t, filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() && bytes.Contains(mustRead(t, path), []byte(text)) {
			names = append(names, d.Name())
		}
		return err
	}))
	return names
}

func mustBackup(t *testing.T, s *boltstore.Store) []byte {
	t.Helper()
	var b bytes.Buffer
	_, _, err := s.Backup(&b)
	noError(t, err)
	return b.Bytes()
}

const secret = "account 4711 "

// drainedStore returns a store whose backlog of 6 MB is gone, except for one other run.
func drainedStore(t *testing.T, dir string) *boltstore.Store {
	t.Helper()
	s := mustOpen(t, dir)
	backlog, drained := flushOf(1, 0, 1, 10), emptyFlush(2)
	for n := range uint64(500) {
		addLive(backlog, benchRun(1+n, benchSpec, bytes.Repeat([]byte(secret), 1000), false))
		drained.Runs = append(drained.Runs, store.ChangedRun{ID: benchID(1 + n), Gone: true})
	}
	mustCommit(t, s, backlog)
	mustCommit(t, s, drained)
	if len(filesWith(t, dir, secret)) == 0 {
		t.Fatal("the free pages do not hold the deleted inputs")
	}
	return s
}

func TestBackup_OmitsFreePages(t *testing.T) {
	b := mustBackup(t, drainedStore(t, t.TempDir()))
	if leaked := bytes.Contains(b, []byte(secret)); leaked || len(b) > 64<<10 {
		t.Errorf("backup of one run has %d bytes; contains deleted inputs: %v", len(b), leaked)
	}
}

func TestPurge_RemovesDeletedBytes(t *testing.T) {
	for _, name := range []string{"renaming open files", "like Windows"} {
		t.Run(name, func(t *testing.T) {
			if name == "like Windows" {
				boltstore.RenameLikeWindows(t)
			}
			dir := t.TempDir()
			s := drainedStore(t, dir)
			noError(t, s.Purge(t.Context()))
			if found := filesWith(t, dir, secret); found != nil {
				t.Errorf("deleted inputs remain in %v", found)
			}
			if _, err := boltstore.Open(dir, boltstore.Options{}); !errors.Is(err, boltstore.ErrInUse) {
				t.Errorf("second Open: %v, want ErrInUse", err)
			}
			mustCommit(t, s, flushOf(3, 1000, 1, 10))
			noError(t, s.Close())
			if got := mustOpen(t, dir).Stats(); got.LiveRuns != 2 || got.Bytes > 2<<20 {
				t.Errorf("Stats() = %+v, want 2 runs in at most 2 MiB", got)
			}
		})
	}
}

func TestPurge_WaitsForRunningBackup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := drainedStore(t, t.TempDir())
		r, w := io.Pipe()
		go func() {
			_, _, err := s.Backup(w)
			w.CloseWithError(err)
		}()
		synctest.Wait()

		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if err := s.Purge(ctx); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("Purge during a stalled backup: %v, want it to wait", err)
		}
		noError(t, mustOpen(t, t.TempDir()).Restore(r))
		noError(t, s.Purge(t.Context()))
	})
}

func TestMaintain_CompactsMostlyFreeDatabase(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := drainedStore(t, t.TempDir())
		peak := s.Stats().Bytes
		go s.Maintain(t.Context(), func(err error) { t.Error(err) })

		time.Sleep(10 * time.Second)
		if got := s.Stats().Bytes; got != peak {
			t.Errorf("%d bytes after 10 s, want %d while the space may be needed again", got, peak)
		}
		time.Sleep(time.Minute)
		if got := s.Stats(); got.Bytes > peak/4 || got.LiveRuns != 1 {
			t.Errorf("Stats() = %+v, want one run in a quarter of %d bytes", got, peak)
		}
	})
}

func TestLongPurge_KeepsConcurrentCommitsAndSurvivesKill(t *testing.T) {
	shrinkThresholds(t)
	m := newMirror(t, t.TempDir(), 3)
	m.advance(200)
	steps := 0
	m.s.OnStep(func(canCommit bool) {
		if steps++; canCommit {
			m.advance(9)
		}
		m.checkKilled()
	})
	noError(t, m.s.Purge(t.Context()))
	if steps < 10 && boltstore.MapsAhead() { // otherwise there are fewer commits to catch up with
		t.Errorf("only %d steps", steps)
	}
	m.advance(10)
	m.check(m.s)
	m.checkKilled()
}

// fillDisk leaves no space in dir until the returned function is called.
func fillDisk(t *testing.T, dir string) (release func()) {
	t.Helper()
	path := filepath.Join(dir, "ballast")
	if err := os.WriteFile(path, make([]byte, 4<<20), 0o600); !errors.Is(err, errNoSpace) {
		t.Fatalf("filling the disk: %v", err)
	}
	return func() { noError(t, os.Remove(path)) }
}

// withFullDiskAtEachStep repeats work, filling the disk one step later each time, until it
// no longer has that many steps.
func (m *mirror) withFullDiskAtEachStep(work func(context.Context) error, between func()) {
	m.t.Helper()
	failures := 0
	for fullAt := 0; ; fullAt++ {
		var release func()
		steps := 0
		m.s.OnStep(func(bool) {
			if steps++; steps == fullAt+1 {
				release = fillDisk(m.t, m.dir)
			}
		})
		err := work(m.t.Context())
		if release == nil {
			noError(m.t, err)
			break
		}
		if errors.Is(err, errNoSpace) {
			failures++
		} else {
			noError(m.t, err)
		}
		m.check(m.s)
		release()
		wantNoTempFiles(m.t, m.dir)
		between()
		m.checkKilled()
	}
	if failures == 0 {
		m.t.Error("the full disk never caused an error")
	}
}

func TestLongPurge_SurvivesFullDisk(t *testing.T) {
	shrinkThresholds(t)
	m := newMirror(t, smallDisk(t), 4)
	m.advance(100)
	m.withFullDiskAtEachStep(m.s.Purge, func() { m.advance(1) })
}

func TestPurge_StartsOverAfterRestore(t *testing.T) {
	m := newMirror(t, t.TempDir(), 5)
	m.advance(50)
	m.s = drainedStore(t, t.TempDir())
	var restore sync.WaitGroup
	var once sync.Once
	backup := mustBackup(t, m.ref)
	m.s.OnStep(func(bool) {
		once.Do(func() {
			r, w := io.Pipe()
			restore.Go(func() {
				if err := m.s.Restore(r); err != nil {
					t.Error(err)
				}
			})
			_, err := w.Write(backup) // returns once Restore blocks commits
			noError(t, errors.Join(err, w.Close()))
		})
	})
	noError(t, m.s.Purge(t.Context()))
	restore.Wait()
	m.check(m.s)
}

func TestPurge_StopsWhenCanceledOrClosed(t *testing.T) {
	dir := t.TempDir()
	s := drainedStore(t, dir)
	ctx, cancel := context.WithCancel(t.Context())
	s.OnStep(func(bool) { cancel() })
	if err := s.Purge(ctx); !errors.Is(err, context.Canceled) {
		t.Errorf("Purge: %v, want context.Canceled", err)
	}
	wantNoTempFiles(t, dir)
	noError(t, s.Close())
	if err := s.Purge(t.Context()); !errors.Is(err, boltstore.ErrClosed) {
		t.Errorf("Purge after Close: %v, want ErrClosed", err)
	}
}

func TestPurge_LeavesTwoCompleteMetaPages(t *testing.T) {
	m := newMirror(t, t.TempDir(), 6)
	m.advance(100)
	noError(t, errors.Join(m.s.Purge(t.Context()), m.s.Close()))
	whole := mustRead(t, stateFile(m.dir))
	for n := range 2 {
		dir := t.TempDir()
		writeFile(t, stateFile(dir), put(bytes.Clone(whole), n, make([]byte, pageSize)), int64(len(whole)))
		m.check(mustOpen(t, dir))
	}
}

func TestPurge_CopiesCorruptHistoryUnchanged(t *testing.T) {
	s := mustOpen(t, t.TempDir())
	populate(t, s, 7, 100, func(uint64) {})
	noError(t, s.BreakHistory())
	want := readAll(t, s, nil)
	noError(t, s.Purge(t.Context()))
	if got := readAll(t, s, nil); !cmp.Equal(got, want) || got["final"] != "corrupt" {
		t.Errorf("read %v, want %v", got, want)
	}
}
