package console

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler"
)

// redactor removes secrets and unauthorized inputs from responses.
type redactor struct {
	config *Config
}

// masked is the placeholder for a redacted value.
const (
	masked     = "••••"
	maskedJSON = `"` + masked + `"`
)

// secretWords mark a field as secret wherever they occur in its name.
var secretWords = []string{"token", "password", "passwd", "secret", "authorization", "cookie", "apikey", "privatekey", "credential"}

// secretNames mark a field as secret only as its whole name: "key" but not "keyboard".
var secretNames = map[string]bool{"key": true, "card": true, "cardnumber": true, "pin": true, "cvc": true, "cvv": true, "auth": true, "pwd": true}

var stripSeparators = strings.NewReplacer("_", "", "-", "", " ", "")

func isSecretField(field string) bool {
	plain := stripSeparators.Replace(strings.ToLower(field))
	return secretNames[plain] || slices.ContainsFunc(secretWords, func(word string) bool { return strings.Contains(plain, word) })
}

// maskJSON replaces the values of secret fields and preserves all other bytes, so
// large numbers keep their precision.
func (rd *redactor) maskJSON(task string, data json.RawMessage) json.RawMessage {
	hide := func(field string) bool {
		return isSecretField(field) || rd.config.Mask != nil && rd.config.Mask(task, field)
	}

	if !bytes.ContainsRune(data, '{') {
		return data
	}

	dec := json.NewDecoder(bytes.NewReader(data))
	dec.UseNumber()
	var out bytes.Buffer
	from := int64(0) // bytes before this offset are already in out
	if err := maskValue(dec, hide, func(start, end int64) {
		// InputOffset precedes the colon and whitespace.
		start += int64(len(data[start:]) - len(bytes.TrimLeft(data[start:], ": \t\r\n")))
		out.Write(data[from:start])
		out.WriteString(maskedJSON)
		from = end
	}); err != nil {
		return json.RawMessage(maskedJSON) // unparsable data might contain secrets
	}

	if from == 0 {
		return data
	}
	out.Write(data[from:])
	return out.Bytes()
}

// maskValue reads one JSON value and calls found with the byte range of each secret.
func maskValue(dec *json.Decoder, hide func(field string) bool, found func(start, end int64)) error {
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
			within := found
			if hide(fmt.Sprint(name)) {
				within = func(int64, int64) {}
			}
			if err := maskValue(dec, hide, within); err != nil {
				return err
			}
			if hide(fmt.Sprint(name)) {
				found(start, dec.InputOffset())
			}
		}
	case json.Delim('['):
		for dec.More() {
			if err := maskValue(dec, hide, found); err != nil {
				return err
			}
		}
	default:
		return nil
	}

	_, err = dec.Token() // the closing bracket
	return err
}

var (
	// user:password@host in a URL.
	urlPassword = regexp.MustCompile(`(://[^/\s:@]+:)[^/\s@]+@`)
	// Bearer and Basic credentials.
	authCredentials = regexp.MustCompile(`(?i)\b((?:bearer|basic)\s+)[A-Za-z0-9._~+/=-]{8,}`)
	// Assignments such as token=… and password: ….
	secretAssignment = regexp.MustCompile(`(?i)\b((?:[a-z_-]*(?:token|password|passwd|secret|api[_-]?key))["']?\s*[=:]\s*["']?)[^\s"'&,;]+`)
)

// maskText redacts secrets in an error message or log line.
func maskText(text string) string {
	if text == "" {
		return ""
	}
	text = urlPassword.ReplaceAllString(text, "${1}"+masked+"@")
	text = authCredentials.ReplaceAllString(text, "${1}"+masked)
	return secretAssignment.ReplaceAllString(text, "${1}"+masked)
}

// change redacts a difference between two versions of a schedule.
func (rd *redactor) change(q *apiRequest, prev, is Target, c scheduler.Change) Change {
	out := Change{Field: c.Field, From: masked, To: masked}
	if isSecretField(c.Field) || rd.config.Mask != nil && rd.config.Mask(is.Task, c.Field) {
		return out
	}
	if c.Field != "input" {
		out.From, out.To = rd.maskJSONOrText(prev.Task, c.From), rd.maskJSONOrText(is.Task, c.To)
		return out
	}
	if q.authorize(ReadInput, prev) == nil {
		out.From = string(rd.input(q.authorize, prev, json.RawMessage(c.From)))
	}
	if q.authorize(ReadInput, is) == nil {
		out.To = string(rd.input(q.authorize, is, json.RawMessage(c.To)))
	}
	return out
}

func (rd *redactor) maskJSONOrText(task, text string) string {
	if json.Valid([]byte(text)) {
		return string(rd.maskJSON(task, json.RawMessage(text)))
	}
	return maskText(text)
}

// payloadReader returns a function that yields a run's redacted input and result,
// or nil if r may not read them.
func (rd *redactor) payloadReader(r *http.Request) func(*scheduler.Run) (input, result json.RawMessage) {
	reads := rd.config.runAuthorizer(r, ReadInput)
	authorize := func(action Action, on Target) error { return rd.config.authorize(r, action, on) }
	return func(run *scheduler.Run) (input, result json.RawMessage) {
		if !reads(run) {
			return nil, nil
		}
		return rd.input(authorize, runTarget(run), run.Input), rd.maskJSON(run.Task, run.Result)
	}
}

// input redacts a run's input. The input of [scheduler.StepsTask] is redacted per step.
func (rd *redactor) input(authorize func(Action, Target) error, on Target, input json.RawMessage) json.RawMessage {
	input = rd.maskJSON(on.Task, input)
	var all Fields
	if on.Task != scheduler.StepsTask || json.Unmarshal(input, &all) != nil || all["steps"] == nil {
		return input
	}
	all["steps"] = rd.steps(authorize, on, all["steps"])
	return encodeOrMask(all)
}

// steps redacts a schedule's workflow steps: secrets, and inputs that the caller
// may not read.
func (rd *redactor) steps(authorize func(Action, Target) error, on Target, list json.RawMessage) json.RawMessage {
	steps := parseSteps(list)
	for _, s := range steps {
		of := s.stepTarget(on)
		for name, value := range s {
			s[name] = rd.maskJSON(of.Task, value)
		}
		if s["input"] != nil && authorize(ReadInput, of) != nil {
			s["input"] = json.RawMessage(maskedJSON)
		}
	}
	return encodeOrMask(steps)
}

func (rd *redactor) definition(q *apiRequest, s *scheduler.Schedule) (fields Fields, err error) {
	if err = json.Unmarshal(rd.maskJSON(s.Task, s.Definition()), &fields); err != nil {
		return nil, fmt.Errorf("decode schedule definition: %w", err)
	}
	on := scheduleTarget(s)
	if fields["steps"] != nil {
		fields["steps"] = rd.steps(q.authorize, on, fields["steps"])
	}
	if fields["input"] != nil && q.authorize(ReadInput, on) != nil {
		fields["input"] = json.RawMessage(maskedJSON)
	}
	return fields, nil
}

func encodeOrMask(v any) json.RawMessage {
	data, err := encode(v)
	if err != nil {
		return json.RawMessage(maskedJSON)
	}
	return data
}
