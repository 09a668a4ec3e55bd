package schedulertest_test

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
)

type letter struct{ To string }

var (
	post  = scheduler.NewJob[letter]("post", scheduler.InQueue("letters"))
	count = scheduler.NewJob[int]("count")
)

func TestClient_RecordsTypedRuns(t *testing.T) {
	ctx, c := t.Context(), schedulertest.NewClient(t)
	first, err := post.Enqueue(ctx, c, letter{"a"}, scheduler.Meta("k", "v"))
	apitest.NoError(t, err)
	apitest.NoError(t, apitest.ErrOf(c.EnqueueMany(ctx, []scheduler.Call{count.With(1), post.With(letter{"b"})})))
	for _, n := range []int{2, 3} {
		apitest.NoError(t, apitest.ErrOf(count.Enqueue(ctx, c, n, scheduler.Debounce("k", time.Hour))))
	}

	apitest.WantEqual(t, "letters", schedulertest.Inputs(c, post), []letter{{"a"}, {"b"}})
	apitest.WantEqual(t, "counts", schedulertest.Inputs(c, count), []int{1, 3})
	if run := c.Runs()[0]; run.ID != first.ID() || run.Queue != "letters" || run.Meta["k"] != "v" {
		t.Errorf("got %+v, want the first run with its options", run)
	}

	apitest.WantErr(t, "Wait", apitest.ErrOf(first.Wait(ctx)), scheduler.ErrInvalid)
	apitest.NoError(t, first.Cancel(ctx))
	apitest.WantErr(t, "Wait after Cancel", apitest.ErrOf(first.Wait(ctx)), scheduler.ErrCanceled)
}

func TestClient_RecordsSignals(t *testing.T) {
	ctx, c := t.Context(), schedulertest.NewClient(t)
	wake := scheduler.NewSignal[int]("wake")
	id, err := wake.SendOrStart(ctx, c, count.With(1, scheduler.Unique("k")), 1)
	apitest.NoError(t, err)
	apitest.NoError(t, wake.Send(ctx, c, id, 2))
	if runs := c.Runs(); len(runs) != 1 || len(runs[0].UnreadSignals) == 0 {
		t.Errorf("got %+v, want one run with unread signals", runs)
	}
}

func TestClient_RejectsLikeAScheduler(t *testing.T) {
	ctx := t.Context()
	c := schedulertest.NewClient(t, scheduler.WithTasks(post.Name()), scheduler.WithMaxPayload(100), scheduler.WithQueue("full", scheduler.Queue{MaxWaiting: 1}))
	apitest.NoError(t, apitest.ErrOf(post.Enqueue(ctx, c, letter{"a"}, scheduler.Unique("k"), scheduler.InQueue("full"))))

	for want, call := range map[error]scheduler.Call{
		scheduler.ErrInvalid:         post.With(letter{}, scheduler.InQueue("")),
		scheduler.ErrPayloadTooLarge: post.With(letter{strings.Repeat("x", 100)}),
		scheduler.ErrConflict:        post.With(letter{}, scheduler.Unique("k")),
		scheduler.ErrOverloaded:      post.With(letter{}, scheduler.InQueue("full")),
		scheduler.ErrUnknownTask:     count.With(1),
	} {
		apitest.WantErr(t, "EnqueueMany", apitest.ErrOf(c.EnqueueMany(ctx, []scheduler.Call{post.With(letter{"b"}), call})), want)
	}
	apitest.WantEqual(t, "letters", schedulertest.Inputs(c, post), []letter{{"a"}})
	apitest.WantErr(t, "zero Call", apitest.ErrOf(schedulertest.NewClient(t).Enqueue(ctx, scheduler.Call{})), scheduler.ErrInvalid)
}

type reversingCodec struct{}

func (reversingCodec) Encode(_ context.Context, _ scheduler.Run, data []byte) ([]byte, error) {
	data = slices.Clone(data)
	slices.Reverse(data)
	return data, nil
}

func (c reversingCodec) Decode(ctx context.Context, r scheduler.Run, data []byte) ([]byte, error) {
	return c.Encode(ctx, r, data)
}

func TestClient_ExecutesNothingOfProductionOptions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		executed := func(context.Context) error { t.Error("application code ran"); return nil }
		dir := filepath.Join(t.TempDir(), "data")
		c := schedulertest.NewClient(t, scheduler.WithDataDir(dir), scheduler.WithCodec(reversingCodec{}),
			scheduler.WithFunc(post, func(ctx context.Context, _ letter) error { return executed(ctx) }),
			scheduler.WithCron("hourly", "@hourly", executed),
			scheduler.WithBackground(func(ctx context.Context, _ *scheduler.Scheduler) error { return executed(ctx) }))
		apitest.NoError(t, apitest.ErrOf(post.Enqueue(t.Context(), c, letter{"a"})))
		time.Sleep(2 * time.Hour)

		apitest.WantEqual(t, "letters", schedulertest.Inputs(c, post), []letter{{"a"}})
		if _, err := os.Stat(dir); !errors.Is(err, os.ErrNotExist) {
			t.Errorf("the data directory was created: %v", err)
		}
	})
}

func TestClient_Concurrent(t *testing.T) {
	c := schedulertest.NewClient(t)
	var callers sync.WaitGroup
	for n := range 8 {
		callers.Go(func() {
			if _, err := count.Enqueue(t.Context(), c, n); err != nil {
				t.Error(err)
			}
		})
	}
	callers.Wait()
	apitest.WantEqual(t, "counts", slices.Sorted(slices.Values(schedulertest.Inputs(c, count))), []int{0, 1, 2, 3, 4, 5, 6, 7})
}

func TestClient_MovesReminderByKey(t *testing.T) {
	ctx, c := t.Context(), schedulertest.NewClient(t)
	first, later := time.Date(2099, 1, 1, 9, 0, 0, 0, time.UTC), time.Date(2099, 2, 1, 9, 0, 0, 0, time.UTC)
	apitest.NoError(t, apitest.ErrOf(post.Enqueue(ctx, c, letter{"a"}, scheduler.Unique("renewal"), scheduler.At(first))))

	found, err := post.Find(ctx, c, "renewal")
	apitest.NoError(t, err)
	apitest.NoError(t, found.Reschedule(ctx, scheduler.At(later)))
	apitest.WantEqual(t, "due", c.Runs()[0].Due.UTC(), later)

	apitest.NoError(t, found.Cancel(ctx))
	apitest.WantErr(t, "canceled run", found.Reschedule(ctx, scheduler.At(first)), scheduler.ErrConflict)
	apitest.WantErr(t, "wrapper without Unwrap", post.Future(struct{ scheduler.Client }{c}, found.ID()).Reschedule(ctx, scheduler.At(first)), scheduler.ErrInvalid)
	apitest.WantErr(t, "zero future", scheduler.Future[int]{}.Reschedule(ctx, scheduler.At(first)), scheduler.ErrInvalid)
}

func TestClient_AcceptsRegisteredTriggers(t *testing.T) {
	c := schedulertest.NewClient(t, scheduler.WithTrigger("payday", func(json.RawMessage) (cron.Schedule, error) { return cron.Parse("0 9 1 1 *") }))
	schedules := scheduler.SchedulesOf(c)
	apitest.NoError(t, schedules.Set(t.Context(), "bill", scheduler.Custom("payday", 30), count.With(1)))
	got, err := schedules.Get(t.Context(), "bill")
	apitest.NoError(t, err)
	apitest.WantEqual(t, "next tick", got.Next.UTC().Format("01-02 15:04"), "01-01 09:00")

	if schedules.Set(t.Context(), "other", scheduler.Custom("unknown", 30), count.With(1)) == nil {
		t.Error("Set accepted an unregistered trigger")
	}
}
