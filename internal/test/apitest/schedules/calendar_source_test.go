package schedules_test

import (
	"encoding/json"
	"testing"
	"testing/synctest"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestCalendar_ReturnsOriginalICSFile(t *testing.T) {
	const file = "BEGIN:VCALENDAR\r\nBEGIN:VEVENT\r\nSUMMARY:Inventory\r\nDTSTART;VALUE=DATE:20310303\r\nEND:VEVENT\r\nEND:VCALENDAR\r\n"
	synctest.Test(t, func(t *testing.T) {
		c := scheduler.Calendars(scheduler.Days("2031-01-01"), scheduler.ICS([]byte(file)))
		s := apitest.Start(t, apitest.WithMaxLevel(1), scheduler.WithCalendar("declared", c))
		if err := s.SetCalendar(t.Context(), "set", c); err != nil {
			t.Fatal(err)
		}
		for _, name := range []string{"declared", "set"} {
			stored, err := s.Calendar(t.Context(), name)
			if err != nil {
				t.Fatal(err)
			}
			var got []struct{ ICS string }
			data, err := json.Marshal(stored)
			if err != nil || json.Unmarshal(data, &got) != nil || len(got) != 2 || got[1].ICS != file {
				t.Errorf("%s: got %s, %v, want the original file", name, data, err)
			}
		}
	})
}
