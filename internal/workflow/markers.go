package workflow

import (
	"context"
	"encoding/json"
	"strconv"

	"github.com/escapement-go/scheduler/internal/typederr"
	"github.com/escapement-go/scheduler/internal/workflow/retryplan"
	"github.com/escapement-go/scheduler/store"
)

// A marker is a finished step that records an outcome which no other step
// holds, such as a missed deadline. Names of markers are a storage format.

// addMarkerLocked saves result for later attempts, in a new step that executes nothing,
// and returns its ID. The step is lost if the handler fails before the next write.
func (t *StepTracker) addMarkerLocked(name string, result []byte) store.RunID {
	n := t.newMarker(name, result)
	t.addLocked(n, t.host.ValueSpec())
	return n.Run.ID
}

// addRaceMarkerLocked is addMarkerLocked for the outcome of a race.
func (t *StepTracker) addRaceMarkerLocked(name string, result []byte, winner *store.Run) {
	n := t.newMarker(name, result)
	if winner.State.Final() && winner.State != store.Succeeded {
		n.Step.More = &store.StepMore{Winner: winner.ID}
	}
	t.addLocked(n, t.host.ValueSpec())
}

func (t *StepTracker) newMarker(name string, result []byte) store.NewStep {
	step := store.Step{Name: name, Kind: store.StepValue, Marker: true}
	if len(t.scopes.active) == 0 { // otherwise the caller may or may not be in one of them
		setNesting(&step, nil)
	}
	return store.NewStep{Run: store.NewRun{ID: t.history.id(name)}, Step: step, Result: result}
}

// findMarkerLocked returns the named marker, or nil. A marker is an internal step that
// saves a value so that later attempts of the workflow see the same value.
func (t *StepTracker) findMarkerLocked(ctx context.Context, name string) (*store.Run, error) {
	found, err := t.history.find(ctx, t.history.id(name), name, inserted, retryplan.Policy{})
	if err != nil {
		return nil, err
	}
	t.inheritance.noteDeclared(found.id, retryplan.Policy{}, found.record)
	return t.valueRecordLocked(ctx, name, found, store.Succeeded)
}

// mayHaveMarkers reports whether earlier attempts may have stored values for replay.
func (t *StepTracker) mayHaveMarkers() bool { return t.history.total > 0 || t.inheritance.restarted() }

// A stepFailureRecord stores a failure so that a replayed workflow gets the same error.
// It is used for failed waits and for steps that ran inside the workflow's own handler.
type stepFailureRecord struct {
	Error *serializedError `json:"error"`
	Value json.RawMessage  `json:"value,omitempty"` // returned along with the error
	Steps []store.RunID    `json:"steps,omitempty"` // whose failures the error wraps
}

// recordFailure encodes rec with the error cause, and returns the error for the handler.
// That is cause, without its typed errors if they do not fit, so that a replay agrees.
func (t *StepTracker) recordFailure(ctx context.Context, rec stepFailureRecord, cause error) (data []byte, returned, err error) {
	rec.Error = recordError(cause)
	if data, err = t.encodeFailure(ctx, rec); data == nil && err == nil && rec.Error.Typed != nil {
		return t.recordFailure(ctx, rec, typederr.Drop(cause, store.ErrPayloadTooLarge))
	}
	return data, cause, err
}

// encodeFailure encodes a step's failure, with less detail if it is too large. It
// returns nil if even the message and the typed errors do not fit.
func (t *StepTracker) encodeFailure(ctx context.Context, rec stepFailureRecord) ([]byte, error) {
	bare := &serializedError{errorTypeAndMessage: errorTypeAndMessage{Text: rec.Error.Text}, Typed: rec.Error.Typed}
	for _, r := range [...]stepFailureRecord{rec, {Error: rec.Error}, {Error: bare}} {
		data, err := json.Marshal(r)
		if err == nil {
			data, err = t.attempt.Seal(ctx, data)
		}
		if err != nil || len(data) <= t.host.MaxPayload() {
			return data, err
		}
	}
	return nil, nil
}

// decodeFailure decodes the stored error of a failed step. Earlier releases stored
// only the message.
func (t *StepTracker) decodeFailure(ctx context.Context, r *store.Run) (rec stepFailureRecord, err error) {
	rec.Error = &serializedError{errorTypeAndMessage: errorTypeAndMessage{Text: r.More.Error}}
	data, err := t.host.Result(ctx, r)
	if err == nil && len(data) > 0 {
		err = json.Unmarshal(data, &rec)
	}
	return rec, err
}

// A failedWaitError gives the error of a failed wait its own identity. Without it, the
// wait's context.DeadlineExceeded, for example, would be indistinguishable from the
// same error returned by other code in the handler.
type failedWaitError struct{ error }

func (e *failedWaitError) Unwrap() error { return e.error }

// failedWaitCounter returns the key under which failed waits for a step or run (the
// subject) are counted. A handler may wait for one step several times, for example
// timing out twice. The failures are numbered so that a replay sees them in the same
// order. Successful waits need no number: once one succeeds, all later ones do too.
func failedWaitCounter(subject string) string { return retryplan.InternalName("wait", subject) }

func failedWaitName(subject string, position uint32) string {
	return failedWaitCounter(subject) + " #" + strconv.Itoa(int(position))
}

// replayFailedWaitLocked returns the error with which this wait failed in an earlier
// attempt, so that the replay fails the same way. It returns nil if no failure was
// recorded. subject identifies the step or run that the handler is waiting for.
func (t *StepTracker) replayFailedWaitLocked(ctx context.Context, scope *inlineStepScope, subject string) (*returnedStepError, error) {
	sequence := failedWaitCounter(subject)
	r, err := t.findMarkerLocked(ctx, failedWaitName(subject, t.scopes.positions[sequence]+1))
	if r == nil {
		return nil, err
	}
	rec, err := t.decodeFailure(ctx, r)
	if err != nil {
		return nil, err
	}
	t.scopes.advance(scope, sequence, 1)
	t.order.noteDeclared(r)
	return &returnedStepError{err: rec.Error, steps: []stepRef{{id: r.ID}}, marker: r}, nil
}

// recordFailedWaitLocked buffers the error of a failed wait, so that a replay of the
// handler gets the same error. subject names what the handler was waiting for.
func (t *StepTracker) recordFailedWaitLocked(ctx context.Context, scope *inlineStepScope, subject string, cause error) (*returnedStepError, error) {
	data, cause, err := t.recordFailure(ctx, stepFailureRecord{}, cause)
	if err != nil {
		return nil, err
	}
	id := t.addMarkerLocked(failedWaitName(subject, t.scopes.advance(scope, failedWaitCounter(subject), 1)), data)
	return &returnedStepError{err: cause, steps: []stepRef{{id: id}}, marker: newOutcome(id)}, nil
}

// Version returns which version of the named code change this workflow run must
// follow. The first call stores the choice for replays. It chooses latest, or 0 if an
// earlier attempt may have passed this point in older code that lacked the call.
func (t *StepTracker) Version(ctx context.Context, change string, latest int) (version int, err error) {
	err = t.withLock(ctx, func(logCtx context.Context) error {
		var ok bool
		if version, ok = t.versions[change]; ok {
			return nil
		}
		if t.attempt.Ended() && t.callerBranches() != nil { // see storeVersionLocked
			var cancel context.CancelFunc
			logCtx, cancel = FinalContext(logCtx)
			defer cancel()
		}
		name := retryplan.InternalName("version", change)
		found, err := t.reserveNameLocked(logCtx, name, inserted)
		if err != nil {
			return err
		}
		r, err := t.valueRecordLocked(logCtx, name, found, store.Succeeded)
		if err != nil {
			return err
		}

		if r == nil {
			if !t.mayHavePassedLocked() {
				version = latest
			}
			err = t.storeVersionLocked(logCtx, name, strconv.AppendInt(nil, int64(version), 10))
		} else if r.More == nil || json.Unmarshal(r.More.Result, &version) != nil || version > latest {
			return mismatchErrorf("the run recorded version %d of code change %q, but the current code supports at most %d", version, change, latest)
		}

		if t.versions == nil {
			t.versions = make(map[string]int)
		}
		t.versions[change] = version
		return err
	})
	return version, err
}
