package workflow

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/internal/timeskip"
	"github.com/escapement-go/scheduler/store"
)

// backgroundCalls is the work that goes on beside the branches: inline steps, and waits for
// steps and other runs. Its goroutines use only post and notify.
type backgroundCalls struct {
	inline     lazySet[*inlineCall] // whose branches are parked
	queued     []*inlineCall        // not started
	executing  int                  // started and not collected
	buffered   []*inlineCall        // succeeded and not stored
	unrecorded int                  // started, and a replay would call them again

	external map[*branchWait]func() // waits for other runs; nil once started

	goroutines sync.WaitGroup
	wake       chan struct{}

	mu     sync.Mutex
	posted []func() error
}

func (c *backgroundCalls) init() {
	c.wake, c.external = make(chan struct{}, 1), make(map[*branchWait]func())
}

// post has the handler's goroutine call collect, with the tracker's lock. An error ends
// the attempt.
func (c *backgroundCalls) post(collect func() error) {
	c.mu.Lock()
	c.posted = append(c.posted, collect)
	c.mu.Unlock()
	c.notify()
}

func (c *backgroundCalls) notify() { chansync.Notify(c.wake) }

// take removes the oldest posted function, or returns nil.
func (c *backgroundCalls) take() (collect func() error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.posted) > 0 {
		collect = c.posted[0]
		c.posted[0], c.posted = nil, c.posted[1:]
	}
	return collect
}

// advance is called when no branch can continue. It starts their work, and returns when
// there may be a new outcome, unless it suspends the run.
func (s *branchSet) advance() {
	t := s.tracker
	if t.probe != nil {
		t.probe.End()
		s.fail(errProbeEnded)
		return
	}

	changed := len(s.steps.unstored) > 0
	s.write(func(ctx context.Context) error {
		if err := s.startWorkLocked(ctx); err != nil {
			return err
		}
		collected, err := s.collectLocked()
		changed = changed || collected || s.steps.stale
		if err != nil {
			return err
		}
		return s.storeResultsLocked(ctx)
	})
	if errors.Is(s.failure, errWatchFailed) {
		s.steps.stale = s.steps.stale || s.outcomes.earliest() != nil && !s.outcomes.replaying()
		s.suspendIfIdle() // which, unlike the failure, costs no attempt
	}
	if !changed && !s.stopping() {
		s.idle(t.attempt.Context())
	}

	// No workflow code has run since the last check for wakeups.
	if s.exclusive == nil && !s.stopping() {
		if w, err := s.nextWakeup(); (w != nil || err != nil) && !s.stopping() {
			s.fail(cmp.Or(err, error(errOutsideChange)))
		}
	}
}

// startWorkLocked stores the new steps and the order, and then starts the calls that
// depend on them.
func (s *branchSet) startWorkLocked(ctx context.Context) error {
	t := s.tracker
	t.work.admitQueued(s.live > 0 && s.outcomes.replaying())
	t.publishBeforeBlockingLocked()
	if err := cmp.Or(t.interruption, t.flushLocked(ctx)); err != nil {
		return err
	}
	if err := s.steps.refreshLocked(ctx); err != nil {
		return err
	}

	if len(s.calls.queued) > 0 {
		if err := cmp.Or(t.markUsesInlineLocked(ctx), context.Cause(ctx)); err != nil {
			return err
		}
	}
	for _, c := range s.calls.queued {
		s.startInlineLocked(ctx, c)
	}
	s.calls.queued = nil

	for w, await := range s.calls.external {
		if await != nil {
			s.calls.external[w] = nil
			s.calls.goroutines.Go(await)
		}
	}
	return nil
}

// collectLocked takes in what the background calls have posted, as far as one write can
// store it.
func (s *branchSet) collectLocked() (collected bool, err error) {
	for err == nil && (!collected || !s.tracker.batch.full()) {
		collect := s.calls.take()
		if collect == nil {
			break
		}
		collected, err = true, collect()
	}
	return collected, err
}

// idle blocks until a background call may have ended, or suspends the run.
func (s *branchSet) idle(ctx context.Context) {
	t := s.tracker
	if s.calls.executing+len(s.calls.external)+len(s.steps.open) == 0 {
		s.fail(s.deadlockError())
		return
	}
	s.write(s.prepareIdleLocked)
	if s.failure != nil {
		return
	}
	if len(s.steps.soon) == 0 {
		s.suspendIfIdle()
	}

	s.watchdog.pause()
	defer s.watchdog.resume()
	s.steps.watch(ctx)
	if s.calls.executing > 0 { // they use the worker slot
		s.sleep(ctx, 0)
		return
	}

	resume := t.attempt.Yield()
	if !s.sleepBriefly(ctx) {
		s.suspendIfIdle()
		s.sleep(ctx, 0)
	}
	if !t.attempt.Ended() {
		s.fail(resume(ctx))
	}
	if s.stopping() {
		s.suspendIfIdle()
	}
}

func (s *branchSet) prepareIdleLocked(ctx context.Context) error {
	t := s.tracker
	t.deferred.blocked = t.deferred.blocked || !s.outcomes.replaying()
	return s.releaseIfCaughtUpLocked(ctx)
}

// sleepBriefly is sleep for as long as it pays to stay in memory.
func (s *branchSet) sleepBriefly(ctx context.Context) (woken bool) {
	if len(s.tracker.run.Spec.Uses) == 0 {
		return s.sleep(ctx, suspendAfter)
	}
	for watch := (resourceWatch{left: suspendAfter}); watch.left > 0; {
		if s.sleep(ctx, watch.next()) {
			return true
		}
		if s.tracker.holdsUpStep(ctx, s.steps.records()) {
			break
		}
	}
	return false
}

// sleep waits for a background call or the end of ctx. Zero means no timeout.
func (s *branchSet) sleep(ctx context.Context, timeout time.Duration) (woken bool) {
	var expired <-chan time.Time
	if timeout > 0 {
		timer := timeskip.From(ctx).NewTimer(timeout)
		defer timer.Stop()
		expired = timer.C
	}
	select {
	case <-s.calls.wake:
	case <-ctx.Done():
	case <-expired:
		return false
	}
	return true
}

// suspendIfIdle suspends the run, if the steps that its branches wait for can resume it.
func (s *branchSet) suspendIfIdle() {
	open := len(s.steps.open)
	if s.calls.unrecorded+len(s.calls.external) > 0 || open == 0 || open > store.MaxNeeds {
		return
	}
	if s.steps.stale { // a step has just finished
		s.suspend(s.tracker.replayAtOnce())
	}
	s.suspend(runIDs(s.steps.records()))
}

// suspend ends the attempt until one of the steps finishes. It exits the caller.
func (s *branchSet) suspend(awaits []store.RunID) {
	s.stopped, s.suspended, s.current.unwinding = true, true, true
	s.tracker.goroutines.stop(nil)
	s.tracker.attempt.LeaveForAny(awaits...)
}
