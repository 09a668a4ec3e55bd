package store

import (
	"cmp"
	"fmt"
)

// A State is the scheduler's replicated state machine: live runs, schedules,
// queues, sessions, unique keys and changes not yet on disk. It changes only
// through [State.Apply].
//
// A State is not safe for concurrent use; its owner guards it with a lock. The
// records it returns are immutable and remain valid without the lock.
//
// Entries may be applied between the steps of an iterator, so a long listing need
// not hold the lock throughout. Records present for the whole iteration are yielded
// exactly once; others may or may not be.
type State struct {
	// Each component depends only on those listed before it.

	*stateMachineContext

	// Tables hold records and indexes, and add their changes to the next flush.
	// Their query methods are promoted to State.

	*historySegmentTable
	*queueTable
	*sessionTable
	*documentTable
	*runTable
	*uniqueKeyTable
	*stepIndex
	*calendarTable
	*scheduleTable

	// Command handlers apply commands to the tables.

	audit         *auditLog
	ledger        *tickOutcomeRecorder
	scheduleRules *scheduleCommandHandler
	finisher      *runFinalizer
	enqueuer      *enqueueCommandHandler
	steps         *stepCommandHandler
	attempts      *attemptCommandHandler
	starts        *scheduledRunCreator
}

// NewState returns an empty state at log index 0.
func NewState() *State {
	b := newStateMachineContext()
	s := &State{
		stateMachineContext: b, historySegmentTable: newHistorySegmentTable(b), queueTable: newQueueTable(b),
		documentTable: newDocumentTable(b), calendarTable: newCalendarTable(b), scheduleTable: newScheduleTable(b),
	}
	s.sessionTable = newSessionTable(b, s.queueTable)
	s.runTable = newRunTable(b, s.queueTable)
	s.uniqueKeyTable = newUniqueKeyTable(b, s.runTable)
	s.stepIndex = newStepIndex(s.runTable)

	s.audit = &auditLog{stateMachineContext: b}
	s.ledger = &tickOutcomeRecorder{b, s.historySegmentTable}
	s.scheduleRules = &scheduleCommandHandler{b, s.queueTable, s.sessionTable, s.calendarTable, s.runTable, s.scheduleTable, s.ledger}
	s.finisher = &runFinalizer{stateMachineContext: b, history: s.historySegmentTable, runs: s.runTable, uniques: s.uniqueKeyTable, stepIndex: s.stepIndex, scheduleRules: s.scheduleRules}
	s.enqueuer = &enqueueCommandHandler{b, s.historySegmentTable, s.sessionTable, s.runTable, s.uniqueKeyTable, s.stepIndex, s.scheduleTable, s.scheduleRules, s.finisher}
	s.steps = &stepCommandHandler{b, s.sessionTable, s.runTable, s.stepIndex, s.finisher, s.enqueuer}
	s.attempts = &attemptCommandHandler{b, s.queueTable, s.sessionTable, s.runTable, s.scheduleTable, s.finisher, s.steps}
	s.starts = &scheduledRunCreator{b, s.runTable, s.calendarTable, s.scheduleTable, s.ledger, s.scheduleRules, s.finisher}
	return s
}

// Load fills an empty state from a stored snapshot. On an error the state is unusable.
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

	var pack scheduleEncoder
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
		img.Uniques(func(u *Unique) error { s.uniqueKeyTable.load(u); return nil }),
		img.Calendars(func(c *Calendar) error { s.calendarTable.byName[c.Name] = c; return nil }),
		img.Records(func(r *Record) error {
			if r.Space == KeyBreakerSpace {
				return s.queueTable.loadKeyBreaker(r)
			}
			if !s.audit.load(r) {
				s.documentTable.load(r)
			}
			return nil
		}),
		img.Tasks(func(name string) error { s.sessionTable.tasks[name] = struct{}{}; return nil }),
		img.Segments(func(seg *Segment) error { s.historySegmentTable.load(seg); return nil }),
	)

	s.historySegmentTable.reorder()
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
		s.uniqueKeyTable.loadRun(r)
		return s.runTable.load(r, reused)
	})
}
