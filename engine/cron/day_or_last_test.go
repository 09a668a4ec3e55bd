package cron_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/engine/cron"
)

func TestDayOrLast_FiresOnceEveryMonth(t *testing.T) {
	from := time.Date(2027, time.January, 1, 0, 0, 0, 0, time.UTC)
	for expr, want := range map[string]string{
		"0 9 5L * *":        "01-05 02-05 03-05 04-05",
		"0 9 29L 2 *":       "02-28 02-29 02-28 02-28",
		"0 9 30L * *":       "01-30 02-28 03-30 04-30",
		"0 9 31L * *":       "01-31 02-28 03-31 04-30",
		"0 9 28,30L 2,3 *":  "02-28 03-28 03-30 02-28",
		"0 9 29L,30L 2,3 *": "02-28 03-29 03-30 02-29",
	} {
		e, err := cron.Parse(expr)
		if err != nil {
			t.Fatal(err)
		}
		var days []string
		previous := time.Time{}
		for _, at := range e.NextN(from, 4) {
			days = append(days, at.Format("01-02"))
			if got := e.Prev(at); !previous.IsZero() && !got.Equal(previous) {
				t.Errorf("%s: Prev(%v) = %v, want %v", expr, at, got, previous)
			}
			previous = at
		}
		if got := strings.Join(days, " "); got != want {
			t.Errorf("%s: got %s, want %s", expr, got, want)
		}
		if findings := e.Lint(from, from.AddDate(1, 0, 0)); findings != nil {
			t.Errorf("%s: got findings %v, want none", expr, findings)
		}
	}
}

func TestDayOrLast_RejectsOtherForms(t *testing.T) {
	for expr, dialect := range map[string]cron.Dialect{
		"0 9 30L * *": cron.Plain, "0 9 0L * *": cron.Standard, "0 9 32L * *": cron.Standard, "0 9 29-30L * *": cron.Standard,
		"0 9 30L/2 * *": cron.Standard, "0 9 30LW * *": cron.Standard, "0 9 30LL * *": cron.Standard, "0 9 * 3L *": cron.Standard,
	} {
		if _, err := cron.Parse(expr, cron.WithDialect(dialect)); !errors.Is(err, cron.ErrSyntax) {
			t.Errorf("%s: got %v, want a syntax error", expr, err)
		}
	}
}
