package console

import (
	"cmp"
	"encoding/json"
	"errors"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/schedule/schedfile"
)

// Fields is a schedule definition, with the field names and values used in schedule files.
type Fields map[string]json.RawMessage

// text returns a field as a string. Like the scheduler, it reads 5 as "5" and null as "".
func (f Fields) text(name string) (text string) {
	if json.Unmarshal(f[name], &text) != nil {
		return string(f[name])
	}
	return text
}

// resolveAlias renames the schedule field alias to its canonical name.
func (f Fields) resolveAlias(alias, name string) error {
	value, ok := f[alias]
	if !ok {
		return nil
	}
	if _, both := f[name]; both {
		return invalid("%s is an alias of %s; set only one", alias, name)
	}
	delete(f, alias)
	f[name] = value
	return nil
}

// targetAfter returns the task, queue and tenant that schedule prev will have after
// the edit f, so that access to them can be checked.
func (f Fields) targetAfter(prev *scheduler.Schedule) Target {
	target := scheduleTarget(prev)
	for name, field := range map[string]*string{"task": &target.Task, "queue": &target.Queue, "tenant": &target.Tenant} {
		if _, ok := f[name]; ok {
			*field = f.text(name)
		}
	}
	target.Queue = cmp.Or(target.Queue, scheduler.DefaultQueue)
	if len(parseSteps(f["steps"])) > 0 {
		target.Task = scheduler.StepsTask
	}
	return target
}

// pinScope writes target's queue and tenant into the schedule definition f. Otherwise
// the task's default queue and tenant would apply, which may be outside the user's scope.
// It skips the fields in unchanged, whose current values were authorized.
func (f Fields) pinScope(target Target, unchanged Fields) {
	for name, value := range map[string]string{"queue": target.Queue, "tenant": target.Tenant} {
		if unchanged[name] == nil {
			f[name], _ = json.Marshal(value)
		}
	}
}

// unchangedScope returns those of the fields queue and tenant of prev that the patch f keeps.
func (f Fields) unchangedScope(prev *scheduler.Schedule) Fields {
	if prev.Version == 0 || f.targetAfter(prev).Task != prev.Task {
		return nil
	}
	scope := make(Fields)
	scope.pinScope(scheduleTarget(prev), f)
	return scope
}

// revealKeys restores the concurrency key of the masked definition f and of its steps from
// stored, unless mask, which may be nil, hides it. The field is named like a secret, but
// every run shows it.
func (f Fields) revealKeys(stored Fields, mask func(task, field string) bool) {
	if mask != nil && mask(cmp.Or(stored.text("task"), scheduler.StepsTask), "key") {
		return
	}
	if stored["key"] != nil {
		f["key"] = stored["key"]
	}

	steps, storedSteps := parseSteps(f["steps"]), parseSteps(stored["steps"])
	for i, step := range steps {
		step.revealKeys(storedSteps[i], mask)
	}
	if len(steps) > 0 {
		f["steps"] = encodeOrMask(steps)
	}
}

// resetOmitted turns f into a full replacement of a schedule by setting omitted
// fields to null. The paused flag is left unchanged.
func (f Fields) resetOmitted(current *scheduler.Schedule) {
	for name := range comparableDefinition(current) {
		if f[name] == nil {
			f[name] = json.RawMessage("null")
		}
	}
	delete(f, "paused")
}

// locateFieldError makes a schedule validation error name the invalid field, such
// as "steps[1].timeout", rather than a position in body. Other errors are unchanged.
func locateFieldError(err error, body []byte) error {
	fieldErr, ok := errors.AsType[*schedfile.Error](err)
	if !ok || fieldErr.Field == "" {
		return err
	}
	p := toProblem(err)
	p.In, p.Detail = fieldErr.Field, fieldErr.Err.Error()
	if fieldErr.Field == "steps" {
		p.In += stepPath(body, fieldErr.Pos.Column)
	}
	return p
}
