package console

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/alerting"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/node/failing"
	"github.com/escapement-go/scheduler/store"
)

type overviewHTTPHandler struct {
	sched     *scheduler.Scheduler
	now       func() time.Time
	stats     *statsCache
	queues    *queueHTTPHandler
	schedules *scheduleReadHTTPHandler
	advisor   http.Handler // may be nil
	hasBanner bool         // every page says that the console has no authentication

	outages     failing.OutageJudge
	causes      cachedValue[[]Cause]
	signalWaits cachedValue[[]stepAwaitingSignal]
	running     cachedValue[[]scheduler.Run]
	proposals   cachedValue[[]unreviewedAIProposal]
}

// overviewWindow is the period that the overview's metrics cover.
const overviewWindow = alerting.CausePeriod

// overviewPeerTimeout keeps a dead node from delaying the overview.
const overviewPeerTimeout = 300 * time.Millisecond

func (h *overviewHTTPHandler) get(q *apiRequest, in alertsQuery) (Overview, error) {
	out := Overview{Next: []NextTick{}, Longest: []Run{}, States: make(map[string]int)}
	s := &alertRuleInput{Input: alerting.Input{Now: h.now()}, brief: isTrue(in.Brief)}
	if q.scope.unrestricted() { // problems may name out-of-scope tasks and schedules
		ctx, cancel := context.WithTimeout(q.ctx(), overviewPeerTimeout)
		s.LoadHealth(ctx, h.sched)
		cancel()
	}

	err := h.loadAlertInput(q, s)
	if err != nil {
		return out, err
	}
	if out.Queues = backloggedQueues(s.queues); len(out.Queues) > 0 {
		out.Figures.LongestWait = out.Queues[0].Longest
	}
	for _, p := range h.openProposals(q) {
		s.Proposals = append(s.Proposals, p.Created)
	}
	alerts := slices.DeleteFunc(s.evaluate(q, h.sched), func(a alerting.Alert) bool { return h.hasBanner && a.Values.Problem == health.ConsoleOpen.Kind() })
	out.Needs = newNeeds(alerts)

	out.Next = s.next
	if q.scope.unrestricted() {
		if out.Nodes, err = clusterMembers(q, h.sched, s.Health); err != nil {
			return out, err
		}
	}
	if out.Longest, err = h.longestRunning(q); err != nil {
		return out, err
	}
	err = h.addMetrics(q, &out)
	if err == nil && s.allWaiting != nil {
		err = h.spoolAllQueues(q, s, alerts, q.spool("needs"), q.spool("queues"))
		out.Needs, out.Queues = nil, nil
	}
	out.Counting = q.partial
	return out, err
}

func (h *overviewHTTPHandler) loadAlertInput(q *apiRequest, s *alertRuleInput) (err error) {
	if err := h.loadQueues(q, s); err != nil {
		return err
	}

	f := q.scopeMatcher()
	f.FinishedSince = s.Now.Add(-overviewWindow)

	causes, err := cachedIfUnrestricted(q, &h.causes, shortTTL, func(ctx context.Context) ([]Cause, error) { return recentCauses(ctx, h.sched, f) })
	if err := q.allowPartial(err); err != nil {
		return err
	}
	for i := range causes {
		s.Causes = append(s.Causes, causes[i].finding())
	}

	if s.Baseline, err = h.stats.baselineCauses(q); errors.Is(err, errCacheLoading) { // without a baseline, only the absolute threshold applies
		s.Causes = slices.DeleteFunc(s.Causes, func(c alerting.Cause) bool { return c.Failed < failing.ManyFailures })
	}
	if err := q.allowPartial(err); err != nil {
		return err
	}

	h.loadUnsettled(q, s)
	if err := cmp.Or(h.loadSchedules(q, s), h.loadOutages(q, s), h.loadBlockers(q, s), h.loadBreakers(q, s)); err != nil {
		return err
	}

	f.FinishedSince, f.States = time.Time{}, []scheduler.RunState{scheduler.Blocked}
	steps, err := cachedIfUnrestricted(q, &h.signalWaits, shortTTL, func(ctx context.Context) (steps []stepAwaitingSignal, err error) {
		err = forEachRun(ctx, h.sched, f.RunFilter, func(r *scheduler.Run) {
			if r.Signal == "" || r.SignalKind == store.SignalData.String() { // a wait of unknown kind may need a person
				return
			}
			step := stepAwaitingSignal{step: *r, workflow: r.Task}
			if parent, err := h.sched.Get(ctx, r.Parent); err == nil {
				step.workflow = parent.Task
			}
			const maxNeeds = 5
			for _, id := range r.Needs[max(len(r.Needs)-maxNeeds, 0):] { // the wait begins after them
				if need, err := h.sched.Get(ctx, id); err == nil {
					step.step.Created = maxTime(step.step.Created, need.Finished)
				}
			}
			steps = append(steps, step)
		})
		return steps, err
	})
	for i := range steps {
		row := steps[i].step
		row.Task = steps[i].workflow
		s.SignalWaits = append(s.SignalWaits, row)
	}
	return q.allowPartial(err)
}

func (h *overviewHTTPHandler) loadOutages(q *apiRequest, in *alertRuleInput) error {
	if !q.scope.unrestricted() { // an outage is judged by the runs of all tenants
		return nil
	}
	return q.allowPartial(internals.Error(in.LoadOutages(q.ctx(), h.sched, &h.outages), "list runs"))
}

type stepAwaitingSignal struct {
	step     scheduler.Run
	workflow string
}

// backloggedQueues returns the queues with ready runs, longest wait first.
func backloggedQueues(queues []Queue) []Queue {
	backlogged := slices.DeleteFunc(slices.Clone(queues), func(q Queue) bool { return q.Oldest == nil })
	slices.SortFunc(backlogged, func(a, b Queue) int { return a.Oldest.Due.Compare(b.Oldest.Due) })
	return backlogged
}

func (h *overviewHTTPHandler) longestRunning(q *apiRequest) ([]Run, error) {
	rows := []Run{}
	f := q.scopeMatcher()
	f.States = []scheduler.RunState{scheduler.Running}
	running, err := cachedIfUnrestricted(q, &h.running, shortTTL, func(ctx context.Context) (running []scheduler.Run, err error) {
		err = forEachRun(ctx, h.sched, f.RunFilter, func(r *scheduler.Run) {
			if r.Started.IsZero() {
				r.Started = r.Due // its worker has not reported yet
			}
			running = append(running, *r)
		})
		slices.SortFunc(running, func(a, b scheduler.Run) int { return a.Started.Compare(b.Started) })
		return slices.Clip(running[:min(len(running), 5)]), err
	})
	for _, r := range running {
		rows = append(rows, q.runSummary(r))
	}
	return rows, q.allowPartial(err)
}

func (h *overviewHTTPHandler) addMetrics(q *apiRequest, out *Overview) error {
	f := q.scopeMatcher()
	counts, err := h.stats.lastHour(q, f)
	if err := q.allowPartial(err); err != nil {
		return err
	}

	var recent finishedRunCounts
	for _, c := range counts {
		out.States[c.State] += c.N
		if h.now().Sub(c.Time) <= overviewWindow {
			recent.add(c)
		}
	}
	out.Figures.PerSecond, out.Figures.FailedShare = recent.rates(overviewWindow)

	out.Figures.Usual, err = h.stats.baseline(q, f)
	if err := q.allowPartial(err); err != nil {
		return err
	}
	delays, err := h.stats.lateness(q, f)
	out.Figures.Lateness50, out.Figures.Lateness99 = percentile(delays, 50), percentile(delays, 99)
	return q.allowPartial(err)
}

type unreviewedAIProposal struct {
	Created time.Time
}

// openProposals returns the proposals awaiting review, or nil if the advisor fails
// or is slow. A late response is cached for the next request.
func (h *overviewHTTPHandler) openProposals(q *apiRequest) []unreviewedAIProposal {
	if h.advisor == nil || !q.scope.unrestricted() {
		return nil
	}

	const maxWait = 100 * time.Millisecond
	list, err := h.proposals.get(q.waitingAtMost(maxWait), shortTTL, func(ctx context.Context) ([]unreviewedAIProposal, error) {
		ctx, cancel := context.WithTimeout(ctx, requestTimeout) // a hung call would block all later refreshes
		defer cancel()

		r := q.http.Clone(ctx)
		r.Body, r.ContentLength = http.NoBody, 0
		r.URL = &url.URL{Path: "/proposals", RawQuery: "state=open"}
		response := captureResponse(h.advisor, r)
		if err := ctx.Err(); err != nil {
			return nil, err
		}

		var body struct{ List []unreviewedAIProposal }
		if response.status != http.StatusOK {
			return nil, nil
		}
		err := json.Unmarshal(response.Bytes(), &body)
		return body.List, err
	})
	if err != nil {
		return nil
	}
	return list
}
