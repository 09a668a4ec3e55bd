package console

import (
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/schedule/schedfile"
)

type changeRunInput struct {
	runPathParams
	Body optionChanges `body:""`
}

type changeRunsInput struct {
	runsFilter
	Body bulkChange `body:""`
}

type bulkChange struct {
	Options optionChanges `json:"options"`
	Rate    int           `json:"rate,omitempty"`  // maximum runs per second; 0 is unlimited
	Count   int           `json:"count,omitempty"` // expected number of runs, from the preview
	Note    string        `json:"note,omitempty"`  // for the audit log; at most 1,024 bytes
}

// optionChanges holds new options for stored runs. Those that are omitted or null keep their values.
type optionChanges struct {
	values Fields

	FromTask []string `json:"from_task,omitempty"` // options to take from the task's current definition, such as timeout,requires; retry stands for attempts and backoff
}

// An optionDifference counts the runs in which a change replaces one value with another.
type optionDifference struct {
	N    int    `json:"n"`
	Text string `json:"text"` // such as "timeout: 1s -> 5m0s"
}

// outdatedOptions names the options because of which a run fails or waits, and which differ from
// its task's current ones.
type outdatedOptions struct {
	Run     scheduler.RunID `json:"run"` // the run, or the step that it waits for
	Task    string          `json:"task"`
	Options []string        `json:"options"` // for from_task
	Text    string          `json:"text"`    // the old and new values, and the command that changes them
}

// AcceptsField implements httpbind.ExtraFieldsUnmarshaler.
func (*optionChanges) AcceptsField(name string) bool {
	_, isOption := runspec.Lookup(name)
	return isOption
}

// UnmarshalJSON implements [json.Unmarshaler].
func (c *optionChanges) UnmarshalJSON(data []byte) error {
	type declaredFields optionChanges // without this method
	err := errors.Join(json.Unmarshal(data, (*declaredFields)(c)), json.Unmarshal(data, &c.values))
	maps.DeleteFunc(c.values, func(name string, value json.RawMessage) bool {
		return strings.EqualFold(name, "from_task") || string(value) == "null"
	})
	return err
}

// parse validates c, and warns w of a queue that does not exist. prefix is prepended to field names.
// It first catches up with the leader, which may have newer queues and definitions.
func (c *optionChanges) parse(prefix string, w *warningCollector) (*runspec.Change, error) {
	if err := w.q.catchUp(w.sched); err != nil {
		return nil, err
	}

	values := runspec.OptionValues{}
	for _, name := range slices.Sorted(maps.Keys(c.values)) {
		f, ok := runspec.Lookup(name)
		if !ok {
			return nil, invalid("unknown option %.80q", name)
		}
		value, err := schedfile.ParseOption(f, c.values[name])
		if err != nil {
			return nil, invalidField(prefix+name, "%w", err)
		}
		values[name] = value
	}

	if queue, ok := values["queue"].(string); ok && !internals.Node(w.sched).Replica.HasQueue(queue) {
		if err := checkNewName(prefix+"queue", queue); err != nil {
			return nil, err
		}
		w.checkQueue(queue)
	}

	var fromTask []string
	for _, list := range c.FromTask {
		fromTask = append(fromTask, strings.Split(list, ",")...)
	}
	return runspec.NewChange(values, fromTask)
}
