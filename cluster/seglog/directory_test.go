package seglog_test

import (
	"errors"
	"io"
	"io/fs"
	"slices"
	"testing"

	"github.com/escapement-go/scheduler/cluster/seglog"
)

type directoryFixture struct {
	seglog.Directory
	t *testing.T
}

// onBothDisks runs test on an empty real directory and an empty simulated one.
func onBothDisks(t *testing.T, test func(d directoryFixture)) {
	t.Run("real", func(t *testing.T) {
		dir, err := seglog.OpenDir(t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		test(directoryFixture{dir, t})
	})
	t.Run("simulated", func(t *testing.T) {
		dir := newDisk()
		dir.canAllocate = true
		test(directoryFixture{dir, t})
	})
}

func (d directoryFixture) want(got, want error) {
	d.t.Helper()
	if !errors.Is(got, want) {
		d.t.Fatalf("got error %v, want %v", got, want)
	}
}

func (d directoryFixture) create(name, text string) seglog.File {
	d.t.Helper()
	f, err := d.Create(name)
	d.want(err, nil)
	d.t.Cleanup(func() { f.Close() })
	_, err = f.WriteAt([]byte(text), 0)
	d.want(err, nil)
	return f
}

func (d directoryFixture) wantText(f seglog.File, want string) {
	d.t.Helper()
	size, err := f.Size()
	d.want(err, nil)
	buf := make([]byte, size+1)
	n, err := f.ReadAt(buf, 0)
	d.want(err, io.EOF)
	if got := string(buf[:n]); got != want {
		d.t.Errorf("file holds %q, want %q", got, want)
	}
}

func (d directoryFixture) wantNames(want ...string) {
	d.t.Helper()
	got, err := d.List()
	d.want(err, nil)
	if !slices.Equal(got, want) {
		d.t.Errorf("List() = %q, want %q", got, want)
	}
}

// The crash tests prove nothing where the simulated disk is more lenient than a real one.
func TestDirectory_SimulationMatchesRealDisk(t *testing.T) {
	for name, test := range map[string]func(d directoryFixture){
		"missing file": func(d directoryFixture) {
			_, err := d.Open("a")
			d.want(err, fs.ErrNotExist)
			d.want(d.Remove("a"), fs.ErrNotExist)
			d.want(d.Rename("a", "b"), fs.ErrNotExist)
			d.wantNames()
		},
		"create truncates": func(d directoryFixture) {
			first := d.create("a", "earlier")
			d.wantText(d.create("a", "new"), "new")
			d.wantText(first, "new")
		},
		"rename replaces": func(d directoryFixture) {
			d.want(d.create("b", "old").Close(), nil)
			d.want(d.create("a", "new").Close(), nil)
			d.wantNames("a", "b")
			d.want(d.Rename("a", "b"), nil)
			d.want(d.Sync(), nil)
			d.wantNames("b")
			f, err := d.Open("b")
			d.want(err, nil)
			defer f.Close()
			d.wantText(f, "new")
		},
		"removed file stays open": func(d directoryFixture) {
			f := d.create("a", "text")
			d.want(d.Remove("a"), nil)
			d.wantText(f, "text")
			d.want(f.Close(), nil)
			d.wantNames()
		},
		"gaps read as zeros": func(d directoryFixture) {
			f := d.create("a", "x")
			_, err := f.WriteAt([]byte("y"), 2)
			d.want(err, nil)
			d.want(f.Sync(), nil)
			d.wantText(f, "x\x00y")
			if err := f.Allocate(3, 2); !errors.Is(err, errors.ErrUnsupported) {
				d.want(err, nil)
				d.wantText(f, "x\x00y\x00\x00")
			}
		},
		"closed file": func(d directoryFixture) {
			f := d.create("a", "text")
			d.want(f.Close(), nil)
			_, readErr := f.ReadAt(make([]byte, 1), 0)
			_, writeErr := f.WriteAt([]byte("x"), 0)
			_, sizeErr := f.Size()
			if errs := []error{readErr, writeErr, sizeErr, f.Sync(), f.Close()}; slices.Contains(errs, nil) {
				d.t.Errorf("got %v, want every call to fail", errs)
			}
		},
		"lock is exclusive": func(d directoryFixture) {
			for range 2 {
				held, err := d.Lock()
				d.want(err, nil)
				_, err = d.Lock()
				d.want(err, seglog.ErrInUse)
				d.want(held.Close(), nil)
			}
		},
	} {
		t.Run(name, func(t *testing.T) { onBothDisks(t, test) })
	}
}

func TestOpen_AfterInterruptedFirstOpen(t *testing.T) {
	onBothDisks(t, func(d directoryFixture) {
		d.want(d.create("meta.tmp", "").Close(), nil)
		l, err := seglog.OpenIn(d.Directory)
		d.want(err, nil)
		d.want(l.Close(), nil)
	})
}
