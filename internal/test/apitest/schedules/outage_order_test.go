package schedules_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// A journalEntry is a schedule whose runs share one ordered key, and record its ID.
type journalEntry struct{ id, cron string }

var journalPosting = scheduler.NewJob[string]("posting", scheduler.InQueue("journal"), scheduler.Key("journal"))

// releaseJournal declares the entries in a release whose start takes the given time.
func (in *installation) releaseJournal(startup time.Duration, entries []journalEntry) {
	in.t.Helper()
	opts := []scheduler.Option{
		scheduler.WithQueue("journal", scheduler.Queue{Ordered: true}),
		scheduler.WithFunc(journalPosting, func(_ context.Context, id string) error {
			in.done.Add("%s", id)
			return nil
		}),
		scheduler.WithScheduleSource("db", func(context.Context) ([]byte, error) {
			time.Sleep(startup)
			return []byte("schedules: []"), nil
		}),
	}
	for _, e := range entries {
		opts = append(opts, scheduler.WithSchedule(e.id, scheduler.Cron(e.cron), journalPosting.With(e.id)))
	}
	in.release(opts...)
}

// The outage lasts from midnight until back.
func TestLongOutage_TicksRunInOrder(t *testing.T) {
	type entries = []journalEntry
	open, post, shut := journalEntry{"open", "0 1 * * *"}, journalEntry{"post", "0 2 * * *"}, journalEntry{"shut", "0 3 * * *"}
	moved := func(e journalEntry) journalEntry { return journalEntry{e.id, "0 23 * * *"} }
	half, full := journalEntry{"half", "30 * * * *"}, journalEntry{"full", "0 * * * *"}
	const morning = 5*time.Hour + 45*time.Minute
	all := []string{"open", "post", "shut"}

	for name, c := range map[string]struct {
		before, after, atRunTime entries
		back                     time.Duration
		want                     []string
	}{
		"set at run time":          {entries{open, shut}, entries{open, shut}, entries{post}, morning, all},
		"none declared":            {nil, nil, entries{half, full}, morning, []string{"full", "half"}},
		"declared in between":      {entries{post}, entries{post}, entries{shut, open}, morning, all},
		"due just before":          {entries{open}, entries{open}, entries{post}, 2*time.Hour + 5*time.Second, all[:2]},
		"due during the start":     {entries{open}, entries{open}, entries{post}, 2*time.Hour - time.Second, all[:2]},
		"middle one moved":         {entries{open, post, shut}, entries{shut, moved(post), open}, nil, morning, all},
		"all moved":                {entries{open, post, shut}, entries{moved(shut), moved(post), moved(open)}, nil, morning, all},
		"moved among the others":   {entries{post}, entries{moved(post)}, entries{shut, open}, morning, all},
		"moved after many ticks":   {entries{half, full}, entries{moved(half), full}, nil, morning, []string{"full", "half"}},
		"moved before later ticks": {entries{post, shut}, entries{moved(post), shut}, entries{full}, morning, []string{"post", "shut", "full"}},
	} {
		install(t, name, func(t *testing.T, in *installation) {
			in.releaseJournal(0, c.before)
			for _, e := range c.atRunTime {
				apitest.NoError(t, in.Schedule(t.Context(), e.id, scheduler.Cron(e.cron), journalPosting.With(e.id)))
			}
			in.stop()

			time.Sleep(time.Until(apitest.Epoch.Add(c.back)))
			in.releaseJournal(4*time.Second, c.after)
			time.Sleep(time.Minute)
			in.wantDone(c.want...)
		})
	}
}

// Replacing a trigger decides its missed tick, but not an earlier one that the deploy drops.
func TestLongOutage_MovedTriggerKeepsOtherChanges(t *testing.T) {
	const inFile = `schedules: [{id: open, cron: "0 1 * * *", task: posting, input: open%s}]`
	for name, c := range map[string]struct {
		file string
		want []string
	}{
		"unchanged":  {fmt.Sprintf(inFile, ""), []string{"open", "post"}},
		"new policy": {fmt.Sprintf(inFile, ", catch_up: none"), []string{"post"}},
		"pruned":     {"schedules: []", []string{"post"}},
	} {
		install(t, name, func(t *testing.T, in *installation) {
			release := func(generation uint64, cron, file string) {
				in.release(scheduler.WithApp("journal", generation), scheduler.WithPrune(),
					scheduler.WithQueue("journal", scheduler.Queue{Ordered: true}),
					scheduler.WithFunc(journalPosting, func(_ context.Context, id string) error {
						in.done.Add("%s", id)
						return nil
					}),
					scheduler.WithSchedule("post", scheduler.Cron(cron), journalPosting.With("post")),
					scheduler.WithScheduleSource("db", func(context.Context) ([]byte, error) {
						time.Sleep(time.Second)
						return []byte(file), nil
					}))
			}
			release(1, "0 2 * * *", fmt.Sprintf(inFile, ""))
			in.stop()

			time.Sleep(time.Until(apitest.Epoch.Add(5 * time.Hour)))
			release(2, "0 23 * * *", c.file)
			time.Sleep(time.Minute)
			in.wantDone(c.want...)
		})
	}
}
