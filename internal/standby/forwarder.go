package standby

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/schedule/reconcile"
	"github.com/escapement-go/scheduler/store"
)

// A Transport passes a request to [Serve] in the directory's current owner. uncertain
// reports whether a try without a response may have taken effect.
type Transport func(ctx context.Context, retry Retry, request []byte) (response []byte, uncertain bool, err error)

// Retry determines when a [Transport] repeats a request.
type Retry int

// The retry policies.
const (
	Always      Retry = iota // until an owner responds
	WhileUnsent              // until a try may have taken effect
	Never                    // the error is nodeerr.ErrNoOwner unless the owner responds promptly
)

func (t Transport) call(ctx context.Context, retry Retry, q request) (res response, uncertain bool, err error) {
	data, err := json.Marshal(q)
	if err != nil {
		return res, false, err
	}
	if data, uncertain, err = t(ctx, retry, data); err != nil {
		return res, uncertain, err
	}
	if err := json.Unmarshal(data, &res); err != nil {
		return res, true, fmt.Errorf("decode the owner's response: %w", err)
	}
	return res, uncertain, nil
}

// Status requests the owner's status, once.
func (t Transport) Status(ctx context.Context) (Status, error) {
	res, _, err := t.call(ctx, Never, request{Status: true})
	return res.Status, err
}

// A Forwarder makes a standby's calls that a remote client lacks, or gives another
// meaning. It is safe for concurrent use.
type Forwarder struct {
	reconcile.Service // a remote client's

	transport  Transport
	node       *node.Node
	reconciler *reconcile.Reconciler
	introduced sync.Map // of declaration
	completer  replica.Completer

	// What the standby declares.
	cfg      *node.Config
	limits   map[string]store.Queue // queues and tenants, by stored name
	takeover *reconcile.Takeover    // set by Attach
}

// NewForwarder returns the forwarder of s, whose declarations must be complete.
func NewForwarder(s *scheduler.Scheduler, t Transport, schedules reconcile.Service) *Forwarder {
	n := root.Node(s)
	return &Forwarder{Service: schedules, transport: t, node: n, reconciler: root.Reconciler(s), cfg: n.Declared(), limits: n.DeclaredLimits()}
}

// write sends an idempotent request.
func (f *Forwarder) write(ctx context.Context, q request) error {
	_, uncertain, err := f.transport.call(ctx, Always, q)
	return writeError(uncertain, err)
}

// remove sends a request that deletes something.
func (f *Forwarder) remove(ctx context.Context, q request) error {
	_, uncertain, err := f.transport.call(ctx, Always, q)
	if uncertain && errors.Is(err, store.ErrNotFound) { // an earlier try deleted it
		return nil
	}
	return writeError(uncertain, err)
}

// writeError hides the identity of a rejection that an earlier try may have caused.
func writeError(uncertain bool, err error) error {
	switch {
	case err == nil || !uncertain:
		return err
	case errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded):
		return fmt.Errorf("%w: %w", scheduler.ErrOutcomeUnknown, err)
	}
	return fmt.Errorf("%w: %v", scheduler.ErrOutcomeUnknown, err)
}

// DefaultsOf implements [replica.DefaultsSource]. The defaults of the standby's own handlers
// take precedence, as they will after the takeover.
func (f *Forwarder) DefaultsOf(ctx context.Context, task string) (*store.TaskDefaults, error) {
	if d := f.cfg.Defaults[task]; d != nil {
		return d, nil
	}
	res, _, err := f.transport.call(ctx, Always, request{Task: &task})
	if err != nil || res.Record == nil {
		return nil, err
	}
	d := new(store.TaskDefaults)
	_, err = d.UnmarshalMsg(res.Record)
	return d, err
}

// ApplyDefaults is [replica.Replica.ApplyDefaults].
func (f *Forwarder) ApplyDefaults(ctx context.Context, e *store.Enqueue) error {
	return replica.ApplyDefaultsFrom(ctx, e, f, &f.completer)
}
