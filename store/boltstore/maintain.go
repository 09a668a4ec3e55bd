package boltstore

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/escapement-go/scheduler/internal/threshold"
)

var (
	// compactFreeBytes is the least free space in state.db that is worth a compaction.
	compactFreeBytes = threshold.New(4<<20, 4<<10)

	// compactDelayMillis is how long state.db must stay mostly free before it is compacted.
	// A busy store frees and refills much of the file within seconds.
	compactDelayMillis = threshold.New(30_000, 1)
)

const (
	idleMaintenanceInterval = time.Hour
	maintenanceRetryDelay   = time.Minute
)

// Maintain does the store's background work until ctx is done or the store is closed: it
// compacts state.db when most of it is free. Commits and queries continue meanwhile.
//
// Failed work loses nothing. Its error is passed to report, and it is retried a minute later.
// A store also works without Maintain, but never shrinks.
func (s *Store) Maintain(ctx context.Context, report func(error)) {
	m := maintainer{store: s}
	timer := time.NewTimer(0)
	defer timer.Stop()

	for committed := s.committed; ; {
		select {
		case <-committed:
		case <-timer.C:
		case <-s.closed:
			return
		case <-ctx.Done():
			return
		}

		next, err := m.run(ctx)
		committed = s.committed
		if err != nil && !errors.Is(err, errReplaced) && s.interrupted(ctx) == nil {
			report(err)
			next, committed = maintenanceRetryDelay, nil
		}
		timer.Reset(next)
	}
}

// A maintainer decides which background work is due.
type maintainer struct {
	store     *Store
	compactAt time.Time // zero unless state.db is mostly free
}

// run does the work that is due, and returns the time until more is.
func (m *maintainer) run(ctx context.Context) (next time.Duration, err error) {
	err = m.store.maintain(ctx, func(ctx context.Context) (err error) {
		next, err = m.compactIfDue(ctx)
		return err
	})
	return next, err
}

func (m *maintainer) compactIfDue(ctx context.Context) (next time.Duration, err error) {
	if used, free := m.store.pageUsage(); free < max(used, int64(compactFreeBytes.Get())) {
		m.compactAt = time.Time{}
		return idleMaintenanceInterval, nil
	}
	if m.compactAt.IsZero() {
		m.compactAt = time.Now().Add(time.Duration(compactDelayMillis.Get()) * time.Millisecond)
	}
	if wait := time.Until(m.compactAt); wait > 0 {
		return wait, nil
	}

	if err := m.store.compact(ctx); err != nil {
		return 0, fmt.Errorf("compact %s: %w", fileName, err)
	}
	m.compactAt = time.Time{}
	return idleMaintenanceInterval, nil
}

// Purge removes from the store's files the bytes of everything that earlier commits deleted
// or overwrote. It rewrites state.db, and waits for running backups, whose temporary files may
// hold such bytes. Commits and queries continue meanwhile.
//
// Errors: ENOSPC if a copy of the remaining data does not fit, [ErrCorrupt], [ErrClosed], I/O
// errors and the context's error. Nothing is lost in any case.
func (s *Store) Purge(ctx context.Context) error {
	err := errReplaced
	for attempts := 3; attempts > 0 && errors.Is(err, errReplaced); attempts-- {
		err = s.purge(ctx)
	}
	if err != nil {
		return fmt.Errorf("purge deleted data: %w", err)
	}
	return nil
}

func (s *Store) purge(ctx context.Context) error {
	if err := s.maintain(ctx, s.compact); err != nil {
		return err
	}
	return s.backups.wait(ctx)
}

// maintain calls work while it holds s.maintenance.
func (s *Store) maintain(ctx context.Context, work func(context.Context) error) error {
	if err := s.maintenance.Lock(ctx); err != nil {
		return err
	}
	defer s.maintenance.Unlock()
	if err := s.interrupted(ctx); err != nil {
		return err
	}
	return work(ctx)
}

// interrupted returns an error if long-running work must stop.
func (s *Store) interrupted(ctx context.Context) error {
	if err := s.checkOpen(); err != nil {
		return err
	}
	return ctx.Err()
}

// checkpoint ends a step of maintenance, and returns an error if the work must stop.
func (s *Store) checkpoint(ctx context.Context) error {
	s.reportStep()
	return s.interrupted(ctx)
}

func (s *Store) reportStep() {
	if s.onStep != nil {
		s.onStep()
	}
}
