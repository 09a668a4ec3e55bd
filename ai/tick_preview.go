package ai

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/escapement-go/scheduler"
)

// storedTicks returns up to n of the next ticks of a stored schedule.
func storedTicks(ctx context.Context, sched *scheduler.Scheduler, sc *scheduler.Schedule, n int) []time.Time {
	if sc.Next.IsZero() {
		return nil
	}
	unchanged, _, err := sched.PreviewSchedule(ctx, sc.ID, 0, json.RawMessage("{}"))
	if err != nil || len(unchanged.Upcoming) == 0 { // as for a trigger that this node lacks
		return []time.Time{sc.Next}
	}
	return unchanged.Upcoming[:min(len(unchanged.Upcoming), n)]
}

// A tickPreview finds the ticks around the exclusions of a previewed schedule. It has none for
// a custom trigger.
type tickPreview struct {
	first   time.Time // the scheduler decides it, since the trigger does not show all that it skips
	trigger scheduler.Trigger
	except  json.RawMessage // nil if there is nothing to find
}

// previewTicks replaces the named calendars of sc with their contents, since
// [scheduler.Trigger.Next] cannot look them up.
func previewTicks(ctx context.Context, sched *scheduler.Scheduler, sc *scheduler.Schedule) tickPreview {
	fields, named := fieldsOf(sc.Definition()), false
	isCalendarBased := fields["every"] == nil && fields["after"] == nil && fields["custom"] == nil // an interval's ticks depend on when it starts
	if !isCalendarBased || len(sc.Upcoming) == 0 || fields["except"] == nil {
		return tickPreview{}
	}

	p := tickPreview{first: sc.Upcoming[0], trigger: sc.Trigger, except: fields["except"]}
	for _, name := range []string{"except", "working_days"} {
		var entries, expanded []json.RawMessage
		_ = json.Unmarshal(fields[name], &entries) // the field may be absent
		for _, entry := range entries {
			contents, found := calendarEntries(ctx, sched, entry)
			expanded, named = append(expanded, contents...), named || found
		}
		if len(entries) > 0 {
			fields[name], _ = json.Marshal(expanded) // it was decoded from JSON
		}
	}
	if !named {
		return p
	}

	// The preview is a change of the stored schedule, so it must reset what sc lacks.
	if stored, err := findSchedule(ctx, sched, sc.ID); err == nil {
		for name := range fieldsOf(stored.Definition()) {
			if fields[name] == nil {
				fields[name] = json.RawMessage("null")
			}
		}
	}
	definition, _ := json.Marshal(fields)
	if expanded, _, err := sched.PreviewSchedule(ctx, sc.ID, 0, definition); err == nil {
		p.trigger = expanded.Trigger
	}
	return p
}

// calendarEntries returns the entries of the calendar that entry names, or else entry itself.
func calendarEntries(ctx context.Context, sched *scheduler.Scheduler, entry json.RawMessage) (entries []json.RawMessage, found bool) {
	var ref struct{ Calendar string }
	if json.Unmarshal(entry, &ref) == nil && ref.Calendar != "" {
		calendar, err := sched.Calendar(ctx, ref.Calendar)
		data, _ := calendar.MarshalJSON() // decoding fails too
		if err == nil && json.Unmarshal(data, &entries) == nil {
			return entries, true
		}
	}
	return []json.RawMessage{entry}, false
}

// aroundExclusions returns "last tick → next tick" for the first few future dates and ranges
// that are excluded. It prefers those that the earlier list of exclusions lacks.
func (p tickPreview) aroundExclusions(earlier json.RawMessage) (gaps []string) {
	const maxGaps, maxExamined = 3, 100
	if p.except == nil {
		return nil
	}

	ends, old := exclusionEnds(p.except, p.first.Location()), exclusionEnds(earlier, p.first.Location())
	added := slices.DeleteFunc(slices.Clone(ends), func(t time.Time) bool {
		_, found := slices.BinarySearchFunc(old, t, time.Time.Compare)
		return found
	})
	if len(added) > 0 {
		ends = added
	}
	for _, end := range ends[:min(len(ends), maxExamined)] {
		before, after := p.ticksAround(p.first, end)
		gaps = slices.Compact(append(gaps, cmp.Or(before, "now")+" → "+cmp.Or(after, "none")))
		if len(gaps) == maxGaps {
			break
		}
	}
	return gaps
}

// ticksAround formats the last tick before end and the one that follows, or "" for none. It
// bisects the time from the first tick, since there may be millions in between.
func (p tickPreview) ticksAround(first, end time.Time) (before, after string) {
	if !first.Before(end) {
		return "", formatLocalTime(first)
	}
	last := first
	for limit := end; limit.Sub(last) > 1; {
		middle := last.Add((limit.Sub(last) - 1) / 2)
		if next, _ := p.trigger.Next(middle, 1); len(next) > 0 && next[0].Before(limit) {
			last = next[0]
		} else {
			limit = middle.Add(1)
		}
	}
	if next, _ := p.trigger.Next(last, 1); len(next) > 0 {
		after = formatLocalTime(next[0])
	}
	return formatLocalTime(last), after
}

// exclusionEnds returns the future ends of the dates and ranges in the field "except", in order.
func exclusionEnds(except json.RawMessage, zone *time.Location) (ends []time.Time) {
	var entries []struct {
		Days []string
		To   time.Time
	}
	_ = json.Unmarshal(except, &entries) // the field may be absent
	for _, e := range entries {
		ends = append(ends, e.To)
		for _, text := range e.Days {
			day, _ := time.ParseInLocation(time.DateOnly, text, zone) // the scheduler validated it
			ends = append(ends, day.AddDate(0, 0, 1))
		}
	}
	slices.SortFunc(ends, time.Time.Compare)
	return slices.DeleteFunc(ends, time.Now().After)
}
