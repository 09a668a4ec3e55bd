package cron

import (
	"fmt"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/suggest"
)

// This file suggests fixes for syntax errors. Following a hint must not change
// when the author meant the expression to fire.

func (p *parser) fieldCountHint(n int, words []token) string {
	switch {
	case n == 3 && words[0].text == "every" && strings.HasPrefix(words[2].text, "minute"):
		if step, _ := parseDigits(words[1].text); step == 0 || 60%step != 0 { // a step restarts every hour
			return fmt.Sprintf(message.HintDidYouMean, "@every "+words[1].text+"m")
		}
		return fmt.Sprintf(message.HintDidYouMean, "*/"+words[1].text+" * * * *")
	case n == 1 && macros["@"+words[0].text].Macro != "":
		return fmt.Sprintf(message.HintDidYouMean, "@"+words[0].text)
	case n == 5 && p.dialect.Has(quartzDays) && words[2].text != "?" && words[4].text != "?":
		return message.HintStandardDialect // adding a field would shift numeric weekdays
	case p.dialect.Has(Year) && !p.dialect.Has(Seconds) && !p.dialect.Has(OptionalSeconds):
		return message.HintFieldsWithYear
	case n < 5:
		return message.HintFields
	case n == 5:
		return message.HintSecondsFirst
	case n == 6:
		return message.HintSixFields
	case n == 7:
		return message.HintSevenFields
	default:
		return message.HintSpaceInList
	}
}

func macroHint(name string) string {
	word, _, more := strings.Cut(name, " ")
	lower := strings.ToLower(word)
	if _, ok := macros[lower]; ok {
		if more {
			return message.HintMacroAlone
		}
		return fmt.Sprintf(message.HintDidYouMean, lower)
	}

	for _, m := range [...]string{"@yearly", "@annually", "@monthly", "@weekly", "@daily", "@midnight", "@hourly"} {
		if suggest.Near(lower, m) {
			return fmt.Sprintf(message.HintDidYouMean, m)
		}
	}
	return message.HintMacros
}

func durationHint(arg string) string {
	if _, digits := parseDigits(arg); digits {
		return fmt.Sprintf(message.HintDidYouMean, arg+"s")
	}
	if n, ok := strings.CutSuffix(arg, "d"); ok {
		if v, digits := parseDigits(n); digits && v < 10000 {
			return fmt.Sprintf(message.HintDaysAsHours, v*24)
		}
	}
	if _, err := time.ParseDuration(strings.ReplaceAll(arg, " ", "")); err == nil {
		return message.HintDurationSpaces
	}
	return message.HintDuration
}

func charHint(c rune) string {
	switch {
	case c == '"' || c == '\'' || c == '`' || c == '“' || c == '”':
		return message.HintQuotes
	case c == '∗' || c == '＊' || c == '⁎':
		return fmt.Sprintf(message.HintASCII, "*")
	case c == '–' || c == '—' || c == '−' || c == '－':
		return fmt.Sprintf(message.HintASCII, "-")
	case c == '，' || c == '、':
		return fmt.Sprintf(message.HintASCII, "comma")
	case c == '\n' || c == '\r' || c == '\u00a0' || c == '\u3000':
		return message.HintSeparators
	case c >= '０' && c <= '９':
		return fmt.Sprintf(message.HintUse, string('0'+c-'０'))
	case c == '~':
		return message.HintRandomRange
	case c == ';' || c == '|' || c == '&':
		return message.HintCommas
	default:
		return ""
	}
}

// starHint returns an error hint that suggests */n for the typo *n.
func starHint(text string) string {
	if n := strings.Trim(text, "*"); n != text {
		if _, digits := parseDigits(n); digits && strings.Count(text, "*") == 1 {
			return fmt.Sprintf(message.HintDidYouMean, "*/"+n)
		}
	}
	return ""
}

func (p *parser) rangeHint(n int) string {
	switch {
	case p.field == FieldHour && n == 24:
		return message.HintMidnight
	case (p.field == FieldMinute || p.field == FieldSecond) && n == 60:
		return fmt.Sprintf(message.HintStartOfUnit, map[Field]string{FieldMinute: "hour", FieldSecond: "minute"}[p.field])
	case p.field == FieldDayOfMonth && n == 0:
		return message.HintDayRange
	case p.field == FieldMonth && n == 0:
		return message.HintMonthRange
	case p.field == FieldDayOfWeek && p.dialect.Has(quartzDays):
		return message.HintQuartzWeekdays
	case p.field == FieldDayOfWeek:
		return message.HintWeekdayRange
	case p.field == FieldMinute && n > 60:
		return message.HintMinuteFirst
	default:
		return ""
	}
}

func (p *parser) nameHint(s string) string {
	upper := strings.ToUpper(s)
	names, other, wrongFieldHint := "", "", ""
	switch p.field {
	case FieldMonth:
		names, other, wrongFieldHint = monthNames, dayNames, message.HintIsWeekday
	case FieldDayOfWeek:
		names, other, wrongFieldHint = dayNames, monthNames, message.HintIsMonth
	case FieldDayOfMonth:
		if upper == "L" || strings.TrimLeft(upper, "0123456789") == "W" {
			return message.HintUppercase
		}
	default:
	}

	if upper == "H" {
		return message.HintRequiresHashed
	}
	if nameIndex(other, s) >= 0 {
		return fmt.Sprintf(wrongFieldHint, upper)
	}

	if len(s) > 3 && nameIndex(names, s[:3]) >= 0 {
		return fmt.Sprintf(message.HintDidYouMean, upper[:3])
	}

	for i := 0; i < len(names); i += 3 {
		if suggest.Near(upper, names[i:i+3]) {
			return fmt.Sprintf(message.HintDidYouMean, names[i:i+3])
		}
	}
	return ""
}
