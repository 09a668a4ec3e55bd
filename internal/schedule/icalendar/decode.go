package icalendar

import (
	"bytes"
	"fmt"
	"iter"
	"strings"

	"github.com/escapement-go/scheduler/internal/textparse"
)

// Limits on the files that [Import] reads.
const (
	MaxFile  = 4 << 20 // bytes
	maxLines = 250_000
	maxDepth = 16 // nested components
)

// A component is an iCalendar block between BEGIN and END, such as a VEVENT.
type component struct {
	name     string
	line     int
	props    []property
	children []*component
}

// A property is one unfolded line, with the parameters that affect timing.
type property struct {
	name, value   string
	line          int
	tzid          string
	thisAndFuture bool // RANGE=THISANDFUTURE
}

// all yields the nonempty properties with the given name.
func (c *component) all(name string) iter.Seq[property] {
	return func(yield func(property) bool) {
		for _, p := range c.props {
			if p.name == name && p.value != "" && !yield(p) {
				return
			}
		}
	}
}

// get returns the first nonempty property with the given name. If there is none, it
// returns a property with an empty value and the line number of c.
func (c *component) get(name string) property {
	for p := range c.all(name) {
		return p
	}
	return property{name: name, line: c.line}
}

// items yields each item of the comma-separated lists with the given name.
func (c *component) items(name string) iter.Seq[property] {
	return func(yield func(property) bool) {
		for p := range c.all(name) {
			for item := range strings.SplitSeq(p.value, ",") {
				if p.value = strings.TrimSpace(item); p.value != "" && !yield(p) {
					return
				}
			}
		}
	}
}

// decode returns the VCALENDAR components of a file. It does not use go-ical, which
// takes quadratic time on long parameters, reports no line numbers and treats
// truncation as the end of the file.
func decode(data []byte) ([]*component, *Error) {
	if len(data) > MaxFile {
		return nil, &Error{Msg: fmt.Sprintf("the file exceeds the limit of %d bytes", MaxFile)}
	}
	// Times are ASCII, so 8-bit encodings such as Latin-1 can be read as they are.
	if text, err := textparse.UTF8(data); err == nil {
		data = text
	} else if bytes.IndexByte(data[:min(len(data), 4)], 0) >= 0 {
		return nil, &Error{Msg: "unsupported encoding: save the file as UTF-8"}
	}

	root := new(component)
	open := []*component{root}
	for n, line := range unfold(string(data)) {
		top := open[len(open)-1]
		p, ok := parseLine(line, n)
		switch {
		case n > maxLines:
			return nil, &Error{Msg: fmt.Sprintf("the file exceeds the limit of %d lines", maxLines)}
		case top == root && (p.name != "BEGIN" || !strings.EqualFold(p.value, "VCALENDAR")):
			return nil, &Error{Line: n, Msg: "invalid syntax: want BEGIN:VCALENDAR"}
		case !ok:
			return nil, &Error{Line: n, Msg: "invalid syntax: want NAME:value, or a leading space to continue the previous line"}
		case p.name == "BEGIN" && len(open) > maxDepth:
			return nil, &Error{Line: n, Msg: fmt.Sprintf("components are nested more than %d levels deep", maxDepth)}
		case p.name == "BEGIN":
			child := &component{name: strings.ToUpper(p.value), line: n}
			top.children, open = append(top.children, child), append(open, child)
		case p.name != "END":
			top.props = append(top.props, p)
		case strings.EqualFold(p.value, top.name):
			open = open[:len(open)-1]
		default:
			return nil, &Error{Line: n, Msg: fmt.Sprintf("END does not match the BEGIN on line %d", top.line)}
		}
	}
	if top := open[len(open)-1]; top != root {
		return nil, &Error{Line: top.line, Msg: "BEGIN has no END: the file is truncated"}
	}
	return root.children, nil
}

// unfold yields each nonblank line with its number, joining continuation lines.
func unfold(text string) iter.Seq2[int, string] {
	separator := "\n"
	if !strings.Contains(text, separator) {
		separator = "\r"
	}
	return func(yield func(int, string) bool) {
		var joined []byte
		n, first := 0, 1
		flush := func() bool {
			// Concatenated files may each have a byte order mark.
			line := strings.TrimSpace(strings.TrimPrefix(string(joined), "\ufeff"))
			return line == "" || yield(first, line)
		}
		for line := range strings.SplitSeq(text, separator) {
			n++
			switch line = strings.TrimRight(line, "\r"); {
			case line == "":
			case line[0] == ' ' || line[0] == '\t':
				joined = append(joined, line[1:]...)
			case !flush():
				return
			default:
				joined, first = append(joined[:0], line...), n
			}
		}
		flush()
	}
}

// parseLine parses NAME;PARAM=value:value. Quotes protect separators in parameters.
func parseLine(line string, n int) (p property, ok bool) {
	start, quoted := 0, false
	for i, c := range line {
		if c == '"' && start > 0 {
			quoted = !quoted
		}
		if quoted || c != ';' && c != ':' {
			continue
		}

		key, value, _ := strings.Cut(line[start:i], "=")
		switch key, value = strings.ToUpper(strings.TrimSpace(key)), strings.Trim(value, `"`); {
		case start == 0:
			p.name, p.line = key, n
		case key == "TZID":
			p.tzid = value
		case key == "RANGE":
			p.thisAndFuture = strings.EqualFold(value, "THISANDFUTURE")
		}
		if start = i + 1; c == ':' {
			p.value = strings.TrimSpace(line[start:])
			return p, true
		}
	}
	return p, false
}

// unescaper decodes a TEXT value.
var unescaper = strings.NewReplacer(`\\`, `\`, `\,`, ",", `\;`, ";", `\n`, "\n", `\N`, "\n")
