package schedfile

import (
	"cmp"
	"encoding/json"
	"fmt"
	"regexp"
	"strings"

	"go.yaml.in/yaml/v3"
)

// encodePayload encodes any value as JSON. The result is part of the schedule's hash, so
// keys are sorted: a generator may emit them in a different order each time.
func (p *parser) encodePayload(n *yaml.Node) []byte {
	if n.Tag == rawTag {
		if !json.Valid([]byte(n.Value)) { // a YAML file can use the tag too
			p.fail(n, fmt.Errorf("%.64q is not valid JSON", n.Value))
		}
		return []byte(n.Value)
	}
	data, err := json.Marshal(p.payloadValue(n))
	if err != nil {
		p.fail(n, fmt.Errorf("value cannot be encoded as JSON: %w", err))
	}
	return data
}

// payloadValue converts n to a value for [json.Marshal]. Only scalars are left to the
// YAML library, which takes quadratic time to decode a mapping.
func (p *parser) payloadValue(n *yaml.Node) any {
	switch n = resolveAlias(n); n.Kind {
	case yaml.MappingNode:
		return p.payloadObject(n)
	case yaml.SequenceNode:
		list := make([]any, 0, len(n.Content))
		for item := range p.items(n) {
			list = append(list, p.payloadValue(item))
		}
		return list
	default:
		return p.payloadScalar(n)
	}
}

// payloadObject converts a YAML mapping in a task's input to a Go map. Its warnings
// never quote the input, because they are logged and shown to users who lack
// permission to read inputs.
func (p *parser) payloadObject(n *yaml.Node) map[string]any {
	duplicate := p.duplicateKey
	if p.isJSON { // JSON permits duplicates
		duplicate = func(key *yaml.Node) { p.warn(key, "duplicate key: only its last value is used") }
	}

	object := make(map[string]any)
	for _, e := range p.mappingEntries(n, duplicate) {
		switch bare := isBareKey(n, e); {
		case bare && (e.key.Tag == "!!int" || e.key.Tag == "!!float"): // {amount: 1,50}
			p.fail(e.key, fmt.Errorf("key %.64q has no value: YAML may have split a number such as 1,500 at the comma; if so, remove the comma", e.key.Value))
		case bare:
			p.warn(e.key, "this key has no value: %s", bareKeyHint)
		case e.key.Style == yaml.DoubleQuotedStyle && e.value.Kind == yaml.ScalarNode && hasJSONComment(e.value):
			p.warn(e.value, "this value is parsed as a string: start comments with #, or quote the value")
		}
		object[e.key.Value] = p.payloadValue(e.value)
	}
	return object
}

func (p *parser) payloadScalar(n *yaml.Node) any {
	jsonNumber := n.Tag == "" // see [jsonToYAMLConverter.nextNode]
	switch {
	case n.Tag == "!!str", n.Tag == "!!timestamp": // 2026-01-31 must not gain a time of day
		return n.Value
	case jsonNumber && (p.verbatimNumbers || n.ShortTag() == "!!str"): // YAML takes 1e999 for a string
		return json.Number(n.Value)
	case n.Tag == "!!int" && !json.Valid([]byte(n.Value)), n.Tag == "!!float" && strings.Trim(n.Value, "-0123456789") == "":
		// YAML reads 0042 as 34 and 2026_01 as 202601, and rounds integers beyond 64 bits.
		p.fail(n, fmt.Errorf("the number %.64s would be altered by YAML: quote it", n.Value))
		return nil
	}

	var v any
	if err := n.Decode(&v); err != nil {
		p.fail(n, fmt.Errorf("value cannot be encoded as JSON: %w", err))
	}
	if f, ok := v.(float64); ok {
		return exactDecimal(n.Value, f)
	}
	return v
}

// decimal captures the minus sign, integer part, fraction and exponent.
var decimal = regexp.MustCompile(`^(?:\+|(-))?0*(\d*)\.?(\d*)([eE][+-]?\d+)?$`)

// exactDecimal preserves the precision of a decimal literal that was parsed as f.
// It returns f if no digits were lost, and otherwise the literal as a [json.Number].
func exactDecimal(literal string, f float64) any {
	written := decimal.FindStringSubmatch(strings.ReplaceAll(literal, "_", ""))
	parsed := decimal.FindStringSubmatch(fmt.Sprint(f))
	digits := func(m []string) string { return strings.Trim(m[2]+m[3], "0") }
	if written == nil || parsed == nil || digits(written) == digits(parsed) {
		return f
	}
	mantissa := strings.TrimSuffix(cmp.Or(written[2], "0")+"."+written[3], ".")
	return json.Number(written[1] + mantissa + written[4])
}
