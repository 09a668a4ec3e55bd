package console_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/golden"
)

func TestResponses_MatchGoldenFiles(t *testing.T) {
	withConsole(t, console.Config{Title: "shop"}, func(w *fixture) {
		for order := range 5 {
			apitest.Enqueue(w.T, w.s, pay, charge{4711 + order, "12.50", "4242 4242"}, scheduler.Meta("order", fmt.Sprint(4711+order)))
			time.Sleep(time.Second)
		}
		if err := w.s.PauseQueue(w.Context(), "billing"); err != nil {
			w.Fatal(err)
		}
		time.Sleep(50 * time.Hour)
		waits := apitest.Enqueue(w.T, w.s, pay, charge{Order: 5000}, scheduler.Priority(scheduler.High))
		time.Sleep(90 * time.Second)

		g := &goldenResponses{fixture: w, ids: make(map[string]string)}
		g.check("meta", "GET meta", "")
		g.check("runs", "GET runs?task=billing.charge&limit=3", "")
		g.check("run", "GET runs/"+waits.ID().String(), "")
		g.check("run-explain", "GET runs/"+waits.ID().String()+"/explain", "")
		g.check("submit", "POST runs", `{"name": "greet", "payload": "Mei", "in": "1h"}`)
		g.check("schedules", "GET schedules?last=4&soon=2", "")
		g.check("schedule", "GET schedules/daily", "")
		g.check("schedule-ticks", "GET schedules/daily/ticks", "")
		g.check("schedule-days", "GET schedules/daily/days", "")
		g.check("schedule-explain", "GET schedules/daily/explain?at=2000-01-02T09:00:00Z", "")
		g.check("schedule-versions", "GET schedules/daily/versions", "")
		g.check("preview", "POST triggers/preview", `{"cron": "0 9 * * MON-FRI", "zone": "Asia/Shanghai", "ticks": 2}`)
		g.check("preview-fault", "POST triggers/preview", `{"cron": "0 25 * * *"}`)
		g.check("forecast", "GET forecast", "")
		g.check("lint", "GET lint", "")
		g.check("queues", "GET queues", "")
		g.check("queue", "PATCH queues/billing", `{"limit": 20}`)
		g.check("calendars", "GET calendars", "")
		g.check("nodes", "GET nodes", "")
		g.check("problem", "POST schedules/daily/rollback", `{"version": 7}`)
	},
		scheduler.WithSchedule("daily", scheduler.Cron("0 9 * * *"), greet.With("all"), scheduler.Zone("Asia/Shanghai")),
		scheduler.WithCron("clean-up", "*/5 2 * * *", func(context.Context) error { return nil }),
	)
}

// goldenResponses numbers the random run IDs in order of appearance.
type goldenResponses struct {
	*fixture
	ids map[string]string
}

var (
	anyID    = regexp.MustCompile(`[0-9a-f]{8}-[0-9a-f]{4}-7[0-9a-f]{3}-[0-9a-f]{4}-[0-9a-f]{12}`)
	anyBuild = regexp.MustCompile(`("version": )"[^"]*"`)
	anyIndex = regexp.MustCompile(`("applied": )\d+`) // log batching is nondeterministic
)

func (g *goldenResponses) check(name, call, body string) {
	g.Helper()
	res := g.do(call, body)
	var text bytes.Buffer
	fmt.Fprintf(&text, "%s\n%s\n\n%s\n", call, body, res.Status)
	if err := json.Indent(&text, readBody(g.T, res), "", "  "); err != nil {
		g.Fatalf("%s: %v", call, err)
	}
	got := anyID.ReplaceAllFunc(text.Bytes(), func(id []byte) []byte {
		if g.ids[string(id)] == "" {
			g.ids[string(id)] = fmt.Sprintf("%s-7000-8000-%012d", id[:13], len(g.ids)+1)
		}
		return []byte(g.ids[string(id)])
	})
	got = anyBuild.ReplaceAll(got, []byte(`$1"v1.2.3"`))
	got = anyIndex.ReplaceAll(got, []byte(`${1}76`))

	golden.Check(g.T, filepath.Join("testdata", name+".http"), string(got))
}
