package dispatch

import (
	"errors"
	"math"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// A queryTracker tracks outstanding queries to custom triggers and their results.
//
// A custom trigger may be slow, hang, panic or exist only on another node, so the
// dispatcher never calls one. It sends a [Query] as soon as a tick is armed and
// receives the result through [Dispatcher.Deliver]. A missing result delays only
// its own schedule, and a failed query is retried with backoff.
type questions struct {
	cfg   *Config
	asked map[askKey]*ask
	again int64 // earliest retry, elapsed ns
}

type askKey struct {
	number uint64 // schedule number
	kind   QuestionKind
}

// A pendingQuery is a query with its result and retry state.
type ask struct {
	question *Question
	answer   *Answer // nil until delivered
	late     bool    // a decision is blocked on the result
	outdated bool    // any result must be discarded
	healed   bool    // the result followed a failure

	failures int
	failed   int64 // first consecutive failure, elapsed ns
	again    int64 // retry time, elapsed ns; 0 while in flight
	err      error
}

// ErrSlow reports that a trigger is still computing. A retry picks up its result.
var ErrSlow = errors.New("it has not answered in time")

// Backoff for failed queries. The cap is lower after [ErrSlow], since the result
// may be ready soon.
const (
	askFirst = time.Second
	askMost  = 30 * time.Second
	slowMost = 4 * time.Second
)

func (q *questions) get(number uint64, kind QuestionKind) *ask { return q.asked[askKey{number, kind}] }

func (q *questions) drop(number uint64, kind QuestionKind) { delete(q.asked, askKey{number, kind}) }

// forget drops all queries for a schedule.
func (q *questions) forget(number uint64) {
	for kind := AskTick; kind <= lastKind; kind++ {
		q.drop(number, kind)
	}
}

// invalidate marks a schedule's queries to be resent when next needed.
func (q *questions) outdate(number uint64) {
	for kind := AskTick; kind <= lastKind; kind++ {
		if a := q.get(number, kind); a != nil {
			a.outdated = true
		}
	}
}

// retryNow cancels all backoff, because a node that just joined may have the trigger.
func (q *questions) hurry() {
	for _, a := range q.asked {
		if a.again != 0 {
			a.again, q.again = 1, 0
		}
	}
}

// deliver records a query's result or error, and reports whether a decision is
// waiting for it.
func (q *questions) told(question *Question, answer *Answer, err error, slow bool) (awaited bool) {
	sc := question.Schedule
	a := q.get(sc.Number, question.Kind)
	if a == nil || a.question != question {
		return false // superseded
	}
	if err != nil {
		q.failed(a, err, slow)
		return false
	}

	if a.failures > 0 {
		q.cfg.Logger.Info("trigger answers again", keySchedule, sc.ID, keyTrigger, sc.Trigger.Name)
	}
	a.answer, a.healed, a.failures, a.err = answer, a.failures > 0, 0, nil
	awaited, a.late = a.late, false
	return awaited
}

// failed records a failure and schedules the retry.
func (q *questions) failed(a *ask, err error, slow bool) {
	elapsed := q.cfg.now().elapsed
	if a.failures == 0 {
		a.failed = elapsed
		sc := a.question.Schedule
		q.cfg.Logger.Error("trigger does not answer, its schedule waits", keySchedule, sc.ID, keyTrigger, sc.Trigger.Name, keyError, err)
	}
	a.err = err

	most := askMost
	if slow {
		most = slowMost
	}
	a.again = elapsed + int64(min(askFirst<<min(a.failures, 10), most))
	a.failures++
	q.again = min(q.again, a.again)
}

// matches reports whether the query is still valid for sc.
func (a *ask) about(sc *store.Schedule) bool {
	was := a.question.Schedule
	switch {
	case a.outdated || was.Version != sc.Version:
		return false
	case a.question.Kind != AskStarts:
		return was.Next == sc.Next && was.Pause == sc.Pause && slices.Equal(was.Decided, sc.Decided)
	case a.answer == nil:
		return was.Waiting[0] == sc.Waiting[0]
	}

	// The list is valid while it has enough ticks for the next start.
	w := sc.Waiting[0]
	at, found := slices.BinarySearch(a.answer.Ticks, w.From)
	return found && was.Waiting[0].To == w.To && was.Waiting[0].Since == w.Since && (!a.answer.Rest || len(a.answer.Ticks)-at > maxStarts)
}

// query returns the result of a query for sc, or nil if it has not arrived. It
// sends the query if necessary.
func (a *agenda) ask(st *store.State, sc *store.Schedule, kind QuestionKind) *Answer {
	asked := a.questions.get(sc.Number, kind)
	if asked == nil || !asked.about(sc) {
		again := new(ask)
		if asked != nil && asked.question.Schedule.Version == sc.Version { // carry over the failure state
			again.failures, again.failed, again.err = asked.failures, asked.failed, asked.err
			again.late = asked.late && asked.question.Schedule.Next == sc.Next
		}
		asked = again
		a.questions.asked[askKey{sc.Number, kind}] = asked
		a.roll.name(sc.Number, sc.ID)
		a.pose(st, sc, kind, asked)
	}
	return asked.answer
}

// await is like query, and also resumes the blocked decision when the result arrives.
func (a *agenda) await(st *store.State, sc *store.Schedule, kind QuestionKind) *Answer {
	answer := a.ask(st, sc, kind)
	a.questions.get(sc.Number, kind).late = answer == nil
	return answer
}

func (a *agenda) pose(st *store.State, sc *store.Schedule, kind QuestionKind, asked *ask) {
	asked.question = NewQuestion(st, sc, kind, a.cfg.now().wall)
	asked.question.Fell = kind == AskTick && a.triggers.fellAway(st, sc)
	asked.answer, asked.again, asked.outdated = nil, 0, false
	a.cfg.Ask(asked.question)
}

// Deliver supplies the result or error of a query sent through [Config].Query. It
// is safe for concurrent use and ignores superseded queries.
func (d *Dispatcher) Told(q *Question, answer Answer, err error) {
	slow := errors.Is(err, ErrSlow) // outside the lock: err may run application code
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.agenda.questions.told(q, &answer, err, slow) {
		d.agenda.goOn(q)
	}
	d.wakeUp()
}

// resume requeues the decision that was waiting for q.
func (a *agenda) goOn(q *Question) {
	sc := q.Schedule
	switch q.Kind {
	case AskTick:
		a.held = append(a.held, heldTick{store.Wall, sc.Next, sc.ID})
	case AskStarts:
		if at, armed := a.waits[sc.Number]; armed && at != deciding {
			a.timers[store.Elapsed].Set(at, scheduleTimer(sc.Number, startDue))
		}
	case AskNext:
		a.recounts = append(a.recounts, sc.Number)
	}
}

// retryQueries resends the failed queries whose backoff has elapsed.
func (a *agenda) askAgain(e *draft) {
	q := &a.questions
	if e.elapsed < q.again {
		return
	}

	q.again = math.MaxInt64
	for key, asked := range q.asked {
		switch {
		case asked.again == 0:
			continue
		case asked.again > e.elapsed:
			q.again = min(q.again, asked.again)
			continue
		}
		if sc := e.st.Schedule(a.roll.id(key.number)); sc != nil && sc.Number == key.number && wanted(sc, key.kind) {
			a.pose(e.st, sc, key.kind, asked)
		} else {
			delete(q.asked, key)
		}
	}
}

func wanted(sc *store.Schedule, kind QuestionKind) bool {
	switch kind {
	case AskTick:
		return !sc.Paused && sc.Next != 0
	case AskStarts:
		return !sc.Paused && len(sc.Waiting) > 0
	default:
		return true
	}
}

// A StalledSchedule is a schedule blocked by its failing custom trigger.
type Unanswered struct {
	Schedule string
	Trigger  string
	Err      error
	For      time.Duration // time since the first failure
}

// StalledSchedules returns the stalled schedules in no particular order, each with
// its longest-failing query.
func (d *Dispatcher) Unanswered() []Unanswered {
	d.mu.Lock()
	defer d.mu.Unlock()
	oldest := make(map[uint64]*ask)
	for key, a := range d.agenda.questions.asked {
		if was := oldest[key.number]; a.err != nil && (was == nil || a.failed < was.failed) {
			oldest[key.number] = a
		}
	}

	elapsed := d.cfg.now().elapsed
	list := make([]Unanswered, 0, len(oldest))
	for _, a := range oldest {
		list = append(list, Unanswered{a.question.Schedule.ID, a.question.Schedule.Trigger.Name, a.err, time.Duration(elapsed - a.failed)})
	}
	return list
}
