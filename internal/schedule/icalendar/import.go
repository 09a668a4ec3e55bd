package icalendar

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// ImportResult is the stored form of an iCalendar file.
type ImportResult struct {
	// Data is an iCalendar file with only the times of the selected events. It does
	// not depend on their order or descriptions.
	Data []byte
	// DefinesZones means that Data has a VTIMEZONE, which requires format level 2.
	DefinesZones bool
	// Corrected means that [ExpandedCalendarCache.Load] would misread the original file, for example
	// because it has a canceled event.
	Corrected bool
}

// Import converts the events that pass the filter to their stored form, in time
// linear in the size of the file. The error is an [*Error].
func Import(file []byte, filter EventFilter) (ImportResult, error) {
	im := &importer{out: newEncoder(), wantsWorkdays: slices.ContainsFunc(filter.Match, workdayText.MatchString)}
	if err := im.read(file, filter); err != nil {
		return ImportResult{}, err
	}
	data := im.out.bytes()
	if len(data) > MaxStored {
		return ImportResult{}, &Error{Msg: fmt.Sprintf("the encoded event times exceed the limit of %d bytes: select fewer events", MaxStored)}
	}
	if _, err := parseStored(data, time.UTC); err != nil {
		return ImportResult{}, err
	}
	if z := im.zones.resolved["Local"]; z != nil && z.definition != nil {
		im.corrected = true
	}
	return ImportResult{Data: data, DefinesZones: len(im.out.zones) > 0, Corrected: im.corrected}, nil
}

// maxWork limits the CPU cost of an import, counted as properties read, days examined
// and bytes written. Even a small file can be expensive if its events recur.
const maxWork = 4 << 20

type importer struct {
	match, skip   propertySubstringFilter
	wantsWorkdays bool // the filter selects make-up working days on purpose
	zones         *timeZoneResolver
	out           *encoder

	cost                recurrenceExpansionCost
	work                int  // see maxWork
	anySelected         bool // an event passed the filter
	zeroLengthEventLine int  // 0 if every event has a duration
	corrected           bool // see [ImportResult]
}

func (im *importer) read(file []byte, filter EventFilter) *Error {
	var matchErr, skipErr *Error
	im.match, matchErr = parsePatterns(filter.Match)
	im.skip, skipErr = parsePatterns(filter.Skip)
	calendars, err := decode(file)
	if err = cmp.Or(matchErr, skipErr, err); err != nil {
		return err
	}
	im.zones = newTimeZoneResolver(calendars)
	events, err := im.readEvents(calendars)
	if err != nil {
		return err
	}

	hasSeries, overrides := make(map[string]bool), make(map[string][]*event)
	for _, e := range events {
		switch {
		case e.uid == "":
		case e.id.value == "":
			hasSeries[e.uid] = true
		default:
			overrides[e.uid] = append(overrides[e.uid], e)
		}
	}
	for _, e := range events {
		if e.id.value == "" {
			err = im.addSeries(e, overrides[e.uid])
		} else if !hasSeries[e.uid] { // such as an invitation to a single occurrence
			err = im.addSeries(e, nil)
		}
		if err = cmp.Or(err, im.addWork(0)); err != nil {
			return err
		}
	}

	switch {
	case len(events) == 0:
		return &Error{Msg: "no events found"}
	case !im.anySelected:
		return &Error{Msg: "the match and skip filters select no event: patterns search SUMMARY unless they name a property, as in DESCRIPTION:holiday"}
	case im.out.size == 0 && im.zeroLengthEventLine > 0:
		return &Error{Line: im.zeroLengthEventLine, Msg: "no event has a duration: add DTEND or DURATION"}
	}
	return nil
}

func (im *importer) addWork(n int) *Error {
	if im.work += n; im.work+im.out.size > maxWork {
		return &Error{Msg: "too many occurrences, rules and overrides: select fewer events, or end recurrences with UNTIL"}
	}
	return nil
}

// includes reports whether e should be imported: it passes the filter and is not
// canceled. series is the recurring event that e modifies, or else e itself.
func (im *importer) includes(e, series *event) bool {
	if len(im.match) > 0 && !im.match.matches(e.matched, series.matched) || im.skip.matches(e.skipped, series.skipped) {
		return false
	}
	im.anySelected = true
	if e.canceled || series.canceled || e.appleWorkday && len(im.match) == 0 {
		im.corrected = true
		return false
	}
	return true
}
