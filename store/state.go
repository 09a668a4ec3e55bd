package store

import (
	"cmp"
	"fmt"
)

// A State is everything the scheduler has decided and not yet forgotten: live runs, schedules, queues, sessions, unique keys, and
// the rows that wait to be flushed. It changes only through [State.Apply].
//
// A State is not safe for concurrent use; its owner guards it with a lock. The records it hands out are immutable and outlive the
// lock.
//
// Its listings are sequences, and entries may be applied between two records of one: then what is there all the while is yielded
// exactly once. What comes or goes meanwhile may be yielded or not. So a long listing need not hold the lock from end to end.
type State struct {
	// It is made of parts that know one thing each, and a part uses only parts that stand above it here. So each can be read, and
	// tested, with those alone.

	*base // the place in the log, the clocks, the events of the entry, the rows for the next flush

	// Tables keep records, and what is looked up in them. Whoever changes a record through its table has also put the row into the
	// next flush. A State answers the questions that its tables answer.

	*history   // how much there is of what is over, by the hour and the day
	*queues    // limits, pauses, and what the live runs of a queue add up to
	*sessions  // who proposes commands and executes runs, and what was answered
	*records   // documents of tools
	*runs      // live runs
	*uniques   // which run holds which unique key
	*families  // which live runs are steps of which, and who waits for whom
	*calendars // named times that triggers exclude
	*schedules // schedules, awake or at rest, and what is left of deleted ones

	// Rules say what a command does to the tables.

	audit     *auditLog  // who changed what
	ledger    *ledger    // each tick has one outcome
	timetable *timetable // what schedules are, and when they tick next
	ends      *ends      // how runs end, and their steps with them
	intake    *intake    // which runs come in
	steps     *steps     // what a handler asks of its steps
	attempts  *attempts  // leases, reports, lost workers, places in queues
	starts    *starts    // which runs schedules make
}

// NewState returns the empty state that is before the first entry.
func NewState() *State {
	b := newBase()
	s := &State{base: b, history: newHistory(b), queues: newQueues(b), records: newRecords(b), calendars: newCalendars(b), schedules: newSchedules(b)}
	s.sessions = newSessions(b, s.queues)
	s.runs = newRuns(b, s.queues)
	s.uniques = newUniques(b, s.runs)
	s.families = newFamilies(s.runs)

	s.audit = &auditLog{base: b}
	s.ledger = &ledger{b, s.history}
	s.timetable = &timetable{b, s.queues, s.sessions, s.calendars, s.runs, s.schedules, s.ledger}
	s.ends = &ends{base: b, history: s.history, runs: s.runs, uniques: s.uniques, families: s.families, timetable: s.timetable}
	s.intake = &intake{b, s.history, s.sessions, s.runs, s.uniques, s.families, s.schedules, s.timetable, s.ends}
	s.steps = &steps{b, s.sessions, s.runs, s.families, s.ends, s.intake}
	s.attempts = &attempts{b, s.queues, s.sessions, s.runs, s.schedules, s.ends, s.steps}
	s.starts = &starts{b, s.runs, s.calendars, s.schedules, s.ledger, s.timetable, s.ends}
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
	s.schedules.byID = make(map[string]*cell, img.NumSchedules)

	var pack packer
	var arrivals []*Arrivals
	if err := img.Arrivals(func(a *Arrivals) error { arrivals = append(arrivals, a); return nil }); err != nil {
		return err
	}
	s.runs.lately.load(arrivals)

	err := cmp.Or(
		img.Queues(func(q *Queue) error { s.queues.configured(s.queues.use(q.Name), *q); return nil }),
		img.Paces(func(r *Rated) error { s.queues.meters.load(r); return nil }),
		img.Runs(func(r *Run) error { s.runs.load(r); s.uniques.loadRun(r); return nil }),
		img.Schedules(func(row []byte) error { return s.schedules.load(row, &pack) }),
		img.Sessions(func(rec *Session) error { s.sessions.load(rec); return nil }),
		img.Uniques(func(u *Unique) error { s.uniques.load(u); return nil }),
		img.Calendars(func(c *Calendar) error { s.calendars.byName[c.Name] = c; return nil }),
		img.Records(func(r *Record) error {
			if !s.audit.load(r) {
				s.records.load(r)
			}
			return nil
		}),
		img.Tasks(func(name string) error { s.sessions.tasks[name] = struct{}{}; return nil }),
		img.Segments(func(seg *Segment) error { s.history.load(seg); return nil }),
	)

	s.history.arrange()
	s.families.load()
	s.audit.sort()
	return err
}
