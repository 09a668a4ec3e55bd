package workflow

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// A handler that asks for too much is told at the step that is too many, and nothing of that step is written.
func TestFlow_HasBounds(t *testing.T) {
	f := &Flow{run: &store.Run{ID: store.RunID{1}, Spec: new(store.Spec)}, asked: make(map[store.RunID]string), index: make(map[*store.Spec]uint32)}
	spec := &store.Spec{Task: "t"}

	n := store.NewStep{Step: store.Step{Name: "join", Needs: make([]store.RunID, store.MaxNeeds+1)}}
	if _, err := f.Ask(t.Context(), n, spec); !errors.Is(err, store.ErrInvalid) {
		t.Errorf("a step that needs %d others: got %v, want ErrInvalid", store.MaxNeeds+1, err)
	}

	for i := range store.MaxSteps {
		f.asked[store.RunID{2, byte(i), byte(i >> 8), byte(i >> 16)}] = "s"
	}
	n = store.NewStep{Step: store.Step{Name: "one more"}}
	if _, err := f.Ask(t.Context(), n, spec); !errors.Is(err, store.ErrInvalid) || len(f.adding) > 0 {
		t.Errorf("a million steps and one: got %v, and %d are to be written; want ErrInvalid and none", err, len(f.adding))
	}
}

// A wideLog has steps that run, and notes how large the entries are.
type wideLog struct {
	StepLog
	largest, steps int
}

func (l *wideLog) Step(_ context.Context, id store.RunID) (*store.Run, error) {
	return &store.Run{ID: id, State: store.Running, Step: &store.Step{Parent: store.RunID{1}}}, nil
}

func (l *wideLog) Add(_ context.Context, add *store.AddSteps) (missed bool, err error) {
	data, err := add.MarshalMsg(nil)
	l.largest, l.steps = max(l.largest, len(data)), l.steps+len(add.Steps)
	return false, err
}

// What is gathered fits into an entry of the log, also if it is large for what the steps need, and not for their inputs.
func TestFlow_GathersWhatAnEntryTakes(t *testing.T) {
	log := new(wideLog)
	f := &Flow{
		log: log, x: new(worker.Execution), run: &store.Run{ID: store.RunID{1}, Spec: new(store.Spec)},
		asked: make(map[store.RunID]string), index: make(map[*store.Spec]uint32),
	}
	const steps = 30
	needs, spec := make([]store.RunID, store.MaxNeeds), &store.Spec{Task: "t"}
	for i := range needs {
		needs[i] = store.RunID{2, byte(i), byte(i >> 8)}
	}
	for i := range steps {
		if _, err := f.Ask(t.Context(), store.NewStep{Step: store.Step{Name: fmt.Sprint(i), Needs: needs}}, spec); err != nil {
			t.Fatal(err)
		}
	}
	if err := f.Flush(t.Context()); err != nil || log.steps != steps || log.largest > cluster.MaxEntryBytes {
		t.Errorf("%d steps, %d bytes in one entry, %v; want %d steps, and %d bytes at most", log.steps, log.largest, err, steps, cluster.MaxEntryBytes)
	}
}

// A deafLog has all that is added, but its first answer is lost.
type deafLog struct {
	StepLog
	steps []string
	calls int
	lost  error // in place of the first answer
}

func (l *deafLog) Add(_ context.Context, add *store.AddSteps) (missed bool, err error) {
	if int(add.Before) == len(l.steps) { // else the call was made before
		for i := range add.Steps {
			l.steps = append(l.steps, add.Steps[i].Step.Name)
		}
	}
	if l.calls++; l.calls == 1 {
		return false, l.lost
	}
	return false, nil
}

// A handler may go on after a wait whose time was over. What it asks for then must not be taken for what the log has already.
func TestFlow_LosesNoStepWithAnAnswer(t *testing.T) {
	for _, lost := range []error{context.DeadlineExceeded, cluster.ErrOutcomeUnknown} {
		losesNoStep(t, lost)
	}
}

func losesNoStep(t *testing.T, lost error) {
	t.Helper()
	log := &deafLog{lost: lost}
	f := &Flow{
		log: log, x: new(worker.Execution), run: &store.Run{ID: store.RunID{1}, Spec: new(store.Spec)},
		asked: make(map[store.RunID]string), index: make(map[*store.Spec]uint32),
	}
	spec := &store.Spec{Task: "t"}
	for _, name := range []string{"bill", "pay"} {
		if _, err := f.Ask(t.Context(), store.NewStep{Step: store.Step{Name: name}}, spec); err != nil {
			t.Fatal(err)
		}
		failed := name == "bill" && !errors.Is(lost, cluster.ErrOutcomeUnknown) // a connection that has died is no failure of the handler
		if err := f.Flush(t.Context()); (err != nil) != failed {
			t.Fatalf("flush after step %q: %v", name, err)
		}
	}
	if want := []string{"bill", "pay"}; !slices.Equal(log.steps, want) {
		t.Errorf("the log has steps %q, want %q", log.steps, want)
	}
}

// A keenLog reads what it was given again and again, as the log does for as long as an entry is on its way.
type keenLog struct {
	StepLog
	ended map[store.RunID]bool
	given []*store.AddSteps
	was   [][]byte // given, as it was encoded at first
}

func (l *keenLog) Step(_ context.Context, id store.RunID) (*store.Run, error) {
	r := &store.Run{ID: id, State: store.Running, Step: &store.Step{Parent: store.RunID{1}}}
	if l.ended[id] {
		r.State = store.Succeeded
	}
	return r, nil
}

func (l *keenLog) Add(_ context.Context, add *store.AddSteps) (missed bool, err error) {
	data, err := add.MarshalMsg(nil)
	if err != nil {
		return false, err
	}
	l.given, l.was = append(l.given, add), append(l.was, data)
	if len(l.given) == 1 {
		return false, context.DeadlineExceeded
	}
	return false, nil
}

// The entry of a call whose answer was lost may be applied while the handler goes on. Nothing of what it has may change.
func TestFlow_WritesToNothingThatItHasHandedOver(t *testing.T) {
	first, second := store.RunID{2}, store.RunID{3}
	log := &keenLog{ended: map[store.RunID]bool{second: true}}
	f := &Flow{
		log: log, x: new(worker.Execution), run: &store.Run{ID: store.RunID{1}, Spec: new(store.Spec)},
		asked: make(map[store.RunID]string), index: make(map[*store.Spec]uint32),
	}

	join := store.NewStep{Step: store.Step{Name: "join", Needs: []store.RunID{first, second}}}
	if _, err := f.Ask(t.Context(), join, &store.Spec{Task: "t"}); err != nil {
		t.Fatal(err)
	}
	if err := f.Flush(t.Context()); err == nil {
		t.Fatal("the first answer was not lost")
	}
	log.ended[first] = true // so the step is another one when it is asked for again
	if err := f.Flush(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := f.Fail(t.Context()); err != nil {
		t.Fatal(err)
	}

	if got := log.given[1].Steps[0].Met; got != 2 {
		t.Errorf("of the needs of the second call %d are met, want 2", got)
	}
	for i, add := range log.given {
		if data, err := add.MarshalMsg(nil); err != nil || !bytes.Equal(data, log.was[i]) {
			t.Errorf("call %d is %x by now, and was %x (%v)", i+1, data, log.was[i], err)
		}
	}
}

// A lateLog has many steps, and those after the first look are what another attempt has asked for, which has the lease by then.
type lateLog struct {
	StepLog
	looks, canceled int
}

func (l *lateLog) CatchUp(context.Context) error { return nil }

func (l *lateLog) Live(context.Context, uint32) ([]store.RunID, uint32, error) {
	l.looks++
	return []store.RunID{{2}}, uint32(l.looks), nil
}

func (l *lateLog) Add(context.Context, *store.AddSteps) (missed bool, err error) {
	if l.looks > 1 {
		err = worker.ErrLeaseLost
	}
	return false, err
}

func (l *lateLog) Cancel(context.Context, store.RunID) error {
	l.canceled++
	return nil
}

// A handler that has lost its lease may return long after, and knows nothing of what is asked for in its place.
func TestFlow_CancelsNothingOfTheNextAttempt(t *testing.T) {
	log := new(lateLog)
	had := &store.Run{ID: store.RunID{1}, Spec: new(store.Spec), More: &store.RunMore{Steps: &store.Steps{Added: 1}}}
	f := &Flow{log: log, x: new(worker.Execution), run: had, added: 1}
	if err := f.End(t.Context()); !errors.Is(err, worker.ErrLeaseLost) || log.canceled != 1 {
		t.Errorf("got %v, and %d steps are canceled; want ErrLeaseLost and the one of before", err, log.canceled)
	}
}
