package console

import (
	"bytes"
	"encoding/json"
	"fmt"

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
