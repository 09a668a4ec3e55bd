package store

import (
	"cmp"
	"fmt"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/storebridge"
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
	*taskDefaultsTable
	*sessionTable
	*documentTable
	*runTable
	*uniqueKeyTable
	*stepIndex
	*calendarTable
	*scheduleTable

	// Command handlers apply commands to the tables.

	audit           *auditLog
	tickRecorder    *tickOutcomeRecorder
	scheduleHandler *scheduleCommandHandler
	finalizer       *runFinalizer
	enqueuer        *enqueueCommandHandler
	steps           *workflowStepCommandHandler
	attempts        *attemptCommandHandler
	runCreator      *scheduledRunCreator
}

// NewState returns an empty state at log index 0.
func NewState() *State {
	shared := newStateMachineContext()
	s := &State{
		stateMachineContext: shared, historySegmentTable: newHistorySegmentTable(shared), queueTable: newQueueTable(shared),
		documentTable: newDocumentTable(shared), calendarTable: newCalendarTable(shared),
	}
	s.taskDefaultsTable = newTaskDefaultsTable(shared)
	s.scheduleTable = newScheduleTable(shared, s.taskDefaultsTable)
	s.sessionTable = newSessionTable(shared, s.queueTable, s.taskDefaultsTable)
	s.runTable = newRunTable(shared, s.queueTable)
	s.uniqueKeyTable = newUniqueKeyTable(shared, s.runTable)
	s.stepIndex = newStepIndex(s.runTable)

	s.audit = &auditLog{stateMachineContext: shared}
	s.tickRecorder = &tickOutcomeRecorder{shared, s.historySegmentTable, s.scheduleTable.attention}
	s.scheduleHandler = &scheduleCommandHandler{shared, s.queueTable, s.sessionTable, s.calendarTable, s.runTable, s.scheduleTable, s.tickRecorder, nil}
	s.finalizer = &runFinalizer{stateMachineContext: shared, history: s.historySegmentTable, runs: s.runTable, uniques: s.uniqueKeyTable, stepIndex: s.stepIndex, scheduleHandler: s.scheduleHandler}
	s.scheduleHandler.finalizer = s.finalizer
	s.enqueuer = &enqueueCommandHandler{shared, s.historySegmentTable, s.sessionTable, s.runTable, s.uniqueKeyTable, s.stepIndex, s.scheduleTable, s.scheduleHandler, s.finalizer}
	s.steps = &workflowStepCommandHandler{shared, s.sessionTable, s.runTable, s.stepIndex, s.finalizer, s.enqueuer}
	s.attempts = &attemptCommandHandler{shared, s.queueTable, s.sessionTable, s.runTable, s.scheduleTable, s.finalizer, s.steps}
	s.runCreator = &scheduledRunCreator{shared, s.runTable, s.calendarTable, s.scheduleTable, s.sessionTable, s.tickRecorder, s.scheduleHandler, s.finalizer}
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

	var arrivals []*Arrivals
	if err := img.Arrivals(func(a *Arrivals) error { arrivals = append(arrivals, a); return nil }); err != nil {
		return err
	}
	s.runTable.recent.load(arrivals)

	err := cmp.Or(
		img.Queues(func(q *Queue) error { s.queueTable.setConfig(s.queueTable.ensure(q.Name), *q); return nil }),
		img.Paces(func(r *Rated) error { s.queueTable.usage.load(r); return nil }),
		s.loadRuns(img),
		s.scheduleTable.load(img),
		img.Sessions(func(rec *Session) error { s.sessionTable.load(rec); return nil }),
		img.Uniques(func(u *Unique) error { s.uniqueKeyTable.load(u); return nil }),
		img.Calendars(func(c *Calendar) error { s.calendarTable.byName[c.Name] = c; return nil }),
		img.Records(func(r *Record) error {
			switch r.Space {
			case KeyBreakerSpace:
				return s.queueTable.loadKeyBreaker(r)
			case keyOutcomeSpace:
				return s.uniqueKeyTable.outcomes.load(r)
			case finishedChainSpace:
				return s.chains.load(r)
			case unknownOutcomeSpace:
				return s.unsettled[storebridge.UnknownOutcome].load(r)
			case failedCleanupSpace:
				return s.unsettled[storebridge.FailedCleanup].load(r)
			case format.StoppingHandlerSpace:
				return s.stopping.load(r)
			case objectiveSpace:
				return s.runTable.objectives.load(r)
			case StreamsSpace:
				return s.streams.load(r)
			case TaskDefaultsSpace:
				return s.taskDefaultsTable.load(r)
			}
			if !s.audit.load(r) {
				s.documentTable.load(r)
			}
			return nil
		}),
		img.Tasks(func(name string) error { s.sessionTable.tasks[name] = struct{}{}; return nil }),
		img.Segments(func(seg *Segment) error { s.historySegmentTable.load(seg); return nil }),
	)

	s.historySegmentTable.sortByLastWrite()
	s.stepIndex.load()
	s.audit.sort()
	s.admissionStale = s.admissionQueues > 0
	s.rebuildAdmission()
	s.indexUnfinished()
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
