package remote

import (
	"context"
	"errors"
	"fmt"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/postmortem"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/store"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

func encodeExit(exit *store.ProcessExit, cluster string) *pb.ProcessExit {
	if exit == nil {
		return nil
	}
	return &pb.ProcessExit{
		Cluster: cluster, Session: exit.Session, Cause: uint32(exit.Cause), Lived: exit.Lived, Summary: exit.Summary, Report: exit.Report,
		Task: exit.Task, Queue: exit.Queue, Run: exit.Run[:], Fence: exit.Fence,
	}
}

func decodeExit(m *pb.ProcessExit) (*store.ProcessExit, error) {
	exit := &store.ProcessExit{
		Session: m.Session,
		Lived:   max(m.Lived, 0),
		Summary: postmortem.Truncate(m.Summary, postmortem.MaxSummary),
		Report:  postmortem.Truncate(m.Report, postmortem.MaxReport),
	}
	if m.Cause <= uint32(store.ExitReboot) { // a later release may add causes
		exit.Cause = store.ExitCause(m.Cause)
	}
	if exit.Cause != store.ExitCrash || m.Task == "" {
		return exit, nil
	}

	if len(m.Run) != 0 && len(m.Run) != len(exit.Run) {
		return nil, fmt.Errorf("run ID must have %d bytes, got %d: %w", len(exit.Run), len(m.Run), scheduler.ErrInvalid)
	}
	copy(exit.Run[:], m.Run)
	exit.Task, exit.Queue, exit.Fence = m.Task, m.Queue, m.Fence
	return exit, errors.Join(runspec.CheckName("task name", m.Task), runspec.CheckName("queue name", m.Queue))
}

// previousExit returns the record in q, or nil if it is missing or cannot be stored. An
// unusable record is only logged: rejecting it would keep the worker from ever starting.
func (w workersServer) previousExit(ctx context.Context, q *pb.OpenRequest) (*store.ProcessExit, error) {
	if q.PreviousExit == nil {
		return nil, nil
	}
	exit, err := decodeExit(q.PreviousExit)
	if err == nil {
		err = w.admitExit(ctx, q.Name, exit)
	}
	if err != nil {
		w.node.Logger().Warn("worker's crash report ignored", keyWorker, q.Name, keyError, err)
		return nil, nil
	}
	return w.node.RemoteWorkers.StorableExit(ctx, exit, q.PreviousExit.Cluster)
}

// admitExit checks that the caller may act for the session and the task that exit names.
func (w workersServer) admitExit(ctx context.Context, name string, exit *store.ProcessExit) error {
	if _, err := w.admitWorker(ctx, exit.Session); err != nil && !errors.Is(err, scheduler.ErrNotFound) {
		return err
	}
	if exit.Task == "" {
		return nil
	}
	return w.admit(ctx, name, exit.Task)
}
