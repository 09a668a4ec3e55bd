package reconcile

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/breakage"
	"github.com/escapement-go/scheduler/internal/inputfields"
	"github.com/escapement-go/scheduler/internal/schedule/forecast"
)

// withGaps returns the problems of an input, given the one that Lint finds, if any. For a
// build that is not deployed, it adds those of the fields that the input would leave zero.
func (l *workLinter) withGaps(found breakage.Problem, task string, input []byte) (all []breakage.Problem) {
	if found.Found() {
		all = append(all, found)
	}
	t := l.rules(task)
	if l.deployed || t.defaults == nil || t.defaults.InputType == nil {
		return all
	}
	if !t.fieldsChanged && (!t.nullsChanged || !bytes.Contains(input, []byte("null"))) {
		return all
	}

	report := func(severity cron.Severity, code string, fields []inputfields.Field, cause, remedy string) {
		if len(fields) > 0 {
			all = append(all, breakage.Problem{
				Name: breakage.FieldsName(code, task, inputfields.Names(fields)), Severity: severity, Rule: forecast.RuleInput,
				Task: task, Cause: fmt.Sprintf(cause, task, joinFields(fields)), Remedy: remedy,
			})
		}
	}
	gaps := inputfields.FindGaps(t.defaults.InputType, input)
	lost, doubtful := t.classifyNulls(gaps.Null)
	report(cron.Fault, "input-null", lost,
		"the handler of task %q reads null as zero in input fields that are no longer pointers: %s", "keep each field a pointer until this work has finished")
	report(cron.Warning, "input-null", doubtful,
		"the handler of task %q reads null as zero in these input fields: %s", "if a field was a pointer, keep it one until this work has finished")

	if found.Severity != cron.Fault { // a renamed field would be reported twice
		report(cron.Warning, "input-lacks", slices.DeleteFunc(gaps.Absent, t.predatesBuild),
			"the handler of task %q has new input fields that stored inputs lack: %s", "make sure that the handler accepts their zero values")
	}
	return all
}

// classifyNulls returns the fields that could be nil in a release that the build replaces, and
// those for which that is not recorded. A client may always have sent null for the others.
func (t *taskRules) classifyNulls(fields []inputfields.Field) (lost, doubtful []inputfields.Field) {
	for _, f := range fields {
		wasNullable, recorded := false, !t.unknown
		for _, r := range t.last {
			nullable, known := r.Nullable(f)
			wasNullable, recorded = wasNullable || nullable, recorded && known
		}
		if wasNullable {
			lost = append(lost, f)
		} else if !recorded {
			doubtful = append(doubtful, f)
		}
	}
	return lost, doubtful
}

// predatesBuild reports whether every release that the build replaces read f.
func (t *taskRules) predatesBuild(f inputfields.Field) bool {
	return !slices.ContainsFunc(t.last, func(r *inputfields.Reader) bool { return !r.Reads(f) })
}

// checkCall is [workLinter.lintCall] with [workLinter.withGaps].
func (l *workLinter) checkCall(call *WorkflowStep) []breakage.Problem {
	if !l.examines(call.Spec) {
		return nil
	}
	return l.withGaps(l.lintCall(call), call.Spec.Task, call.Input)
}
