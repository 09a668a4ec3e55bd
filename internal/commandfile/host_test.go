package commandfile_test

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/commandfile"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/worker/exec"
)

func parse(t *testing.T, text string) *commandfile.File {
	t.Helper()
	f, err := commandfile.Parse([]byte(text))
	apitest.NoError(t, err)
	return f
}

// withFake handles a command without starting a process, so that time can be virtual.
func withFake(task string, f func(context.Context)) scheduler.Option {
	return scheduler.WithHandler(exec.Command(task), func(ctx context.Context, _ exec.Args) (exec.Exit, error) {
		f(ctx)
		return exec.Exit{}, nil
	})
}

func TestLimiter_HungJobsLeaveSlotsForOthers(t *testing.T) {
	f := parse(t, "commands: [{task: a, max_running: 3}, {task: b, max_running: 3}, {task: c, max_running: 3}, {task: healthy, max_running: 3}]")
	for slots, want := range map[int]int{f.Slots(): 9, 6: 5, 4: 3} {
		t.Run(fmt.Sprint(slots, " slots"), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				limiter := commandfile.NewLimiter(func() int { return slots })
				limiter.Set(f)
				var started apitest.LineRecorder
				release := make(chan struct{})
				hang := func(context.Context) { started.Add("run"); <-release }
				s := apitest.Start(t, limiter.Option(), scheduler.WithConcurrency(slots),
					withFake("a", hang), withFake("b", hang), withFake("c", hang), withFake("healthy", func(context.Context) {}))
				defer close(release)

				for range 2 { // the second round needs the counts that the first released
					var last scheduler.Future[exec.Exit]
					for i := range 15 {
						last = apitest.Enqueue(t, s, exec.Command("abc"[i%3:][:1]), exec.Args{}, scheduler.AtMostOnce())
						time.Sleep(time.Second)
					}
					if _, err := last.Wait(t.Context()); err == nil || !strings.Contains(err.Error(), "not started") {
						t.Errorf("run beyond the limit: got %v", err)
					}
					apitest.Wait(t, apitest.Enqueue(t, s, exec.Command("healthy"), exec.Args{}))

					hung := len(started.Take())
					apitest.WantEqual(t, "hung runs", hung, want)
					for range hung {
						release <- struct{}{}
					}
					time.Sleep(time.Second)
				}
			})
		})
	}
}

func TestLimiter_LeavesSlotForCommandWithoutLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const slots = 4
		limiter := commandfile.NewLimiter(func() int { return slots })
		limiter.Set(parse(t, "commands: [{task: hung, max_running: 10}, {task: plain}]"))
		release := make(chan struct{})
		s := apitest.Start(t, limiter.Option(), scheduler.WithConcurrency(slots),
			withFake("hung", func(context.Context) { <-release }), withFake("plain", func(context.Context) {}))
		defer close(release)

		for range slots {
			apitest.Enqueue(t, s, exec.Command("hung"), exec.Args{}, scheduler.AtMostOnce())
			time.Sleep(time.Second)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		_, err := apitest.Enqueue(t, s, exec.Command("plain"), exec.Args{}).Wait(ctx)
		apitest.NoError(t, err)
	})
}

func TestBoot_RunsOncePerBootOnItsMachine(t *testing.T) {
	f := parse(t, `commands:
  - {task: warm, at_boot: true, requires: {role: [web, db]}}
  - {task: other, at_boot: true, requires: {role: mail}}
  - {task: plain}`)
	labels, log := map[string]string{"role": "web"}, slog.New(slog.DiscardHandler)
	if f.Boot("first", nil) != nil {
		t.Error("got boot jobs for a machine without their labels")
	}

	synctest.Test(t, func(t *testing.T) {
		var runs apitest.LineRecorder
		record := func(ctx context.Context) { runs.Add("%s", scheduler.Current(ctx).Task()) }
		boot := f.Boot("first", labels)
		s := apitest.Start(t, boot.Option(), scheduler.WithLabel("role", "web"), withFake("warm", record), withFake("other", record), withFake("plain", record))

		for range 2 {
			boot.Enqueue(t.Context(), s, log)
			time.Sleep(time.Minute)
		}
		apitest.WantLines(t, "runs", runs.Take(), "warm")

		f.Boot("second", labels).Enqueue(t.Context(), s, log)
		time.Sleep(time.Minute)
		apitest.WantLines(t, "runs for another machine", runs.Take())
		apitest.WantEqual(t, "pending runs", apitest.Live(t, s), 1)
	})
}
