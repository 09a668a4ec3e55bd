package cli

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"time"

	"github.com/spf13/cobra"

	"github.com/escapement-go/scheduler/internal/cli/exit"
)

// scheduleTicksCommand lists a range of ticks. The route takes only times, so the command
// converts a date, in the schedule's zone.
func (a *app) scheduleTicksCommand() *cobra.Command {
	from, to := rangeFlag{name: "from"}, rangeFlag{name: "to", isEnd: true}
	cmd := a.buildCommand(apiCommand{
		use: "ticks SCHEDULE", route: "GET schedules/{id}/ticks", hidden: []string{from.name, to.name},
		example: "  escapement schedules ticks digest --from -48h\n  escapement schedules ticks digest --from 2026-01-01 --to 2026-01-31",
		run: func(ctx context.Context, r *apiRequest, _ []string) (err error) {
			zone := time.UTC
			if from.isDate() || to.isDate() {
				if zone, err = a.zoneOfTicks(ctx, *r); err != nil {
					return err
				}
			}
			if err := errors.Join(from.apply(r.query, zone), to.apply(r.query, zone)); err != nil {
				return exit.Errorf(exit.Usage, "%w", err)
			}
			return a.callAndPrint(ctx, r, table("ticks", "at", "until", "outcome", "run", "state", "reason"))
		},
	})
	cmd.Flags().Func(from.name, "the `time` at which the range starts, or its first date in the schedule's zone (default 14 days before its end)", from.set)
	cmd.Flags().Func(to.name, "the `time` before which the range ends, or its last date (default now)", to.set)
	return cmd
}

// zoneOfTicks returns the zone of the schedule, live or deleted, whose ticks r requests.
func (a *app) zoneOfTicks(ctx context.Context, r apiRequest) (*time.Location, error) {
	now := time.Now()
	r.query = url.Values{"from": {now.Add(-time.Second).Format(time.RFC3339)}, "to": {now.Format(time.RFC3339)}}
	var ticks struct {
		Zone string `json:"zone"`
	}
	if err := a.client.call(ctx, &r, &ticks); err != nil {
		return nil, err
	}
	return time.LoadLocation(ticks.Zone)
}

// A rangeFlag holds one end of a range: a time, or a date that the range includes.
type rangeFlag struct {
	name, text string
	isEnd      bool
}

func (f *rangeFlag) set(text string) error {
	if f.text != "" {
		return errors.New("must be given only once")
	}
	_, err := parseValue("string", text, nil)
	f.text = text
	return err
}

func (f *rangeFlag) isDate() bool {
	_, err := time.Parse(time.DateOnly, f.text)
	return err == nil
}

// apply sets the flag's query parameter. It evaluates a relative time anew, for --watch.
func (f *rangeFlag) apply(query url.Values, zone *time.Location) error {
	if f.text == "" {
		return nil
	}

	var at time.Time
	if date, err := time.Parse(time.DateOnly, f.text); err == nil {
		if f.isEnd {
			date = date.AddDate(0, 0, 1)
		}
		at = startOfDate(date, zone)
	} else if at, err = parseTime(f.text); err != nil {
		return fmt.Errorf("invalid %s: %w", f.name, err)
	}
	query.Set(f.name, at.Format(time.RFC3339Nano))
	return nil
}

// startOfDate returns the time at which a date begins in zone.
func startOfDate(date time.Time, zone *time.Location) time.Time {
	at := time.Date(date.Year(), date.Month(), date.Day(), 0, 0, 0, 0, zone)
	if at.Day() != date.Day() { // daylight saving time skips its midnight
		_, at = at.ZoneBounds()
	}
	return at
}
