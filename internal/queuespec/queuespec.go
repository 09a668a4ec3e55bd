// Package queuespec parses the settings of queues and tenants for commands files, the HTTP
// API and remote workers. Package scheduler validates the result.
package queuespec

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/internal/suggest"
)

// A Table holds the parsers of the fields of a struct in package scheduler, by the fields'
// names in snake case.
type Table map[string]parser

// The settings of scheduler.Queue and scheduler.Tenant.
var (
	Queue = Table{
		"limit":          parseCount,
		"key_limit":      parseCount,
		"rate":           rate.parse,
		"key_rate":       rate.parse,
		"strict_rate":    parseBool,
		"max_waiting":    parseCount,
		"max_active":     parseCount,
		"key_max_active": parseCount,
		"breaker":        breaker.parseTagged,
		"key_breaker":    breaker.parseTagged,
		"routing":        parseText,
		"ordered":        parseBool,
	}
	Tenant = Table{
		"like":             parseText,
		"weight":           parseCount,
		"limit":            parseLimit,
		"rate":             rate.parse,
		"calls":            rate.parse,
		"max_waiting":      parseLimit,
		"max_schedules":    parseLimit,
		"max_uses":         parseQuota,
		"max_uses_per_run": parseQuota,
	}

	rate    = Table{"n": parseCount, "per": parseText, "burst": parseCount}
	breaker = Table{"share": parseNumber, "min": parseCount, "within": parseText, "max_pause": parseText, "on_retry_after": parseBool}
)

// Set replaces one setting in dst, which points to the table's struct. value is decoded
// JSON with [json.Number], in which any scalar may also be text, as it is in YAML.
func (t Table) Set(dst any, name string, value any) error {
	fields, err := t.parse(map[string]any{name: value})
	if err != nil {
		return err
	}
	data, err := json.Marshal(fields)
	if err == nil {
		err = json.Unmarshal(data, dst)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	return nil
}

// Merge is like [Table.Set] for each field of a JSON object. Null is an omitted field.
func (t Table) Merge(dst any, object []byte) error {
	var fields map[string]any
	dec := json.NewDecoder(bytes.NewReader(object))
	dec.UseNumber()
	if err := dec.Decode(&fields); err != nil {
		return fmt.Errorf("settings must be a JSON object: %w", err)
	}
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		if err := t.Set(dst, name, fields[name]); err != nil {
			return err
		}
	}
	return nil
}

// Zero returns the JSON value that removes a setting, if the table has it.
func (t Table) Zero(name string) (zero any, ok bool) {
	for _, zero := range []any{0, false, "", map[string]any{}} {
		if _, err := t.parse(map[string]any{name: zero}); err == nil {
			return zero, true
		}
	}
	return nil, false
}

// parse converts an object to the one that encoding/json decodes into the table's struct.
func (t Table) parse(value any) (any, error) {
	fields, ok := value.(map[string]any)
	if !ok {
		return nil, unexpected(value, "the fields "+strings.Join(slices.Sorted(maps.Keys(t)), ", "))
	}

	parsed := make(map[string]any)
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		parse, err := t.lookup(name)
		if err != nil {
			return nil, err
		}
		if fields[name] == nil {
			continue
		}
		parsed[fold(name)], err = parse(fields[name])
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
	}
	return parsed, nil
}

// parseTagged is like [Table.parse] for a struct whose JSON fields have the table's names.
func (t Table) parseTagged(value any) (any, error) {
	parsed, err := t.parse(value)
	if err != nil {
		return nil, err
	}
	folded, tagged := parsed.(map[string]any), make(map[string]any)
	for name := range t {
		if field, ok := folded[fold(name)]; ok {
			tagged[name] = field
		}
	}
	return tagged, nil
}

// lookup also accepts the name of the Go field, which workers send.
func (t Table) lookup(name string) (parser, error) {
	for known, parse := range t {
		if fold(known) == fold(name) {
			return parse, nil
		}
	}
	if nearest := suggest.Nearest(name, maps.Keys(t)); nearest != "" {
		return nil, fmt.Errorf("unknown field %.64q; did you mean %q?", name, nearest)
	}
	return nil, fmt.Errorf("unknown field %.64q", name)
}

func fold(name string) string { return strings.ToLower(strings.ReplaceAll(name, "_", "")) }
