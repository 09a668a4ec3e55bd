package cron

import (
	"fmt"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/message"
)

// Severity is the importance of a [Finding].
type Severity uint8

// Severities, from lowest to highest.
const (
	Note    Severity = iota // informational
	Warning                 // probably a mistake
	Fault                   // certainly a mistake
)

// String returns "note", "warning" or "fault".
func (s Severity) String() string {
	return [...]string{"note", "warning", "fault"}[min(s, Fault)]
}

// MarshalText implements [encoding.TextMarshaler].
func (s Severity) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// Rule identifies a lint rule.
type Rule string

// Lint rules.
const (
	RuleNever       Rule = "never"        // never fires
	RuleOver        Rule = "over"         // all firings are in the past
	RuleQuiet       Rule = "quiet"        // no firing in the window
	RuleEitherDay   Rule = "either-day"   // both day fields are restricted, and are ORed
	RuleStarMinute  Rule = "star-minute"  // every minute of a fixed hour, or every second of a fixed minute
	RuleLongStep    Rule = "long-step"    // a step as long as the field or longer
	RuleUnevenStep  Rule = "uneven-step"  // a step that does not divide the field
	RuleLeapYears   Rule = "leap-years"   // fires in leap years only
	RuleRareYears   Rule = "rare-years"   // years without a firing
	RuleMissingDays Rule = "missing-days" // months without a firing
	RuleDuplicate   Rule = "duplicate"    // a value listed more than once
	RuleWrap        Rule = "wrap"         // a range that wraps around
	RuleWeekday     Rule = "weekday"      // numeric weekdays where Sunday is, or may be meant as, 1
	RuleNamedStep   Rule = "named-step"   // a step after a name, which Quartz ignores
	RuleGap         Rule = "gap"          // times skipped by a DST transition
	RuleOverlap     Rule = "overlap"      // times repeated by a DST transition
	RuleEveryDay    Rule = "every-day"    // @every with whole days, in a zone with DST
)

// Finding is a problem reported by [Expr.Lint].
type Finding struct {
	Severity Severity    `json:"severity"`
	Rule     Rule        `json:"rule"`
	Field    Field       `json:"field,omitzero"`  // FieldExpression if not specific to one field
	Text     string      `json:"text"`            // English message, lowercase and without a period
	Times    []time.Time `json:"times,omitempty"` // affected instants, if any, in the expression's zone
}

// String formats f as "severity: rule: text".
func (f Finding) String() string { return fmt.Sprintf("%s: %s: %s", f.Severity, f.Rule, f.Text) }

// Lint reports likely mistakes in a valid expression, and the effects of DST
// transitions between from and to. It returns the most severe findings first, or
// nil if there are none.
func (e *Expr) Lint(from, to time.Time) []Finding {
	l := linter{e: e, ast: e.AST(), from: from, to: to}
	if e.every > 0 {
		l.checkIntervalDrift()
		return l.findings
	}

	if l.checkFirings() {
		l.checkDayFields()
		l.checkWildcardMinute()
		l.checkWeekdayNumbers()
		l.checkNamedSteps()
		l.checkFieldItems()
		l.checkSkippedYears()
		l.checkSkippedMonths()
		l.checkTransitions()
	}

	slices.SortStableFunc(l.findings, func(a, b Finding) int { return int(b.Severity) - int(a.Severity) })
	return l.findings
}

type linter struct {
	e        *Expr
	ast      AST
	from, to time.Time
	findings []Finding
}

func (l *linter) add(s Severity, r Rule, f Field, times []time.Time, format string, args ...any) {
	l.findings = append(l.findings, Finding{s, r, f, fmt.Sprintf(format, args...), times})
}

// checkFirings adds a finding if the expression does not fire in the checked period, and
// reports whether it ever fires again.
func (l *linter) checkFirings() bool {
	next := l.e.Next(l.from.Add(-1))
	switch {
	case !next.IsZero() && next.Before(l.to):
		return true
	case !next.IsZero():
		l.add(Note, RuleQuiet, FieldExpression, []time.Time{next}, message.CronQuiet, formatDate(next))
		return true
	}

	if last := l.e.Prev(l.from); !last.IsZero() {
		l.add(Fault, RuleOver, FieldExpression, []time.Time{last}, message.CronOver, formatDate(last))
		return false
	}

	text := message.CronNoSuchDate
	if !isWildcard(l.ast.DayOfMonth) && !isWildcard(l.ast.DayOfWeek) {
		text = message.CronDaysDisjoint
	}
	l.add(Fault, RuleNever, FieldExpression, nil, "%s", text)
	return false
}

// checkIntervalDrift warns that "@every 24h" drifts across DST transitions.
func (l *linter) checkIntervalDrift() {
	if l.e.every%(24*time.Hour) != 0 {
		return
	}
	for _, s := range l.e.zone.periods[1:] {
		if at := time.Unix(s.start, 0).In(l.e.zone.loc); !at.Before(l.from) && at.Before(l.to) {
			l.add(Note, RuleEveryDay, FieldExpression, []time.Time{at},
				message.CronEveryDrifts, l.e.every, formatDate(at))
			return
		}
	}
}

func formatDate(t time.Time) string { return t.Format(time.DateOnly) }
