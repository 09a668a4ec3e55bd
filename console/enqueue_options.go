package console

import (
	"encoding/json"
	"errors"
	"math"
	"reflect"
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

// encode returns every option of o by name, with nil for an empty one.
func (o typedOptions) encode() Fields {
	if n, err := strconv.ParseUint(string(o.Attempts), 10, 32); err == nil && n > math.MaxInt32 {
		o.Attempts = json.RawMessage(`"unlimited"`)
	}

	all := make(Fields)
	for f, value := range reflect.ValueOf(o).Fields() {
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		all[name] = nil
		if !value.IsZero() {
			all[name], _ = json.Marshal(value.Interface()) // it was decoded from JSON
		}
	}
	return all
}

// AcceptsField implements httpbind.ExtraFieldsUnmarshaler.
func (*enqueueRequest) AcceptsField(name string) bool {
	f, ok := runspec.Lookup(name)
	return ok && f.Check(runspec.OnRun) == nil
}

// UnmarshalJSON implements [json.Unmarshaler].
func (req *enqueueRequest) UnmarshalJSON(data []byte) error {
	type enqueueRequestFields enqueueRequest // without this method
	return errors.Join(json.Unmarshal(data, (*enqueueRequestFields)(req)), json.Unmarshal(data, &req.fields))
}

// parseOptions parses the request's run options. A JSON null or false keeps the task's
// default, since generated clients send these for unset fields. prefix is prepended to
// field names in errors.
func (req *enqueueRequest) parseOptions(prefix string) (runspec.OptionValues, error) {
	values, typed := runspec.OptionValues{}, req.encode()
	for _, f := range runspec.AllFields {
		data, isTyped := typed[f.Name]
		if !isTyped {
			data = req.fields[f.Name]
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
