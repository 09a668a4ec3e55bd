package scheduler

import (
	"context"
	"errors"
	"fmt"
	"iter"

	"github.com/escapement-go/scheduler/internal/node"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/internal/schedule/reconcile"
	"github.com/escapement-go/scheduler/store"
)

// An ownerClient forwards the calls of a standby to the process that owns the data
// directory; see remote.WithStandby. The standby validates and encodes the arguments
// itself, as for a local call.
type ownerClient interface {
	// These are a remote client's, and return errors in their public form.
	Client
	rescheduler
	Runs(context.Context, RunFilter) iter.Seq2[Run, error]
	Logs(context.Context, RunID, LogFilter) iter.Seq2[LogLine, error]

	settingsWriter
	ApplyDefaults(context.Context, *store.Enqueue) error
	Submit(context.Context, *store.Enqueue) ([]EnqueueResult, error)
	Deliver(ctx context.Context, run store.RunID, start *store.Enqueue, signal store.Signal) (store.RunID, error)
	Queue(ctx context.Context, name string) (*store.Queue, error)
	Calendar(ctx context.Context, name string) (*store.Calendar, error)
	Calendars(context.Context) ([]string, error)

	reconcile.Service
	SetSchedule(context.Context, *reconcile.ScheduleDefinition) error
	DefineSchedule(ctx context.Context, id string, version int, fields []byte) error
	ChangeSchedule(ctx context.Context, action reconcile.Action, id string, run RunID, operation *RunID) error
	ChangeSchedules(ctx context.Context, action reconcile.Action, f ScheduleFilter, operation *RunID) (ScheduleCounts, error)
}

// A settingsWriter changes queues, tenants and calendars.
type settingsWriter interface {
	Call(context.Context, store.Command) error
	PutQueue(context.Context, store.Queue, store.QueuePart) error
	UpdateQueue(ctx context.Context, name string, change func(*store.Queue) (store.Queue, error)) error
}

// withStandby implements remote.WithStandby. The link must be an [ownerClient].
func withStandby(newLink func(*Scheduler) (node.StandbyLink, error)) Option {
	return optionFunc(func(c *schedulerConfig) {
		c.Standby = func(host any) (node.StandbyLink, error) { return newLink(host.(*Scheduler)) }
	})
}

func (c *schedulerConfig) checkStandby() {
	switch {
	case c.Standby == nil:
	case c.Cluster != nil:
		c.addError(fmt.Errorf("remote.WithStandby cannot be combined with WithCluster; restart a cluster one node at a time: %w", ErrInvalid))
	case c.Dir == "":
		c.addError(fmt.Errorf("remote.WithStandby requires WithDataDir: %w", ErrInvalid))
	}
}

// ownerOf returns the client to which s forwards a call, or nil unless s is a standby.
func ownerOf(ctx context.Context, s *Scheduler) ownerClient {
	if s == nil {
		return nil
	}
	if link := componentsOf(s).node.Owner(ctx); link != nil {
		return link.(ownerClient)
	}
	return nil
}

// checkOrForward returns an error unless s accepts calls or forwards them.
func (s *Scheduler) checkOrForward(ctx context.Context) error {
	if ownerOf(ctx, s) != nil {
		return nil
	}
	return s.check()
}

// checkAsOwner waits for a standby's takeover, and returns an error unless s accepts calls.
func (s *Scheduler) checkAsOwner(ctx context.Context) error {
	if err := s.checkReadable(ctx); err != nil {
		return err
	}
	return s.check()
}

func settingsOf(ctx context.Context, s *Scheduler) settingsWriter {
	if owner := ownerOf(ctx, s); owner != nil {
		return owner
	}
	return componentsOf(s).node.Replica
}

// forwardEnqueue is [Scheduler.submit] for a standby.
func forwardEnqueue(ctx context.Context, s *Scheduler, owner ownerClient, calls []Call, skipDuplicates bool) (_ []EnqueueResult, err error) {
	if len(calls) == 0 {
		return nil, nil
	}
	submitted := false
	defer func() {
		if err != nil && (!submitted || errors.Is(err, nodeerr.ErrNoOwner)) { // the owner counts the others
			noteRejection(ctx, s, calls, err)
		}
	}()

	cfg := componentsOf(s).cfg
	e, err := newReviewedEnqueue(ctx, s, cfg.Edition, calls, cfg.MaxPayload, false)
	if err != nil {
		return nil, err
	}

	defer annotate(&err, "enqueue %q", calls[0].Task())
	if err := owner.ApplyDefaults(ctx, e); err != nil {
		return nil, err
	}
	if err := node.EncodeInputs(ctx, cfg.Codec, e, cfg.MaxPayload); err != nil {
		return nil, err
	}
	e.SkipDuplicates, submitted = skipDuplicates, true
	return owner.Submit(ctx, e)
}

func forwardEnqueueMany(ctx context.Context, s *Scheduler, owner ownerClient, calls []Call) (ids []RunID, _ error) {
	results, err := forwardEnqueue(ctx, s, owner, calls, false)
	for _, r := range results {
		ids = append(ids, r.ID)
	}
	return ids, err
}

// forwardSchedules is [Scheduler.Schedules] for a standby. ids must be sorted.
func forwardSchedules(ctx context.Context, owner ownerClient, ids []string, yield func(Schedule, error) bool) {
	for _, id := range ids {
		if id == "" { // would select all
			continue
		}
		page, _, err := owner.Read(ctx, reconcile.Selection{ID: id})
		if err != nil && !errors.Is(err, ErrNotFound) {
			yield(Schedule{}, opError(err, "schedules"))
			return
		}
		if len(page) > 0 && !yield(scheduleOfView(page[0]), nil) {
			return
		}
	}
}

// givenOperation returns the ID that was passed to [AsOperation], or nil.
func givenOperation(ctx context.Context) *RunID {
	if id, given := ctx.Value(operationKey{}).(RunID); given {
		return &id
	}
	return nil
}
