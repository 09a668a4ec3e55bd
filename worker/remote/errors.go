package remote

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/node"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/internal/node/workflowops"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

// ErrReplaced means that a newer process with the same worker name took over.
var ErrReplaced = node.ErrReplaced

// wireErrors gives each sentinel error a gRPC code and a name. Go clients use the name
// to recover the sentinel. The first match wins. [codes.Unavailable] triggers failover.
var wireErrors = []struct {
	err  error
	name string
	code codes.Code
}{
	{scheduler.ErrOutcomeUnknown, unknownOutcome, codes.Unavailable},
	{scheduler.ErrNoLeader, "no_leader", codes.Unavailable},
	{scheduler.ErrStorage, "storage", codes.Unavailable},
	{scheduler.ErrParked, "parked", codes.Unavailable},
	{scheduler.ErrClosed, "closed", codes.Unavailable},
	{scheduler.ErrOverloaded, "overloaded", codes.ResourceExhausted},
	{scheduler.ErrPayloadTooLarge, "payload_too_large", codes.InvalidArgument},
	{scheduler.ErrUnknownTask, "unknown_task", codes.FailedPrecondition},
	{scheduler.ErrFormatLevel, formatLevel, codes.FailedPrecondition},
	{scheduler.ErrInvalid, "invalid", codes.InvalidArgument},
	{scheduler.ErrNotFound, "not_found", codes.NotFound},
	{scheduler.ErrLeaseLost, "lease_lost", codes.FailedPrecondition},
	{ErrReplaced, "replaced", codes.FailedPrecondition},
	{scheduler.ErrRunEnded, runEnded, codes.FailedPrecondition},
	{scheduler.ErrConflict, "conflict", codes.FailedPrecondition},
	{scheduler.ErrCorrupt, "corrupt", codes.DataLoss},
	{scheduler.ErrTriggerUnavailable, "trigger_unavailable", codes.FailedPrecondition},
}

const (
	unknownOutcome = "outcome_unknown"
	formatLevel    = "format_level"
	runEnded       = "run_ended"

	// unreadKey is the Fault.Key of [workflowops.ErrUnread].
	unreadKey = "unread"

	// levelsKey formats the levels of a [scheduler.LevelError] for Fault.Key.
	levelsKey = "required=%d active=%d"
)

func statusOf(err error) error {
	if _, ok := status.FromError(err); ok { // nil, or already a status
		return err
	}
	for _, k := range wireErrors {
		if !errors.Is(err, k.err) {
			continue
		}

		detail := &pb.Fault{Name: k.name}
		if held, ok := errors.AsType[*nodeerr.RunConflictError](err); ok {
			detail.Key, detail.Run = held.Key, held.Holder[:]
		}
		if busy, ok := errors.AsType[*nodeerr.OverloadedError](err); ok {
			detail.Key, detail.What, detail.RetryAfter = busy.Tenant, busy.What, int64(busy.RetryAfter)
		}
		if low, ok := errors.AsType[*scheduler.LevelError](err); ok {
			detail.Key, detail.What = fmt.Sprintf(levelsKey, low.Required, low.Active), low.Feature
		}
		if errors.Is(err, workflowops.ErrUnread) {
			detail.Key = unreadKey
		}
		st, detailErr := status.New(k.code, err.Error()).WithDetails(detail)
		if detailErr != nil {
			return detailErr
		}
		return st.Err()
	}
	if errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded) {
		return status.FromContextError(err).Err()
	}
	return status.Error(codes.Unknown, err.Error())
}

type serverError struct {
	text  string
	cause error
	name  string
	code  codes.Code
}

func (f *serverError) Error() string { return f.text }
func (f *serverError) Unwrap() error { return f.cause }

// errorOf converts a gRPC status from a node back to the scheduler error that
// statusOf encoded. It converts a proxy's HTTP 413 response to errProxyLimit. Other
// errors are returned unchanged.
func errorOf(err error) error {
	if transportError(err, codes.Unknown, "HTTP status code received from server: 413") {
		return errProxyLimit
	}
	st, _ := status.FromError(err)
	for _, detail := range st.Details() {
		d, ok := detail.(*pb.Fault)
		if !ok {
			continue
		}
		for _, k := range wireErrors {
			if k.name != d.Name {
				continue
			}
			f := &serverError{text: st.Message(), cause: k.err, name: k.name, code: k.code}
			switch {
			case d.Name == formatLevel:
				low := &scheduler.LevelError{Feature: d.What}
				if _, err := fmt.Sscanf(d.Key, levelsKey, &low.Required, &low.Active); err == nil {
					f.cause = low
				}
			case d.Name == runEnded && d.Key == unreadKey:
				f.cause = workflowops.ErrUnread
			case d.Run != nil:
				f.cause = &scheduler.UniqueError{Key: d.Key, Holder: scheduler.RunID(runID(d.Run))}
			case d.What != "":
				f.cause = &scheduler.OverloadedError{Tenant: d.Key, What: d.What, RetryAfter: time.Duration(d.RetryAfter)}
			}
			return f
		}
	}
	return err
}

// transportError reports whether err is a gRPC status with the given code whose
// message contains one of the phrases. The code alone does not distinguish gRPC's
// own errors from those of an interceptor, such as a rate limiter.
func transportError(err error, code codes.Code, phrases ...string) bool {
	st, ok := status.FromError(err)
	return ok && st.Code() == code && slices.ContainsFunc(phrases, func(p string) bool { return strings.Contains(st.Message(), p) })
}

// tooLarge reports whether a message exceeded the size limit of a node, its gRPC
// server or a proxy.
func tooLarge(err error) bool {
	return errors.Is(err, scheduler.ErrPayloadTooLarge) || transportError(err, codes.ResourceExhausted, "larger than max")
}

// errProxyLimit replaces an HTTP 413 response.
var errProxyLimit = fmt.Errorf("%w for a proxy (HTTP 413); raise its limit, such as client_max_body_size in nginx", scheduler.ErrPayloadTooLarge)

// interrupted reports whether a response was reset or truncated, which is how a
// proxy signals that it lost its connection to the node.
func interrupted(err error) bool {
	return transportError(err, codes.Internal, "RST_STREAM", "without sending trailers", "unexpected EOF") ||
		transportError(err, codes.ResourceExhausted, "RST_STREAM")
}

// inconclusive reports whether err leaves it unknown if the request took effect, as
// a connection failure or an internal error does.
func inconclusive(err error) bool {
	st, ok := status.FromError(err)
	return shouldFailOver(err) || ok && (st.Code() == codes.Internal || st.Code() == codes.Unknown)
}

func overloaded(err error) bool {
	return errors.Is(err, scheduler.ErrOverloaded) || status.Code(err) == codes.ResourceExhausted && !tooLarge(err)
}

// transientFailure reports whether a call failed for a reason unrelated to its
// content, such as a disk error or an expired token.
func transientFailure(err error) bool {
	_, known := errors.AsType[*serverError](err)
	code := status.Code(err)
	return !known && (code == codes.Unknown || code == codes.Unauthenticated)
}

// shouldFailOver reports whether the call may succeed on another node.
func shouldFailOver(err error) bool {
	if f, ok := errors.AsType[*serverError](err); ok {
		return f.code == codes.Unavailable
	}
	switch status.Code(err) {
	case codes.Unavailable, codes.DeadlineExceeded, codes.Canceled:
		return true
	default:
		return interrupted(err)
	}
}
