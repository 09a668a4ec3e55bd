package archive

import (
	"bytes"
	"testing"

	"github.com/escapement-go/scheduler/internal/schedule/icalendar"
)

func TestOnlyDates_KeepsZonesAndDropsSource(t *testing.T) {
	file := []byte("BEGIN:VCALENDAR\nBEGIN:VTIMEZONE\nTZID:Office\n" +
		"BEGIN:STANDARD\nDTSTART:19700101T000000\nTZOFFSETFROM:+0100\nTZOFFSETTO:+0100\nEND:STANDARD\nEND:VTIMEZONE\n" +
		"BEGIN:VEVENT\nSUMMARY:Confidential\nDTSTART;TZID=Office:20310303T090000\nDURATION:PT1H\nRRULE:FREQ=WEEKLY\nEND:VEVENT\nEND:VCALENDAR\n")
	imported, err := icalendar.Import(file, icalendar.EventFilter{})
	if err != nil {
		t.Fatal(err)
	}
	if got := stripCalendar(icalendar.AttachSource(imported.Data, file)); !bytes.Equal(got, imported.Data) {
		t.Errorf("got\n%s\nwant\n%s", got, imported.Data)
	}
}
