//go:build unix

package boltstore_test

import (
	"bytes"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/boltstore"
)

// A diskModel tracks which contents and names in a data directory have been synced.
//
// A database is taken as it is, since bbolt syncs each commit; [TestLongStore_SurvivesPowerLoss]
// cuts those short.
type diskModel struct {
	t          *testing.T
	dir, links string

	inodes []*inode
	synced map[string]listing // by directory
}

// An inode is a file under any name. A hard link keeps it readable after its deletion.
type inode struct {
	link   string
	info   fs.FileInfo
	synced []byte
}

// A listing has the entries of a directory. Subdirectories are nil.
type listing map[string]*inode

func newDiskModel(t *testing.T, dir string) *diskModel {
	t.Helper()
	d := &diskModel{t: t, dir: dir, links: t.TempDir(), synced: make(map[string]listing)}
	d.sync(dir)
	return d
}

func (d *diskModel) inode(path string) *inode {
	info, err := os.Stat(path)
	noError(d.t, err)
	if i := slices.IndexFunc(d.inodes, func(n *inode) bool { return os.SameFile(n.info, info) }); i >= 0 {
		return d.inodes[i]
	}
	n := &inode{link: filepath.Join(d.links, strconv.Itoa(len(d.inodes))), info: info}
	noError(d.t, os.Link(path, n.link))
	d.inodes = append(d.inodes, n)
	return n
}

func (d *diskModel) list(dir string) listing {
	entries, _ := os.ReadDir(dir) // it may not exist yet
	names := make(listing)
	for _, e := range entries {
		if names[e.Name()] = nil; !e.IsDir() {
			names[e.Name()] = d.inode(filepath.Join(dir, e.Name()))
		}
	}
	return names
}

func (d *diskModel) sync(path string) {
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		d.synced[path] = d.list(path)
	} else {
		d.inode(path).synced = mustRead(d.t, path)
	}
}

// images returns the directories that a power loss may leave now. Each directory has either all
// or none of its unsynced changes, and no file has unsynced content.
func (d *diskModel) images() (dirs []string) {
	history := filepath.Join(d.dir, "history")
	versions := func(dir string) []listing {
		return slices.CompactFunc([]listing{d.synced[dir], d.list(dir)}, maps.Equal)
	}
	for _, top := range versions(d.dir) {
		for _, files := range versions(history) {
			dir := d.t.TempDir()
			d.write(dir, top)
			if _, found := top["history"]; found {
				d.write(filepath.Join(dir, "history"), files)
			}
			dirs = append(dirs, dir)
		}
	}
	return dirs
}

func (d *diskModel) write(dir string, names listing) {
	noError(d.t, os.MkdirAll(dir, 0o700))
	for name, n := range names {
		if n == nil {
			continue
		}
		data := n.synced
		if name == "state.db" {
			data = mustRead(d.t, n.link)
		}
		writeFile(d.t, filepath.Join(dir, name), trimZeroPages(data), int64(len(data)))
	}
}

// The power fails before each sync and after each step of sealing, rewriting, deleting,
// compacting and repairing. The store must have every commit, and no corrupt file.
func TestLongMaintain_SurvivesPowerLoss(t *testing.T) {
	b := newOrderBook(t, t.TempDir())
	model, cuts := newDiskModel(t, b.dir), 0
	cut := func() {
		for _, dir := range model.images() {
			cuts++
			s := mustOpen(t, dir)
			b.check(s)
			noError(t, errors.Join(s.Close(), os.RemoveAll(dir)))
		}
	}
	cutting := true
	boltstore.OnSync(t, func(path string) {
		if strings.HasPrefix(path+"/", b.dir+"/") {
			if cutting {
				cut()
			}
			model.sync(path)
		}
	})
	b.s.OnStep(func(bool) { cut() })

	b.sealFile(1, 20, 1) // creates the directory
	b.sealFile(20, 40, 1)
	b.retry(5)
	noError(t, b.s.Purge(t.Context()))
	b.finish(40, 45, 1) // into the compacted database
	cut()

	backup := mustBackup(t, b.s)
	noError(t, os.Remove(sealedPaths(b.dir)[0]))
	model.sync(filepath.Join(b.dir, "history"))
	cutting = false // the file is missing until the repair returns
	_ = b.s.Verify(t.Context())
	noError(t, b.s.RepairFromBackup(t.Context(), bytes.NewReader(backup)))
	cutting = true
	cut()

	b.commit(func(f *store.Flush) { f.Dropped = []store.SegmentKey{orderSegment} })
	noError(t, b.s.MaintainNow(t.Context()))
	if files := sealedPaths(b.dir); files != nil || cuts < 30 {
		t.Errorf("%d power losses, and the files %v remain", cuts, files)
	}
}
