package console

import (
	"context"
	"net/http"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/alerting"
	"github.com/escapement-go/scheduler/internal/site/sitestatus"
	"github.com/escapement-go/scheduler/internal/timeskip"
)

// A workloadReader implements [alerting.Workload] with the handlers of the overview.
type workloadReader struct {
	sched     *scheduler.Scheduler
	overview  *overviewHTTPHandler
	admission *authAndLimitsMiddleware
}

func newWorkloadReader(s *scheduler.Scheduler) *workloadReader {
	config := &Config{Authorize: func(_ *http.Request, a Action, _ Target) error {
		if a != Read {
			return errForbidden // keeps inputs and results out of notifications
		}
		return nil
	}}
	// Without a spawn function, caches refresh synchronously. A partial result
	// would resolve alerts by mistake.
	budget := &cacheRefreshBudget{log: internals.Node(s).Logger()}
	return &workloadReader{
		sched: s, overview: newHandlers(s, config, timeskip.Of(internals.Node(s).Replica.Clock()).Now).overview,
		admission: &authAndLimitsMiddleware{sched: s, config: config, budget: budget},
	}
}

func newHubAlertSource(s *scheduler.Scheduler) sitestatus.AlertSource {
	return alerting.NewHubSource(s, newWorkloadReader(s))
}

// Load loads the runs, schedules and queues that the alert rules read.
//
//nolint:contextcheck // q carries the context
func (w *workloadReader) Load(ctx context.Context, out *alerting.Input) error {
	if timeskip.From(ctx) != nil { // w's caches expire in real time
		w = newWorkloadReader(w.sched)
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, "/", http.NoBody)
	if err != nil {
		return err
	}
	q, end := w.admission.begin(apiRoute{method: http.MethodGet, action: Read}, nil, r)
	defer end()
	q.http = r // loading a large history may exceed the request timeout

	// There is no client to return an error to, so load a brief input if the full one does not fit.
	// The more_queues alert reports the omitted queues.
	fit, err := w.overview.notificationsFit(q)
	if err != nil {
		return err
	}
	in := &alertRuleInput{Input: *out, brief: !fit}
	if err := w.overview.loadAlertInput(q, in); err != nil {
		return err
	}
	if err := w.overview.loadRemainingAlerts(q, in); err != nil {
		return err
	}
	*out = in.Input
	return nil
}

// Command returns the command of r, from its log or else from this node.
func (w *workloadReader) Command(ctx context.Context, r *scheduler.Run) (command, description string) {
	c, _ := commandOfRun(ctx, w.sched, r)
	if c.Command == "" { // the log is lost, or the program never started
		c = localCommand(w.sched, r.Task)
	}
	return c.Command, c.Description
}
