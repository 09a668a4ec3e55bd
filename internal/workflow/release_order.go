package workflow

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/internal/spawn"
	"github.com/escapement-go/scheduler/internal/timeskip"
	"github.com/escapement-go/scheduler/internal/workerbridge"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

const (
	// firstCensusAfter is the time that a wait gives the other goroutines to reach their
	// next wait, before it checks whether they have returned or are blocked.
	firstCensusAfter = time.Millisecond

	// An attempt may spend censusAllowance on censuses, plus one part in censusShare of
	// its duration. Beyond that, the pause of firstCensusAfter has to suffice.
	censusAllowance = 5 * time.Second
	censusShare     = 20

	// maxTurn limits the time that a wait gives a running goroutine. The attempt then
	// continues unordered.
	maxTurn = 10 * time.Second

	// replayAllowance replaces censusAllowance while recorded outcomes remain. The run has
	// acted on their order, so a slow machine must not change it. It does not replace maxTurn,
	// since a goroutine that waits in an iterator or a system call seems to run all the time.
	replayAllowance = 5 * time.Minute
)

// handlerName identifies the handler's own goroutine among the names of goroutines.
const handlerName = "handler"

// useBranches ends the reasons that do not apply to branches.
const useBranches = "; for an exact order, replace the goroutines with scheduler.Go"

// The reasons why the order could not be established.
const (
	lostBusy      = "a goroutine ran for too long without waiting; move its work into a step" + useBranches
	lostUnchecked = "its goroutines could not all be checked; wait for many steps with WaitAll instead" + useBranches
	lostOvertaken = "a replay did not reach a wait in its turn; the code has changed, goroutines race for a lock, or one sleeps or does I/O outside of a step" + useBranches
	lostShared    = "several goroutines wait for the same step; wait for it before starting them" + useBranches
	lostTooLong   = "it has too many waits to record; use ContinueAsNew"
)

// A releaseOrder makes the goroutines of a handler take turns, in every attempt. A wait
// whose outcome is known joins a queue, and returns when no other goroutine is running:
// each is in a wait, or a census shows that it has returned or is blocked.
//
// The waits that the [releaseLog] lists go first, in its order. The others follow by the
// time at which their steps finished, and are added to the log. A handler that slept for
// an hour therefore does not overtake a goroutine whose signals arrived during that
// hour. They also wait until the steps that existed at that time are declared again.
//
// A releaseOrder is safe for concurrent use.
type releaseOrder struct {
	enabled atomic.Bool // the handler has goroutines; until then, waits are only logged
	total   uint32      // steps that earlier attempts declared
	began   time.Time
	attempt *worker.Execution

	timeout      time.Duration // of the attempt, or 0
	totalTimeout time.Duration // of the run, or 0

	mu           sync.Mutex
	log          releaseLog
	queue        []*turn
	active       lazySet[string] // goroutines that made a call and have not waited since
	callers      map[string]bool // whether each goroutine that has ever waited does so now
	handler      string          // the [spawn.Name] of the handler's goroutine, once enabled
	handlerWaits bool
	wakeable     bool // a goroutine is blocked outside of a wait, so any turn may wake it
	calls        int  // in progress; they may block on the log or a codec
	changes      uint64
	changedAt    time.Time
	changedMark  spawn.Mark
	settled      uint64        // the value of changes at which no goroutine was running
	waitedAt     time.Time     // when a wait last began or returned
	spent        time.Duration // on censuses, after the recorded outcomes
	replaySpent  time.Duration // on censuses before that
	poolWait     time.Duration // for the goroutines of pools, since the last turn
	poolSpent    time.Duration // on earlier such waits that were in vain
	abandoned    bool          // a turn exceeded its limit
	lost         string        // the first reason why the order could not be established

	declared lazySet[uint32] // step numbers above reached
	reached  uint32          // steps up to this number are declared again, or never will be
}

// A turn is a wait whose outcome is known.
type turn struct {
	step *store.Run  // holds the outcome
	id   store.RunID // of the step; zero if a replay would not repeat the wait
	// mayOvertake is set if the log is not expected to list the wait, or all before it.
	mayOvertake bool
	// followsLog keeps an unlisted wait behind the listed ones. After a retry, only an
	// inline step, which a code change may have inserted, can lead to a listed wait.
	followsLog bool
	// timeLeft is positive if the caller has set a deadline that it can still meet.
	timeLeft time.Duration
	// refuse is called when the turn has come. Its error replaces the outcome.
	refuse func(overtakes bool) error

	goroutine string
	position  int    // in the log, or unlisted
	needs     uint32 // the value of reached that it waits for
	wake      chan struct{}
}

// A census counts the goroutines other than the caller, at a moment after the given
// one. ok is false if they cannot be found.
type census func(after spawn.Mark) (count spawn.Count, ok bool)

func (o *releaseOrder) init(run *store.Run, attempt *worker.Execution) {
	o.attempt, o.began = attempt, time.Now()
	timeout, _ := run.Timeout()
	o.timeout, o.totalTimeout = time.Duration(timeout), time.Duration(run.Spec.EndAfter)
	o.log.init(run.Waits().Order)
	if run.Waits().Concurrent {
		o.total = run.Steps().Added
		o.enable()
	}
}

// enable is called before the first wait of a goroutine other than the handler's.
func (o *releaseOrder) enable() {
	o.update(func() {
		if o.enabled.Swap(true) {
			return
		}
		o.callers, o.handler = make(map[string]bool), spawn.NameOf(workerbridge.GoroutineID(o.attempt))
		if !o.handlerWaits {
			o.active.add(handlerName)
		}
	})
}

func (o *releaseOrder) caller() string {
	if !o.enabled.Load() || o.attempt.OnOwnGoroutine() {
		return handlerName
	}
	return spawn.Name()
}

// update calls change with o.mu held, and wakes the next queued wait.
func (o *releaseOrder) update(change func()) {
	o.mu.Lock()
	defer o.mu.Unlock()
	change()
	o.changedLocked()
}

func (o *releaseOrder) changedLocked() {
	if o.changes++; o.enabled.Load() {
		o.changedAt, o.changedMark = time.Now(), spawn.Now()
	}
	if len(o.queue) > 0 {
		chansync.Notify(o.nextLocked().wake)
	}
}

// beginCall keeps queued waits from returning until the caller calls endCall.
func (o *releaseOrder) beginCall() {
	name := o.caller()
	o.update(func() {
		if o.calls++; o.enabled.Load() {
			o.active.add(name)
		}
	})
}

func (o *releaseOrder) endCall() { o.update(func() { o.calls-- }) }

func (o *releaseOrder) inCall() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.calls > 0
}

// leave records that the caller blocks in a wait or executes an inline step.
func (o *releaseOrder) leave() {
	name := o.caller()
	o.update(func() { o.setWaitingLocked(name, true) })
}

// rejoin reverses leave.
func (o *releaseOrder) rejoin() {
	name := o.caller()
	o.update(func() { o.setWaitingLocked(name, false) })
}

func (o *releaseOrder) setWaitingLocked(goroutine string, waiting bool) {
	if goroutine == handlerName {
		o.handlerWaits = waiting
	}
	if !o.enabled.Load() {
		return
	}
	o.callers[goroutine] = waiting
	if o.waitedAt = time.Now(); waiting {
		delete(o.active, goroutine)
	} else {
		o.active.add(goroutine)
	}
}

// noteDeclared records that the handler has declared the stored step r, if not nil.
func (o *releaseOrder) noteDeclared(r *store.Run) {
	if r != nil && o.enabled.Load() {
		o.update(func() { o.declared.add(r.Step.Number) })
	}
}

// noteReplaced records that no wait will return the failure of step r again.
func (o *releaseOrder) noteReplaced(r *store.Run) {
	o.update(func() { o.log.noteReplaced(outcomeKey(r.ID, resumedIn(r))) })
}

func (o *releaseOrder) hasQueued() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return len(o.queue) > 0
}

// await blocks until the caller may act on the outcome of t, or ctx is done. It returns
// the error of t.refuse.
func (o *releaseOrder) await(ctx context.Context, t *turn, count census) error {
	t.goroutine = o.caller()
	o.mu.Lock()
	defer o.mu.Unlock()
	t.position = o.log.claim(t.key())
	if !o.enabled.Load() {
		o.handlerWaits = false
		o.log.add(t.key(), t.position)
		return nil
	}

	releaseClock := timeskip.From(ctx).Hold("the ordering of a workflow's goroutines") // its pauses are real
	defer releaseClock()
	o.enqueueLocked(t)
	defer func() {
		o.queue = slices.DeleteFunc(o.queue, func(other *turn) bool { return other == t })
		o.setWaitingLocked(t.goroutine, false)
		o.changedLocked()
	}()

	var after spawn.Mark
	for pause, changes := firstCensusAfter, o.changes; ctx.Err() == nil; {
		if o.changes != changes {
			pause, changes = firstCensusAfter, o.changes
		}
		quiet := time.Since(o.changedAt)
		switch next := o.nextLocked() == t; {
		case next && o.readyLocked(t):
			return o.releaseLocked(t)
		case !next:
			o.unlocked(func() {
				select {
				case <-t.wake:
				case <-ctx.Done():
				}
			})
		case time.Since(o.waitedAt) > maxTurn:
			o.abandoned = true
			o.loseLocked(lostBusy)
		case o.calls > 0:
			o.unlocked(func() { chansync.Wait(t.wake, time.Second) })
		case quiet < pause:
			o.unlocked(func() { chansync.Wait(t.wake, pause-quiet) })
		default:
			after, pause = o.settleLocked(ctx, t, max(after, o.changedMark), count), quiet+min(quiet, time.Second)
		}
	}
	return nil
}

func (o *releaseOrder) unlocked(do func()) {
	o.mu.Unlock()
	defer o.mu.Lock()
	do()
}

func (o *releaseOrder) enqueueLocked(t *turn) {
	t.wake = make(chan struct{}, 1)
	if step := t.step.Step; t.position == unlisted && step.Number > 0 {
		if t.needs = step.Number - 1; step.More != nil {
			t.needs = max(t.needs, step.More.FinishedAfter)
		}
		t.needs = min(t.needs, o.total)
	}
	if t.position != unlisted && slices.ContainsFunc(o.queue, func(other *turn) bool { return other.id == t.id }) {
		o.loseLocked(lostShared) // the log does not tell goroutines apart
	}

	at := len(o.queue)
	for at > 0 && t.precedes(o.queue[at-1]) {
		at--
	}
	o.queue = slices.Insert(o.queue, at, t)
	o.setWaitingLocked(t.goroutine, true)
	o.changedLocked()
}

// nextLocked returns the turn that returns next, unless another joins the queue. If the
// one that the log expects is missing, an unlisted wait may be what leads to it. From
// the first replaced failure on, missing waits are expected, and all listed ones go first.
func (o *releaseOrder) nextLocked() *turn {
	if o.log.overtakes(o.queue[0].position) && o.log.next < o.log.firstReplaced {
		if i := slices.IndexFunc(o.queue, func(t *turn) bool { return t.position == unlisted && !t.followsLog }); i >= 0 {
			return o.queue[i]
		}
	}
	return o.queue[0]
}

func (o *releaseOrder) readyLocked(t *turn) bool {
	for o.declared[o.reached+1] {
		o.reached++
		delete(o.declared, o.reached)
	}
	return o.abandoned || o.settled == o.changes ||
		o.calls == 0 && len(o.active) == 0 && !o.wakeable && o.reached >= t.needs && !o.log.overtakes(t.position)
}

// settleLocked takes a census, and stops waiting for the other goroutines if none is
// running. It returns the mark of that census.
func (o *releaseOrder) settleLocked(ctx context.Context, t *turn, after spawn.Mark, take census) spawn.Mark {
	changes := o.changes
	count, checked := o.countLocked(after, take)
	if checked && count.Running == 0 && o.changes == changes && o.mayHaveWokenLocked(t, count) {
		idle := o.awaitWokenLocked(t)
		if !idle && o.changes == changes {
			count, checked = o.countLocked(spawn.Now(), take)
		}
	}
	if count.Running == 0 && o.changes == changes {
		o.awaitPoolsLocked(ctx, t)
	}
	if count.Running > 0 || o.changes != changes {
		return count.Taken
	}
	if !checked {
		o.loseLocked(lostUnchecked)
	}

	// Nearly every handler blocks to join its goroutines, which is not worth a census per turn.
	blocked := count.Live - (len(o.queue) - 1)
	if !o.handlerWaits {
		blocked--
	}
	o.settled, o.active, o.wakeable, o.reached = changes, nil, blocked > 0, max(o.reached, t.needs)
	return count.Taken
}

// countLocked takes a census, unless the attempt has used up its allowance.
func (o *releaseOrder) countLocked(after spawn.Mark, take census) (count spawn.Count, checked bool) {
	start := time.Now()
	spent := &o.spent
	if o.log.replaying() {
		spent = &o.replaySpent
	}
	if *spent < o.censusAllowanceLocked()+start.Sub(o.began)/censusShare {
		o.unlocked(func() { count, checked = take(after) })
		*spent += time.Since(start)
	}
	return count, checked
}

// censusAllowanceLocked returns the time that censuses may take. It leaves an attempt with
// a timeout enough time to continue unordered.
func (o *releaseOrder) censusAllowanceLocked() time.Duration {
	switch {
	case !o.log.replaying():
		return censusAllowance
	case o.timeout > 0:
		return max(censusAllowance, min(replayAllowance, o.timeout/2))
	}
	return replayAllowance
}

func (o *releaseOrder) releaseLocked(t *turn) error {
	overtakes := o.log.overtakes(t.position)
	o.endPoolWaitLocked(overtakes)
	if err := t.refuse(overtakes && t.position == unlisted); err != nil {
		return err
	}
	if overtakes && !t.mayOvertake {
		o.loseLocked(lostOvertaken)
	}
	if !o.log.add(t.key(), t.position) {
		o.loseLocked(lostTooLong)
	}
	return nil
}

func (o *releaseOrder) loseLocked(reason string) {
	if o.lost == "" {
		o.lost = reason
	}
}

// lostReason explains a failure to establish the order, or returns "".
func (o *releaseOrder) lostReason() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.lost
}

// withLog calls use with exclusive access to the log.
func (o *releaseOrder) withLog(use func(*releaseLog)) {
	o.mu.Lock()
	defer o.mu.Unlock()
	use(&o.log)
}

// key identifies the outcome. A step gets another one when it is resolved, and a child
// workflow when a retry resumes it.
func (t *turn) key() uint32 {
	if t.id.IsZero() {
		return 0
	}
	version := resumedIn(t.step)
	if resolvedAt(t.step) != 0 {
		version += resolvedVersion
	}
	return outcomeKey(t.id, version)
}

// resumedIn returns the generation in which step r last resumed, or 0.
func resumedIn(r *store.Run) uint32 {
	if r.Step.More == nil {
		return 0
	}
	return r.Step.More.Resumed
}

// resolvedAt returns the log index at which step r was resolved. It is 0 for other steps,
// and below format level 5, where the stored order has the success under the failure's key.
func resolvedAt(r *store.Run) uint64 {
	if r.Resolution() == nil || r.Step.Marker {
		return 0
	}
	return r.Resolution().Index
}

func (t *turn) precedes(other *turn) bool {
	if t.position != other.position {
		return t.position < other.position
	}
	return finishedBefore(t.step, other.step)
}

// finishedBefore reports whether a finished before b. A signal counts from when it was
// sent, because a handler that had stayed in memory would have received it then.
// A resolved step counts from its resolution.
func finishedBefore(a, b *store.Run) bool {
	if resolvedAt(a) != resolvedAt(b) {
		return max(a.Index, resolvedAt(a)) < max(b.Index, resolvedAt(b))
	}
	if (a.Answer() != nil || b.Answer() != nil) && finishTime(a) != finishTime(b) {
		return finishTime(a) < finishTime(b)
	}
	return compareFinished(a, b) < 0
}
