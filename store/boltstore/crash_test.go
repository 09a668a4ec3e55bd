package boltstore_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler/internal/test/thorough"
)

// A commit syncs its data pages, then one meta page. A power loss can leave any
// subset of the data pages, or all of them and a partial meta page. The test builds
// and opens such files for every commit.
func TestLongStore_SurvivesPowerLoss(t *testing.T) {
	dir := t.TempDir()
	s := mustOpen(t, dir)
	rng := rand.New(rand.NewPCG(1, 2))
	before := trimZeroPages(mustRead(t, stateFile(dir)))
	was := readAll(t, s, nil)
	cuts, commits := 0, 0
	populate(t, s, 11, uint64(thorough.Rounds(t, 70, 280)), func(index uint64) {
		whole := mustRead(t, stateFile(dir))
		after, size := trimZeroPages(whole), int64(len(whole))
		is := readAll(t, s, nil)
		commits++
		for name, image := range crashImages(rng, before, after) {
			cuts++
			got := readImage(t, image, max(size, int64(len(image))))
			if diff := cmp.Diff(was, got); diff != "" && !cmp.Equal(is, got) {
				t.Fatalf("commit of index %d, cut at %s: neither before nor after: -before +got\n%s", index, name, diff)
			}
			if name == "nothing lost" && !cmp.Equal(is, got) {
				t.Fatalf("commit of index %d was lost", index)
			}
		}
		before, was = after, is
	})
	t.Logf("%d commits, %d cuts", commits, cuts)
}

// crashImages returns files that a power loss between two states may leave.
func crashImages(rng *rand.Rand, before, after []byte) map[string][]byte {
	var meta int
	var pages []int
	for n := range (len(after) + pageSize - 1) / pageSize {
		switch same := n*pageSize < len(before) && bytes.Equal(page(before, n), page(after, n)); {
		case same:
		case n < 2:
			meta = n
		default:
			pages = append(pages, n)
		}
	}
	images := map[string][]byte{"nothing written": before, "nothing lost": after}
	for i := range 8 {
		image := bytes.Clone(before)
		rng.Shuffle(len(pages), func(a, b int) { pages[a], pages[b] = pages[b], pages[a] })
		written := pages[:rng.IntN(len(pages)+1)]
		for _, n := range written {
			image = put(image, n, page(after, n))
		}
		if len(written) > 0 { // the last one is torn
			n := written[len(written)-1]
			torn := bytes.Clone(page(after, n))
			clear(torn[rng.IntN(8)*512:])
			image = put(image, n, torn)
		}
		images[fmt.Sprintf("%d of %d pages (%d)", len(written), len(pages), i)] = image
	}
	for _, size := range []int{16, 20, 40, 64, 72, 79, 80, 512} { // the meta page is torn
		image := bytes.Clone(before)
		for _, n := range pages {
			image = put(image, n, page(after, n))
		}
		torn := bytes.Clone(page(before, meta))
		copy(torn, page(after, meta)[:size])
		images[fmt.Sprintf("%d bytes of the meta page", size)] = put(image, meta, torn)
	}
	return images
}

func page(b []byte, n int) []byte {
	if n*pageSize >= len(b) {
		return make([]byte, pageSize)
	}
	return b[n*pageSize : (n+1)*pageSize]
}

func put(image []byte, n int, page []byte) []byte {
	for len(image) < (n+1)*pageSize {
		image = append(image, make([]byte, pageSize)...)
	}
	copy(image[n*pageSize:], page)
	return image
}

// readImage opens a file with the given bytes and reads all of it.
func readImage(t *testing.T, image []byte, size int64) content {
	t.Helper()
	dir := t.TempDir()
	defer os.RemoveAll(dir)
	writeFile(t, stateFile(dir), image, size)
	s := mustOpen(t, dir)
	defer s.Close()
	return readAll(t, s, nil)
}

func TestOpen_RemovesTemporaryFiles(t *testing.T) {
	dir := t.TempDir()
	s := mustOpen(t, dir)
	f := emptyFlush(5)
	addLive(f, benchRun(1, benchSpec, nil, false))
	mustCommit(t, s, f)
	noError(t, s.Close())
	left := dir + "/state.new-123"
	writeFile(t, left, []byte("half"), 4)
	if got := mustOpen(t, dir).Stats(); got.Index != 5 || got.LiveRuns != 1 {
		t.Errorf("Stats() = %+v", got)
	}
	if _, err := os.Stat(left); !os.IsNotExist(err) {
		t.Errorf("stat temporary file: %v, want not exist", err)
	}
}
