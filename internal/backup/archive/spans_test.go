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
	"github.com/escapement-go/scheduler/store"
)

// copied writes the name of a copy, which is all that the archive reads of it.
func (w *world) copied(dir string, index int) {
	w.tb.Helper()
	name := archive.Name{Begun: w.time(index), Index: uint64(index), Node: "a"}.File(archive.CopySuffix)
	if err := os.WriteFile(filepath.Join(dir, name), nil, 0o600); err != nil {
		w.tb.Fatal(err)
	}
}

// pieces writes pieces that begin at 10, 20 and so on, and end where the next one begins.
func (w *world) pieces(dir string, n int) (paths []string) {
	w.tb.Helper()
	to := archive.New(dir, "a")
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
		w.tb.Fatalf("pieces: %v, %v", paths, err)
	}
	return paths
}

// A piece says where the one before it ends. If that one is gone, the one before both must not get its end.
func TestArchive_names_what_is_missing_in_the_middle(t *testing.T) {
	for name, test := range map[string]struct {
		spoil func(path string) error
		want  error
		names bool // the file
	}{
		"a piece is gone":                   {os.Remove, store.ErrNotFound, false},
		"the beginning of one is damaged":   {func(path string) error { return os.WriteFile(path, []byte("damaged"), 0o600) }, store.ErrCorrupt, true},
		"all but the beginning is cut away": {func(path string) error { return os.Truncate(path, 64) }, store.ErrCorrupt, true},
	} {
		t.Run(name, func(t *testing.T) {
			w, dir := newWorld(t, 7), t.TempDir()
			paths := w.pieces(dir, 3)
			if err := test.spoil(paths[1]); err != nil {
				t.Fatal(err)
			}

			got := open(t, dir)
			if spans := got.Spans(); len(spans) != 2 || !spans[0].To.Equal(w.time(20)) || !spans[1].From.Equal(w.time(30)) {
				t.Errorf("spans: %v, want a gap from %v to %v", spans, w.time(20), w.time(30))
			}
			w.wantStates(got, 10, 20)
			w.wantStates(got, 30, 40)
			_, _, err := got.State(t.Context(), w.time(25), ^uint64(0), noCheck)
			if !errors.Is(err, test.want) || strings.Contains(err.Error(), paths[1]) != test.names || strings.Contains(err.Error(), paths[0]) {
				t.Errorf("within the gap: %v", err)
			}
		})
	}
}

// A node that is gone has not said where its log ends.
func TestSettle_a_gap_that_a_lost_node_seems_to_fill(t *testing.T) {
	w, dir := newWorld(t, 11), t.TempDir()
	own, lost := archive.New(dir, "a"), archive.New(dir, "b")
	w.run(10)
	w.begin(own)
	w.begin(lost)
	w.run(10)
	w.append(own)
	w.append(lost)
	w.run(10) // the disk was full
	w.begin(own)

	got := open(t, dir)
	got.Settle("a")
	if spans := got.Spans(); len(spans) != 2 || !spans[0].To.Equal(w.time(20)) || !spans[1].From.Equal(w.time(30)) || !spans[1].To.IsZero() {
		t.Errorf("spans: %v, want a gap from %v to %v", spans, w.time(20), w.time(30))
	}
}

// Nodes remove their old pieces while others read the folder. Health would call each of these a damaged file.
func TestOpen_a_piece_that_is_removed_meanwhile(t *testing.T) {
	w, dir := newWorld(t, 10), t.TempDir()
	w.pieces(dir, 1)
	listed := filepath.Join(dir, archive.Name{Begun: w.time(5), Index: 5, Node: "b"}.File(".log"))
	if err := os.Symlink(filepath.Join(dir, "removed"), listed); err != nil {
		t.Skip("a link to nothing stands for a file that is listed, and gone when it is opened: ", err)
	}
	if a := open(t, dir); len(a.Faults) > 0 || len(a.Pieces) != 1 {
		t.Errorf("got %d pieces and the faults %v, want one piece", len(a.Pieces), a.Faults)
	}
}

// copyFor looks for the copy that leads to a time as a restore does.
func copyFor(t *testing.T, dir string, at time.Time) (archive.File, uint64, error) {
	t.Helper()
	last, _, err := archive.Find(dir)
	if err != nil {
		t.Fatal(err)
	}
	a, _ := last.Reaching(at)
	return a.Copy(at)
}

// wantOffers asks for a time that cannot be restored. The error has to offer so many others, the beginnings and ends of spans, and what it
// offers must work.
func wantOffers(t *testing.T, dir string, at time.Time, offers int) {
	t.Helper()
	_, _, err := copyFor(t, dir, at)
	if !errors.Is(err, store.ErrNotFound) {
		t.Fatalf("at %v: got %v, want %v", at, err, store.ErrNotFound)
	}
	_, offered, _ := strings.Cut(err.Error(), "moments can be restored")
	times := regexp.MustCompile(`\d{4}-[-:\dTZ]+`).FindAllString(offered, -1)
	if len(times) != offers {
		t.Errorf("at %v: got %v, want %d times", at, err, offers)
	}
	for _, text := range times {
		at, err := time.Parse(time.RFC3339, strings.TrimSuffix(text, ":"))
		if err == nil {
			_, _, err = copyFor(t, dir, at)
		}
		if err != nil {
			t.Errorf("it offers %s, and then: %v", text, err)
		}
	}
}

func TestCopy_says_which_times_can_be_restored(t *testing.T) {
	w, dir := newWorld(t, 8), t.TempDir()
	to := archive.New(dir, "a")
	w.run(10)
	w.begin(to)
	w.run(20)
	w.copied(dir, 20) // the piece reaches further back than the copies: those from before were removed
	w.append(to)
	w.run(10) // the disk was full
	w.begin(to)
	w.run(20)
	w.append(to)

	wantOffers(t, dir, w.time(15), 2)
	wantOffers(t, dir, archive.Newest, 2) // no copy was written since the gap
	wantOffers(t, dir, w.time(45), 2)

	w.copied(dir, 45)
	wantOffers(t, dir, w.time(42), 4)
	if from, index, err := open(t, dir).Copy(archive.Newest); err != nil || from.Index != 45 || index != 60 {
		t.Errorf("the newest moment: got the copy at %d for entry %d, %v; want that at 45 for 60", from.Index, index, err)
	}
}

// Who has gone back once, and finds that it was not far enough, must not believe that what was before is lost.
func TestCopy_offers_the_time_before_a_restore(t *testing.T) {
	w, dir := newWorld(t, 12), t.TempDir()
	var origin *store.Origin
	for n := range 7 {
		cluster := fmt.Sprint("cluster", n)
		folder := filepath.Join(dir, cluster)
		to := archive.New(folder, "a")
		w.run(10)
		w.beginAs(to, origin)
		w.run(10)
		w.copied(folder, len(w.log)-5)
		w.append(to)
		origin = &store.Origin{Cluster: cluster, Index: uint64(len(w.log) + 9)}

		wantOffers(t, dir, w.time(5), 2*min(n+1, 5))
	}
	_, _, err := copyFor(t, dir, w.time(5))
	if !strings.Contains(err.Error(), "restored in older spans and from ") {
		t.Errorf("of seven spans it names five: got %v", err)
	}
}

func TestProve(t *testing.T) {
	w, dir := newWorld(t, 9), t.TempDir()
	w.pieces(dir, 3)
	a := open(t, dir)
	list := a.Provable("a", 1<<30)
	if len(list) != 2 || len(a.Provable("a", 10)) != 0 || len(a.Provable("b", 1<<30)) != 0 {
		t.Fatalf("pieces to test: %v", list)
	}
	for i := range list {
		if err := a.Prove(t.Context(), &list[i]); err != nil {
			t.Errorf("piece at %d: %v", list[i].Index, err)
		}
	}

	// Each frame is whole, and yet the entries are others.
	w, dir = newWorld(t, 9), t.TempDir()
	to := archive.New(dir, "a")
	w.run(10)
	w.begin(to)
	w.run(10)
	w.log[14].Data = nil
	w.append(to)
	w.begin(to)
	a = open(t, dir)
	if err := a.Prove(t.Context(), &a.Pieces[0]); !errors.Is(err, store.ErrCorrupt) || !strings.Contains(err.Error(), a.Pieces[0].Path) {
		t.Errorf("other entries: got %v", err)
	}
}
