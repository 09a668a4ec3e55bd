package reconcile

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/jsonerr"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/schedule/forecast"
	"github.com/escapement-go/scheduler/internal/taskinfo"
	"github.com/escapement-go/scheduler/store"
)

// maxLeaderQueries limits the distinct inputs that one dry run sends to the leader.
const maxLeaderQueries = 200

// An inputLinter checks an input like [Reconciler.DescribeInput].
type inputLinter func(task string, input []byte) (text string, rejected bool)

// inputLinter returns the check of one dry run. It queries the leader about tasks without
// a local handler, so that an observer reports the same.
func (r *Reconciler) inputLinter(ctx context.Context, c *Config, useLeader bool) inputLinter {
	reports := make(map[[2]string]*node.TaskReport)
	return func(task string, input []byte) (string, bool) {
		key := [2]string{task, string(input)}
		if useLeader && reports[key] == nil && c.localTask(task) == nil {
			reports[key] = r.node.QueryLeader(ctx, node.TaskQuery{Task: task, Input: input})
			useLeader = reports[key] != nil && len(reports) < maxLeaderQueries
		}
		if report := reports[key]; report != nil {
			return report.InputProblem, report.InputRejected
		}
		return c.describeInput(task, input)
	}
}

// lint checks the input of a schedule, or of its steps. A stored input that the
// handler rejects was accepted by a node without that handler, or by another release.
func (describe inputLinter) lint(sc *forecast.Schedule) (found []forecast.LintFinding) {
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
		text, rejected := describe(step.Spec.Task, step.Input)
		if text == "" {
			continue
		}
		f := forecast.LintFinding{Schedule: sc.ID, Where: sc.Where}
		if f.Severity, f.Rule, f.Text = cron.Warning, forecast.RuleInput, text; rejected {
			f.Severity = cron.Fault
		}
		found = append(found, f)
	}
	return found
}

// DescribeInput says whether this node's handler of a task rejects input, or ignores
// some of its fields. The text is empty if it does neither, or if there is no handler.
// A command's parameters are checked even if another process handles it.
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
	if err := checkParams(defaults.Command, input); err != nil {
		return fmt.Sprintf(message.InputParamsInvalid, task, fmt.Sprintf("%.1000s", err)), true
	}
	if defaults.UnknownFields != nil {
		if names := defaults.UnknownFields(input); len(names) > 0 {
			return fmt.Sprintf(message.InputFieldsIgnored, task, fmt.Sprintf("%.200s", strings.Join(names, ", "))), defaults.Strict
		}
	}
	return "", false
}

func checkParams(command *store.CommandInfo, input []byte) error {
	if command == nil {
		return nil
	}
	var in struct{ Params map[string]string }
	if err := json.Unmarshal(input, &in); err != nil {
		return errors.New(`want an object such as {"params": {"name": "text"}}`)
	}
	return taskinfo.CheckParams(taskinfo.Patterns(command), in.Params)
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
