package cli

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/escapement-go/scheduler/internal/cli/cmdline"
	"github.com/escapement-go/scheduler/internal/cli/exit"
	"github.com/escapement-go/scheduler/internal/textparse"
)

// An apiFlag sets one query parameter or body field. It only converts text to the
// field's JSON type; the server validates the value.
type apiFlag struct {
	field     string
	flag      string // its name, if that differs from the field's
	inQuery   bool
	schema    jsonSchema
	rawValues []string // one per occurrence
}

func (f *apiFlag) name() string { return cmp.Or(f.flag, strings.ReplaceAll(f.field, "_", "-")) }

func (f *apiFlag) register(cmd *cobra.Command) {
	usage, choices := f.schema.Description, f.schema.choices()
	if usage == "" {
		if usage = strings.ReplaceAll(f.field, "_", " "); f.inQuery {
			usage = "filter by " + usage
		}
		if len(choices) == 0 && len(f.schema.Examples) > 0 {
			usage += ", such as " + formatCell(f.schema.Examples[0])
		}
	}
	if len(choices) > 0 && !strings.Contains(usage, choices[0]) {
		usage += " (" + strings.Join(choices, ", ") + ")"
	}

	flag := cmd.Flags().VarPF(f, f.name(), "", usage)
	if f.schema.kind() == "boolean" {
		flag.NoOptDefVal = "true"
	}
	if f.inQuery && f.field == "state" { // its schema has no enum, since it also accepts lists
		choices = runStates
	}
	_ = cmd.RegisterFlagCompletionFunc(f.name(), cobra.FixedCompletions(choices, cobra.ShellCompDirectiveNoFileComp)) // the flag exists
}

var runStates = []string{"scheduled", "retrying", "blocked", "ready", "assigned", "running", "succeeded", "failed", "canceled", "expired", "skipped"}

func (f *apiFlag) Set(text string) error {
	f.rawValues = append(f.rawValues, text)
	return nil
}

func (f *apiFlag) String() string { return strings.Join(f.rawValues, ",") }

func (f *apiFlag) Type() string { return strings.Replace(f.schema.kind(), "boolean", "bool", 1) }

func (f *apiFlag) apply(r *apiRequest, body map[string]any, stdin io.Reader) error {
	if f.takesExactNames() {
		return f.applyExactNames(r)
	}
	value, err := parseValues(&f.schema, f.rawValues, stdin)
	if err != nil {
		return exit.Errorf(exit.Usage, "invalid %s: %w", f.name(), err)
	}
	if !f.inQuery {
		body[f.field] = value
		return nil
	}

	switch value := value.(type) {
	case json.RawMessage:
		return exit.Errorf(exit.Usage, "--%s does not accept JSON; repeat the flag for each value", f.name())
	case map[string]any:
		for key, item := range value {
			r.query.Add(f.field+"."+key, fmt.Sprint(item))
		}
	case []any:
		for _, item := range value {
			r.query.Add(f.field, fmt.Sprint(item))
		}
	default:
		r.query.Add(f.field, fmt.Sprint(value))
	}
	return nil
}

func (f *apiFlag) takesExactNames() bool { return f.inQuery && strings.HasSuffix(f.field, "_exact") }

// applyExactNames passes each value on as it is, even one that looks like JSON.
func (f *apiFlag) applyExactNames(r *apiRequest) error {
	for _, name := range f.rawValues {
		if _, err := parseValue("string", name, nil); err != nil {
			return exit.Errorf(exit.Usage, "invalid %s: %w", f.name(), err)
		}
		r.query.Add(f.field, name)
	}
	return nil
}

// parseValues combines the occurrences of a flag. Only arrays and objects may have
// more than one.
func parseValues(s *jsonSchema, rawValues []string, stdin io.Reader) (any, error) {
	kind := s.kind()
	if kind == "key[=value]" {
		return parseLists(rawValues)
	}
	isArray := kind == "array" && s.Items != nil
	if isArray {
		kind = s.Items.kind()
	}

	var items []any
	fields := make(map[string]any)
	for _, text := range rawValues {
		if isArray && len(rawValues) == 1 && strings.HasPrefix(text, "[") && json.Valid([]byte(text)) {
			return json.RawMessage(text), nil
		}
		value, err := parseValue(kind, text, stdin)
		if err != nil {
			return nil, err
		}
		if object, ok := value.(map[string]any); ok && !isArray {
			maps.Copy(fields, object)
		} else {
			items = append(items, value)
		}
	}

	switch {
	case isArray:
		return items, nil
	case len(items) == 0:
		return fields, nil
	case len(rawValues) > 1:
		return nil, errors.New("must be given only once")
	}
	return items[0], nil
}

// parseLists collects the values of each key. A key without "=" adds no value.
func parseLists(rawValues []string) (map[string][]string, error) {
	lists := make(map[string][]string)
	for _, text := range rawValues {
		if !utf8.ValidString(text) || strings.HasPrefix(text, "{") {
			return nil, fmt.Errorf("must have the form key or key=value, got %q", text)
		}
		key, value, hasValue := strings.Cut(text, "=")
		if lists[key] == nil {
			lists[key] = []string{}
		}
		if hasValue {
			lists[key] = append(lists[key], value)
		}
	}
	return lists, nil
}

// parseValue converts text to a value of the given [jsonSchema.kind].
func parseValue(kind, text string, stdin io.Reader) (any, error) {
	switch {
	case text == "": // an unset shell variable must not widen a filter
		return nil, errors.New("must not be empty")
	case !utf8.ValidString(text):
		return nil, errors.New("must be valid UTF-8")
	}

	switch kind {
	case "string":
		return text, nil
	case "time":
		t, err := parseTime(text)
		return t.Format(time.RFC3339Nano), err
	case "boolean", "integer", "number", "value":
		return parseScalar(text), nil
	case "key=value":
		key, value, ok := strings.Cut(text, "=")
		if !ok {
			return nil, fmt.Errorf("must have the form key=value, got %q", text)
		}
		return map[string]any{key: value}, nil
	case "object":
		if !strings.ContainsAny(text[:1], "{@") {
			return parseObject(text)
		}
	}
	return parseJSON(text, stdin)
}

// parseScalar returns text as a JSON boolean or number if possible, or else as a string.
func parseScalar(text string) any {
	if text == "true" || text == "false" {
		return text == "true"
	}
	if _, err := strconv.ParseFloat(text, 64); err == nil && json.Valid([]byte(text)) {
		return json.Number(text)
	}
	return text
}

// parseObject parses the shorthand "n=10,per=1m".
func parseObject(text string) (map[string]any, error) {
	object := make(map[string]any)
	for pair := range strings.SplitSeq(text, ",") {
		key, value, ok := strings.Cut(pair, "=")
		if !ok {
			return nil, fmt.Errorf("must be a JSON object or have the form key=value,key=value, got %q", text)
		}
		object[strings.TrimSpace(key)] = parseScalar(strings.TrimSpace(value))
	}
	return object, nil
}

// parseJSON returns inline JSON, or the contents of "@file" or "@-".
func parseJSON(text string, stdin io.Reader) (value json.RawMessage, err error) {
	data := []byte(text)
	if path, ok := strings.CutPrefix(text, "@"); ok {
		if data, err = cmdline.ReadText(path, stdin); err != nil {
			return nil, err
		}
	}
	if err := json.Unmarshal(data, &value); err != nil {
		return nil, fmt.Errorf(`must be JSON, such as '{"id": 7}' or '"text"', or @FILE: %w`, err)
	}
	return value, nil
}

// parseTime parses a time with a UTC offset, "now", or a signed duration from now.
func parseTime(text string) (time.Time, error) {
	if text == "now" {
		return time.Now(), nil
	}
	for prefix, sign := range map[string]time.Duration{"-": -1, "+": 1} {
		if rest, ok := strings.CutPrefix(text, prefix); ok {
			d, err := textparse.Duration(rest)
			return time.Now().Add(sign * d), err
		}
	}
	return textparse.Time(text)
}

func timeFlag(cmd *cobra.Command, t *time.Time, name, usage string) {
	cmd.Flags().Func(name, usage, func(text string) (err error) {
		*t, err = parseTime(text)
		return err
	})
}
