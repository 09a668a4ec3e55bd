package storageops

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/health"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/store"
)

// A purger removes deleted data from this node's files when the state requests it; see
// [store.Purge]. The request is replicated and the node records its completion, so a
// node that is down or crashes meanwhile purges when it returns.
type purger struct {
	replica *replica.Replica
	peers   Peers
	log     *slog.Logger

	purgeLogs   func(context.Context) error
	redactAudit func(ctx context.Context, through uint64) error

	// backedUp reports whether the backups no longer need the log up to an index.
	backedUp func(index uint64) bool

	wakeup  chan struct{}
	failure atomic.Pointer[purgeFailure] // nil unless the last attempt failed
}

type purgeFailure struct {
	Index uint64 `json:"index"`
	Error string `json:"error"`
}

// PurgeStatus is a node's progress with the purges that the log requests.
type PurgeStatus struct {
	Applied uint64        `json:"applied"`
	Purged  uint64        `json:"purged"`
	Failure *purgeFailure `json:"failure,omitempty"`
}

const (
	purgeRetryDelay   = 10 * time.Minute
	purgePollInterval = 100 * time.Millisecond

	// purgePatience is how long a purge waits for followers and backups that need the log
	// entries that it deletes, and how long its caller waits for an unreachable node.
	purgePatience = 20 * time.Second
)

// Applied wakes the purger if an entry may have requested a purge.
func (s *Service) Applied(events []store.Event) {
	for i := range events {
		if events[i].Kind == store.EventPruned {
			chansync.Notify(s.purger.wakeup)
		}
	}
}

// SnapshotInstalled makes the node check for a purge request, and repair the history files
// that the snapshot lacked.
func (s *Service) SnapshotInstalled() {
	chansync.Notify(s.purger.wakeup)
	s.catchUp.begin()
}

func (p *purger) run(ctx context.Context) {
	timer := time.NewTimer(purgeRetryDelay)
	timer.Stop()
	defer timer.Stop()
	chansync.Notify(p.wakeup) // a purge may be pending from before the start
	for {
		select {
		case <-ctx.Done():
			return
		case <-p.wakeup:
			if failed := p.failure.Load(); failed != nil && failed.Index == p.replica.Meta().Purge {
				continue // the timer is set for a retry
			}
		case <-timer.C:
		}

		m := p.replica.Meta()
		if m.Purge == 0 || m.Purge == p.replica.Raft().Purged() {
			p.failure.Store(nil)
			continue
		}
		if _, elapsed := p.replica.Now(); elapsed < m.PurgeDue {
			timer.Reset(time.Duration(m.PurgeDue - elapsed))
			continue
		}

		switch err := p.purge(ctx, m.Purge); {
		case err == nil:
			p.failure.Store(nil)
			p.log.Info("purged deleted data")
		case ctx.Err() == nil:
			p.failure.Store(&purgeFailure{m.Purge, err.Error()})
			p.log.Warn("cannot purge deleted data; retrying later", keyError, err)
			timer.Reset(purgeRetryDelay)
		}
	}
}

// purge removes the data that was deleted before a log index. The Raft log comes last,
// because purging it records the completion.
func (p *purger) purge(ctx context.Context, index uint64) error {
	if err := p.replica.Raft().Flush(ctx); err != nil {
		return err
	}
	if err := p.redactAudit(ctx, index); err != nil { // after a flush, which removes expired runs
		return fmt.Errorf("audit log: %w", err)
	}
	if err := p.replica.Raft().Flush(ctx); err != nil {
		return err
	}
	if storage, ok := p.replica.Storage().(interface{ Purge(context.Context) error }); ok {
		if err := storage.Purge(ctx); err != nil {
			return fmt.Errorf("%s: %w", StateFile, err)
		}
	}
	if err := p.purgeLogs(ctx); err != nil {
		return fmt.Errorf("%s: %w", RunLogsFile, err)
	}

	for started := time.Now(); time.Since(started) < purgePatience && (!p.backedUp(index) || !p.replicated(ctx, index)); {
		if !clock.Sleep(ctx, purgePollInterval) {
			return ctx.Err()
		}
	}
	return p.replica.Raft().PurgeLog(ctx, index)
}

// replicated reports whether no reachable follower needs this node's log up to index.
func (p *purger) replicated(ctx context.Context, index uint64) bool {
	return !p.replica.Raft().Leading() || !slices.ContainsFunc(p.replica.OtherNodes(), func(node string) bool {
		status := p.statusOf(ctx, node)
		return status != nil && status.Applied < index
	})
}

// PurgeProblems reports a failure of the last purge.
func (s *Service) PurgeProblems() []health.Problem {
	if failed := s.purger.failure.Load(); failed != nil {
		return []health.Problem{health.PurgeFailed.New("", nodeerr.FirstLine(failed.Error))}
	}
	return nil
}

// PurgeStatus returns this node's progress with purges.
func (s *Service) PurgeStatus() *PurgeStatus { return s.purger.status() }

// PurgedEverywhere returns the log index of the last purge that all members have completed,
// or 0 if one does not respond.
func (s *Service) PurgedEverywhere(ctx context.Context) uint64 {
	purged := s.replica.Raft().Purged()
	for _, node := range s.replica.OtherNodes() {
		status := s.purger.statusOf(ctx, node)
		if status == nil {
			return 0
		}
		purged = min(purged, status.Purged)
	}
	return purged
}

func (p *purger) status() *PurgeStatus {
	return &PurgeStatus{Applied: p.replica.Raft().Applied(), Purged: p.replica.Raft().Purged(), Failure: p.failure.Load()}
}

// statusOf returns a member's status, or nil if it does not respond.
func (p *purger) statusOf(ctx context.Context, node string) *PurgeStatus {
	if node == p.replica.ID() {
		return p.status()
	}
	return p.peers.PurgeStatus(ctx, node)
}

// Purge makes every node remove deleted data from its files, and waits for them. The
// caller must check that the format level allows it. Errors: [cluster.ErrOutcomeUnknown]
// if a node failed or did not respond, or if ctx is done first, in which case the nodes
// still purge.
func (s *Service) Purge(ctx context.Context, request store.Purge) error {
	res, err := s.replica.Propose(ctx, store.Command{Kind: store.KindPurge, Purge: &request})
	if err == nil {
		err = nodeerr.ResultError(res)
	}
	if err != nil {
		return err
	}
	if problems := s.purger.await(ctx, res.N); len(problems) > 0 {
		return errors.Join(context.Cause(ctx), fmt.Errorf("%w: %s; the nodes keep trying", cluster.ErrOutcomeUnknown, strings.Join(problems, "; ")))
	}
	return nil
}

// await waits for the members to perform the purge at index, and describes those that did not.
func (p *purger) await(ctx context.Context, index uint64) (problems []string) {
	pending := append(p.replica.OtherNodes(), p.replica.ID())
	silentSince := make(map[string]time.Time)
	for {
		pending = slices.DeleteFunc(pending, func(node string) bool {
			status := p.statusOf(ctx, node)
			if status != nil || silentSince[node].IsZero() {
				silentSince[node] = time.Now()
			}
			switch {
			case status != nil && status.Purged >= index:
			case status != nil && status.Failure != nil && status.Failure.Index >= index:
				problems = append(problems, fmt.Sprintf("node %q failed: %s", node, status.Failure.Error))
			case time.Since(silentSince[node]) >= purgePatience:
				problems = append(problems, fmt.Sprintf("node %q does not respond", node))
			default:
				return false
			}
			return true
		})
		if len(pending) == 0 {
			return problems
		}
		if !clock.Sleep(ctx, purgePollInterval) || p.replica.Check() != nil {
			return append(problems, fmt.Sprintf("nodes %q have not finished", pending))
		}
	}
}

// backedUp reports whether the log archive and the off-site backup have the log up to index.
func (s *Service) backedUp(index uint64) bool {
	offsite, ok := s.cfg.Offsite.(interface{ Uploaded() uint64 })
	return (s.cfg.Backups.Dir == "" || s.Backups.Archived() >= index) && (!ok || offsite.Uploaded() >= index)
}
