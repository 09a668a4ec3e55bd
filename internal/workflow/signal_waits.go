package workflow

import (
	"context"
	"slices"

	"github.com/escapement-go/scheduler/internal/workflow/retryplan"
	"github.com/escapement-go/scheduler/store"
)

// A signalWaiter represents a workflow handler's wait for one signal. The wait is
// stored as a workflow step.
//
// That step is withdrawn (canceled) if its signal cannot be decoded, or if the handler
// gave up waiting and a newer wait needs the signal. If the handler later resumes
// waiting, the same signalWaiter gets a new step.
type signalWaiter struct {
	id       store.RunID // of the current step
	template store.NewStep
	spec     *store.Spec
	decoder  SignalPayloadValidator
	scope    *inlineStepScope

	replacements int
	withdrawn    *store.Run // the current step, once it is being withdrawn
	used         bool       // read by the handler or needed by a step
	index        int        // in signalWaiterSet.all
	abandonedAt  int        // len(signalWaiterSet.all) when the handler gave up on it
}

func (w *signalWaiter) replacementName(kind string) string {
	return retryplan.ReplacementName(kind, w.template.Step.Name, w.replacements+1)
}

// replacement returns the step that continues the wait after its step old.
func (w *signalWaiter) replacement(old *store.Run, kind string, keepDeadline bool) store.NewStep {
	n := w.template
	n.Step.Name, n.Step.More = w.replacementName(kind), new(*n.Step.More)
	n.Step.More.Replaces = old.OriginalWait()
	if old.More != nil && keepDeadline {
		n.Step.More.ExpireAt = old.More.ExpireAt
	}
	w.replacements++
	return n
}

// A signalWaiterSet holds the signal waits of one attempt and decides which of them to
// withdraw. It writes nothing: the [StepTracker] adds its withdrawals to the next flush.
//
//	open ──abandon──▶ abandoned ──a newer wait──▶ withdrawing ──commit──▶ withdrawn
//	  ▲                   │                                                   │
//	  └───────reclaim─────┴──────────────────────renew, with a new step───────┘
type signalWaiterSet struct {
	all         []*signalWaiter
	byStep      map[store.RunID]*signalWaiter
	abandoned   []*signalWaiter    // lost a WaitAny or missed a deadline
	withdrawing []*signalWaiter    // to cancel with the next flush
	rejecting   []store.Withdrawal // likewise, because their signals are undecodable
	withdrawn   store.StepSet      // waits whose cancellation is stored

	undeclared lazySet[store.RunID] // see withdrawUndeclared
}

func newSignalWaiterSet(stored *store.Waits) signalWaiterSet {
	return signalWaiterSet{withdrawn: stored.Withdrawn}
}

// add makes w the newest wait.
func (s *signalWaiterSet) add(w *signalWaiter) { w.index, s.all = len(s.all), append(s.all, w) }

// bind makes id the current step of w. The IDs of its earlier steps still refer to w.
func (s *signalWaiterSet) bind(w *signalWaiter, id store.RunID) {
	if s.byStep == nil {
		s.byStep = make(map[store.RunID]*signalWaiter)
	}
	w.id, w.withdrawn, s.byStep[id] = id, nil, w
}

func (s *signalWaiterSet) empty() bool { return len(s.all) == 0 }

// find returns the wait that step id belongs to, or nil.
func (s *signalWaiterSet) find(id store.RunID) *signalWaiter { return s.byStep[id] }

// current returns the ID of the newest step that replaces step id, or id if none does.
func (s *signalWaiterSet) current(id store.RunID) store.RunID {
	if w := s.byStep[id]; w != nil {
		return w.id
	}
	return id
}

// use exempts the wait of step id from withdrawal. It returns false for other steps.
func (s *signalWaiterSet) use(id store.RunID) bool {
	w := s.byStep[id]
	if w != nil {
		w.used = true
	}
	return w != nil
}

// abandon records that the handler stopped waiting for step id, if that is a signal wait.
func (s *signalWaiterSet) abandon(id store.RunID) {
	if w := s.byStep[id]; w != nil && !w.used && !slices.Contains(s.abandoned, w) {
		w.abandonedAt, s.abandoned = len(s.all), append(s.abandoned, w)
	}
}

// reclaim returns the signal waits among ids, and takes back their abandonment.
func (s *signalWaiterSet) reclaim(ids []store.RunID) (active []*signalWaiter) {
	if s.empty() {
		return nil
	}
	for _, id := range ids {
		if w := s.byStep[id]; w != nil {
			active = append(active, w)
		}
	}
	s.abandoned = slices.DeleteFunc(s.abandoned, func(w *signalWaiter) bool { return slices.Contains(active, w) })
	return active
}

// renew makes the withdrawn wait w the newest.
func (s *signalWaiterSet) renew(w *signalWaiter) { w.index = len(s.all) }

// withdrawOlder withdraws the abandoned waits that would take a signal ahead of w.
func (s *signalWaiterSet) withdrawOlder(w *signalWaiter) {
	s.withdrawAbandoned(func(old *signalWaiter) bool {
		return old.spec.Task == w.spec.Task && old.template.Step.IsUpdateWait() == w.template.Step.IsUpdateWait() && old.abandonedAt <= w.index
	})
}

// withdrawScope withdraws the abandoned waits of an inline step that has returned,
// because a replay would not find them.
func (s *signalWaiterSet) withdrawScope(scope *inlineStepScope) {
	s.withdrawAbandoned(func(w *signalWaiter) bool { return w.scope == scope })
}

// withdrawUnused withdraws the waits that a successful handler did not use. If
// keepOpen is true, it withdraws only those that the handler abandoned.
func (s *signalWaiterSet) withdrawUnused(keepOpen bool) {
	s.withdrawAbandoned(func(*signalWaiter) bool { return true })
	if !keepOpen {
		s.withdrawing = slices.DeleteFunc(slices.Clone(s.all), func(w *signalWaiter) bool { return w.used })
	}
}

// withdrawUndeclared withdraws a stored wait that this attempt does not have. It is idempotent.
func (s *signalWaiterSet) withdrawUndeclared(id store.RunID) {
	if !s.undeclared[id] {
		s.undeclared.add(id)
		s.withdrawing = append(s.withdrawing, &signalWaiter{id: id})
	}
}

func (s *signalWaiterSet) withdrawAbandoned(match func(*signalWaiter) bool) {
	s.abandoned = slices.DeleteFunc(s.abandoned, func(w *signalWaiter) bool {
		if !match(w) {
			return false
		}
		s.withdrawing = append(s.withdrawing, w)
		return true
	})
}

// reject withdraws the finished step r, whose signal cannot be decoded.
func (s *signalWaiterSet) reject(r *store.Run) {
	rejection := newWithdrawal(r)
	rejection.Rejected = true
	s.rejecting = append(s.rejecting, rejection)
}

func (s *signalWaiterSet) needsFlush() bool { return len(s.withdrawing) > 0 }
func (s *signalWaiterSet) isWithdrawing(w *signalWaiter) bool {
	return slices.Contains(s.withdrawing, w)
}
func (s *signalWaiterSet) wasWithdrawn(r *store.Run) bool { return s.withdrawn.Has(r.Step.Number) }

// withdrawals lists the waits to cancel in the next write. read holds the steps whose
// signals the handler has read.
func (s *signalWaiterSet) withdrawals(ctx context.Context, log StepLog, read store.StepSet) ([]store.Withdrawal, error) {
	list := slices.Clone(s.rejecting)
	for _, w := range s.withdrawing {
		r, err := log.Step(ctx, w.id)
		if err != nil {
			return nil, err
		}
		w.withdrawn = nil
		switch answer := r.Answer(); {
		case s.wasWithdrawn(r):
			w.withdrawn = r
		// Canceling passes the wait's signal on to a later wait. That must not happen if
		// the handler has read the signal, or the sender addressed it to this step's ID.
		case read.Has(r.Step.Number), answer != nil && (answer.Direct || r.State != store.Succeeded):
		case r.State == store.Succeeded, !r.State.Final():
			w.withdrawn, list = r, append(list, newWithdrawal(r))
		}
	}
	return list, nil
}

// markStored records that some withdrawals were written.
func (s *signalWaiterSet) markStored(list []store.Withdrawal) {
	for _, w := range list {
		s.withdrawn = s.withdrawn.With(w.Number)
	}
}

// commit records that all queued withdrawals were written in u, which may be nil.
func (s *signalWaiterSet) commit(u *store.WaitUpdate) {
	s.discard()
	if u != nil {
		s.markStored(u.Withdraw)
	}
}

// discard drops the queued withdrawals.
func (s *signalWaiterSet) discard() { s.withdrawing, s.rejecting = nil, nil }

func newWithdrawal(r *store.Run) store.Withdrawal {
	w := store.Withdrawal{Step: r.ID, Number: r.Step.Number}
	if r.State == store.Succeeded {
		w.Signal = new(*r.Answer())
		w.Signal.Value = r.More.Result
	}
	return w
}
