package seglog_test

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/escapement-go/scheduler/cluster/seglog"
)

func TestCompact_RemovesDeletedEntriesAndUnusedSpace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		l := open(t, dir, seglog.WithFirstSegmentBytes(8<<10))
		secret := []byte("a deleted input")
		var kept []*raft.Log
		index := uint64(1)
		for _, size := range []int{400 << 10, 10, 10, 10} { // a busy period, then quiet ones
			store(t, l, &raft.Log{Index: index, Term: 1, Data: secret})
			kept = entries(index+1, 1, 4, size)
			store(t, l, kept...)
			time.Sleep(time.Minute) // for the spare segment
			if err := l.DeleteRange(0, index); err != nil {
				t.Fatal(err)
			}
			if err := l.Compact(); err != nil {
				t.Fatal(err)
			}
			wantLogs(t, l, kept)
			if bytes.Contains(readSegments(t, dir), secret) {
				t.Fatalf("the files contain the deleted entry %d", index)
			}
			index += 5
		}

		closeLog(t, l)
		if size := len(readSegments(t, dir)); size > 200<<10 {
			t.Errorf("an almost empty log takes %d bytes", size)
		}
		l = open(t, dir)
		wantLogs(t, l, kept)
		closeLog(t, l)
	})
}

func readSegments(t *testing.T, dir string) (all []byte) {
	t.Helper()
	paths, _ := filepath.Glob(filepath.Join(dir, "*.seg"))
	for _, path := range paths {
		data, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, data...)
	}
	return all
}
