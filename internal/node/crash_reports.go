package node

import (
	"context"
	"errors"
	"runtime/pprof"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/postmortem"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// withCrashLabel wraps h so that a crash in its goroutines identifies the attempt.
func withCrashLabel(h worker.Handler, recorder *postmortem.Recorder) worker.Handler {
	if recorder == nil {
		return h
	}
	return func(ctx context.Context, x *worker.Execution) ([]byte, error) {
		defer pprof.SetGoroutineLabels(ctx) // the goroutine is reused
		return h(recorder.Label(ctx, x.Run(), x.Fence()), x)
	}
}

// storableExit returns exit, or nil if the cluster cannot store it or is not the one that
// issued its session, as after a restore.
func storableExit(ctx context.Context, r *replica.Replica, exit *store.ProcessExit, cluster string) (*store.ProcessExit, error) {
	if exit == nil {
		return nil, nil
	}
	switch err := r.RequireLevel(ctx, format.CrashEvidence.Level(), ""); {
	case errors.Is(err, store.ErrFormatLevel):
		return nil, nil
	case err != nil:
		return nil, err
	case cluster != r.Meta().Cluster:
		return nil, nil
	}
	return exit, nil
}

// StorableExit returns exit, which a worker recorded in the given cluster, or nil if
// [RemoteWorkerService.OpenWorker] must omit it.
func (s *RemoteWorkerService) StorableExit(ctx context.Context, exit *store.ProcessExit, cluster string) (*store.ProcessExit, error) {
	return storableExit(ctx, s.replica, exit, cluster)
}
