package schedules_test

import (
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func (in *installation) changeOne(opts ...scheduler.RunOption) {
	in.t.Helper()
	got, err := in.ChangeRuns(in.t.Context(), scheduler.RunFilter{Tasks: []string{"settlement"}, Limit: 1}, opts...)
	apitest.NoError(in.t, err)
	apitest.WantEqual(in.t, "changed runs", got.Changed, 1)
}

func TestChangedRun_KeepsOperatorsOptions(t *testing.T) {
	install(t, "when a queued manual run starts", func(t *testing.T, in *installation) {
		in.release(settles("1m", scheduler.Timeout(time.Second), scheduler.Overlap(scheduler.OverlapQueue(2))))
		first, err := in.RunNow(t.Context(), "settle")
		apitest.NoError(t, err)
		queued, err := in.RunNow(t.Context(), "settle")
		apitest.NoError(t, err)
		in.until(1)

		in.changeOne(scheduler.Timeout(time.Hour))
		apitest.NoError(t, in.Cancel(t.Context(), first))
		in.until(3)
		apitest.WantState(t, in.Scheduler, queued, scheduler.Succeeded)
	})
	install(t, "when a declaration updates it", func(_ *testing.T, in *installation) {
		in.release(settles("1s", scheduler.Requires("bank", "closed")))
		in.until(15)
		in.changeOne(scheduler.TotalTimeout(3 * time.Minute))
		in.release(settles("1s"))
		in.until(16)
		in.wantDone("10 1s")
	})
}

func TestLongMergedTick_TakesInputOnlyWithItsGuarantees(t *testing.T) {
	install(t, "queue", func(t *testing.T, in *installation) {
		ordered := scheduler.WithQueue("ledger", scheduler.Queue{Ordered: true})
		in.release(ordered, settles("soon", scheduler.Key("main")))
		apitest.NoError(t, in.PauseQueue(t.Context(), "ledger"))
		in.until(15)
		in.release(ordered, settles("1s", scheduler.Key("main"), scheduler.InQueue("ledger")))
		in.wantLogged("older_run", true)
		in.until(21)
		in.wantDone()
	})
	install(t, "AtMostOnce", func(_ *testing.T, in *installation) {
		in.release(settles("soon"))
		in.until(15)
		task := scheduler.NewJob[string]("settlement")
		in.releaseTask(task, scheduler.WithSchedule("settle", tenMinutely, task.With("1s", scheduler.AtMostOnce())))
		in.wantLogged("older_run", true)
		in.until(21)
		in.wantDone()
	})
}

func TestOutdatedOptions_AreReported(t *testing.T) {
	withTimeout := func(d time.Duration) scheduler.Task[string, scheduler.None] {
		return scheduler.NewJob[string]("settlement", scheduler.Timeout(d), apitest.ExactBackoff(time.Hour, 1))
	}
	const advice = "--from-task timeout"

	install(t, "for the failed step of a schedule", func(t *testing.T, in *installation) {
		steps := settlesFromFile("steps: [{name: pay, task: settlement, input: 1m}]")
		in.releaseTask(withTimeout(time.Second), steps)
		id, err := in.RunNow(t.Context(), "settle")
		apitest.NoError(t, err)
		in.until(1)

		in.releaseTask(withTimeout(time.Hour), steps)
		apitest.NoError(t, in.RetryNow(t.Context(), id))
		in.wantLogged(advice, true)
		in.until(3)
		e, err := in.Explain(t.Context(), id)
		apitest.NoError(t, err)
		if !strings.Contains(e.Reason, advice) {
			t.Errorf("reason = %q, want it to contain %q", e.Reason, advice)
		}

		apitest.NoError(t, apitest.ErrOf(in.ChangeRuns(t.Context(), scheduler.RunFilter{Parent: id}, scheduler.FromTask("timeout"))))
		apitest.NoError(t, in.RetryNow(t.Context(), id))
		in.until(5)
		apitest.WantState(t, in.Scheduler, id, scheduler.Succeeded)
	})
	install(t, "unless the step follows its task", func(t *testing.T, in *installation) {
		in.releaseTask(withTimeout(time.Second))
		in.edit(`{"cron": "0 9 * * *", "steps": [{"name": "pay", "task": "settlement", "input": "1m"}]}`)
		id, err := in.RunNow(t.Context(), "settle")
		apitest.NoError(t, err)
		in.until(1)

		in.releaseTask(withTimeout(time.Hour))
		apitest.NoError(t, in.RetryNow(t.Context(), id))
		in.wantLogged(advice, false)
		in.until(3)
		apitest.WantState(t, in.Scheduler, id, scheduler.Succeeded)
	})
	install(t, "by RunAgain", func(t *testing.T, in *installation) {
		in.releaseTask(withTimeout(time.Second))
		id := apitest.Enqueue(t, in.Scheduler, withTimeout(time.Second), "1m").ID()
		in.until(1)

		in.releaseTask(withTimeout(time.Hour))
		apitest.NoError(t, apitest.ErrOf(in.RunAgain(t.Context(), id, scheduler.Timeout(time.Hour))))
		in.wantLogged(advice, false)
		apitest.NoError(t, apitest.ErrOf(in.RunAgain(t.Context(), id)))
		in.wantLogged(advice, true)
		in.until(3)
	})
}
