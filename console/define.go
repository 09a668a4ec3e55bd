package console

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/schedule/schedfile"
)

// Fields define a schedule. They have the names that they have in schedule files, and so do their texts.
type Fields map[string]json.RawMessage

// text returns a field as the scheduler reads it: a number is a text too, and null is none.
func (f Fields) text(name string) (text string) {
	if json.Unmarshal(f[name], &text) != nil {
		return string(f[name])
	}
	return text
}

// rename lets a field be called by another word too.
func (f Fields) rename(other, name string) error {
	value, given := f[other]
	if !given {
		return nil
	}
	if _, both := f[name]; both {
		return invalid("%s is another word for %s: give one of both", other, name)
	}
	delete(f, other)
	f[name] = value
	return nil
}

// about says what the schedule's runs will be, if it gets these fields.
func (f Fields) about(was *scheduler.Schedule) Target {
	on := Target{Schedule: was.ID, Task: was.Task, Queue: was.Queue, Tenant: was.Tenant}
	for name, to := range map[string]*string{"task": &on.Task, "queue": &on.Queue, "tenant": &on.Tenant} {
		if _, given := f[name]; given {
			*to = f.text(name)
		}
	}
	on.Queue = cmp.Or(on.Queue, scheduler.DefaultQueue)
	if len(stepsOf(f["steps"])) > 0 {
		on.Task = scheduler.StepsTask
	}
	return on
}

// target says what the schedule's runs will be.
func (in *defineInput) target(*api, *request) (Target, error) {
	if err := cmp.Or(in.Body.rename("name", "task"), in.Body.rename("payload", "input")); err != nil {
		return Target{}, err
	}
	in.id = cmp.Or(in.Body.text("id"), in.Body.text("task"))
	return in.Body.about(&scheduler.Schedule{ID: in.id}), nil
}

// define makes a schedule, or changes the one of its ID.
func (a *api) define(q *request, in defineInput) (Schedule, error) {
	q.http = q.http.WithContext(scheduler.Linearizable(q.ctx())) // another node may have made it just now
	was, err := a.lookUp(q.ctx(), in.id)
	switch {
	case errors.Is(err, scheduler.ErrNotFound) && q.http.Header.Get("If-Match") == "":
		was = scheduler.Schedule{ID: in.id}
		q.status, q.location = http.StatusCreated, "schedules/"+url.PathEscape(in.id)
	case err != nil:
		return Schedule{}, err
	case !q.scope.sees(was.Tenant, was.Queue) || q.http.Header.Get("If-None-Match") == "*":
		return Schedule{}, fmt.Errorf("%w: there is a schedule %q already", scheduler.ErrConflict, in.id)
	default: // who may make such a schedule may not change any other into it
		if err := q.authorize(ChangeSchedule, scheduleTarget(&was)); err != nil {
			return Schedule{}, err
		}
	}

	return a.setFields(q, &was, in.Body)
}

// redefine changes some fields of a schedule.
func (a *api) redefine(q *request, in scheduleBody) (Schedule, error) {
	return a.setFields(q, &in.found, in.Fields)
}

// setFields changes fields of a schedule, which has version 0 if it is not there yet.
func (a *api) setFields(q *request, was *scheduler.Schedule, fields Fields) (Schedule, error) {
	if fields == nil {
		fields = make(Fields) // of an empty body
	}

	// Who may change a schedule may not let it do everything: what it will do is asked for too.
	on, steps := fields.about(was), stepsOf(fields["steps"])
	if on.Task == scheduler.StepsTask && fields["input"] != nil {
		return Schedule{}, invalid("the schedule has steps: each has its own input")
	}
	if err := q.mayAsk(ChangeSchedule, on, steps); err != nil {
		return Schedule{}, err
	}
	before := scheduleTarget(was)
	if was.Version == 0 {
		before = Target{}
	}
	if err := cmp.Or(checkNewNames(before, on), a.matches(q, was)); err != nil {
		return Schedule{}, err
	}
	if !q.scope.all() { // the defaults of a task may be out of scope
		fields.runAs(on)
		for _, s := range steps {
			if s != nil { // else the scheduler refuses it
				s.runAs(s.step(on))
			}
		}
		if len(steps) > 0 {
			fields["steps"], _ = encode(steps)
		}
	}
	if err := fields.unmask(was); err != nil {
		return Schedule{}, err
	}

	body, err := encode(fields)
	if err != nil {
		return Schedule{}, err
	}
	version := 0
	if q.http.Header.Get("If-Match") != "" {
		version = was.Version
	}
	err = a.s.DefineSchedule(q.ctx(), was.ID, version, body)
	if errors.Is(err, scheduler.ErrConflict) && version != 0 {
		if is, gone := a.lookUp(q.ctx(), was.ID); gone == nil {
			err = cmp.Or(a.matches(q, &is), err) // somebody was quicker
		}
	}
	return a.changed(q, was.ID, inField(err, body))
}

// runAs writes down whose the runs are.
func (f Fields) runAs(on Target) {
	f["queue"], _ = json.Marshal(on.Queue)
	f["tenant"], _ = json.Marshal(on.Tenant)
}

// inField says in which field of a definition a fault is, and leaves out at which byte.
func inField(err error, body []byte) error {
	fault, ok := errors.AsType[*schedfile.Error](err)
	if !ok || fault.Field == "" {
		return err
	}
	p := problemOf(err)
	p.In, p.Detail = fault.Field, fault.Err.Error()
	if fault.Field == "steps" {
		p.In += placeInSteps(body, fault.Pos.Column)
	}
	return p
}

// definition returns what defines a schedule, without its secrets.
func (a *api) definition(q *request, s *scheduler.Schedule) (fields Fields, err error) {
	if err = json.Unmarshal(a.maskJSON(s.Task, s.Definition()), &fields); err != nil {
		return nil, fmt.Errorf("read the definition: %w", err)
	}
	on := scheduleTarget(s)
	if fields["steps"] != nil {
		fields["steps"] = a.shownSteps(q.authorize, on, fields["steps"])
	}
	if fields["input"] != nil && q.authorize(ReadInput, on) != nil {
		fields["input"] = json.RawMessage(hidden)
	}
	return fields, nil
}

// unmask puts back what a client was not shown: where it sends a mask, the value stays that the schedule has there.
func (f Fields) unmask(was *scheduler.Schedule) error {
	stored := make(Fields)
	if was.Version != 0 {
		if err := json.Unmarshal(was.Definition(), &stored); err != nil {
			return fmt.Errorf("read the definition: %w", err)
		}
	}
	for name, value := range f {
		old := stored[name]
		if task := f.text("task"); task != "" && task != was.Task {
			old = nil // another task may show what this one hides
		}
		put := unmask
		if name == "steps" {
			put = unmaskSteps
		}
		whole, err := put(value, old)
		if err != nil {
			return &Problem{Type: problemType + "invalid", Title: "That can never be accepted", Status: http.StatusBadRequest, Detail: err.Error(), In: name}
		}
		f[name] = whole
	}
	return nil
}

// unmask returns a value as it was sent, with what was stored in the place of each mask.
func unmask(sent, stored json.RawMessage) (json.RawMessage, error) {
	dec := json.NewDecoder(bytes.NewReader(sent))
	dec.UseNumber()
	var out bytes.Buffer
	from := int64(0) // what is before it is in out
	_, err := unmaskValue(dec, stored, func(start, end int64, value json.RawMessage) {
		// The decoder has not counted yet what is between two values.
		start += int64(len(sent[start:]) - len(bytes.TrimLeft(sent[start:], ":, \t\r\n")))
		out.Write(sent[from:start])
		out.Write(value)
		from = end
	})
	out.Write(sent[from:])
	return out.Bytes(), err
}

// unmaskValue reads a value and tells found of each mask in it: where it begins and ends, and what was stored there. It reports
// whether all else is as it was stored.
func unmaskValue(dec *json.Decoder, stored json.RawMessage, found func(start, end int64, value json.RawMessage)) (same bool, err error) {
	start := dec.InputOffset()
	token, err := dec.Token()
	if err != nil {
		return false, err
	}

	switch token {
	case masked:
		if stored == nil {
			return false, errors.New(masked + " stands for a secret that is not shown, and there was none in this place: write it out")
		}
		found(start, dec.InputOffset(), stored)
		return true, nil
	case json.Delim('{'):
		same, err = unmaskFields(dec, stored, found)
	case json.Delim('['):
		same, err = unmaskList(dec, stored, found)
	default:
		return sameScalar(token, stored), nil
	}
	if err == nil {
		_, err = dec.Token() // the closing bracket
	}
	return same, err
}

func unmaskFields(dec *json.Decoder, stored json.RawMessage, found func(start, end int64, value json.RawMessage)) (same bool, err error) {
	var parts map[string]json.RawMessage
	_ = json.Unmarshal(stored, &parts) // what had another form has no parts
	n := 0
	for same = true; dec.More(); n++ {
		name, err := dec.Token()
		if err != nil {
			return false, err
		}
		alike, err := unmaskValue(dec, parts[fmt.Sprint(name)], found)
		if err != nil {
			return false, err
		}
		same = same && alike
	}
	return same && n == len(parts), nil
}

// unmaskList puts back the secrets of a list. What is in a list has no name, so a secret goes back only into a value that is in its
// old place and is otherwise unchanged: else the values could have been moved, and each would get the secret of another.
func unmaskList(dec *json.Decoder, stored json.RawMessage, found func(start, end int64, value json.RawMessage)) (same bool, err error) {
	var parts []json.RawMessage
	_ = json.Unmarshal(stored, &parts)

	n, secrets := 0, false
	for same = true; dec.More(); n++ {
		var part json.RawMessage
		if n < len(parts) {
			part = parts[n]
		}

		secret := false
		alike, err := unmaskValue(dec, part, func(start, end int64, value json.RawMessage) {
			secret = true
			found(start, end, value)
		})
		if err != nil {
			return false, err
		}
		if secret && !alike {
			return false, fmt.Errorf("%s stands for a secret that is not shown, and value %d of the list was another one: write it out", masked, n+1)
		}
		same, secrets = same && alike, secrets || secret
	}
	if secrets && n != len(parts) { // one may have gone from the middle
		return false, fmt.Errorf("%s stands for a secret that is not shown, and the list had %d values, not %d: write it out", masked, len(parts), n)
	}
	return same && n == len(parts), nil
}

// sameScalar reports whether a text, a number, true, false or null is the stored value.
func sameScalar(token json.Token, stored json.RawMessage) bool {
	dec := json.NewDecoder(bytes.NewReader(stored))
	dec.UseNumber()
	was, err := dec.Token()
	return err == nil && was == token
}
