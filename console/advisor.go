package console

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"path"
	"reflect"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/runchange"
)

// aiAdvisorProxy applies the console's access control to [Config.Advisor]. The
// advisor covers all tenants and queues, so it requires an unrestricted scope.
type aiAdvisorProxy struct {
	sched     *scheduler.Scheduler
	admission *authAndLimitsMiddleware
	denials   *accessDenialLog
	next      http.Handler
}

// askerContextKey holds the authorization check of a user who calls the advisor. The
// advisor reads through a console of its own, which must not exceed that user's rights.
type askerContextKey struct{}

func (p *aiAdvisorProxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	route := apiRoute{method: r.Method, path: "advisor", action: Read, out: reflect.TypeFor[noContent]()}
	switch {
	case strings.HasSuffix(r.URL.Path, "/ask"):
		route.action = ReadInput                       // the model may quote run logs
		route.out = reflect.TypeFor[*streamResponse]() // no request timeout
	case r.Method != http.MethodGet:
		route.action = ChangeSchedule
	}

	q, end := p.admission.begin(route, w, r)
	defer end()
	err := p.admission.check(q)
	if r.URL.Query().Has(siteParam) {
		err = errNotForwarded
	}
	if err == nil {
		err = cmp.Or(rejectAsOf(q), checkPreconditions(q, nil, nil))
	}
	if err == nil {
		err = q.authorize(route.action, Target{})
	}
	if err == nil && !q.scope.unrestricted() {
		err = errForbidden
	}
	onlyCloses := strings.HasSuffix(r.URL.Path, "/reject") || strings.HasSuffix(r.URL.Path, "/withdraw")
	if err == nil && route.action == ChangeSchedule && !onlyCloses {
		err = p.authorizeProposal(q) //nolint:contextcheck // q carries the context
	}
	if err != nil {
		p.denials.record(q, err) //nolint:contextcheck // logged even after cancellation
		toProblem(err).write(w)
		return
	}

	if route.action == ReadInput && q.authorize(ChangeSchedule, Target{}) != nil {
		q.http.URL.RawQuery = strings.TrimSuffix("right=read&"+q.http.URL.RawQuery, "&") // the model must not propose changes on this user's behalf
	}
	if route.action == ReadInput && q.authorize(ReadAudit, Target{}) != nil {
		q.http.Header.Set("Escapement-Deny", string(ReadAudit)) // nor read the audit log
	}
	if route.action == ReadInput || q.authorize(ReadInput, Target{}) == nil {
		p.next.ServeHTTP(w, q.http.WithContext(context.WithValue(q.ctx(), askerContextKey{}, q.authorize))) //nolint:contextcheck // q carries the context
		return
	}
	response := captureResponse(p.next, q.http)
	maps.Copy(w.Header(), response.header)
	w.Header().Del("Content-Length")
	w.WriteHeader(response.status)
	_, _ = w.Write(withoutInputs(response.Bytes())) // the client may have disconnected
}

// rejectAsOf returns an error if the as_of parameter is set, because the advisor
// serves only current data.
func rejectAsOf(q *apiRequest) error {
	asOf, err := q.takeParam("as_of")
	if asOf != "" {
		return invalid("parameter as_of is not supported: the advisor has no historical view")
	}
	return err
}

// authorizeProposal checks that the user has permission for the change that an AI
// advisor proposal makes. Otherwise approving or reverting a proposal would bypass
// access control.
func (p *aiAdvisorProxy) authorizeProposal(q *apiRequest) error {
	r := q.http.Clone(q.ctx())
	r.Method, r.Body, r.ContentLength = http.MethodGet, http.NoBody, 0
	r.URL.Path, r.URL.RawPath, r.URL.RawQuery = path.Dir(r.URL.Path), "", ""
	response := captureResponse(p.next, r)

	if response.status == http.StatusNotFound {
		return fmt.Errorf("unknown proposal: %w", scheduler.ErrNotFound)
	}

	var proposal struct {
		Schedule, Queue string
		Tenant          string
		Set             Fields
		Action          struct {
			Do      string
			Runs    []scheduler.RunID
			Filter  *proposedFilter
			Task    string
			Options json.RawMessage
		}
		Effect struct{ Count int }
	}
	if response.status != http.StatusOK {
		return fmt.Errorf("fetch proposal: advisor returned status %d", response.status)
	}
	if err := json.Unmarshal(response.Bytes(), &proposal); err != nil {
		return fmt.Errorf("decode proposal: %w", err)
	}

	if proposal.Queue != "" {
		return q.authorize(ChangeQueue, Target{Queue: proposal.Queue})
	}
	act := proposal.Action
	if act.Do == changeAction {
		filter := runsFilter{Task: []string{act.Task}}
		if proposal.Tenant != "" {
			filter.Tenant = []string{proposal.Tenant}
		}
		return (&bulkActionHTTPHandler{sched: p.sched, config: p.admission.config}).authorizeChange(q, filter, act.Options)
	}
	if act.Filter != nil {
		return p.authorizeFilter(q, act.Filter, proposal.Effect.Count)
	}
	if proposal.Schedule != "" {
		return p.authorizeSchedule(q, proposal.Schedule, proposal.Set, act.Do)
	}
	action, affectsRuns := map[string]Action{"retry": Retry, "cancel": Cancel}[act.Do]
	if !affectsRuns {
		return nil
	}
	if len(act.Runs) > 1 {
		if err := q.authorize(Bulk, Target{Count: len(act.Runs)}); err != nil {
			return err
		}
	}
	for _, id := range act.Runs {
		run, err := p.sched.Get(q.ctx(), id)
		if errors.Is(err, scheduler.ErrNotFound) {
			continue
		}
		if err == nil {
			err = q.authorize(action, runTarget(&run))
		}
		if err == nil && act.Options != nil {
			err = p.authorizeOptions(q, id, act.Options)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// authorizeOptions returns an error unless the user may give a run the options in JSON.
func (p *aiAdvisorProxy) authorizeOptions(q *apiRequest, id scheduler.RunID, options json.RawMessage) error {
	preview, err := previewRunChange(q, p.sched, id, options, p.admission.config)
	if preview.refusal == runchange.NotAllowed {
		return fmt.Errorf("%w: you may not give run %v these options", errForbidden, id)
	}
	return err
}

// A proposedFilter selects the schedules that a proposal pauses or resumes. It omits the
// condition "failing", which a pause ends.
type proposedFilter struct {
	Tenants, Tasks, Queues []string
	Prefix, Text           string
	Except                 []string
	ExceptTenants          []string `json:"except_tenants"`
}

// authorizeFilter requires the permissions of a bulk change, and the right to change each match.
func (p *aiAdvisorProxy) authorizeFilter(q *apiRequest, f *proposedFilter, count int) error {
	target := (&schedulesFilter{Tenant: f.Tenants, Task: f.Tasks, Queue: f.Queues}).asTarget()
	if err := (&Preview{Will: count}).authorize(q, ChangeSchedule, target); err != nil {
		return err
	}

	matching := scheduler.ScheduleFilter{Tenants: f.Tenants, Tasks: f.Tasks, Queues: f.Queues, Prefix: f.Prefix, Text: f.Text}
	for s, err := range internals.OutlineSchedules(q.ctx(), p.sched, matching) {
		if err != nil {
			return err
		}
		if s.Declared || slices.Contains(f.Except, s.Schedule) || slices.Contains(f.ExceptTenants, s.Tenant) {
			continue
		}
		if err := q.authorize(ChangeSchedule, Target{Schedule: s.Schedule, Task: s.Task, Queue: s.Queue, Tenant: s.Tenant}); err != nil {
			return err
		}
	}
	return nil
}

func (p *aiAdvisorProxy) authorizeSchedule(q *apiRequest, id string, fields Fields, verb string) error {
	prev, err := findSchedule(q.ctx(), p.sched, id)
	if errors.Is(err, scheduler.ErrNotFound) {
		prev, err = scheduler.Schedule{ID: id}, nil // the proposal creates it
	}
	if err != nil {
		return err
	}
	action := ChangeSchedule
	if verb == "run" {
		action = Enqueue
	}
	return q.authorizeWithSteps(action, fields.targetAfter(&prev), parseSteps(fields["steps"]))
}

type bufferedResponse struct {
	bytes.Buffer
	header http.Header
	status int
}

func captureResponse(handler http.Handler, r *http.Request) *bufferedResponse {
	response := &bufferedResponse{header: make(http.Header), status: http.StatusOK}
	handler.ServeHTTP(response, r)
	return response
}

func (response *bufferedResponse) Header() http.Header { return response.header }

func (response *bufferedResponse) WriteHeader(status int) { response.status = status }

// withoutInputs redacts schedule inputs in an advisor response. It returns nil for
// invalid JSON.
func withoutInputs(response []byte) []byte {
	dec := json.NewDecoder(bytes.NewReader(response))
	dec.UseNumber()
	var v any
	if dec.Decode(&v) != nil {
		return nil
	}
	redactInputs(v)
	data, _ := json.Marshal(v) //nolint:errchkjson // decoded from JSON
	return data
}

// redactInputs redacts task inputs in decoded JSON: every "input" field, and the old
// and new values in a diff of a schedule's "input" or "steps". It also redacts log lines,
// which need the same permission.
func redactInputs(v any) {
	switch v := v.(type) {
	case []any:
		for _, item := range v {
			redactInputs(item)
		}
	case map[string]any:
		field, _ := v["field"].(string)
		isInputDiff := strings.EqualFold(field, "input") || strings.EqualFold(field, "steps")
		for name, value := range v {
			if strings.EqualFold(name, "input") || name == "last_log" || isInputDiff && (name == "from" || name == "to") {
				v[name] = masked
			} else {
				redactInputs(value)
			}
		}
	}
}
