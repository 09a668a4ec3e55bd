package storetest

import (
	"context"
	"io"
	"iter"
	"testing"

	"github.com/escapement-go/scheduler/store"
)

// Backend is the storage interface under test.
type Backend interface {
	Image() (*store.Image, error)
	Commit(f *store.Flush, configuration []byte) error
	Configuration() []byte
	Backup(w io.Writer) (store.Meta, []byte, error)
	Restore(r io.Reader) error
	FinalRun(id store.RunID) (*store.Run, store.SegmentKey, error)
	Runs(ctx context.Context, q *store.Query) iter.Seq2[*store.Run, error]
	Count(ctx context.Context, q *store.Query, by store.Field, exclude []store.Unflushed) (store.Tally, error)
	Ticks(schedule uint64, from, to int64, newestFirst bool) iter.Seq2[*store.Tick, error]
	Versions(schedule uint64) iter.Seq2[*store.ScheduleVersion, error]
	Events(fromIndex uint64) iter.Seq2[store.PackedEvents, error]
	Stats() store.Stats
	Close() error
}

// Bounds holds the size limits with which to open the backend under test.
type Bounds struct {
	JournalBytes int64 // 0: the default
}

// A Place is a backend's storage location. Open returns an empty backend the first
// time, and the committed data afterward. Only one backend is open at a time.
type Place interface {
	Open(tb testing.TB, b Bounds) Backend
}

// Test runs the backend conformance suite as subtests of t. The place function is
// called once per subtest and must return a new, empty [Place].
func Test(t *testing.T, place func(tb testing.TB) Place) {
	t.Helper()
	for _, test := range []struct {
		name string
		run  func(*testing.T, Place)
	}{
		{"empty backend", testEmpty},
		{"commit round trip", testRoundTrip},
		{"finished run moves to history", testFinalMoves},
		{"retrying a finished run deletes its history row", testRetryFinished},
		{"newest history segment takes precedence", testParts},
		{"random changes match model", testRandomChanges},
		{"drop segment", testDrop},
		{"drop and refill segment in one flush", testDropAndRefill},
		{"steps of live workflows outlive their segment", testRetainSteps},
		{"delete finished runs", testDeleteRuns},
		{"list runs by time", testRunsByTime},
		{"list overlapping ticks", testTicks},
		{"read journal from any index", testEvents},
		{"journal size limit", testJournalLimit},
		{"commit is idempotent", testRepeatedCommit},
		{"older flush is rejected", testStaleFlush},
		{"arbitrary keys", testKeys},
		{"backup and restore", testBackup},
		{"corrupt backup is rejected", testCorruptBackup},
		{"concurrent readers and writer", testConcurrent},
		{"closed backend", testClosed},
		{"restart at any flush", testRestarts},
	} {
		t.Run(test.name, func(t *testing.T) { test.run(t, place(t)) })
	}
}
