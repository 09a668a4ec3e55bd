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

	"go.yaml.in/yaml/v3"

	"github.com/escapement-go/scheduler/internal/schedule/yamlblank"
	"github.com/escapement-go/scheduler/internal/schedule/yamllimit"
	"github.com/escapement-go/scheduler/internal/textparse"
)

// MaxDepth is the maximum nesting depth of lists and mappings in a file.
const MaxDepth = yamllimit.MaxDepth

// MaxEntries is the maximum number of list items and mapping entries in a file. An
// entry can take two bytes in the file and hundreds in memory, so [MaxBytes] alone
// would allow a gigabyte.
const MaxEntries = 400_000

var errTooManyEntries = fmt.Errorf("more than %d list items and fields: split the schedules into several files", MaxEntries)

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
	if yamllimit.CountEntries(text, isJSON) > MaxEntries {
		return nil, p.errorAfter(nil, errTooManyEntries)
	}
	if isJSON {
		// JSON with a byte order mark was once parsed as YAML. Its numbers are still
		// normalized (1.0 becomes 1), so that hashes do not change.
		p.verbatimNumbers = bytes.Equal(text, data)
		return p.parseJSON(text, true)
	}

	root, err := p.parseYAML(text)
	if jsonStart.Match(text) && len(p.errs) == 0 && !errors.Is(err, yamllimit.ErrTooDeep) {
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
		return nil, p.errorAfter(nil, yamlblank.EmptyFileError("schedules"))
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
	if at, err := new(yamllimit.Checker).Check(&doc); err != nil {
		p.fail(at, err)
	}
	if len(p.errs) > 0 {
		return nil, p.errs[0]
	}
	if yamlblank.Is(doc.Content[0]) { // only "---"
		return nil, p.errorAfter(nil, yamlblank.EmptyFileError("schedules"))
	}
	p.warnAboutTags(&doc)
	p.blanks = yamlblank.Find(doc.Content[0], text)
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
		return &Error{Pos: at, Err: yamllimit.ErrTooDeep}
	case strings.Contains(msg, "expected alphabetic or numeric"), strings.Contains(msg, "cannot start any token"):
		if m := unquotedCron.FindSubmatchIndex(text); m != nil {
			return p.errorAfter(text[:m[2]], fmt.Errorf("a YAML value cannot start with %c: put the cron expression in quotes", text[m[2]]))
		}
	}
	return &Error{Pos: at, Err: errors.New(textparse.AddYAMLHints(text, msg))}
}

func resolveAlias(n *yaml.Node) *yaml.Node {
	if n.Kind == yaml.AliasNode {
		return n.Alias
	}
	return n
}
