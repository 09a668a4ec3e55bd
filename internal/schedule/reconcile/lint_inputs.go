package reconcile

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/breakage"
	"github.com/escapement-go/scheduler/internal/inputfields"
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

// lintCalls checks the task and input of a schedule, or of its steps. A stored input that the
// handler rejects was accepted by a node without that handler, or by another release.
func (p *Plan) lintCalls(sc *forecast.Schedule, describe inputLinter) (found []forecast.LintFinding) {
	calls := callsOf(sc.Spec, sc.Input)
	for _, call := range calls {
		if p.work.isSound(&call) {
			continue
		}

		var problem breakage.Problem
		if !isSpent(sc.Schedule) {
			problem = p.work.lintCall(&call)
		}

		// A schedule's input is often typed by hand, so any ignored field is suspect.
		if problem.Severity != cron.Fault && call.From == "" {
			switch text, rejected := describe(call.Spec.Task, call.Input); {
			case rejected:
				problem = breakage.Problem{Severity: cron.Fault, Rule: forecast.RuleInput, Cause: text}
			case text != "":
				problem = breakage.Problem{Severity: cron.Warning, Rule: forecast.RuleInput, Cause: text}
			}
		}
		if !problem.Found() && call.From != "" {
			problem = p.work.cfg.lintFrom(&call, calls)
		}
		if problem.Found() {
			f := cron.Finding{Severity: problem.Severity, Rule: problem.Rule, Text: problem.Cause}
			found = append(found, forecast.LintFinding{Schedule: sc.ID, Where: sc.Where, Finding: f})
		}
	}
	return found
}

// isSound reports whether this node's handler decodes the input of call and reads all its
// fields. No rule applies then, so most inputs are decoded only once.
func (l *workLinter) isSound(call *WorkflowStep) bool {
	t := l.rules(call.Spec.Task)
	if call.From != "" || t.lost.Found() || t.defaults == nil || t.defaults.InputType == nil {
		return false
	}
	return t.defaults.describeRejection(call.Spec.Task, call.Input) == "" && len(t.reads.Ignored(call.Input)) == 0
}

// lintFrom warns of a step whose handler would ignore the whole result that it is passed, as
// a command does with that of another. It needs both handlers in this process.
func (c *Config) lintFrom(step *WorkflowStep, all []WorkflowStep) breakage.Problem {
	source := &all[slices.IndexFunc(all, func(s WorkflowStep) bool { return s.Name == step.From })] // ReadSteps has checked it
	result, input := c.taskDefaults(source.Spec.Task).ResultType, c.taskDefaults(step.Spec.Task).InputType
	if result == nil || input == nil || !inputfields.Disjoint(result, input) {
		return breakage.Problem{}
	}
	cause := fmt.Sprintf(message.LintFromIgnored, step.Name, step.From, step.Spec.Task)
	return breakage.Problem{Severity: cron.Warning, Rule: forecast.RuleInput, Cause: cause}
}

// DescribeInput says whether this node's handler of a task rejects input, or ignores
// some of its fields. The text is empty if it does neither, or if there is no handler.
// A command's parameters are checked even if another process handles it.
// It names fields but no values, which the reader may not be allowed to see.
func (r *Reconciler) DescribeInput(task string, input []byte) (text string, rejected bool) {
	return r.cfg.describeInput(task, input)
}

func (c *Config) describeInput(task string, input []byte) (text string, rejected bool) {
	defaults := c.taskDefaults(task)
	if text := defaults.describeRejection(task, input); text != "" || defaults.InputType == nil {
		return text, text != ""
	}
	if ignored := inputfields.For(defaults.InputType).Ignored(input); len(ignored) > 0 {
		return fmt.Sprintf(message.InputFieldsIgnored, task, joinFields(ignored)), defaults.Strict
	}
	return "", false
}

// describeRejection says why the handler of task rejects input. It is empty if it does not.
func (t *TaskDefaults) describeRejection(task string, input []byte) (text string) {
	defer func() {
		if recover() != nil { // in the application's UnmarshalJSON
			text = fmt.Sprintf(message.InputRejected, task, "decoding it panics")
		}
	}()
	if len(input) == 0 {
		input = []byte("null")
	}

	if err := t.CheckInput(input); err != nil {
		return fmt.Sprintf(message.InputRejected, task, jsonerr.Describe(err, t.InputType))
	}
	if err := checkParams(t.Command, input); err != nil {
		return fmt.Sprintf(message.InputParamsInvalid, task, fmt.Sprintf("%.1000s", err))
	}
	return ""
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
