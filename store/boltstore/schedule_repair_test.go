package boltstore_test

import (
	"bytes"
	"errors"
	"testing"

	"github.com/google/go-cmp/cmp"
	"go.etcd.io/bbolt"

	"github.com/escapement-go/scheduler/internal/dirlock"
	"github.com/escapement-go/scheduler/internal/storebridge"
	"github.com/escapement-go/scheduler/internal/storebridge/storeops"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/boltstore"
)

// repairingNode returns a node whose state can rebuild its pages, with schedules in both forms.
func repairingNode(t *testing.T) (*scheduleNode, *scheduleWorkload) {
	t.Helper()
	w, n := newScheduleWorkload(2, store.Level6), newScheduleNode(t, enableScheduleScan)
	n.state = store.NewEvictingState(&store.Eviction{CacheBytes: store.DefaultCacheBytes, Source: n.db})
	n.play(w, 25)
	n.flush()
	w.level, w.extend = store.Level7, w.withBulkOperations
	n.play(w, 15)
	n.flush()
	return n, w
}

// editClosed changes the database, and reopens it without loading the state.
func (n *scheduleNode) editClosed(edit func(*bbolt.Tx) error) {
	n.t.Helper()
	noError(n.t, n.db.Close())
	editDatabase(n.t, n.dir, edit)
	var err error
	n.db, err = boltstore.Open(n.dir, boltstore.Options{})
	noError(n.t, err)
}

func TestRepairSchedules_RestoresPagesAsLastFlushed(t *testing.T) {
	n, w := repairingNode(t)
	first := make([]byte, 8)
	for _, tc := range []struct {
		name    string
		corrupt func(b *bbolt.Bucket, row, stale []byte) error
	}{
		{"flipped bit", func(b *bbolt.Bucket, row, _ []byte) error { row[len(row)/2] ^= 4; return b.Put(first, row) }},
		{"stale row", func(b *bbolt.Bucket, _, stale []byte) error { return b.Put(first, stale) }},
		{"wrong key", func(b *bbolt.Bucket, row, _ []byte) error {
			return errors.Join(b.Delete(first), b.Put([]byte{0: 1, 7: 0}, row))
		}},
	} {
		for _, bucket := range []string{"slots", "definitions"} {
			stale := n.bucketRows(bucket)[string(first)]
			for n.bucketRows(bucket)[string(first)] == stale {
				n.play(w, 5)
				n.flush()
			}
			index, want := n.state.Meta().Index, []map[string]string{n.bucketRows("slots"), n.bucketRows("definitions")}
			n.editClosed(func(tx *bbolt.Tx) error {
				b := tx.Bucket([]byte(bucket))
				return tc.corrupt(b, bytes.Clone(b.Get(first)), []byte(stale))
			})

			// The state is ahead of the file by a pending flush and by later changes.
			n.play(w, 5)
			pending := n.state.TakeFlush()
			n.play(w, 5)
			rows, err := storebridge.Bolt[dirlock.Lock](n.db).RepairSchedules(n.db.Verify(t.Context()), index, func(number uint64) (string, []byte) {
				return storeops.Table.FlushedSchedule(n.state, number)
			})
			if got := []map[string]string{n.bucketRows("slots"), n.bucketRows("definitions")}; err != nil || !cmp.Equal(got, want) {
				t.Fatalf("%s in %s: repaired %d rows (%v), want the pages from before the corruption", tc.name, bucket, rows, err)
			}
			noError(t, errors.Join(n.db.Verify(t.Context()), n.db.Commit(pending, nil)))
			pending.Rest()
			n.state.Flushed(pending)
		}
	}

	want := describeSchedules(n.state)
	n.restart()
	if diff := cmp.Diff(want, describeSchedules(n.state)); diff != "" {
		t.Errorf("after a restart (-want +got):\n%s", diff)
	}
}

func TestRepairSchedules_RejectsIncompleteSource(t *testing.T) {
	n, _ := pagedNode(t, 40)
	want, cause := n.bucketRows("definitions"), &store.CorruptError{Bucket: "slots"}
	_, err := storebridge.Bolt[dirlock.Lock](n.db).RepairSchedules(cause, n.state.Meta().Index, func(uint64) (string, []byte) { return "", nil })
	if !errors.Is(err, store.ErrCorrupt) || !cmp.Equal(n.bucketRows("definitions"), want) {
		t.Errorf("got %v, want ErrCorrupt and no change", err)
	}
}
