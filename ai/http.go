package ai

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/ai/internal/httpbind"
)

const maxBody = 256 << 10

type httpAPI struct {
	cfg       *Config
	redact    *redactor
	proposals *proposalStore
	analyzer  *ruleBasedAnalyzer
	reports   *reportBuilder
	planner   *proposalPlanner
	reviewer  *proposalReviewer
	assistant *llmAssistant
}

func (h *httpAPI) handler(who func(r *http.Request) (Caller, error)) http.Handler {
	mux := http.NewServeMux()
	route := func(pattern string, right Right, serve endpointFunc) {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			c, err := authorize(r, who, right)
			var out any
			if err == nil {
				out, err = serve(r, c)
			}
			h.reply(w, out, err)
		})
	}

	route("GET /findings", Read, withInput(h.serveFindings))
	route("GET /forecast", Read, withInput(h.serveForecast))
	route("GET /analyze", Read, withInput(h.serveAnalysis))
	route("GET /proposals", Read, withInput(h.serveProposals))
	route("GET /proposals/{id}", Read, withInput(h.serveProposal))
	route("POST /proposals/{id}/withdraw", Propose, withInput(h.serveWithdrawal))
	route("POST /proposals/{id}/{what}", Decide, withInput(h.serveDecision))
	mux.HandleFunc("POST /ask", func(w http.ResponseWriter, r *http.Request) { h.serveAsk(w, r, who) })

	return http.NewCrossOriginProtection().Handler(mux)
}

// An endpointFunc returns the JSON response to an authorized request.
type endpointFunc func(*http.Request, Caller) (any, error)

func withInput[In any](serve func(context.Context, Caller, In) (any, error)) endpointFunc {
	return func(r *http.Request, c Caller) (any, error) {
		var in In
		if err := bindRequest(r, &in); err != nil {
			return nil, err
		}
		return serve(r.Context(), c, in)
	}
}

func (h *httpAPI) serveFindings(ctx context.Context, _ Caller, _ struct{}) (any, error) {
	found, warning, err := h.analyzer.partialFindings(ctx)
	return resultPage[Finding]{List: append([]Finding{}, found...), Fault: warning}, err
}

type forecastQuery struct {
	Days string `query:"days"`
}

func (h *httpAPI) serveForecast(ctx context.Context, _ Caller, in forecastQuery) (any, error) {
	days, err := strconv.ParseInt(cmp.Or(in.Days, "1"), 10, 16) // 16 bits cannot overflow a Duration
	if err != nil {
		return nil, fmt.Errorf("days: %w: %w", scheduler.ErrInvalid, err)
	}
	now := time.Now()
	loads, err := h.analyzer.forecast(ctx, now, now.Add(time.Duration(days)*24*time.Hour), hasManySchedules(ctx, h.analyzer.sched))
	return resultPage[Load]{List: loads}, err
}

type analysisQuery struct {
	Run      scheduler.RunID `query:"run"`
	Task     string          `query:"task"`
	Schedule string          `query:"schedule"`
	Queue    string          `query:"queue"`
}

func (h *httpAPI) serveAnalysis(ctx context.Context, _ Caller, in analysisQuery) (any, error) {
	subject := Subject(in)
	if !slices.Contains([]Subject{{Run: in.Run}, {Task: in.Task}, {Schedule: in.Schedule}, {Queue: in.Queue}}, subject) {
		return nil, fmt.Errorf("set only one of run, task, schedule and queue: %w", scheduler.ErrInvalid)
	}
	report, err := h.reports.build(ctx, subject)
	report.SinceLastSuccess = nil // the console's own route checks the right to read each log
	return struct {
		Report
		Model bool `json:"model"` // whether a model is configured
	}{report, h.cfg.Model != nil}, err
}

type listProposalsQuery struct {
	States []string `query:"state"`
}

func (h *httpAPI) serveProposals(ctx context.Context, c Caller, in listProposalsQuery) (any, error) {
	var states []State
	for _, name := range in.States {
		if !slices.Contains([]State{Open, Watched, Kept, Reverted, Rejected, Expired, Stale, Withdrawn}, State(name)) {
			return nil, fmt.Errorf("unknown state %.40q: %w", name, scheduler.ErrInvalid)
		}
		states = append(states, State(name))
	}

	var out struct {
		resultPage[Proposal]
		Model  bool   `json:"model"` // whether a model is configured
		Caller string `json:"caller,omitzero"`
	}
	out.List, out.Model, out.Caller = []Proposal{}, h.cfg.Model != nil, c.Name
	for p, err := range h.proposals.list(ctx, states...) {
		if err != nil {
			return nil, err
		}
		if len(out.List) < 100 || p.State == Open { // one author's proposals must not hide the others
			out.List = append(out.List, p)
		}
	}
	return out, nil
}

type proposalPathParams struct {
	ID string `path:"id"`
}

func (h *httpAPI) serveProposal(ctx context.Context, c Caller, in proposalPathParams) (any, error) {
	return h.planner.review(ctx, c, in.ID)
}

type withdrawalInput struct {
	proposalPathParams
	Body struct{} `body:""`
}

func (h *httpAPI) serveWithdrawal(ctx context.Context, c Caller, in withdrawalInput) (any, error) {
	return h.reviewer.withdraw(ctx, in.ID, c)
}

// authorize identifies the caller. It returns a forbiddenError if the caller lacks
// the given right or is restricted to a tenant.
func authorize(r *http.Request, who func(r *http.Request) (Caller, error), right Right) (Caller, error) {
	c, err := who(r)
	if err == nil && (c.Right < right || c.Tenant != "") {
		err = errors.New("caller lacks the required permission")
	}
	if err != nil {
		return c, &forbiddenError{err}
	}
	return c, nil
}

// A forbiddenError produces status 403.
type forbiddenError struct{ error }

type proposalReviewInput struct {
	proposalPathParams
	Decision string                       `path:"what"`
	Body     struct{ Digest, Why string } `body:""`
}

func (h *httpAPI) serveDecision(ctx context.Context, c Caller, in proposalReviewInput) (any, error) {
	if in.Body.Why != "" && in.Decision != "reject" {
		return nil, fmt.Errorf("field \"why\" is allowed only when rejecting a proposal: %w", scheduler.ErrInvalid)
	}
	if in.Body.Digest != "" && (in.Decision == "reject" || in.Decision == "revert") { // optional here, but honored
		if p, err := h.proposals.get(ctx, in.ID); err != nil || p.Digest != in.Body.Digest {
			return nil, cmp.Or(err, ErrDigest)
		}
	}

	switch in.Decision {
	case "approve":
		return h.reviewer.approve(ctx, in.ID, in.Body.Digest, c.Name, false)
	case "try":
		return h.reviewer.approve(ctx, in.ID, in.Body.Digest, c.Name, true)
	case "reject":
		return h.reviewer.reject(ctx, in.ID, c.Name, in.Body.Why)
	case "revert":
		return h.reviewer.revert(ctx, in.ID, c.Name)
	default:
		return nil, fmt.Errorf("unknown decision %.40q: want approve, try, reject, revert or withdraw: %w", in.Decision, scheduler.ErrNotFound)
	}
}

func bindRequest(r *http.Request, into any) error {
	if r.Body != nil {
		r.Body = http.MaxBytesReader(nil, r.Body, maxBody)
	}
	if err := httpbind.Request(r, into); err != nil {
		return fmt.Errorf("%w: %w", scheduler.ErrInvalid, err)
	}
	return nil
}

// reply writes the value out as JSON. If err is not nil, it writes an
// application/problem+json error instead.
func (h *httpAPI) reply(w http.ResponseWriter, out any, err error) {
	status := http.StatusOK
	if err != nil {
		status = statusOf(err)
		w.Header().Set("Content-Type", "application/problem+json")
		out = map[string]any{"title": http.StatusText(status), "status": status, "detail": h.redact.clean(err.Error())}
	} else {
		w.Header().Set("Content-Type", "application/json")
	}
	w.Header().Set("Cache-Control", "no-store")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(out) // the client may have disconnected
}

func statusOf(err error) int {
	if _, refused := errors.AsType[*forbiddenError](err); refused {
		return http.StatusForbidden
	}
	for _, x := range []struct {
		err    error
		status int
	}{
		{scheduler.ErrNotFound, http.StatusNotFound},
		{scheduler.ErrInvalid, http.StatusBadRequest},
		{ErrDigest, http.StatusConflict},
		{ErrStale, http.StatusConflict},
		{scheduler.ErrConflict, http.StatusConflict},
		{ErrBudget, http.StatusTooManyRequests},
		{scheduler.ErrOverloaded, http.StatusTooManyRequests},
		{ErrNoModel, http.StatusNotFound},
	} {
		if errors.Is(err, x.err) {
			return x.status
		}
	}
	return http.StatusServiceUnavailable
}

func (h *httpAPI) serveAsk(w http.ResponseWriter, r *http.Request, who func(r *http.Request) (Caller, error)) {
	var in struct {
		Right string `query:"right"`
		Body  struct {
			Text   string
			Run    scheduler.RunID
			Before []Turn
		} `body:""`
	}
	c, err := authorize(r, who, Read)
	if err == nil {
		err = bindRequest(r, &in)
	}
	if err == nil && in.Right != "" && in.Right != "read" {
		err = fmt.Errorf("parameter \"right\" (the access level) must be \"read\" or omitted, got %.40q: %w", in.Right, scheduler.ErrInvalid)
	}
	if err != nil {
		h.reply(w, nil, err)
		return
	}

	if in.Right == "read" {
		c.Right = Read
	}
	ctx := r.Context()
	if r.Header.Get("Escapement-Deny") == "read_audit" {
		ctx = context.WithValue(ctx, denyAuditKey{}, true)
	}
	started := false
	for step, err := range h.assistant.ask(ctx, Question{Text: in.Body.Text, Run: in.Body.Run, By: c.Name, Right: c.Right, Before: in.Body.Before}) {
		if err != nil {
			h.reply(w, nil, err)
			return
		}
		if !started {
			started = true
			w.Header().Set("Content-Type", "text/event-stream")
			w.Header().Set("Cache-Control", "no-store")
		}
		data, err := json.Marshal(step)
		if err != nil {
			data = []byte(strconv.Quote(err.Error()))
		}
		if _, err := fmt.Fprintf(w, "data: %s\n\n", strings.TrimSpace(string(data))); err != nil {
			return // the client disconnected
		}
		_ = http.NewResponseController(w).Flush() // without flushing, the steps arrive at the end
	}
}
