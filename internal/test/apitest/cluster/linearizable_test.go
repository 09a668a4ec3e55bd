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

func TestLinearizable_NoQuerySucceedsWithoutQuorum(t *testing.T) {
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
			"Await":            queryError(s.Await(ctx(), run)),
			"Backup":           s.Backup(ctx(), io.Discard),
			"Calendar":         queryError(s.Calendar(ctx(), "holidays")),
			"Calendars":        queryError(s.Calendars(ctx())),
			"Count":            queryError(s.Count(ctx(), scheduler.RunFilter{})),
			"Demand":           queryError(s.Demand(ctx())),
			"Events":           listingError(s.Events(ctx(), scheduler.EventFilter{})),
			"Events, audit":    listingError(s.Events(ctx(), scheduler.EventFilter{Kinds: []string{"changed"}})),
			"Events, follow":   listingError(s.Events(ctx(), scheduler.EventFilter{Follow: true})),
			"Explain":          queryError(s.Explain(ctx(), run)),
			"ExplainTick":      queryError(s.ExplainTick(ctx(), "daily", to)),
			"Forecast":         queryError(s.Forecast(ctx(), from, to)),
			"Get":              queryError(s.Get(ctx(), run)),
			"Lint":             queryError(s.Lint(ctx())),
			"Logs":             listingError(s.Logs(ctx(), run, scheduler.LogFilter{})),
			"Nodes":            queryError(s.Nodes(ctx())),
			"PreviewSchedule":  previewErr,
			"Runs":             listingError(s.Runs(ctx(), scheduler.RunFilter{})),
			"ScheduleVersions": listingError(s.ScheduleVersions(ctx(), "daily")),
			"Schedules":        listingError(s.Schedules(ctx())),
			"Stats":            queryError(s.Stats(ctx())),
			"Ticks":            listingError(s.Ticks(ctx(), "daily", from, to)),
			"Workers":          queryError(s.Workers(ctx())),
		} {
			if !errors.Is(err, context.DeadlineExceeded) && !errors.Is(err, scheduler.ErrNoLeader) {
				w.T.Errorf("%s: got error %v, want a timeout or ErrNoLeader", query, err)
			}
		}
	})
}

func queryError[T any](_ T, err error) error { return err }

// listingError returns the error of a listing's first element.
func listingError[T any](seq iter.Seq2[T, error]) error {
	for _, err := range seq {
		return err
	}
	return nil
}
