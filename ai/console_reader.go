package ai

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

// A consoleReader reads the HTTP API in process, so that tools share its answers, tenant
// scopes and masking. Its only write is an approved change of options. It is safe for concurrent use.
type consoleReader struct {
	handler func() http.Handler
}

// consoleAccess holds the rights of one request.
type consoleAccess struct {
	Caller
	readInput  bool
	changeRuns bool // to preview or apply a change of options
}

type (
	consoleAccessKey struct{}
	denyAuditKey     struct{} // set for the questions of a console user without ReadAudit
	sharedAnswerKey  struct{} // set if the answer is cached for other users, who may have fewer rights
)

func newConsoleReader(s *scheduler.Scheduler) *consoleReader {
	access := func(r *http.Request) consoleAccess { return r.Context().Value(consoleAccessKey{}).(consoleAccess) }
	config := console.Config{
		User:  func(r *http.Request) string { return access(r).Name },
		Scope: func(r *http.Request) console.Scope { return console.Scope{Tenants: only(access(r).Tenant)} },
		Authorize: func(r *http.Request, action console.Action, on console.Target) error {
			switch {
			case on.Site != "" && r.Context().Value(sharedAnswerKey{}) != nil:
				return errors.New("a shared explanation cannot read sites")
			case action == console.Read:
			case action == console.ReadInput && access(r).readInput:
			case action == console.ReadAudit && canReadAudit(r.Context(), access(r).Caller):
			case access(r).changeRuns && (action == console.Bulk || action == console.Retry || action == console.Enqueue):
			default:
				return fmt.Errorf("the caller lacks the permission %s", action)
			}
			return nil
		},
	}
	return &consoleReader{sync.OnceValue(func() http.Handler { return console.New(s, config) })}
}

func canReadAudit(ctx context.Context, c Caller) bool {
	return c.Tenant == "" && ctx.Value(denyAuditKey{}) == nil && ctx.Value(sharedAnswerKey{}) == nil
}

// get decodes the response to a path under api/v1 into out. JSON Lines become the field
// "lines". An error response is returned as a [console.Problem].
func (cr *consoleReader) get(ctx context.Context, access consoleAccess, path string, out any) error {
	return cr.call(ctx, access, http.MethodGet, path, http.NoBody, out)
}

// call is like get, for any method and a body in JSON.
func (cr *consoleReader) call(ctx context.Context, access consoleAccess, method, path string, request io.Reader, out any) error {
	r, err := http.NewRequestWithContext(context.WithValue(ctx, consoleAccessKey{}, access), method, "/api/v1/"+path, request)
	if err != nil {
		return fmt.Errorf("%w: %w", scheduler.ErrInvalid, err)
	}
	r.Header.Set("Content-Type", "application/json")
	response := &bufferedResponse{header: make(http.Header)}
	cr.handler().ServeHTTP(response, r)

	body := response.Bytes()
	switch response.header.Get("Content-Type") {
	case "application/problem+json":
		problem := new(console.Problem)
		return errors.Join(problem, json.Unmarshal(body, problem))
	case "application/jsonl":
		body = fmt.Appendf(nil, `{"lines":[%s]}`, bytes.ReplaceAll(bytes.TrimSpace(body), []byte("\n"), []byte(",")))
	}
	dec := json.NewDecoder(bytes.NewReader(body))
	dec.UseNumber()
	return errors.Join(dec.Decode(out), ctx.Err()) // canceling cuts a stream short
}

// currentTime describes the present in UTC and in the scheduler's default zone.
func (cr *consoleReader) currentTime(ctx context.Context) string {
	now := time.Now()
	text := formatLocalTime(now.UTC())

	var meta struct{ Zone string }
	_ = cr.get(ctx, consoleAccess{}, "meta", &meta) // UTC alone is still correct
	if zone, err := time.LoadLocation(meta.Zone); err == nil && zone != time.UTC {
		text += fmt.Sprintf(", or %s in the scheduler's zone, %s", formatLocalTime(now.In(zone)), zone)
	}
	return text
}

// problemsOf returns the health problems of all nodes, without duplicates. The problem of a
// queue has the text of its alert, which names any suspended keys.
func problemsOf(status *console.Status) (problems []scheduler.HealthProblem) {
	for _, n := range status.Nodes {
		if n.Health == nil {
			continue
		}
		for _, p := range n.Health.Problems {
			if !slices.ContainsFunc(problems, func(o scheduler.HealthProblem) bool { return o.Kind == p.Kind && o.Subject == p.Subject }) {
				problems = append(problems, p)
			}
		}
	}
	for i := range problems {
		p := &problems[i]
		for _, a := range status.Alerts {
			if a.Kind == "health" && a.Values.Problem == p.Kind && a.Values.Queue != "" && a.Values.Queue == p.Subject {
				p.Reason = alertDetails(&a)
			}
		}
	}
	return problems
}

// alertDetails returns the text of an alert with its start.
func alertDetails(a *console.Need) string {
	switch {
	case a.Since.IsZero():
		return a.Text
	case a.Values.Failed+a.Values.Retrying > 0: // the time comes from a sample of the runs
		return a.Text + " (since " + formatTime(a.Since) + " or earlier)"
	}
	return a.Text + " (since " + formatTime(a.Since) + ")"
}

// A bufferedResponse ignores the status, since the content type identifies errors.
type bufferedResponse struct {
	bytes.Buffer
	header http.Header
}

func (r *bufferedResponse) Header() http.Header { return r.header }
func (*bufferedResponse) WriteHeader(int)       {}
