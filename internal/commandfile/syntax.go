package commandfile

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/escapement-go/scheduler/internal/schedule/yamlblank"
	"github.com/escapement-go/scheduler/internal/schedule/yamllimit"
	"github.com/escapement-go/scheduler/internal/textparse"
)

// Limits of a file, besides those of [yamllimit.Checker].
const (
	maxEntries = 2_000_000 // list items and fields
	maxFields  = 1_000     // of one mapping
)

var jsonStart = regexp.MustCompile(`^\s*(\{\s*["/]|/[/*])`)

// toYAML converts text that starts like JSON, and returns other text unchanged. Invalid
// JSON is an error, because YAML would take a comment in it for part of a value.
func toYAML(text []byte) ([]byte, error) {
	if !jsonStart.Match(text) {
		return text, nil
	}
	if e, ok := errors.AsType[*json.SyntaxError](json.Unmarshal(text, new(json.RawMessage))); ok {
		line := 1 + bytes.Count(text[:max(e.Offset-1, 0)], []byte("\n"))
		return nil, fmt.Errorf("line %d: invalid JSON, which allows no comments or trailing commas: %w", line, e)
	}
	return []byte(textparse.JSONAsYAML(string(text))), nil
}

// parseDocument parses text, and checks it against the limits.
func parseDocument(text []byte) (*yaml.Node, error) {
	if yamllimit.CountEntries(text, false) > maxEntries {
		return nil, fmt.Errorf("more than %d list items and fields", maxEntries)
	}
	var doc, extra yaml.Node
	dec := yaml.NewDecoder(bytes.NewReader(text))
	switch err := dec.Decode(&doc); {
	case errors.Is(err, io.EOF):
		return nil, yamlblank.EmptyFileError("commands")
	case err != nil:
		return nil, errors.New(textparse.AddYAMLHints(text, strings.TrimPrefix(err.Error(), "yaml: ")))
	}
	if err := dec.Decode(&extra); !errors.Is(err, io.EOF) {
		return nil, errors.New("only one YAML document is allowed")
	}

	limits := yamllimit.Checker{MaxFields: maxFields}
	if at, err := limits.Check(&doc); err != nil {
		return nil, fmt.Errorf("line %d: %w", at.Line, err)
	}
	root := doc.Content[0]
	if yamlblank.Is(root) { // only "---"
		return nil, yamlblank.EmptyFileError("commands")
	}
	if err := fillEmptied(root, "", yamlblank.Find(root, text)); err != nil {
		return nil, err
	}
	checker := valueChecker{text: string(text), line: 1, column: 1}
	return &doc, checker.check(&doc)
}

// The paths of the lists and mappings that may be empty. Each key follows a line break.
var (
	listPath    = regexp.MustCompile(`^\ncommands(\n(args|variables|container\nvolumes|http\nallow))?$`)
	mappingPath = regexp.MustCompile(`^\n(commands\n(env|secrets|params|requires|uses|meta|http\nheader)|` +
		`(variables|queues|tenants)(\n.*(\n(env|secrets|calls|(key_)?(rate|breaker)|max_uses(_per_run)?))?)?)$`)
)

// fillEmptied turns each list or mapping whose entries are commented out into an empty one.
func fillEmptied(n *yaml.Node, path string, blanks map[*yaml.Node]yamlblank.Reason) error {
	switch reason := blanks[n]; {
	case reason == yamlblank.CutOff && slices.Contains([]string{"commands", "queues", "tenants"}, path[1:]):
		return fmt.Errorf("line %d: %w", n.Line, yamlblank.CutOffError(path[1:]))
	case reason == yamlblank.Emptied && listPath.MatchString(path):
		n.Kind, n.Tag = yaml.SequenceNode, "!!seq"
	case reason == yamlblank.Emptied && mappingPath.MatchString(path):
		n.Kind, n.Tag = yaml.MappingNode, "!!map"
	}

	for i, child := range n.Content {
		childPath := path
		if n.Kind == yaml.MappingNode && i%2 == 1 {
			childPath += "\n" + n.Content[i-1].Value
		}
		if err := fillEmptied(child, childPath, blanks); err != nil {
			return err
		}
	}
	return nil
}

// A valueChecker rejects the values that the decoder would silently drop or change: a
// null, such as the argument ~, and a custom tag, such as the ! that negates a shell
// command. The parser keeps no trace of a bare !, so the checker follows the text.
type valueChecker struct {
	text         string // from the current position on
	line, column int
}

func (c *valueChecker) check(n *yaml.Node) error {
	switch {
	case n.Tag == "!!null":
		return fmt.Errorf(`line %d: missing value; write "" for empty text, and put ~ or null in quotes`, n.Line)
	case n.Style&yaml.TaggedStyle != 0 && !strings.HasPrefix(n.Tag, "!!"):
		return fmt.Errorf("line %d: the YAML tag %.64q is not supported; put the value in quotes", n.Line, n.Tag)
	case n.Kind == yaml.ScalarNode && n.Style&yaml.TaggedStyle == 0 && strings.HasPrefix(c.advanceTo(n), "!"):
		return fmt.Errorf("line %d: YAML drops a leading !; put the value in quotes", n.Line)
	}
	for _, child := range n.Content {
		if err := c.check(child); err != nil {
			return err
		}
	}
	return nil
}

// advanceTo returns the text from n on. Nodes must be given in document order.
func (c *valueChecker) advanceTo(n *yaml.Node) string {
	for i, r := range c.text {
		if c.line > n.Line || c.line == n.Line && c.column >= n.Column {
			c.text = c.text[i:]
			return c.text
		}
		c.column++
		if strings.ContainsRune("\n\r\u0085\u2028\u2029", r) && !strings.HasPrefix(c.text[i:], "\r\n") {
			c.line, c.column = c.line+1, 1
		}
	}
	c.text = ""
	return ""
}
