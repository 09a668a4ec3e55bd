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

// text returns a schedule field as a string, as the scheduler parses it: numbers
// are converted and null is empty.
func (f Fields) text(name string) (text string) {
	if json.Unmarshal(f[name], &text) != nil {
		return string(f[name])
	}
	return text
}

// resolveAlias renames the schedule field alias to its canonical name.
func (f Fields) resolveAlias(alias, name string) error {
	value, given := f[alias]
	if !given {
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
	on := scheduleTarget(prev)
	for name, to := range map[string]*string{"task": &on.Task, "queue": &on.Queue, "tenant": &on.Tenant} {
		if _, given := f[name]; given {
			*to = f.text(name)
		}
	}
	on.Queue = cmp.Or(on.Queue, scheduler.DefaultQueue)
	if len(parseSteps(f["steps"])) > 0 {
		on.Task = scheduler.StepsTask
	}
	return on
}

// pinScope writes the authorized queue and tenant into a schedule definition.
// Otherwise the task's defaults would apply, and the user may not have access to them.
func (f Fields) pinScope(on Target) {
	f["queue"], _ = json.Marshal(on.Queue)
	f["tenant"], _ = json.Marshal(on.Tenant)
}

// resetOmitted turns f into a full replacement of a schedule by setting omitted
// fields to null. The paused flag is left unchanged.
func (f Fields) resetOmitted(is *scheduler.Schedule) {
	for name := range comparableDefinition(is) {
		if f[name] == nil {
			f[name] = json.RawMessage("null")
		}
	}
	delete(f, "paused")
}

// locateFieldError makes a schedule validation error name the invalid field, such
// as "steps[1].timeout", rather than a position in body. Other errors are unchanged.
func locateFieldError(err error, body []byte) error {
	fault, ok := errors.AsType[*schedfile.Error](err)
	if !ok || fault.Field == "" {
		return err
	}
	p := problemOf(err)
	p.In, p.Detail = fault.Field, fault.Err.Error()
	if fault.Field == "steps" {
		p.In += stepPath(body, fault.Pos.Column)
	}
	return p
}
