package commandfile

import (
	"fmt"
	"maps"
	"slices"

	"go.yaml.in/yaml/v3"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/queuespec"
)

// Limits holds the settings of queues or tenants by name; see package queuespec.
type Limits map[Text]map[string]setting

// UnmarshalYAML implements [yaml.Unmarshaler]. It accepts [] for none, as for commands.
func (l *Limits) UnmarshalYAML(n *yaml.Node) error {
	if n.Kind == yaml.SequenceNode && len(n.Content) == 0 {
		return nil
	}
	return n.Decode((*map[Text]map[string]setting)(l))
}

// A setting is a value whose scalars are kept as text. The decoder's own integers would
// read 010 as 8.
type setting struct {
	value any
	line  int
}

// UnmarshalYAML implements [yaml.Unmarshaler].
func (s *setting) UnmarshalYAML(n *yaml.Node) error {
	s.line = n.Line
	switch n.Kind {
	case yaml.ScalarNode:
		s.value = n.Value
		return nil
	case yaml.SequenceNode:
		return fmt.Errorf("line %d: no setting of a queue or tenant is a list", n.Line)
	default:
		var fields map[string]setting
		err := n.Decode(&fields)
		values := make(map[string]any, len(fields))
		for name, field := range fields {
			values[name] = field.value
		}
		s.value = values
		return err
	}
}

// limitOptions returns the options that declare f's queues and tenants.
func (f *File) limitOptions() (opts []scheduler.Option, errs []error) {
	queues, errs := parseLimits[scheduler.Queue]("queue", queuespec.Queue, f.Queues)
	for _, name := range slices.Sorted(maps.Keys(queues)) {
		opts = append(opts, scheduler.WithQueue(name, queues[name]))
	}

	tenants, tenantErrs := parseLimits[scheduler.Tenant]("tenant", queuespec.Tenant, f.Tenants)
	errs = append(errs, tenantErrs...)
	for _, name := range slices.Sorted(maps.Keys(tenants)) {
		t := tenants[name]
		if tier, ok := tenants[t.Like]; t.Like != "" && (!ok || tier.Like != "") {
			errs = append(errs, fmt.Errorf("tenant %q: like must name a tenant in this file that has no like itself, got %q", name, t.Like))
		}
		opts = append(opts, scheduler.WithTenant(name, t))
	}
	return opts, errs
}

func parseLimits[T any](kind string, table queuespec.Table, limits Limits) (byName map[string]T, errs []error) {
	byName = make(map[string]T, len(limits))
	for _, name := range slices.Sorted(maps.Keys(limits)) {
		var parsed T
		for _, field := range slices.Sorted(maps.Keys(limits[name])) {
			s := limits[name][field]
			if err := table.Set(&parsed, field, s.value); err != nil {
				errs = append(errs, fmt.Errorf("line %d: %s %q: %w", s.line, kind, name, err))
			}
		}
		byName[string(name)] = parsed
	}
	return byName, errs
}
