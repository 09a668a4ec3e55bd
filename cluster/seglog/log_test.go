package seglog_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/escapement-go/scheduler/cluster/seglog"
)

func wantError(t *testing.T, err, want error) {
	t.Helper()
	if !errors.Is(err, want) {
		t.Errorf("got error %v, want %v", err, want)
	}
}

func TestOpen_DirectoryInUse(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "a", "b")
	l := open(t, dir)
	_, err := seglog.Open(dir)
	wantError(t, err, seglog.ErrInUse)
	closeLog(t, l)
	closeLog(t, open(t, dir))
}

func TestLog_RejectsInvalidCalls(t *testing.T) {
	l := open(t, t.TempDir(), small...)
	store(t, l, entries(10, 1, 5, 100)...)
	wantError(t, l.StoreLog(entry(16, 1, 1)), seglog.ErrNotNext)
	wantError(t, l.StoreLog(entry(14, 1, 1)), seglog.ErrNotNext)
	wantError(t, l.StoreLogs([]*raft.Log{entry(15, 1, 1), entry(17, 1, 1)}), seglog.ErrNotNext)
	wantError(t, l.DeleteRange(11, 13), seglog.ErrMiddle)
	wantError(t, l.Set([]byte("k"), make([]byte, 1<<20)), seglog.ErrTooLarge)
	_, err := l.Get([]byte("k"))
	wantError(t, err, seglog.ErrKeyNotFound)
	if got, want := fmt.Sprint(err), "not found"; got != want {
		t.Errorf("got error %q, want %q, which Raft matches", got, want)
	}
	wantLogs(t, l, entries(10, 1, 5, 100))

	closeLog(t, l)
	closeLog(t, l)
	wantError(t, l.StoreLog(entry(15, 1, 1)), seglog.ErrClosed)
	wantError(t, l.DeleteRange(10, 10), seglog.ErrClosed)
	wantError(t, l.Set(nil, nil), seglog.ErrClosed)
	wantError(t, l.GetLog(10, new(raft.Log)), seglog.ErrClosed)
	_, err = l.LastIndex()
	wantError(t, err, seglog.ErrClosed)
}

func TestLog_DataIsACopy(t *testing.T) {
	l := open(t, t.TempDir())
	e, want := entry(1, 1, 100), entry(1, 1, 100)
	store(t, l, e)
	clear(e.Data)
	var got raft.Log
	for range 2 {
		if err := l.GetLog(1, &got); err != nil || !equal(&got, want) {
			t.Fatalf("got %+v, %v, want %+v", got, err, want)
		}
		clear(got.Data)
	}
}

func TestLongLog_LargeCalls(t *testing.T) {
	dir := t.TempDir()
	l := open(t, dir)
	want := append(entries(1, 1, 70, 64<<10), entry(71, 1, 5<<20), entry(72, 1, 10))
	store(t, l, want[:70]...)
	store(t, l, want[70])
	store(t, l, want[71])
	wantLogs(t, l, want)
	closeLog(t, l)
	wantLogs(t, open(t, dir), want)
}

// countingDir records the sizes of the writes to each file.
type countingDir struct {
	seglog.Directory
	mu     sync.Mutex
	writes map[string][]int
}

func (d *countingDir) Create(name string) (seglog.File, error) {
	f, err := d.Directory.Create(name)
	return &countingFile{f, d, name}, err
}

type countingFile struct {
	seglog.File
	in   *countingDir
	name string
}

func (c *countingFile) WriteAt(b []byte, off int64) (int, error) {
	c.in.mu.Lock()
	c.in.writes[c.name] = append(c.in.writes[c.name], len(b))
	c.in.mu.Unlock()
	return c.File.WriteAt(b, off)
}

func TestLog_OnlySmallAppendsWriteZerosAhead(t *testing.T) {
	// 1,800 KiB of small appends use up 512 KiB of zeros three times.
	for size, want := range map[int]int{10 << 10: 3, 900 << 10: 0} {
		device := newDisk()
		device.canAllocate = true
		d := &countingDir{Directory: device, writes: make(map[string][]int)}
		l, err := seglog.OpenIn(d, seglog.WithFirstSegmentBytes(1<<20))
		if err != nil {
			t.Fatal(err)
		}
		store(t, l, entry(1, 1, 1500<<10)) // waits for a second segment, which is not filled
		for _, e := range entries(2, 1, 1800<<10/size, size) {
			store(t, l, e)
		}
		closeLog(t, l)

		got := 0
		for _, n := range d.writes[fmt.Sprintf("%016x.seg", 2)][2:] { // skip the header and first entry
			if n > size+sector {
				got++
			}
		}
		if got != want {
			t.Errorf("%d appends of %d bytes wrote zeros, want %d", got, size, want)
		}
	}
}

// Each write is synced, so many would make a slow disk look hung.
func TestLog_UrgentSegmentUsesFewWrites(t *testing.T) {
	// The entry takes one write, and so does the first MiB or each MiB.
	for canAllocate, want := range map[bool]int{true: 2, false: 6} {
		device := newDisk()
		device.canAllocate = canAllocate
		d := &countingDir{Directory: device, writes: make(map[string][]int)}
		l, err := seglog.OpenIn(d)
		if err != nil {
			t.Fatal(err)
		}
		store(t, l, entry(1, 1, 4<<20)) // larger than the first segment
		closeLog(t, l)
		if got := len(d.writes[fmt.Sprintf("%016x.seg", 2)]); got == 0 || got > want {
			t.Errorf("canAllocate=%v: got %d writes, want 1 to %d", canAllocate, got, want)
		}
	}
}

// The new entry is exactly the size of the first deleted one.
func TestLog_DeletedSuffixNeverReappears(t *testing.T) {
	dir := t.TempDir()
	l := open(t, dir)
	for i := range uint64(9) {
		store(t, l, entry(i+1, 1, 200))
	}
	if err := l.DeleteRange(4, 9); err != nil {
		t.Fatal(err)
	}
	store(t, l, entry(4, 2, 200))
	closeLog(t, l)
	wantLogs(t, open(t, dir), append(entries(1, 1, 3, 200), entry(4, 2, 200)))
}

func TestLog_PrefixDeletionReclaimsSpace(t *testing.T) {
	dir := t.TempDir()
	l := open(t, dir, small...)
	for i := range uint64(100) {
		store(t, l, entry(i+1, 1, 3000))
	}
	if got, minSize := l.Bytes(), int64(300_000); got < minSize || got > minSize*11/10 {
		t.Errorf("got %d bytes, want a little more than %d", got, minSize)
	}
	if err := l.DeleteRange(1, 98); err != nil {
		t.Fatal(err)
	}
	if got := l.Bytes(); got < 6000 || got > 6500 {
		t.Errorf("got %d bytes, want a little more than 6000", got)
	}
	closeLog(t, l)
	files, err := filepath.Glob(filepath.Join(dir, "*.seg"))
	if err != nil || len(files) > 3 {
		t.Errorf("got segments %v, %v, want 3 at most", files, err)
	}
}

func TestLog_ReadersWritersAndTruncation(t *testing.T) {
	l := open(t, t.TempDir(), small...)
	const n = 400
	store(t, l, entry(1, 1, 700))
	var wg sync.WaitGroup
	done := make(chan struct{})
	for range 2 {
		wg.Go(func() {
			for {
				select {
				case <-done:
					return
				default:
				}
				first, last := bounds(t, l)
				for i := first; i <= last; i++ {
					var e raft.Log
					err := l.GetLog(i, &e)
					if err != nil && !errors.Is(err, raft.ErrLogNotFound) || err == nil && !equal(&e, entry(i, 1, 700)) {
						t.Errorf("get %d: got %v, %v", i, e, err)
						return
					}
				}
				_ = l.Bytes()
			}
		})
	}
	wg.Go(func() {
		for {
			select {
			case <-done:
				return
			default:
			}
			if first, last := bounds(t, l); last > first+30 {
				if err := l.DeleteRange(first, last-30); err != nil {
					t.Errorf("delete: %v", err)
				}
			}
			if err := l.SetUint64([]byte("CurrentTerm"), 1); err != nil {
				t.Errorf("set: %v", err)
			}
		}
	})
	for i := uint64(2); i <= n; i++ {
		store(t, l, entry(i, 1, 700))
	}
	close(done)
	wg.Wait()
	if _, last := bounds(t, l); last != n {
		t.Errorf("got last index %d, want %d", last, n)
	}
}

// testdata/v1 was written by format version 1 and must never change.
func TestOpen_Format1(t *testing.T) {
	want := state{values: map[string]uint64{"CurrentTerm": 7}}
	want.logs = append(append(entries(4, 1, 3, 600), entries(7, 2, 2, 30)...), entry(9, 2, 0))
	golden := filepath.Join("testdata", "v1")
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(golden)); err != nil {
		t.Fatal(err)
	}
	if err := want.check(t, open(t, dir, small...)); err != nil {
		t.Error(err)
	}
}

func TestOpen_UnknownVersion(t *testing.T) {
	for _, part := range []string{"meta", ".seg"} {
		d, _ := filled(t, true)
		for name, node := range d.names {
			if strings.HasSuffix(name, part) {
				seglog.SetVersion(node.written, 2)
			}
		}
		_, err := seglog.OpenIn(d, small...)
		var v *seglog.VersionError
		if !errors.As(err, &v) || !strings.HasSuffix(v.File, part) || v.Version != 2 {
			t.Errorf("got error %v, want a VersionError of %s", err, part)
		}
	}
}
