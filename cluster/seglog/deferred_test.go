package seglog_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/escapement-go/scheduler/cluster/seglog"
)

// manySegments writes a log of about ten segments, and returns its directory and entries.
func manySegments(t *testing.T) (string, []*raft.Log) {
	t.Helper()
	dir, all := t.TempDir(), entries(1, 1, 100, 1000)
	l := open(t, dir, small...)
	for i := 0; i < len(all); i += 2 {
		store(t, l, all[i:i+2]...)
	}
	closeLog(t, l)
	return dir, all
}

func TestDeferredScan_ReportsCorruptionAtFirstRead(t *testing.T) {
	for name, damage := range map[string]func(entries []byte){
		"flipped": func(b []byte) { b[100] ^= 1 },
		"zeroed":  func(b []byte) { clear(b[32:]) },
	} {
		t.Run(name, func(t *testing.T) {
			dir, all := manySegments(t)
			oldest := filepath.Join(dir, "0000000000000001.seg")
			b, err := os.ReadFile(oldest)
			if err != nil {
				t.Fatal(err)
			}
			damage(b[4096:])
			if err := os.WriteFile(oldest, b, 0o600); err != nil {
				t.Fatal(err)
			}
			if _, err := seglog.Open(dir, small...); !errors.Is(err, seglog.ErrCorrupt) {
				t.Fatalf("full scan: got error %v, want %v", err, seglog.ErrCorrupt)
			}

			l := open(t, dir, smallDeferred...)
			if err := l.GetLog(1, new(raft.Log)); !errors.Is(err, seglog.ErrCorrupt) {
				t.Errorf("got error %v, want %v", err, seglog.ErrCorrupt)
			}
			if err := l.DeleteRange(1, 20); err != nil {
				t.Fatal(err)
			}
			if err := sameLogs(contents(t, l), all[20:]); err != nil {
				t.Error(err)
			}
		})
	}
}

func TestDeferredScan_ChangesUnreadSegments(t *testing.T) {
	dir, all := manySegments(t)
	l := open(t, dir, smallDeferred...)
	if got := l.Bytes(); got < 100_000 || got > 200_000 {
		t.Errorf("Bytes() = %d, want a little over 100,000", got)
	}

	replacement := entries(42, 2, 30, 1000)
	if err := errors.Join(l.DeleteRange(42, 100), l.DeleteRange(1, 7), l.Compact()); err != nil {
		t.Fatal(err)
	}
	for _, e := range replacement {
		store(t, l, e)
	}
	want := append(all[7:41:41], replacement...)

	for _, opts := range [][]seglog.Option{smallDeferred, small, nil} {
		if err := sameLogs(contents(t, l), want); err != nil {
			t.Fatal(err)
		}
		closeLog(t, l)
		l = open(t, dir, opts...)
	}
}
