package cron

import (
	"fmt"
	"time"

	"github.com/escapement-go/scheduler/internal/message"
)

// transitions reports how UTC offset changes in the checked period affect firings.
func (l *linter) transitions() {
	z, c := l.e.zone, &l.e.matcher
	var gaps, overlaps []zoneTransition
	for _, s := range z.periods[1:] {
		at := time.Unix(s.start, 0)
		if at.Before(l.from) || !at.Before(l.to) {
			continue
		}

		// The transition skips or repeats the local times in [lo, hi).
		lo, hi := min(s.frontier, s.startLocal()), max(s.frontier, s.startLocal())
		r, ok := c.next(lo)
		if !ok || r >= hi {
			continue
		}

		if s.frontier < s.startLocal() {
			gaps = append(gaps, zoneTransition{at.In(z.loc), r})
		} else {
			overlaps = append(overlaps, zoneTransition{at.In(z.loc), r})
		}
	}

	l.gaps(gaps)
	l.overlaps(overlaps)
}

// A zoneTransition is a UTC offset change and the first firing that it skips or repeats.
type zoneTransition struct {
	at    time.Time
	local int64
}

// wall converts local seconds to a UTC Time with the same date and clock.
func wall(local int64) time.Time { return time.Unix(local, 0).UTC() }

// gaps adds a lint finding for firings at local times that DST skips.
func (l *linter) gaps(gaps []zoneTransition) {
	if len(gaps) == 0 {
		return
	}

	severity, outcome := Warning, ""
	switch {
	case l.e.elapsed && l.ast.hourly():
		return // the elapsed time between firings is unchanged
	case l.e.elapsed:
		outcome = message.CronGapElapsed
	case l.e.opts.DST == Skip:
		outcome = message.CronGapSkipped
	case l.e.opts.DST == Shift:
		outcome = message.CronGapShifted
	default:
		severity = Note
		outcome = fmt.Sprintf(message.CronGapMoved, gaps[0].at.Format("15:04"))
	}

	l.addTransitions(severity, RuleGap, gaps, message.CronDSTGap, outcome)
}

// overlaps adds a lint finding for firings at local times that DST repeats.
func (l *linter) overlaps(overlaps []zoneTransition) {
	if len(overlaps) == 0 {
		return
	}

	severity, outcome := Warning, ""
	switch {
	case l.e.elapsed && l.ast.hourly():
		return
	case l.e.elapsed:
		outcome = message.CronOverlapElapsed
	case l.e.opts.DST == Both:
		outcome = message.CronOverlapBoth
	default:
		severity = Note
		outcome = message.CronOverlapFirst
	}

	l.addTransitions(severity, RuleOverlap, overlaps, message.CronDSTOverlap, outcome)
}

func (l *linter) addTransitions(severity Severity, r Rule, shifts []zoneTransition, format, outcome string) {
	var times []time.Time
	for _, s := range shifts {
		times = append(times, s.at)
	}
	first := wall(shifts[0].local)
	dates := date(first)
	if n := len(shifts) - 1; n > 0 {
		dates = fmt.Sprintf(message.CronDSTMoreDates, dates, pluralize(n, "more time"))
	}
	l.add(severity, r, FieldHour, times, format, first.Format("15:04"), l.e.zone.loc, dates, outcome)
}

// hourly reports whether the hour field is *.
func (a *AST) hourly() bool { return isWildcard(a.Hour) }
