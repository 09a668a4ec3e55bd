package runspec

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/store"
)

// Changeable lists the options of a stored run that a [Change] can set.
var Changeable = slices.Concat(
	[]string{"timeout", "total_timeout", "heartbeat_timeout", "expire_after"}, retryOptions, []string{"queue", "priority", "requires", "uses"},
)

// retryGroup stands for all of retryOptions in a list of options to take from the task.
const retryGroup = "retry"

// A Change describes new options for stored runs. It is immutable.
type Change struct {
	values   OptionValues
	fromTask []string
	text     string

	defaultLimit bool // the value of attempts is a default that nobody chose
}

// NewChange validates a change that sets values and takes the options named in fromTask from each
// run's task. The values of requires and uses are merged with the entries that the run has then.
func NewChange(values OptionValues, fromTask []string) (*Change, error) {
	c := &Change{values: values}
	for _, name := range fromTask {
		if name == retryGroup {
			c.fromTask = append(c.fromTask, retryOptions...)
		} else {
			c.fromTask = append(c.fromTask, name)
		}
	}
	c.fromTask = slices.Compact(slices.Sorted(slices.Values(c.fromTask)))

	names := slices.Sorted(maps.Keys(values))
	if len(names)+len(c.fromTask) == 0 {
		return nil, fmt.Errorf("set at least one option, or name one to take from the task: %w", store.ErrInvalid)
	}
	for _, name := range slices.Concat(names, c.fromTask) {
		if !slices.Contains(Changeable, name) {
			return nil, fmt.Errorf("option %.80q cannot be changed: want one of %s: %w", name, strings.Join(Changeable, ", "), store.ErrInvalid)
		}
	}

	var terms []string
	if len(c.fromTask) > 0 {
		terms = append(terms, "from_task="+strings.Join(c.fromTask, ","))
	}
	for _, name := range names {
		text, err := c.checkValue(name)
		if err != nil {
			return nil, err
		}
		terms = append(terms, name+"="+text)
	}
	c.text = fmt.Sprintf("%.500s", strings.Join(terms, " "))
	return c, nil
}

// checkValue validates the value of an option, and returns it as text.
func (c *Change) checkValue(name string) (string, error) {
	f, _ := Lookup(name)
	value := c.values[name]
	switch {
	case value == nil || value == "" || f.Ignores(value):
		return "", fmt.Errorf("%s must not be empty or zero: %w", name, store.ErrInvalid)
	case f.isScalar() && slices.Contains(c.fromTask, name):
		return "", fmt.Errorf("%s has a value and is also to come from the task: %w", name, store.ErrInvalid)
	}

	t := RunTemplate{Spec: new(Default(""))}
	if err := f.apply(&t, &builtInDefaults, value); err != nil {
		return "", err
	}
	if !f.isScalar() { // t lacks the entries that value removes
		return formatValue(value), nil
	}
	return FormatOption(t.Spec, name), CheckUnreservedName("queue name", t.Queue)
}

// String describes c for the audit log, as in "from_task=requires timeout=5m0s".
func (c *Change) String() string { return c.text }

// SetsValues reports whether c has values of its own.
func (c *Change) SetsValues() bool { return len(c.values) > 0 }

// FromTask returns the options that c takes from the task. The caller must not modify them.
func (c *Change) FromTask() []string { return c.fromTask }

// Repeats reports whether c asks for several attempts, which an at-most-once run cannot have.
func (c *Change) Repeats() bool {
	attempts, _ := c.values["attempts"].(uint32)
	return attempts > 1
}

// Apply returns a copy of spec with the options of c. task may be nil unless c takes options from it.
func (c *Change) Apply(spec *store.Spec, task *store.TaskDefaults) *store.Spec {
	t := RunTemplate{Spec: spec.Copy()}
	if len(c.fromTask) > 0 {
		t.Spec = WithTaskOptions(spec, task, c.fromTask...)
	}

	before := RunTemplate{Spec: t.Copy()}
	for name, value := range c.values {
		f, _ := Lookup(name)
		_ = f.apply(&t, &before, value) // NewChange has validated it
		t.SiteDefaults &^= siteBits[name]
	}

	// Of two limits that cross, the one that was named prevails.
	if c.values["backoff"] == nil && !slices.Contains(c.fromTask, "backoff") {
		t.Retry.Initial = min(t.Retry.Initial, t.Retry.Max)
	}
	t.Retry.Max = max(t.Retry.Max, t.Retry.Initial)
	setLimitOrigin(t.Spec, spec, c.choosesLimit(task))
	return t.Spec
}

// WithDefaultLimit returns a copy of c whose value of attempts, if any, only completes a
// retry policy in which the caller left it out.
func (c *Change) WithDefaultLimit() *Change {
	clone := *c
	clone.defaultLimit = true
	return &clone
}

// choosesLimit reports whether c sets attempts to a value that the operator chose, or
// to a default value that task chose.
func (c *Change) choosesLimit(task *store.TaskDefaults) bool {
	if slices.Contains(c.fromTask, "attempts") {
		return task.ChosenAttempts
	}
	return c.values["attempts"] != nil && !c.defaultLimit
}

// WithTaskOptions returns a copy of spec with the named [Changeable] options of task. It keeps the
// site, and the labels on which the task's processes differ: task has those of any one region.
func WithTaskOptions(spec *store.Spec, task *store.TaskDefaults, names ...string) *store.Spec {
	isRegional := func(l store.Pair) bool {
		return l.Key == store.SiteLabel || slices.Contains(task.Varying, Entry("requires", l.Key))
	}
	t, from := RunTemplate{Spec: spec.Copy()}, TemplateOf(task)
	shared := filter(from.Labels, func(l store.Pair) bool { return !isRegional(l) })
	from.Labels = mergeSorted(filter(spec.Labels, isRegional), shared, pairKey)

	for _, name := range names {
		f, _ := Lookup(name)
		_ = f.apply(&t, &from, nil) // a default is valid
		if RequiresSite(spec.Labels) {
			t.SiteDefaults = t.SiteDefaults&^siteBits[name] | from.SiteDefaults&siteBits[name]
		}
	}
	if spec.AtMostOnce {
		t.Retry.Attempts = spec.Retry.Attempts
	}
	return t.Spec
}

// KeepsRegion reports whether c takes the labels from task, but spec, its result, has other ones.
func (c *Change) KeepsRegion(spec *store.Spec, task *store.TaskDefaults) bool {
	if !slices.Contains(c.fromTask, "requires") || c.values["requires"] != nil {
		return false
	}
	return FormatOption(spec, "requires") != FormatOption(TemplateOf(task).Spec, "requires")
}

// Differing lists the [Changeable] options in which a and b differ.
func Differing(a, b *store.Spec) []string {
	x, y := &RunTemplate{Spec: a}, &RunTemplate{Spec: b}
	return filter(Changeable, func(name string) bool {
		f, _ := Lookup(name)
		return !f.equal(x, y)
	})
}

// FormatOption returns the value of one of spec's options as text, which is "none" if it is unset.
func FormatOption(spec *store.Spec, name string) string {
	f, _ := Lookup(name)
	value, present := f.render(&RunTemplate{Spec: spec})
	if !present && f.Kind != KindNumber {
		return "none"
	}
	return formatValue(value)
}

func formatValue(value any) string {
	if text, ok := asDecodedJSON(value).(string); ok {
		return text
	}
	data, _ := json.Marshal(value) // the values of options have a JSON form
	return string(data)
}

// ValuesOf returns the values that Go options have set in t, which began as [Default]. flags are
// those that the options left, and removed lists the resources that they set to 0, as by [Entry].
// An option that is not [Changeable] maps to nil.
func ValuesOf(t RunTemplate, flags store.ByName, removed []string) OptionValues {
	amounts := make(map[string]int)
	for _, entry := range removed {
		amounts[strings.TrimPrefix(entry, Entry("uses", ""))] = 0
	}
	for _, u := range t.Uses {
		amounts[u.Name] = int(u.N)
	}
	all := OptionValues{
		"timeout": t.Timeout, "total_timeout": t.EndAfter, "heartbeat_timeout": t.HeartbeatTimeout, "expire_after": t.ExpireAfter,
		"attempts": t.Retry.Attempts, "backoff": t.Retry.Initial, "max_backoff": t.Retry.Max, "backoff_factor": t.Retry.Factor, "backoff_jitter": t.Retry.Jitter,
		"queue": t.Queue, "priority": t.Priority.String(), "requires": requirements(t.Spec), "uses": amounts,
	}

	values := make(OptionValues)
	for _, entry := range slices.Concat(t.SetOptions(flags), removed) {
		name, _, _ := strings.Cut(entry, "=")
		values[name] = all[name]
	}
	for i := range AllFields { // SetOptions has only those of schedules
		if f := &AllFields[i]; !f.equal(&t, &builtInDefaults) {
			values[f.Name] = all[f.Name]
		}
	}
	return values
}
