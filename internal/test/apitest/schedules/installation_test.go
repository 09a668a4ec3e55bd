package schedules_test

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// An installation runs successive releases of a program on one data directory, in virtual time.
type installation struct {
	*scheduler.Scheduler
	t    *testing.T
	dir  string
	log  apitest.LogBuffer    // warnings since the last release
	done apitest.LineRecorder // "minute input" for each successful run
}

var (
	// settlement has a backoff that only a tick ends.
	settlement  = settlementWith()
	tenMinutely = scheduler.Cron("*/10 * * * *")
	allTicks    = scheduler.CatchUp{Policy: scheduler.CatchUpAll}
)

func settlementWith(opts ...scheduler.RunOption) scheduler.Task[string, scheduler.None] {
	return scheduler.NewJob[string]("settlement", append(opts, apitest.ExactBackoff(time.Hour, 50))...)
}

func settles(input string, opts ...scheduler.ScheduleOption) scheduler.Option {
	return scheduler.WithSchedule("settle", tenMinutely, settlement.With(input), opts...)
}

func settlesFromFile(fields string) scheduler.Option {
	return scheduler.WithScheduleSource("file", func(context.Context) ([]byte, error) {
		return []byte(`schedules: [{id: settle, cron: "*/10 * * * *", ` + fields + `}]`), nil
	})
}

func install(t *testing.T, name string, test func(t *testing.T, in *installation)) {
	t.Run(name, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			in := &installation{t: t, dir: t.TempDir()}
			defer in.stop()
			test(t, in)
		})
	})
}

// settle takes as long as its input says, and fails if that is no duration.
func (in *installation) settle(ctx context.Context, input string) error {
	d, err := time.ParseDuration(input)
	if err != nil {
		return err
	}
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(d):
	}
	in.done.Add("%.0f %s", scheduler.Current(ctx).ScheduledAt().Sub(apitest.Epoch).Minutes(), input)
	return nil
}

func (in *installation) release(opts ...scheduler.Option) {
	in.t.Helper()
	in.releaseTask(settlement, opts...)
}

func (in *installation) releaseTask(task scheduler.Task[string, scheduler.None], opts ...scheduler.Option) {
	in.t.Helper()
	in.stop()
	in.log.Reset()
	in.Scheduler = apitest.Start(in.t, append(opts, scheduler.WithDataDir(in.dir), in.log.Capture(slog.LevelWarn),
		scheduler.WithFunc(task, in.settle), scheduler.WithLabel("bank", "main"))...)
}

func (in *installation) stop() {
	if in.Scheduler != nil {
		apitest.Shutdown(in.t, in.Scheduler)
	}
}

func (*installation) until(minute time.Duration) {
	time.Sleep(time.Until(apitest.Epoch.Add(minute * time.Minute)))
	synctest.Wait()
}

func (in *installation) edit(fields string) {
	in.t.Helper()
	apitest.NoError(in.t, in.DefineSchedule(in.t.Context(), "settle", 0, []byte(fields)))
}

func (in *installation) schedule() scheduler.Schedule {
	in.t.Helper()
	return apitest.Collect(in.t, in.Schedules(in.t.Context(), "settle"))[0]
}

func (in *installation) wantDone(want ...string) {
	in.t.Helper()
	apitest.WantLines(in.t, "successful runs", in.done.Take(), want...)
}

func (in *installation) wantLogged(text string, want bool) {
	in.t.Helper()
	synctest.Wait()
	if got := in.log.CountLines(text) > 0; got != want {
		in.t.Errorf("logged %q: got %v, want %v in:\n%s", text, got, want, &in.log)
	}
}
