package remote

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/node"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

// ErrReplaced means that another process with the name of the worker has begun later, and gets its runs.
var ErrReplaced = node.ErrReplaced

// known are the errors that mean the same on both sides. Everybody sees the code, and clients in Go the name. Of several that an error
// wraps the first one counts. After [codes.Unavailable] another node is asked.
var known = []struct {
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
	{scheduler.ErrConflict, "conflict", codes.FailedPrecondition},
	{scheduler.ErrCorrupt, "corrupt", codes.DataLoss},
}

const (
	unknownOutcome = "outcome_unknown"
	formatLevel    = "format_level"

	// levelsKey is the format of the key of a formatLevel fault.
	levelsKey = "required=%d active=%d"
)

// statusOf returns an error as it travels.
func statusOf(err error) error {
	if _, ok := status.FromError(err); ok { // nil, or the host's
		return err
	}
	for _, k := range known {
		if !errors.Is(err, k.err) {
			continue
		}

		fault := &pb.Fault{Name: k.name}
		if held, ok := errors.AsType[*node.HeldError](err); ok {
			fault.Key, fault.Run = held.Key, held.Holder[:]
		}
		if busy, ok := errors.AsType[*node.OverloadedError](err); ok {
			fault.Key, fault.What, fault.RetryAfter = busy.Tenant, busy.What, int64(busy.RetryAfter)
		}
		if low, ok := errors.AsType[*scheduler.LevelError](err); ok {
			fault.Key, fault.What = fmt.Sprintf(levelsKey, low.Required, low.Active), low.Feature
		}
		st, wrong := status.New(k.code, err.Error()).WithDetails(fault)
		if wrong != nil {
			return wrong
		}
		return st.Err()
	}
	if errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded) {
		return status.FromContextError(err).Err()
	}
	return status.Error(codes.Unknown, err.Error())
}

// A fault is an error of the scheduler at the other end, with its text and what it wraps there.
type fault struct {
	text string
	is   error
	name string
	code codes.Code
}

func (f *fault) Error() string { return f.text }
func (f *fault) Unwrap() error { return f.is }

// errorOf returns the error that has traveled as a status. One that gRPC has made itself stays as it is.
func errorOf(err error) error {
	st, _ := status.FromError(err)
	for _, detail := range st.Details() {
		d, ok := detail.(*pb.Fault)
		if !ok {
			continue
		}
		for _, k := range known {
			if k.name != d.Name {
				continue
			}
			f := &fault{text: st.Message(), is: k.err, name: k.name, code: k.code}
			switch {
			case d.Name == formatLevel:
				low := &scheduler.LevelError{Feature: d.What}
				if _, err := fmt.Sscanf(d.Key, levelsKey, &low.Required, &low.Active); err == nil {
					f.is = low
				}
			case d.Run != nil:
				f.is = &scheduler.UniqueError{Key: d.Key, Holder: scheduler.RunID(runID(d.Run))}
			case d.What != "":
				f.is = &scheduler.OverloadedError{Tenant: d.Key, What: d.What, RetryAfter: time.Duration(d.RetryAfter)}
			}
			return f
		}
	}
	return err
}

// tooLarge reports whether a message is more than a node takes, or than its gRPC server does. That has no code of its own: a server that
// lets in so many calls a second refuses them with the same one, and takes them later.
func tooLarge(err error) bool {
	return errors.Is(err, scheduler.ErrPayloadTooLarge) ||
		status.Code(err) == codes.ResourceExhausted && strings.Contains(err.Error(), "larger than max")
}

// busy reports whether a node has too much to do now, and will take the call later.
func busy(err error) bool {
	return errors.Is(err, scheduler.ErrOverloaded) || status.Code(err) == codes.ResourceExhausted && !tooLarge(err)
}

// unwell reports whether a node has refused a call for a reason that is not in the call: its disk fails, or a token has expired.
func unwell(err error) bool {
	_, known := errors.AsType[*fault](err)
	code := status.Code(err)
	return !known && (code == codes.Unknown || code == codes.Unauthenticated)
}

// elsewhere reports whether another node may have a better answer.
func elsewhere(err error) bool {
	if f, ok := errors.AsType[*fault](err); ok {
		return f.code == codes.Unavailable
	}
	switch status.Code(err) {
	case codes.Unavailable, codes.DeadlineExceeded, codes.Canceled:
		return true
	default:
		return false
	}
}
