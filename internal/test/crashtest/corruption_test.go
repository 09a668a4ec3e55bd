//go:build unix

package crashtest_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	"go.etcd.io/bbolt"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/crashtest"
	"github.com/escapement-go/scheduler/internal/test/harness"
	"github.com/escapement-go/scheduler/internal/test/thorough"
)

// openResult is the outcome of opening a data directory.
type openResult struct {
	Err        string
	Documented bool     // Err is one of the corruption errors that Start documents
	Mismatches []string // acknowledged data that is missing or changed
	Corrupt    int      // runs reported as corrupt
	Intact     int
}

// openArgs names the history that an opened directory must contain.
type openArgs struct{ History string }

// openRole opens each directory it is sent with a new scheduler and reports what it finds.
func openRole(c *harness.ParentProcessConn) error {
	var a openArgs
	if err := c.Parse(&a); err != nil {
		return err
	}
	raw, err := os.ReadFile(a.History)
	if err != nil {
		return err
	}
	var h crashtest.History
	if err := json.Unmarshal(raw, &h); err != nil {
		return err
	}
	for dir := ""; c.Receive(&dir); {
		_, err := os.Stat(filepath.Join(dir, "log"))
		l, err := newLoad(loadArgs{Dir: dir, EventLog: dir + ".events", Bolt: err != nil}, func(any) {})
		if err != nil {
			return err
		}
		c.Report(l.inspect(&h))
	}
	return nil
}

func (l *load) inspect(h *crashtest.History) (o openResult) {
	ctx, cancel := context.WithTimeout(context.Background(), testTimeout/2)
	defer cancel()
	if err := l.s.Start(ctx); err != nil {
		o.Err = err.Error()
		o.Documented = errors.Is(err, scheduler.ErrCorrupt) || errors.Is(err, scheduler.ErrNewer)
		return o
	}
	addMismatch := func(format string, args ...any) { o.Mismatches = append(o.Mismatches, fmt.Sprintf(format, args...)) }
	get := func(id scheduler.RunID, what string, good func(r *scheduler.Run) bool) {
		switch r, err := l.s.Get(ctx, id); {
		case errors.Is(err, scheduler.ErrCorrupt):
			o.Corrupt++
		case err != nil:
			addMismatch("run %v, %s: %v", id, what, err)
		case !good(&r):
			addMismatch("run %v, %s: got state %v, fence %d, result %s", id, what, r.State, r.Fence, r.Result)
		default:
			o.Intact++
		}
	}
	for _, a := range h.Acks {
		switch a.Op {
		case crashtest.OpEnqueue:
			get(a.Run, "enqueued", func(r *scheduler.Run) bool {
				var w crashtest.HandlerInput
				return json.Unmarshal(r.Input, &w) == nil && w == a.Work
			})
		case crashtest.OpCancel:
			get(a.Run, "canceled", func(r *scheduler.Run) bool { return r.State == scheduler.Canceled })
		case crashtest.OpStarted, crashtest.OpEnded, crashtest.OpOther:
		}
	}
	for _, s := range h.Seen {
		get(s.ID, "ended", func(r *scheduler.Run) bool {
			return r.State == s.State && r.Fence == s.Fence && bytes.Equal(r.Result, s.Result)
		})
	}
	stop, now := context.WithCancel(ctx)
	now()
	_ = l.s.Shutdown(stop) // errors caused by the corrupt file are irrelevant here
	return o
}

// A dirImage holds the files of a stopped process and the history it acknowledged.
type dirImage struct {
	files   map[string][]byte
	history string
}

// captureImage runs a process under load, kills or drains it, and returns its data
// directory.
func captureImage(t *testing.T, bolt, drained bool) *dirImage {
	t.Helper()
	work := t.TempDir()
	args := loadArgs{Dir: filepath.Join(work, "data"), EventLog: filepath.Join(work, "events"), Seed: 1, Generation: 1, Bolt: bolt}
	p := spawn(t, "load", args)
	p.awaitLines(400)
	if drained {
		p.Signal(syscall.SIGTERM)
		if err := p.wait(); err != nil {
			t.Fatalf("drain: %v\n%s", err, p.Log())
		}
	}
	p.kill()
	h := new(crashtest.History)
	p.addCallsTo(h)
	raw, err := json.Marshal(h)
	if err != nil {
		t.Fatal(err)
	}
	f := &dirImage{files: make(map[string][]byte), history: filepath.Join(work, "history")}
	if err := os.WriteFile(f.history, raw, 0o600); err != nil {
		t.Fatal(err)
	}
	err = fs.WalkDir(os.DirFS(args.Dir), ".", func(name string, d fs.DirEntry, err error) error {
		if err == nil && d.Type().IsRegular() {
			f.files[name] = readFile(t, filepath.Join(args.Dir, name))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return f
}

const page = 4096

// writeTo writes the image to dir, replacing one file. A nil replacement omits the
// file. Zero pages become holes.
func (img *dirImage) writeTo(t *testing.T, dir, replaced string, replacement []byte) {
	t.Helper()
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	for name, content := range img.files {
		if name == replaced {
			if content = replacement; replacement == nil {
				continue
			}
		}
		if err := os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o700); err != nil {
			t.Fatal(err)
		}
		out, err := os.Create(filepath.Join(dir, name))
		if err == nil {
			err = out.Truncate(int64(len(content)))
		}
		for at := 0; err == nil && at < len(content); at += page {
			if part := content[at:min(at+page, len(content))]; !allZero(part) {
				_, err = out.WriteAt(part, int64(at))
			}
		}
		if err := errors.Join(err, out.Close()); err != nil {
			t.Fatal(err)
		}
	}
}

func allZero(b []byte) bool { return !slices.ContainsFunc(b, func(c byte) bool { return c != 0 }) }

// An opener opens directories in a child process, which it restarts after a crash.
type opener struct {
	t *testing.T
	f *dirImage
	p *process
	n int

	rejected, intact int
}

// open opens the image with one file replaced and checks the outcome.
func (o *opener) open(what, name string, replacement []byte) {
	o.t.Helper()
	o.n++
	dir := filepath.Join(o.t.TempDir(), fmt.Sprint(o.n))
	o.f.writeTo(o.t, dir, name, replacement)
	defer os.RemoveAll(dir)
	if o.p == nil {
		o.p = spawn(o.t, "open", openArgs{o.f.history})
	}
	o.p.send(dir)
	var got openResult
	if !o.p.receive(&got) {
		o.t.Errorf("%s: process exited: %v\n%.3000s", what, o.p.Err(), o.p.Log())
		o.p = nil
		return
	}
	switch {
	case got.Err != "" && !got.Documented:
		o.t.Errorf("%s: start: got %v, want %v", what, got.Err, scheduler.ErrCorrupt)
	case got.Err != "":
		o.rejected++
	case len(got.Mismatches) > 0:
		o.t.Errorf("%s: opened with %d mismatches: %v", what, len(got.Mismatches), got.Mismatches[0])
	default:
		o.intact++
	}
}

// corruptionRounds returns how often each kind of corruption is applied to each file.
func corruptionRounds(t *testing.T) int {
	t.Helper()
	return max(thorough.Rounds(t, 1, 3), *rounds/4)
}

// withImages runs a corruption test on the data directories of a killed and of a
// drained process.
func withImages(t *testing.T, bolt bool, corrupt func(o *opener, rnd *rand.Rand, drained bool)) {
	t.Helper()
	t.Parallel()
	for _, drained := range []bool{false, true} {
		t.Run(map[bool]string{false: "after_kill", true: "after_drain"}[drained], func(t *testing.T) {
			t.Parallel()
			o := &opener{t: t, f: captureImage(t, bolt, drained)}
			o.open("no corruption", "", nil)
			if o.intact != 1 {
				t.Fatal("cannot open the intact directory")
			}
			randSeed := uint64(*seed)
			if randSeed == 0 {
				randSeed = uint64(time.Now().UnixNano())
			}
			t.Logf("seed %d", randSeed)
			corrupt(o, rand.New(rand.NewPCG(randSeed, 1)), drained)
			t.Logf("%d corruptions: %d rejected, %d did not affect acknowledged data", o.n-1, o.rejected, o.intact-1)
		})
	}
}

// A corruption modifies the page at an offset. It returns a description and the new
// file content.
type corruption func(rnd *rand.Rand, content []byte, at int) (what string, bad []byte)

func flipBit(rnd *rand.Rand, content []byte, at int) (what string, bad []byte) {
	at += rnd.IntN(page)
	bad = bytes.Clone(content)
	bad[at] ^= 1 << rnd.IntN(8)
	return fmt.Sprintf("a bit flipped at %d", at), bad
}

func zeroSector(rnd *rand.Rand, content []byte, at int) (what string, bad []byte) {
	at += 512 * rnd.IntN(page/512)
	bad = bytes.Clone(content)
	clear(bad[at : at+512])
	return fmt.Sprintf("a sector zeroed at %d", at), bad
}

func truncate(rnd *rand.Rand, content []byte, at int) (what string, bad []byte) {
	at += rnd.IntN(page)
	return fmt.Sprintf("its tail truncated at %d", at), content[:at:at]
}

// corrupt applies each corruption to a file n times and opens the directory each time.
func (o *opener) corrupt(rnd *rand.Rand, name string, n int, corruptions ...corruption) {
	o.t.Helper()
	content := o.f.files[name]
	used := usedPages(content)
	for range n {
		for _, h := range corruptions {
			what, bad := h(rnd, content, used[rnd.IntN(len(used))]*page)
			o.open(name+" with "+what, name, bad)
		}
	}
}

func TestLongCorruption_RejectedOrRepaired(t *testing.T) {
	withImages(t, true, func(o *opener, rnd *rand.Rand, _ bool) {
		for _, name := range []string{"state.db", "raft.db"} {
			o.corrupt(rnd, name, corruptionRounds(o.t), flipBit, zeroSector, truncate)
			o.open(name+" truncated to zero", name, []byte{})
			for meta := range 2 {
				bad := bytes.Clone(o.f.files[name])
				bad[meta*page+20] ^= 1
				o.open(fmt.Sprintf("%s with corrupt meta page %d", name, meta), name, bad)
			}
		}
	})
}

// After a kill, a lost sector is indistinguishable from a torn write, so that case
// is only tested after a drain.
func TestLongCorruption_SegmentsRejectedOrRepaired(t *testing.T) {
	withImages(t, false, func(o *opener, rnd *rand.Rand, drained bool) {
		corruptions := []corruption{flipBit}
		if drained {
			corruptions = append(corruptions, zeroSector, truncate)
		}
		for _, name := range slices.Sorted(maps.Keys(o.f.files)) {
			if filepath.Dir(name) != "log" || allZero(o.f.files[name]) {
				continue
			}
			o.corrupt(rnd, name, 2*corruptionRounds(o.t), corruptions...)
			o.open(name+" is missing", name, nil)
		}
	})
}

func usedPages(b []byte) (used []int) {
	for at := 0; at+page <= len(b); at += page {
		if !allZero(b[at : at+page]) {
			used = append(used, at/page)
		}
	}
	return used
}

func TestLongCorruption_MissingFileRejectedOrRebuilt(t *testing.T) {
	t.Parallel()
	for _, drained := range []bool{false, true} {
		f := captureImage(t, true, drained)
		o := &opener{t: t, f: f}
		o.open("raft.db is missing", "raft.db", nil)
		o.open("state.db is missing", "state.db", nil)
		o.open("node-id is missing", "node-id", nil)
	}
}

// Raft does not checksum the entry type and skips unknown and no-op types, so a
// corrupt type could silently drop a command.
func TestLongCorruption_EntryTypeRejected(t *testing.T) {
	t.Parallel()
	f := captureImage(t, true, false)
	o := &opener{t: t, f: f}
	for kind := byte(1); kind < 9; kind++ {
		path := filepath.Join(t.TempDir(), "raft.db")
		if err := os.WriteFile(path, f.files["raft.db"], 0o600); err != nil {
			t.Fatal(err)
		}
		db, err := bbolt.Open(path, 0o600, &bbolt.Options{NoFreelistSync: true})
		if err != nil {
			t.Fatal(err)
		}
		err = db.Update(func(tx *bbolt.Tx) error {
			logs := tx.Bucket([]byte("logs"))
			k, v := logs.Cursor().Last()
			v = bytes.Clone(v)
			at := bytes.Index(v, []byte("Type")) + len("Type")
			if v[at] != 0 {
				return fmt.Errorf("last entry has type %d, want a command", v[at])
			}
			v[at] = kind
			return logs.Put(bytes.Clone(k), v)
		})
		if err := errors.Join(err, db.Close()); err != nil {
			t.Fatal(err)
		}
		o.open(fmt.Sprintf("last entry with type %d", kind), "raft.db", readFile(t, path))
	}
	if o.rejected != 8 {
		t.Errorf("rejected = %d, want 8", o.rejected)
	}
}
