// Package yamllimit bounds the time and memory that reading YAML or JSON can take.
package yamllimit

import (
	"errors"
	"fmt"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"
)

// MaxDepth is the maximum nesting depth of lists and mappings.
const MaxDepth = 128

// ErrTooDeep is the error for a document that exceeds [MaxDepth].
var ErrTooDeep = fmt.Errorf("lists and mappings are nested more than %d levels deep", MaxDepth)

// Nested aliases expand exponentially, so their total size is limited to
// maxAliasedBytes. Each value counts as its length plus valueOverhead.
const (
	maxAliasedBytes = 1 << 20
	valueOverhead   = 16
)

// A Checker checks the documents of one file, which share anchors and the limit on
// aliases. The zero value is ready to use.
type Checker struct {
	// MaxFields, if positive, limits the entries of one mapping. The time that
	// [yaml.Node.Decode] takes grows with their square.
	MaxFields int

	anchors      map[*yaml.Node]int // expanded size of each anchor
	aliasedBytes int                // total expanded size of the aliases so far
}

// Check returns the first node of doc that exceeds a limit, and the reason. Call it
// before following any alias.
func (c *Checker) Check(doc *yaml.Node) (at *yaml.Node, err error) {
	if c.anchors == nil {
		c.anchors = make(map[*yaml.Node]int)
	}
	_, at, err = c.expandedSize(doc, 0)
	return at, err
}

// expandedSize estimates the size of n in bytes with all aliases expanded.
func (c *Checker) expandedSize(n *yaml.Node, depth int) (size int, at *yaml.Node, err error) {
	if depth > MaxDepth && (n.Kind == yaml.MappingNode || n.Kind == yaml.SequenceNode) {
		return 0, n, ErrTooDeep
	}
	if c.MaxFields > 0 && n.Kind == yaml.MappingNode && len(n.Content) > 2*c.MaxFields {
		return 0, n, fmt.Errorf("a mapping has more than %d fields", c.MaxFields)
	}

	size = valueOverhead + len(n.Value)
	if n.Kind == yaml.AliasNode {
		anchorSize, anchorComplete := c.anchors[n.Alias]
		if !anchorComplete {
			return 0, n, errors.New("the YAML alias refers to itself")
		}
		if c.aliasedBytes += anchorSize; c.aliasedBytes > maxAliasedBytes {
			return 0, n, fmt.Errorf("YAML aliases expand to more than %d bytes", maxAliasedBytes)
		}
		size += anchorSize
	}

	for _, child := range n.Content {
		childSize, at, err := c.expandedSize(child, depth+1)
		if err != nil {
			return 0, at, err
		}
		size = min(size+childSize, maxAliasedBytes+1)
	}

	if n.Anchor != "" {
		c.anchors[n] = size
	}
	return size, nil, nil
}

// CountEntries estimates the number of list items and mapping entries without parsing.
func CountEntries(text []byte, isJSON bool) (n int) {
	if !isJSON {
		return countYAMLEntries(text)
	}
	for i, quoted := 0, false; i < len(text); i++ {
		switch c := text[i]; {
		case c == '\\':
			i++
		case c == '"':
			quoted = !quoted
		case !quoted && (c == ',' || c == '[' || c == '{'):
			n++
		}
	}
	return n
}

// countYAMLEntries estimates the number of list items and mapping entries by
// counting punctuation, even in strings and comments. An oversized document must be
// rejected before parsing, because the YAML library cannot be interrupted. Each
// comment counts as an entry, since the library can use as much memory for one.
func countYAMLEntries(text []byte) (n int) {
	keyCounted := false // a comma or brace already accounts for the next colon
	for i, c := range text {
		beforeSpace := i+1 == len(text) || text[i+1] <= ' ' || text[i+1] >= utf8.RuneSelf
		switch {
		case c == ',', c == '{':
			n, keyCounted = n+1, true
		case c == ':' && keyCounted:
			keyCounted = false
		case c == '[', c == '?', beforeSpace && (c == ':' || c == '-'):
			n++
		case c == '#' && (i == 0 || text[i-1] != '#'):
			n++
		}
	}
	return n
}
