package schedfile

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"

	"github.com/escapement-go/scheduler/internal/textparse"
)

// MaxDepth is the maximum nesting depth of lists and mappings in a file.
const MaxDepth = 128

var errTooDeep = fmt.Errorf("lists and mappings are nested more than %d levels deep", MaxDepth)

// MaxEntries is the maximum number of list items and mapping entries in a file. An
// entry can take two bytes in the file and hundreds in memory, so [MaxBytes] alone
// would allow a gigabyte.
const MaxEntries = 400_000

var errTooManyEntries = fmt.Errorf("more than %d list items and fields: split the schedules into several files", MaxEntries)

// countEntries estimates the number of list items and mapping entries without parsing.
func countEntries(text []byte, isJSON bool) (n int) {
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

// Patterns that detect common mistakes in schedule files, for better error messages.
var (
	jsonStart    = regexp.MustCompile(`^\s*(\{\s*["/]|/[/*])`)
	jsonComment  = regexp.MustCompile(`^((-?\d[\d.eE+-]*|true|false|null)\s*/[/*]|/[/*].*\s)`)
	crontabLine  = regexp.MustCompile(`(?m)^[ \t]*([\d*][\d*/,-]*([ \t]+[\w*/,-]+){4}|@[a-z]+)[ \t]+\S`)
	unquotedCron = regexp.MustCompile(`(?m)^[^#\n]*\b(?:cron|window):[ \t]+(\*[ \t/,]|@)`)
)

func (p *parser) parseDocument(data []byte) (*yaml.Node, error) {
	if len(data) > MaxBytes {
		return nil, p.errorAfter(nil, fmt.Errorf("the file has more than %d bytes", MaxBytes))
	}
	text, err := textparse.UTF8(data)
	if err != nil {
		return nil, p.errorAfter(text, err)
	}
	isJSON := json.Valid(text)
	if countEntries(text, isJSON) > MaxEntries {
		return nil, p.errorAfter(nil, errTooManyEntries)
	}
	if isJSON {
		// JSON with a byte order mark was once parsed as YAML. Its numbers are still
		// normalized (1.0 becomes 1), so that hashes do not change.
		p.verbatimNumbers = bytes.Equal(text, data)
		return p.parseJSON(text, true)
	}

	root, err := p.parseYAML(text)
	if jsonStart.Match(text) && len(p.errs) == 0 && !errors.Is(err, errTooDeep) {
		// Some invalid JSON, such as a trailing comma, is valid YAML.
		invalid := p.jsonSyntaxError(text)
		if err != nil || hasJSONComment(root) {
			return nil, invalid
		}
		if !strings.HasSuffix(p.name, ".yaml") && !strings.HasSuffix(p.name, ".yml") {
			p.warnings = append(p.warnings, Warning{Pos: invalid.Pos, Text: fmt.Sprintf("%v; the file was parsed as YAML instead", invalid.Err)})
		}
	}
	if (err != nil || root.Kind != yaml.MappingNode) && !bytes.Contains(text, []byte("schedules:")) {
		if at := crontabLine.FindIndex(text); at != nil {
			return nil, p.errorAfter(text[:at[0]], errors.New(`this is a crontab, not YAML or JSON: convert it with "escapement import"`))
		}
	}
	return root, err
}

// hasJSONComment reports whether an unquoted value in n appears to contain a // or
// /* comment. YAML has no such comments and treats them as part of the value.
func hasJSONComment(n *yaml.Node) bool {
	return n.Style == 0 && jsonComment.MatchString(n.Value) || slices.ContainsFunc(n.Content, hasJSONComment)
}

func (p *parser) parseYAML(text []byte) (*yaml.Node, error) {
	dec := yaml.NewDecoder(bytes.NewReader(text))
	var doc, extra yaml.Node
	switch err := dec.Decode(&doc); {
	case errors.Is(err, io.EOF):
		return nil, p.errorAfter(nil, errors.New("the file is empty"))
	case err != nil:
		return nil, p.yamlSyntaxError(text, err)
	}

	switch err := dec.Decode(&extra); {
	case err == nil:
		p.fail(&extra, errors.New("only one YAML document is allowed"))
	case !errors.Is(err, io.EOF):
		return nil, p.yamlSyntaxError(text, err)
	}

	// Check the limits before following any alias.
	if p.expandedSize(&doc, 0); len(p.errs) > 0 {
		return nil, p.errs[0]
	}
	p.warnAboutTags(&doc)
	return doc.Content[0], nil
}

// warnAboutTags reports custom tags such as !include, which other tools expand.
func (p *parser) warnAboutTags(n *yaml.Node) {
	if n.Style&yaml.TaggedStyle != 0 && !strings.HasPrefix(n.Tag, "!!") && n.Tag != rawTag {
		p.warn(n, "the YAML tag %.64q is ignored: remove it, or quote the value", n.Tag)
	}
	for _, child := range n.Content {
		p.warnAboutTags(child)
	}
}

// yamlSyntaxError converts a YAML library error to an [*Error] with hints for common
// mistakes. It parses the message text, because the library has no typed errors.
func (p *parser) yamlSyntaxError(text []byte, err error) error {
	at, msg := Pos{p.name, 1, 1}, err.Error()
	if n, _ := fmt.Sscanf(msg, "yaml: line %d:", &at.Line); n == 1 {
		msg = strings.TrimPrefix(msg, fmt.Sprintf("yaml: line %d: ", at.Line))
	}

	switch fenced := textparse.CheckCodeFence(text); {
	case fenced != nil:
		return &Error{Pos: at, Err: fenced}
	case strings.Contains(msg, "exceeded max depth"):
		return &Error{Pos: at, Err: errTooDeep}
	case strings.Contains(msg, "expected alphabetic or numeric"), strings.Contains(msg, "cannot start any token"):
		if m := unquotedCron.FindSubmatchIndex(text); m != nil {
			return p.errorAfter(text[:m[2]], fmt.Errorf("a YAML value cannot start with %c: put the cron expression in quotes", text[m[2]]))
		}
	}
	return &Error{Pos: at, Err: errors.New(textparse.AddYAMLHints(text, msg))}
}

// Nested aliases expand exponentially, so their total size is limited to
// maxAliasedBytes. Each value counts as its length plus valueOverhead.
const (
	maxAliasedBytes = 1 << 20
	valueOverhead   = 16
)

// expandedSize estimates the size of n in bytes with all aliases expanded. It
// also enforces [MaxDepth].
func (p *parser) expandedSize(n *yaml.Node, depth int) int {
	if depth > MaxDepth && (n.Kind == yaml.MappingNode || n.Kind == yaml.SequenceNode) {
		p.fail(n, errTooDeep)
		return 0
	}

	size := valueOverhead + len(n.Value)
	if n.Kind == yaml.AliasNode {
		anchorSize, anchorComplete := p.anchors[n.Alias]
		p.aliasedBytes += anchorSize
		if !anchorComplete && len(p.errs) == 0 {
			p.fail(n, errors.New("the YAML alias refers to itself"))
		}
		if p.aliasedBytes > maxAliasedBytes && len(p.errs) == 0 {
			p.fail(n, fmt.Errorf("YAML aliases expand to more than %d bytes", maxAliasedBytes))
		}
		size += anchorSize
	}

	for _, child := range n.Content {
		size = min(size+p.expandedSize(child, depth+1), maxAliasedBytes+1)
	}

	if n.Anchor != "" {
		p.anchors[n] = size
	}
	return size
}

func resolveAlias(n *yaml.Node) *yaml.Node {
	if n.Kind == yaml.AliasNode {
		return n.Alias
	}
	return n
}
