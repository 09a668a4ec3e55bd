package workflow

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// A handler may publish a value that contains the ID of a signal wait, and a reader may signal that
// ID immediately. Such a wait is therefore stored early. The other steps stay buffered, so that a
// failed attempt can still discard them. The wait's deadlines start only with the flush that would
// normally have stored it; see [store.Waits].Early.

// treePrefixLength is the length of the prefix that IDs in the [SameTree] share in their text form.
const treePrefixLength = 18

// namedIn searches value for the IDs of run's signal waits, and returns the current step of each
// wait that it finds.
func (s *signalWaiterSet) namedIn(value []byte, run store.RunID) (named lazySet[store.RunID]) {
	if s.empty() {
		return nil
	}
	text := run.String()
	prefix := []byte(text[:treePrefixLength])
	for {
		at := bytes.Index(value, prefix)
		if at < 0 || at+len(text) > len(value) {
			return named
		}
		if id, err := store.ParseRunID(string(value[at : at+len(text)])); err == nil && s.find(id) != nil {
			named.add(s.current(id))
		}
		value = value[at+len(prefix):]
	}
}

// storeEarlyLocked stores the given waits ahead of the other buffered steps. It skips the waits
// that are not buffered, or that splitEarlyLocked cannot separate from the rest.
func (t *StepTracker) storeEarlyLocked(ctx context.Context, waits lazySet[store.RunID]) error {
	if len(waits) == 0 || t.probe != nil || t.draining {
		return nil
	}
	if err := t.resendLocked(ctx); err != nil {
		return err
	}
	early, rest := t.splitEarlyLocked(waits)
	if len(early) == 0 {
		return nil
	}
	if err := t.guardWorkLocked(ctx); err != nil {
		return err
	}
	if err := t.saveOrderLocked(ctx); err != nil {
		return err
	}

	b := &t.batch
	part := &uncommittedStepBuffer{written: b.written, specs: b.specs}
	for i := range early {
		if early[i].Step.Kind == store.StepSignal && format.EarlyWaits.Open(&t.level) {
			part.early = append(part.early, early[i].Run.ID)
		}
	}

	add, err := t.sendEarlyLocked(ctx, part, early)
	switch {
	case err == nil:
		b.steps, b.startEarly = slices.Concat(early, rest), append(b.startEarly, part.early...)
		b.commit(len(early))
		t.outcomes.commit(add.Waits)
	case add != nil && !isRejection(err) && !errors.Is(err, worker.ErrLeaseLost): // the outcome is unknown
		b.steps, b.sent, b.early = slices.Concat(early, rest), len(early), part.early
	}
	return err
}

// splitEarlyLocked divides the buffered steps into those to store for the given waits, and the rest.
//
// The markers that precede a wait are stored with it. Otherwise a replayed Version call would find
// the wait but not its own marker, and conclude that older code had already passed that point.
// Failures stay buffered, so that a retry repeats their steps.
func (t *StepTracker) splitEarlyLocked(waits lazySet[store.RunID]) (early, rest []store.NewStep) {
	b, listed := &t.batch, format.EarlyWaits.Open(&t.level)
	var chosen lazySet[store.RunID]
	unstored := func(id store.RunID) bool { return !chosen[id] && b.has(id) }

	end := 0 // index after the last chosen wait
	for i := range b.steps {
		n := &b.steps[i]
		if isBufferedFailure(n) && !listed { // a retry could leave the wait behind unnoticed
			break
		}
		switch id := n.Run.ID; {
		case n.Step.Marker && !isBufferedFailure(n):
			chosen.add(id)
		case waits[id] && !slices.ContainsFunc(n.Step.Needs, unstored) && (listed || !t.signals.find(id).hasDeadline()):
			chosen.add(id)
			end = i + 1
		}
	}

	for _, n := range b.steps[:end] {
		if chosen[n.Run.ID] {
			early = append(early, n)
		} else {
			rest = append(rest, n)
		}
	}
	for i := range rest { // they get higher numbers than a wait that follows them in the code
		more := rest[i].Step.More.Clone()
		more.Precedes = cmp.Or(more.Precedes, b.written+uint32(len(early)))
		rest[i].Step.More = more
	}
	return early, append(rest, b.steps[end:]...)
}

// sendEarlyLocked commits steps without the other buffered changes. It returns the command that it
// sent last, or nil if it could not build one.
func (t *StepTracker) sendEarlyLocked(ctx context.Context, part *uncommittedStepBuffer, steps []store.NewStep) (*store.AddSteps, error) {
	for {
		add, err := t.buildCommandOfLocked(ctx, part, slices.Clone(steps))
		if err != nil {
			return nil, err
		}
		if add.Waits != nil {
			add.Waits.Withdraw = nil
		}
		outdated, err := t.sendLocked(ctx, add)
		if !outdated || err != nil {
			return add, err
		}
	}
}

// withdrawLeftBehindLocked is called when the handler is about to block. It withdraws the early
// waits that previous attempts stored and this attempt has not declared again. They would otherwise
// consume signals that are meant for the handler's other waits.
func (t *StepTracker) withdrawLeftBehindLocked() {
	for _, id := range t.run.Waits().Early {
		if t.declared[id] == "" && t.goroutines.alone() { // another goroutine may still declare it
			t.signals.withdrawUndeclared(id)
		}
	}
}

func isBufferedFailure(n *store.NewStep) bool {
	return n.Error != "" || n.Step.Marker && strings.HasPrefix(n.Step.Name, failedWaitCounter(""))
}

func (w *signalWaiter) hasDeadline() bool { return w.spec.ExpireAfter > 0 || w.spec.EndAfter > 0 }
