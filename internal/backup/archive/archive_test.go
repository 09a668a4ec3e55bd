package archive_test

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/backup/archive"
	"github.com/escapement-go/scheduler/internal/backup/crypt"
	"github.com/escapement-go/scheduler/internal/test/thorough"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/frames"
	"github.com/escapement-go/scheduler/store/memstore"
	"github.com/escapement-go/scheduler/store/storetest"
)

// A fixture is a state and the generated log that produced it.
type fixture struct {
	tb      testing.TB
	state   *store.State
	db      *memstore.Store
	gen     *storetest.Generator
	log     []store.Entry
	digests []uint64 // after each entry
}

func newFixture(tb testing.TB, seed uint64) *fixture {
	tb.Helper()
	g := storetest.NewGenerator(seed)
	g.Clock = false
	return &fixture{tb: tb, state: store.NewState(), db: memstore.New(memstore.Options{}), gen: g}
}

// run applies n more entries.
func (w *fixture) run(n int) {
	w.tb.Helper()
	for range n {
		index := uint64(len(w.log) + 1)
		b := w.gen.Next(w.state)
		data, err := store.EncodeBatch(nil, b)
		if err != nil {
			w.tb.Fatal(err)
		}
		e := store.Entry{Index: index, Term: 1, Data: data}
		own, err := store.DecodeBatch(bytes.Clone(data))
		if err != nil {
			w.tb.Fatal(err)
		}
		_, events := w.state.Apply(index, 1, own)
		w.gen.Observe(index, events)
		w.log, w.digests = append(w.log, e), append(w.digests, w.state.Digest())
	}
}

// begin starts a segment at the current state.
func (w *fixture) begin(to *archive.Writer) { w.beginAs(to, nil) }

// beginAs is like begin, for a cluster restored from origin.
func (w *fixture) beginAs(to *archive.Writer, origin *store.Origin) {
	w.tb.Helper()
	if f := w.state.TakeFlush(); f != nil {
		if err := w.db.Commit(f, nil); err != nil {
			w.tb.Fatal(err)
		}
		w.state.Flushed(f)
	}
	img, err := w.db.Image()
	if err != nil {
		w.tb.Fatal(err)
	}
	img.Meta.Origin = origin
	var live bytes.Buffer
	if err := frames.WriteLive(&live, img); err != nil {
		w.tb.Fatal(err)
	}
	w.tb.Cleanup(func() { _ = to.Close() }) // Windows cannot remove an open file
	if err := to.Begin(time.Unix(0, img.Meta.Wall), img.Meta, &live); err != nil {
		w.tb.Fatal(err)
	}
}

func (w *fixture) append(to *archive.Writer) {
	w.tb.Helper()
	if err := to.Append(w.log[to.Last():]); err != nil {
		w.tb.Fatal(err)
	}
}

func (w *fixture) time(index int) time.Time { return time.Unix(0, w.log[index-1].Wall()) }

func open(tb testing.TB, dir string) *archive.Archive {
	tb.Helper()
	a, err := archive.Open(dir, crypt.Keys{})
	if err != nil {
		tb.Fatal(err)
	}
	return a
}

func noCheck(*store.State) error { return nil }

// wantStates checks the rebuilt state at a sample of indexes.
func (w *fixture) wantStates(a *archive.Archive, from, to int) {
	w.tb.Helper()
	for index := from; index <= to; index += max((to-from)/20, 1) {
		if index < len(w.log) && w.time(index).Equal(w.time(index+1)) {
			continue // same timestamp as the next entry
		}
		st, _, err := a.State(w.tb.Context(), w.time(index), ^uint64(0), nil, noCheck)
		if err != nil {
			w.tb.Fatalf("state after entry %d: %v", index, err)
		}
		if got := st.Digest(); got != w.digests[index-1] || st.Meta().Index != uint64(index) {
			w.tb.Fatalf("state after entry %d: at index %d with digest %x, want %x", index, st.Meta().Index, got, w.digests[index-1])
		}
	}
}

func TestLongArchive_RebuildsStateAtEachEntry(t *testing.T) {
	for seed := range uint64(2) {
		w := newFixture(t, seed)
		dir := t.TempDir()
		to := archive.New(dir, "a", crypt.Keys{})
		w.run(50)
		w.begin(to)
		w.run(60)
		w.append(to)
		w.begin(to)
		w.run(40)
		w.append(to)
		w.wantStates(open(t, dir), 50, 150)
	}
}

func TestWriter_ResumesAfterTornWrite(t *testing.T) {
	w := newFixture(t, 1)
	dir := t.TempDir()
	to := archive.New(dir, "a", crypt.Keys{})
	w.run(20)
	w.begin(to)
	segment := onlySegment(t, dir)
	before := size(t, segment)
	w.run(3)
	w.append(to)
	whole, err := os.ReadFile(segment)
	if err != nil {
		t.Fatal(err)
	}

	step := int64(41)
	if thorough.All() {
		step = 7
	}
	for cut := before; cut <= int64(len(whole)); cut += step {
		dir := t.TempDir()
		writeFile(t, filepath.Join(dir, filepath.Base(segment)), whole[:cut])
		again, err := archive.Resume(dir, "a", crypt.Keys{})
		if err != nil {
			t.Fatalf("cut at %d: %v", cut, err)
		}
		if again.Last() < 20 || again.Last() > 23 || cut == before && again.Last() != 20 {
			t.Fatalf("cut at %d: resumed after entry %d", cut, again.Last())
		}
		w.append(again)
		if err := again.Close(); err != nil {
			t.Fatal(err)
		}
		w.wantStates(open(t, dir), 23, 23)
	}
}

func size(t *testing.T, path string) int64 {
	t.Helper()
	info, err := os.Stat(path)
	if err != nil {
		t.Fatal(err)
	}
	return info.Size()
}

func writeFile(tb testing.TB, path string, data []byte) {
	tb.Helper()
	if err := os.WriteFile(path, data, 0o600); err != nil {
		tb.Fatal(err)
	}
}

func flipBit(t *testing.T, path string, offset int64) {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	data[offset] ^= 1
	writeFile(t, path, data)
}

func TestLongArchive_ReportsMissingRanges(t *testing.T) {
	w := newFixture(t, 2)
	dir := t.TempDir()
	a := archive.New(dir, "a", crypt.Keys{})
	w.run(10)
	w.begin(a)
	w.run(10)
	w.append(a)
	w.run(10) // truncated before being archived
	w.begin(a)
	w.run(10)
	w.append(a)

	t.Run("before the first segment", func(t *testing.T) {
		_, _, err := open(t, dir).State(t.Context(), w.time(1).Add(-time.Hour), ^uint64(0), nil, noCheck)
		if !errors.Is(err, store.ErrNotFound) || !strings.Contains(err.Error(), "the archive can be opened from "+w.time(10).UTC().Add(time.Second-1).Truncate(time.Second).Format(time.RFC3339)) {
			t.Errorf("got %v", err)
		}
	})
	t.Run("a gap", func(t *testing.T) {
		got := open(t, dir)
		if spans := got.Spans(); len(spans) != 2 || !spans[0].To.Equal(w.time(20)) || !spans[1].From.Equal(w.time(30)) {
			t.Errorf("spans: %v", spans)
		}
		w.wantStates(got, 10, 20)
		w.wantStates(got, 30, 40)
		if _, _, err := got.State(t.Context(), w.time(25), ^uint64(0), nil, noCheck); !errors.Is(err, store.ErrNotFound) {
			t.Errorf("within the gap: %v", err)
		}
	})
	t.Run("gap filled by another node", func(t *testing.T) {
		b := archive.New(dir, "b", crypt.Keys{})
		other := newFixture(t, 2)
		other.run(15)
		other.begin(b)
		other.run(25)
		other.append(b)
		got := open(t, dir)
		if spans := got.Spans(); len(spans) != 1 {
			t.Errorf("spans: %v", spans)
		}
		w.wantStates(got, 10, 40)
	})
}

func TestArchive_ReportsCorruptSegment(t *testing.T) {
	w := newFixture(t, 3)
	dir := t.TempDir()
	to := archive.New(dir, "a", crypt.Keys{})
	w.run(10)
	w.begin(to)
	first := size(t, onlySegment(t, dir))
	path := onlySegment(t, dir)
	w.run(10)
	w.append(to)
	w.begin(to)

	flipBit(t, path, first+(size(t, path)-first)/2)
	_, _, err := open(t, dir).State(t.Context(), w.time(19), ^uint64(0), nil, noCheck)
	if !errors.Is(err, store.ErrCorrupt) || !strings.Contains(err.Error(), path) {
		t.Errorf("a flipped bit: got %v", err)
	}
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
	if _, _, err = open(t, dir).State(t.Context(), w.time(19), ^uint64(0), nil, noCheck); !errors.Is(err, store.ErrNotFound) {
		t.Errorf("a missing file: got %v", err)
	}
}

func TestArchive_ReportsCorruptLiveState(t *testing.T) {
	w := newFixture(t, 3)
	dir := t.TempDir()
	w.run(10)
	w.begin(archive.New(dir, "a", crypt.Keys{}))
	path := onlySegment(t, dir)
	flipBit(t, path, size(t, path)-1)
	if _, _, err := open(t, dir).State(t.Context(), w.time(10), ^uint64(0), nil, noCheck); !errors.Is(err, store.ErrCorrupt) || !strings.Contains(err.Error(), path) {
		t.Errorf("got %v", err)
	}
}

func onlySegment(t *testing.T, dir string) string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, "*.log"))
	if err != nil || len(files) != 1 {
		t.Fatalf("segments: %v, %v", files, err)
	}
	return files[0]
}

// Otherwise a restore would silently return an older state than is available.
func TestBackupFor_PrefersBackupNewerThanLog(t *testing.T) {
	w := newFixture(t, 5)
	dir := t.TempDir()
	to := archive.New(dir, "a", crypt.Keys{})
	w.run(10)
	w.begin(to)
	w.run(10)
	w.append(to)
	w.run(20) // never archived
	w.addBackup(dir, 10)
	w.addBackup(dir, 30)

	newest := w.time(40).Add(time.Hour)
	for _, test := range []struct {
		at          time.Time
		from, index uint64
	}{{w.time(15), 10, 15}, {newest, 30, 30}} {
		if from, cut, err := open(t, dir).BackupFor(test.at); err != nil || from.Index != test.from || cut.Index != test.index {
			t.Errorf("at %v: got backup %d, entry %d, %v; want backup %d, entry %d", test.at, from.Index, cut.Index, err, test.from, test.index)
		}
	}

	// Corrupt a segment that is newer than every backup.
	w.begin(to)
	segments, err := filepath.Glob(filepath.Join(dir, "*.log"))
	if err != nil || len(segments) != 2 {
		t.Fatalf("segments: %v, %v", segments, err)
	}
	writeFile(t, segments[1], []byte("damaged"))
	if _, _, err := open(t, dir).BackupFor(newest); !errors.Is(err, store.ErrCorrupt) || !strings.Contains(err.Error(), segments[1]) {
		t.Errorf("corrupt newest segment: got %v", err)
	}
	if _, cut, err := open(t, dir).BackupFor(w.time(15)); err != nil || cut.Index != 15 {
		t.Errorf("before the corrupt segment: got entry %d, %v", cut.Index, err)
	}
}

// A bad frame followed by valid ones is corruption, not a torn tail.
func TestBackupFor_ReportsCorruptionInNewestSegment(t *testing.T) {
	w := newFixture(t, 6)
	dir := t.TempDir()
	to := archive.New(dir, "a", crypt.Keys{})
	w.run(10)
	w.begin(to)
	w.addBackup(dir, 10)
	w.run(5)
	w.append(to)
	whole := size(t, onlySegment(t, dir))
	w.run(5)
	w.append(to)

	flipBit(t, onlySegment(t, dir), whole+20) // in entry 16
	_, _, err := open(t, dir).BackupFor(w.time(20).Add(time.Hour))
	if last := w.time(15).UTC().Format(time.RFC3339Nano); !errors.Is(err, store.ErrCorrupt) || !strings.Contains(err.Error(), "changes after "+last+" may be lost") {
		t.Errorf("latest state: got %v", err)
	}
	if _, cut, err := open(t, dir).BackupFor(w.time(15)); err != nil || cut.Index != 15 {
		t.Errorf("suggested time: got entry %d, %v", cut.Index, err)
	}
}

func TestSegmentsBefore_OmitsThoseThatBackupNeeds(t *testing.T) {
	w := newFixture(t, 4)
	dir := t.TempDir()
	to := archive.New(dir, "a", crypt.Keys{})
	for range 4 {
		w.run(10)
		if to.Last() > 0 {
			w.append(to)
		}
		w.begin(to)
	}
	segments := open(t, dir).Segments // they start at 10, 20, 30 and 40
	for index, n := range map[uint64]int{5: 0, 25: 1, 30: 2, 100: 3, math.MaxUint64: 4} {
		var want []string
		for _, s := range segments[:n] {
			want = append(want, s.Path)
		}
		if got, err := archive.SegmentsBefore(dir, "a", index); err != nil || !slices.Equal(got, want) {
			t.Errorf("before %d: got %q, %v, want %q", index, got, err, want)
		}
	}
}

func TestFileName_IsValidOnWindows(t *testing.T) {
	if name := (archive.FileName{Index: 7, Node: "host:1"}).File(archive.BackupSuffix); strings.ContainsAny(name, `:*?<>|"\/`) {
		t.Errorf("got %s", name)
	}
}

func FuzzOpen(f *testing.F) {
	w := newFixture(f, 5)
	dir := f.TempDir()
	to := archive.New(dir, "a", crypt.Keys{})
	w.run(5)
	w.begin(to)
	w.run(2)
	w.append(to)
	files, _ := filepath.Glob(filepath.Join(dir, "*.log"))
	whole, err := os.ReadFile(files[0])
	if err != nil {
		f.Fatal(err)
	}
	f.Add(whole)
	f.Add(whole[:len(whole)/2])
	f.Fuzz(func(t *testing.T, data []byte) {
		dir := t.TempDir()
		writeFile(t, filepath.Join(dir, filepath.Base(files[0])), data)
		_, _, _ = open(t, dir).State(t.Context(), time.Now(), ^uint64(0), nil, noCheck) // it may fail, and must not panic
		if w, err := archive.Resume(dir, "a", crypt.Keys{}); err == nil {
			_ = w.Close()
		}
	})
}

// The archive segment in testdata was written at level 1 and is frozen. A
// different digest means that State.Apply changed its level-1 behavior.
func TestFormat1_ReplaysToFrozenDigest(t *testing.T) {
	want, err := os.ReadFile("testdata/digest")
	if err != nil {
		t.Fatal(err)
	}
	state, _, err := open(t, "testdata").State(t.Context(), time.Now(), ^uint64(0), nil, noCheck)
	if err != nil {
		t.Fatal(err)
	}
	if got := fmt.Sprintf("%x\n", state.Digest()); got != string(want) {
		t.Errorf("digest: got %s, want %s", got, want)
	}
}
