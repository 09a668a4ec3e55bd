package console_test

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestWrites_AreRateLimitedPerUser(t *testing.T) {
	withConsole(t, console.Config{User: userHeader}, func(w *fixture) {
		for range 20 {
			w.mustDo(nil, "POST queues/billing/pause", "", "User: ann")
		}
		w.wantProblem(http.StatusTooManyRequests, "POST queues/billing/pause", "", "User: ann") // the 21st change in a second
		w.mustDo(nil, "POST queues/billing/pause", "", "User: bob")
		time.Sleep(time.Second)
		w.mustDo(nil, "POST queues/billing/pause", "", "User: ann")
	})
}

func TestAudit_CountsRepeatedDenials(t *testing.T) {
	config := console.Config{
		User:      userHeader,
		Authorize: deny(console.ChangeQueue),
	}
	withConsole(t, config, func(w *fixture) {
		refusals := func() (rows []console.Changed) {
			var log console.Audit
			w.mustDo(&log, "GET audit", "")
			return slices.DeleteFunc(log.Changes, func(c console.Changed) bool { return !c.Refused })
		}
		refuse := func(user string) {
			w.wantProblem(http.StatusForbidden, "POST queues/billing/pause", "", "User: "+user)
		}

		refuse("ann")
		if rows := refusals(); len(rows) != 1 || rows[0].Author != "ann" || rows[0].From != "127.0.0.1" || rows[0].Action != "change queue" || rows[0].Target != "billing" {
			t.Errorf("first denial: got %+v, want its user, address, action and target", rows)
		}

		refuse("") // unnamed users go to the logger
		for range 50 {
			refuse("ann")
			time.Sleep(100 * time.Millisecond)
		}
		time.Sleep(time.Minute)
		if rows := refusals(); len(rows) != 1 || rows[0].Count != 51 {
			t.Errorf("after a minute: got %+v, want one entry with 51 denials", rows)
		}
	})
}

func TestAudit_FlushesDenialsOnShutdown(t *testing.T) {
	dir := scheduler.WithDataDir(t.TempDir())
	config := console.Config{ReadOnly: true, User: func(*http.Request) string { return "ann" }}
	withConsole(t, config, func(w *fixture) { // in virtual time, a slow disk cannot time out the write
		for range 5 {
			if p := w.problem("POST queues/billing/pause", ""); p.Status != http.StatusForbidden {
				w.Fatalf("read only: got %d, want 403", p.Status)
			}
		}
		apitest.Shutdown(w.T, w.s)

		w.s = start(w.T, dir)
		w.h = console.New(w.s, config)
		var audit console.Audit
		w.mustDo(&audit, "GET audit", "")
		if rows := audit.Changes; len(rows) == 0 || !rows[0].Refused || rows[0].Count != 5 {
			w.Errorf("after restart: got %+v, want 5 denials", rows)
		}
	}, dir)
}

func TestRunAgain_CopiesOptions(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		first := apitest.Enqueue(w.T, w.s, greet, "Mei", scheduler.Timeout(time.Minute), scheduler.Retry(scheduler.Backoff{Attempts: 7}), scheduler.Meta("k", "v"))
		key := "Idempotency-Key: " + scheduler.NewRunID().String()
		var again, same console.Run
		w.mustDo(&again, "POST runs/"+first.ID().String()+"/again", "{}", key)
		w.mustDo(&same, "POST runs/"+first.ID().String()+"/again", "{}", key)
		if again.ID == first.ID() || same.ID != again.ID || again.Meta["k"] != "v" || string(again.Input) != `"Mei"` {
			t.Errorf("got %+v, then %v: want one new run with the same input", again.Run, same.ID)
		}
	})
}

func TestSettings_ListsNonDefaultOptions(t *testing.T) {
	withConsole(t, console.Config{ReadOnly: true}, func(w *fixture) {
		var all console.Settings
		w.mustDo(&all, "GET settings", "")
		var chosen []string
		for _, s := range all.Settings {
			if !s.Usual {
				chosen = append(chosen, s.Name+" "+s.Value)
			}
		}
		if got := strings.Join(chosen, "; "); got != "WithNodeID a; WithHandler 2 tasks; WithZone Europe/Berlin; console.Config.ReadOnly on" {
			t.Errorf("got %s", got)
		}
	}, scheduler.WithZone("Europe/Berlin"))
}
