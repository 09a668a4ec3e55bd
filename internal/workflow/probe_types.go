package workflow

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"

	"github.com/escapement-go/scheduler/internal/jsonerr"
	"github.com/escapement-go/scheduler/internal/typederr"
)

// ReadTypes holds the types into which the handler of a dry run has decoded recorded values.
type ReadTypes struct {
	Results map[uint32]reflect.Type // by step number
	Errors  map[string]reflect.Type // by name

	Undecodable bool // the replay ended because one of the Results does not decode
}

// ReadTypes returns the types that the replay has shown.
func (p *Probe) ReadTypes() ReadTypes {
	p.mu.Lock()
	defer p.mu.Unlock()
	return ReadTypes{maps.Clone(p.read.Results), maps.Clone(p.read.Errors), p.read.Undecodable}
}

// noteResult records the type of a step's result, and reports whether no records are left.
func (p *Probe) noteResult(step string, target reflect.Type, decodes bool) (last bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if r := p.unread[step]; r != nil && !p.ended() {
		p.read.Results[r.Step.Number] = target
		p.read.Undecodable = p.read.Undecodable || !decodes
	}
	delete(p.unread, step)
	return len(p.unreached) == 0 && len(p.unread) == 0
}

// ProbeResult notes that the handler of a dry run has decoded the result of the named step
// into a target. If that was the last one, it aborts the attempt, since the code that follows
// has never been executed.
func (t *StepTracker) ProbeResult(ctx context.Context, name string, target reflect.Type) error {
	if last := t.probe.noteResult(name, target, true); last {
		return t.endProbe(ctx)
	}
	return nil
}

// AbortUndecodable is [StepTracker.AbortMismatch] for a result that a dry run cannot decode
// into a target. The error has no values.
func (t *StepTracker) AbortUndecodable(step string, target reflect.Type, err error) error {
	t.probe.noteResult(step, target, false)
	return t.AbortMismatch(fmt.Errorf("step %q has a result that the current code cannot read: %s", step, jsonerr.Describe(err, target)))
}

// ProbeError returns the error of a step. In a dry run, it wraps one that has typed errors, to
// learn the types with which the handler matches them.
func (t *StepTracker) ProbeError(err error) error {
	p := t.probe
	if p == nil || typederr.Of(err) == nil {
		return err
	}
	return typederr.Watch(err, func(name string, payload reflect.Type) {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.read.Errors[name] = payload
	})
}

// InlineTypedErrors returns the typed errors in the decoded result of a failed inline step.
func InlineTypedErrors(plain []byte) (typederr.Set, error) {
	if len(plain) == 0 {
		return nil, nil
	}
	var rec stepFailureRecord
	if err := json.Unmarshal(plain, &rec); err != nil || rec.Error == nil {
		return nil, err
	}
	return rec.Error.Typed, nil
}
