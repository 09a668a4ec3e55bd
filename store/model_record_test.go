package store_test

import (
	"bytes"
	"testing"

	"github.com/escapement-go/scheduler/store"
)

func putRecord(version uint64, data string) *store.PutRecord {
	return &store.PutRecord{Record: store.Record{Space: "notes", Key: "k", Version: version, Data: []byte(data)}}
}

func TestPutRecord_ComparesAndSwaps(t *testing.T) {
	m := newMachine(t)
	put := func(p *store.PutRecord) store.Result {
		t.Helper()
		return m.do(store.Command{Kind: store.KindPutRecord, Record: p})
	}

	first := put(putRecord(0, "one"))
	if first.Code != store.OK || first.N == 0 {
		t.Fatalf("create: %+v", first)
	}
	if got := put(putRecord(0, "two")); got.Code != store.CodeConflict || got.N != first.N {
		t.Errorf("second create: %+v, want a conflict with version %d", got, first.N)
	}
	second := put(putRecord(first.N, "two"))
	if second.Code != store.OK || second.N <= first.N {
		t.Errorf("update: %+v, want a version above %d", second, first.N)
	}
	if got := put(putRecord(first.N, "three")); got.Code != store.CodeConflict {
		t.Errorf("stale update: %+v, want a conflict", got)
	}

	gone := putRecord(second.N, "")
	gone.Delete = true
	if got := put(gone); got.Code != store.OK || m.s.Record("notes", "k") != nil {
		t.Errorf("delete: %+v, record = %v, want nil", got, m.s.Record("notes", "k"))
	}
	if again := put(putRecord(0, "one")); again.N <= second.N {
		t.Errorf("recreate: version %d, want a new one", again.N)
	}
}

func TestPutRecord_EnforcesSizeLimits(t *testing.T) {
	m := newMachine(t)
	large := putRecord(0, string(bytes.Repeat([]byte("x"), store.MaxRecord+1)))
	if got := m.do(store.Command{Kind: store.KindPutRecord, Record: large}); got.Code != store.CodeFull {
		t.Errorf("oversized record: %+v, want CodeFull", got)
	}
	for n := 0; ; n++ {
		p := putRecord(0, string(bytes.Repeat([]byte("x"), store.MaxRecord)))
		p.Record.Key = string(rune('a' + n))
		got := m.do(store.Command{Kind: store.KindPutRecord, Record: p})
		if got.Code == store.CodeFull {
			break
		}
		if got.Code != store.OK || n > store.MaxRecords/store.MaxRecord {
			t.Fatalf("record %d: %+v", n, got)
		}
	}
}

func TestPutRecord_RejectsAuditNamespace(t *testing.T) {
	m := newMachine(t)
	p := putRecord(0, "x")
	p.Record.Space = "\x01audit"
	if got := m.do(store.Command{Kind: store.KindPutRecord, Record: p}); got.Code != store.CodeInvalid {
		t.Errorf("got %+v, want CodeInvalid", got)
	}
}
