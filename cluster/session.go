package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// proposalSequencer assigns the sequence numbers that let the state deduplicate retries.
type proposalSequencer struct {
	id uint64

	mu   sync.Mutex
	low  uint64 // lowest unfinished sequence number
	done []bool // indexed by sequence number minus low
}

func (s *proposalSequencer) begin() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.done = append(s.done, false)
	return s.low + uint64(len(s.done)) - 1
}

// end records that the command with sequence number seq will not be retried.
func (s *proposalSequencer) end(seq uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.done[seq-s.low] = true
	for len(s.done) > 0 && s.done[0] {
		s.done = s.done[1:]
		s.low++
	}
}

// lowestUnfinished returns the lowest sequence number whose command may still be retried.
func (s *proposalSequencer) lowestUnfinished() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.low
}

// Propose commits a command, without retrying, and returns its result. Commands
// that add work, such as enqueues, block while [Setup].MaxUnflushed records are not
// yet written to Storage. The node takes ownership of cmd, even on error.
//
// The command had no effect after [ErrNotLeader], [ErrOverloaded], [ErrTooLarge],
// [ErrStorage], [ErrParked], [ErrClosed], [store.LevelError] or the error of ctx,
// unless the error also wraps [ErrOutcomeUnknown]. That happens, for example, if
// ctx is done after the command was batched.
func (n *Node) Propose(ctx context.Context, cmd store.Command) (store.Result, error) {
	if !n.AtLevel(store.FormatLevel) { // the check allocates and scans cmd
		if err := n.requireCommandLevel(ctx, cmd); err != nil {
			return store.Result{}, err
		}
	}
	if n.replaying.Load() {
		return n.replayCommand(cmd)
	}
	return n.batcher.propose(ctx, cmd)
}

// OpenSession opens the session in which [Node.Call] deduplicates retries, and
// returns its ID. It ends any earlier session of this node. It waits for a leader
// until ctx is done and returns the same errors as Call.
func (n *Node) OpenSession(ctx context.Context, open store.OpenSession) (uint64, error) {
	for {
		changed := n.changes.Next()

		// An abandoned attempt can arrive after its retry, so each attempt is
		// conditional on there being no newer session.
		res, err := n.retry(ctx, func() (store.Result, error) {
			attempt := open
			attempt.Below = n.replica.meta().Session + 1
			return n.Propose(ctx, store.Command{Kind: store.KindOpenSession, Open: &attempt})
		})

		if err == nil && res.Code == store.CodeConflict {
			// An earlier attempt succeeded after all.
			if err = awaitChange(ctx, changed); err == nil {
				continue
			}
		}
		if err != nil {
			return 0, err
		}

		n.session.Store(&proposalSequencer{id: res.N, low: 1})
		return res.N, nil
	}
}

// Call commits a command exactly once. It waits for a leader and retries under one
// sequence number until the outcome is known or ctx is done. The node takes
// ownership of cmd, even on error.
//
// If the error matches [ErrOutcomeUnknown], the command may have been committed.
// Otherwise, these errors mean that it had no effect: [ErrOverloaded], [ErrStorage],
// [ErrNoSession], [ErrTooLarge], [ErrParked], [ErrClosed] and the error of ctx.
// If the result is [store.CodeSessionGone], call [Node.OpenSession] again.
func (n *Node) Call(ctx context.Context, cmd store.Command) (store.Result, error) {
	s := n.session.Load()
	if s == nil {
		return store.Result{}, ErrNoSession
	}

	cmd.Session, cmd.Seq = s.id, s.begin()
	defer s.end(cmd.Seq)
	return n.retry(ctx, func() (store.Result, error) {
		cmd.Ack = s.lowestUnfinished()
		res, err := n.Propose(ctx, cmd)
		cmd.Again = cmd.Again || errors.Is(err, ErrOutcomeUnknown)
		return res, err
	})
}

// Repeat commits an idempotent command, retrying until the outcome is known or ctx
// is done. It returns the same errors as [Node.Call].
func (n *Node) Repeat(ctx context.Context, cmd store.Command) (store.Result, error) {
	return n.retry(ctx, func() (store.Result, error) { return n.Propose(ctx, cmd) })
}

// retry repeats attempt while there is no leader or the outcome is unknown, until
// ctx is done or the node stops.
func (n *Node) retry(ctx context.Context, attempt func() (store.Result, error)) (store.Result, error) {
	// An unknown outcome takes precedence over later errors, because that attempt
	// may have committed.
	var unknownErr error
	leaderless := false // the last completed attempt found no leader
	for {
		changed := n.changes.Next()
		res, err := attempt()
		if err == nil {
			return res, nil
		}
		if errors.Is(err, ErrOutcomeUnknown) {
			unknownErr = err
		}

		// After an unknown outcome, retry on any error: only a result resolves it.
		ctxErr := ctx.Err()
		leaderless = errors.Is(err, ErrNotLeader) || leaderless && ctxErr != nil
		switch {
		case errors.Is(err, ErrClosed), errors.Is(err, ErrParked), ctxErr != nil && !leaderless:
			return res, cmp.Or(unknownErr, err)
		case leaderless, unknownErr != nil:
			// Retry.
		default:
			return res, err
		}

		if ctxErr == nil {
			ctxErr = awaitChange(ctx, changed)
		}
		switch {
		case ctxErr == nil:
		case leaderless:
			return res, cmp.Or(unknownErr, n.noLeaderError(ctxErr))
		default:
			return res, cmp.Or(unknownErr, ctxErr)
		}
	}
}

// noLeaderError wraps ErrNotLeader and ctxErr with the reason that no leader was found.
func (n *Node) noLeaderError(ctxErr error) error {
	reason := "the Raft log is not open"
	if fault := n.health.fault(); fault != nil {
		reason = "this node cannot lead and has not found another leader"
		ctxErr = n.withDiskFault(ctxErr)
	} else if waits := n.availability.current(); waits != nil {
		reason = waits.English
	} else if inst := n.inst.Load(); inst != nil {
		reason = fmt.Sprintf("no leader was elected in Raft term %d", inst.raft.CurrentTerm())
		if _, id := inst.raft.LeaderWithID(); id != "" {
			reason = fmt.Sprintf("node %q won term %d but is not responding", id, inst.raft.CurrentTerm())
		} else if last := inst.raft.LastContact(); !last.IsZero() {
			reason += fmt.Sprintf(", last leader contact %v ago", time.Since(last).Round(time.Millisecond))
		}
	}
	return fmt.Errorf("%w: %s: %w", ErrNotLeader, reason, ctxErr)
}

func (n *Node) withDiskFault(ctxErr error) error {
	if fault := n.health.fault(); fault != nil {
		return fmt.Errorf("%w: %w", fault, ctxErr)
	}
	return ctxErr
}

const retryInterval = 50 * time.Millisecond

func awaitChange(ctx context.Context, changed <-chan struct{}) error {
	timer := time.NewTimer(retryInterval)
	defer timer.Stop()

	select {
	case <-changed:
	case <-timer.C:
	case <-ctx.Done():
		return ctx.Err()
	}
	return nil
}
