package schedules_test

import (
	"bytes"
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
		apitest.NoError(t, s.SetCalendar(t.Context(), "set", c))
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

func TestDefineSchedule_ReturnsOriginalICSFile(t *testing.T) {
	const (
		file   = `"BEGIN:VCALENDAR\nBEGIN:VEVENT\nSUMMARY:Inventory\nDTSTART;VALUE=DATE:20310303\nEND:VEVENT\nEND:VCALENDAR\n"`
		fields = `{"task": "echo", "cron": "0 9 * * *", "except": [{"ics": ` + file + `}]}`
	)
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, apitest.WithMaxLevel(1), scheduler.WithHandler(apitest.Echo, apitest.Echoes))
		definition := []byte(fields)
		for range 2 { // the second pass sends back what the first one read
			apitest.NoError(t, s.DefineSchedule(t.Context(), "count", 0, definition))
			for sc, err := range s.Schedules(t.Context(), "count") {
				if definition = sc.Definition(); err != nil || sc.Version != 1 || !bytes.Contains(definition, []byte(file)) {
					t.Errorf("got version %d, %s, %v; want version 1 with the original file", sc.Version, definition, err)
				}
			}
		}
	})
}
