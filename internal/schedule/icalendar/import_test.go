package icalendar

import (
	"bytes"
	"fmt"
	"runtime"
	"strings"
	"testing"
	"time"
)

// file returns a calendar with the given events, whose lines are separated by |.
func file(events ...string) string {
	var b strings.Builder
	for _, e := range events {
		if !strings.HasPrefix(e, "BEGIN:") {
			e = "BEGIN:VEVENT|" + e + "|END:VEVENT"
		}
		b.WriteString(e + "|")
	}
	return strings.ReplaceAll("BEGIN:VCALENDAR|"+b.String()+"END:VCALENDAR|", "|", "\r\n")
}

const (
	holiday = "DTSTART;VALUE=DATE:20310303"
	weekly  = "UID:w|SUMMARY:Audit|" + holiday + "|RRULE:FREQ=WEEKLY;COUNT=3"

	outlookZone = `BEGIN:VTIMEZONE|TZID:(UTC+01:00) Bern\, Rome|` +
		"BEGIN:STANDARD|DTSTART:16010101T030000|TZOFFSETFROM:+0200|TZOFFSETTO:+0100|RRULE:FREQ=YEARLY;BYDAY=-1SU;BYMONTH=10|END:STANDARD|" +
		"BEGIN:DAYLIGHT|DTSTART:16010101T020000|TZOFFSETFROM:+0100|TZOFFSETTO:+0200|RRULE:FREQ=YEARLY;BYDAY=-1SU;BYMONTH=3|END:DAYLIGHT|END:VTIMEZONE"
	inOutlookZone = `;TZID="(UTC+01:00) Bern, Rome":`
)

// importCases lists the ranges of 2031 in UTC as start+hours.
var importCases = map[string]struct{ file, want string }{
	"byte order mark":        {"\ufeff" + file(holiday) + "  \n", "03-03+24"},
	"UTF-16":                 {"\xff\xfe" + strings.Join(strings.Split(file(holiday), ""), "\x00") + "\x00", "03-03+24"},
	"Latin-1":                {file(holiday + "|SUMMARY:F\xeate"), "03-03+24"},
	"folded":                 {file("dtstart| ;value=date:2031|\t0303"), "03-03+24"},
	"two calendars":          {file(holiday) + file("DTSTART:20310305"), "03-03+24 03-05+24"},
	"end equals start":       {file(holiday + "|DTEND:20310303"), "03-03+24"},
	"reminder":               {file(holiday, "DTSTART:20310601T100000Z"), "03-03+24"},
	"floating":               {file("DTSTART:20310303T090000|DTEND:20310303T110000"), "03-03T09+2"},
	"all canceled":           {file(holiday + "|STATUS:CANCELLED"), ""},
	"revised":                {file("UID:a|SEQUENCE:2|"+holiday+"|DURATION:P2D", "UID:a|"+holiday+"|DURATION:P5D"), "03-03+48"},
	"reused UID":             {file("UID:a|"+holiday, "UID:a|SEQUENCE:1|DTSTART:20310305"), "03-03+24 03-05+24"},
	"Apple working day":      {file(holiday, "DTSTART:20310308|X-APPLE-SPECIAL-DAY:ALTERNATE-WORKDAY"), "03-03+24"},
	"two rules":              {file(holiday + "|RRULE:FREQ=YEARLY;|RRULE:FREQ=YEARLY;BYMONTH=8"), "03-03+24 08-03+24"},
	"exclusion rule":         {file(weekly + "|RDATE:20310331,20310401|EXRULE:FREQ=WEEKLY;INTERVAL=2"), "03-10+24 04-01+24"},
	"endless exclusion rule": {file(holiday + "|RRULE:FREQ=MONTHLY;INTERVAL=4|EXRULE:FREQ=YEARLY;BYMONTH=7"), "03-03+24 11-03+24"},
	"before 1970":            {file("DTSTART:19310303|RRULE:FREQ=YEARLY;INTERVAL=4;COUNT=26", "DTSTART:19310505|RRULE:FREQ=YEARLY;COUNT=100", "DTSTART:19000101"), "03-03+24"},
	"period":                 {file(holiday + "|RDATE;VALUE=PERIOD:20310401T060000Z/PT2H,20310402T060000Z/20310402T090000Z"), "03-03+24 04-01T06+2 04-02T06+3"},
	"dates on a timed rule":  {file("DTSTART:20310303T090000Z|DURATION:PT1H|RRULE:FREQ=DAILY;BYHOUR=9;UNTIL=20310305|EXDATE:20310304"), "03-03T09+1 03-05T09+1"},
	"floating EXDATE":        {file("DTSTART;TZID=Asia/Tokyo:20310303T100000|DURATION:PT1H|RRULE:FREQ=DAILY;COUNT=2|EXDATE:20310304T100000"), "03-03T01+1"},
	"moved":                  {file("UID:w|RECURRENCE-ID:20310310|DTSTART:20310312", weekly), "03-03+24 03-12+24 03-17+24"},
	"moved by Outlook":       {file(outlookZone, weekly, "UID:w|RECURRENCE-ID"+inOutlookZone+"20310310T000000|DTSTART:20310312"), "03-03+24 03-12+24 03-17+24"},
	"one canceled":           {file(weekly, "UID:w|RECURRENCE-ID:20310309T230000Z|STATUS:CANCELLED"), "03-03+24 03-17+24"},
	"future moved":           {file(weekly, "UID:w|RECURRENCE-ID;RANGE=THISANDFUTURE:20310310|DTSTART:20310311|DURATION:P2D"), "03-03+24 03-11+48 03-18+48"},
	"future canceled":        {file(weekly, "UID:w|RECURRENCE-ID;RANGE=THISANDFUTURE:20310310|STATUS:CANCELLED"), "03-03+24"},
	"override alone":         {file("UID:w|RECURRENCE-ID:20310310|DTSTART:20310312"), "03-12+24"},
	"vendor zone prefix":     {file("DTSTART;TZID=/mozilla.org/20070129_1/Asia/Tokyo:20310303T100000|DURATION:PT1H"), "03-03T01+1"},
	"VTIMEZONE":              {file(outlookZone, "DTSTART"+inOutlookZone+"20310330T000000|DTEND"+inOutlookZone+"20310331T000000"), "03-29T23+23"},
	"VTIMEZONE named Local": {
		file(strings.Replace(outlookZone, `(UTC+01:00) Bern\, Rome`, "Local", 1), "DTSTART;TZID=Local:20310303T100000|DURATION:PT1H"),
		"03-03T09+1",
	},
	"rule in a VTIMEZONE": {
		file(outlookZone, "DTSTART"+inOutlookZone+"20310324T090000|DURATION:PT1H|RRULE:FREQ=WEEKLY;COUNT=3|EXDATE"+inOutlookZone+"20310331T090000"),
		"03-24T08+1 04-07T07+1",
	},
}

func mustImport(t *testing.T, text string, filter EventFilter) ImportResult {
	t.Helper()
	imported, err := Import([]byte(text), filter)
	if err != nil {
		t.Fatal(err)
	}
	return imported
}

func ranges(t *testing.T, stored []byte) string {
	t.Helper()
	c, err := new(ExpandedCalendarCache).Load(stored, time.UTC)
	if err != nil {
		t.Fatal(err)
	}
	var list []string
	for _, r := range c.rangesInYear(2031) {
		list = append(list, fmt.Sprint(strings.TrimSuffix(r.from.UTC().Format("01-02T15"), "T00"), "+", r.to.Sub(r.from).Hours()))
	}
	return strings.Join(list, " ")
}

func TestImport_ReadsExports(t *testing.T) {
	for name, c := range importCases {
		t.Run(name, func(t *testing.T) {
			imported := mustImport(t, c.file, EventFilter{})
			if got := ranges(t, imported.Data); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
			if got := ranges(t, AttachSource(imported.Data, []byte(c.file))); got != c.want {
				t.Errorf("with the source attached: got %q, want %q", got, c.want)
			}
			if want := name == "rule in a VTIMEZONE"; imported.DefinesZones != want {
				t.Errorf("DefinesZones = %v, want %v", imported.DefinesZones, want)
			}
			if again := mustImport(t, string(imported.Data), EventFilter{}); !bytes.Equal(again.Data, imported.Data) {
				t.Errorf("a second import changed\n%s\nto\n%s", imported.Data, again.Data)
			}
		})
	}
}

func TestImport_SelectsEvents(t *testing.T) {
	text := file(weekly, "UID:w|RECURRENCE-ID:20310310|DTSTART:20310312", `DTSTART:20310601|SUMMARY:Fair|DESCRIPTION:Closed\, audit`, "SUMMARY:Draft")
	for want, filter := range map[string]EventFilter{
		"03-03+24 03-12+24 03-17+24":          {Match: []string{"AUDIT"}},
		"06-01+24":                            {Match: []string{"description: closed, audit"}},
		"03-03+24 03-12+24 03-17+24 06-01+24": {Skip: []string{"draft"}},
	} {
		if got := ranges(t, mustImport(t, text, filter).Data); got != want {
			t.Errorf("%+v: got %q, want %q", filter, got, want)
		}
	}
	for _, filter := range []EventFilter{{Match: []string{"closed"}}, {Match: []string{"fair"}, Skip: []string{" "}}} {
		if _, err := Import([]byte(text), filter); err == nil {
			t.Errorf("%+v: accepted", filter)
		}
	}
}

func TestLongImport_RejectsInvalidFiles(t *testing.T) {
	for want, text := range map[string]string{
		"line 1: invalid syntax":   "<html>",
		"line 6: BEGIN has no END": file(holiday) + "BEGIN:VCALENDAR\n",
		"line 3: invalid DTSTART":  file("DTSTART:20310231"),
		"line 3: unknown TZID":     file("DTSTART;TZID=Nowhere:20310303T090000"),
		"ends before it starts":    file(holiday + "|DTEND:20310301"),
		"no event has a duration":  file("DTSTART:20310303T090000"),
		"more frequent than daily": file(holiday + "|EXRULE:FREQ=HOURLY"),
		"line 4: invalid RRULE":    file(holiday + "|RRULE:FREQ=OFTEN"),
		"too many occurrences":     strings.Repeat(file("UID:w|"+holiday), 100) + file("UID:w|RECURRENCE-ID:20310303|"+holiday+"|DURATION:P"+strings.Repeat("0", 50_000)+"1D"),
		"nested more than":         strings.Repeat("BEGIN:VCALENDAR\n", 20),
		"limit of 4194304 bytes":   strings.Repeat(" ", MaxFile+1),
		"VTIMEZONE rules":          file(strings.Replace(outlookZone, "YEARLY;BYDAY=-1SU;BYMONTH=10", "DAILY", 1), "DTSTART"+inOutlookZone+"20310330T000000"),
	} {
		if _, err := Import([]byte(text), EventFilter{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestImport_DropsLongTextInLinearSpace(t *testing.T) {
	text := file(holiday + `|DESCRIPTION;ALTREP="` + strings.Repeat("a:", MaxStored) + `":x`)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	got := mustImport(t, text, EventFilter{})
	runtime.ReadMemStats(&after)
	if n := int(after.TotalAlloc - before.TotalAlloc); n > 20*len(text) || len(got.Data) > 200 {
		t.Errorf("a file of %d bytes allocated %d and stored %d", len(text), n, len(got.Data))
	}
}

// Recorded ticks were computed from files that earlier releases stored verbatim.
func TestLoad_PreservesMeaningOfVerbatimFiles(t *testing.T) {
	stored := []byte(file(holiday+"|STATUS:CANCELLED") + "BEGIN:VCALENDAR\r\n")
	if got, want := ranges(t, stored), "03-03+24"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if c, _ := new(ExpandedCalendarCache).Load(stored, time.UTC); !c.NeedsImport {
		t.Error("NeedsImport = false, want true")
	}
}

// A file that was stored verbatim is replaced on upgrade only if Corrected is set.
func TestImport_FlagsFilesThatLoadMisreads(t *testing.T) {
	for name, c := range importCases {
		if _, err := parseStored([]byte(c.file), time.UTC); err != nil {
			continue
		}
		if got := ranges(t, []byte(c.file)); got != c.want && !mustImport(t, c.file, EventFilter{}).Corrected {
			t.Errorf("%s: Corrected is false, but Load reads %q instead of %q", name, got, c.want)
		}
	}
}

func FuzzImport(f *testing.F) {
	for _, c := range importCases {
		f.Add([]byte(c.file), "")
	}
	f.Fuzz(func(t *testing.T, data []byte, skip string) {
		first, err := Import(data, EventFilter{Skip: strings.Fields(skip)})
		if err != nil {
			return
		}
		second := mustImport(t, string(first.Data), EventFilter{})
		if got, want := ranges(t, second.Data), ranges(t, first.Data); got != want {
			t.Errorf("a second import changed %q to %q", want, got)
		}
	})
}
