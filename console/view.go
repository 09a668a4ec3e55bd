package console

import (
	"context"
	"net/http"
	"strconv"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/internal/httpbind"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/records"
)

// An apiHandlers is the set of API handlers for one view of the scheduler: the live
// state, or a past state from [scheduler.Scheduler.At]. Each set has its own caches,
// so the same handler code serves both kinds of view.
type apiHandlers struct {
	sched   *scheduler.Scheduler
	routes  []apiRoute
	history *historicalViewCache // nil in a historical view

	meta      *metadataHTTPHandler
	events    *eventHTTPHandler
	logs      *runLogHTTPHandler
	streams   *runStreamHTTPHandler
	overview  *overviewHTTPHandler
	reports   *statsHTTPHandler
	runs      *runHTTPHandler
	enqueues  *enqueueHTTPHandler
	bulk      *bulkActionHTTPHandler
	runner    *bulkOperationRunner
	scans     *scanRunner
	schedules *scheduleReadHTTPHandler
	editor    *scheduleWriteHTTPHandler
	ticks     *tickHTTPHandler
	workflows *workflowHTTPHandler
	queues    *queueHTTPHandler
	tenants   *tenantHTTPHandler
	calendars *calendarHTTPHandler
	audit     *auditHTTPHandler
	backups   *backupHTTPHandler
	cluster   *clusterHTTPHandler
}

func newLiveView(s *scheduler.Scheduler, c *Config) *apiHandlers {
	v := newView(s, c, time.Now)

	readOnly := *c
	readOnly.ReadOnly = true
	v.history = &historicalViewCache{load: func(ctx context.Context, t time.Time) (*apiHandlers, error) {
		snapshot, err := s.At(ctx, t)
		if err != nil {
			return nil, err
		}
		historical := newView(snapshot, &readOnly, func() time.Time { return t })
		historical.meta.features = listFeatures(s, v.routes, false)
		historical.schedules.live = s
		return historical, nil
	}}
	return v
}

func newView(s *scheduler.Scheduler, c *Config, now func() time.Time) *apiHandlers {
	v := newHandlers(s, c, now)
	v.routes = routeTable(v)
	return v
}

// newHandlers returns a view without routes. The alert rules use it, and every importer of
// worker/remote links those, so it must not refer to the route table or the browser code.
func newHandlers(s *scheduler.Scheduler, c *Config, now func() time.Time) *apiHandlers {
	stats, shutdown := &statsCache{sched: s, now: now}, &serverShutdownWatcher{servers: make(map[*http.Server]context.Context)}
	v := &apiHandlers{
		sched:     s,
		meta:      &metadataHTTPHandler{sched: s, now: now, config: c},
		events:    &eventHTTPHandler{sched: s, shutdown: shutdown, feed: changeFeed{sched: s, subscribers: make(map[*feedSubscriber]bool)}},
		logs:      &runLogHTTPHandler{sched: s, shutdown: shutdown},
		streams:   &runStreamHTTPHandler{sched: s, shutdown: shutdown},
		reports:   &statsHTTPHandler{sched: s, now: now, stats: stats},
		runs:      &runHTTPHandler{sched: s, now: now, stats: stats},
		enqueues:  &enqueueHTTPHandler{sched: s, keys: newIdempotencyTable(s)},
		runner:    &bulkOperationRunner{sched: s, records: records.Open[Operation](s, node.OperationRecords), operations: make(map[scheduler.RunID]*bulkOperation)},
		scans:     &scanRunner{sched: s, config: c, scans: make(map[scanKey]*backgroundScan)},
		ticks:     &tickHTTPHandler{sched: s, now: now, forecasting: chansync.NewMutex()},
		workflows: &workflowHTTPHandler{sched: s, index: workflowTaskCache{sched: s, now: now, isWorkflow: make(map[string]bool)}},
		queues:    &queueHTTPHandler{sched: s, now: now, stats: stats},
		tenants:   &tenantHTTPHandler{sched: s},
		calendars: &calendarHTTPHandler{sched: s},
		audit:     &auditHTTPHandler{sched: s},
		backups:   &backupHTTPHandler{sched: s, shutdown: shutdown},
	}
	v.bulk = &bulkActionHTTPHandler{sched: s, config: c, runner: v.runner, keys: v.enqueues.keys}
	v.schedules = &scheduleReadHTTPHandler{sched: s, ticks: v.ticks, shutdown: shutdown}
	v.editor = &scheduleWriteHTTPHandler{sched: s, schedules: v.schedules}
	v.overview = &overviewHTTPHandler{sched: s, now: now, stats: stats, queues: v.queues, schedules: v.schedules, advisor: c.Advisor, hasBanner: c.localOnly()}
	v.cluster = &clusterHTTPHandler{sched: s, overview: v.overview}
	return v
}

// An authorizationTargetResolver is a decoded API request that identifies the resource to
// check permissions on. If the resource cannot be loaded, its target method returns
// a partly filled [Target] along with the error.
type authorizationTargetResolver interface {
	target(*apiHandlers, *apiRequest) (Target, error)
}

// admit decodes the request into in, validates it, and checks the user's permission
// and any conditional headers.
func (v *apiHandlers) admit(q *apiRequest, in any) error {
	q.w.Header().Set("Escapement-Index", strconv.FormatUint(internals.Node(v.sched).Applied(), 10))
	if err := bind(q.http, in); err != nil {
		return err
	}

	if input, ok := in.(inputValidator); ok {
		if err := input.validate(); err != nil {
			return err
		}
	}

	if _, exempt := in.(leaderDecidedInput); q.route.action.isWrite() && !exempt || q.wantsLatest() {
		if err := q.catchUp(v.sched); err != nil {
			return err
		}
	}

	var loadErr error
	if input, ok := in.(authorizationTargetResolver); ok {
		q.target, loadErr = input.target(v, q)
	}
	// Authorize first, so that a denied user cannot learn whether the resource exists.
	if err := q.authorize(q.route.action, q.target); err != nil {
		return err
	}
	if loadErr != nil {
		return loadErr
	}
	return checkPreconditions(q, v, in)
}

// selectView returns the handlers that should serve q. With an "as_of" parameter,
// they serve a read-only view of the scheduler at that past time. Without one, it
// returns v. The parameter is removed from the request.
func (v *apiHandlers) selectView(q *apiRequest) (*apiHandlers, error) {
	text, err := q.takeParam("as_of")
	if text == "" { // a historical page sends an empty as_of to address the present
		return v, err
	}

	if q.route.method != http.MethodGet || q.route.streams() {
		return nil, invalid("parameter as_of is not supported on writes or streams")
	}
	t, err := httpbind.QueryTime(text)
	if err != nil {
		return nil, invalid("parameter as_of: %v", err)
	}

	// Loading a view is expensive, so require Read first. The route's own target is
	// authorized later.
	authorize := q.authorize
	if err := authorize(Read, Target{}); err != nil {
		return nil, err
	}

	q.authorizeLive = authorize
	q.authorize = func(action Action, target Target) error {
		if action.isWrite() {
			return errReadOnly
		}
		return authorize(action, target)
	}
	return v.history.open(q.ctx(), t)
}
