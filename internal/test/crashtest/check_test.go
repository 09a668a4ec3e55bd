package crashtest_test

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/crashtest"
)

var (
	runA = mustID("01980000-0000-7000-8000-00000000000a")
	runB = mustID("01980000-0000-7000-8000-00000000000b")
	noon = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
)

func mustID(text string) scheduler.RunID {
	id, err := scheduler.ParseRunID(text)
	if err != nil {
		panic(err)
	}
	return id
}

func mustJSON(v any) []byte {
	b, err := json.Marshal(v)
	if err != nil {
		panic(err)
	}
	return b
}

// validHistory has two runs. A was enqueued with a unique key and a delay, and its
// first attempt was killed. B was created by a tick.
func validHistory() *crashtest.History {
	plain := crashtest.HandlerInput{N: 7, Kind: crashtest.Steps}
	a := scheduler.Run{
		ID: runA, Task: "t", Queue: "narrow", State: scheduler.Succeeded, Fence: 3, Attempt: 2, Crashes: 1,
		Created: noon, Finished: noon.Add(3 * time.Second), UniqueKey: "k",
		Input: mustJSON(plain), Result: mustJSON(crashtest.RunResult{N: 7, Fence: 3}),
	}
	b := scheduler.Run{
		ID: runB, Task: "t", Queue: "narrow", State: scheduler.Failed, Fence: 2, Attempt: 1, Schedule: "each",
		Nominal: noon.Add(time.Second), Created: noon.Add(4 * time.Second), Finished: noon.Add(5 * time.Second), UniqueKey: "k",
		Input: mustJSON(crashtest.HandlerInput{Kind: crashtest.Failing}), Error: "no",
	}
	at := func(d time.Duration) int64 { return noon.Add(d).UnixNano() }
	return &crashtest.History{
		Acks: []crashtest.SuccessfulAPICall{
			{Op: crashtest.OpStarted},
			{Op: crashtest.OpEnqueue, Run: runA, Work: plain, CalledAt: at(0), Delay: time.Second, Key: "k", Queue: "narrow"},
		},
		Events: []crashtest.HandlerEvent{
			{Kind: crashtest.Started, Run: runA, Attempt: 1, Fence: 1, Queue: "narrow", Generation: 1, At: at(time.Second)},
			{Kind: crashtest.Saved, Run: runA, Attempt: 1, Fence: 1, Queue: "narrow", Generation: 1, Step: 1},
			{Kind: crashtest.Started, Run: runB, Attempt: 1, Fence: 2, Queue: "narrow", Generation: 2, At: at(4 * time.Second), Due: at(time.Second)},
			{Kind: crashtest.Failed, Run: runB, Attempt: 1, Fence: 2, Queue: "narrow", Generation: 2},
			{Kind: crashtest.Started, Run: runA, Attempt: 2, Fence: 3, Queue: "narrow", Generation: 2, Step: 1, At: at(2 * time.Second)},
			{Kind: crashtest.Ended, Run: runA, Attempt: 2, Fence: 3, Queue: "narrow", Generation: 2},
		},
		Seen: []scheduler.Run{a},
		Runs: map[scheduler.RunID]scheduler.Run{runA: a, runB: b},
		Ledgers: []crashtest.ScheduleTickHistory{{
			Schedule: "each", Created: noon,
			Next: func(t time.Time) time.Time { return t.Truncate(time.Second).Add(time.Second) },
			Ticks: []scheduler.Tick{
				{Nominal: noon.Add(time.Second), Outcome: scheduler.TickRan, Run: runB},
				{Nominal: noon.Add(2 * time.Second), Until: noon.Add(4 * time.Second), Outcome: scheduler.TickPaused},
				{Nominal: noon.Add(5 * time.Second), Outcome: scheduler.TickSkipped, Run: runB},
			},
		}},
		Limits: map[string]int{"narrow": 1},
	}
}

func TestCheck_AcceptsValidHistory(t *testing.T) {
	if got := validHistory().Check(); len(got) != 0 {
		t.Errorf("Check() = %q, want no violations", got)
	}
}

func TestCheck_ReportsViolations(t *testing.T) {
	change := func(h *crashtest.History, id scheduler.RunID, f func(*scheduler.Run)) {
		r := h.Runs[id]
		f(&r)
		h.Runs[id] = r
	}
	ticks := func(h *crashtest.History) *[]scheduler.Tick { return &h.Ledgers[0].Ticks }
	for _, c := range []struct {
		name   string
		want   string
		mutate func(h *crashtest.History)
	}{
		{"lost run", "is lost: enqueue was acknowledged", func(h *crashtest.History) { delete(h.Runs, runA) }},
		{"lost finished run", "is lost: it was observed", func(h *crashtest.History) { delete(h.Runs, runA) }},
		{"lost started run", "started but is lost", func(h *crashtest.History) { delete(h.Runs, runB) }},
		{"changed input", "has input", func(h *crashtest.History) { h.Acks[1].Work.N++ }},
		{"unfinished run", "did not finish", func(h *crashtest.History) {
			change(h, runB, func(r *scheduler.Run) { r.State = scheduler.Running })
		}},
		{"lost cancellation", "its cancellation was acknowledged", func(h *crashtest.History) {
			h.Acks = append(h.Acks, crashtest.SuccessfulAPICall{Op: crashtest.OpCancel, Run: runA})
		}},
		{"result of another attempt", "accepted fence", func(h *crashtest.History) {
			change(h, runA, func(r *scheduler.Run) { r.Result = mustJSON(crashtest.RunResult{N: 7, Fence: 1}) })
		}},
		{"result of another input", "want input", func(h *crashtest.History) {
			change(h, runA, func(r *scheduler.Run) { r.Result = mustJSON(crashtest.RunResult{N: 8, Fence: 3}) })
		}},
		{"result without a handler return", "never returned", func(h *crashtest.History) { h.Events = h.Events[:5] }},
		{"unexpected failure", "of kind steps has unexpected state failed", func(h *crashtest.History) {
			change(h, runA, func(r *scheduler.Run) { r.State = scheduler.Failed })
		}},
		{"unexpected success", "of kind doomed has unexpected state succeeded", func(h *crashtest.History) {
			change(h, runB, func(r *scheduler.Run) { r.State = scheduler.Succeeded })
		}},
		{"changed final state", "changed from", func(h *crashtest.History) { h.Seen[0].State = scheduler.Canceled }},
		{"second accepted result", "changed from", func(h *crashtest.History) {
			h.Seen[0].Fence, h.Seen[0].Result = 1, mustJSON(crashtest.RunResult{N: 7, Fence: 1})
		}},
		{"decreasing fence", "started after", func(h *crashtest.History) { h.Events[0].Fence = 9 }},
		{"repeated attempt number", "started after", func(h *crashtest.History) { h.Events[4].Attempt = 1 }},
		{"shared fence", "both started with", func(h *crashtest.History) { h.Events[2].Fence = 1 }},
		{"start after the end", "but finished with", func(h *crashtest.History) {
			h.Events = append(h.Events, crashtest.HandlerEvent{Kind: crashtest.Started, Run: runA, Attempt: 3, Fence: 4, Step: 1, Generation: 2})
		}},
		{"duplicate tick", "two outcomes", func(h *crashtest.History) {
			*ticks(h) = append(*ticks(h), (*ticks(h))[2])
		}},
		{"lost tick", "has no outcome", func(h *crashtest.History) { *ticks(h) = append((*ticks(h))[:1], (*ticks(h))[2]) }},
		{"lost first tick", "first tick is", func(h *crashtest.History) { *ticks(h) = (*ticks(h))[1:] }},
		{"span that ends between ticks", "does not end with a tick", func(h *crashtest.History) {
			(*ticks(h))[1].Until = noon.Add(3500 * time.Millisecond)
		}},
		{"empty ledger", "has no ticks", func(h *crashtest.History) { *ticks(h) = nil }},
		{"lost run of a tick", "of tick", func(h *crashtest.History) { delete(h.Runs, runB) }},
		{"run of another tick", "which belongs to", func(h *crashtest.History) {
			change(h, runB, func(r *scheduler.Run) { r.Nominal = noon })
		}},
		{"run of two ticks", "belongs to two ticks", func(h *crashtest.History) {
			(*ticks(h))[2].Outcome, (*ticks(h))[2].Nominal = scheduler.TickRan, noon.Add(time.Second)
			(*ticks(h))[1], (*ticks(h))[0] = (*ticks(h))[0], (*ticks(h))[2]
			h.Ledgers[0].Next = func(t time.Time) time.Time { return noon.Add(time.Second) }
		}},
		{"scheduled run without a tick", "has no tick", func(h *crashtest.History) {
			(*ticks(h))[0].Outcome = scheduler.TickMissed
		}},
		{"unique key held twice", "held the key until", func(h *crashtest.History) {
			change(h, runB, func(r *scheduler.Run) { r.Created = noon.Add(2 * time.Second) })
		}},
		{"limit exceeded", "its limit is 1", func(h *crashtest.History) { h.Events[2].Generation = 1 }},
		{"lost checkpoint", "step 1 was saved", func(h *crashtest.History) { h.Events[4].Step = 0 }},
		{"early delayed run", "before it was due", func(h *crashtest.History) { h.Events[0].At = noon.UnixNano() }},
		{"early tick", "before it was due", func(h *crashtest.History) { h.Events[2].At = noon.UnixNano() }},
	} {
		t.Run(c.name, func(t *testing.T) {
			h := validHistory()
			c.mutate(h)
			got := strings.Join(h.Check(), "\n")
			if !strings.Contains(got, c.want) {
				t.Errorf("Check() = %q, want a violation containing %q", got, c.want)
			}
		})
	}
}
