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

// 0.10.0 fails this test. 0.9.0 kept the order within each class of schedules, and served declared ones first.
func TestLongOutage_TicksRunInOrder(t *testing.T) {
	type entries = []journalEntry
	open, post, shut := journalEntry{id: "open", cron: "0 1 * * *"}, journalEntry{id: "post", cron: "0 2 * * *"}, journalEntry{id: "shut", cron: "0 3 * * *"}
	moved := func(e journalEntry) journalEntry { e.cron = "0 23 * * *"; return e }
	half, full := journalEntry{id: "half", cron: "30 * * * *"}, journalEntry{id: "full", cron: "0 * * * *"}
	const morning = 5*time.Hour + 45*time.Minute
	all := []string{"open", "post", "shut"}

	runCases(t, map[string]outage{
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
	}, func(_ *testing.T, a *app, o outage) { a.endure(o) })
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
