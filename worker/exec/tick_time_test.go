//go:build unix

package exec_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/worker/exec"
)

func TestSteps_GetTheTickAndPeriodInTheirZone(t *testing.T) {
	address := serve(t, func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, `"%s %s %s"`, r.Header.Get("Escapement-Tick-Time"), r.Header.Get("Escapement-Period-Start"), r.Header.Get("Escapement-Period-End"))
	})
	s, _ := start(t,
		exec.WithHTTP(exec.HTTP("call"), exec.Endpoint{URL: address, Allow: loopback}),
		exec.WithCommand(exec.Command("print"), exec.Program{Path: "sh", User: currentUser(), Args: []string{"-c", `echo "\"$ESCAPEMENT_TICK_TIME $ESCAPEMENT_PERIOD_START $ESCAPEMENT_PERIOD_END\"" >"$ESCAPEMENT_RESULT"`}}),
	)
	ctx := apitest.Context(t)
	apitest.NoError(t, s.DefineSchedule(ctx, "bill", 0, []byte(
		`{"cron": "@yearly", "zone": "Asia/Tokyo", "paused": true, "steps": [{"name": "call", "task": "call"}, {"name": "print", "task": "print"}]}`)))
	id, err := s.RunNow(ctx, "bill")
	apitest.NoError(t, err)
	run, err := s.Await(ctx, id)
	apitest.NoError(t, err)

	tick := run.Created.In(time.FixedZone("JST", 9*3600))
	want := fmt.Sprintf("%s %d-01-01T00:00:00+09:00 %[1]s", tick.Format(time.RFC3339), tick.Year())
	for _, name := range []string{"call", "print"} {
		if got := string(apitest.Steps(t, s, id)[name].Result); !strings.Contains(got, want) {
			t.Errorf("result of %s = %s, want the tick and period %s", name, got, want)
		}
	}
}
