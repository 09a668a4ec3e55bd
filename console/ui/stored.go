package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
)

const storedHeader = `// Code generated from internal/message by go generate ./console. DO NOT EDIT.

import type { MessageID } from './messages_gen';

// A DisplayForm converts a stored message into text for the user. id selects its
// translation. Forms like "canceled: {a}" only prefix another message and have no id.
type DisplayForm = { id?: MessageID; stored: RegExp; display: string };

export const displayForms: readonly DisplayForm[] = [
`

// generateDisplayForms returns the contents of src/stored_gen.ts, a TypeScript copy
// of the ordered table in package message that maps stored strings to display text.
func generateDisplayForms() ([]byte, error) {
	messages, err := loadCatalog()
	if err != nil {
		return nil, err
	}
	formats := make(map[string]string)
	for _, m := range messages {
		formats[m.id] = m.format
	}
	rows, err := parseDisplayForms(filepath.Join(catalogDir, "stored.go"))
	if err != nil {
		return nil, err
	}

	out := []byte(storedHeader)
	for i, row := range rows {
		form, ok := row.(*ast.CompositeLit)
		if !ok || len(form.Elts) != 2 {
			return nil, fmt.Errorf("displayForms[%d] must be a pair of strings", i)
		}
		stored, display, id := stringValue(form.Elts[0]), stringValue(form.Elts[1]), ""
		if name, ok := form.Elts[1].(*ast.Ident); ok {
			display, id = formats[name.Name], "id: '"+name.Name+"', "
		}
		if stored == "" || display == "" {
			return nil, fmt.Errorf("displayForms[%d]: the first element must be a string literal, and the second a string literal or a message constant", i)
		}

		pattern := strings.NewReplacer("%s", "(.*?)", "/", `\/`).Replace(regexp.QuoteMeta(stored))
		out = fmt.Appendf(out, "  { %sstored: /^%s$/s, display: '%s' },\n", id, pattern, displayTemplate(display))
	}
	return append(out, "];\n"...), nil
}

// parseDisplayForms reads a Go file and returns the entries of its displayForms
// table, which maps persisted strings to the text shown to users.
func parseDisplayForms(path string) ([]ast.Expr, error) {
	file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	for node := range ast.Preorder(file) {
		if spec, ok := node.(*ast.ValueSpec); ok && spec.Names[0].Name == "displayForms" && len(spec.Values) == 1 {
			if table, ok := spec.Values[0].(*ast.CompositeLit); ok {
				return table.Elts, nil
			}
		}
	}
	return nil, fmt.Errorf("%s does not declare the variable displayForms as a composite literal", path)
}

func stringValue(expr ast.Expr) string {
	literal, ok := expr.(*ast.BasicLit)
	if !ok {
		return ""
	}
	value, _ := strconv.Unquote(literal.Value) // empty on error
	return value
}

// displayTemplate replaces a format's verbs with {a}, {b} and so on, and escapes
// it for a single-quoted JavaScript string.
func displayTemplate(format string) string {
	arg := 'a' - 1
	template := formatVerb.ReplaceAllStringFunc(format, func(string) string {
		arg++
		return fmt.Sprintf("{%c}", arg)
	})
	return strings.NewReplacer(`\`, `\\`, `'`, `\'`).Replace(template)
}
