package reconcile

import (
	"fmt"
	"regexp"
	"strings"
	"unicode"

	"github.com/escapement-go/scheduler/store"
)

// A rewordedError replaces the message of an error but preserves its identity.
type rewordedError struct {
	text  string
	cause error
}

func (e *rewordedError) Error() string { return e.text }
func (e *rewordedError) Unwrap() error { return e.cause }

// commandStart matches a path, or a word with an argument. It must not match a
// weekday, even a misspelled one, that is optionally followed by a year.
var commandStart = regexp.MustCompile(`^([.~]?/[a-zA-Z]|[a-z][\w.-]* [a-zA-Z/.~$-])`)

// explainPastedCron rewords a syntax error caused by text that was pasted along
// with the expression: non-ASCII spaces, or the command of a crontab line.
func explainPastedCron(expr string, err error) error {
	for _, r := range expr {
		if r > unicode.MaxASCII && unicode.IsSpace(r) {
			return &rewordedError{fmt.Sprintf("cron %.64q contains the space character %U: use ASCII spaces", expr, r), err}
		}
	}

	const timeFields = 5
	fields := strings.Fields(expr)
	if len(fields) <= timeFields || !commandStart.MatchString(strings.Join(fields[timeFields:], " ")) {
		return err
	}
	valid := func(n int) bool {
		t, err := Cron(strings.Join(fields[:n], " "))
		return err == nil && CheckTrigger(&t) == nil
	}
	if !valid(timeFields) || valid(timeFields+1) { // the first field may be seconds
		return err
	}
	times := strings.Join(fields[:timeFields], " ")
	return &rewordedError{fmt.Sprintf("cron %.64q ends with a command: write %q and run the command as the task", expr, times), err}
}

var wordStart = regexp.MustCompile(`(^|[/_])[a-z]`)

// suggestZone adds the IANA name to the error for an unknown zone, if it differs
// only in case or spacing.
func suggestZone(zone string, err error) error {
	name := strings.ToLower(strings.Join(strings.Fields(zone), "_"))
	if name = wordStart.ReplaceAllStringFunc(name, strings.ToUpper); name == "Asia/Beijing" {
		name = "Asia/Shanghai" // the IANA name of Beijing time
	}
	if name == zone || !strings.Contains(name, "/") || CheckTrigger(&store.Trigger{Kind: store.TriggerTimes, Zone: name}) != nil {
		return err
	}
	return &rewordedError{fmt.Sprintf("unknown zone %.64q: write %s", zone, name), err}
}
