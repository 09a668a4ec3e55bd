package releasedata_test

import (
	"context"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/recovery"
	"github.com/escapement-go/scheduler/store"
)

// fromLevel3 runs test on a fixture of each release from format level 3 on.
func fromLevel3(t *testing.T, kind string, test func(t *testing.T, dir string, a *app)) {
	for release, level := range releases {
		if level >= store.Level3 {
			withFixture(t, release, kind, kind, test)
		}
	}
}

// The fixture is a WithBackups directory. Its incremental backup holds the first phase,
// and its log archive the second.
func TestLongEncryptedBackups_RestoreWhole(t *testing.T) {
	fromLevel3(t, "encrypted", func(t *testing.T, dir string, a *app) {
		backups, data := filepath.Join(dir, "backups"), filepath.Join(dir, "data")
		key, err := os.ReadFile(filepath.Join(dir, "backup.key"))
		noError(t, err)

		// Force skips the check for a running cluster, which depends on the date.
		report, err := recovery.Restore(t.Context(), data, backups, recovery.Options{Keys: []string{string(key)}, Force: true})
		noError(t, err)
		if len(report.Problems) > 0 || report.Replayed == 0 {
			t.Errorf("got %+v, want replayed entries and no problems", report)
		}
		if files, err := os.ReadDir(filepath.Join(data, "history")); len(files) == 0 {
			t.Errorf("got no history files, error %v", err)
		}

		s := apitest.Start(t, append(a.options(time.Second), scheduler.WithDataDir(data))...)
		a.checkContent(t, s)
		a.finishWork(t, s)
	})
}

func TestRetention_KeepsStoredClasses(t *testing.T) {
	fromLevel3(t, "killed", func(t *testing.T, dir string, a *app) {
		s := apitest.Start(t, apitest.Quiet, apitest.WithClock(apitest.ClockAt(a.written.Taken.Add(10*time.Hour))),
			scheduler.WithDataDir(filepath.Join(dir, "data")),
			scheduler.WithRetention(scheduler.Retention{MaxAge: time.Hour, FailedMaxAge: 100 * time.Hour}))
		time.Sleep(5 * time.Minute)

		got := make(map[string]int)
		for _, r := range apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{})) {
			got[r.Task+" "+string(r.Input)]++
		}
		for run, want := range map[string]int{`echo "succeeded"`: 0, `transcript "first"`: 0, `echo "retained"`: 2, `flaky "failed"`: 2, `transfer "first"`: 2} {
			apitest.WantEqual(t, "runs of "+run, got[run], want)
		}
	})
}

// checkLevel3Content checks the data of format level 3 that a snapshot does not hold.
func checkLevel3Content(t *testing.T, s *scheduler.Scheduler) {
	t.Helper()
	ctx := t.Context()
	var lines []string
	for i := range transcriptLines {
		lines = append(lines, transcriptLine(i))
	}

	found := make(map[string]int)
	for _, r := range apitest.Collect(t, s.Runs(ctx, scheduler.RunFilter{})) {
		switch r.Task {
		case transcript.Name():
			apitest.WantLines(t, "transcript", readEntries(ctx, t, s, r.ID), lines...)
		case "chain":
			err := apitest.ErrOf(action.Future(s, r.ID).Wait(ctx))
			if code, _ := refused.Match(err); code != 503 {
				t.Errorf("chain %s: got %v with the payload %d, want 503", r.Input, err, code)
			}
		case payout.Name():
			if r.PausedUntil.Sub(r.Created).Round(24*time.Hour) != century {
				continue
			}
		case erased.Name():
		default:
			continue
		}
		found[r.Task]++
	}
	apitest.WantEqual(t, "transcripts, chains, paused payouts and erased runs", found, map[string]int{transcript.Name(): len(phases), "chain": len(phases), payout.Name(): len(phases)})

	if slices.ContainsFunc(apitest.Stats(t, s).Queues, func(q scheduler.QueueStats) bool { return q.Name == "deleted" }) {
		t.Error("the deleted queue exists")
	}

	id := apitest.Enqueue(t, s, payroll, "by name").ID()
	noError(t, s.Cancel(ctx, id))
	r, err := s.Await(ctx, id)
	noError(t, err)
	if r.Queue != "bank" || r.Options["at_most_once"] != true || !maps.Equal(r.Meta, map[string]string{"team": "finance"}) {
		t.Errorf("got %+v, want a run with the task's stored defaults", r)
	}
}

// finishLevel3Work completes the workflows of [level3Workflows], and checks their results.
func finishLevel3Work(ctx context.Context, t *testing.T, s *scheduler.Scheduler, runs []scheduler.Run) {
	t.Helper()
	for _, r := range runs {
		switch {
		case r.Task == payout.Name() && !r.State.Final():
			noError(t, s.RetryNow(ctx, r.ID))
			noError(t, apitest.ErrOf(payout.Future(s, r.ID).Wait(ctx)))
		case r.Task == fanout.Name():
			noError(t, proceed.Send(ctx, s, r.ID, ""))
			noError(t, proceed.Send(ctx, s, r.ID, ""))
			noError(t, apitest.ErrOf(fanout.Future(s, r.ID).Wait(ctx)))
		}
	}
	for _, phase := range phases {
		closeAccount(ctx, t, s, phase)
	}
}

// closeAccount repeats the updates that the release answered, and spends the rest.
func closeAccount(ctx context.Context, t *testing.T, s *scheduler.Scheduler, phase string) {
	t.Helper()
	run, err := account.Find(ctx, s, phase)
	noError(t, err)
	if unread := apitest.Get(t, s, run.ID()).UnreadSignals; len(unread) != 1 {
		t.Errorf("account %s: got unread signals %v, want the note of its fanout", phase, unread)
	}

	if got, err := debit.WithKey("rent").Call(ctx, s, run.ID(), 1); got != 40 || err != nil {
		t.Errorf("account %s: got %d, %v; want the stored reply 40", phase, got, err)
	}
	_, err = debit.WithKey("car").Call(ctx, s, run.ID(), 1)
	apitest.WantErr(t, "stored rejection", err, scheduler.ErrRejected)
	if balance, _ := refused.Match(err); balance != 40 {
		t.Errorf("account %s: got the rejection's payload %d, want 40", phase, balance)
	}

	noError(t, apitest.ErrOf(debit.Call(ctx, s, run.ID(), 40)))
	if got, err := run.Wait(ctx); got != phase || err != nil {
		t.Errorf("account %s: got the baggage %q, %v; want %q", phase, got, err, phase)
	}
	apitest.WantLines(t, "entries", readEntries(ctx, t, s, run.ID()), "debit 60 leaves 40", "debit 500 leaves 40", "debit 40 leaves 0")
}

func readEntries(ctx context.Context, t *testing.T, s *scheduler.Scheduler, run scheduler.RunID) (values []string) {
	t.Helper()
	for _, item := range apitest.Collect(t, entries.Read(ctx, s, run, 0)) {
		values = append(values, item.Value)
	}
	return values
}
