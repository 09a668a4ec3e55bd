package standby

import (
	"context"
	"crypto/rand"
	"errors"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/node/workflowops"
	"github.com/escapement-go/scheduler/internal/telemetry"
	"github.com/escapement-go/scheduler/store"
)

// signalTimeout limits one try on the owner. It is shorter than a [Transport]'s timeout.
const signalTimeout = 5 * time.Second

// Deliver sends a signal or an update's request to a run or, if start is not nil, to the
// run that start identifies or creates. It returns the recipient. A lost response never
// leads to a second delivery.
func (f *Forwarder) Deliver(ctx context.Context, run store.RunID, start *store.Enqueue, signal store.Signal) (store.RunID, error) {
	if signal.Key == "" && signal.Request == 0 {
		signal.Key = rand.Text()
	}
	q := &signalRequest{Command: command{store.Command{Kind: store.KindSignal, Signal: &store.SendSignal{Run: run, Signal: signal}}}}
	if signal.Request != 0 {
		q.Caller = telemetry.CaptureSpan(ctx)
	}
	retry := Always
	if start != nil {
		start.Signal = &signal
		if err := f.ApplyDefaults(ctx, start); err != nil {
			return run, err
		}
		if err := f.IntroduceRuns(ctx, start); err != nil {
			return run, err
		}
		start.Runs[0].Trace = telemetry.CaptureTrace(ctx)
		q.Traceparent, _, _ = strings.Cut(start.Runs[0].Trace, store.TraceSeparator)
		q.Command, retry = command{store.Command{Kind: store.KindEnqueue, Enqueue: start}}, WhileUnsent
	}

	began := time.Now()
	for {
		res, uncertain, err := f.transport.call(ctx, retry, request{Signal: q})
		switch {
		case uncertain && retry == WhileUnsent:
			q.Tried, retry = began.UnixNano(), Always
		case err != nil:
			return run, writeError(uncertain || q.Tried != 0, err)
		case !res.Again:
			return store.RunID(res.Run), nil
		}
	}
}

func (s server) signal(ctx context.Context, q *signalRequest) (response, error) {
	ctx, cancel := context.WithTimeout(ctx, signalTimeout)
	defer cancel()

	var id store.RunID
	err := ErrUnsupported
	switch c := &q.Command; {
	case c.Kind == store.KindSignal && c.Signal.Signal.Request != 0:
		id, err = s.node.Workflows.Request(telemetry.WithCaptured(ctx, q.Caller), c.Signal.Run, "", nil, c.Signal.Signal)
	case c.Kind == store.KindSignal:
		id, err = s.node.Workflows.Signal(ctx, c.Signal.Run, c.Signal.Signal)
	case c.Kind == store.KindEnqueue && c.Enqueue.Signal != nil && len(c.Enqueue.Runs) == 1:
		id, err = s.signalOrStart(telemetry.WithCaller(ctx, q.Traceparent, c.Enqueue.Runs[0].Trace), c.Enqueue, q.Tried)
	}
	if errors.Is(err, workflowops.ErrStillFinishing) && ctx.Err() != nil {
		return response{Again: true}, nil
	}
	return response{Run: scheduler.RunID(id)}, err
}

func (s server) signalOrStart(ctx context.Context, e *store.Enqueue, tried int64) (store.RunID, error) {
	specs, err := e.ReadSpecs()
	if err != nil {
		return store.RunID{}, err
	}
	run := &e.Runs[0]
	if uint64(run.Spec) >= uint64(len(specs)) {
		return store.RunID{}, store.ErrInvalid
	}
	spec := specs[run.Spec]

	if tried != 0 && run.Unique != "" {
		id, err := s.findRecipient(ctx, spec, run.Unique, e.Signal, tried)
		if err != nil || !id.IsZero() {
			return id, err
		}
	}
	if e.Signal.Request != 0 {
		return s.node.Workflows.Request(ctx, store.RunID{}, spec.Task, e, *e.Signal)
	}
	return s.node.Workflows.SignalOrStart(ctx, spec.Task, e)
}

// findRecipient returns the run that received an earlier try of a signal, or zero. That run
// may have finished and released its unique key, so that a repeat would start another.
func (s server) findRecipient(ctx context.Context, spec *store.Spec, unique string, signal *store.Signal, tried int64) (store.RunID, error) {
	key := spec.ScopeUnique(unique)
	wall, elapsed := s.node.Replica.Now()

	var holder store.RunID
	s.node.Replica.View(func(st *store.State) { holder, _ = st.UniqueHolder(spec.Task, key, elapsed) })
	if run := s.node.Runs.InMemory(holder); run != nil && run.HasReceived(signal) {
		return holder, nil
	}

	finished := &store.Query{Wall: wall, Elapsed: elapsed, Tasks: []string{spec.Task}, Unique: unique, States: store.Final, FinishedSince: tried}
	for run, err := range s.node.Runs.List(ctx, finished) {
		if err != nil {
			return store.RunID{}, err
		}
		if run.Spec.ScopeUnique(unique) == key && run.HasReceived(signal) {
			return run.ID, nil
		}
	}
	return store.RunID{}, nil
}
