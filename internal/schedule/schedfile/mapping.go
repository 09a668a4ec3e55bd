package schedfile

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/escapement-go/scheduler/internal/schedule/yamlblank"
	"github.com/escapement-go/scheduler/internal/suggest"
)

// A yamlMappingEntry is a key-value pair whose key is a scalar.
type yamlMappingEntry struct{ key, value *yaml.Node }

// mappingEntries returns the entries of a mapping, with YAML merge keys (<<) expanded. The
// mapping's own keys override merged ones, and earlier merges override later ones.
// duplicate is called for each repeated key.
func (p *parser) mappingEntries(n *yaml.Node, duplicate func(key *yaml.Node)) []yamlMappingEntry {
	if n = resolveAlias(n); n.Kind != yaml.MappingNode && p.blanks[n] != yamlblank.Emptied {
		p.fail(n, errors.New("value must be a mapping"))
		return nil
	}

	var all []yamlMappingEntry
	var merged []*yaml.Node
	seen := make(map[string]bool)
	for i := 0; i+1 < len(n.Content) && len(p.errs) < maxErrors; i += 2 {
		key, value := resolveAlias(n.Content[i]), n.Content[i+1]
		if seen[key.Value] {
			duplicate(key)
		}
		seen[key.Value] = true

		switch {
		case key.Kind != yaml.ScalarNode:
			p.fail(key, errors.New("a key cannot be a list or mapping: quote text that contains brackets or braces"))
		case key.Tag != "!!merge":
			all = append(all, yamlMappingEntry{key, value})
		case value.Kind == yaml.SequenceNode:
			merged = value.Content
		default:
			merged = []*yaml.Node{value}
		}
	}

	for _, source := range merged {
		for _, e := range p.mappingEntries(source, duplicate) {
			if !seen[e.key.Value] {
				seen[e.key.Value] = true
				all = append(all, e)
			}
		}
	}
	return all
}

// parseMapping parses a mapping, rejecting unknown and duplicate keys.
func (p *parser) parseMapping(n *yaml.Node, parsers map[string]func(*yaml.Node)) {
	for _, e := range p.mappingEntries(n, p.duplicateField) {
		if read := parsers[e.key.Value]; read != nil {
			read(e.value)
		} else {
			p.unknownField(n, e, slices.Collect(maps.Keys(parsers)))
		}
	}
}

func (p *parser) duplicateField(key *yaml.Node) {
	p.fail(key, fmt.Errorf("duplicate field %.64q", key.Value))
}

// unknownField rejects the entry e of a mapping that may have the known keys.
func (p *parser) unknownField(mapping *yaml.Node, e yamlMappingEntry, known []string) {
	hint, name := "", strings.ToLower(e.key.Value)
	if !slices.Contains(known, name) {
		name = suggest.Nearest(name, slices.Values(known))
	}
	if name != "" {
		hint = fmt.Sprintf("; did you mean %q?", name)
	} else if isBareKey(mapping, e) {
		hint = ": " + bareKeyHint
	}
	p.fail(e.key, fmt.Errorf("unknown field %.64q%s", e.key.Value, hint))
}

// nullable changes the given field parsers to treat null as an omitted field.
func nullable(parsers map[string]func(*yaml.Node)) map[string]func(*yaml.Node) {
	for name, read := range parsers {
		parsers[name] = func(n *yaml.Node) {
			if !isNull(n) {
				read(n)
			}
		}
	}
	return parsers
}

func parseMap[T any](p *parser, n *yaml.Node, parseValue func(*yaml.Node) T) map[string]T {
	all := make(map[string]T)
	for _, e := range p.mappingEntries(n, p.duplicateKey) {
		all[e.key.Value] = parseValue(e.value)
	}
	return all
}

func (p *parser) duplicateKey(key *yaml.Node) {
	p.fail(key, fmt.Errorf("duplicate key %.64q", key.Value))
}

// isNull reports whether n is an explicit null. A blank value is not: it often
// comes from an unset template variable.
func isNull(n *yaml.Node) bool {
	n = resolveAlias(n)
	return n.Tag == "!!null" && n.Value != ""
}

const bareKeyHint = "put a space after each colon, and quote values that contain a comma"

// isBareKey reports whether e is a key without a value in a {flow mapping}. That is
// usually a typo, as in {to:ann} (missing space) or {subject: Hi, all} (unquoted comma).
func isBareKey(mapping *yaml.Node, e yamlMappingEntry) bool {
	return resolveAlias(mapping).Style&yaml.FlowStyle != 0 && yamlblank.Is(e.value)
}
