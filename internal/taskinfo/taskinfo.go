// Package taskinfo passes descriptions of the commands of "escapement serve" to the
// console and to notifications.
package taskinfo

import (
	"strings"
	"sync/atomic"
)

// A Summary describes a command for the console and notifications. Its text is
// the user's, and may have several lines.
type Summary struct {
	// CommandLine is the script, or the program and its arguments, with secrets masked. A
	// container's starts with its image in brackets. For a request, it is the method and URL.
	CommandLine string

	Description string // also masked; may be empty

	// MaskLine masks the secrets of CommandLine in a line of the command's output. It
	// may be nil.
	MaskLine func(string) string

	// MailTo holds valid addresses. If it is empty, mail goes to the default
	// recipients, unless NoMail is set.
	MailTo []string
	NoMail bool
}

// Each attempt of a command starts its run log with lines from these sources. They
// record what ran, even on another machine or before the command was edited.
const (
	SourceCommand     = "command"
	SourceDescription = "description"
)

// IsHeader reports whether a log line with the given source is such a record.
func IsHeader(source string) bool { return source == SourceCommand || source == SourceDescription }

// A Catalog holds the current commands of a process. The zero value is empty. It is
// safe for concurrent use.
type Catalog struct {
	byTask atomic.Pointer[map[string]Summary]
}

// Set replaces the commands. The caller must not modify byTask afterward.
func (c *Catalog) Set(byTask map[string]Summary) { c.byTask.Store(&byTask) }

// All returns the commands by task, which the caller must not modify. c may be nil.
func (c *Catalog) All() map[string]Summary {
	if c != nil {
		if byTask := c.byTask.Load(); byTask != nil {
			return *byTask
		}
	}
	return nil
}

// MaskOutput applies the [Summary].MaskLine of task, if it has one, to each line of text.
// c may be nil.
func (c *Catalog) MaskOutput(task, text string) string {
	mask := c.All()[task].MaskLine
	if mask == nil {
		return text
	}
	lines := strings.Split(text, "\n")
	for i := range lines {
		lines[i] = mask(lines[i])
	}
	return strings.Join(lines, "\n")
}
