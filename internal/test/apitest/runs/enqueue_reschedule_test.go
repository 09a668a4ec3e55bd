package runs_test

import (
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
)

func TestReschedule_ChangesDueTime(t *testing.T) {
	run(t, func(f *fixture) {
		ctx := f.t.Context()
		client, _ := remotetest.NewClient(f.t, f.Scheduler.Scheduler)
		later := f.enqueue("later", scheduler.In(time.Second), scheduler.TotalTimeout(2*time.Minute))
		sooner, retried := f.enqueue("sooner", scheduler.In(time.Hour)), f.enqueue("bad")
		f.Advance(time.Second / 2)
		f.must(f.Reschedule(ctx, later, scheduler.At(apitest.Epoch.Add(5*time.Minute))))
		f.must(client.Reschedule(ctx, sooner, scheduler.In(0)))
		f.wantExplained(later, "due", "rescheduled")
		f.wantStarts("bad at 0s", "sooner at 500ms", "later at 5m0s")

		f.must(f.Reschedule(ctx, retried, scheduler.In(time.Second/2)))
		f.wantStarts("bad at 10m1s")
		apitest.WantErr(f.t, "finished run", client.Reschedule(ctx, later, scheduler.In(0)), scheduler.ErrConflict)
	}, scheduler.WithDataDir(t.TempDir()))
}

func TestReschedule_ReordersReadyRuns(t *testing.T) {
	run(t, func(f *fixture) {
		ctx, ids := f.t.Context(), make(map[string]scheduler.RunID)
		for _, in := range []string{"first", "moved", "lowered", "same", "raised"} {
			ids[in] = f.enqueue(in, scheduler.StartWithin(time.Hour))
		}
		f.must(f.PauseQueue(ctx, "other"))
		f.must(f.Reschedule(ctx, ids["lowered"], scheduler.Priority(scheduler.Low)))
		f.must(f.Reschedule(ctx, ids["raised"], scheduler.Priority(scheduler.High)))
		f.must(f.Reschedule(ctx, ids["moved"], scheduler.InQueue("other")))
		f.wantStarts("first at 0s", "raised at 1m0s", "same at 2m0s", "lowered at 3m0s")

		f.must(f.Reschedule(ctx, ids["moved"], scheduler.InQueue(scheduler.DefaultQueue)))
		f.wantStarts("moved at 10m0s")
		demand, err := f.Demand(ctx)
		f.must(err)
		for _, q := range demand {
			if q.Ready+q.Held != 0 {
				f.t.Errorf("queue = %+v, want no ready or held runs after the move", q)
			}
		}
	}, scheduler.WithQueue(scheduler.DefaultQueue, scheduler.Queue{Limit: 1}), scheduler.WithQueue("other", scheduler.Queue{}))
}

func TestReschedule_RespectsOrderedQueue(t *testing.T) {
	run(t, func(f *fixture) {
		ctx, key, ordered := f.t.Context(), scheduler.Key("account"), scheduler.InQueue("ordered")
		joins := f.enqueue("joins", key, scheduler.In(time.Hour))
		head, next := f.enqueue("head", key, ordered, scheduler.In(time.Second)), f.enqueue("next", key, ordered)
		f.must(f.Reschedule(ctx, head, scheduler.In(time.Minute)))
		f.must(f.Reschedule(ctx, next, scheduler.Priority(scheduler.Critical)))
		f.must(f.Reschedule(ctx, joins, ordered, scheduler.In(0)))
		f.wantStarts("head at 1m0s", "next at 2m0s", "joins at 3m0s")
	}, scheduler.WithQueue("ordered", scheduler.Queue{Ordered: true}))
}

func TestReschedule_RejectsWithoutEffect(t *testing.T) {
	run(t, func(f *fixture) {
		pending := f.enqueue("pending", scheduler.In(time.Minute), scheduler.ExpireAfter(time.Hour))
		debounced := f.enqueue("debounced", scheduler.InQueue("full"), scheduler.Debounce("doc", time.Hour))
		for name, tt := range map[string]struct {
			id   scheduler.RunID
			opt  scheduler.RunOption
			want error
		}{
			"unknown":      {scheduler.NewRunID(), scheduler.In(0), scheduler.ErrNotFound},
			"running":      {f.enqueue("running"), scheduler.In(0), scheduler.ErrConflict},
			"past expiry":  {pending, scheduler.In(time.Hour), scheduler.ErrConflict},
			"full queue":   {pending, scheduler.InQueue("full"), scheduler.ErrOverloaded},
			"other option": {pending, scheduler.ForTenant("acme"), scheduler.ErrInvalid},
			"nil option":   {pending, nil, scheduler.ErrInvalid},
			"debounced":    {debounced, scheduler.InQueue("other"), scheduler.ErrConflict},
		} {
			apitest.WantErr(f.t, name, f.Reschedule(f.t.Context(), tt.id, scheduler.In(time.Second), tt.opt), tt.want)
		}
		apitest.WantErr(f.t, "no options", f.Reschedule(f.t.Context(), pending), scheduler.ErrInvalid)
		f.wantStarts("running at 0s", "pending at 1m0s")
	}, scheduler.WithQueue("full", scheduler.Queue{MaxWaiting: 1}))
}
