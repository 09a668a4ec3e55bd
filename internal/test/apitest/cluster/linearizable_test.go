package cluster_test

import (
	"context"
	"errors"
	"io"
	"iter"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestLongLinearizable_NoQuerySucceedsWithoutQuorum(t *testing.T) {
	apitest.RunSimCluster(t, func(string) []scheduler.Option {
		return []scheduler.Option{
			scheduler.WithHandler(apitest.Echo, apitest.Echoes),
			scheduler.WithSchedule("daily", scheduler.Cron("0 6 * * *"), apitest.Echo.With("")),
		}
	}, func(w *apitest.SimCluster) {
		s := w.Nodes["a"]
		run := apitest.Enqueue(w.T, s, apitest.Echo, "").ID()
		time.Sleep(time.Second)
		w.Isolate("a")

		ctx := func() context.Context { return scheduler.Linearizable(w.Timeout(100 * time.Millisecond)) }
		from, to := apitest.Epoch, apitest.Epoch.Add(time.Hour)
		_, _, previewErr := s.PreviewSchedule(ctx(), "daily", 1, []byte(`{}`))
		for query, err := range map[string]error{
			"Await":            apitest.ErrOf(s.Await(ctx(), run)),
			"Backup":           s.Backup(ctx(), io.Discard),
			"Calendar":         apitest.ErrOf(s.Calendar(ctx(), "holidays")),
			"Calendars":        apitest.ErrOf(s.Calendars(ctx())),
			"Count":            apitest.ErrOf(s.Count(ctx(), scheduler.RunFilter{})),
			"Demand":           apitest.ErrOf(s.Demand(ctx())),
			"Events":           listingError(s.Events(ctx(), scheduler.EventFilter{})),
			"Events, audit":    listingError(s.Events(ctx(), scheduler.EventFilter{Kinds: []string{"changed"}})),
			"Events, follow":   listingError(s.Events(ctx(), scheduler.EventFilter{Follow: true})),
			"Explain":          apitest.ErrOf(s.Explain(ctx(), run)),
			"ExplainTick":      apitest.ErrOf(s.ExplainTick(ctx(), "daily", to)),
			"Forecast":         apitest.ErrOf(s.Forecast(ctx(), from, to)),
			"Get":              apitest.ErrOf(s.Get(ctx(), run)),
			"LintSchedules":    apitest.ErrOf(s.LintSchedules(ctx(), "none")),
			"Lint":             apitest.ErrOf(s.Lint(ctx())),
			"Logs":             listingError(s.Logs(ctx(), run, scheduler.LogFilter{})),
			"Nodes":            apitest.ErrOf(s.Nodes(ctx())),
			"PreviewSchedule":  previewErr,
			"Runs":             listingError(s.Runs(ctx(), scheduler.RunFilter{})),
			"ScheduleVersions": listingError(s.ScheduleVersions(ctx(), "daily")),
			"Schedules":        listingError(s.Schedules(ctx())),
			"Stats":            apitest.ErrOf(s.Stats(ctx())),
			"Ticks":            listingError(s.Ticks(ctx(), "daily", from, to)),
			"Workers":          apitest.ErrOf(s.Workers(ctx())),
		} {
			if !errors.Is(err, context.DeadlineExceeded) && !errors.Is(err, scheduler.ErrNoLeader) {
				w.T.Errorf("%s: got error %v, want a timeout or ErrNoLeader", query, err)
			}
		}
	})
}

// listingError returns the error of a listing's first element.
func listingError[T any](seq iter.Seq2[T, error]) error {
	for _, err := range seq {
		return err
	}
	return nil
}
