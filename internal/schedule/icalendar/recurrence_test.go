package icalendar

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/teambition/rrule-go"

	"github.com/escapement-go/scheduler/internal/test/thorough"
)

// pick returns up to n distinct numbers in [low, high], each with a random sign.
func pick(rng *rand.Rand, n, low, high int) (list []int) {
	for range rng.IntN(n + 1) {
		if v := low + rng.IntN(high-low+1); !slices.Contains(list, v) && !slices.Contains(list, -v) {
			list = append(list, v*(1-2*rng.IntN(2)))
		}
	}
	return list
}

func TestLongRecurrence_MatchesRRuleLibrary(t *testing.T) {
	weekdays := []rrule.Weekday{rrule.MO, rrule.TU, rrule.WE, rrule.TH, rrule.FR, rrule.SA, rrule.SU}
	rng := rand.New(rand.NewPCG(1, 2))
	for range thorough.Rounds(t, 150, 500) {
		begin := time.Date(1990+rng.IntN(10), time.Month(1+rng.IntN(12)), 1+rng.IntN(28), 0, 0, 0, 0, time.UTC)
		o := rrule.ROption{
			Freq: rrule.Frequency(rng.IntN(4)), Dtstart: begin, Interval: 1 + rng.IntN(3)*rng.IntN(2), Wkst: weekdays[rng.IntN(7)],
			Until: begin.AddDate(12, 0, 0),
		}
		// Avoid rules that never match, which the library searches for 8,000 years.
		months := pick(rng, 2, 1, 12)
		for _, m := range months {
			o.Bymonth = append(o.Bymonth, max(m, -m))
		}
		switch rng.IntN(5) {
		case 0:
			o.Bymonthday = pick(rng, 3, 1, 28)
		case 1:
			if o.Freq != rrule.WEEKLY { // BYYEARDAY is invalid in weekly rules
				o.Byyearday, o.Bymonth = pick(rng, 4, 1, 365), nil
			}
		case 2:
			if o.Freq == rrule.YEARLY {
				o.Byweekno, o.Bymonth = pick(rng, 3, 1, 52), nil
			}
		default:
			nth := pick(rng, 1, 1, 4)
			for _, n := range pick(rng, 3, 1, 7) {
				w := weekdays[max(n, -n)-1]
				if len(nth) > 0 && o.Freq <= rrule.MONTHLY {
					w = w.Nth(nth[0])
				}
				o.Byweekday = append(o.Byweekday, w)
			}
		}
		if o.Freq <= rrule.MONTHLY && rng.IntN(4) == 0 {
			o.Bysetpos = pick(rng, 1, 1, 1)
		}
		rule, err := rrule.NewRRule(o)
		if err != nil {
			t.Fatal(err)
		}
		from, to := begin.AddDate(rng.IntN(5), rng.IntN(12), rng.IntN(30)), begin.AddDate(5+rng.IntN(6), 0, 0)
		var want, got []string
		for _, at := range rule.Between(from, to, true) {
			want = append(want, at.Format(time.DateOnly))
		}
		newRecurrenceEvaluator(o, dateOf(begin)).walk(dateOf(from), dateOf(to), func(d epochDay) bool {
			got = append(got, d.utc().Format(time.DateOnly))
			return true
		})
		if !slices.Equal(got, want) {
			t.Errorf("%v from %v to %v:\n got %v\nwant %v", rule, from.Format(time.DateOnly), to.Format(time.DateOnly), got[:min(len(got), 20)], want[:min(len(want), 20)])
		}
	}
}

// largestFile returns a maximum-size file of events that start in 1970.
func largestFile(rule string) []byte {
	var b strings.Builder
	b.WriteString("BEGIN:VCALENDAR\r\nVERSION:2.0\r\nPRODID:x\r\n")
	one := "BEGIN:VEVENT\r\nUID:1\r\nDTSTART:19700101T000000Z\r\nDURATION:PT1H\r\nRRULE:" + rule + "\r\nEND:VEVENT\r\n"
	for b.Len()+len(one) < MaxStored-20 {
		b.WriteString(one)
	}
	b.WriteString("END:VCALENDAR\r\n")
	return []byte(b.String())
}

// Expanding such a file from its start date would take seconds.
func TestLongICS_BoundsExpansionCost(t *testing.T) {
	for rule, wantErr := range map[string]bool{
		"FREQ=YEARLY": false, "FREQ=YEARLY;INTERVAL=2": false, "FREQ=YEARLY;BYMONTH=2;BYMONTHDAY=30": false, "FREQ=DAILY;BYMONTH=2;BYMONTHDAY=30": true,
		"FREQ=YEARLY;COUNT=20": false, "FREQ=WEEKLY;INTERVAL=52": false, "FREQ=YEARLY;BYMONTH=5;BYDAY=-1MO": false,
		"FREQ=YEARLY;BYDAY=-1MO": true, "FREQ=YEARLY;COUNT=200": true, "FREQ=DAILY": true, "FREQ=WEEKLY": true, "FREQ=YEARLY;INTERVAL=2;BYDAY=MO": true, "FREQ=DAILY;BYMONTH=1;BYMONTHDAY=1;COUNT=200": true,
	} {
		a, err := new(ExpandedCalendarCache).Load(largestFile(rule), time.UTC)
		if wantErr != (err != nil) {
			t.Errorf("%s: %v", rule, err)
		}
		if err != nil {
			continue
		}
		steps := func() (n int) {
			for i := range a.events {
				n += a.events[i].rule.steps
			}
			return n
		}
		before := steps()
		a.Until(time.Date(2026, 7, 1, 0, 0, 0, 0, time.UTC))
		if n := steps() - before; n > 2*maxYearSteps {
			t.Errorf("%s: examined %d days for one year", rule, n)
		}
	}
}

func BenchmarkICSCalendar(b *testing.B) {
	for _, rule := range []string{"FREQ=YEARLY", "FREQ=YEARLY;COUNT=20", "FREQ=YEARLY;BYMONTH=5;BYDAY=-1MO"} {
		file := largestFile(rule)
		b.Run(rule, func(b *testing.B) {
			for b.Loop() {
				a, err := (*ExpandedCalendarCache)(nil).Load(file, time.UTC)
				if err != nil {
					b.Fatal(err)
				}
				a.Until(time.Date(2026, 7, 1, 0, 0, 0, 0, time.UTC))
			}
		})
	}
}
