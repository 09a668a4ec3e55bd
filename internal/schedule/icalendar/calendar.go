package icalendar

import (
	"regexp"
	"slices"
	"sort"
	"sync"
	"time"
)

// A timeRange is the half-open range [from, to).
type timeRange struct{ from, to time.Time }

// An ExpandedCalendarCache shares expanded iCalendar files between triggers with the same file and
// zone. The zero value is ready to use, and a nil ExpandedCalendarCache disables caching. It is
// safe for concurrent use.
type ExpandedCalendarCache struct {
	mu        sync.Mutex
	calendars map[cacheKey]*Calendar
}

type cacheKey struct {
	data string
	zone *time.Location
}

const maxCachedCalendars = 256

var (
	workdayLine   = regexp.MustCompile(`\n(SUMMARY|X-APPLE-SPECIAL-DAY).*(` + workdayText.String() + `)`)
	unappliedLine = regexp.MustCompile(`\n(RECURRENCE-ID|EXRULE|STATUS:CANCELL?ED)`)
)

// Load parses a calendar in the form that [Import] produces. Dates and times that have
// no zone are interpreted in zone. The error is an [*Error].
func (c *ExpandedCalendarCache) Load(ics []byte, zone *time.Location) (*Calendar, error) {
	if c != nil {
		c.mu.Lock()
		defer c.mu.Unlock()
		if cal := c.calendars[cacheKey{string(ics), zone}]; cal != nil {
			return cal, nil
		}
	}

	events, icsErr := parseStored(ics, zone)
	if icsErr != nil {
		return nil, icsErr
	}

	cal := &Calendar{
		events: events, years: make(map[int][]timeRange), End: lastEnd(events),
		HasWorkdays: workdayLine.Match(ics), NeedsImport: unappliedLine.Match(ics),
	}
	if c != nil {
		if c.calendars == nil || len(c.calendars) >= maxCachedCalendars {
			c.calendars = make(map[cacheKey]*Calendar)
		}
		c.calendars[cacheKey{string(ics), zone}] = cal
	}
	return cal, nil
}

// A Calendar expands events into time ranges on demand, one year at a time. It
// is safe for concurrent use.
type Calendar struct {
	// HasWorkdays means that some events look like weekend days that are worked
	// in exchange for a holiday. Excluding them is probably a mistake.
	HasWorkdays bool
	// NeedsImport means that the file was stored verbatim by an earlier release, and
	// has moved or canceled events, which only [Import] applies.
	NeedsImport bool
	// End is a time after which there are no events. A rule counts until its limit.
	End time.Time

	events []storedEvent

	mu    sync.Mutex          // guards years
	years map[int][]timeRange // sorted, merged ranges that overlap each UTC year
}

// lastEnd returns [Calendar].End without expanding the events.
func lastEnd(events []storedEvent) (end time.Time) {
	for i := range events {
		ev := &events[i]
		start := ev.from
		if ev.rule != nil {
			start = start.AddDate(0, 0, int(ev.rule.last-ev.rule.first))
		}
		if !ev.until.IsZero() && ev.until.Before(start) {
			start = ev.until
		}

		start = slices.MaxFunc(append(slices.Clip(ev.added), start), time.Time.Compare)
		if to := start.Add(ev.to.Sub(ev.from)); to.After(end) {
			end = to
		}
	}
	return end
}

// Until returns when the events in progress at t end, or the zero Time if there are none.
func (c *Calendar) Until(t time.Time) time.Time {
	list := c.rangesInYear(t.UTC().Year())
	i := sort.Search(len(list), func(i int) bool { return list[i].from.After(t) })
	if i > 0 && list[i-1].to.After(t) {
		return list[i-1].to
	}
	return time.Time{}
}

// Overlaps reports whether an event overlaps [from, to).
func (c *Calendar) Overlaps(from, to time.Time) bool {
	for y := from.UTC().Year(); y <= to.UTC().Year(); y++ {
		list := c.rangesInYear(y)
		i := sort.Search(len(list), func(i int) bool { return list[i].to.After(from) })
		if i < len(list) && list[i].from.Before(to) {
			return true
		}
	}
	return false
}

const maxCachedYears = 16

func (c *Calendar) rangesInYear(y int) []timeRange {
	c.mu.Lock()
	defer c.mu.Unlock()
	list, cached := c.years[y]
	if !cached {
		if len(c.years) >= maxCachedYears {
			clear(c.years)
		}
		list = c.expand(y)
		c.years[y] = list
	}
	return list
}

func (c *Calendar) expand(y int) []timeRange {
	low, high := time.Date(y, 1, 1, 0, 0, 0, 0, time.UTC), time.Date(y+1, 1, 1, 0, 0, 0, 0, time.UTC)
	var all []timeRange
	for i := range c.events {
		all = c.events[i].appendOccurrences(all, low, high)
	}
	slices.SortFunc(all, func(x, y timeRange) int { return x.from.Compare(y.from) })

	// Merge adjacent ranges, so that the end of one is never excluded.
	var merged []timeRange
	for _, s := range all {
		if n := len(merged) - 1; n >= 0 && !s.from.After(merged[n].to) {
			if s.to.After(merged[n].to) {
				merged[n].to = s.to
			}
			continue
		}
		merged = append(merged, s)
	}
	return merged
}

// DayBounds returns the start of t's local day and the start of the next.
func DayBounds(t time.Time) (from, to time.Time) {
	y, m, d := t.Date()
	midnight := time.Date(y, m, d, 0, 0, 0, 0, t.Location())
	return dayStart(midnight, 0), dayStart(midnight, 1)
}

// dayStart is like midnight.AddDate(0, 0, days), but always returns the start of a
// day. If DST skips 00:00, [time.Date] may return a time on the previous day.
func dayStart(midnight time.Time, days int) time.Time {
	y, m, d := midnight.Add(2 * time.Hour).Date()
	start := time.Date(y, m, d+days, 0, 0, 0, 0, midnight.Location())
	if hour, minute, second := start.Clock(); hour >= 12 { // previous day: advance to its end
		start = start.Add(24*time.Hour - time.Duration(hour*3600+minute*60+second)*time.Second)
	}
	return start
}

// maxDate is the last date that cron expressions support.
var maxDate = time.Date(2199, 12, 31, 0, 0, 0, 0, time.UTC)

// appendOccurrences appends the event's occurrences that overlap [low, high).
func (ev *storedEvent) appendOccurrences(all []timeRange, low, high time.Time) []timeRange {
	length := ev.to.Sub(ev.from)

	addRange := func(begin, end time.Time) {
		if end.After(low) && begin.Before(high) && end.After(begin) {
			all = append(all, timeRange{begin, end})
		}
	}
	add := func(begin time.Time) {
		if _, skip := slices.BinarySearch(ev.excluded, begin.Unix()); skip {
			return
		}
		if ev.days > 0 {
			addRange(dayStart(begin, 0), dayStart(begin, ev.days))
			return
		}
		addRange(begin, begin.Add(length))

		// Package time picks one pass of a repeated hour. Exclude the other too.
		_, offset := begin.Zone()
		for _, d := range [...]time.Duration{-time.Hour, -time.Hour / 2, time.Hour / 2, time.Hour} {
			if _, other := begin.Add(d).Zone(); time.Duration(offset-other)*time.Second == d {
				addRange(begin.Add(d), begin.Add(d+length))
			}
		}
	}

	for _, begin := range ev.added {
		add(begin)
	}

	if ev.rule == nil {
		add(ev.from)
		return all
	}

	// Start early enough to include occurrences that extend into the range.
	hour, minute, second := ev.from.Clock()
	if ev.days > 0 {
		hour, minute, second = 0, 0, 0 // DST may have skipped the first midnight
	}
	zone := ev.from.Location()
	ev.rule.walk(dateOf(low.Add(-length))-2, dateOf(high)+1, func(d epochDay) bool {
		y, m, day := d.utc().Date()
		begin := time.Date(y, m, day, hour, minute, second, 0, zone)
		if ev.until.IsZero() || !begin.After(ev.until) {
			add(begin)
		}
		return true
	})
	return all
}
