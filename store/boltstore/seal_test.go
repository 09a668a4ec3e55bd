package boltstore_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler/internal/disk"
	"github.com/escapement-go/scheduler/internal/test/thorough"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/boltstore"
)

func sealedPaths(dir string) []string { return disk.Glob(filepath.Join(dir, "history"), "*.seg") }

func flipBit(t *testing.T, path string, at int) {
	t.Helper()
	b := mustRead(t, path)
	b[at] ^= 1
	writeFile(t, path, b, int64(len(b)))
}

// An orderBook commits finished runs, numbered from 1, to a store and to an unsealed reference.
type orderBook struct {
	*mirror
	runs map[uint64]*store.Run
}

var orderSegment = store.SegmentKey{Time: uint32(benchID(0).Time().UnixMilli() / 3_600_000)}

func newOrderBook(t *testing.T, dir string) *orderBook {
	t.Helper()
	return &orderBook{newMirror(t, dir, 0), make(map[uint64]*store.Run)}
}

func (b *orderBook) commit(fill func(f *store.Flush)) {
	b.t.Helper()
	b.index++
	f := &store.Flush{Meta: store.Meta{Format: store.Level3, Level: store.Level3, Index: b.index}} // as in the frozen backup
	fill(f)
	noError(b.t, errors.Join(b.s.Commit(f, nil), b.ref.Commit(f, nil)))
}

// finish adds every step-th run of [from, to).
func (b *orderBook) finish(from, to, step uint64) {
	b.t.Helper()
	b.commit(func(f *store.Flush) {
		for n := from; n < to; n += step {
			r, order := benchRun(n, benchSpec, fmt.Appendf(nil, "order %d;", n), true), strconv.FormatUint(n, 10)
			r.Key, r.More.Unique, r.More.Meta = "customer-"+order, "invoice-"+order, []store.Pair{{Key: "order", Value: order}}
			b.runs[n], b.ids = r, append(b.ids, r.ID)
			addFinal(f, r, false)
		}
	})
}

// retry makes finished runs live again.
func (b *orderBook) retry(numbers ...uint64) {
	b.t.Helper()
	b.commit(func(f *store.Flush) {
		for _, n := range numbers {
			r := benchRun(n, benchSpec, nil, false)
			r.More = &store.RunMore{Home: 1, Revived: 1}
			addLive(f, r)
		}
	})
}

func (b *orderBook) seal() {
	b.t.Helper()
	noError(b.t, b.s.SealAll(b.t.Context()))
}

// sealFile seals runs into one new file, and returns its path.
func (b *orderBook) sealFile(from, to, step uint64) string {
	b.t.Helper()
	before := sealedPaths(b.dir)
	b.finish(from, to, step)
	b.seal()
	added := slices.DeleteFunc(sealedPaths(b.dir), func(path string) bool { return slices.Contains(before, path) })
	if len(added) != 1 {
		b.t.Fatalf("sealed %v, want one file", added)
	}
	return added[0]
}

func (b *orderBook) wantCorrupt(paths ...string) {
	b.t.Helper()
	var got []string
	for _, f := range b.s.CorruptFiles() {
		got = append(got, filepath.Join(b.dir, f.Name))
	}
	if slices.Sort(paths); !slices.Equal(got, paths) {
		b.t.Fatalf("corrupt files: %v, want %v", got, paths)
	}
}

// sealedText returns the inputs of all runs that the files in dir hold, tombstones or not.
func sealedText(t *testing.T, dir string) string {
	t.Helper()
	var text []byte
	for _, path := range sealedPaths(dir) {
		text = append(text, boltstore.Decompress(mustRead(t, path))...)
	}
	return string(text)
}

func TestLongSeal_KeepsConcurrentCommitsAndSurvivesKill(t *testing.T) {
	shrinkThresholds(t)
	for seed := range uint64(thorough.Rounds(t, 1, 5)) {
		m := newMirror(t, t.TempDir(), 10+seed)
		steps, files := 0, make(map[string]bool)
		m.s.OnStep(func(canCommit bool) {
			if steps++; canCommit && steps%2 == 0 && steps < 200 {
				m.advance(2)
			}
			if steps%5 == int(seed%5) || !canCommit {
				m.checkKilled()
			}
			for _, path := range sealedPaths(m.dir) {
				files[path] = true
			}
		})
		for range 12 {
			m.advance(25)
			noError(t, m.s.MaintainNow(t.Context()))
		}
		noError(t, m.s.Purge(t.Context()))
		m.check(m.s)
		if len(files) < 3 {
			t.Errorf("seed %d: only %d files were sealed", seed, len(files))
		}
	}
}

// Each step of sealing, rewriting and deleting a file meets each kind of commit.
func TestLongSeal_ReconcilesCommitAtEveryStep(t *testing.T) {
	drop := func(b *orderBook) { b.commit(func(f *store.Flush) { f.Dropped = []store.SegmentKey{orderSegment} }) }
	for name, change := range map[string]func(*orderBook){
		"retry":           func(b *orderBook) { b.retry(2, 100, 198) },
		"late runs":       func(b *orderBook) { b.finish(1, 200, 40) },
		"drop":            drop,
		"drop and refill": func(b *orderBook) { drop(b); b.finish(2, 20, 2) },
	} {
		t.Run(name, func(t *testing.T) {
			for at, steps := 1, 1; at <= steps; at++ {
				b := newOrderBook(t, t.TempDir())
				b.finish(2, 200, 2)
				steps = 0
				b.s.OnStep(func(canCommit bool) {
					if steps++; steps == at && canCommit {
						change(b)
					}
					if steps == at || steps == at+1 {
						b.checkKilled()
					}
				})
				b.seal()
				b.retry(50)
				noError(t, b.s.Purge(t.Context()))
				b.check(b.s)
			}
		})
	}
}

func TestLongSeal_SurvivesFullDisk(t *testing.T) {
	b := newOrderBook(t, smallDisk(t))
	next := uint64(1)
	prepare := func() {
		b.finish(next, next+100, 1)
		b.retry(next)
		next += 100
	}
	prepare()
	b.withFullDiskAtEachStep(b.s.SealAll, prepare)
	b.withFullDiskAtEachStep(b.s.Purge, func() { next--; b.retry(next) })
}

func TestBackup_ReservesDiskSpaceForSealedFiles(t *testing.T) {
	b := newOrderBook(t, smallDisk(t))
	random := rand.NewChaCha8([32]byte{})
	for n := range uint64(10) {
		r := benchRun(n, benchSpec, make([]byte, 200<<10), true)
		_, _ = random.Read(r.Input)
		b.commit(func(f *store.Flush) { addFinal(f, r, false) })
		b.seal()
	}

	f, err := os.Create(filepath.Join(b.dir, "snapshot"))
	noError(t, err)
	defer f.Close()
	if _, _, err := b.s.Backup(f); !errors.Is(err, errNoSpace) || len(mustRead(t, f.Name())) > 0 {
		t.Errorf("backup into the data directory: %v, want ENOSPC before anything is written", err)
	}
	mustBackup(t, b.s)
}

func TestLongSeal_WaitsForFormatLevel(t *testing.T) {
	shrinkThresholds(t)
	m := newMirror(t, t.TempDir(), 1)
	m.generator.Level = store.Level2
	m.advance(150)
	noError(t, m.s.MaintainNow(t.Context()))
	if files := sealedPaths(m.dir); files != nil {
		t.Fatalf("sealed %v at level 2", files)
	}
	if b := mustBackup(t, m.s); !bytes.HasPrefix(b[len(b)-24:], []byte("escapement copy\x01")) {
		t.Error("the backup does not have the version that earlier releases read")
	}

	m.generator.Level = store.Level3
	for !m.state.AtLevel(store.Level3) {
		m.advance(5)
	}
	noError(t, m.s.MaintainNow(t.Context()))
	if sealedPaths(m.dir) == nil {
		t.Error("sealed nothing at level 3")
	}
	m.check(m.s)
}

func TestLongSeal_ConvertsReleasedDatabases(t *testing.T) {
	shrinkThresholds(t)
	dirs := []string{dirWith(t, legacyFile(t, legacyHistory, "half.db"))}
	for _, golden := range []string{"format1", "format2"} {
		dirs = append(dirs, t.TempDir())
		unzip(t, filepath.Join("testdata", golden, "state.db.gz"), stateFile(dirs[len(dirs)-1]))
	}
	for _, dir := range dirs {
		s := mustOpen(t, dir)
		want := readAll(t, s, nil)
		noError(t, s.SealAll(t.Context()))
		noError(t, errors.Join(s.Purge(t.Context()), s.Close()))
		if diff := cmp.Diff(want, readAll(t, mustOpen(t, dir), nil)); diff != "" || sealedPaths(dir) == nil {
			t.Errorf("%d files, -want +got\n%s", len(sealedPaths(dir)), diff)
		}
	}
}

func TestSeal_LeavesCorruptBucketInPlace(t *testing.T) {
	shrinkThresholds(t)
	b := newOrderBook(t, t.TempDir())
	b.finish(1, 100, 1)
	noError(t, b.s.BreakHistory())
	if err := b.s.MaintainNow(t.Context()); !errors.Is(err, boltstore.ErrCorrupt) {
		t.Errorf("got %v, want ErrCorrupt", err)
	}
	if files, runs := sealedPaths(b.dir), b.s.Stats().FinalRuns; files != nil || runs != 99 {
		t.Errorf("%d runs, files %v; want 99 runs and no file", runs, files)
	}
}

// Every other file is unreadable, so a search fails if it reads more than the indexes.
func TestRuns_FindsSealedRunByIndex(t *testing.T) {
	b := newOrderBook(t, t.TempDir())
	for i := range uint64(5) {
		if path := b.sealFile(1+i*50, 51+i*50, 1); i != 2 {
			flipBit(t, path, 30)
		}
	}
	b.finish(251, 300, 1)

	for _, n := range []uint64{123, 277} { // sealed and not
		order := strconv.FormatUint(n, 10)
		for _, q := range []store.Query{{Meta: []store.Pair{{Key: "order", Value: order}}}, {Key: "customer-" + order}, {Unique: "invoice-" + order}} {
			var got []store.RunID
			for r, err := range b.s.Runs(t.Context(), &q) {
				noError(t, err)
				got = append(got, r.ID)
			}
			if !slices.Equal(got, []store.RunID{benchID(n)}) {
				t.Errorf("%+v: found %v, want %v", q, got, benchID(n))
			}
		}
	}
}

func TestPurge_RemovesSealedRuns(t *testing.T) {
	b := newOrderBook(t, t.TempDir())
	b.sealFile(1, 100, 1)
	b.retry(42)
	if !strings.Contains(sealedText(t, b.dir), "order 42;") {
		t.Fatal("the file does not hold the replaced run")
	}
	noError(t, b.s.Purge(t.Context()))
	if text := sealedText(t, b.dir); strings.Contains(text, "order 42;") || !strings.Contains(text, "order 43;") || filesWith(t, b.dir, "order 42;") != nil {
		t.Error("the replaced run remains, or its neighbor is gone")
	}
	b.check(b.s)
}

func TestMaintain_RemovesPurgedRunsFromRepairedFile(t *testing.T) {
	b := newOrderBook(t, t.TempDir())
	path := b.sealFile(1, 100, 1)
	b.retry(42)
	backup := mustBackup(t, b.s)
	noError(t, os.Remove(path))
	noError(t, errors.Join(b.s.MaintainNow(t.Context()), b.s.Purge(t.Context())))

	noError(t, b.s.RepairFromBackup(t.Context(), bytes.NewReader(backup)))
	noError(t, b.s.MaintainNow(t.Context()))
	if text := sealedText(t, b.dir); strings.Contains(text, "order 42;") || !strings.Contains(text, "order 43;") {
		t.Error("the purged run is back, or its neighbor is gone")
	}
	b.check(b.s)
}

func TestMaintain_DeletesDroppedFilesAfterBackup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newOrderBook(t, t.TempDir())
		go b.s.Maintain(t.Context(), func(err error) { t.Error(err) })
		b.sealFile(1, 100, 1)
		want := readAll(t, b.s, b.ids)
		r, w := io.Pipe()
		go func() {
			_, _, err := b.s.Backup(w)
			w.CloseWithError(err)
		}()
		synctest.Wait()

		b.commit(func(f *store.Flush) { f.Dropped = []store.SegmentKey{orderSegment} })
		synctest.Wait()
		restored := mustOpen(t, t.TempDir())
		noError(t, restored.Restore(r))
		if diff := cmp.Diff(want, readAll(t, restored, b.ids)); diff != "" {
			t.Errorf("restored (-want +got):\n%s", diff)
		}

		time.Sleep(2 * time.Minute)
		if files := sealedPaths(b.dir); files != nil {
			t.Errorf("dropped files remain: %v", files)
		}
	})
}

// A corrupt newest meta page opens the previous transaction, whose files must still exist.
func TestMaintain_KeepsFilesOfPreviousTransaction(t *testing.T) {
	b := newOrderBook(t, t.TempDir())
	old := b.sealFile(1, 5, 1)
	b.retry(1, 2)
	noError(t, errors.Join(b.s.MaintainNow(t.Context()), b.s.Close()))
	if slices.Contains(sealedPaths(b.dir), old) {
		t.Fatal("the file was not rewritten")
	}
	whole := mustRead(t, stateFile(b.dir))
	for n := range 2 {
		writeFile(t, stateFile(b.dir), put(bytes.Clone(whole), n, make([]byte, pageSize)), int64(len(whole)))
		b.checkKilled()
	}
}

func TestBackup_WithSealedFilesDetectsCorruption(t *testing.T) {
	b := newOrderBook(t, t.TempDir())
	b.sealFile(1, 50, 1)
	b.sealFile(50, 100, 1)
	backup := mustBackup(t, b.s)
	target := newOrderBook(t, t.TempDir())
	target.sealFile(500, 520, 1)

	rng := rand.New(rand.NewPCG(1, 1))
	for i := range 60 {
		at := []int{i, len(backup) - 1 - rng.IntN(5000)}[i%2]
		flipped := bytes.Clone(backup)
		flipped[at] ^= 1 << rng.IntN(8)
		for _, bad := range [][]byte{flipped, backup[:at]} {
			if err := target.s.Restore(bytes.NewReader(bad)); !errors.Is(err, boltstore.ErrCorrupt) && !errors.Is(err, boltstore.ErrNewer) {
				t.Fatalf("corruption at byte %d of %d: got %v, want ErrCorrupt", at, len(backup), err)
			}
		}
	}
	target.check(target.s)

	noError(t, target.s.Restore(bytes.NewReader(backup)))
	noError(t, target.s.MaintainNow(t.Context()))
	b.check(target.s)
	if files := sealedPaths(target.dir); len(files) != 2 {
		t.Errorf("files after the restore: %v, want the backup's two", files)
	}
}

func TestSealedFile_CorruptionNeverReturnsWrongData(t *testing.T) {
	b := newOrderBook(t, t.TempDir())
	path := b.sealFile(1, 30, 1)
	want, whole := readAll(t, b.s, b.ids), mustRead(t, path)
	noError(t, b.s.Close())
	trials := thorough.Rounds(t, 50, len(whole))
	for i := range trials {
		at := i * len(whole) / trials
		flipBit(t, path, at)
		s := mustOpen(t, b.dir)
		if got := readAll(t, s, b.ids); !got.within(want) {
			t.Errorf("byte %d changed: read %v, want %v", at, got, want)
		}
		if err := s.Verify(t.Context()); !errors.Is(err, boltstore.ErrCorrupt) || !strings.Contains(err.Error(), filepath.Base(path)) {
			t.Errorf("byte %d changed: Verify: %v, want ErrCorrupt with the file's name", at, err)
		}
		noError(t, s.Close())
		flipBit(t, path, at)
	}
}

func (b *orderBook) restart() {
	b.t.Helper()
	noError(b.t, b.s.Close())
	b.s = mustOpen(b.t, b.dir)
}

func TestSealedFile_CorruptionAffectsOnlyItsRuns(t *testing.T) {
	b := newOrderBook(t, t.TempDir())
	b.sealFile(1, 100, 2)
	path := b.sealFile(2, 100, 2)
	intact := mustRead(t, path)
	noError(t, os.Remove(path))
	b.restart()
	noError(t, b.s.MaintainNow(t.Context()))
	b.wantCorrupt(path)

	listed, failures := 0, 0
	for _, err := range b.s.Runs(t.Context(), &store.Query{}) {
		if errors.Is(err, boltstore.ErrCorrupt) {
			failures++
		} else {
			listed++
		}
	}
	if counted := (&dayFixture{T: t}).count(b.s, store.Query{}); listed != 50 || failures != 1 || counted != 99 {
		t.Errorf("listed %d runs with %d errors and counted %d, want 50, 1 and 99", listed, failures, counted)
	}
	if r, _, err := b.s.FinalRun(benchID(51)); r == nil {
		t.Errorf("run of the intact file: %v", err)
	}
	if _, _, err := b.s.FinalRun(benchID(50)); !errors.Is(err, boltstore.ErrCorrupt) {
		t.Errorf("run of the missing file: %v, want ErrCorrupt", err)
	}

	// Commits, backups and purges continue, and putting the file back is enough.
	b.retry(50, 51)
	b.finish(200, 210, 1)
	noError(t, mustOpen(t, t.TempDir()).Restore(bytes.NewReader(mustBackup(t, b.s))))
	noError(t, b.s.Purge(t.Context()))
	writeFile(t, path, intact, int64(len(intact)))
	noError(t, b.s.MaintainNow(t.Context()))
	b.wantCorrupt()
	b.check(b.s)
}

func TestSealedFile_CorruptionKeepsStepsOfLiveWorkflow(t *testing.T) {
	b := newOrderBook(t, t.TempDir())
	step := benchRun(2, benchSpec, nil, true)
	step.Step = &store.Step{Parent: benchID(1), Name: "charge"}
	b.commit(func(f *store.Flush) { addFinal(f, step, false) })
	b.seal()
	backup := mustBackup(t, b.s)
	noError(t, os.Remove(sealedPaths(b.dir)[0]))
	b.restart()

	b.commit(func(f *store.Flush) {
		to := store.SegmentKey{Time: orderSegment.Time, Part: 1}
		f.Dropped = []store.SegmentKey{orderSegment}
		f.Keeps = map[store.SegmentKey]*store.Keep{orderSegment: {To: to, Parents: map[store.RunID]struct{}{benchID(1): {}}}}
	})
	noError(t, b.s.RepairFromBackup(t.Context(), bytes.NewReader(backup)))
	b.ids = append(b.ids, step.ID)
	b.wantCorrupt()
	b.check(b.s)
}

func TestMaintain_FindsCorruptFileWithinADay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newOrderBook(t, t.TempDir())
		b.sealFile(1, 10, 1)
		path := b.sealFile(10, 20, 1)
		b.sealFile(20, 30, 1)
		backup := mustBackup(t, b.s)
		flipBit(t, path, 30)
		go b.s.Maintain(t.Context(), func(err error) { t.Error(err) })

		time.Sleep(25 * time.Hour)
		b.wantCorrupt(path)
		noError(t, b.s.RepairFromBackup(t.Context(), bytes.NewReader(backup)))
		b.wantCorrupt()
		b.check(b.s)
	})
}

// fetchFromReference yields the reference's runs in small batches, and calls between before each.
func (b *orderBook) fetchFromReference(between func()) func(boltstore.CorruptFile, uint64) iter.Seq2[[]*store.Run, error] {
	return func(boltstore.CorruptFile, uint64) iter.Seq2[[]*store.Run, error] {
		return func(yield func([]*store.Run, error) bool) {
			var all []*store.Run
			for r, err := range b.ref.Runs(context.Background(), &store.Query{States: store.Final}) {
				noError(b.t, err)
				all = append(all, r)
			}
			for batch := range slices.Chunk(all, 40) {
				if between(); !yield(batch, nil) {
					return
				}
			}
		}
	}
}

func TestRepairFile_RestoresExactlyTheLostRuns(t *testing.T) {
	b := newOrderBook(t, t.TempDir())
	missing, corrupt := b.sealFile(1, 160, 4), b.sealFile(2, 160, 4)
	b.sealFile(3, 160, 4)
	b.finish(4, 160, 4)
	b.retry(9)
	noError(t, os.Remove(missing))
	flipBit(t, corrupt, 30)
	b.restart()
	if err := b.s.Verify(t.Context()); !errors.Is(err, boltstore.ErrCorrupt) {
		t.Fatalf("Verify: %v, want ErrCorrupt", err)
	}
	b.wantCorrupt(missing, corrupt)

	// Runs of each place are retried after the peer has listed them.
	next := uint64(13)
	fetch := b.fetchFromReference(func() {
		b.retry(next, next+1, next+2, next+3)
		next += 4
	})
	for _, f := range b.s.CorruptFiles() {
		noError(t, b.s.RepairFile(t.Context(), f.Name, fetch))
	}
	b.wantCorrupt()
	b.check(b.s)
	b.checkKilled()
}

func TestRepairFile_ResumesAfterKill(t *testing.T) {
	b := newOrderBook(t, t.TempDir())
	noError(t, os.Remove(b.sealFile(1, 100, 1)))
	b.restart()
	noError(t, b.s.MaintainNow(t.Context()))
	b.s.OnStep(func(bool) {
		dir := t.TempDir()
		noError(t, os.CopyFS(dir, os.DirFS(b.dir)))
		s := mustOpen(t, dir)
		noError(t, s.MaintainNow(t.Context()))
		noError(t, s.RepairFile(t.Context(), s.CorruptFiles()[0].Name, b.fetchFromReference(func() {})))
		b.check(s)
	})
	noError(t, b.s.RepairFile(t.Context(), b.s.CorruptFiles()[0].Name, b.fetchFromReference(func() {})))
	b.check(b.s)
}
