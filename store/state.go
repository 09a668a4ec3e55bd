package store

import (
	"cmp"
	"fmt"
)

// A State is the scheduler's replicated state machine: live runs, schedules,
// queues, sessions, unique keys and unflushed rows. It changes only through [State.Apply].
//
// A State is not safe for concurrent use; its owner guards it with a lock. The
// records it returns are immutable and remain valid without the lock.
//
// Entries may be applied between the steps of an iterator, so a long listing need
// not hold the lock throughout. Records present for the whole iteration are yielded
// exactly once; others may or may not be.
type State struct {
	// Each component depends only on those listed before it.

	*base

	// Tables hold records and indexes, and add their changes to the next flush.
	// Their query methods are promoted to State.

	*segmentTable
	*queueTable
	*sessionTable
	*recordTable
	*runTable
	*uniqueTable
	*stepIndex
	*calendarTable
	*scheduleTable

	// Rules apply commands to the tables.

	audit         *auditLog
	ledger        *tickLedger
	scheduleRules *scheduleRules
	finisher      *finisher
	enqueuer      *enqueuer
	steps         *stepRules
	attempts      *attemptRules
	starts        *startRules
}

// NewState returns an empty state at log index 0.
func NewState() *State {
	b := newBase()
	s := &State{base: b, segmentTable: newSegmentTable(b), queueTable: newQueueTable(b), recordTable: newRecordTable(b), calendarTable: newCalendarTable(b), scheduleTable: newScheduleTable(b)}
	s.sessionTable = newSessionTable(b, s.queueTable)
	s.runTable = newRunTable(b, s.queueTable)
	s.uniqueTable = newUniqueTable(b, s.runTable)
	s.stepIndex = newStepIndex(s.runTable)

	s.audit = &auditLog{base: b}
	s.ledger = &tickLedger{b, s.segmentTable}
	s.scheduleRules = &scheduleRules{b, s.queueTable, s.sessionTable, s.calendarTable, s.runTable, s.scheduleTable, s.ledger}
	s.finisher = &finisher{base: b, history: s.segmentTable, runs: s.runTable, uniques: s.uniqueTable, stepIndex: s.stepIndex, scheduleRules: s.scheduleRules}
	s.enqueuer = &enqueuer{b, s.segmentTable, s.sessionTable, s.runTable, s.uniqueTable, s.stepIndex, s.scheduleTable, s.scheduleRules, s.finisher}
	s.steps = &stepRules{b, s.sessionTable, s.runTable, s.stepIndex, s.finisher, s.enqueuer}
	s.attempts = &attemptRules{b, s.queueTable, s.sessionTable, s.runTable, s.scheduleTable, s.finisher, s.steps}
	s.starts = &startRules{b, s.runTable, s.calendarTable, s.scheduleTable, s.ledger, s.scheduleRules, s.finisher}
	return s
}

// Load fills an empty state from an image. On an error the state is unusable.
func (s *State) Load(img *Image) error {
	if img.Meta.Format == 0 { // nothing was ever committed
		return nil
	}
	if img.Meta.Format > FormatLevel || img.Meta.Level > FormatLevel {
		return fmt.Errorf("%w: %w: written at format level %d, this build reads up to %d",
			ErrFormat, ErrNewer, max(img.Meta.Format, img.Meta.Level), FormatLevel)
	}

	s.meta = img.Meta
	s.dirty.Meta.Index = img.Meta.Index
	s.scheduleTable.byID = make(map[string]*scheduleEntry, img.NumSchedules)

	var pack schedulePacker
	var arrivals []*Arrivals
	if err := img.Arrivals(func(a *Arrivals) error { arrivals = append(arrivals, a); return nil }); err != nil {
		return err
	}
	s.runTable.recent.load(arrivals)

	err := cmp.Or(
		img.Queues(func(q *Queue) error { s.queueTable.setConfig(s.queueTable.ensure(q.Name), *q); return nil }),
		img.Paces(func(r *Rated) error { s.queueTable.meters.load(r); return nil }),
		s.loadRuns(img),
		img.Schedules(func(row []byte) error { return s.scheduleTable.load(row, &pack) }),
		img.Sessions(func(rec *Session) error { s.sessionTable.load(rec); return nil }),
		img.Uniques(func(u *Unique) error { s.uniqueTable.load(u); return nil }),
		img.Calendars(func(c *Calendar) error { s.calendarTable.byName[c.Name] = c; return nil }),
		img.Records(func(r *Record) error {
			if r.Space == KeyBreakerSpace {
				return s.queueTable.loadKeyBreaker(r)
			}
			if !s.audit.load(r) {
				s.recordTable.load(r)
			}
			return nil
		}),
		img.Tasks(func(name string) error { s.sessionTable.tasks[name] = struct{}{}; return nil }),
		img.Segments(func(seg *Segment) error { s.segmentTable.load(seg); return nil }),
	)

	s.segmentTable.reorder()
	s.stepIndex.load()
	s.audit.sort()
	s.admissionStale = s.admissionQueues > 0
	s.admission.rebuildIfStale(s.ScanRuns())
	return err
}

func (s *State) loadRuns(img *Image) error {
	runs, reused := img.Runs, img.ScanRuns != nil && s.runTable.eviction != nil && s.runTable.eviction.Spill == nil
	if reused {
		runs = img.ScanRuns
	}
	return runs(func(r *Run) error {
		s.uniqueTable.loadRun(r)
		return s.runTable.load(r, reused)
	})
}
