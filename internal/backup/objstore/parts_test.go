package objstore_test

import (
	"crypto/sha256"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/encryption"
	"github.com/escapement-go/scheduler/internal/backup"
	"github.com/escapement-go/scheduler/internal/backup/objstore"
	"github.com/escapement-go/scheduler/internal/backup/parts"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/threshold"
	"github.com/escapement-go/scheduler/store/boltstore"
)

// withSmallParts is like withBucket, but nodes seal and split a few kilobytes.
func withSmallParts(t *testing.T, test func(t *testing.T, b *memBucket)) {
	t.Helper()
	t.Cleanup(threshold.Shrink(func(n int) int { return n - 1 }))
	synctest.Test(t, func(t *testing.T) { test(t, &memBucket{t: t, objects: make(map[string][]byte)}) })
}

const orderBytes = 4096

// finish completes runs whose inputs compress to half, and waits until they are sealed.
func finish(t *testing.T, s *scheduler.Scheduler, n int) (ids []scheduler.RunID) {
	t.Helper()
	for i := range n {
		var input []byte
		for len(input) < orderBytes {
			input = fmt.Appendf(input, "%x", sha256.Sum256(fmt.Append(nil, time.Now(), i, len(input))))
		}
		f := apitest.Enqueue(t, s, apitest.Echo, string(input))
		apitest.Wait(t, f)
		ids = append(ids, f.ID())
	}
	time.Sleep(5 * time.Second)
	noError(t, s.SetQueue(t.Context(), time.Now().Format("q150405"), scheduler.Queue{Limit: 1})) // a commit after the idle time
	time.Sleep(2500 * time.Millisecond)
	return ids
}

// awaitSnapshot waits for the next snapshot, and returns the bytes that it added to the bucket.
func (b *memBucket) awaitSnapshot() (written int) {
	b.t.Helper()
	before := b.keys("")
	isNew := func(key string) bool { return !slices.Contains(before, key) }
	for started := time.Now(); !slices.ContainsFunc(b.keys("/snapshots/"), isNew); time.Sleep(time.Second) {
		if time.Since(started) > time.Hour {
			b.t.Fatal("no snapshot was uploaded")
		}
	}
	for _, key := range append(b.keys("/snapshots/"), b.keys(".parts/")...) {
		if isNew(key) {
			written += len(b.get(key))
		}
	}
	return written
}

func (b *memBucket) get(key string) []byte {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.objects[key]
}

// wantFinished restores a history's newest snapshot without fallbacks, and its log.
func (b *memBucket) wantFinished(history string, want int64) {
	b.t.Helper()
	plan, err := b.source().Open(b.t.Context(), history, latest)
	noError(b.t, err)
	db, err := boltstore.Open(b.t.TempDir(), boltstore.Options{})
	noError(b.t, err)
	defer db.Close()
	plan.Fallbacks = nil
	noError(b.t, apitest.ErrOf(plan.Apply(b.t.Context(), db, nil)))
	noError(b.t, db.Verify(b.t.Context()))
	apitest.WantEqual(b.t, "finished runs", db.Stats().FinalRuns, want)

	if corrupt, err := b.source().Verify(b.t.Context(), nil); len(corrupt) > 0 || err != nil {
		b.t.Errorf("verify: %v, %v", corrupt, err)
	}
}

// listedParts returns the keys of the parts that the snapshots list, with their history files.
func (b *memBucket) listedParts() map[string]string {
	b.t.Helper()
	listed := make(map[string]string)
	for _, key := range b.keys(".index") {
		index, err := parts.DecodeIndex(b.get(key))
		noError(b.t, err)
		for _, p := range index.Parts {
			for _, key := range b.keys(p.Name) {
				listed[key] = p.File
			}
		}
	}
	return listed
}

func TestLongUploader_UploadsOnlyNewParts(t *testing.T) {
	for _, name := range []string{"plain", "encrypted"} {
		t.Run(name, func(t *testing.T) {
			withSmallParts(t, func(t *testing.T, b *memBucket) {
				var opts []scheduler.Option
				if key := newKey(t); name == "encrypted" {
					b.readWith(key)
					opts = append(opts, encryption.WithBackupKeys(key))
				}
				dir := t.TempDir()
				s := b.start(dir, opts...)
				finish(t, s, 50)
				b.awaitSnapshot()
				apitest.Shutdown(t, s)

				// The parts outlive the stream that uploaded them.
				s = b.start(dir, opts...)
				for range 5 {
					finish(t, s, 8)
					if written, added := b.awaitSnapshot(), 8*2*orderBytes; written > added {
						t.Errorf("uploaded %d bytes for %d of inputs and results, which compress to at most half", written, added)
					}
				}
				b.wantObjects("stream.json", 1)
				b.wantFinished("", 90)
				if manifest := b.get(b.keys("stream.json")[0]); !strings.Contains(string(manifest), `"version":3`) {
					t.Errorf("earlier releases would accept the manifest %s", manifest)
				}
				wantReason(t, s, "")
			})
		})
	}
}

func TestLongUploader_ReusesPartsWhenLeadershipReturns(t *testing.T) {
	withSmallParts(t, func(t *testing.T, b *memBucket) {
		b.snapshotInterval = 30 * time.Second
		c := apitest.StartDiskCluster(t, func(string) []scheduler.Option { return b.options() })
		finish(t, c.Nodes[c.Leader()], 20)

		// Three nodes lead four times, so one returns.
		for led := make(map[string]bool); ; {
			leader, written := c.Leader(), b.awaitSnapshot()
			if b.wantFinished("", 20); led[leader] {
				if written > 5*orderBytes {
					t.Errorf("uploaded %d bytes, although the bucket has this node's files", written)
				}
				return
			}
			led[leader] = true
			c.Stop(leader)
			c.Nodes[leader] = c.Start(leader)
		}
	})
}

func TestLongUploader_KeepsPartsOfHeldHistoryOnly(t *testing.T) {
	withSmallParts(t, func(t *testing.T, b *memBucket) {
		dir := t.TempDir()
		b.runOnce(dir, 1)
		outdated := apitest.CrashCopy(t, dir)
		s := b.start(dir)
		finish(t, s, 10)
		b.awaitSnapshot()
		apitest.Shutdown(t, s)
		held := b.histories()[0].ID

		s = b.start(outdated)
		finish(t, s, 5)
		b.awaitSnapshot()
		_, err := s.DeleteMany(t.Context(), scheduler.RunFilter{States: []scheduler.RunState{scheduler.Succeeded}})
		noError(t, err)
		noError(t, s.Purge(t.Context()))
		time.Sleep(3 * policy.Retention)
		b.wantFinished(held, 10)
		b.wantFinished("", 0)
		apitest.Shutdown(t, s)

		noError(t, b.source().DeleteHistory(t.Context(), held))
		b.wantFinished("", 0)
		listed := b.listedParts()
		for _, key := range b.keys(".parts/") {
			if file, found := listed[key]; file != "" || !found && strings.HasSuffix(key, held) || len(b.get(key)) > orderBytes {
				t.Errorf("%s remains", key)
			}
		}
	})
}

func TestLongUploader_ResumesSnapshotAndReplacesLostParts(t *testing.T) {
	withSmallParts(t, func(t *testing.T, b *memBucket) {
		s := b.start(t.TempDir())
		finish(t, s, 20)
		b.rejectSnapshots.Store(true)
		time.Sleep(3 * policy.SnapshotInterval)
		b.rejectSnapshots.Store(false)
		if written := b.awaitSnapshot(); written > 5*orderBytes {
			t.Errorf("uploaded %d bytes, although the failed attempts had stored the parts", written)
		}

		for key, file := range b.listedParts() {
			if file != "" {
				b.swap(key, nil)
			}
		}
		if corrupt, err := b.source().Verify(t.Context(), nil); len(corrupt) == 0 || !strings.Contains(corrupt[0].Error(), ".parts/") {
			t.Errorf("verify: %v, %v; want the missing parts", corrupt, err)
		}
		b.awaitSnapshot()
		b.wantFinished("", 20)
	})
}

func TestLongUploader_ReplacesArchivedObjects(t *testing.T) {
	for _, c := range []struct {
		name, archived string
		restart        bool
	}{{"own parts", ".parts/", false}, {"parts of an earlier stream", ".parts/", true}, {"everything", "", true}} {
		t.Run(c.name, func(t *testing.T) {
			withSmallParts(t, func(t *testing.T, b *memBucket) {
				b.snapshotInterval = 4 * backup.CheckInterval // so that only the check can cause the next snapshot
				dir := t.TempDir()
				s := b.start(dir)
				finish(t, s, 5)
				b.awaitSnapshot()
				if c.restart {
					apitest.Shutdown(t, s)
					s = b.start(dir)
				}
				enqueue(t, s, 1)
				for _, key := range b.keys(c.archived) {
					b.archived.Store(key, true)
				}

				time.Sleep(backup.CheckInterval + time.Minute)
				wantReason(t, s, "were removed")
				plan, err := b.source().Open(t.Context(), "", latest)
				noError(t, err)
				db, err := boltstore.Open(t.TempDir(), boltstore.Options{})
				noError(t, err)
				defer db.Close()
				plan.Fallbacks = nil
				noError(t, apitest.ErrOf(plan.Apply(t.Context(), db, nil)))
				noError(t, db.Verify(t.Context()))
				apitest.WantEqual(t, "runs", [2]int64{db.Stats().FinalRuns, db.Stats().LiveRuns}, [2]int64{5, 1})

				// Once the snapshots from before have expired, nothing needs an archived object.
				time.Sleep(time.Hour + 2*b.snapshotInterval)
				wantReason(t, s, "")
				b.wantFinished("", 5)
			})
		})
	}
}

func TestUploader_SuppliesLostHistoryFiles(t *testing.T) {
	withSmallParts(t, func(t *testing.T, b *memBucket) {
		dir := t.TempDir()
		s := b.start(dir)
		ids := finish(t, s, 5)
		b.awaitSnapshot()
		apitest.Shutdown(t, s)

		noError(t, os.RemoveAll(filepath.Join(dir, "history")))
		s = b.start(dir)
		wantReason(t, s, ".seg")
		time.Sleep(time.Minute)
		wantReason(t, s, "")
		for _, id := range ids {
			apitest.WantState(t, s, id, scheduler.Succeeded)
		}
	})
}

func TestLongAutoRestore_NamesArchivedPartsAndKeepsThem(t *testing.T) {
	for name, later := range map[string]string{"parts": ".parts/", "then their index": ".index"} {
		t.Run(name, func(t *testing.T) {
			withSmallParts(t, func(t *testing.T, b *memBucket) {
				s := b.start(t.TempDir())
				ids := finish(t, s, 5)
				time.Sleep(2 * policy.Retention) // the log no longer has the runs
				apitest.Shutdown(t, s)
				replaced, archivedLater := b.histories()[0].ID, b.keys(later)
				var part string
				for key, file := range b.listedParts() {
					if file != "" {
						part = key
					}
				}
				b.archived.Store(part, true)

				var log apitest.LogBuffer
				dir := t.TempDir()
				s = b.start(dir, scheduler.WithAutoRestore(), log.Capture(slog.LevelWarn))
				apitest.WantEqual(t, "warnings with the object and the remedy", log.CountLines(part+": "+objstore.ErrArchived.Error()), 1)
				time.Sleep(time.Minute)
				wantReason(t, s, part)
				wantReason(t, s, "thaw")
				apitest.WantEqual(t, "claims of a repair", log.CountLines("from another node\""), 0)

				for _, key := range archivedLater {
					b.archived.Store(key, true)
				}
				apitest.Shutdown(t, s)
				time.Sleep(policy.Retention)
				s = b.start(dir)
				time.Sleep(2 * policy.Retention)
				b.wantObjects(part, 1)

				b.archived.Clear()
				time.Sleep(3 * policy.Retention)
				for _, id := range ids {
					apitest.WantState(t, s, id, scheduler.Succeeded)
				}
				wantReason(t, s, "")
				b.wantFinished("", 5)
				b.wantObjects(replaced+"/", 0)
			})
		})
	}
}
