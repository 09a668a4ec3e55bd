package console

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/node"
)

type runHTTPHandler struct {
	sched *scheduler.Scheduler
	now   func() time.Time
	stats *statsCache
}

func (p *runPathParams) target(v *apiHandlers, q *apiRequest) (Target, error) {
	return p.load(q, v.sched)
}

// load fetches the run, treating one that the caller may not see as not found.
func (p *runPathParams) load(q *apiRequest, sched *scheduler.Scheduler) (Target, error) {
	r, err := sched.Get(q.ctx(), p.ID)
	if err != nil {
		return Target{Run: p.ID}, err
	}
	if !q.scope.contains(r.Tenant, r.Queue) {
		return Target{Run: p.ID}, scheduler.ErrNotFound
	}
	p.run = r
	return runTarget(&r), nil
}

func (h *runHTTPHandler) get(q *apiRequest, in runPathParams) (Run, error) {
	return q.runDetail(in.run), nil
}

func (h *runHTTPHandler) explain(q *apiRequest, in runPathParams) (Explanation, error) {
	e, err := explainRun(q, h.sched, in.ID)
	if err != nil {
		return Explanation{}, err
	}
	return Explanation{Reason: e.Reason, Gates: e.Gates, Ahead: e.Ahead, Run: q.runDetail(e.Run), Question: e.Question, Outdated: explainOutdated(q, h.sched, &e)}, nil
}

// explainRun reports why a run has not started, how it is progressing or how it
// finished. It redacts secrets in the explanation. For a user who may see only some
// tenants or queues, it also removes details that could reveal other runs.
func explainRun(q *apiRequest, sched *scheduler.Scheduler, id scheduler.RunID) (scheduler.Explanation, error) {
	e, err := sched.Explain(q.ctx(), id)
	if !q.scope.unrestricted() {
		e.Ahead = 0
	}
	for i := range e.Gates {
		g := &e.Gates[i]
		if generic := node.GenericGateReason(g.Name); generic != "" && !g.Open && !q.scope.unrestricted() {
			e.Reason = strings.Replace(e.Reason, g.Reason, generic, 1)
			*g = scheduler.Gate{Name: g.Name, Reason: generic, Until: g.Until}
		}
		g.Reason = maskText(q.scope.hideRuns(q.ctx(), sched, g.Reason, id))
	}
	e.Reason = maskText(q.scope.hideRuns(q.ctx(), sched, e.Reason, id))
	return e, err
}

// reloadRun fetches a run that was just created or changed, for use as the
// response. err is the error from that change. If it is not nil, reloadRun only returns it.
func reloadRun(q *apiRequest, sched *scheduler.Scheduler, id scheduler.RunID, err error) (Run, error) {
	if err != nil {
		return Run{}, err
	}
	r, err := sched.Get(q.ctx(), id)
	if err != nil {
		return Run{}, err
	}
	return q.runDetail(r), nil
}

func (h *runHTTPHandler) retry(q *apiRequest, in runPathParams) (Run, error) {
	outdated := findOutdated(q.ctx(), h.sched, q.scope, in.run.ID, "") // the retry resets some of the evidence
	warnings := warningCollector{q: q, sched: h.sched}
	if outdated != nil {
		warnings.add(outdatedWarning, maskText(outdated.ForRun()))
	}
	run, err := reloadRun(q, h.sched, in.ID, h.sched.RetryNow(warnings.checkPeriod(), in.ID))
	run.Warnings = warnings.list
	return run, err
}

func (h *runHTTPHandler) cancel(q *apiRequest, in runPathParams) (Run, error) {
	err := h.sched.Cancel(q.ctx(), in.ID)
	if errors.Is(err, scheduler.ErrConflict) {
		// Canceling is idempotent.
		if r, getErr := h.sched.Get(q.ctx(), in.ID); getErr != nil || r.Canceled {
			err = getErr
		}
	}
	return reloadRun(q, h.sched, in.ID, err)
}

func (h *runHTTPHandler) pause(q *apiRequest, in runPathParams) (Run, error) {
	return reloadRun(q, h.sched, in.ID, h.sched.PauseRun(q.ctx(), in.ID))
}

func (h *runHTTPHandler) resume(q *apiRequest, in runPathParams) (Run, error) {
	return reloadRun(q, h.sched, in.ID, h.sched.ResumeRun(q.ctx(), in.ID))
}

func (h *runHTTPHandler) signal(q *apiRequest, in signalInput) (Run, error) {
	req := scheduler.SignalRequest{Run: in.ID, Name: in.Name, Value: withApprover(in.Value, q.user), Key: q.signalKey()}
	_, err := h.sched.SendSignal(q.ctx(), req)
	if errors.Is(err, scheduler.ErrFormatLevel) {
		// Clients that always send a key must keep working during a rolling upgrade.
		err = h.sched.Signal(q.ctx(), req.Run, req.Name, req.Value)
	}
	run, err := reloadRun(q, h.sched, in.ID, err)
	warnings := warningCollector{q: q, sched: h.sched}
	warnings.checkSignal(&run, in.Name)
	run.Warnings = warnings.list
	return run, err
}

// withApprover sets the "by" field of an approval signal to user, so that a client
// cannot approve or reject in someone else's name. It changes only values that decode
// as [scheduler.Approval] and have an "approved" or "by" field, in any letter case.
// A value with only "by" is included because it acts as a rejection.
func withApprover(value json.RawMessage, user string) json.RawMessage {
	var fields map[string]json.RawMessage // raw, to preserve large numbers
	if user == "" || json.Unmarshal(value, &fields) != nil || json.Unmarshal(value, new(scheduler.Approval)) != nil {
		return value
	}
	isApproval := false
	for name := range fields {
		switch strings.ToLower(name) {
		case "approved":
			isApproval = true
		case "by":
			isApproval = true
			delete(fields, name)
		}
	}
	if !isApproval {
		return value
	}

	fields["by"], _ = json.Marshal(user)
	text, err := json.Marshal(fields)
	if err != nil { // unreachable: the fields came from JSON
		return value
	}
	return text
}

// runSummary is like runDetail but omits payloads and attempts, for use in lists.
func (q *apiRequest) runSummary(r scheduler.Run) Run {
	row := q.runDetail(r)
	row.Input, row.Result, row.Published, row.UnreadSignals, row.Attempts = nil, nil, nil, nil, nil
	row.ErrorPayloads, row.LateResults = nil, nil
	row.Error, _, _ = strings.Cut(row.Error, "\n")
	return row
}

// runDetail returns a run, redacted for the caller.
func (q *apiRequest) runDetail(r scheduler.Run) Run {
	cause := r.Cause()
	r.Error, r.Note = maskText(r.Error), maskText(r.Note)
	r.Attempts = slices.Clone(r.Attempts)
	for i := range r.Attempts {
		r.Attempts[i].Error = maskText(r.Attempts[i].Error)
	}

	v := Run{Run: r, Retrying: isRetrying(&r), Cause: cause}
	v.Input, v.Result = q.payloads(&r)
	if r.Published != nil { // authorized and redacted like a result
		r.Input, r.Result = nil, r.Published
		_, v.Published = q.payloads(&r)
	}
	if r.ErrorPayloads != nil { // likewise
		r.Input, r.Result = nil, r.ErrorPayloads
		_, v.ErrorPayloads = q.payloads(&r)
	}
	v.UnreadSignals = slices.Clone(r.UnreadSignals)
	for i, signal := range r.UnreadSignals { // redacted like a result
		r.Input, r.Result = nil, signal.Value
		_, v.UnreadSignals[i].Value = q.payloads(&r)
	}
	v.LateResults = slices.Clone(r.LateResults)
	for i, late := range r.LateResults {
		r.Input, r.Result = nil, late.Result
		_, v.LateResults[i].Result = q.payloads(&r)
		v.LateResults[i].Error = maskText(late.Error)
	}
	v.Gist = summarizeInput(v.Input)
	return v
}

// summarizeInput returns up to three scalar fields: "order=4711 amount=5".
func summarizeInput(input json.RawMessage) string {
	if len(input) == 0 {
		return ""
	}
	dec := json.NewDecoder(bytes.NewReader(input))
	dec.UseNumber()

	token, err := dec.Token()
	if err != nil || token == nil {
		return ""
	}
	if token != json.Delim('{') {
		if _, isArray := token.(json.Delim); isArray {
			return ""
		}
		return truncate(fmt.Sprint(token))
	}

	var parts []string
	for dec.More() && len(parts) < 3 {
		name, err := dec.Token()
		if err != nil {
			break
		}
		var value any
		if err := dec.Decode(&value); err != nil {
			break
		}

		switch value.(type) {
		case string, json.Number, bool:
			if value != "" && value != masked {
				parts = append(parts, fmt.Sprintf("%v=%s", name, truncate(fmt.Sprint(value))))
			}
		}
	}
	return strings.Join(parts, " ")
}

func truncate(text string) string {
	if runes := []rune(text); len(runes) > 40 {
		return string(runes[:39]) + "…"
	}
	return text
}

func isRetrying(r *scheduler.Run) bool {
	return r.State == scheduler.Scheduled && r.Failures+r.Crashes > 0
}

func isPausedOnFailure(r *scheduler.Run) bool { return !r.PausedUntil.IsZero() }

// attemptDuration returns the duration of r's last attempt, or the elapsed time if
// it is still running.
func attemptDuration(r *scheduler.Run) time.Duration {
	switch {
	case r.Started.IsZero():
		return 0
	case !r.Finished.IsZero():
		return r.Finished.Sub(r.Started)
	case r.State == scheduler.Running:
		return time.Since(r.Started)
	}
	return 0
}
