package main

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

const catalogDir = "../../internal/message"

type translatableMessage struct {
	id     string
	format string
	stored bool // display text for a persisted string, which may appear inside a run's error
}

// formatVerb matches a printf verb and captures its argument index and letter.
var formatVerb = regexp.MustCompile(`%(?:\[(\d)\])?(?:\.\d)?([a-z%])`)

// verbPatterns maps each printf verb to a regular expression for its output. The one
// for %s stops at "; ", which separates joined messages.
var verbPatterns = map[string]string{
	"c": `.`,
	"d": `-?\d+`,
	"f": `[\d.]+`,
	"q": `"(?:[^"\\]|\\.)*"|'.+?'`,
	"s": `(?:[^;]|;\S)+?`,
	"v": `\S+`,
}

// loadCatalog returns the format strings of all translatable messages. The UI uses
// the first format that matches a message, so the most specific ones, with the most
// literal text, come first.
func loadCatalog() ([]translatableMessage, error) {
	paths, err := filepath.Glob(filepath.Join(catalogDir, "*.go"))
	if err != nil {
		return nil, err
	}
	var all []translatableMessage
	for _, path := range paths {
		if strings.HasSuffix(path, "_test.go") {
			continue
		}
		messages, err := parseMessages(path)
		if err != nil {
			return nil, err
		}
		all = append(all, messages...)
	}

	literalLen := func(m translatableMessage) int { return len(formatVerb.ReplaceAllString(m.format, "")) }
	slices.SortFunc(all, func(a, b translatableMessage) int {
		return cmp.Or(literalLen(b)-literalLen(a), cmp.Compare(a.id, b.id))
	})
	return all, nil
}

// parseMessages returns a Go file's exported string constants as messages to translate.
func parseMessages(path string) ([]translatableMessage, error) {
	file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	var messages []translatableMessage
	for node := range ast.Preorder(file) {
		spec, ok := node.(*ast.ValueSpec)
		if !ok || !spec.Names[0].IsExported() {
			continue
		}
		var literal *ast.BasicLit
		if len(spec.Values) == 1 {
			literal, _ = spec.Values[0].(*ast.BasicLit)
		}
		if literal == nil {
			return nil, fmt.Errorf("%s: %s must be a single string literal", path, spec.Names[0])
		}
		format, err := strconv.Unquote(literal.Value)
		if err != nil {
			return nil, fmt.Errorf("%s: %s: %w", path, spec.Names[0], err)
		}
		messages = append(messages, translatableMessage{spec.Names[0].Name, format, filepath.Base(path) == "stored.go"})
	}
	return messages, nil
}

// pattern returns a regular expression, valid in Go and JavaScript, that matches
// the formatted message. Group a captures the first argument, b the second, and
// so on.
func (m translatableMessage) pattern() string {
	literals := formatVerb.Split(m.format, -1)
	var b strings.Builder
	arg := 0
	for i, verb := range formatVerb.FindAllStringSubmatch(m.format, -1) {
		b.WriteString(regexp.QuoteMeta(literals[i]))
		if verb[2] == "%" {
			b.WriteByte('%')
			continue
		}
		if index := verb[1]; index != "" {
			arg = int(index[0] - '1')
		}
		fmt.Fprintf(&b, "(?<%c>%s)", 'a'+arg, verbPatterns[verb[2]])
		arg++
	}
	b.WriteString(regexp.QuoteMeta(literals[len(literals)-1]))
	return "^" + strings.ReplaceAll(b.String(), "/", `\/`) + "$"
}

func generateMessages() ([]byte, error) {
	all, err := loadCatalog()
	if err != nil {
		return nil, err
	}
	out := []byte("// Code generated from internal/message by go generate ./console. DO NOT EDIT.\n\nexport const patterns = [\n")
	for _, m := range all {
		out = fmt.Appendf(out, "  { id: '%s', stored: %t, pattern: /%s/ },\n", m.id, m.stored, m.pattern())
	}
	return append(out, "] as const;\n\nexport type MessageID = (typeof patterns)[number]['id'];\n"...), nil
}
