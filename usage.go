package scheduler

import (
	"context"
	"fmt"
	"log/slog"
	"reflect"
	"slices"
	"sync"

	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/internal/edition"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/schedule/reconcile"
	"github.com/escapement-go/scheduler/internal/telemetry"
	"github.com/escapement-go/scheduler/internal/usage"
	"github.com/escapement-go/scheduler/internal/workflow"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// reporterOf returns the reporter of the scheduler or remote worker that c belongs to, or
// else of the one that executes the handler of ctx. c may be nil.
func reporterOf(ctx context.Context, c Client) *usage.Reporter {
	for _, client := range []Client{c, handlerClient(ctx)} {
		if get := extensionsOf(client).Usage; get != nil && get() != nil {
			return get()
		}
	}
	return defaultReporter()
}

func (s *Scheduler) reporter() *usage.Reporter {
	if s == nil {
		return nil
	}
	return componentsOf(s).cfg.Usage
}

// defaultReporter serves remote clients and outboxes, which have no logger.
var defaultReporter = sync.OnceValue(func() *usage.Reporter {
	r := new(usage.Reporter)
	r.Start(slog.New(telemetry.Standard(slog.LevelWarn)))
	return r
})

func handlerClient(ctx context.Context) (c Client) {
	if x := worker.Current(ctx); x != nil {
		c, _ = x.Host().(Client)
	}
	return c
}

// newReviewedEnqueue is [newEnqueue] after [reviewCalls], for a client of another package.
func newReviewedEnqueue(ctx context.Context, client any, ed edition.Edition, calls []Call, maxPayload int, fromLocalHandler bool) (*store.Enqueue, error) {
	c, _ := client.(Client)
	if err := reviewCalls(ctx, c, ed, calls); err != nil {
		return nil, err
	}
	e, err := newEnqueue(ctx, ed, calls, maxPayload, fromLocalHandler)
	if err == nil {
		reviewReplay(ctx, calls, e)
	}
	return e, err
}

// reviewReplay warns if a workflow's replay creates one of the runs of e again.
func reviewReplay(ctx context.Context, calls []Call, e *store.Enqueue) {
	position, between := workflow.BetweenSteps(ctx)
	if !between {
		return
	}
	for i := range e.Runs {
		if n := &e.Runs[i]; n.ID.IsZero() && n.Unique == "" && n.Debounce == nil {
			reporterOf(ctx, nil).WorkflowEnqueue(worker.Current(ctx).Run(), position, calls[i].Task(), calls[i].input)
			return
		}
	}
}

// retrySelected is [Scheduler.RetryNow] for a run that f selected. It warns if that ends
// a delay although f names no state.
func retrySelected(ctx context.Context, s *Scheduler, f *RunFilter, id RunID) error {
	if len(f.States) > 0 || f.Retrying {
		return s.RetryNow(ctx, id)
	}

	n := componentsOf(s).node
	before := n.Runs.InMemory(store.RunID(id))
	wall, elapsed := n.Replica.Now()
	err := s.RetryNow(ctx, id)
	if err == nil && usage.IsDelayed(before, wall, elapsed) {
		s.reporter().Effect(before.Spec.Task, message.UsageDelaySkipped, before.Spec.Task)
	}
	return err
}

// newReviewedDefinition is [newDefinition] followed by [reviewCall].
func newReviewedDefinition(ctx context.Context, c Client, s ScheduleSpec) (*reconcile.ScheduleDefinition, error) {
	d, err := newDefinition(s.ID, s.When, s.Call, s.Options)
	if err != nil {
		return d, err
	}
	ed := clientEdition(c)
	d.Schedule.SkipsDrain = ed.Has(edition.DrainIsOutage)
	return d, reviewCall(ctx, c, ed, scheduledCall(s.Call, s.Options))
}

// reviewCalls is [reviewCall] for the calls of an enqueue.
func reviewCalls(ctx context.Context, c Client, ed edition.Edition, calls []Call) error {
	for i := range calls {
		if err := reviewCall(ctx, c, ed, &calls[i]); err != nil {
			return opError(err, "enqueue %q", calls[i].Task())
		}
	}
	return nil
}

// reviewCall reports the probable mistakes of a call that is about to be stored through c.
// It returns an error only if ed refuses one, or with [WithStrictValues].
func reviewCall(ctx context.Context, c Client, ed edition.Edition, call *Call) error {
	if !needsReview(call) {
		return nil
	}

	var registered *store.TaskDefaults
	if local, ok := bridge.As[interface{ embedded() *Scheduler }](c); ok && call.settings.byName() != 0 {
		if s := local.embedded(); s.check() == nil {
			registered = componentsOf(s).node.Replica.TaskDefaults(call.Task())
		}
	}
	return reportCall(reporterOf(ctx, c), ed, call, registered)
}

func needsReview(call *Call) bool {
	if call.err != nil || call.settings == nil {
		return false
	}
	set := call.settings
	mayRaise := set.replacedAttempts < set.spec.Retry.Attempts || set.byName() != 0
	return call.loss != nil || set.replacedAttempts != 0 && mayRaise
}

// reportCall passes the probable mistakes of a call to r. registered is nil if the defaults
// of its task are unknown.
func reportCall(r *usage.Reporter, ed edition.Edition, call *Call, registered *store.TaskDefaults) error {
	set := call.settings
	before, after, once := set.replacedAttempts, set.spec.Retry.Attempts, set.spec.AtMostOnce
	if set.byName() != 0 && registered != nil && registered.Spec != nil {
		before, once = min(before, registered.Spec.Retry.Attempts), once || registered.Spec.AtMostOnce
	}
	if before != 0 && before < after && !once {
		if err := r.DiscardingOption(ed, call.Task(), message.LintAttemptsRaised, call.Task(), before, after); err != nil {
			return err
		}
	}
	return r.InputLoss(ed, call.Task(), call.loss)
}

// scheduledCall returns call with the run options among those of its schedule.
func scheduledCall(call Call, opts []ScheduleOption) *Call {
	var b scheduleBuilder
	for _, o := range opts {
		if o != nil {
			o.applySchedule(&b)
		}
	}
	return new(call.with(b.runOpts))
}

// A declaredCall is the call of a [WithSchedule] option.
type declaredCall struct {
	schedule string
	call     *Call
}

// noteCall records a schedule's call for [reportOptions], which runs after all options.
func (c *schedulerConfig) noteCall(schedule string, call *Call) {
	if needsReview(call) {
		c.calls = append(slices.Clip(c.calls), declaredCall{schedule, call})
	}
}

// noteReplaced records whether an option discards the value of an earlier one. The options
// of a dry run, such as [Scheduler.Check], may override those of New.
func (c *schedulerConfig) noteReplaced(option string, replaced bool) {
	if isDryRun := c.Usage != nil; replaced && !isDryRun {
		c.replaced = append(slices.Clip(c.replaced), option)
	}
}

// sameCodec reports whether a and b are certain to be the same. == may panic.
func sameCodec(a, b Codec) bool { return reflect.ValueOf(a).Comparable() && a == b }

// reportOptions passes the probable mistakes in c to r, and returns those that are errors.
func reportOptions(r *usage.Reporter, c *schedulerConfig) (errs []error) {
	discards := func(name, format string, args ...any) {
		if err := r.DiscardingOption(c.Edition, name, format, args...); err != nil {
			errs = append(errs, err)
		}
	}
	for _, option := range c.replaced {
		discards(option, message.LintOptionReplaced, option)
	}

	switch limits := Retention(c.Retention); {
	case limits == Retention{}: // keeps everything on purpose
	case limits.MaxAge > 0 || limits.MaxBytes > 0:
	case limits.MaxRuns == 0:
		discards("", message.LintRunsKeptForever)
	case limits.MaxTicks == 0:
		discards("", message.LintTicksKeptForever)
	}

	for _, d := range c.calls {
		var registered *store.TaskDefaults
		if base := c.taskDefaults[d.call.Task()]; base != nil {
			registered = base.asDefaults()
		}
		if err := reportCall(r, c.Edition, d.call, registered); err != nil {
			errs = append(errs, fmt.Errorf("schedule %q: %w", d.schedule, err))
		}
	}
	return errs
}

// lintUsage returns the warnings of this process so far, and those that the options in
// declared would add.
func lintUsage(c *schedulerConfig, declared []Option) (found []Finding, errs []error) {
	all := c.clone()
	for _, o := range declared {
		o.applyScheduler(all)
	}

	r := c.Usage.DryRun()
	errs = append(reportOptions(r, all), all.checkTimeouts()...)
	for _, w := range r.Warnings() {
		severity := Warning
		if w.Rule == usage.RuleEffect {
			severity = Note
		}
		found = append(found, Finding{Finding: cron.Finding{Severity: severity, Rule: cron.Rule(w.Rule), Text: w.Text}})
	}
	return found, errs
}
