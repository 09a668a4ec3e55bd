package scheduler

import (
	"fmt"
	"reflect"
	"slices"

	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/usage"
	"github.com/escapement-go/scheduler/store"
)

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

// noteReplaced records whether an option discards the value of an earlier one.
func (c *schedulerConfig) noteReplaced(option string, replaced bool) {
	if replaced {
		c.replaced = append(slices.Clip(c.replaced), option)
	}
}

// sameCodec reports whether a and b are certain to be the same. == may panic.
func sameCodec(a, b Codec) bool { return reflect.ValueOf(a).Comparable() && a == b }

// reportOptions passes the probable mistakes in c to r, and returns those that are errors.
func reportOptions(r *usage.Reporter, c *schedulerConfig) (errs []error) {
	for _, option := range c.replaced {
		r.Option(option, message.LintOptionReplaced, option)
	}

	switch limits := Retention(c.Retention); {
	case limits == Retention{}: // keeps everything on purpose
	case limits.MaxAge > 0 || limits.MaxBytes > 0:
	case limits.MaxRuns == 0:
		r.Option("", message.LintRunsKeptForever)
	case limits.MaxTicks == 0:
		r.Option("", message.LintTicksKeptForever)
	}

	for _, d := range c.calls {
		var registered *store.TaskDefaults
		if base := c.taskDefaults[d.call.Task()]; base != nil {
			registered = base.asDefaults()
		}
		if err := reportCall(r, d.call, registered); err != nil {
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
	all.replaced = c.replaced // a caller may pass the options of New again

	r := c.Usage.DryRun()
	errs = reportOptions(r, all)
	for _, w := range r.Warnings() {
		found = append(found, Finding{Finding: cron.Finding{Severity: Warning, Rule: cron.Rule(w.Rule), Text: w.Text}})
	}
	return found, errs
}
