package console

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"

	"github.com/escapement-go/scheduler"
)

// A schedule may define steps instead of a task. Each step enqueues its own runs,
// so each is authorized and redacted separately.

// parseSteps decodes a schedule's workflow steps. It ignores errors, which the
// scheduler reports more precisely.
func parseSteps(list json.RawMessage) (steps []Fields) {
	_ = json.Unmarshal(list, &steps)
	return steps
}

func (f Fields) stepTarget(schedule Target) Target {
	return f.targetAfter(&scheduler.Schedule{ID: schedule.Schedule})
}

// stepScopes holds, by name and task, those of the fields queue and tenant that each step of
// a schedule takes from its task.
type stepScopes map[[2]string]Fields

func inheritedScopes(s *scheduler.Schedule) stepScopes {
	if s.Task != scheduler.StepsTask {
		return nil
	}

	scopes := make(stepScopes)
	byStep, _ := s.Inherited["steps"].(map[string]any)
	for _, step := range parseSteps(comparableDefinition(s)["steps"]) {
		options, _ := byStep[step.text("name")].(map[string]any)
		var inherited Target
		inherited.Queue, _ = options["queue"].(string)
		inherited.Tenant, _ = options["tenant"].(string)

		scope := make(Fields)
		scope.pinScope(inherited, step)
		scopes[step.stepKey()] = scope
	}
	return scopes
}

func (f Fields) stepKey() [2]string { return [2]string{f.text("name"), f.text("task")} }

// complete returns copies of steps with the queues and tenants that they go on inheriting.
func (scopes stepScopes) complete(steps []Fields) (complete []Fields) {
	for _, step := range steps {
		f := make(Fields)
		maps.Copy(f, scopes[step.stepKey()])
		maps.Copy(f, step)
		complete = append(complete, f)
	}
	return complete
}

// authorizeWithSteps checks scope and permission for a resource and each of its
// workflow steps.
func (q *apiRequest) authorizeWithSteps(action Action, target Target, steps []Fields) error {
	targets := []Target{target}
	for _, s := range steps {
		targets = append(targets, s.stepTarget(target))
	}
	for _, target := range targets {
		if !q.scope.contains(target.Tenant, target.Queue) {
			return fmt.Errorf("%w: tenant %q or queue %q is outside your scope", errForbidden, target.Tenant, target.Queue)
		}
		if err := q.authorize(action, target); err != nil {
			return err
		}
	}
	return nil
}

// stepPath converts an error position in a schedule definition to a path within its
// "steps" array, such as "[1].timeout". definition is one line of JSON, and column
// starts at 1.
func stepPath(definition []byte, column int) string {
	var skipped json.RawMessage
	dec := json.NewDecoder(bytes.NewReader(definition))
	_, _ = dec.Token() // the JSON is well formed
	for dec.More() {
		if name, _ := dec.Token(); name != "steps" {
			_ = dec.Decode(&skipped)
			continue
		}

		_, _ = dec.Token()
		for i := 0; dec.More(); i++ {
			step := fmt.Sprintf("[%d]", i)
			if open, _ := dec.Token(); open != json.Delim('{') || int(dec.InputOffset()) >= column {
				return step
			}
			for dec.More() {
				field, _ := dec.Token()
				if _ = dec.Decode(&skipped); int(dec.InputOffset()) >= column {
					return fmt.Sprintf("%s.%v", step, field)
				}
			}
			_, _ = dec.Token()
		}
		break
	}
	return ""
}
