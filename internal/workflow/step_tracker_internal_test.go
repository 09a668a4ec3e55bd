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

var (
	testRun  = store.RunID{1}
	testSpec = &store.Spec{Task: "t"}
)

// fakeLog applies every command, but may lose the response to the first.
type fakeLog struct {
	StepLog
	firstErr  error
	succeeded map[store.RunID]bool // other steps are running

	names    []string
	commands []*store.AddSteps
	encoded  [][]byte // commands as they were on arrival
}

func (*fakeLog) CatchUp(context.Context) error         { return nil }
func (*fakeLog) Level(context.Context) (uint16, error) { return store.FormatLevel, nil }

func (l *fakeLog) Dependency(_ context.Context, id store.RunID) (*store.Run, error) {
	r := &store.Run{ID: id, State: store.Running, Step: &store.Step{Parent: testRun}}
	if l.succeeded[id] {
		r.State = store.Succeeded
	}
	return r, nil
}

func (l *fakeLog) Add(_ context.Context, add *store.AddSteps) (outdated bool, err error) {
	data, err := add.MarshalMsg(nil)
	l.commands, l.encoded = append(l.commands, add), append(l.encoded, data)
	if int(add.Before) == len(l.names) {
		for i := range add.Steps {
			l.names = append(l.names, add.Steps[i].Step.Name)
		}
	}
	if len(l.commands) == 1 && err == nil {
		err = l.firstErr
	}
	return false, err
}

func newTestTracker(log StepLog) *StepTracker {
	return newStepTracker(new(worker.Execution), &store.Run{ID: testRun, Spec: new(store.Spec)}, log, nil)
}

func declare(t *testing.T, f *StepTracker, name string, needs ...store.RunID) {
	t.Helper()
	if _, err := f.Declare(t.Context(), store.NewStep{Step: store.Step{Name: name, Needs: needs}}, testSpec); err != nil {
		t.Fatal(err)
	}
}

func TestLongDeclare_EnforcesLimits(t *testing.T) {
	f := newTestTracker(nil)
	n := store.NewStep{Step: store.Step{Name: "join", Needs: make([]store.RunID, store.MaxNeeds+1)}}
	if _, err := f.Declare(t.Context(), n, testSpec); !errors.Is(err, store.ErrInvalid) {
		t.Errorf("too many needs: got %v, want ErrInvalid", err)
	}

	for i := range store.MaxSteps {
		f.declared[store.RunID{2, byte(i), byte(i >> 8), byte(i >> 16)}] = "s"
	}
	n = store.NewStep{Step: store.Step{Name: "one more"}}
	if _, err := f.Declare(t.Context(), n, testSpec); !errors.Is(err, store.ErrInvalid) || len(f.batch.steps) > 0 {
		t.Errorf("too many steps: got %v with %d buffered, want ErrInvalid with none", err, len(f.batch.steps))
	}

	// Check ends the attempt for any error that is not a rejection.
	for i := 2; i <= maxExcessSteps+1; i++ {
		_, err := f.reserveNameLocked(t.Context(), fmt.Sprint(i), sequential)
		if want := i <= maxExcessSteps; err == nil || isRejection(err) != want {
			t.Fatalf("excess step %d: got %v, want an error that is a rejection: %t", i, err, want)
		}
	}
}

func TestLongFlush_FitsLargeJoinsInLogEntries(t *testing.T) {
	const steps = 30
	log := new(fakeLog)
	f, needs := newTestTracker(log), make([]store.RunID, store.MaxNeeds)
	for i := range needs {
		needs[i] = store.RunID{2, byte(i), byte(i >> 8)}
	}
	for i := range steps {
		declare(t, f, fmt.Sprint(i), needs...)
	}
	if err := f.Flush(t.Context()); err != nil || len(log.names) != steps {
		t.Errorf("Flush = %v with %d steps written, want nil with %d", err, len(log.names), steps)
	}
	for _, entry := range log.encoded {
		if len(entry) > cluster.MaxEntryBytes {
			t.Errorf("entry has %d bytes, want at most %d", len(entry), cluster.MaxEntryBytes)
		}
	}
}

func TestFlush_KeepsStepsAfterLostResponse(t *testing.T) {
	for _, lost := range []error{context.DeadlineExceeded, cluster.ErrOutcomeUnknown} {
		log := &fakeLog{firstErr: lost}
		f := newTestTracker(log)
		for _, name := range []string{"bill", "pay"} {
			declare(t, f, name)
			wantErr := name == "bill" && !errors.Is(lost, cluster.ErrOutcomeUnknown) // which is resent
			if err := f.flushLocked(t.Context()); (err != nil) != wantErr {
				t.Fatalf("flush after %q = %v, want error: %v", name, err, wantErr)
			}
		}
		if want := []string{"bill", "pay"}; !slices.Equal(log.names, want) {
			t.Errorf("steps = %q, want %q", log.names, want)
		}
	}
}

// An entry may still be applied after its response was lost.
func TestFlush_NeverModifiesSentCommands(t *testing.T) {
	first, second := store.RunID{2}, store.RunID{3}
	log := &fakeLog{firstErr: context.DeadlineExceeded, succeeded: map[store.RunID]bool{second: true}}
	f := newTestTracker(log)
	declare(t, f, "join", first, second)
	if err := f.flushLocked(t.Context()); err == nil {
		t.Fatal("first flush succeeded, want an error")
	}
	log.succeeded[first] = true
	if err := f.Fail(t.Context()); err != nil {
		t.Fatal(err)
	}

	if got := log.commands[1].Steps[0].Met; got != 2 {
		t.Errorf("Met = %d, want 2", got)
	}
	for i, add := range log.commands {
		if data, err := add.MarshalMsg(nil); err != nil || !bytes.Equal(data, log.encoded[i]) {
			t.Errorf("command %d = %x, %v, want %x", i, data, err, log.encoded[i])
		}
	}
}

// supersededLog moves the lease to another attempt after one page of steps.
type supersededLog struct {
	fakeLog
	pages, canceled int
}

func (l *supersededLog) Live(context.Context, uint32) ([]store.RunID, uint32, error) {
	l.pages++
	return []store.RunID{{2}}, uint32(l.pages), nil
}

func (l *supersededLog) Add(context.Context, *store.AddSteps) (outdated bool, err error) {
	if l.pages > 1 {
		err = worker.ErrLeaseLost
	}
	return false, err
}

func (l *supersededLog) Cancel(context.Context, store.RunID) error {
	l.canceled++
	return nil
}

func TestFinish_LeavesStepsOfLaterAttempts(t *testing.T) {
	log := new(supersededLog)
	f := newTestTracker(log)
	f.history.total = 1
	if err := f.Finish(t.Context(), nil, nil); !errors.Is(err, worker.ErrLeaseLost) || log.canceled != 1 {
		t.Errorf("Finish = %v with %d steps canceled, want ErrLeaseLost with 1", err, log.canceled)
	}
}

var errRunFailed = errors.New("run failed")

// fakeHost describes steps that have no stored result.
type fakeHost struct{ PublicAPIAdapter }

func (fakeHost) Result(context.Context, *store.Run) ([]byte, error) { return nil, nil }
func (fakeHost) FailureWithCause(_ *store.Run, cause error) error {
	return errors.Join(errRunFailed, cause)
}

func TestInline_ReplaysErrorOfEarlierReleaseAsRunFailure(t *testing.T) {
	f := newTestTracker(nil)
	f.host = fakeHost{}
	out, err := f.replayInlineLocked(t.Context(), nil, &store.Run{
		State: store.Failed, Step: &store.Step{Kind: store.StepValue}, More: &store.RunMore{Error: errors.ErrUnsupported.Error()},
	})
	if err != nil || !errors.Is(out.Err, errRunFailed) || !errors.Is(out.Err, errors.ErrUnsupported) {
		t.Errorf("replay = %v, %v, want a run failure that wraps the original", out.Err, err)
	}
}
