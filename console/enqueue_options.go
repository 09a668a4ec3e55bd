package console

import (
	"encoding/json"
	"errors"
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/schedule/schedfile"
)

// typedOptions holds the run options that were released as fields of the request. Clients
// rely on how they are decoded: a name matches in any case, and an empty value is absent.
// They are parsed by their rows of [runspec.AllFields] like all others, so add none here.
type typedOptions struct {
	Queue            string            `json:"queue,omitempty"`
	Tenant           string            `json:"tenant,omitempty"`
	Key              string            `json:"key,omitempty"`
	Priority         string            `json:"priority,omitempty"`
	Timeout          string            `json:"timeout,omitempty"`
	ExpireAfter      string            `json:"expire_after,omitempty"`
	Attempts         json.RawMessage   `json:"attempts,omitempty"`
	Meta             map[string]string `json:"meta,omitempty"`
	Requires         Fields            `json:"requires,omitempty"`
	Preemptible      bool              `json:"preemptible,omitempty"`
	Unique           string            `json:"unique,omitempty"`
	UniqueFor        string            `json:"unique_for,omitempty"`
	Debounce         string            `json:"debounce,omitempty"`
	DebounceDelay    string            `json:"debounce_delay,omitempty"`
	DebounceMaxDelay string            `json:"debounce_max_delay,omitempty"`
}

// typedOptionNames holds the JSON name of each field of typedOptions, in order.
var typedOptionNames = func() (names []string) {
	for f := range reflect.TypeFor[typedOptions]().Fields() {
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		names = append(names, name)
	}
	return names
}()

// encode returns the options of o that are not empty, by name.
func (o typedOptions) encode() Fields {
	if n, err := strconv.ParseUint(string(o.Attempts), 10, 32); err == nil && n > math.MaxInt32 {
		o.Attempts = json.RawMessage(`"unlimited"`)
	}

	all, fields := make(Fields), reflect.ValueOf(o)
	for i, name := range typedOptionNames {
		if value := fields.Field(i); !value.IsZero() {
			all[name], _ = json.Marshal(value.Interface()) // it was decoded from JSON
		}
	}
	return all
}

// A rawOption is an untyped run option as it was sent. A map per run would double a batch's memory.
type rawOption struct {
	name  string
	value json.RawMessage
}

// AcceptsField implements httpbind.ExtraFieldsUnmarshaler.
func (*enqueueRequest) AcceptsField(name string) bool {
	f, ok := runspec.Lookup(name)
	return ok && f.Check(runspec.OnRun) == nil
}

// UnmarshalJSON implements [json.Unmarshaler].
func (req *enqueueRequest) UnmarshalJSON(data []byte) error {
	type enqueueRequestFields enqueueRequest // without this method
	var all Fields
	err := errors.Join(json.Unmarshal(data, (*enqueueRequestFields)(req)), json.Unmarshal(data, &all))
	for name, value := range all {
		if _, isOption := runspec.Lookup(name); isOption && !slices.Contains(typedOptionNames, name) {
			req.rawOptions = append(req.rawOptions, rawOption{name, value})
		}
	}
	return err
}

// parseOptions parses the request's run options. A JSON null or false keeps the task's
// default, since generated clients send these for unset fields. prefix is prepended to
// field names in errors.
func (req *enqueueRequest) parseOptions(prefix string) (runspec.OptionValues, error) {
	values, typed := runspec.OptionValues{}, req.encode()
	for _, f := range runspec.AllFields {
		data, isTyped := typed[f.Name]
		i := slices.IndexFunc(req.rawOptions, func(o rawOption) bool { return o.name == f.Name })
		if i >= 0 {
			data = req.rawOptions[i].value
		}
		if data == nil || string(data) == "null" {
			continue
		}

		value, err := schedfile.ParseOption(f, data)
		switch {
		case err != nil:
			return nil, invalidField(prefix+f.Name, "%w", err)
		case isTyped && f.Kind == runspec.KindDuration && f.Ignores(value):
			return nil, invalidField(prefix+f.Name, "must be positive")
		case value != false:
			values[f.Name] = value
		}
	}
	return values, nil
}

func (req *enqueueRequest) options() (opts []scheduler.RunOption, err error) {
	if req.In != "" {
		delay, err := parseDuration("in", req.In)
		if err != nil {
			return nil, err
		}
		opts = append(opts, scheduler.In(delay))
	}
	if !req.At.IsZero() {
		opts = append(opts, scheduler.At(req.At))
	}
	if !req.ID.IsZero() {
		opts = append(opts, scheduler.WithID(req.ID))
	}

	values, err := req.parseOptions("")
	if len(values) > 0 {
		opts = append(opts, internals.RunOption(values).(scheduler.RunOption))
	}
	return opts, err
}
