package reconcile

import (
	"testing"

	"github.com/escapement-go/scheduler/internal/schedule/icalendar"
	"github.com/escapement-go/scheduler/store"
)

func TestReplacing_PreservesDeclarationsOfEarlierReleases(t *testing.T) {
	for status, wantSame := range map[string]bool{"CONFIRMED": true, "CANCELLED": false} {
		file := []byte("BEGIN:VCALENDAR\nBEGIN:VEVENT\nDTSTART;VALUE=DATE:20310101\nSTATUS:" + status + "\nEND:VEVENT\nEND:VCALENDAR\n")
		imported, err := ImportICS(file, icalendar.EventFilter{})
		if err != nil {
			t.Fatal(err)
		}
		stored := store.Schedule{ID: "a", Spec: new(store.Spec), Trigger: store.Trigger{Except: []store.Exclusion{{ICS: file}}}}
		d := ScheduleDefinition{PutSchedule: store.PutSchedule{Schedule: stored}, ICSFiles: []ICSFile{imported}}
		d.Schedule.Trigger.Except = []store.Exclusion{imported.Exclusion()}
		stored.Declared = store.Sum(&stored, nil)
		stored.Trigger.Except = nil // a manual edit

		sc := d.scheduleToStore(&stored)
		if same := store.Sum(&sc, nil) == stored.Declared; same != wantSame {
			t.Errorf("%s: same declaration = %v, want %v", status, same, wantSame)
		}
	}
}
