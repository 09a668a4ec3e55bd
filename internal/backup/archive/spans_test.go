package archive_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/backup/archive"
	"github.com/escapement-go/scheduler/internal/backup/crypt"
	"github.com/escapement-go/scheduler/store"
)

// addBackup creates an empty backup file; the archive reads only its name.
func (w *fixture) addBackup(dir string, index int) {
	w.tb.Helper()
	name := archive.FileName{Started: w.time(index), Index: uint64(index), Node: "a"}.File(archive.BackupSuffix)
	writeFile(w.tb, filepath.Join(dir, name), nil)
}

// segments writes n contiguous segments that start at 10, 20 and so on.
func (w *fixture) segments(dir string, n int) (paths []string) {
	w.tb.Helper()
	to := archive.New(dir, "a", crypt.Keys{})
	for range n {
		w.run(10)
		if to.Last() > 0 {
			w.append(to)
		}
		w.begin(to)
	}
	w.run(10)
	w.append(to)
	paths, err := filepath.Glob(filepath.Join(dir, "*.log"))
	if err != nil || len(paths) != n {
		w.tb.Fatalf("segments: %v, %v", paths, err)
	}
	return paths
}

// A header records where the previous segment ends. If that segment is lost, the
// end must not be attributed to an earlier one.
func TestLongArchive_ReportsLostMiddleSegment(t *testing.T) {
	for name, test := range map[string]struct {
		corrupt func(path string) error
		want    error
		names   bool // the error names the file
	}{
		"missing segment":   {os.Remove, store.ErrNotFound, false},
		"corrupt header":    {func(path string) error { return os.WriteFile(path, []byte("damaged"), 0o600) }, store.ErrCorrupt, true},
		"truncated segment": {func(path string) error { return os.Truncate(path, 64) }, store.ErrCorrupt, true},
	} {
		t.Run(name, func(t *testing.T) {
			w, dir := newFixture(t, 7), t.TempDir()
			paths := w.segments(dir, 3)
			if err := test.corrupt(paths[1]); err != nil {
				t.Fatal(err)
			}

			got := open(t, dir)
			if spans := got.Spans(); len(spans) != 2 || !spans[0].To.Equal(w.time(20)) || !spans[1].From.Equal(w.time(30)) {
				t.Errorf("spans: %v, want a gap from %v to %v", spans, w.time(20), w.time(30))
			}
			w.wantStates(got, 10, 20)
			w.wantStates(got, 30, 40)
			_, _, err := got.State(t.Context(), w.time(25), ^uint64(0), nil, noCheck)
			if !errors.Is(err, test.want) || strings.Contains(err.Error(), paths[1]) != test.names || strings.Contains(err.Error(), paths[0]) {
				t.Errorf("within the gap: %v", err)
			}
		})
	}
}

func TestResolveEnds_DeadNodeDoesNotHideGap(t *testing.T) {
	w, dir := newFixture(t, 11), t.TempDir()
	own, lost := archive.New(dir, "a", crypt.Keys{}), archive.New(dir, "b", crypt.Keys{})
	w.run(10)
	w.begin(own)
	w.begin(lost)
	w.run(10)
	w.append(own)
	w.append(lost)
	w.run(10) // the disk was full
	w.begin(own)

	got := open(t, dir)
	got.ResolveEnds("a")
	if spans := got.Spans(); len(spans) != 2 || !spans[0].To.Equal(w.time(20)) || !spans[1].From.Equal(w.time(30)) || !spans[1].To.IsZero() {
		t.Errorf("spans: %v, want a gap from %v to %v", spans, w.time(20), w.time(30))
	}
}

// Nodes prune while others list the directory, which must not look like corruption.
func TestOpen_IgnoresConcurrentlyDeletedSegment(t *testing.T) {
	w, dir := newFixture(t, 10), t.TempDir()
	w.segments(dir, 1)
	listed := filepath.Join(dir, archive.FileName{Started: w.time(5), Index: 5, Node: "b"}.File(".log"))
	if err := os.Symlink(filepath.Join(dir, "removed"), listed); err != nil {
		t.Skip("needs a dangling symlink: ", err)
	}
	if a := open(t, dir); len(a.BadSegments) > 0 || len(a.Segments) != 1 {
		t.Errorf("got %d segments and errors %v, want one segment", len(a.Segments), a.BadSegments)
	}
}

// backupFor selects a backup as a restore does.
func backupFor(t *testing.T, dir string, at time.Time) (archive.File, archive.Cut, error) {
	t.Helper()
	all, err := archive.OpenAll(dir, crypt.Keys{})
	if err != nil {
		t.Fatal(err)
	}
	a, _ := all[len(all)-1].Covering(at) // the latest restore
	return a.BackupFor(at)
}

// wantSuggestedTimes checks that restoring to at fails, and that the error suggests the
// given number of times, all restorable.
func wantSuggestedTimes(t *testing.T, dir string, at time.Time, offers int) {
	t.Helper()
	_, _, err := backupFor(t, dir, at)
	if !errors.Is(err, store.ErrNotFound) {
		t.Fatalf("at %v: got %v, want %v", at, err, store.ErrNotFound)
	}
	_, offered, _ := strings.Cut(err.Error(), "the archive can be restored")
	times := regexp.MustCompile(`\d{4}-[-:\dTZ]+`).FindAllString(offered, -1)
	if len(times) != offers {
		t.Errorf("at %v: got %v, want %d times", at, err, offers)
	}
	for _, text := range times {
		at, err := time.Parse(time.RFC3339, strings.TrimSuffix(text, ":"))
		if err == nil {
			_, _, err = backupFor(t, dir, at)
		}
		if err != nil {
			t.Errorf("restore to suggested time %s: %v", text, err)
		}
	}
}

func TestBackupFor_ListsRestorableRanges(t *testing.T) {
	w, dir := newFixture(t, 8), t.TempDir()
	to := archive.New(dir, "a", crypt.Keys{})
	w.run(10)
	w.begin(to)
	w.run(20)
	w.addBackup(dir, 20) // older backups were pruned
	w.append(to)
	w.run(10) // the disk was full
	w.begin(to)
	w.run(20)
	w.append(to)

	wantSuggestedTimes(t, dir, w.time(15), 2)
	wantSuggestedTimes(t, dir, archive.Newest, 2) // no backup since the gap
	wantSuggestedTimes(t, dir, w.time(45), 2)

	w.addBackup(dir, 45)
	wantSuggestedTimes(t, dir, w.time(42), 4)
	if from, cut, err := open(t, dir).BackupFor(archive.Newest); err != nil || from.Index != 45 || cut.Index != 60 {
		t.Errorf("latest state: got backup %d, entry %d, %v; want backup 45, entry 60", from.Index, cut.Index, err)
	}
}

func TestLongBackupFor_ListsRangesBeforeRestore(t *testing.T) {
	w, dir := newFixture(t, 12), t.TempDir()
	var origin *store.Origin
	for n := range 7 {
		cluster := fmt.Sprint("cluster", n)
		clusterDir := filepath.Join(dir, cluster)
		to := archive.New(clusterDir, "a", crypt.Keys{})
		w.run(10)
		w.beginAs(to, origin)
		w.run(10)
		w.addBackup(clusterDir, len(w.log)-5)
		w.append(to)
		origin = &store.Origin{Cluster: cluster, Index: uint64(len(w.log) + 9)}

		wantSuggestedTimes(t, dir, w.time(5), 2*min(n+1, 5))
	}
	_, _, err := backupFor(t, dir, w.time(5))
	if !strings.Contains(err.Error(), "restored in older ranges and from ") {
		t.Errorf("got %v, want only five of seven ranges", err)
	}
}

func TestVerify_DetectsAlteredEntries(t *testing.T) {
	w, dir := newFixture(t, 9), t.TempDir()
	w.segments(dir, 3)
	a := open(t, dir)
	list := a.Verifiable("a", 1<<30)
	if len(list) != 2 || len(a.Verifiable("a", 10)) != 0 || len(a.Verifiable("b", 1<<30)) != 0 {
		t.Fatalf("Verifiable = %v, want two segments", list)
	}
	for i := range list {
		if err := a.Verify(t.Context(), &list[i]); err != nil {
			t.Errorf("Verify(segment %d): %v", list[i].Index, err)
		}
	}

	// Valid frames with altered entries.
	w, dir = newFixture(t, 9), t.TempDir()
	to := archive.New(dir, "a", crypt.Keys{})
	w.run(10)
	w.begin(to)
	w.run(10)
	for i := 10; i < 20; i++ { // any one of them may have no effect
		w.log[i].Data = nil
	}
	w.append(to)
	w.begin(to)
	a = open(t, dir)
	if err := a.Verify(t.Context(), &a.Segments[0]); !errors.Is(err, store.ErrCorrupt) || !strings.Contains(err.Error(), a.Segments[0].Path) {
		t.Errorf("altered entries: got %v, want ErrCorrupt", err)
	}
}
