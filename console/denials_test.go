package console_test

import (
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler/console"
)

func TestAudit_RecordsDenialsPerTarget(t *testing.T) {
	config := console.Config{
		User:      func(*http.Request) string { return "ann" },
		Authorize: deny(console.ChangeQueue),
	}
	withConsole(t, config, func(w *fixture) {
		long := strings.Repeat("x", 5000)
		w.wantStatus(http.StatusForbidden, "POST queues/"+long+"/pause", "")
		w.wantStatus(http.StatusForbidden, "POST tenants/acme/pause", "")

		want := map[string]int{long[:255]: 1, "acme": 1}
		for i := range 50 {
			queue := "q" + strconv.Itoa(i%25)
			w.wantStatus(http.StatusForbidden, "POST queues/"+queue+"/pause", "")
			if i%25 >= 18 { // beyond the first 20 targets
				queue = ""
			}
			want[queue]++
			time.Sleep(100 * time.Millisecond)
		}
		time.Sleep(time.Minute)

		var audit console.Audit
		w.mustDo(&audit, "GET audit?limit=100", "")
		got := make(map[string]int)
		for _, row := range audit.Changes {
			if row.Refused {
				got[row.Target] += row.Count
			}
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("denials by target (-want +got):\n%s", diff)
		}
	})
}
