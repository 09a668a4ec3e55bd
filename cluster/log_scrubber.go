package cluster

import (
	"context"
	"fmt"
	"runtime/debug"
	"time"

	"github.com/hashicorp/raft"

	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/throttle"
)

const (
	firstScrubDelay = 10 * time.Second // keeps the scan out of the start
	scrubInterval   = 24 * time.Hour
	scrubRetryDelay = time.Minute // after a failed repair
	rereadDelay     = time.Second // an entry that is readable by then was not damaged

	// Repaired damage stays in [Status] long enough for an alert.
	logDamageReportedFor = time.Hour
)

// A logScrubber finds unreadable entries in the applied part of the log, and drops the log
// up to the last of them. The state has their effects, so nothing is lost: a follower or
// archive that still needs them starts over from a snapshot.
//
// It drops nothing unless the last applied entry is readable. The log must keep that
// entry, and its failure suggests that the whole disk is unavailable.
type logScrubber struct {
	node  *Node
	guard *failStopLogStore

	damage  error  // found, and not yet removed from the log's files
	through uint64 // the last entry that it affects
}

// A logDamageReport is the latest finding of a [logScrubber].
type logDamageReport struct {
	err error
	at  time.Time
}

// startLogScrubber scrubs the log of inst until stop is called. inst.stop waits for the
// scrubber, so that a hung disk does not keep the node from stepping down.
func (n *Node) startLogScrubber(inst *raftInstance) (stop func()) {
	ctx, stop := context.WithCancel(n.ctx)
	if _, inMemory := inst.guard.inner.(*memoryLogStore); inMemory {
		return stop
	}
	if ok := inst.pending.begin(); ok {
		go func() {
			defer inst.pending.end()
			(&logScrubber{node: n, guard: inst.guard}).run(ctx)
		}()
	}
	return stop
}

func (s *logScrubber) run(ctx context.Context) {
	timer := time.NewTimer(firstScrubDelay)
	defer timer.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-timer.C:
		case <-s.guard.scrubNeeded:
		}

		for err := s.scrub(ctx); err != nil && ctx.Err() == nil; err = s.scrub(ctx) {
			s.node.log.Error("cannot repair the Raft log; will retry", keyError, err)
			s.report(fmt.Errorf("not repaired yet: %w", err))
			clock.Sleep(ctx, scrubRetryDelay)
		}
		timer.Reset(scrubInterval)
	}
}

// scrub verifies the applied entries and repairs the log. It fails if damage remains.
func (s *logScrubber) scrub(ctx context.Context) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() { // bbolt panics on a corrupt page
		if r := recover(); r != nil {
			err = fmt.Errorf("log store panicked: %v", r)
		}
	}()

	budget := throttle.CPUBudget{Pause: time.Millisecond}
	if err := s.findDamage(budget.Context(ctx)); err != nil || s.damage == nil {
		return err
	}

	err = s.node.flusher.flushThrough(ctx, s.through+1)
	if err == nil {
		err = s.guard.dropBefore(ctx, s.through+1)
	}
	if err != nil {
		return fmt.Errorf("%w: %w", s.damage, err)
	}
	s.node.log.Error("dropped unreadable Raft log entries that were already applied; check the disk", keyIndex, s.through, keyError, s.damage)
	s.report(fmt.Errorf("repaired without loss of state: %w", s.damage))
	s.damage = nil
	return nil
}

// findDamage records the last applied entry that stays unreadable, if there is one.
func (s *logScrubber) findDamage(ctx context.Context) error {
	first, err := s.guard.inner.FirstIndex()
	if err != nil || first == 0 {
		return err
	}

	// Read forward, which disks do faster, up to the first failure.
	applied := s.guard.appliedIndex()
	for first <= applied && ctx.Err() == nil && s.verify(first) == nil {
		first++
	}
	if first > applied {
		return nil
	}

	// Read backward, since each read of a corrupt segment scans its whole file.
	for index := applied; index >= first && ctx.Err() == nil; index-- {
		if s.verify(index) == nil {
			continue
		}
		clock.Sleep(ctx, rereadDelay)
		damage := s.verify(index)
		if damage == nil {
			continue
		}
		if err := s.verify(applied); err != nil || index == applied {
			return damage
		}
		s.damage, s.through = damage, index
		break
	}
	return ctx.Err()
}

// verify returns nil for an entry that is intact or no longer in the log.
func (s *logScrubber) verify(index uint64) error {
	err := readVerified(s.guard.inner, index, new(raft.Log))
	if err == nil || s.guard.isOutOfRange(index) {
		return nil
	}
	return fmt.Errorf("read log entry %d: %w", index, err)
}

func (s *logScrubber) report(err error) {
	s.node.logDamage.Store(&logDamageReport{err, time.Now()})
}
