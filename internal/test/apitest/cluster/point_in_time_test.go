package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/sim"
)

// dumpState renders the replicated state visible through the query API as lines.
func dumpState(t *testing.T, s *scheduler.Scheduler) (lines []string) {
	t.Helper()
	add := func(format string, args ...any) { lines = append(lines, fmt.Sprintf(format, args...)) }
	for _, r := range apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{})) {
		explanation, err := s.Explain(t.Context(), r.ID)
		if err != nil {
			t.Fatal(err)
		}
		add("run %v %v attempt %d result %s: %s", r.ID, r.State, r.Attempt, r.Result, explanation.Reason)
	}
	for _, sc := range apitest.Collect(t, s.Schedules(t.Context())) {
		add("schedule %s version %d next %v %s", sc.ID, sc.Version, sc.Next, sc.Definition())
		for _, tick := range apitest.Collect(t, s.Ticks(t.Context(), sc.ID, time.Time{}, time.Time{})) {
			add("tick %v %v %v", tick.Nominal, tick.Outcome, tick.Run)
		}
		for _, v := range apitest.Collect(t, s.ScheduleVersions(t.Context(), sc.ID)) {
			add("version %d of %s", v.Version, sc.ID)
		}
	}
	for _, e := range apitest.Collect(t, s.Events(t.Context(), scheduler.EventFilter{})) {
		add("event %d %s %v %s", e.Index, e.Kind, e.Run, e.Schedule)
	}
	counts, err := s.Count(t.Context(), scheduler.RunFilter{}, "state")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range counts {
		add("count %v %d", c.State, c.N)
	}
	stats := apitest.Stats(t, s)
	add("%d live, %d ended, %d schedules, queues %v", stats.Live, stats.History, stats.Schedules, stats.Queues)
	return lines
}

// flaky fails the first attempt if the input starts with "flaky".
func flaky(ctx context.Context, in string) (string, error) {
	if scheduler.Current(ctx).Attempt() == 1 && strings.HasPrefix(in, "flaky") {
		return "", fmt.Errorf("%s failed on the first attempt", in)
	}
	return in, nil
}

func TestLongAt_MatchesEarlierQueries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithDataDir(t.TempDir()), scheduler.WithNodeID("a"), scheduler.WithHandler(apitest.Echo, flaky),
			scheduler.WithBackups(t.TempDir(), time.Hour, 5), scheduler.WithConcurrency(2))
		apitest.MustSchedule(t, s, "hourly", scheduler.Cron("@hourly"))

		type moment struct {
			at    time.Time
			state []string
		}
		var samples []moment
		for i := range 12 {
			apitest.Enqueue(t, s, apitest.Echo, fmt.Sprintf("flaky %d", i))
			apitest.Enqueue(t, s, apitest.Echo, "later", scheduler.In(time.Duration(i)*time.Hour+time.Second))
			switch i {
			case 4:
				apitest.MustSchedule(t, s, "hourly", scheduler.Cron("30 * * * *"))
			case 8:
				apitest.NoError(t, s.DeleteSchedule(t.Context(), "hourly"))
			}
			time.Sleep(17 * time.Minute)
			synctest.Wait()
			samples = append(samples, moment{time.Now(), dumpState(t, s)})
			time.Sleep(time.Minute)
		}

		for _, m := range samples {
			then, err := s.At(t.Context(), m.at)
			if err != nil {
				t.Fatal(err)
			}
			apitest.WantLines(t, "state at "+m.at.Format(time.TimeOnly), dumpState(t, then), m.state...)
		}
	})
}

// Everything replayed from an archive segment stays in memory and is never flushed.
func TestAt_CountsUnflushedRuns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithDataDir(t.TempDir()), scheduler.WithHandler(apitest.Echo, apitest.Echoes), scheduler.WithBackups(t.TempDir(), time.Hour, 5))
		time.Sleep(time.Minute)
		const runs = 1500
		if _, err := apitest.Echo.EnqueueMany(t.Context(), s, make([]string, runs)); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)

		then, err := s.At(t.Context(), time.Now())
		if err != nil {
			t.Fatal(err)
		}
		counts, err := then.Count(t.Context(), scheduler.RunFilter{}, "state")
		if err != nil || len(counts) != 1 || counts[0].N != runs {
			t.Errorf("Count() = %+v, %v; want %d succeeded runs", counts, err, runs)
		}
	})
}

func TestAt_IsReadOnly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithDataDir(t.TempDir()), scheduler.WithHandler(apitest.Echo, apitest.Echoes), scheduler.WithBackups(t.TempDir(), time.Hour, 5))
		run := apitest.Enqueue(t, s, apitest.Echo, "x", scheduler.In(time.Hour))
		time.Sleep(time.Minute)
		then, err := s.At(t.Context(), time.Now())
		if err != nil {
			t.Fatal(err)
		}
		before := dumpState(t, s)

		_, enqueued := apitest.Echo.Enqueue(t.Context(), then, "y")
		_, awaited := then.Await(t.Context(), run.ID())
		for what, err := range map[string]error{
			"enqueue": enqueued, "await": awaited, "cancel": then.Cancel(t.Context(), run.ID()), "retry": then.RetryNow(t.Context(), run.ID()),
			"schedule": then.Schedule(t.Context(), "new", scheduler.Cron("@daily"), apitest.Echo.With("z")),
			"pause":    then.PauseQueue(t.Context(), scheduler.DefaultQueue), "backup": then.Backup(t.Context(), os.Stderr), "start": then.Start(t.Context()),
		} {
			apitest.WantErr(t, what, err, scheduler.ErrClosed)
		}
		if _, err := then.Stats(scheduler.Linearizable(t.Context())); err != nil {
			t.Errorf("linearizable read: %v", err)
		}
		if err := then.Shutdown(t.Context()); err != nil {
			t.Errorf("shutdown: %v", err)
		}
		apitest.WantLines(t, "current state", dumpState(t, s), before...)
	})
}

func TestAt_ReportsAvailableRange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithDataDir(t.TempDir()), scheduler.WithBackups(t.TempDir(), time.Hour, 2))
		time.Sleep(time.Minute)
		_, err := s.At(t.Context(), apitest.Epoch.Add(-time.Second))
		apitest.WantErr(t, "before the archive", err, scheduler.ErrNotFound)
		if !strings.Contains(err.Error(), "since 2000-01-01T00:00:00Z") {
			t.Errorf("error does not name the available range: %v", err)
		}
		_, err = s.At(t.Context(), time.Now().Add(time.Second))
		apitest.WantErr(t, "future time", err, scheduler.ErrInvalid)

		_, err = apitest.Start(t).At(t.Context(), time.Now())
		apitest.WantErr(t, "without WithBackups", err, scheduler.ErrNotFound)
	})
}

// On a quiet cluster, a log segment reaches back further than the oldest backup.
func TestLongRestoreAt_AcceptsAdvertisedRange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		backups := t.TempDir()
		s := apitest.Start(t, scheduler.WithDataDir(t.TempDir()), scheduler.WithNodeID("a"), scheduler.WithBackups(backups, time.Hour, 2),
			scheduler.WithHandler(apitest.Echo, apitest.Echoes))
		apitest.MustSchedule(t, s, "hourly", scheduler.Cron("30 * * * *"))
		time.Sleep(25*time.Hour + time.Minute)
		since := s.Health(t.Context()).Backup.Since
		if since.Before(time.Now().Add(-2*time.Hour)) || since.After(time.Now().Add(-time.Hour)) {
			t.Errorf("Backup.Since = %v at %v, want one to two hours earlier", since, time.Now())
		}
		apitest.Shutdown(t, s)

		dir := filepath.Join(t.TempDir(), "restored")
		err := scheduler.RestoreAt(dir, backups, time.Now().Add(-24*time.Hour), "")
		if !errors.Is(err, scheduler.ErrNotFound) {
			t.Fatalf("yesterday: got %v, want %v", err, scheduler.ErrNotFound)
		}
		if advertised := since.Format(time.RFC3339); !strings.Contains(err.Error(), "the archive can be restored from "+advertised) {
			t.Errorf("error does not mention %s: %v", advertised, err)
		}
		if err := scheduler.RestoreAt(dir, backups, since, ""); err != nil {
			t.Errorf("restore to the advertised time: %v", err)
		}
	})
}

// oversizedLog reports a size of 2 GiB.
type oversizedLog struct{ cluster.LogStore }

func (oversizedLog) Bytes() int64 { return 2 << 30 }

// The archive disk is unavailable for so long that the log is truncated without
// being archived.
func TestLongWithBackups_ArchiveGap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		data, backups, movedDir := t.TempDir(), filepath.Join(t.TempDir(), "backups"), filepath.Join(t.TempDir(), "away")
		disk := sim.NewDisk(1, 0, 0)
		start := func(wrapLog func(cluster.LogStore) cluster.LogStore) *scheduler.Scheduler {
			log := func(string) (cluster.LogStore, error) {
				l, err := disk.Mount().OpenLog()
				return wrapLog(l), err
			}
			return apitest.Start(t, scheduler.WithDataDir(data), scheduler.WithNodeID("a"), scheduler.WithHandler(apitest.Echo, apitest.Echoes),
				scheduler.WithBackups(backups, 24*time.Hour, 3), scheduler.WithLog(log))
		}
		ran := 0
		run := func(s *scheduler.Scheduler, n int) {
			for range n {
				apitest.Wait(t, apitest.Enqueue(t, s, apitest.Echo, "x"))
				ran++
			}
		}
		reasons := func(s *scheduler.Scheduler) string { return strings.Join(s.Health(t.Context()).Reasons, "; ") }

		s := start(func(l cluster.LogStore) cluster.LogStore { return l })
		run(s, 1)
		time.Sleep(time.Minute)
		apitest.Shutdown(t, s)

		segments, _ := filepath.Glob(filepath.Join(backups, "*", "*-a.log"))
		if len(segments) != 1 {
			t.Fatalf("segments = %q, want one", segments)
		}
		apitest.NoError(t, os.Link(segments[0], strings.TrimSuffix(segments[0], "a.log")+"lost.log")) // a former member's segment must not hide the gap

		apitest.NoError(t, errors.Join(os.Rename(backups, movedDir), os.WriteFile(backups, nil, 0o600)))
		s = start(func(l cluster.LogStore) cluster.LogStore { return oversizedLog{l} })
		run(s, 1200)
		time.Sleep(time.Second)
		within := time.Now()
		time.Sleep(time.Minute)
		apitest.Shutdown(t, s)
		s = start(func(l cluster.LogStore) cluster.LogStore { return oversizedLog{l} }) // a restart measures the log again
		run(s, 10)
		time.Sleep(time.Minute)
		if got := reasons(s); !strings.Contains(got, "log archiving failed") {
			t.Errorf("health without the disk = %q, want an archiving failure", got)
		}

		apitest.NoError(t, errors.Join(os.Remove(backups), os.Rename(movedDir, backups)))
		remountedAt := time.Now()
		time.Sleep(5 * time.Minute)
		if got := reasons(s); !strings.Contains(got, "the log archive has a gap from") || strings.Contains(got, "not archived") {
			t.Errorf("health after the disk returned = %q, want a gap and no archiving failure", got)
		}
		if b := s.Health(t.Context()).Backup; b.Time.Before(remountedAt) || b.Since.Before(remountedAt) {
			t.Errorf("no backup was written after the disk returned: %+v", b)
		}
		_, err := s.At(t.Context(), within)
		apitest.WantErr(t, "time inside the gap", err, scheduler.ErrNotFound)
		run(s, 1)
		time.Sleep(time.Minute)
		apitest.Shutdown(t, s)

		dir := filepath.Join(t.TempDir(), "restored")
		apitest.NoError(t, scheduler.RestoreAt(dir, backups, time.Time{}, ""))
		if got := len(apitest.Collect(t, apitest.Start(t, scheduler.WithDataDir(dir)).Runs(t.Context(), scheduler.RunFilter{}))); got != ran {
			t.Errorf("restored %d runs, want %d", got, ran)
		}
	})
}

func TestLongRestoreAt_AnyTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		backups := t.TempDir()
		var issued fenceRecorder
		s := apitest.Start(t, scheduler.WithDataDir(t.TempDir()), scheduler.WithNodeID("a"), issued.handler(), scheduler.WithBackups(backups, time.Hour, 5))
		var times []time.Time
		var ids []scheduler.RunID
		for range 10 {
			f := apitest.Enqueue(t, s, apitest.Echo, "x")
			apitest.Wait(t, f)
			times, ids = append(times, time.Now()), append(ids, f.ID())
			time.Sleep(25 * time.Minute)
		}
		apitest.Shutdown(t, s)
		_, highest := issued.takeRange()

		for i, at := range append(slices.Clone(times), time.Time{}) {
			dir := filepath.Join(t.TempDir(), "restored")
			if err := scheduler.RestoreAt(dir, backups, at, ""); err != nil {
				t.Fatalf("restore to %v: %v", at, err)
			}
			recovered := apitest.Start(t, scheduler.WithDataDir(dir), issued.handler())
			var got []scheduler.RunID
			for _, r := range apitest.Collect(t, recovered.Runs(t.Context(), scheduler.RunFilter{})) {
				got = append(got, r.ID)
			}
			slices.Reverse(got)
			if want := ids[:min(i+1, len(ids))]; !slices.Equal(got, want) {
				t.Errorf("runs at %v: got %v, want %v", at, got, want)
			}
			runTen(t, recovered)
			lowest, last := issued.takeRange()
			if lowest <= highest {
				t.Errorf("fences start at %d, but %d was already issued", lowest, highest)
			}
			highest = last
			apitest.Shutdown(t, recovered)
			time.Sleep(time.Second) // virtual time does not advance otherwise
		}
	})
}

// A segment starts from the storage's state, which may be ahead of what the
// archiver has read. The entries in between must not be lost.
func TestLongRestoreAt_SegmentStartsAheadOfArchiver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		backups := t.TempDir()
		s := apitest.Start(t, scheduler.WithDataDir(t.TempDir()), scheduler.WithNodeID("a"), scheduler.WithHandler(apitest.Echo, apitest.Echoes),
			scheduler.WithBackups(backups, 24*time.Hour, 5))
		time.Sleep(time.Minute + time.Second/2) // a new segment is allowed, and the archiver polls in 500 ms

		const runs = 120
		large := strings.Repeat("x", 200<<10) // three segments in total
		for range runs {
			apitest.Enqueue(t, s, apitest.Echo, large, scheduler.In(time.Hour))
		}
		apitest.NoError(t, s.Backup(t.Context(), io.Discard)) // flushes everything to storage
		time.Sleep(5 * time.Second)
		apitest.Shutdown(t, s)

		dir := filepath.Join(t.TempDir(), "restored")
		apitest.NoError(t, scheduler.RestoreAt(dir, backups, time.Time{}, ""))
		recovered := apitest.Start(t, scheduler.WithDataDir(dir))
		if got := len(apitest.Collect(t, recovered.Runs(t.Context(), scheduler.RunFilter{}))); got != runs {
			t.Errorf("restored %d runs, want %d", got, runs)
		}
	})
}

// Corruption loses only later entries, and the error names the last restorable time.
func TestLongRestoreAt_UpToCorruption(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		backups := t.TempDir()
		s := apitest.Start(t, scheduler.WithDataDir(t.TempDir()), scheduler.WithNodeID("a"), scheduler.WithHandler(apitest.Echo, apitest.Echoes),
			scheduler.WithBackups(backups, 24*time.Hour, 5))
		time.Sleep(time.Minute + time.Second/2) // the first backup exists, and the archiver polls in 500 ms

		const runs = 60
		var late time.Time // after the corruption
		large := strings.Repeat("x", 200<<10)
		for n := range runs { // more than one segment
			apitest.Enqueue(t, s, apitest.Echo, large, scheduler.In(time.Hour))
			if n == 50 {
				late = time.Now()
			}
			time.Sleep(time.Microsecond) // distinct timestamps, all before the next poll
		}
		apitest.NoError(t, s.Backup(t.Context(), io.Discard)) // flushes everything, so the next segment starts after these runs
		time.Sleep(5 * time.Second)
		apitest.Shutdown(t, s)

		segments, err := filepath.Glob(filepath.Join(backups, "*", "*.log"))
		if err != nil || len(segments) < 2 {
			t.Fatalf("segments: %v, %v; want at least 2", segments, err)
		}
		data, err := os.ReadFile(segments[0])
		if err == nil {
			data[len(data)/2] ^= 1
			err = os.WriteFile(segments[0], data, 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}

		dir := filepath.Join(t.TempDir(), "restored")
		corruptErr := scheduler.RestoreAt(dir, backups, late, "")
		_, named, _ := strings.Cut(fmt.Sprint(corruptErr), "changes after ")
		named, _, _ = strings.Cut(named, " ")
		lastIntact, err := time.Parse(time.RFC3339Nano, named)
		if err != nil {
			t.Fatalf("error names no restorable time: %v", corruptErr)
		}
		if err := scheduler.RestoreAt(dir, backups, lastIntact, ""); err != nil {
			t.Fatalf("restore to the time in the error: %v", err)
		}
		got := len(apitest.Collect(t, apitest.Start(t, scheduler.WithDataDir(dir)).Runs(t.Context(), scheduler.RunFilter{})))
		if got == 0 || got >= 50 {
			t.Errorf("restored %d runs, want those before the corruption", got)
		}
	})
}

// Without verification, corruption of old files would go unnoticed until a restore.
func TestLongWithBackups_VerifiesArchiveDaily(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		backups := t.TempDir()
		s := apitest.Start(t, scheduler.WithDataDir(t.TempDir()), scheduler.WithNodeID("a"), scheduler.WithHandler(apitest.Echo, apitest.Echoes),
			scheduler.WithBackups(backups, 24*time.Hour, 4))
		time.Sleep(time.Minute)
		large := strings.Repeat("x", 200<<10)
		for range 50 { // fills one segment
			apitest.Enqueue(t, s, apitest.Echo, large)
		}
		time.Sleep(24 * time.Hour)
		const failed = "daily verification of the log archive failed"
		if got := strings.Join(s.Health(t.Context()).Reasons, "; "); strings.Contains(got, failed) {
			t.Errorf("health with an intact archive = %s, want no verification failure", got)
		}

		segments, err := filepath.Glob(filepath.Join(backups, "*", "*.log"))
		if err != nil || len(segments) != 2 {
			t.Fatalf("segments: %v, %v; want 2", segments, err)
		}
		old, err := os.ReadFile(segments[0])
		if err == nil {
			old[len(old)/2] ^= 1
			err = os.WriteFile(segments[0], old, 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(24*time.Hour + 2*time.Minute)
		h := s.Health(t.Context())
		if got := strings.Join(h.Reasons, "; "); !strings.Contains(got, failed) || !strings.Contains(got, segments[0]) {
			t.Errorf("health with a corrupt archive = %q, want a verification failure that names the segment", got)
		}
		if names := backupsIn(t, backups); len(names) != 4 {
			t.Errorf("backups = %q, want one per day plus one after the failure", names)
		}

		time.Sleep(24 * time.Hour) // prunes the oldest backup and its log
		if got := strings.Join(s.Health(t.Context()).Reasons, "; "); strings.Contains(got, failed) {
			t.Errorf("health after the corrupt file was pruned = %q, want no verification failure", got)
		}
	})
}

// A rolled-back log reuses archived indexes for different entries. Mixing the two
// would produce a state that never existed.
func TestWithBackups_SeparatesRolledBackDataDir(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		backups, dir, copied := t.TempDir(), t.TempDir(), filepath.Join(t.TempDir(), "copied")
		runNode := func(dir string, runs int) (reasons string) {
			s := apitest.Start(t, scheduler.WithDataDir(dir), scheduler.WithNodeID("a"), scheduler.WithHandler(apitest.Echo, apitest.Echoes),
				scheduler.WithBackups(backups, time.Hour, 5))
			for range runs {
				apitest.Wait(t, apitest.Enqueue(t, s, apitest.Echo, "x"))
				time.Sleep(time.Second)
			}
			time.Sleep(2 * time.Second) // let the archiver poll
			reasons = strings.Join(s.Health(t.Context()).Reasons, "; ")
			apitest.Shutdown(t, s)
			return reasons
		}

		runNode(dir, 1)
		apitest.NoError(t, os.CopyFS(copied, os.DirFS(dir)))
		const warning = "an outdated data directory"
		if got := runNode(dir, 3); strings.Contains(got, warning) {
			t.Errorf("health after a restart = %s, want no rollback warning", got)
		}
		original := clusterDir(t, backups)
		files := func() []string {
			all, err := filepath.Glob(filepath.Join(original, "*.backup"))
			if err != nil || len(all) == 0 {
				t.Fatalf("backups: %v, %v; want at least one", all, err)
			}
			return all
		}
		before := files()
		time.Sleep(time.Hour) // a backup is due
		if got := runNode(copied, 30); !strings.Contains(got, warning) {
			t.Errorf("health after the rolled-back log overtook the archive = %q, want a rollback warning", got)
		}
		if after := files(); !slices.Equal(after, before) {
			t.Errorf("backups of both timelines are mixed: %q", after)
		}
	})
}

// A restored cluster archives to the same directory, and both timelines remain readable.
func TestAt_OpensAbandonedTimeline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		backups := t.TempDir()
		start := func(dir string) *scheduler.Scheduler {
			return apitest.Start(t, scheduler.WithDataDir(dir), scheduler.WithNodeID("a"), scheduler.WithHandler(apitest.Echo, apitest.Echoes), scheduler.WithBackups(backups, time.Hour, 5))
		}
		run := func(s *scheduler.Scheduler, in string) {
			apitest.Wait(t, apitest.Enqueue(t, s, apitest.Echo, in))
			time.Sleep(time.Minute)
		}
		inputs := func(s *scheduler.Scheduler) string {
			var all []string
			for _, r := range apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{})) {
				all = append(all, string(r.Input))
			}
			slices.Reverse(all)
			return strings.Join(all, " ")
		}

		s := start(t.TempDir())
		run(s, "kept")
		restorePoint := time.Now()
		time.Sleep(time.Minute)
		run(s, "given up")
		abandonedAt := time.Now()
		apitest.Shutdown(t, s)
		time.Sleep(time.Hour)

		dir := filepath.Join(t.TempDir(), "restored")
		apitest.NoError(t, scheduler.RestoreAt(dir, backups, restorePoint, ""))
		s = start(dir)
		run(s, "after")
		for _, test := range []struct {
			at   time.Time
			want string
		}{{restorePoint, `"kept"`}, {abandonedAt, `"kept" "given up"`}, {time.Now(), `"kept" "after"`}} {
			then, err := s.At(t.Context(), test.at)
			if err != nil {
				t.Fatal(err)
			}
			if got := inputs(then); got != test.want {
				t.Errorf("at %v: got %s, want %s", test.at, got, test.want)
			}
		}

		// A recording covers one timeline.
		apitest.WantErr(t, "export across timelines", s.Export(t.Context(), io.Discard, restorePoint, time.Time{}), scheduler.ErrInvalid)
		if err := s.Export(t.Context(), io.Discard, restorePoint, abandonedAt); err != nil {
			t.Errorf("export the abandoned timeline: %v", err)
		}

		// A second restore continues from the newest timeline.
		apitest.Shutdown(t, s)
		again := filepath.Join(t.TempDir(), "again")
		early := scheduler.RestoreAt(again, backups, apitest.Epoch.Add(-time.Hour), "")
		apitest.WantErr(t, "time before both timelines", early, scheduler.ErrNotFound)
		if strings.Count(early.Error(), " to 2000-") != 2 {
			t.Errorf("error does not name the ranges of both timelines: %v", early)
		}
		apitest.NoError(t, scheduler.RestoreAt(again, backups, time.Time{}, ""))
		if got, want := inputs(start(again)), `"kept" "after"`; got != want {
			t.Errorf("latest state = %s, want %s", got, want)
		}
	})
}

func TestRestoreAt_ClockBehind(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		backups, ahead := t.TempDir(), apitest.ClockAt(apitest.Epoch.Add(30*apitest.Year))
		var issued fenceRecorder
		s := apitest.Start(t, scheduler.WithDataDir(t.TempDir()), scheduler.WithNodeID("a"), apitest.WithClock(ahead), issued.handler(), scheduler.WithBackups(backups, time.Hour, 5))
		runTen(t, s)
		time.Sleep(time.Minute) // wait for the first backup
		apitest.Shutdown(t, s)
		_, highest := issued.takeRange()
		for range 3 { // each restore continues from the end of the previous archive
			dir := filepath.Join(t.TempDir(), "restored")
			apitest.NoError(t, scheduler.RestoreAt(dir, backups, time.Time{}, ""))
			s := apitest.Start(t, scheduler.WithDataDir(dir), issued.handler(), scheduler.WithBackups(backups, time.Hour, 5))
			runTen(t, s)
			lowest, last := issued.takeRange()
			if lowest <= highest {
				t.Errorf("fences start at %d, but %d was already issued", lowest, highest)
			}
			highest = last
			time.Sleep(time.Minute)
			apitest.Shutdown(t, s)
		}
	})
}

// Both directories are mount points and contain lost+found.
func TestRestoreAt_IgnoresLostAndFound(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, backups := t.TempDir(), t.TempDir()
		s := apitest.Start(t, scheduler.WithDataDir(t.TempDir()), scheduler.WithBackups(backups, time.Hour, 5))
		time.Sleep(time.Minute)
		apitest.Shutdown(t, s)
		all, err := os.ReadDir(backups)
		if err != nil || len(all) != 1 {
			t.Fatalf("backups: %v, %v; want one", all, err)
		}

		// Files recovered by fsck are not an archive, even when running as root
		// makes them readable.
		found := os.DirFS(filepath.Join(backups, all[0].Name()))
		apitest.NoError(t, errors.Join(os.CopyFS(filepath.Join(backups, "lost+found"), found), os.Mkdir(filepath.Join(dir, "lost+found"), 0o700)))
		apitest.NoError(t, scheduler.RestoreAt(dir, backups, time.Time{}, ""))
		apitest.Start(t, scheduler.WithDataDir(dir))
	})
}

func TestRestoreAt_RejectsAmbiguousOrMissingArchive(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		backups := t.TempDir()
		for range 2 { // unrelated clusters
			s := apitest.Start(t, scheduler.WithDataDir(t.TempDir()), scheduler.WithNodeID("a"), scheduler.WithBackups(backups, time.Hour, 5))
			time.Sleep(time.Minute)
			apitest.Shutdown(t, s)
		}
		to := func() string { return filepath.Join(t.TempDir(), "restored") }
		err := scheduler.RestoreAt(to(), backups, time.Time{}, "")
		apitest.WantErr(t, "two clusters", err, scheduler.ErrInvalid)
		all, readErr := os.ReadDir(backups)
		if readErr != nil {
			t.Fatal(readErr)
		}
		for _, f := range all {
			if !strings.Contains(err.Error(), f.Name()) {
				t.Errorf("error does not name %s: %v", f.Name(), err)
			}
			if err := scheduler.RestoreAt(to(), filepath.Join(backups, f.Name()), time.Time{}, ""); err != nil {
				t.Errorf("restore from one cluster's directory: %v", err)
			}
		}
		one := filepath.Join(backups, all[0].Name())
		apitest.WantErr(t, "time before the archive", scheduler.RestoreAt(to(), one, apitest.Epoch.Add(-time.Hour), ""), scheduler.ErrNotFound)
		apitest.WantErr(t, "empty directory", scheduler.RestoreAt(to(), t.TempDir(), time.Time{}, ""), scheduler.ErrNotFound)
	})
}

// Each node writes its own archive to the shared directory. The others cover the
// gap left by a killed node.
func TestLongAt_AcrossLeaderFailure(t *testing.T) {
	backups := t.TempDir()
	options := func(string) []scheduler.Option {
		return []scheduler.Option{scheduler.WithHandler(apitest.Echo, flaky), scheduler.WithBackups(backups, time.Hour, 5)}
	}
	apitest.RunSimCluster(t, options, func(w *apitest.SimCluster) {
		t := w.T
		time.Sleep(5 * time.Second) // wait for the cluster ID and for archiving to start
		var times []time.Time
		var states [][]string
		for i := range 6 {
			s := w.Nodes[w.Leader()]
			apitest.Enqueue(t, s, apitest.Echo, fmt.Sprintf("flaky %d", i))
			apitest.Enqueue(t, s, apitest.Echo, "later", scheduler.In(time.Hour))
			time.Sleep(20 * time.Second)
			synctest.Wait()
			times, states = append(times, time.Now()), append(states, dumpState(t, s))
			time.Sleep(time.Second)
			if i == 2 {
				w.Kill(w.Leader())
				time.Sleep(20 * time.Second)
			}
		}

		for id, s := range w.Nodes {
			for i, at := range times {
				then, err := s.At(t.Context(), at)
				if err != nil {
					t.Fatalf("node %s: %v", id, err)
				}
				apitest.WantLines(t, fmt.Sprintf("node %s at sample %d", id, i), dumpState(t, then), states[i]...)
			}
		}
	})
}
