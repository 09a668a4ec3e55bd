package reconcile

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/jsonerr"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/schedule/forecast"
)

// ruleInput is the lint rule for inputs that do not fit their handler's type.
const ruleInput = "input"

// lintInputs checks the input of a schedule, or of its steps. A stored input that the
// handler rejects was accepted by a node without that handler, or by another release.
func (c *Config) lintInputs(sc *forecast.Schedule) (found []forecast.LintFinding) {
	steps := []WorkflowStep{{Spec: sc.Spec, Input: sc.Input}}
	if sc.Spec.Task == StepsTask {
		if w, err := ReadSteps(sc.Input); err == nil { // it was validated when it was stored
			steps = w.All
		}
	}

	for _, step := range steps {
		if step.From != "" {
			continue
		}
		text, rejected := c.describeInput(step.Spec.Task, step.Input)
		if text == "" {
			continue
		}
		f := forecast.LintFinding{Schedule: sc.ID, Where: sc.Where}
		if f.Severity, f.Rule, f.Text = cron.Warning, ruleInput, text; rejected {
			f.Severity = cron.Fault
		}
		found = append(found, f)
	}
	return found
}

// DescribeInput says whether this node's handler of a task rejects input, or ignores
// some of its fields. The text is empty if it does neither, or if there is no handler.
// It names fields but no values, which the reader may not be allowed to see.
func (r *Reconciler) DescribeInput(task string, input []byte) (text string, rejected bool) {
	return r.cfg.describeInput(task, input)
}

func (c *Config) describeInput(task string, input []byte) (text string, rejected bool) {
	defer func() {
		if recover() != nil { // in the application's UnmarshalJSON
			text, rejected = fmt.Sprintf(message.InputRejected, task, "decoding it panics"), true
		}
	}()
	if len(input) == 0 {
		input = []byte("null")
	}

	defaults := c.taskDefaults(task)
	if err := defaults.CheckInput(input); err != nil {
		return fmt.Sprintf(message.InputRejected, task, describeDecodeError(jsonerr.Redact(err, defaults.InputType))), true
	}
	if defaults.UnknownFields != nil {
		if names := defaults.UnknownFields(input); len(names) > 0 {
			return fmt.Sprintf(message.InputFieldsIgnored, task, fmt.Sprintf("%.200s", strings.Join(names, ", "))), false
		}
	}
	return "", false
}

func describeDecodeError(err error) string {
	typeErr, ok := errors.AsType[*json.UnmarshalTypeError](err)
	if !ok {
		return "a value is not valid for its type"
	}
	if typeErr.Field == "" {
		return fmt.Sprintf("got a JSON %s, expected %v", typeErr.Value, typeErr.Type)
	}
	return fmt.Sprintf("field %s is a JSON %s, expected %v", typeErr.Field, typeErr.Value, typeErr.Type)
}
