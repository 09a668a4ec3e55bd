package scheduler

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"github.com/escapement-go/scheduler/internal/workflow"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// futureCopyInfix follows the ID in an encoded [Future] whose result a workflow has copied.
const futureCopyInfix = `","$copy":"`

// futureSource returns the run that supplies f's result to the calling handler. A copy is
// retained only with its workflow, so other runs do not use it.
func futureSource(ctx context.Context, f *futureRef) RunID {
	if x := worker.Current(ctx); x != nil && !f.copied.IsZero() && workflow.SameTree(x.ID(), store.RunID(f.copied)) {
		return f.copied
	}
	return f.id
}

// copyDependencies records the outcomes of the runs outside the workflow that step needs,
// and returns its input with references to those records.
func (f *workflowAttempt) copyDependencies(ctx context.Context, step *store.Step, input []byte) ([]byte, error) {
	for i, id := range step.Needs {
		if workflow.SameTree(f.attempt.ID(), id) {
			continue
		}
		text := id.String()
		if _, rest, found := bytes.Cut(input, []byte(text+futureCopyInfix)); found && len(rest) >= len(text) {
			if marker, err := store.ParseRunID(string(rest[:len(text)])); err == nil && workflow.SameTree(f.attempt.ID(), marker) {
				step.Needs[i] = marker // an enclosing workflow has copied it
				continue
			}
		}

		ref, future := []byte(resultRefPrefix+text+`"}`), []byte(workflow.FuturePrefix+text+`"}`)
		d := workflow.Dependency{Run: id, WithResult: bytes.Equal(input, ref) || bytes.Contains(input, []byte(workflow.FuturePrefix+text))}
		marker, err := f.CopyDependency(ctx, d, step, func() ([]byte, bool, error) { return f.readDependency(d) }) //nolint:contextcheck // must not carry ctx's values
		switch {
		case err != nil:
			return nil, err
		case marker.IsZero():
		case bytes.Equal(input, ref):
			input = fmt.Appendf(nil, `%s%v"}`, resultRefPrefix, marker)
		default:
			input = bytes.ReplaceAll(input, future, fmt.Appendf(nil, `%s%s%s%v"}`, workflow.FuturePrefix, text, futureCopyInfix, marker))
		}
	}
	return input, nil
}

// readDependency reports whether d has succeeded, and returns its result if that is needed.
func (f *workflowAttempt) readDependency(d workflow.Dependency) (result []byte, ok bool, err error) {
	// With the handler's context, the client would store the buffered steps.
	ctx, cancel := context.WithCancel(context.Background()) //nolint:forbidigo // must not carry the handler's values
	defer cancel()
	stop := context.AfterFunc(f.attempt.Context(), cancel)
	defer stop()

	run, err := f.client.Get(Linearizable(ctx), RunID(d.Run))
	switch {
	case errors.Is(err, ErrNotFound): // reported when the step is stored
		return nil, false, nil
	case err != nil || run.State != Succeeded || !d.WithResult:
		return nil, run.State == Succeeded, err
	case !run.ContinuedAs.IsZero(): // a later run has its result
		return nil, false, nil
	}
	if run, err = run.withDecodedResult(ctx, f.client); err == nil && len(run.Result) == 0 {
		return []byte("null"), true, nil
	}
	return run.Result, true, err
}
