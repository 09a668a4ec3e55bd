package runs_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/store"
)

func TestAudit_RecordsBulkFilterFromLevel2(t *testing.T) {
	for level, want := range map[uint16]string{store.Level1: "", store.Level2: `state=scheduled task=echo text="no funds"`} {
		synctest.Test(t, func(t *testing.T) {
			s := apitest.Start(t, apitest.WithMaxLevel(level), scheduler.WithHandler(apitest.Echo, apitest.Echoes))
			var ids []scheduler.RunID
			for range 3 {
				ids = append(ids, apitest.Enqueue(t, s, apitest.Echo, "no funds", scheduler.In(time.Hour)).ID())
			}
			filter := scheduler.RunFilter{Tasks: []string{"echo"}, States: []scheduler.RunState{scheduler.Scheduled}, Text: "no funds"}
			if _, err := s.CancelMany(scheduler.By(t.Context(), "operator", "bank outage"), filter); err != nil {
				t.Fatal(err)
			}

			rows := apitest.Collect(t, s.Events(t.Context(), scheduler.EventFilter{Kinds: []string{"changed"}}))
			if len(rows) != 1 || rows[0].Count != 3 || rows[0].Filter != want || rows[0].Note != "bank outage" {
				t.Errorf("level %d: got %+v, want one row with filter %q", level, rows, want)
			}
			for _, id := range ids {
				got := apitest.Collect(t, s.Events(t.Context(), scheduler.EventFilter{Target: id.String()}))
				if level == store.Level2 && len(got) != 1 {
					t.Errorf("run %v: got %+v, want one journal event", id, got)
				}
			}
		})
	}
}
