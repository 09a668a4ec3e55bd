package released_test

import (
	"context"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// A journalEntry is a schedule whose runs share one ordered key. Its effect is its ID.
type journalEntry struct {
	id, cron string
	policy   scheduler.CatchUp
}

func (e journalEntry) call() scheduler.Call {
	return export.With(e.id, scheduler.InQueue("journal"), scheduler.Key("journal"))
}

// deployJournal declares the entries in a release whose start takes the given time.
func (a *app) deployJournal(startup time.Duration, entries ...journalEntry) {
	a.t.Helper()
	opts := []scheduler.Option{
		scheduler.WithQueue("journal", scheduler.Queue{Ordered: true}), scheduler.WithFunc(export, a.record),
		scheduler.WithScheduleSource("db", func(ctx context.Context) ([]byte, error) { return []byte("schedules: []"), work(ctx, startup) }),
	}
	for _, e := range entries {
		opts = append(opts, scheduler.WithSchedule(e.id, scheduler.Cron(e.cron), e.call(), e.policy))
	}
	a.deploy(opts...)
}

// An outage lasts from midnight until back.
type outage struct {
	before, after, atRunTime []journalEntry
	back                     time.Duration
	want                     []string
}

func (a *app) endure(o outage) {
	a.t.Helper()
	a.deployJournal(0, o.before...)
	for _, e := range o.atRunTime {
		apitest.NoError(a.t, a.Schedule(a.t.Context(), e.id, scheduler.Cron(e.cron), e.call(), e.policy))
	}
	a.stop()
	advanceTo(o.back)
	a.deployJournal(4*time.Second, o.after...)
	advanceTo(o.back + time.Minute)
	a.wantEffects(o.want...)
}

func TestLongOutage_OrderKeepsCatchUpPolicies(t *testing.T) {
	type entries = []journalEntry
	none := scheduler.CatchUp{Policy: scheduler.CatchUpNone}
	open, post := journalEntry{id: "open", cron: "0 1 * * *"}, journalEntry{id: "post", cron: "0 2 * * *"}
	fresh := journalEntry{"post", post.cron, scheduler.CatchUp{MaxAge: time.Minute}}

	runCases(t, map[string]outage{
		"earlier one gets a policy": {entries{open, post}, entries{{id: "post", cron: "0 23 * * *"}, {"open", open.cron, none}}, nil, 4 * time.Hour, []string{"post"}},
		"later one gets a policy":   {entries{open, post}, entries{{id: "open", cron: "0 23 * * *"}, {"post", post.cron, none}}, nil, 4 * time.Hour, []string{"open"}},
		"both move and get one":     {entries{open, post}, entries{{"post", "0 23 * * *", none}, {"open", "0 22 * * *", none}}, nil, 4 * time.Hour, nil},
	}, func(_ *testing.T, a *app, o outage) { a.endure(o) })

	runCases(t, map[string]outage{
		"within MaxAge": {entries{{"open", open.cron, none}}, entries{{"open", open.cron, none}}, entries{fresh}, 2*time.Hour + 58*time.Second, []string{"post"}},
		"beyond MaxAge": {entries{{"open", open.cron, none}}, entries{{"open", open.cron, none}}, entries{fresh}, 2*time.Hour + 61*time.Second, nil},
		"barely late":   {entries{{"open", open.cron, none}}, entries{{"open", open.cron, none}}, entries{{"post", post.cron, none}}, 2*time.Hour + 8*time.Second, []string{"post"}},
	}, func(_ *testing.T, a *app, o outage) { a.endure(o) })
}
