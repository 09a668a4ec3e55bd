package commandfile

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

	"go.yaml.in/yaml/v3"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/schedule/schedfile"
)

var runOption = bridge.Of[*scheduler.Scheduler, scheduler.Option, scheduler.Call, scheduler.RunFilter, scheduler.Run]().RunOption

// An OptionValue is the value of a run option, as it is written.
type OptionValue struct{ node *yaml.Node }

// UnmarshalYAML implements [yaml.Unmarshaler].
func (v *OptionValue) UnmarshalYAML(n *yaml.Node) error {
	v.node = n
	return nil
}

// MarshalYAML implements [yaml.Marshaler]. It writes the run options after the fields that
// describe the task, where the encoder would put them last.
func (c Command) MarshalYAML() (any, error) {
	names := slices.Sorted(maps.Keys(c.Defaults))
	slices.SortStableFunc(names, func(a, b string) int { return c.Defaults[a].node.Line - c.Defaults[b].node.Line })
	var options []*yaml.Node
	for _, name := range names {
		options = append(options, &yaml.Node{Kind: yaml.ScalarNode, Value: name}, detach(c.Defaults[name].node))
	}

	type fields Command // without this method
	var head, all yaml.Node
	c.Defaults = nil
	err := errors.Join(head.Encode(fields{Task: c.Task, Description: c.Description, MailTo: c.MailTo}), all.Encode(fields(c)))
	if err != nil {
		return nil, err
	}
	all.Content = slices.Insert(all.Content, len(head.Content), options...)
	return &all, nil
}

// detach returns a copy of n without aliases, anchors and comments.
func detach(n *yaml.Node) *yaml.Node {
	n = cmp.Or(n.Alias, n)
	out := &yaml.Node{Kind: n.Kind, Tag: n.Tag, Value: n.Value}
	if n.Tag == "!!str" && !plainText.MatchString(n.Value) {
		out.Style = yaml.DoubleQuotedStyle // as for [Text]
	}
	for _, child := range n.Content {
		out.Content = append(out.Content, detach(child))
	}
	return out
}

// SetDefault appends a run option with a plain YAML value, for [File.Marshal].
func (c *Command) SetDefault(option, value string) {
	if c.Defaults == nil {
		c.Defaults = make(map[string]OptionValue)
	}
	c.Defaults[option] = OptionValue{&yaml.Node{Kind: yaml.ScalarNode, Value: value, Line: len(c.Defaults)}}
}

// parseDefaults parses c.Defaults, where the decoder puts every field that c does not declare.
func (c *Command) parseDefaults() error {
	c.options = make(runspec.OptionValues)
	for _, name := range slices.Sorted(maps.Keys(c.Defaults)) {
		n := c.Defaults[name].node
		f, known := runspec.Lookup(name)
		switch {
		case n == nil && known:
			continue // its entries are commented out; parseDocument rejects other nulls
		case n == nil:
			return fmt.Errorf("line %d: missing value of %.64q", c.line, name)
		case !known:
			return fmt.Errorf("line %d: unknown field %.64q", n.Line, name)
		case n.Kind == yaml.ScalarNode && n.Value == "" && (f.Kind == runspec.KindName || f.Kind == runspec.KindDuration):
			continue // empty text is an absent field
		}

		value, err := schedfile.ParseOptionNode(f, n)
		if err == nil && f.Ignores(value) {
			err = errors.New("must be positive; remove the field to use the default")
		}
		if err := cmp.Or(f.Check(runspec.OnTask), err); err != nil {
			return fmt.Errorf("line %d: task %q: %s: %w", n.Line, c.Task, name, err)
		}
		c.options[name] = value
	}

	merged, _, err := c.options.Apply(nil, runspec.RunTemplate{Spec: new(runspec.Default(string(c.Task)))})
	if err != nil {
		return fmt.Errorf("line %d: task %q: %w", c.line, c.Task, err)
	}
	c.hasTimeout = runspec.HasTimeout(merged.Spec)
	return nil
}

func (c *Command) defaults() []scheduler.RunOption {
	if len(c.options) == 0 {
		return nil
	}
	return []scheduler.RunOption{runOption(c.options).(scheduler.RunOption)}
}
