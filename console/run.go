package console

import (
	"encoding/json"
	"errors"
	"strings"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/message"
)

// target finds the run, which may be gone, or out of what the caller may see.
func (p *runPath) target(a *api, q *request) (Target, error) {
	r, err := a.s.Get(q.ctx(), p.ID)
	if err != nil {
		return Target{Run: p.ID}, err
	}
	if !q.scope.sees(r.Tenant, r.Queue) {
		return Target{Run: p.ID}, scheduler.ErrNotFound
	}
	p.run = r
	return about(&r), nil
}

func (a *api) run(q *request, in runPath) (Run, error) {
	return a.whole(q, in.run), nil
}

func (a *api) explain(q *request, in runPath) (Explanation, error) {
	e, err := a.why(q, in.ID)
	if err != nil {
		return Explanation{}, err
	}
	return Explanation{Reason: e.Reason, Gates: e.Gates, Ahead: e.Ahead, Run: a.whole(q, e.Run), Question: e.Question}, nil
}

// crowded says what holds a run behind others, without saying which they are and how many.
var crowded = map[string]string{
	"breaker": message.RedactedBreaker, "queue_limit": message.RedactedQueueLimit, "tenant_limit": message.RedactedTenantLimit,
	"worker": message.RedactedWorkersBusy,
}

// why explains a run without secrets. Who sees a part of all runs does not learn of the others that are before it.
func (a *api) why(q *request, id scheduler.RunID) (scheduler.Explanation, error) {
	e, err := a.s.Explain(q.ctx(), id)
	if !q.scope.all() {
		e.Ahead = 0
	}
	for i := range e.Gates {
		g := &e.Gates[i]
		if plain := crowded[g.Name]; plain != "" && !g.Open && !q.scope.all() {
			e.Reason = strings.Replace(e.Reason, g.Reason, plain, 1)
			*g = scheduler.Gate{Name: g.Name, Reason: plain, Until: g.Until}
		}
		g.Reason = maskText(g.Reason)
	}
	e.Reason = maskText(e.Reason)
	return e, err
}

// reread answers with a run as it is after a change.
func (a *api) reread(q *request, id scheduler.RunID, err error) (Run, error) {
	if err != nil {
		return Run{}, err
	}
	r, err := a.s.Get(q.ctx(), id)
	if err != nil {
		return Run{}, err
	}
	return a.whole(q, r), nil
}

func (a *api) retry(q *request, in runPath) (Run, error) {
	return a.reread(q, in.ID, a.s.RetryNow(q.ctx(), in.ID))
}

func (a *api) cancel(q *request, in runPath) (Run, error) {
	err := a.s.Cancel(q.ctx(), in.ID)
	if errors.Is(err, scheduler.ErrConflict) {
		// Cancelling twice is no mistake.
		if r, again := a.s.Get(q.ctx(), in.ID); again == nil && r.State == scheduler.Canceled {
			err = nil
		}
	}
	return a.reread(q, in.ID, err)
}

func (a *api) pauseRun(q *request, in runPath) (Run, error) {
	return a.reread(q, in.ID, a.s.PauseRun(q.ctx(), in.ID))
}

func (a *api) resumeRun(q *request, in runPath) (Run, error) {
	return a.reread(q, in.ID, a.s.ResumeRun(q.ctx(), in.ID))
}

func (a *api) signal(q *request, in signalBody) (Run, error) {
	return a.reread(q, in.ID, a.s.Signal(q.ctx(), in.ID, in.Name, signed(in.Value, q.user)))
}

// signed returns the value of a signal. If a handler can take it for a [scheduler.Approval], it has the name of the user, as far as there is one:
// nobody decides for somebody else. Handlers take the names of fields with any capitals, and an approval that does not say "approved" is a refusal.
func signed(value json.RawMessage, user string) json.RawMessage {
	var fields map[string]json.RawMessage // as they were sent, since a number may have more digits than a float64
	if user == "" || json.Unmarshal(value, &fields) != nil || json.Unmarshal(value, new(scheduler.Approval)) != nil {
		return value
	}
	decides := false
	for name := range fields {
		switch strings.ToLower(name) {
		case "approved":
			decides = true
		case "by":
			decides = true
			delete(fields, name)
		}
	}
	if !decides {
		return value
	}

	fields["by"], _ = json.Marshal(user)
	text, err := json.Marshal(fields)
	if err != nil { // it was read from JSON
		return value
	}
	return text
}
