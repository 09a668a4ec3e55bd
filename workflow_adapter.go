package scheduler

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"strings"

	"github.com/escapement-go/scheduler/internal/chainid"
	"github.com/escapement-go/scheduler/internal/detach"
	"github.com/escapement-go/scheduler/internal/edition"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/usage"
	"github.com/escapement-go/scheduler/internal/workerbridge"
	"github.com/escapement-go/scheduler/internal/workflow"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

var errNoHandler = fmt.Errorf("must be called from a task handler of this scheduler: %w", ErrInvalid)

// inlineSettings are the run options of steps that execute in the handler; see [Step].
var inlineSettings = newSettings("step")

// A remoteWorkflowClient lets a remote worker's handlers access workflow steps over RPC.
type remoteWorkflowClient interface {
	Client
	StepLog(x *worker.Execution) workflow.StepLog
	MaxPayload() int
	AcceptedFindings() []string
	ForBatchMember(x *worker.Execution) Client
	BatchMember() *worker.Execution
}

// A workflowAttempt is the workflow state of one handler invocation. Functions such as
// [Step] use it to declare steps and wait for them.
type workflowAttempt struct {
	*workflow.StepTracker
	attempt    *worker.Execution
	client     Client
	log        workflow.StepLog
	maxPayload int
}

func currentWorkflow(ctx context.Context) (*workflowAttempt, error) {
	x := worker.Current(ctx)
	if x == nil {
		return nil, errNoHandler
	}
	if f, ok := x.Flow(nil).(*workflowAttempt); ok {
		return f, nil
	}
	if x.Run().Spec.AtMostOnce {
		return nil, runspec.ErrAtMostOnceWorkflow
	}

	f := &workflowAttempt{attempt: x}
	switch host := x.Host().(type) {
	case *Scheduler:
		f.client, f.log, f.maxPayload = host, componentsOf(host).node.Workflows.StepLog(x.ID()), componentsOf(host).cfg.MaxPayload
	case remoteWorkflowClient:
		f.client, f.log, f.maxPayload = host, host.StepLog(x), host.MaxPayload()
	default:
		return nil, errNoHandler
	}
	probe := workflow.ProbeOf(x)
	if probe != nil {
		f.log = probe
	}
	f.StepTracker = workflow.NewStepTracker(x, f.log, f)
	f.UseProbe(probe)
	f.UseReplayer(ctx)
	f.UseInputChecker(ctx)
	f.WatchGoroutines(ctx)
	return x.Flow(func() any { return f }).(*workflowAttempt), nil
}

func (f *workflowAttempt) Result(ctx context.Context, step *store.Run) ([]byte, error) {
	switch {
	case step.More == nil:
		return nil, nil
	case f.client.Codec() == nil:
		return worker.Open[Run](ctx, nil, Run{}, step.More.Result)
	}
	endCall := f.BeginCall()
	defer endCall()
	ctx, cancel := f.attempt.Lasting(ctx) // the caller's deadline must not change an outcome
	defer cancel()
	run := publicFinishedRun(step)
	run.Result = step.More.Result
	run, err := run.withDecodedResult(ctx, f.client)
	return run.Result, err
}

func (f *workflowAttempt) Failure(ctx context.Context, step *store.Run) (stepErr, err error) {
	if step.TypedErrors() != nil && f.client.Codec() != nil {
		endCall := f.BeginCall()
		defer endCall()
		var cancel func()
		ctx, cancel = f.attempt.Lasting(ctx) // the caller's deadline must not change an outcome
		defer cancel()
	}
	failure, err := stepFailure(ctx, f.client, step)
	failure.Err = f.ProbeError(failure.Err)
	return failure, err
}

func (*workflowAttempt) ValueSpec() *store.Spec { return &inlineSettings.spec }
func (f *workflowAttempt) MaxPayload() int      { return f.maxPayload }

func (f *workflowAttempt) Usage() *usage.Reporter { return reporterOf(f.attempt.Context(), f.client) }

func (f *workflowAttempt) AcceptedFindings() []string {
	if s, ok := f.client.(*Scheduler); ok {
		return componentsOf(s).cfg.AcceptedFindings
	}
	return f.client.(remoteWorkflowClient).AcceptedFindings()
}

func (*workflowAttempt) FailureWithCause(step *store.Run, cause error) error {
	return &RunError{Run: RunID(step.ID), Err: cause}
}

//nolint:contextcheck // detached is canceled with ctx
func (f *workflowAttempt) SameInput(ctx context.Context, execution *store.Run) (bool, error) {
	// With the handler's context, the client would call back into the locked tracker.
	detached, cancel := context.WithCancel(context.Background()) //nolint:forbidigo // must not carry ctx's values
	defer cancel()
	stop := context.AfterFunc(ctx, cancel)
	defer stop()

	var earlier, current []byte
	var err error
	switch run := publicFinishedRun(execution); {
	case bytes.Equal(run.Input, f.attempt.Run().Input):
		return true, nil
	case bytes.HasPrefix(run.Input, []byte(resultRefPrefix)):
		earlier, err = referencedResult(detached, f.client, run.Input)
	default:
		earlier, err = worker.Open(ctx, f.client.Codec(), run, run.Input)
	}
	if err == nil {
		current, err = resolveInput(detached, f.attempt)
	}
	if err != nil {
		// The cause is not wrapped, so that it always aborts the attempt.
		return false, fmt.Errorf("scheduler: read input of earlier execution %v: %v", execution.ID, err)
	}
	return bytes.Equal(earlier, current), nil
}

func (f *workflowAttempt) Input(ctx context.Context, step *store.Run) ([]byte, error) {
	if f.client.Codec() == nil || bytes.HasPrefix(step.Input, []byte(resultRefPrefix)) {
		return step.Input, nil
	}
	return worker.Open(ctx, f.client.Codec(), publicFinishedRun(step), step.Input)
}

func (f *workflowAttempt) HadInput(ctx context.Context, step *store.Run, input []byte) (bool, error) {
	if same := bytes.Equal(step.Input, input); same || f.client.Codec() == nil {
		return same, nil
	}
	run := publicFinishedRun(step)
	earlier, earlierErr := worker.Open(ctx, f.client.Codec(), run, step.Input)
	current, err := worker.Open(ctx, f.client.Codec(), run, input)
	if err := cmp.Or(earlierErr, err); err != nil {
		// The cause is not wrapped, so that it always aborts the attempt.
		return false, fmt.Errorf("scheduler: read input of step %q: %v", step.Step.Name, err)
	}
	return bytes.Equal(earlier, current), nil
}

func (*workflowAttempt) AttemptError(err error) error {
	if busy, ok := errors.AsType[*OverloadedError](toPublicError(err)); ok && busy.RetryAfter > 0 {
		return worker.Snooze(busy.RetryAfter)
	}
	return err
}

func publicFinishedRun(r *store.Run) Run { return publicRun(r, 0, 0) }

// noteMisuse passes *err to [workflow.StepTracker.NoteMisuse] if ctx belongs to a
// workflow. It is meant to be deferred.
func noteMisuse(ctx context.Context, err *error) {
	if *err == nil {
		return
	}
	if f, noWorkflow := currentWorkflow(ctx); noWorkflow == nil {
		_ = f.NoteMisuse(*err)
	}
}

// declareStep adds a task or timer step to the calling handler's workflow. noun
// names the kind of step in errors.
func declareStep(ctx context.Context, noun, name string, call Call, o *stepSettings) futureRef {
	f, err := currentWorkflow(ctx)
	if err != nil {
		return futureRef{err: opError(err, "%s %q", noun, name)}
	}
	var id store.RunID
	bound := call
	n, spec, err := f.newStep(ctx, name, &bound, o)
	if err == nil {
		id, err = f.DeclareGuarded(ctx, n, spec, bound.input)
	}
	if usage.IsRefusal(err) {
		return futureRef{err: f.Refuse(ctx, opError(err, "%s %q", noun, name))}
	}
	if err != nil {
		return futureRef{err: f.NoteUndeclared(ctx, opError(err, "%s %q", noun, name))}
	}
	f.CheckInput(ctx, id, call.input)
	return futureRef{client: f.client, id: RunID(id)}
}

// newStep builds a step, and leaves its input in call as it is before the codec.
func (f *workflowAttempt) newStep(ctx context.Context, name string, call *Call, o *stepSettings) (n store.NewStep, _ *store.Spec, err error) {
	name = strings.Clone(name) // the step is buffered; see package detach

	// An existing step keeps its options and input. An option that is computed from a
	// deadline may have become invalid since, and the input may predate the nesting limit,
	// WithStrictValues or the edition.
	inputRejected := errors.Is(call.err, runspec.ErrInputTooDeep) || usage.IsLoss(call.err) || usage.IsRefusal(call.err)
	if call.settings != nil && call.err != nil && (errors.Is(call.err, call.settings.err) || inputRejected) {
		if recorded, err := f.Recorded(ctx, name, o.repeat); err != nil || recorded {
			call.err = err
		}
	}
	if err := cmp.Or(o.err, call.check(f.maxPayload), runspec.CheckName("step name", name)); err != nil {
		return n, nil, err
	}
	set := call.mergedSettings()
	level, feature := set.spec.RequiredLevel()
	switch {
	case set.unique != "" || !set.id.IsZero():
		return n, nil, fmt.Errorf("Unique and WithID do not apply to steps, which are identified by name: %w", ErrInvalid)
	case set.debounce != nil:
		return n, nil, debounceConflict("Step", "workflow steps are deduplicated by name and cannot be debounced")
	case o.step.Kind != store.StepTask && (o.step.UndoWithParent || !set.at.IsZero()):
		return n, nil, fmt.Errorf("the At and UndoWithParent options apply only to steps that run a task: %w", ErrInvalid)
	case o.step.UndoWithParent && o.step.When != store.StepNow:
		return n, nil, fmt.Errorf("UndoWithParent cannot be combined with Undo or Finally: %w", ErrInvalid)
	case level > store.Level1:
		err = f.RequireLevel(ctx, level, feature)
	case !set.at.IsZero():
		err = f.RequireLevel2(ctx, "setting a step's start time with At")
	case o.step.UndoWithParent:
		err = f.RequireLevel2(ctx, "UndoWithParent")
	}
	if err != nil {
		return n, nil, err
	}

	if !set.at.IsZero() {
		o.step.At = set.at.UnixNano()
	}
	byName := set.inheritance(workerbridge.Follows(f.attempt, edition.RegisteredOptions))
	n = store.NewStep{Run: detach.Run(store.NewRun{Key: set.spec.Key, Meta: set.meta, ByName: byName, ChosenAttempts: set.chosenAttempts()}), Step: o.step}
	if n.Run.ByName != 0 && f.client.Codec() != nil {
		n.Run.ByName |= store.OwnIdentity
	}
	n.Step.Name, n.Step.Delay, n.Step.Rerun = name, int64(set.delay), o.repeat.Flags()
	n.Step.Needs = append(n.Step.Needs, workflow.FutureIDs(call.input)...)
	plainSize := len(call.input)
	if call.input, err = f.BindInput(ctx, call.input, n.Step.Needs); err != nil {
		return n, nil, err
	}
	if call.input, err = f.copyDependencies(ctx, &n.Step, call.input); err != nil {
		return n, nil, err
	}
	n.Run.Input, err = f.encodeInput(ctx, name, *call)
	// An input that only the codec takes over the limit stays accepted, or workflows that
	// have recorded such a step would fail on replay.
	if err == nil && min(plainSize, len(n.Run.Input)) > f.maxPayload {
		return n, nil, runspec.PayloadTooLarge("input", len(n.Run.Input), f.maxPayload)
	}
	spec := &set.spec
	if len(o.run) > 0 {
		spec = detach.Spec(spec)
	}
	return n, spec, f.Check(ctx, err)
}

// encodeInput encodes the input of a workflow step with the client's [Codec]. An
// input that only refers to another step's result is returned unchanged, so that
// the reference can still be resolved.
func (f *workflowAttempt) encodeInput(ctx context.Context, name string, call Call) ([]byte, error) {
	if f.client.Codec() == nil || bytes.HasPrefix(call.input, []byte(resultRefPrefix)) {
		return call.input, nil
	}
	parent, meta := f.attempt.Run(), call.meta()
	if parent.More != nil {
		meta = store.InheritMeta(parent.More.Meta, meta)
	}
	r := Run{
		Task: call.Task(), Queue: call.settings.spec.Queue, Tenant: cmp.Or(call.tenant(), parent.Spec.Tenant),
		Parent: RunID(parent.ID), Step: name, Meta: metaMap(meta),
	}
	return f.encode(ctx, r, call.input)
}

func (f *workflowAttempt) EncodeResult(ctx context.Context, value []byte) ([]byte, error) {
	if f.client.Codec() == nil {
		return value, nil
	}
	return f.encode(ctx, Current(ctx).runWithoutOptions(), value)
}

// encode encodes a payload with the client's [Codec], even if ctx is already done.
// A handler may still save results and add cleanup steps after its attempt times out
// or is canceled. The codec therefore gets a longer-lived context with ctx's values.
func (f *workflowAttempt) encode(ctx context.Context, r Run, plain []byte) ([]byte, error) {
	endCall := f.BeginCall()
	defer endCall()
	lasting, cancel := f.attempt.Lasting(ctx)
	defer cancel()
	data, err := worker.Seal(lasting, f.client.Codec(), r, plain)
	cause := context.Cause(f.attempt.Context()) //nolint:contextcheck // the attempt's context, not the caller's
	if err == nil || !errors.Is(cause, worker.ErrCanceled) && !errors.Is(cause, worker.ErrLeaseLost) {
		return data, err
	}

	final, cancel := workflow.FinalContext(ctx)
	defer cancel()
	return worker.Seal(final, f.client.Codec(), r, plain)
}

// abortUndecodable aborts the attempt because this version of the code cannot decode a
// workflow step's recorded result. Another version may succeed, so the run is
// retried without using up an attempt. On the handler's goroutine, the call exits the
// handler immediately. On other goroutines, it returns the error.
func abortUndecodable(f *workflowAttempt, step string, t reflect.Type, err error) error {
	if f.Probed() {
		return f.AbortUndecodable(step, t, err)
	}
	return f.AbortMismatch(fmt.Errorf("step %q has a result that the current code cannot read: %w", step, redactDecodeError(f.attempt, t, err)))
}

// A continueAsNewError carries a [Task.ContinueAsNew] request out of a handler.
type continueAsNewError struct{ next store.Continuation }

func (*continueAsNewError) Error() string { return "scheduler: continue as new" }

// ContinuesAsNew identifies the error to [workflow.IsContinuation].
func (*continueAsNewError) ContinuesAsNew() {}

func (f *workflowAttempt) newContinuation(ctx context.Context, call Call) (*continueAsNewError, error) {
	hasSteps, _ := f.HasSteps() // otherwise there is no cleanup, and a replay would repeat all work
	switch err := cmp.Or(call.check(f.maxPayload), reviewCall(ctx, f.client, workerbridge.EditionOf(f.attempt), &call)); {
	case usage.IsRefusal(err) && hasSteps:
		return nil, f.Refuse(ctx, opError(err, "continue as new"))
	case err != nil:
		return nil, Permanent(err)
	case call.Task() != f.attempt.Task():
		return nil, Permanent(fmt.Errorf("ContinueAsNew must use the current run's task %q: %w", f.attempt.Task(), ErrInvalid))
	case !f.attempt.Run().CanContinue():
		return nil, Permanent(fmt.Errorf("ContinueAsNew is not allowed in a step or in a run started by a schedule: %w", ErrInvalid))
	}
	if err := f.RequireLevel2(ctx, "ContinueAsNew"); err != nil {
		return nil, err
	}
	input, err := f.attempt.Seal(ctx, call.input)
	if err != nil {
		return nil, err
	}
	if err := runspec.CheckPayload(input, nil, f.maxPayload); err != nil {
		return nil, Permanent(err)
	}
	run := f.attempt.Run()
	next := chainid.Next(cmp.Or(run.Waits().Origin, run.ID), run.ID, store.RunID(NewRunID()))
	return &continueAsNewError{store.Continuation{Run: next, Fence: f.attempt.Fence(), Input: input}}, nil
}

// finish completes the attempt after its handler has returned err. continued
// reports whether [Task.ContinueAsNew] replaced the run.
func (f *workflowAttempt) finish(ctx context.Context, err error) (continued bool, _ error) {
	if c, ok := errors.AsType[*continueAsNewError](err); ok && !c.next.Run.IsZero() { // zero if replayed from an inline step
		err = f.Finish(ctx, nil, &c.next)
		return err == nil, err
	}
	return false, f.Finish(ctx, err, nil)
}

// checkAndSyncRun prepares for a lookup of run id. It returns an error if the scheduler
// cannot serve queries. The run may be a workflow step that the calling handler has
// only buffered so far; if so, the step is stored first so that the lookup finds it.
func (s *Scheduler) checkAndSyncRun(ctx context.Context, id RunID) error {
	if err := s.checkReadable(ctx); err != nil {
		return err
	}
	return workflow.SyncFor(ctx, store.RunID(id))
}

// checkAndSync returns an error if the scheduler cannot serve queries. When called
// from a handler, it also stores the workflow steps declared so far, because the
// handler may be about to query or wait for them.
func (s *Scheduler) checkAndSync(ctx context.Context) error {
	if err := s.checkReadable(ctx); err != nil {
		return err
	}
	return workflow.Sync(ctx)
}

func stepKind(r *store.Run) string {
	switch s := r.Step; {
	case s.Reply() != nil:
		return "reply"
	case r.Step.IsUpdateWait():
		return "update"
	case s.Marker, s.Kind == store.StepWatch:
		return "marker"
	case s.Kind == store.StepValue:
		return "inline"
	case s.Kind == store.StepSignal:
		return "signal"
	case s.Kind == store.StepSleep:
		return "timer"
	}
	return ""
}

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
