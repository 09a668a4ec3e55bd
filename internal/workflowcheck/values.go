package workflowcheck

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/breakage"
	"github.com/escapement-go/scheduler/internal/fastjson"
	"github.com/escapement-go/scheduler/internal/inputfields"
	"github.com/escapement-go/scheduler/internal/jsonerr"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/trailer"
	"github.com/escapement-go/scheduler/internal/typederr"
	"github.com/escapement-go/scheduler/internal/workflow"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// A valueCheck compares the stored results and typed errors of one workflow with the types of
// the build: those of its handlers and declared errors, and those that a replay has read.
type valueCheck struct {
	*checker
	task string
	read workflow.ReadTypes

	problems []breakage.Problem
	coverage breakage.Tally
}

// A storedValue is a result or the payload of a typed error.
type storedValue struct {
	code    string // begins the names of its problems
	subject string // identifies it in those names
	phrase  string // and in their causes
	data    []byte

	// own means that the application wrote it with an earlier form of the type. Another
	// program's result, or a signal, may always have had more fields.
	own  bool
	read bool // by the replay
}

func (c *checker) checkValues(ctx context.Context, task string, steps []*store.Run, read workflow.ReadTypes) *valueCheck {
	v := &valueCheck{checker: c, task: task, read: read}
	for _, r := range steps {
		switch {
		case r.More == nil || r.Step.Marker || r.Step.Started() != nil:
		case r.State == store.Succeeded && len(r.More.Result) > 0:
			v.coverage.Cover(breakage.Results, v.checkResult(ctx, r))
		case r.State == store.Failed, r.Step.Watch() != nil:
			v.checkErrors(ctx, r)
		}
	}
	return v
}

// handlerResult returns the result type of the build's handler that executed step r, or nil.
func (v *valueCheck) handlerResult(r *store.Run) reflect.Type {
	if r.Step.Kind != store.StepTask || runspec.RequiresSite(r.Spec.Labels) || runspec.BroadcastPolicy(r.Spec) != "" {
		return nil
	}
	return v.ResultType(r.Spec.Task)
}

func (v *valueCheck) checkResult(ctx context.Context, r *store.Run) (examined bool) {
	written, read := v.handlerResult(r), v.read.Results[r.Step.Number]
	if written == nil && read == nil {
		return false
	}
	data, ok := v.open(ctx, r, r.More.Result)
	if !ok {
		return false
	}

	value := storedValue{code: "result", subject: r.Spec.Task, data: data}
	switch r.Step.Kind {
	case store.StepValue:
		value.subject, value.phrase = r.Step.Name, fmt.Sprintf("the recorded result of step %q", r.Step.Name)
	case store.StepTask:
		value.phrase = fmt.Sprintf("a recorded result of task %q", r.Spec.Task)
	case store.StepWatch:
		value.subject, value.phrase = r.Step.Name, fmt.Sprintf("the result of an independent run in step %q", r.Step.Name)
	default:
		value.phrase = fmt.Sprintf("a received message %q", r.Spec.Task)
	}
	if written != nil {
		value.own, value.read = r.Resolution() == nil, read == written
		v.add(v.compare(value, written)...)
	}
	if read != nil && read != written {
		value.own, value.read = r.Step.Kind == store.StepValue, true
		v.add(v.compare(value, read)...)
	}
	return true
}

func (v *valueCheck) checkErrors(ctx context.Context, r *store.Run) {
	stored, decode := r.More.Result, workflow.InlineTypedErrors
	if typed := r.TypedErrors(); typed != nil {
		stored, decode = typed.Payloads, typederr.Decode
	} else if r.Step.Kind != store.StepValue {
		return
	}
	data, ok := v.open(ctx, r, stored)
	set, err := decode(data)
	if !ok || err != nil {
		v.coverage.Cover(breakage.TypedErrors, false)
		return
	}

	// A child workflow may pass on the error of another program.
	own := r.Step.Kind == store.StepValue || v.handlerResult(r) != nil && !v.mayForwardError(r)
	for _, name := range slices.Sorted(maps.Keys(set)) {
		types := typederr.Declared(name)
		if t := v.read.Errors[name]; t != nil {
			types = []reflect.Type{t}
		}
		v.coverage.Cover(breakage.TypedErrors, len(types) > 0)

		value := storedValue{code: "error", subject: name, phrase: fmt.Sprintf("a recorded error %q", name), data: set[name], own: own}
		var problems []breakage.Problem
		for _, t := range types { // one that fits is enough
			if problems = v.compare(value, t); len(problems) == 0 {
				break
			}
		}
		v.add(problems...)
	}
}

// mayForwardError reports whether a descendant of step r has a typed error of another program.
func (v *valueCheck) mayForwardError(r *store.Run) bool {
	return slices.ContainsFunc(v.byParent[r.ID], func(step *store.Run) bool {
		return step.TypedErrors() != nil && (v.handlerResult(step) == nil || v.mayForwardError(step))
	})
}

// open decodes a payload of r with the codec, and reports a failure. Its text may quote the payload.
func (v *valueCheck) open(ctx context.Context, r *store.Run, stored []byte) (data []byte, ok bool) {
	err := guarded(func() (err error) {
		data, err = worker.Open(ctx, v.pool.Codec, r, stored)
		return err
	})
	if err != nil {
		v.add(problem(cron.Warning, v.task, breakage.Name("result-codec", v.task),
			"give this build the codec and the keys with which they were stored", "has results or errors that the codec cannot decode"))
	}
	return trailer.Strip(data), err == nil
}

func (v *valueCheck) add(problems ...breakage.Problem) {
	for _, p := range problems {
		if !slices.Contains(v.problems[:min(len(v.problems), maxCompared)], p) {
			v.problems = append(v.problems, p)
		}
	}
}

// maxCompared limits the problems of a workflow among which duplicates are found.
const maxCompared = 100

// compare returns what decoding a value into t would lose.
func (v *valueCheck) compare(value storedValue, t reflect.Type) (problems []breakage.Problem) {
	subject := v.task + ":" + value.subject
	decoded := reflect.New(t).Interface()
	if err := guarded(func() error { return fastjson.Unmarshal(value.data, decoded) }); err != nil {
		certain := value.read || value.own && inputfields.Symmetric(t) // otherwise it may never have decoded
		return []breakage.Problem{problem(faultIf(certain), v.task, breakage.Name(value.code+"-type", subject),
			"keep the type, or accept the stored form too, with an UnmarshalJSON method", "cannot read %s: %s", value.phrase, jsonerr.Describe(err, t))}
	}
	if inputfields.Opaque(t) {
		v.coverage.Cover(breakage.CustomDecoders, false)
	}

	for _, loss := range losses {
		fields := loss.find(t, value.data)
		if len(fields) == 0 {
			continue
		}

		// A field is not lost if the type writes it again, as a marshaler does a derived one.
		var again []byte
		_ = guarded(func() (err error) { again, err = json.Marshal(decoded); return err }) // then nothing is written again
		rewritten := inputfields.Names(loss.find(t, again))
		fields = slices.DeleteFunc(fields, func(f inputfields.Field) bool { return slices.Contains(rewritten, f.String()) })
		if len(fields) == 0 {
			continue
		}

		names := inputfields.Names(fields)
		certain := value.own && slices.ContainsFunc(fields, func(f inputfields.Field) bool { return !inputfields.MarshalerWrites(t, f) })
		problems = append(problems, problem(faultIf(certain), v.task, breakage.FieldsName(value.code+loss.code, subject, names),
			loss.remedy, "%s of %s: %.200s", loss.cause, value.phrase, strings.Join(names, ", ")))
	}
	return problems
}

// losses are the ways in which a value that decodes can lose data.
var losses = [...]struct {
	code, cause, remedy string
	find                func(reflect.Type, []byte) []inputfields.Field
}{
	{"-fields", "would ignore fields", "keep each field's JSON name in a struct tag, or read the old name in an UnmarshalJSON method", ignoredFields},
	{"-null", "would read null as zero in fields", "keep each field a pointer until these workflows have finished", lostNulls},
}

func ignoredFields(t reflect.Type, data []byte) []inputfields.Field {
	return slices.DeleteFunc(inputfields.For(t).Ignored(data), func(f inputfields.Field) bool { return f.Null })
}

func lostNulls(t reflect.Type, data []byte) []inputfields.Field {
	if !bytes.Contains(data, []byte("null")) {
		return nil
	}
	return inputfields.FindGaps(t, data).Null
}

func faultIf(certain bool) cron.Severity {
	if certain {
		return cron.Fault
	}
	return cron.Warning
}

// guarded calls code of the application, and turns its panic into an error.
func guarded(call func() error) (err error) {
	defer func() {
		if recover() != nil {
			err = errors.New("it panicked")
		}
	}()
	return call()
}
