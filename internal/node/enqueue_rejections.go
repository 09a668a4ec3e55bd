package node

import (
	"context"
	"errors"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/telemetry"
	"github.com/escapement-go/scheduler/store"
)

var rejectionReasons = [...]struct {
	err    error
	reason telemetry.Rejection
}{
	{cluster.ErrOutcomeUnknown, telemetry.NotRejected}, // the runs may exist
	{cluster.ErrOverloaded, telemetry.RejectedOverloaded},
	{store.ErrUnknownTask, telemetry.RejectedUnknownTask},
	{store.ErrPayloadTooLarge, telemetry.RejectedTooLarge},
	{store.ErrConflict, telemetry.RejectedConflict},
	{store.ErrInvalid, telemetry.RejectedInvalid},
	{store.ErrFormatLevel, telemetry.RejectedInvalid},
	{cluster.ErrNotLeader, telemetry.RejectedUnavailable},
	{cluster.ErrClosed, telemetry.RejectedUnavailable},
	{cluster.ErrStorage, telemetry.RejectedUnavailable},
	{cluster.ErrParked, telemetry.RejectedUnavailable},
	{context.DeadlineExceeded, telemetry.RejectedUnavailable},
	{context.Canceled, telemetry.NotRejected}, // the caller withdrew
}

// RejectionOf classifies the result of an enqueue.
func RejectionOf(err error) telemetry.Rejection {
	if err == nil {
		return telemetry.NotRejected
	}
	for _, r := range rejectionReasons {
		if errors.Is(err, r.err) {
			return r.reason
		}
	}
	return telemetry.RejectedOther
}

// An EnqueueRequest counts the rejection of a request that passes through several layers, such as
// the HTTP API and then the Go API. Only the outermost layer sees the final result, so only it
// counts the rejection. It is not safe for concurrent use.
type EnqueueRequest struct {
	runs *RunService
	task string // as reported by an inner layer
}

type enqueueRequestKey struct{}

// BeginEnqueue returns a request, and the context for its inner layers. r may be nil.
func (r *RunService) BeginEnqueue(ctx context.Context) (context.Context, *EnqueueRequest) {
	q := &EnqueueRequest{runs: r}
	return context.WithValue(ctx, enqueueRequestKey{}, q), q
}

// End counts the request unless reason is [telemetry.NotRejected]. task is empty if unknown.
func (q *EnqueueRequest) End(task string, reason telemetry.Rejection) {
	if task == "" {
		task = q.task
	}
	if q.runs != nil {
		q.runs.countRejection(task, reason)
	}
}

// NoteRejection counts an enqueue of task that returned err, unless ctx belongs to an [EnqueueRequest].
func (r *RunService) NoteRejection(ctx context.Context, task string, err error) {
	if q, nested := ctx.Value(enqueueRequestKey{}).(*EnqueueRequest); nested {
		q.task = task
		return
	}
	r.countRejection(task, RejectionOf(err))
}

// countRejection labels only registered tasks, since a client can send any name.
func (r *RunService) countRejection(task string, reason telemetry.Rejection) {
	if reason == telemetry.NotRejected {
		return
	}
	known := false
	if r.replica.Check() == nil {
		r.replica.View(func(st *store.State) { known = st.KnownTask(task) })
	}
	if !known {
		task = telemetry.Other
	}
	r.tel.EnqueueRejected(task, reason)
}
