package console

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/dag"
	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/httpbind"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/node/workflowops"
	"github.com/escapement-go/scheduler/internal/site/forward"
	"github.com/escapement-go/scheduler/internal/typederr"
)

// A Problem is an API error in RFC 9457 format (application/problem+json). A Go
// client can decode a response into a Problem and use [errors.Is] and [errors.As]
// with the scheduler's errors.
type Problem struct {
	Type   string `json:"type"` // ends in a code listed in docs/reference/http-api.md
	Title  string `json:"title"`
	Status int    `json:"status"`
	Detail string `json:"detail,omitempty"`

	Key        string           `json:"key,omitempty"`         // unique: the conflicting key
	Holder     *scheduler.RunID `json:"holder,omitempty"`      // unique: the run that holds the key
	Run        *scheduler.RunID `json:"run,omitempty"`         // outcome-unknown, no-reply: the run to look up later
	Tenant     string           `json:"tenant,omitempty"`      // overloaded: the tenant whose quota is exhausted, if any
	What       string           `json:"what,omitempty"`        // overloaded: the exhausted resource
	RetryAfter string           `json:"retry_after,omitempty"` // overloaded: suggested delay
	Expr       string           `json:"expr,omitempty"`        // syntax: the expression
	Field      string           `json:"field,omitempty"`       // syntax: minute, hour, day_of_month, month, day_of_week, year
	Pos        *int             `json:"pos,omitempty"`         // syntax: zero-based offset of the error
	Path       []string         `json:"path,omitempty"`        // cycle: each element depends on the next
	Version    int              `json:"version,omitempty"`     // changed: the current version
	By         string           `json:"by,omitempty"`          // changed: its author
	Changes    []Change         `json:"changes,omitempty"`     // changed: differences from the version in If-Match
	In         string           `json:"in,omitempty"`          // the invalid body field, such as "timeout" or "steps[1].task"
	Erasure    *Erasure         `json:"erasure,omitempty"`     // conflict: what an incomplete erasure deleted and left

	ErrorPayloads json.RawMessage `json:"error_payloads,omitempty"` // rejected: the payloads of its typed errors, by name
}

const problemTypePrefix = "urn:escapement:problem:"

var (
	errUnauthorized     = errors.New("missing or incorrect password or token")
	errForbidden        = errors.New("not allowed")
	errReadOnly         = errors.New("the console is read-only")
	errCrossOrigin      = errors.New(message.CrossOrigin)
	errMediaType        = errors.New("content type must be application/json")
	errVersionMismatch  = errors.New(message.ModifiedSinceRead)
	errTooManyRequests  = errors.New("too many requests")
	errHistoryTruncated = errors.New(message.BeyondHistory)
	errNoRoute          = errors.New(message.NoSuchEndpoint)
	errPanic            = errors.New(message.UnexpectedError)
	errCacheLoading     = fmt.Errorf(message.HistoryLoading+": %w", context.DeadlineExceeded)
)

// problemKinds maps Go errors to [Problem] responses and back. The first match wins.
var problemKinds = []struct {
	code   string
	status int
	title  string
	err    error
}{
	{"unauthorized", http.StatusUnauthorized, message.TitleUnauthorized, errUnauthorized},
	{"forbidden", http.StatusForbidden, message.TitleForbidden, errForbidden},
	{"read-only", http.StatusForbidden, message.TitleReadOnly, errReadOnly},
	{"cross-origin", http.StatusForbidden, message.TitleCrossOrigin, errCrossOrigin},
	{"media-type", http.StatusUnsupportedMediaType, message.TitleMediaType, errMediaType},
	{"changed", http.StatusPreconditionFailed, message.TitleChanged, errVersionMismatch},
	{"too-many", http.StatusTooManyRequests, message.TitleTooMany, errTooManyRequests},
	{"gone", http.StatusGone, message.TitleGone, errHistoryTruncated},
	{"no-route", http.StatusNotFound, message.TitleNoRoute, errNoRoute},

	{"rejected", http.StatusUnprocessableEntity, message.TitleRejected, scheduler.ErrRejected},
	{"run-ended", http.StatusConflict, message.TitleRunEnded, scheduler.ErrRunEnded},
	{"no-reply", http.StatusGatewayTimeout, message.TitleNoReply, workflowops.ErrNoReplyYet}, // wraps ErrOutcomeUnknown

	// ErrOutcomeUnknown may wrap one of the errors below.
	{"outcome-unknown", http.StatusGatewayTimeout, message.TitleOutcomeUnknown, scheduler.ErrOutcomeUnknown},
	{"site-offline", http.StatusServiceUnavailable, message.TitleSiteOffline, forward.ErrOffline},
	{"site-outdated", http.StatusConflict, message.TitleSiteOutdated, forward.ErrOutdated},
	{"site-reply", http.StatusBadGateway, message.TitleSiteReply, forward.ErrResponse},
	{"too-large", http.StatusRequestEntityTooLarge, message.TitleTooLarge, scheduler.ErrPayloadTooLarge},
	{"unknown-task", http.StatusUnprocessableEntity, message.TitleUnknownTask, scheduler.ErrUnknownTask},
	{"duplicate", http.StatusConflict, message.TitleDuplicate, scheduler.ErrDuplicate},
	{"syntax", http.StatusBadRequest, message.TitleSyntax, cron.ErrSyntax},
	{"zone", http.StatusBadRequest, message.TitleZone, cron.ErrUnknownZone},
	{"invalid", http.StatusBadRequest, message.TitleInvalid, scheduler.ErrInvalid},
	{"not-found", http.StatusNotFound, message.TitleNotFound, scheduler.ErrNotFound},
	{"conflict", http.StatusConflict, message.TitleConflict, scheduler.ErrConflict},
	{"format-level", http.StatusConflict, message.TitleFormatLevel, scheduler.ErrFormatLevel},
	{"no-leader", http.StatusServiceUnavailable, message.TitleNoLeader, scheduler.ErrNoLeader},
	{"trigger-unavailable", http.StatusServiceUnavailable, message.TitleTriggerUnavailable, scheduler.ErrTriggerUnavailable},
	{"overloaded", http.StatusServiceUnavailable, message.TitleOverloaded, scheduler.ErrOverloaded},
	{"storage", http.StatusServiceUnavailable, message.TitleStorage, scheduler.ErrStorage},
	{"parked", http.StatusServiceUnavailable, message.TitleParked, scheduler.ErrParked},
	{"closed", http.StatusServiceUnavailable, message.TitleClosed, scheduler.ErrClosed},
	{"slow", http.StatusServiceUnavailable, message.TitleSlow, context.DeadlineExceeded},
	{"damaged", http.StatusInternalServerError, message.TitleCorrupt, scheduler.ErrCorrupt},
}

func toProblem(err error) *Problem {
	if p, ok := errors.AsType[*Problem](err); ok {
		return p
	}
	p := &Problem{Type: "about:blank", Title: message.TitleInternal, Status: http.StatusInternalServerError, Detail: err.Error()}
	for _, k := range problemKinds {
		if errors.Is(err, k.err) {
			p.Type, p.Title, p.Status = problemTypePrefix+k.code, k.title, k.status
			break
		}
	}

	if e, ok := errors.AsType[*httpbind.FieldError](err); ok {
		p.In = e.Field
	}
	if e, ok := errors.AsType[*scheduler.UniqueError](err); ok {
		p.Type, p.Title, p.Key, p.Holder = problemTypePrefix+"unique", message.TitleUnique, e.Key, &e.Holder
	}
	if e, ok := errors.AsType[*scheduler.OverloadedError](err); ok {
		p.What, p.RetryAfter = e.What, e.RetryAfter.String()
		if p.Tenant = e.Tenant; e.Tenant != "" {
			p.Title, p.Status = message.TitleQuota, http.StatusTooManyRequests
		}
	}
	if e, ok := errors.AsType[*cron.SyntaxError](err); ok {
		p.Expr, p.Field, p.Pos = e.Expr, e.Field.String(), &e.Pos
	}
	if e, ok := errors.AsType[*dag.CycleError](err); ok {
		p.Type, p.Title, p.Status, p.Path = problemTypePrefix+"cycle", message.TitleCycle, http.StatusBadRequest, e.Path
	}
	return p
}

// Error implements error.
func (p *Problem) Error() string {
	return cmp.Or(p.Detail, p.Title)
}

// Unwrap reconstructs the scheduler's typed or sentinel error, without its original
// message.
func (p *Problem) Unwrap() error {
	code := strings.TrimPrefix(p.Type, problemTypePrefix)
	switch {
	case code == "unique" && p.Holder != nil:
		return &scheduler.UniqueError{Key: p.Key, Holder: *p.Holder}
	case code == "overloaded":
		after, _ := time.ParseDuration(p.RetryAfter)
		return &scheduler.OverloadedError{Tenant: p.Tenant, What: p.What, RetryAfter: after}
	case code == "syntax" && p.Pos != nil:
		return &cron.SyntaxError{Expr: p.Expr, Field: parseCronField(p.Field), Pos: *p.Pos, Msg: p.Detail}
	case code == "rejected":
		typed, _ := typederr.Decode(p.ErrorPayloads) // without them, it is still a rejection
		return typederr.Attach(scheduler.ErrRejected, typed)
	case code == "cycle":
		return &dag.CycleError{Path: p.Path}
	}
	for _, k := range problemKinds {
		if k.code == code {
			return k.err
		}
	}
	return nil
}

func parseCronField(name string) cron.Field {
	for f := cron.FieldExpression; f <= cron.FieldYear; f++ {
		if f.String() == name {
			return f
		}
	}
	return cron.FieldExpression
}

func (p *Problem) write(w http.ResponseWriter) {
	h := w.Header()
	h.Set("Content-Type", "application/problem+json")
	h.Set("Cache-Control", "no-store")
	if p.Status == http.StatusServiceUnavailable || p.Status == http.StatusTooManyRequests {
		wait, _ := time.ParseDuration(p.RetryAfter)
		h.Set("Retry-After", strconv.Itoa(max(1, int(math.Ceil(wait.Seconds())))))
	}
	w.WriteHeader(p.Status)
	_ = json.NewEncoder(w).Encode(p) // the client may have disconnected
}
