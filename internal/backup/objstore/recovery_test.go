package objstore_test

import (
	"context"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/backup"
	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/node/storageops"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/store/boltstore"
)

// runOnce starts a node, enqueues n runs and stops it.
func (b *memBucket) runOnce(dir string, n int, more ...scheduler.Option) {
	b.t.Helper()
	s := b.start(dir, more...)
	time.Sleep(6 * time.Second)
	enqueue(b.t, s, n)
	apitest.Shutdown(b.t, s)
	time.Sleep(time.Second)
}

func (b *memBucket) histories() []backup.RestoreTimeline {
	b.t.Helper()
	list, err := b.source().Histories(b.t.Context())
	noError(b.t, err)
	return list
}

// restoreDir creates a data directory from the backups.
func (b *memBucket) restoreDir(at time.Time, asCopy bool) string {
	b.t.Helper()
	dir := b.t.TempDir()
	plan, err := b.source().Open(b.t.Context(), "", at)
	noError(b.t, err)
	_, err = storageops.CreateDataDir(dir, "", func(db *boltstore.Store) (storageops.Provenance, error) {
		_, err := plan.Apply(b.t.Context(), db, nil)
		return storageops.Provenance{Copy: asCopy}, err
	})
	noError(b.t, err)
	return dir
}

func skewed(offset time.Duration) scheduler.Option {
	c := clock.NewSkewedClock(clock.System, offset)
	c.SetSynchronised(false)
	return apitest.Root.Override(bridge.TestOverrides{Clock: c})
}

func TestLongSource_RestoresTimeAfterWrongClock(t *testing.T) {
	for _, offset := range []time.Duration{30 * 24 * time.Hour, 2 * time.Minute, -30 * 24 * time.Hour} {
		t.Run(offset.String(), func(t *testing.T) {
			withBucket(t, func(t *testing.T, b *memBucket) {
				dir := t.TempDir()
				b.runOnce(dir, 1)
				before := time.Now()
				time.Sleep(time.Second)
				b.runOnce(dir, 1)
				wrong := b.start(dir, skewed(offset))
				time.Sleep(3 * time.Second)
				apitest.Shutdown(t, wrong)
				b.runOnce(dir, 5)
				after := time.Now()
				time.Sleep(time.Second)
				b.runOnce(dir, 1)

				b.wantRuns("", before, 1)
				b.wantRuns("", after, 7)
				b.wantRuns("", latest, 8)
			})
		})
	}
}

func TestSource_FailsIfUploadsStoppedBeforeTheTime(t *testing.T) {
	withBucket(t, func(t *testing.T, b *memBucket) {
		s := b.start(t.TempDir())
		enqueue(t, s, 1)
		time.Sleep(time.Minute)
		idle := time.Now()
		b.hang.Store(true)
		time.Sleep(time.Minute)
		enqueue(t, s, 1)
		apitest.Shutdown(t, s)

		b.hang.Store(false)
		b.wantRuns("", idle, 1)
		_, err := b.restore("", time.Now())
		apitest.WantErr(t, "restore", err, scheduler.ErrNotFound)
	})
}

func TestUploader_HoldsHistoryDiscardedByRestore(t *testing.T) {
	withBucket(t, func(t *testing.T, b *memBucket) {
		ctx, dir := t.Context(), t.TempDir()
		b.runOnce(dir, 1)
		at := time.Now()
		time.Sleep(time.Second)
		b.runOnce(dir, 2)
		discarded := b.histories()[0].ID

		s := b.start(b.restoreDir(at, false))
		time.Sleep(2 * policy.Retention)
		wantReason(t, s, discarded+".hold")
		b.wantRuns(discarded, latest, 3)

		noError(t, b.source().ReleaseHold(ctx, discarded))
		apitest.WantErr(t, "second release", b.source().ReleaseHold(ctx, discarded), scheduler.ErrNotFound)
		time.Sleep(policy.Retention)
		wantReason(t, s, "")
		b.wantObjects(discarded, 0)
	})
}

func TestSource_DeleteHistoryKeepsSharedStreams(t *testing.T) {
	withBucket(t, func(t *testing.T, b *memBucket) {
		dir := t.TempDir()
		b.runOnce(dir, 1)
		outdated := apitest.CrashCopy(t, dir)
		b.runOnce(dir, 2)
		b.runOnce(outdated, 0)
		b.wantRuns("", latest, 1)

		list := b.histories()
		noError(t, b.source().DeleteHistory(t.Context(), list[len(list)-1].ID))
		b.wantRuns("", latest, 3)
		noError(t, b.source().DeleteHistory(t.Context(), b.histories()[0].ID))
		b.wantObjects("", 0)
	})
}

func TestAutoRestore_WaitsForIdleInstance(t *testing.T) {
	withBucket(t, func(t *testing.T, b *memBucket) {
		b.start(t.TempDir())
		time.Sleep(2 * time.Minute)
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
		defer cancel()
		s := apitest.NewScheduler(t, b.options(scheduler.WithDataDir(t.TempDir()), scheduler.WithAutoRestore())...)
		apitest.WantErr(t, "start", s.Start(ctx), context.DeadlineExceeded)
	})
}

func TestAutoRestore_ComparesLocationsByPosition(t *testing.T) {
	withBucket(t, func(t *testing.T, b *memBucket) {
		dir, local := t.TempDir(), scheduler.WithBackups(t.TempDir(), time.Hour, 2)
		b.runOnce(dir, 1, local, skewed(time.Hour)) // the older backups have the later timestamps
		b.runOnce(dir, 2)
		s := b.start(t.TempDir(), local, scheduler.WithAutoRestore())
		if got := apitest.Live(t, s); got != 3 {
			t.Errorf("got %d runs, want 3", got)
		}
	})
}

func TestUploader_CopyWritesNothingNextToItsSource(t *testing.T) {
	withBucket(t, func(t *testing.T, b *memBucket) {
		enqueue(t, b.start(t.TempDir()), 1)
		staging := b.start(b.restoreDir(latest, true))
		enqueue(t, staging, 2)
		wantReason(t, staging, "is a copy of")
		b.wantObjects("stream.json", 1)
	})
}

func TestUploader_CopiedDirectoryDoesNotSupersedeIdleInstance(t *testing.T) {
	withBucket(t, func(t *testing.T, b *memBucket) {
		dir := t.TempDir()
		enqueue(t, b.start(dir), 1)
		b.runOnce(apitest.CrashCopy(t, dir), 2)
		time.Sleep(2 * time.Minute)
		b.wantRuns("", latest, 1)
	})
}
