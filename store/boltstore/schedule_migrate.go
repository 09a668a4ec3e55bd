package boltstore

import (
	"bytes"
	"cmp"
	"context"
	"math"
	"slices"
	"time"

	"go.etcd.io/bbolt"

	"github.com/escapement-go/scheduler/internal/schedtable"
	"github.com/escapement-go/scheduler/internal/threshold"
	"github.com/escapement-go/scheduler/store"
)

var (
	// plannedMoves limits the keys that one scan of the rows selects, and so a migration's memory.
	plannedMoves = threshold.New(1<<17, 4)

	// moveBatchRows limits the schedules that are moved in one transaction, for which commits wait.
	moveBatchRows = threshold.New(2048, 2)
)

// A scheduleMigration moves the schedules that an earlier format level stored in rows to pages.
// Both forms are valid at any time, and one transaction moves a schedule, so no progress is stored.
//
// Rows are ordered by ID and pages by number. It moves the lowest numbers first, since rewriting
// a page for each row would write several times as much.
type scheduleMigration struct {
	file *databaseFile // that the other fields describe

	plan        []plannedMove // by number
	after       uint64        // the greatest number that has been planned
	done, total int
	finished    bool
}

type plannedMove struct {
	number uint64
	key    []byte
}

// migrateSchedules moves one batch.
func (m *maintainer) migrateSchedules(ctx context.Context) error {
	s, g := m.store, &m.schedules
	s.mu.RLock()
	file, allowed := s.file, s.header.pagesSchedules()
	s.mu.RUnlock()
	if g.file != file {
		*g = scheduleMigration{file: file, done: g.done}
	}
	if !allowed || g.finished {
		return nil
	}

	if len(g.plan) == 0 {
		if err := g.replan(ctx, s); err != nil {
			return err
		}
		if g.done > 0 || g.total > 0 {
			schedtable.ReportMigration(ctx, g.done, g.total)
		}
	}
	if len(g.plan) == 0 {
		g.finished, g.done = true, 0
		return nil
	}

	// The reader of an image may be slow, and other jobs must not wait for it.
	if !s.scheduleMoves.TryLock() {
		m.runAgainBy(time.Now().Add(time.Second))
		return nil
	}
	batch := g.plan[:min(len(g.plan), moveBatchRows.Get())]
	err := s.edit(func(w *stateWriteTransaction) error { return w.moveSchedules(batch) })
	s.scheduleMoves.Unlock()
	if err != nil {
		return err
	}
	g.plan, g.done = g.plan[len(batch):], g.done+len(batch)
	m.runAgainBy(time.Now())
	return s.checkpoint(ctx)
}

// replan scans the rows for the next numbers to move, and counts the remaining rows.
func (g *scheduleMigration) replan(ctx context.Context, s *Store) error {
	var plan []plannedMove
	limit, highest, left := plannedMoves.Get(), uint64(math.MaxUint64), 0
	trim := func() {
		slices.SortFunc(plan, func(a, b plannedMove) int { return cmp.Compare(a.number, b.number) })
		if len(plan) > limit {
			plan, highest = plan[:limit], plan[limit-1].number
		}
	}

	// A corrupt row stays, for a start or a backup to report.
	rows := rowReader[struct{}]{decode: func(key, row []byte) (_ struct{}, _ error) {
		number := schedtable.NumberOf(movableBody(key, row))
		if number <= g.after {
			return
		}
		left++
		if number < highest {
			plan = append(plan, plannedMove{number, bytes.Clone(key)})
		}
		return
	}}
	for !rows.done {
		err := s.view(func(tx *bbolt.Tx) error { return rows.read(tx.Bucket([]byte(schedulesBucket))) })
		if err := cmp.Or(err, s.interrupted(ctx)); err != nil {
			return err
		}
		if len(plan) >= 2*limit {
			trim()
		}
	}

	trim()
	g.plan, g.total = plan, g.done+left
	if len(plan) > 0 {
		g.after = plan[len(plan)-1].number
	}
	return nil
}

// movableBody returns the encoded schedule in row, or nil if it is too large or corrupt.
func movableBody(key, row []byte) []byte {
	if len(row) > rowHeader+maxPagedBytes {
		return nil
	}
	body, _ := verifyRow(schedulesBucket, key, row)
	return body
}

// moveSchedules skips the rows that commits have moved or deleted since they were planned.
func (w *stateWriteTransaction) moveSchedules(batch []plannedMove) error {
	if !w.next.pagesSchedules() { // a restore has replaced the file
		return nil
	}

	p, rows := &scheduleWriter{w: w}, w.tx.Bucket([]byte(schedulesBucket))
	for _, move := range batch {
		var sc store.Schedule
		body := movableBody(move.key, rows.Get(move.key))
		if _, err := sc.UnmarshalMsg(body); err != nil {
			continue
		}
		paged, err := p.put(sc.Number, sc.ID, body)
		if err != nil {
			return err
		}
		if paged {
			p.rows = append(p.rows, rowChange{key: move.key})
		}
	}
	return p.finish()
}
