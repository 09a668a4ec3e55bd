package ai

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler"
)

const maxFilterNames = 100 // in each list

// An actionFilter is the decoded form of [Action].Filter.
type actionFilter struct {
	Tenants       []string `json:"tenants,omitempty"`
	Tasks         []string `json:"tasks,omitempty"`
	Queues        []string `json:"queues,omitempty"`
	Prefix        string   `json:"prefix,omitzero"`
	Text          string   `json:"text,omitzero"`
	Failing       bool     `json:"failing,omitzero"`
	Except        []string `json:"except,omitempty"`
	ExceptTenants []string `json:"except_tenants,omitempty"`
}

// parseFilter rejects everything that would otherwise select more than its author meant.
func parseFilter(data json.RawMessage) (*actionFilter, error) {
	f := new(actionFilter)
	dec := json.NewDecoder(bytes.NewReader(data))
	dec.DisallowUnknownFields()
	if err := dec.Decode(f); err != nil {
		return nil, fmt.Errorf("filter: %v; it takes prefix, text, failing and the lists tenants, tasks, queues, except and except_tenants: %w", err, scheduler.ErrInvalid)
	}

	kept := fieldsOf(f.json())
	for _, name := range slices.Sorted(maps.Keys(fieldsOf(data))) {
		if kept[name] == nil {
			return nil, fmt.Errorf("filter: field %q must be in lower case and not empty; omit it if it does not apply: %w", name, scheduler.ErrInvalid)
		}
	}
	for _, names := range [][]string{f.Tenants, f.Tasks, f.Queues, f.Except, f.ExceptTenants} {
		if len(names) > maxFilterNames || slices.Contains(names, "") {
			return nil, fmt.Errorf("filter: a list must have at most %d names, and no empty one: %w", maxFilterNames, scheduler.ErrInvalid)
		}
	}
	if len(f.Tenants)+len(f.Tasks)+len(f.Queues) == 0 && f.Prefix == "" && f.Text == "" && !f.Failing {
		return nil, fmt.Errorf("filter: set at least one of tenants, tasks, queues, prefix, text and failing: %w", scheduler.ErrInvalid)
	}
	return f, nil
}

func (f *actionFilter) json() json.RawMessage {
	data, _ := json.Marshal(f) // it holds only basic types
	return data
}

// restrict limits f to the author's tenant, if there is one.
func (f *actionFilter) restrict(tenant string) error {
	if tenant == "" {
		return nil
	}
	if slices.ContainsFunc(f.Tenants, func(name string) bool { return name != tenant }) {
		return fmt.Errorf("filter: selecting another tenant requires access to all tenants: %w", scheduler.ErrInvalid)
	}
	f.Tenants = []string{tenant}
	return nil
}

// conditions returns f without its exceptions.
func (f *actionFilter) conditions() scheduler.ScheduleFilter {
	return scheduler.ScheduleFilter{Tenants: f.Tenants, Tasks: f.Tasks, Queues: f.Queues, Prefix: f.Prefix, Text: f.Text, Failing: f.Failing}
}

func (f *actionFilter) excepts(sc *scheduler.Schedule) bool {
	return slices.Contains(f.Except, sc.ID) || slices.Contains(f.ExceptTenants, sc.Tenant)
}

// checkExceptions rejects an exception that matches nothing. It is probably mistyped, and
// the schedule that it was meant to protect would be changed.
func (f *actionFilter) checkExceptions(ctx context.Context, sched *scheduler.Scheduler) error {
	first := func(narrowed scheduler.ScheduleFilter) (id string, err error) {
		narrowed.Failing = false // a schedule may be excepted in case it fails
		for sc, err := range sched.FindSchedules(ctx, narrowed) {
			return sc.ID, err
		}
		return "", nil
	}

	for _, id := range f.Except {
		narrowed := f.conditions()
		narrowed.Prefix = id
		found, err := first(narrowed)
		if err != nil {
			return err
		}
		if found != id || !strings.HasPrefix(id, f.Prefix) {
			return fmt.Errorf("filter: exception %q is not the ID of a matching schedule; to leave out a tenant, use except_tenants: %w", id, scheduler.ErrInvalid)
		}
	}
	for _, tenant := range f.ExceptTenants {
		narrowed := f.conditions()
		narrowed.Tenants = []string{tenant}
		found, err := first(narrowed)
		if err != nil {
			return err
		}
		if found == "" || f.Tenants != nil && !slices.Contains(f.Tenants, tenant) {
			return fmt.Errorf("filter: excepted tenant %q has no matching schedule: %w", tenant, scheduler.ErrInvalid)
		}
	}
	return nil
}
