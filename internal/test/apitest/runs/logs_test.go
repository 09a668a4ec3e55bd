package runs_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/runlog"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/store"
)

// runLogs returns a run's formatted log lines.
func runLogs(t *testing.T, s *scheduler.Scheduler, id scheduler.RunID, f scheduler.LogFilter) (lines []string) {
	t.Helper()
	for _, l := range apitest.Collect(t, s.Logs(t.Context(), id, f)) {
		lines = append(lines, fmt.Sprintf("%d.%d %s %v %s", l.Attempt, l.Number, l.Source, l.Level, l.Text))
	}
	return lines
}

// loggingHandler writes to its logger and output, and fails its first attempt.
func loggingHandler(ctx context.Context, in string) (string, error) {
	x := scheduler.Current(ctx)
	log := x.Logger().With("file", "a b").WithGroup("size")
	log.Debug("debug detail")
	log.Info("reads", "rows", 3, slog.Group("of", "table", "t"), "at", apitest.Epoch)
	x.Logger().Warn("that was slow")
	fmt.Fprint(x.Output(), "one\ntwo\nno end")
	if x.Attempt() == 1 {
		return "", errors.New("not yet")
	}
	return in, nil
}

func TestLogs_CapturesLoggerAndOutput(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var passed apitest.LineRecorder
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, loggingHandler), scheduler.WithLogger(slog.New(apitest.LogHandler(func(r slog.Record) {
			if r.Level == slog.LevelDebug && r.Message == "output" {
				passed.Add("output")
			}
		}))))
		f := apitest.Enqueue(t, s, apitest.Echo, "", apitest.ExactBackoff(time.Minute, 2))
		apitest.Wait(t, f)

		second := []string{
			`2.1 log INFO reads file="a b" size.rows=3 size.of.table=t size.at=2000-01-01T00:00:00Z`,
			"2.2 log WARN that was slow", "2.3 output INFO one", "2.4 output INFO two", "2.5 output INFO no end",
		}
		var both []string
		for _, line := range second {
			both = append(both, "1"+line[1:])
		}
		both = append(both, second...)
		apitest.WantLines(t, "all", runLogs(t, s, f.ID(), scheduler.LogFilter{}), both...)
		apitest.WantLines(t, "second attempt", runLogs(t, s, f.ID(), scheduler.LogFilter{Attempt: 2}), second...)
		apitest.WantLines(t, "last 7 lines", runLogs(t, s, f.ID(), scheduler.LogFilter{Last: 7}), both[3:]...)
		apitest.WantLines(t, "Follow on a finished run", runLogs(t, s, f.ID(), scheduler.LogFilter{Follow: true}), both...)
		if n := len(passed.Take()); n != 6 {
			t.Errorf("the application's logger got %d lines of output, want 6", n)
		}
	})
}

func TestLongLogs_Follow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, func(ctx context.Context, in string) (string, error) {
			for i := range 3 {
				time.Sleep(time.Minute)
				_, _ = fmt.Fprintln(scheduler.Current(ctx).Output(), i)
			}
			time.Sleep(time.Minute)
			return in, nil
		}))
		f := apitest.Enqueue(t, s, apitest.Echo, "", scheduler.In(time.Hour))
		start, n := time.Now(), 0
		for l, err := range s.Logs(t.Context(), f.ID(), scheduler.LogFilter{Follow: true}) {
			if err != nil {
				t.Fatal(err)
			}
			n++
			if late := time.Since(start) - time.Hour - time.Duration(n)*time.Minute; l.Text != fmt.Sprint(n-1) || late > 300*time.Millisecond {
				t.Errorf("line %d = %q, delayed by %v", n, l.Text, late)
			}
		}
		if late := time.Since(start) - time.Hour - 4*time.Minute; n != 3 || late > 10*time.Millisecond {
			t.Errorf("got %d lines; stream ended %v after the run, want 3 lines and at most 10ms", n, late)
		}
	})
}

func TestLogs_SurviveRestartAndCrash(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		opts := []scheduler.Option{scheduler.WithDataDir(dir), scheduler.WithHandler(apitest.Echo, func(ctx context.Context, in string) (string, error) {
			_, err := fmt.Fprint(scheduler.Current(ctx).Output(), in)
			if in == "long" {
				_, _ = io.WriteString(scheduler.Current(ctx).Output(), " way\n")
				<-ctx.Done()
			}
			return in, err
		})}
		s := apitest.NewScheduler(t, opts...)
		apitest.NoError(t, s.Start(t.Context()))
		long := apitest.Enqueue(t, s, apitest.Echo, "long")
		time.Sleep(time.Second)
		killed := apitest.CrashCopy(t, dir)

		// Shutdown flushes the last lines.
		short := apitest.Enqueue(t, s, apitest.Echo, "short")
		apitest.Wait(t, short)
		apitest.Shutdown(t, s)
		for _, err := range s.Logs(t.Context(), short.ID(), scheduler.LogFilter{}) {
			apitest.WantErr(t, "Logs after Shutdown", err, scheduler.ErrClosed)
		}
		again := apitest.Start(t, opts...)
		apitest.WantLines(t, "after a restart", runLogs(t, again, short.ID(), scheduler.LogFilter{}), "1.1 output INFO short")

		// Lines written a second before a crash survive it.
		opts[0] = scheduler.WithDataDir(killed)
		other := apitest.Start(t, opts...)
		lines := runLogs(t, other, long.ID(), scheduler.LogFilter{Attempt: 1})
		apitest.WantLines(t, "after a kill", lines, "1.1 output INFO long way")
	})
}

func TestLongLogs_ExpireWithHistory(t *testing.T) {
	hourly := scheduler.WithCron("hourly", "@hourly", func(context.Context) error { return nil })
	for name, others := range map[string]scheduler.Option{"busy": hourly, "idle": apitest.Quiet} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { testLogsExpire(t, others) })
		})
	}
}

func testLogsExpire(t *testing.T, others scheduler.Option) {
	dir := t.TempDir()
	s := apitest.NewScheduler(t, scheduler.WithRetention(scheduler.Retention{MaxAge: 24 * time.Hour}), scheduler.WithDataDir(dir),
		scheduler.WithHandler(apitest.Echo, loggingHandler), others)
	apitest.NoError(t, s.Start(t.Context()))
	f := apitest.Enqueue(t, s, apitest.Echo, "")
	time.Sleep(20 * time.Hour)
	if lines := runLogs(t, s, f.ID(), scheduler.LogFilter{}); len(lines) != 10 {
		t.Errorf("got %d lines, want 10", len(lines))
	}

	time.Sleep(48 * time.Hour)
	for _, err := range s.Logs(t.Context(), f.ID(), scheduler.LogFilter{}) {
		apitest.WantErr(t, "pruned run", err, scheduler.ErrNotFound)
	}
	apitest.Shutdown(t, s)
	wantLogsPruned(t, dir, f.ID())
}

func wantLogsPruned(t *testing.T, dir string, id scheduler.RunID) {
	t.Helper()
	logStore := runlog.NewStore(filepath.Join(dir, "logs.db"), slog.New(slog.DiscardHandler))
	if p, err := logStore.Read(runlog.Query{Run: store.RunID(id)}); err != nil || len(p.Chunks) > 0 {
		t.Errorf("logs of pruned run = %+v, %v; want none", p, err)
	}
	if err := logStore.Close(); err != nil {
		t.Error(err)
	}
}

// An old run that finishes late recreates its hour in the history. That must not
// retain the logs of later hours.
func TestLogs_ExpireDespiteLateOlderRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		s := apitest.Start(t, scheduler.WithRetention(scheduler.Retention{MaxAge: 24 * time.Hour}), scheduler.WithDataDir(dir), scheduler.WithHandler(apitest.Echo, loggingHandler))
		apitest.Enqueue(t, s, apitest.Echo, "", scheduler.In(25*time.Hour))
		time.Sleep(2 * time.Hour)
		f := apitest.Enqueue(t, s, apitest.Echo, "")
		time.Sleep(30 * time.Hour)
		apitest.Shutdown(t, s)
		wantLogsPruned(t, dir, f.ID())
	})
}
