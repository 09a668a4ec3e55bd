// Package yamlblank finds the keys of a YAML file that have no value because their last
// entry was commented out or deleted.
package yamlblank

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// A Reason is why a key has no value.
type Reason int

// The reasons. Zero means that it has one, or that it may be an unset template variable.
const (
	Emptied Reason = iota + 1 // only comments are under it, or it is a section that another follows
	CutOff                    // the file ends at the key
)

// CutOffError describes a file that ends at key, which holds a list.
func CutOffError(key string) error {
	return fmt.Errorf(`the file ends at "%s:" and may be cut off; if there are none, write "%[1]s: []"`, key)
}

// EmptyFileError describes an empty file, whose main list is key.
func EmptyFileError(key string) error {
	return fmt.Errorf(`the file is empty; if there are no %s, write "%[1]s: []"`, key)
}

// Is reports whether nothing is written for n, not even null.
func Is(n *yaml.Node) bool { return n.Tag == "!!null" && n.Value == "" && n.Style == 0 }

var lineBreak = regexp.MustCompile("\r\n|[\n\r\u0085\u2028\u2029]")

// Find returns the reason for each blank value below root, which was parsed from text.
func Find(root *yaml.Node, text []byte) map[*yaml.Node]Reason {
	f := finder{root: root, text: text, found: make(map[*yaml.Node]Reason)}
	f.visit(root)
	return f.found
}

type finder struct {
	root  *yaml.Node
	text  []byte
	lines []string // of text, once needed
	found map[*yaml.Node]Reason
}

func (f *finder) visit(n *yaml.Node) {
	if n.Style&yaml.FlowStyle != 0 {
		return
	}
	for i, child := range n.Content {
		isValue := n.Kind == yaml.MappingNode && i%2 == 1
		if !isValue || !Is(child) {
			f.visit(child)
			continue
		}

		switch next := f.lineAfter(n.Content[i-1].Line); {
		case next == "":
			f.found[child] = CutOff
		case next[0] == '#' || n == f.root:
			f.found[child] = Emptied
		}
	}
}

// lineAfter returns the trimmed text of the next line that has any, or "".
func (f *finder) lineAfter(line int) string {
	if f.lines == nil {
		f.lines = lineBreak.Split(string(f.text), -1)
	}
	rest := f.lines[min(line, len(f.lines)):]
	if i := slices.IndexFunc(rest, func(text string) bool { return strings.TrimSpace(text) != "" }); i >= 0 {
		return strings.TrimSpace(rest[i])
	}
	return ""
}
