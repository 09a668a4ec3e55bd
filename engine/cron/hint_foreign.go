package cron

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/escapement-go/scheduler/internal/message"
)

const awsPrefix = "cron("

func cutAWSWrapper(text string) (inner string, ok bool) {
	inner, opened := strings.CutPrefix(text, awsPrefix)
	inner, closed := strings.CutSuffix(strings.TrimRight(inner, " \t"), ")")
	return inner, opened && closed
}

var (
	awsRate = regexp.MustCompile(`^rate\((\d{1,4}) (minute|hour|day)s?\)$`)

	// commandStart matches a path, a word with an argument, or a long word. It must
	// not match a misspelled weekday that is optionally followed by a year.
	commandStart = regexp.MustCompile(`^([.~]?/[a-zA-Z]|[a-z][\w.-]* [a-zA-Z/.~$-]|[a-z][\w.]{4,}$)`)
)

// explainForeignSyntax replaces the hint of a syntax error if the text from pos on
// is in another system's cron syntax. Following the usual hints could produce a
// valid expression with another meaning: AWS's daily "0 9 * * ? *" would become hourly.
func (p *parser) explainForeignSyntax(pos int) {
	err, ok := errors.AsType[*SyntaxError](p.err)
	if !ok {
		return
	}
	text := p.expr[pos:]
	for _, r := range text {
		if r > unicode.MaxASCII && unicode.IsSpace(r) {
			err.Hint = fmt.Sprintf(message.HintUnicodeSpace, fmt.Sprintf("%U", r))
			return
		}
	}

	// The position of ? shows where the day fields are.
	fields := strings.Fields(text)
	n, question := len(fields), slices.Index(fields, "?")
	_, wrapped := cutAWSWrapper(text)
	switch rate := awsRate.FindStringSubmatch(text); {
	case rate != nil:
		count, _ := parseDigits(rate[1])
		if rate[2] == "day" {
			count, rate[2] = 24*count, "hour"
		}
		err.Hint = fmt.Sprintf(message.HintUse, fmt.Sprintf("@every %d%c", count, rate[2][0]))
	case endsWithCommand(fields):
		err.Hint = fmt.Sprintf(message.HintCrontabCommand, strings.Join(fields[:crontabFields], " "))
	case wrapped, n == 6 && (question == 2 || question == 4):
		if !p.dialect.isAWS() {
			err.Hint = message.HintAWSDialect
		}
	case (n == 6 || n == 7) && (question == 3 || question == 5) && (err.Kind == KindFieldCount || p.dialect.isAWS()):
		err.Hint = message.HintQuartzDialect
	}
}

const crontabFields = 5

// endsWithCommand reports whether fields are a cron expression plus a shell command.
func endsWithCommand(fields []string) bool {
	if len(fields) <= crontabFields || !commandStart.MatchString(strings.Join(fields[crontabFields:], " ")) {
		return false
	}
	if word := fields[crontabFields]; strings.HasSuffix(word, "day") || len(word) >= 3 && nameIndex(dayNames, word[:3]) >= 0 {
		return false // the first field may be seconds
	}
	_, _, err := parse(strings.Join(fields[:crontabFields], " "), Options{Dialect: Standard, HashKey: "any"})
	return err == nil
}
