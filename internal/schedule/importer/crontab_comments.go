package importer

import (
	"regexp"
	"strings"
)

var (
	// notDescription matches a disabled job or variable, or the last line of the headers that
	// crontab writes. The comments above it are not about the next job either.
	notDescription = regexp.MustCompile(`^(@\w+\s|([\d*~][\d*/,~-]*\s+){3}|[A-Z_][A-Z\d_]*=|\(Cron version|(?i:m(in\w*)?\s+h(our)?\s+d))`)
	toolPrefix     = regexp.MustCompile(`^(Ansible|Puppet Name|Chef Name): *`)
)

const maxDescriptionBytes = 4 << 10

// A commentBlock collects the comment lines directly above a crontab entry.
type commentBlock struct {
	lines []string
	size  int
}

// add takes a comment or an empty line.
func (c *commentBlock) add(line string) {
	text := strings.TrimSpace(strings.TrimLeft(line, "#"))
	switch {
	case line == "" || notDescription.MatchString(text):
		c.reset()
	case strings.Trim(text, "-=*_~# ") != "": // not a rule
		if c.size += len(text); c.size <= maxDescriptionBytes {
			c.lines = append(c.lines, toolPrefix.ReplaceAllString(text, ""))
		}
	}
}

func (c *commentBlock) text() string { return strings.Join(c.lines, "\n") }

func (c *commentBlock) reset() { *c = commentBlock{} }
