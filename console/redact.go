package console

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/redact"
	"github.com/escapement-go/scheduler/internal/secret"
)

// redactor removes secrets and unauthorized inputs from responses.
type redactor struct {
	config *Config
}

// newRedactor returns the redactor for the response to r. If a hub forwarded r, it also
// masks the fields that the hub masks.
func newRedactor(c *Config, r *http.Request) *redactor {
	caller := hubCallerOf(r)
	if caller == nil || !caller.Masks {
		return &redactor{c}
	}
	both := *c
	both.Mask = func(task, field string) bool {
		return c.Mask != nil && c.Mask(task, field) || !caller.permits(hubQuestion{On: Target{Task: task}, Field: field})
	}
	return &redactor{&both}
}

// masked is the placeholder for a redacted value.
const (
	masked     = redact.Placeholder
	maskedJSON = `"` + masked + `"`
)

// maskJSON replaces the values of secret fields and preserves all other bytes, so
// large numbers keep their precision.
func (rd *redactor) maskJSON(task string, data json.RawMessage) json.RawMessage {
	isSecret := func(field string) bool {
		return secret.IsField(field) || rd.config.Mask != nil && rd.config.Mask(task, field)
	}

	if !bytes.ContainsRune(data, '{') {
		return data
	}

	dec := json.NewDecoder(bytes.NewReader(data))
	dec.UseNumber()
	var out bytes.Buffer
	copied := int64(0) // bytes before this offset are already in out
	if err := findSecrets(dec, isSecret, func(start, end int64) {
		// InputOffset precedes the colon and whitespace.
		start += int64(len(data[start:]) - len(bytes.TrimLeft(data[start:], ": \t\r\n")))
		out.Write(data[copied:start])
		out.WriteString(maskedJSON)
		copied = end
	}); err != nil {
		return json.RawMessage(maskedJSON) // unparsable data might contain secrets
	}

	if copied == 0 {
		return data
	}
	out.Write(data[copied:])
	return out.Bytes()
}

// findSecrets reads one JSON value and calls found with the byte range of each secret.
func findSecrets(dec *json.Decoder, isSecret func(field string) bool, found func(start, end int64)) error {
	token, err := dec.Token()
	if err != nil {
		return err
	}

	switch token {
	case json.Delim('{'):
		for dec.More() {
			name, err := dec.Token()
			if err != nil {
				return err
			}

			// A secret object is masked whole, so nested secrets are not reported.
			start := dec.InputOffset()
			nestedFound := found
			if isSecret(fmt.Sprint(name)) {
				nestedFound = func(int64, int64) {}
			}
			if err := findSecrets(dec, isSecret, nestedFound); err != nil {
				return err
			}
			if isSecret(fmt.Sprint(name)) {
				found(start, dec.InputOffset())
			}
		}
	case json.Delim('['):
		for dec.More() {
			if err := findSecrets(dec, isSecret, found); err != nil {
				return err
			}
		}
	default:
		return nil
	}

	_, err = dec.Token() // the closing bracket
	return err
}

// redactChange redacts a difference between two versions of a schedule.
func (rd *redactor) redactChange(q *apiRequest, prev, next Target, c scheduler.Change) Change {
	out := Change{Field: c.Field, From: masked, To: masked}
	if secret.IsField(c.Field) || rd.config.Mask != nil && rd.config.Mask(next.Task, c.Field) {
		return out
	}
	if c.Field != "input" {
		out.From, out.To = rd.maskJSONOrText(prev.Task, c.From), rd.maskJSONOrText(next.Task, c.To)
		return out
	}
	if q.authorize(ReadInput, prev) == nil {
		out.From = string(rd.redactInput(q.authorize, prev, json.RawMessage(c.From)))
	}
	if q.authorize(ReadInput, next) == nil {
		out.To = string(rd.redactInput(q.authorize, next, json.RawMessage(c.To)))
	}
	return out
}

func (rd *redactor) maskJSONOrText(task, text string) string {
	if json.Valid([]byte(text)) {
		return string(rd.maskJSON(task, json.RawMessage(text)))
	}
	return maskText(text)
}

// payloadReader returns a function that returns a run's input and result, redacted.
// Both are nil if the user who sent r may not read them.
func (rd *redactor) payloadReader(r *http.Request) func(*scheduler.Run) (input, result json.RawMessage) {
	canRead := rd.config.runAuthorizer(r, ReadInput)
	authorize := func(action Action, target Target) error { return rd.config.authorize(r, action, target) }
	return func(run *scheduler.Run) (input, result json.RawMessage) {
		if !canRead(run) {
			return nil, nil
		}
		return rd.redactInput(authorize, runTarget(run), secret.MaskOutputs(run.Input)), rd.maskJSON(run.Task, secret.MaskOutputs(run.Result))
	}
}

// redactInput masks the secrets in a run's input. If the input lists workflow steps
// ([scheduler.StepsTask]), each step is redacted by the rules of its own task.
func (rd *redactor) redactInput(authorize func(Action, Target) error, target Target, input json.RawMessage) json.RawMessage {
	input = rd.maskJSON(target.Task, input)
	var fields Fields
	if target.Task != scheduler.StepsTask || json.Unmarshal(input, &fields) != nil || fields["steps"] == nil {
		return input
	}
	fields["steps"] = rd.redactSteps(authorize, target, fields["steps"], nil)
	return encodeOrMask(fields)
}

// redactSteps masks secrets in workflow steps, and inputs that the user may not read.
func (rd *redactor) redactSteps(authorize func(Action, Target) error, target Target, list json.RawMessage, inherited stepScopes) json.RawMessage {
	steps := parseSteps(list)
	for i, complete := range inherited.complete(steps) {
		s, stepTarget := steps[i], complete.stepTarget(target)
		for name, value := range s {
			s[name] = rd.maskJSON(stepTarget.Task, value)
		}
		if s["input"] != nil && authorize(ReadInput, stepTarget) != nil {
			s["input"] = json.RawMessage(maskedJSON)
		}
	}
	return encodeOrMask(steps)
}

func (rd *redactor) redactDefinition(q *apiRequest, s *scheduler.Schedule) (fields Fields, err error) {
	if err = json.Unmarshal(rd.maskJSON(s.Task, s.Definition()), &fields); err != nil {
		return nil, fmt.Errorf("decode schedule definition: %w", err)
	}
	fields.revealKeys(comparableDefinition(s), rd.config.Mask)
	target := scheduleTarget(s)
	if fields["steps"] != nil {
		fields["steps"] = rd.redactSteps(q.authorize, target, fields["steps"], inheritedScopes(s))
	}
	if fields["input"] != nil && q.authorize(ReadInput, target) != nil {
		fields["input"] = json.RawMessage(maskedJSON)
	}
	return fields, nil
}

// redactInherited masks the secrets in the metadata that a schedule of task, or one of its
// steps, inherits.
func (rd *redactor) redactInherited(task string, options map[string]any) map[string]any {
	if options["meta"] == nil && options["steps"] == nil {
		return options
	}
	masked := maps.Clone(options)
	for _, name := range []string{"meta", "steps"} {
		if value := options[name]; value != nil {
			_ = json.Unmarshal(rd.maskJSON(task, encodeOrMask(map[string]any{name: value})), &masked) // it stays an object
		}
	}
	return masked
}

func encodeOrMask(v any) json.RawMessage {
	data, err := encodeJSON(v)
	if err != nil {
		return json.RawMessage(maskedJSON)
	}
	return data
}
