package objstore_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/backup"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestUploader_RestartContinuesWithoutSnapshot(t *testing.T) {
	withBucket(t, func(t *testing.T, b *memBucket) {
		dir := t.TempDir()
		var times []time.Time
		for range 3 {
			s := b.start(dir)
			enqueue(t, s, 1)
			times = append(times, time.Now())
			time.Sleep(time.Millisecond)
			apitest.Enqueue(t, s, apitest.Echo, "uploaded by Shutdown", scheduler.In(time.Hour))
			apitest.Shutdown(t, s)
		}

		b.wantObjects("/snapshots/", 1)
		b.wantRuns("", latest, 6)
		for i, at := range times {
			b.wantRuns("", at, int64(2*i+1))
		}
		if list, err := b.source().Histories(t.Context()); len(list) != 1 {
			t.Errorf("got histories %v, %v; want one", list, err)
		}
	})
}

func TestLongUploader_FollowsLeadership(t *testing.T) {
	withBucket(t, func(t *testing.T, b *memBucket) {
		c := apitest.StartDiskCluster(t, func(string) []scheduler.Option { return b.options() })
		for range 3 {
			leader := c.Leader()
			enqueue(t, c.Nodes[leader], 2)
			wantReason(t, c.Nodes[leader], "")
			c.Stop(leader)
			c.Nodes[leader] = c.Start(leader)
		}
		enqueue(t, c.Nodes["a"], 2)
		b.wantObjects("/snapshots/", 1)
		b.wantRuns("", latest, 8)
	})
}

func TestUploader_HungStoreDelaysNoRun(t *testing.T) {
	withBucket(t, func(t *testing.T, b *memBucket) {
		b.hang.Store(true)
		s := b.start(t.TempDir())
		for outage := range int64(2) { // before and after the first upload
			b.hang.Store(true)
			enqueue(t, s, 1)
			began := time.Now()
			_, err := apitest.Enqueue(t, s, apitest.Echo, "now").Wait(t.Context())
			if took := time.Since(began); err != nil || took > 0 {
				t.Errorf("run took %v of virtual time, error %v", took, err)
			}
			time.Sleep(time.Minute)
			wantReason(t, s, "off-site backup failed")

			b.hang.Store(false)
			time.Sleep(time.Minute)
			b.wantRuns("", latest, outage+1)
		}

		b.hang.Store(true)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		began := time.Now()
		if err := s.Shutdown(ctx); err != nil || time.Since(began) > 6*time.Second {
			t.Errorf("shutdown took %v of virtual time, error %v", time.Since(began), err)
		}
	})
}

func TestUploader_RetriesUnacknowledgedUploads(t *testing.T) {
	withBucket(t, func(t *testing.T, b *memBucket) {
		b.loseReplies.Store(true)
		s := b.start(t.TempDir())
		for _, lose := range []bool{true, false, true, false} {
			b.loseReplies.Store(lose)
			enqueue(t, s, 2)
		}
		wantReason(t, s, "")
		b.wantRuns("", latest, 8)
	})
}

func TestUploader_ReportsMissingSnapshot(t *testing.T) {
	withBucket(t, func(t *testing.T, b *memBucket) {
		apitest.Shutdown(t, b.start(t.TempDir()))
		b.rejectSnapshots.Store(true)
		s := b.start(t.TempDir(), scheduler.WithAutoRestore())
		enqueue(t, s, 1)
		wantReason(t, s, "until a snapshot is uploaded")
		plan, err := b.source().Open(t.Context(), "", latest)
		noError(t, err)
		if plan.Snapshot.Close(); len(plan.Warnings) != 1 {
			t.Errorf("got warnings %q, want one", plan.Warnings)
		}

		b.rejectSnapshots.Store(false)
		apitest.Shutdown(t, s)
		b.wantRuns("", latest, 1)
	})
}

func TestUploader_StartsOverAfterObjectsAreDeleted(t *testing.T) {
	withBucket(t, func(t *testing.T, b *memBucket) {
		s := b.start(t.TempDir())
		enqueue(t, s, 2)
		noError(t, b.Delete(t.Context(), b.keys("")))
		time.Sleep(10 * time.Second)
		b.wantRuns("", latest, 2)
	})
}

func TestLongUploader_StartsOverAfterLogIsCompacted(t *testing.T) {
	withBucket(t, func(t *testing.T, b *memBucket) {
		s := b.start(t.TempDir())
		b.hang.Store(true)
		const runs = 2500 // more entries and bytes than the log retains
		for range runs {
			apitest.Enqueue(t, s, apitest.Echo, strings.Repeat("x", 40<<10), scheduler.In(time.Hour))
			time.Sleep(10 * time.Millisecond)
		}

		b.hang.Store(false)
		time.Sleep(time.Minute)
		wantReason(t, s, "")
		b.wantObjects("stream.json", 2)
		b.wantRuns("", latest, runs)
	})
}

func TestLongUploader_TwoInstancesOnOnePrefix(t *testing.T) {
	for _, kind := range []string{"restored", "unrelated"} {
		t.Run(kind, func(t *testing.T) {
			withBucket(t, func(t *testing.T, b *memBucket) {
				dir := t.TempDir()
				first := b.start(dir)
				time.Sleep(2 * time.Second)
				var second *scheduler.Scheduler
				switch kind {
				case "restored":
					second = b.start(b.restoreDir(latest, false))
				default:
					second = b.start(t.TempDir())
					wantReason(t, second, "started empty")
				}

				for range 4 { // long enough for both to prune
					enqueue(t, first, 1)
					enqueue(t, second, 2)
					time.Sleep(4 * time.Minute)
				}
				enqueue(t, first, 1)
				wantReason(t, first, "another instance")

				_, err := b.restore("", latest)
				apitest.WantErr(t, "ambiguous restore", err, scheduler.ErrInvalid)
				list, err := b.source().Histories(t.Context())
				noError(t, err)
				b.wantRuns(list[0].ID, latest, 5)
				b.wantRuns(list[1].ID, latest, 8)

				apitest.Shutdown(t, second)
				time.Sleep(20 * time.Minute)
				if kind == "unrelated" { // never superseded or pruned
					b.wantRuns(list[1].ID, latest, 8)
					return
				}
				b.wantRuns("", latest, 5)
				wantReason(t, first, list[1].ID+".hold")
			})
		})
	}
}

func TestRetention_KeepsWindowAcrossRestartsAndRestores(t *testing.T) {
	withBucket(t, func(t *testing.T, b *memBucket) {
		var dir string
		var times []time.Time
		for i := range 10 {
			if i%4 == 0 {
				dir = t.TempDir() // the disk is lost
			}
			s := b.start(dir, scheduler.WithAutoRestore())
			enqueue(t, s, 1)
			times = append(times, time.Now())
			time.Sleep(3 * time.Minute)
			apitest.Shutdown(t, s)
		}

		for i := 6; i < 10; i++ {
			b.wantRuns("", times[i], int64(i+1))
		}
		_, err := b.restore("", times[3])
		apitest.WantErr(t, "expired time", err, scheduler.ErrNotFound)
		if streams := b.keys("stream.json"); len(streams) > 6 {
			t.Errorf("expired streams remain: %q", streams)
		}
		if corrupt, err := b.source().Verify(t.Context(), nil); len(corrupt) > 0 || err != nil {
			t.Errorf("verify: %v, %v", corrupt, err)
		}
	})
}

func TestAutoRestore_WaitsForActiveInstance(t *testing.T) {
	withBucket(t, func(t *testing.T, b *memBucket) {
		old := b.start(t.TempDir())
		go func() {
			enqueue(t, old, 10)
			apitest.Shutdown(t, old)
		}()
		s := b.start(t.TempDir(), scheduler.WithAutoRestore())
		if got := apitest.Live(t, s); got != 10 {
			t.Errorf("got %d runs, want 10", got)
		}
	})
}

func TestAutoRestore_FailsIfStoreIsUnreachable(t *testing.T) {
	withBucket(t, func(t *testing.T, b *memBucket) {
		b.hang.Store(true)
		s := apitest.NewScheduler(t, b.options(scheduler.WithDataDir(t.TempDir()), scheduler.WithAutoRestore())...)
		apitest.WantErr(t, "start", s.Start(t.Context()), context.DeadlineExceeded)
	})
}

// The inputs exceed the cache of the restore, which therefore replays changes to
// evicted runs.
func TestLongAutoRestore_PreservesEvictedInputs(t *testing.T) {
	withBucket(t, func(t *testing.T, b *memBucket) {
		s := b.start(t.TempDir())
		inputs := make(map[scheduler.RunID]string)
		for i := range 60 {
			input := strings.Repeat("x", 200<<10+i)
			inputs[apitest.Enqueue(t, s, apitest.Echo, input, scheduler.In(time.Hour)).ID()] = input
		}
		time.Sleep(policy.SnapshotInterval + time.Minute)
		_, err := s.CancelMany(t.Context(), scheduler.RunFilter{Tasks: []string{apitest.Echo.Name()}})
		noError(t, err)
		apitest.Shutdown(t, s)

		s = b.start(t.TempDir(), scheduler.WithAutoRestore())
		for id, input := range inputs {
			r, err := s.Get(t.Context(), id)
			noError(t, err)
			if !r.State.Final() || string(r.Input) != `"`+input+`"` {
				t.Errorf("run %v is %v with %d input bytes, want it canceled with its input", id, r.State, len(r.Input))
			}
		}
	})
}

func TestLongUploader_LimitsVersionsOfHeartbeat(t *testing.T) {
	withBucket(t, func(t *testing.T, b *memBucket) {
		s := b.start(t.TempDir())
		enqueue(t, s, 1)
		first := b.keys("heartbeat.json")[0]
		time.Sleep(4*time.Hour + 2*policy.Retention)
		b.wantObjects(first, 0)
		b.wantRuns("", latest, 1)
		wantReason(t, s, "")
	})
}

func TestLongUploader_CheckDoesNotRereadEndedStreams(t *testing.T) {
	withBucket(t, func(t *testing.T, b *memBucket) {
		b.snapshotInterval, b.retention = 20*time.Minute, time.Hour
		dir := t.TempDir()
		for range 42 {
			b.runOnce(dir, 1)
		}
		b.start(dir)
		time.Sleep(b.snapshotInterval + time.Minute)

		b.reads.Store(0)
		time.Sleep(backup.CheckInterval)
		if got := b.reads.Load(); got == 0 || got > 10 {
			t.Errorf("a check of 43 streams took %d requests, want 1 to 10", got)
		}

		time.Sleep(b.retention)
		b.wantObjects("stream.json", 1)
		b.wantRuns("", latest, 42)
	})
}
