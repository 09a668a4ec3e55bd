package runs_test

import (
	"context"
	"errors"
	"io"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/sim"
	"github.com/escapement-go/scheduler/store"
)

// flushAndWantEvicted flushes s and checks that this evicted a run's payload.
func flushAndWantEvicted(t *testing.T, s *scheduler.Scheduler, id scheduler.RunID) {
	t.Helper()
	replica := apitest.Root.Node(s).Replica
	apitest.WantErr(t, "Flush", replica.Raft().Flush(t.Context()), nil)
	synctest.Wait()
	replica.View(func(st *store.State) {
		if !st.LiveRun(store.RunID(id)).Evicted() {
			t.Errorf("run %v is not evicted", id)
		}
	})
}

// wantInputVisible checks that lookups and searches see a run's input.
func wantInputVisible(t *testing.T, s *scheduler.Scheduler, id scheduler.RunID, input string) {
	t.Helper()
	filter := scheduler.RunFilter{Text: input}
	runs := append(apitest.Collect(t, s.Runs(t.Context(), filter)), apitest.Get(t, s, id))
	if len(runs) != 2 || slices.ContainsFunc(runs, func(r scheduler.Run) bool { return string(r.Input) != strconv.Quote(input) }) {
		t.Errorf("search found %d runs and Get returned %.40s, want one run with input %.40q", len(runs)-1, runs[len(runs)-1].Input, input)
	}
	if counts, err := s.Count(t.Context(), filter); err != nil || len(counts) != 1 || counts[0].N != 1 {
		t.Errorf("Count: got %+v, %v, want one run", counts, err)
	}
}

func TestBacklog_EvictedPayloadsSurviveEveryTransition(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var seen apitest.LineRecorder
		opts := []scheduler.Option{
			scheduler.WithDataDir(t.TempDir()), apitest.TinyRunCache,
			scheduler.WithOnFailed(func(_ context.Context, r scheduler.Run) { seen.Add("alert %s", r.Input) }),
			scheduler.WithHandler(apitest.Echo, func(ctx context.Context, in string) (string, error) {
				x, progress := scheduler.Current(ctx), 0
				x.Resume(&progress)
				seen.Add("%s at %d", in, progress)
				return "", errors.Join(x.Checkpoint(progress+1), io.ErrUnexpectedEOF)
			}),
		}
		s := apitest.Start(t, opts...)
		id := apitest.Enqueue(t, s, apitest.Echo, "payroll", scheduler.In(time.Minute), apitest.ExactBackoff(time.Minute, 3)).ID()
		canceled := apitest.Enqueue(t, s, apitest.Echo, "mistake", scheduler.In(time.Minute)).ID()
		flushAndWantEvicted(t, s, id)
		wantInputVisible(t, s, id, "payroll")

		apitest.WantErr(t, "Cancel", s.Cancel(t.Context(), canceled), nil)
		wantInputVisible(t, s, canceled, "mistake") // finished, evicted and not yet flushed
		time.Sleep(90 * time.Second)
		apitest.Shutdown(t, s)

		s = apitest.Start(t, opts...)
		flushAndWantEvicted(t, s, id)
		if r, _ := s.Await(t.Context(), id); string(r.Input) != `"payroll"` || r.State != scheduler.Failed {
			t.Errorf("Await: got a %v run with input %s, want a failed run with input payroll", r.State, r.Input)
		}
		time.Sleep(5 * time.Second)
		apitest.WantLines(t, "calls", seen.Take(), "payroll at 0", "payroll at 1", "payroll at 2", `alert "payroll"`)
		wantInputVisible(t, s, id, "payroll")
		wantInputVisible(t, s, canceled, "mistake")
	})
}

func TestLongBacklog_ViewsAndRestoresHaveEvictedInputs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		backups := t.TempDir()
		s := apitest.Start(t, scheduler.WithDataDir(t.TempDir()), scheduler.WithBackups(backups, time.Hour, 1), apitest.TinyRunCache, scheduler.WithTasks("echo"))
		time.Sleep(2 * time.Second)
		began, inputs := time.Now(), make(map[scheduler.RunID]string)
		for i := range 7 { // enough to need the view's temporary file
			input := strings.Repeat(strconv.Itoa(i), 200_000)
			inputs[apitest.Enqueue(t, s, apitest.Echo, input).ID()] = input
		}
		time.Sleep(2 * time.Second)

		view, err := s.At(t.Context(), time.Now())
		if err != nil {
			t.Fatal(err)
		}
		apitest.WantErr(t, "Export", s.Export(t.Context(), io.Discard, began, time.Now()), nil)
		dir := t.TempDir()
		apitest.WantErr(t, "RestoreAt", scheduler.RestoreAt(dir, backups, time.Time{}, ""), nil)
		restored := apitest.Start(t, scheduler.WithDataDir(dir), apitest.TinyRunCache)
		for id, input := range inputs {
			for _, s := range []*scheduler.Scheduler{view, restored} {
				flushAndWantEvicted(t, s, id)
				wantInputVisible(t, s, id, input)
			}
		}
	})
}

// slowReads is storage that takes a second to read evicted runs.
type slowReads struct {
	replica.Storage
	largestFlush atomic.Int64 // payload bytes
}

func (s *slowReads) StoredRuns(ids []store.RunID) ([]*store.Run, error) {
	time.Sleep(time.Second)
	return s.Storage.StoredRuns(ids)
}

func (s *slowReads) Commit(f *store.Flush, configuration []byte) error {
	var size int64
	for _, c := range f.Runs {
		size += int64(c.Run.PayloadBytes())
	}
	s.largestFlush.Store(max(s.largestFlush.Load(), size))
	return s.Storage.Commit(f, configuration)
}

func withSlowReads() (scheduler.Option, *slowReads) {
	mount := sim.NewDisk(1, time.Millisecond, 2*time.Millisecond).Mount()
	storage := &slowReads{Storage: mount.OpenStorage(nil)}
	return apitest.WithDisk(mount.OpenLog, func() (replica.Storage, error) { return storage, nil }), storage
}

func TestBacklog_SlowLoadKeepsOrderAndCancellation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var seen apitest.LineRecorder
		disk, _ := withSlowReads()
		s := apitest.Start(t, disk, apitest.TinyRunCache, scheduler.WithConcurrency(4),
			scheduler.WithHandler(apitest.Echo, func(_ context.Context, in string) (string, error) { seen.Add("%s", in); return "", nil }))
		id := apitest.Enqueue(t, s, apitest.Echo, "canceled", scheduler.In(time.Minute)).ID()
		apitest.Enqueue(t, s, apitest.Echo, "evicted", scheduler.In(time.Minute))

		time.Sleep(time.Minute + 100*time.Millisecond) // both are leased and being loaded
		apitest.Enqueue(t, s, apitest.Echo, "new")
		cancel := store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: store.RunID(id)}}
		apitest.WantErr(t, "cancel", apitest.Root.Node(s).Replica.Call(t.Context(), cancel), nil)
		synctest.Wait()
		apitest.WantLines(t, "calls during the load", seen.Take())

		time.Sleep(5 * time.Second)
		apitest.WantLines(t, "calls", slices.Sorted(slices.Values(seen.Take())), "evicted", "new")
	})
}

func TestBacklog_ShutdownWaitsForRunsBeingLoaded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk, storage := withSlowReads()
		s := apitest.Start(t, disk, apitest.TinyRunCache, scheduler.WithHandler(apitest.Echo, apitest.Echoes))
		id := apitest.Enqueue(t, s, apitest.Echo, "in", scheduler.In(time.Minute)).ID()
		time.Sleep(time.Minute + 100*time.Millisecond)
		apitest.Shutdown(t, s)

		runs, err := storage.StoredRuns([]store.RunID{store.RunID(id)})
		if err != nil || runs[0].State == store.Running {
			t.Errorf("the run is still leased after shutdown (%v)", err)
		}
	})
}

// One entry expires 8 MiB of inputs, and the next waits until those are being flushed.
func TestLongBacklog_ExpiryIsFlushedInBoundedCommits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const runs, size = 30, 1_000_000
		disk, storage := withSlowReads()
		s := apitest.Start(t, disk, apitest.TinyRunCache, scheduler.WithMaxPayload(1<<20), scheduler.WithTasks("echo"))
		for range runs {
			apitest.Enqueue(t, s, apitest.Echo, strings.Repeat("x", size), scheduler.ExpireAfter(time.Minute))
		}

		time.Sleep(2 * time.Minute)
		if got := apitest.Live(t, s); got != 0 {
			t.Errorf("%d runs did not expire", got)
		}
		if got, want := storage.largestFlush.Load()/size, int64(8<<20/size+1); got > want {
			t.Errorf("a flush has %d inputs, want at most %d", got, want)
		}
	})
}

func TestBacklog_LimitsInputsLoadedAhead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const runs, size = 12, 1_000_000
		disk, _ := withSlowReads()
		s := apitest.Start(t, disk, apitest.TinyRunCache, scheduler.WithMaxPayload(1<<20),
			scheduler.WithHandler(apitest.Echo, func(context.Context, string) (string, error) { return "", nil }))
		due := time.Now().Add(time.Minute)
		for range runs {
			apitest.Enqueue(t, s, apitest.Echo, strings.Repeat("x", size), scheduler.At(due))
		}

		time.Sleep(time.Until(due) - 10*time.Millisecond)
		apitest.Root.Node(s).Replica.View(func(st *store.State) {
			if got, want := len(slices.Collect(st.LeasedRuns())), 8<<20/size+1; got != want {
				t.Errorf("%d runs were leased early, want %d", got, want)
			}
		})
		time.Sleep(time.Minute)
		if got := apitest.Live(t, s); got != 0 {
			t.Errorf("%d runs did not finish", got)
		}
	})
}

func TestBacklog_CleanupDoesNotWaitForUndeliveredStep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var seen apitest.LineRecorder
		flow := scheduler.NewJob[int]("flow")
		disk, _ := withSlowReads()
		s := apitest.Start(t, disk, scheduler.WithRunCache(1),
			scheduler.WithHandler(apitest.Echo, func(_ context.Context, in string) (string, error) { seen.Add("%s", in); return "", nil }),
			scheduler.WithFunc(flow, func(ctx context.Context, _ int) error {
				apitest.Echo.Step(ctx, "work", "work", scheduler.In(time.Minute))
				apitest.Echo.Step(ctx, "cleanup", "cleanup", scheduler.Finally())
				return nil
			}))
		id := apitest.Enqueue(t, s, flow, 0).ID()

		time.Sleep(time.Minute + 100*time.Millisecond) // the step is leased and being loaded
		cancel := store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: store.RunID(id)}}
		apitest.WantErr(t, "cancel", apitest.Root.Node(s).Replica.Call(t.Context(), cancel), nil)
		time.Sleep(10 * time.Second)
		apitest.WantLines(t, "calls", seen.Take(), "cleanup")
	})
}

func TestLongBacklog_ClockCorrectionIsFlushedInBoundedCommits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const runs, size = 20, 1_000_000
		disk, wall := sim.NewDisk(1, time.Millisecond, 2*time.Millisecond), apitest.ClockAt(time.Now())
		start := func() (*scheduler.Scheduler, *slowReads) {
			mount := disk.Mount()
			storage := &slowReads{Storage: mount.OpenStorage(nil)}
			return apitest.Start(t, apitest.WithDisk(mount.OpenLog, func() (replica.Storage, error) { return storage, nil }),
				apitest.WithClock(wall), apitest.TinyRunCache, scheduler.WithMaxPayload(1<<20), scheduler.WithNodeID("a"),
				scheduler.WithHandler(apitest.Echo, func(context.Context, string) (string, error) { return "", nil })), storage
		}
		s, _ := start()
		for range runs {
			apitest.Enqueue(t, s, apitest.Echo, strings.Repeat("x", size), scheduler.In(5*time.Minute))
		}
		apitest.Shutdown(t, s)

		wall.Step(time.Hour)
		wall.SetSynchronised(false)
		s, storage := start()
		time.Sleep(5 * time.Second)
		wall.Step(-time.Hour)
		wall.SetSynchronised(true)
		time.Sleep(4 * time.Minute)
		if live, flushed := apitest.Live(t, s), storage.largestFlush.Load(); live != runs || flushed == 0 || flushed > runs*size/2 {
			t.Errorf("got %d of %d runs pending and a largest flush of %d bytes, want all pending and at most half of the inputs per flush", live, runs, flushed)
		}

		apitest.Enqueue(t, s, apitest.Echo, "new")
		time.Sleep(2 * time.Minute)
		if got := apitest.Live(t, s); got != 0 {
			t.Errorf("%d runs did not start on time", got)
		}
	})
}

// corruptCommits is storage whose commits fail while corrupt is set.
type corruptCommits struct {
	replica.Storage
	corrupt atomic.Bool
}

func (s *corruptCommits) Commit(f *store.Flush, configuration []byte) error {
	if s.corrupt.Load() {
		return store.ErrCorrupt
	}
	return s.Storage.Commit(f, configuration)
}

func TestBacklog_CallsReportCorruptionFoundByFlush(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		mount := sim.NewDisk(1, time.Millisecond, 2*time.Millisecond).Mount()
		storage := &corruptCommits{Storage: mount.OpenStorage(nil)}
		s := apitest.Start(t, apitest.WithDisk(mount.OpenLog, func() (replica.Storage, error) { return storage, nil }), scheduler.WithTasks("echo"))
		storage.corrupt.Store(true)
		defer storage.corrupt.Store(false)
		id := apitest.Enqueue(t, s, apitest.Echo, "in").ID()

		errs := map[string]error{"Backup": s.Backup(t.Context(), io.Discard), "Cancel": s.Cancel(t.Context(), id)}
		_, errs["Enqueue"] = s.Enqueue(t.Context(), apitest.Echo.With("in"))
		for call, err := range errs {
			apitest.WantErr(t, call, err, scheduler.ErrStorage)
			apitest.WantErr(t, call, err, scheduler.ErrCorrupt)
		}
	})
}

func TestBacklog_KeyDoesNotWaitForUndeliveredRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk, _ := withSlowReads()
		s := apitest.Start(t, disk, apitest.TinyRunCache, scheduler.WithHandler(apitest.Echo, apitest.Echoes))
		id := apitest.Enqueue(t, s, apitest.Echo, "canceled", scheduler.Debounce("key", time.Minute)).ID()

		time.Sleep(time.Minute + 100*time.Millisecond) // the run is leased and being loaded
		cancel := store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: store.RunID(id)}}
		apitest.WantErr(t, "cancel", apitest.Root.Node(s).Replica.Call(t.Context(), cancel), nil)
		next := apitest.Enqueue(t, s, apitest.Echo, "next", scheduler.Debounce("key", time.Second)).ID()
		time.Sleep(30 * time.Second)
		apitest.WantState(t, s, next, scheduler.Succeeded)
	})
}
