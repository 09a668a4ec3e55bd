package cli_test

import (
	"context"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
)

const longError = `Post "https://payments.example.com/v2/captures/81675": tls: failed to verify certificate: x509: certificate has expired`

func TestStatus_SaysWhatFailsAndWhy(t *testing.T) {
	withServer(t, func(sh *shell) {
		sh.run("status --strict", 0, `a +ok +leader +true`, `No node reports a backup`, `No alerts`)
		for range 20 {
			if _, err := fail.Enqueue(sh.ctx, sh.sched, longError); err != nil {
				sh.Fatal(err)
			}
		}
		time.Sleep(time.Minute)

		sh.run("status", 0, `failed +2000-01-01T00:00:00Z +fail keeps failing`, `certificate has expired`, `See: escapement runs list --cause \w+`)
		sh.run("status --strict -o json", 6, `"kind": "cause"`, `needs attention`)
		sh.run("overview", 0, `fail keeps failing`, `states.failed: +20`)
		cause := strings.Fields(strings.Split(sh.run("runs causes", 0, `fail +20 +0 .*certificate has expired`), "\n")[1])[0]
		sh.run("runs ls --limit 1 --cause "+cause, 0, `Post .*\.\.\..*certificate has expired\n`)
		sh.run("runs count --by task,state", 0, `total: +20`, `failed +fail +20`)
		sh.run("tasks", 0, `fail +20 +20`)
		sh.run("nodes list", 0, `a +ok `)
	})
}

func TestOverview_StartDelayIgnoresRunsWithoutDueTime(t *testing.T) {
	order := scheduler.NewJob[int]("order")
	withServer(t, func(sh *shell) {
		run, err := order.Enqueue(sh.ctx, sh.sched, 1)
		if err != nil {
			sh.Fatal(err)
		}
		time.Sleep(time.Minute)
		if r := sh.getRun(run.ID().String()); r.State != scheduler.Succeeded || r.Attempt != 1 || !r.Due.IsZero() {
			sh.Fatalf("got %+v, want a success at the first attempt, without a due time", r)
		}
		sh.run("overview --json", 0, `"lateness_p99": "[\d.]+[mµn]?s"`)
	}, scheduler.WithFunc(order, func(ctx context.Context, _ int) error {
		echo.Step(ctx, "release", "stock", scheduler.Finally())
		return nil
	}))
}

func TestStatus_IsBriefOnlyInTablesOfNewerNodes(t *testing.T) {
	withServer(t, func(sh *shell) {
		var queries []string
		server, older := sh.handler, false
		sh.handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			queries = append(queries, "?"+r.URL.RawQuery)
			if older {
				r.URL.RawQuery = strings.ReplaceAll(r.URL.RawQuery, "brief", "unknown")
			}
			server.ServeHTTP(w, r)
		})
		for _, command := range []string{"status", "overview"} {
			queries, older = nil, false
			sh.run(command+" --json", 0)
			sh.run(command, 0, `No alerts`)
			older = true
			sh.run(command, 0, `No alerts`)
			if got, want := strings.Join(queries, " "), "? ?brief=true ?brief=true ?"; got != want {
				sh.Errorf("%s: got the queries %q, want %q", command, got, want)
			}
		}
	})
}

func TestHealth_StrictFailsOnWarnings(t *testing.T) {
	withServer(t, func(sh *shell) {
		time.Sleep(time.Second)
		sh.run("health", 0, `reasons: +a WithBackground function failed: boom`)
		sh.run("health --strict", 6, `reports warnings`)
		sh.run("status", 0, `a +warning`, `Node a reports a problem\n +a WithBackground`)
	}, scheduler.WithBackground(func(context.Context, *scheduler.Scheduler) error { return errors.New("boom") }))
}

func TestHealth_NoticesAreNotReasons(t *testing.T) {
	const reason = `"run expiry and age-based history cleanup are on hold after the restart until the system clock is verified (automatic)"`
	for _, body := range []string{
		`{"ok": true, "reasons": [` + reason + `]}`,
		`{"ok": true, "reasons": [` + reason + `], "problems": [{"kind": "clock_unverified", "severity": "info", "reason": ` + reason + `}]}`,
	} {
		sh := newShell(t)
		sh.handler = http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			_, _ = w.Write([]byte(body))
		})
		if out := sh.run("health --strict --url http://localhost", 0); strings.Contains(out, "reasons") {
			t.Errorf("the notice is listed as a reason: %s", out)
		}
	}
}

func TestHealth_NoticeShowsConnectionError(t *testing.T) {
	const reason = "this node cannot connect to node b at b.test:7400: connection refused"
	sh := newShell(t)
	sh.handler = http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_, _ = w.Write([]byte(`{"ok": true, "reasons": ["` + reason + `"],
			"problems": [{"kind": "connection_failing", "severity": "info", "reason": "` + reason + `"}]}`))
	})
	out := sh.run("health --strict --url http://localhost", 0)
	if _, notices, _ := strings.Cut(out, "notices:"); !strings.Contains(notices, "connection_failing ("+reason+")") {
		t.Errorf("the notices lack the cause: %s", out)
	}
}

func TestRuns_ShowListsStepsAndAwaitedSignal(t *testing.T) {
	flow := scheduler.NewTask[string, string]("flow")
	withServer(t, func(sh *shell) {
		id := sh.run(`runs enqueue flow '""'`, 0)
		time.Sleep(time.Minute)
		const steps = `(?s)echo +succeeded.*echo +succeeded.*blocked +proceed`
		sh.run("runs describe "+id, 0, `steps:\n`, steps)
		sh.run("runs steps "+id, 0, steps)
		sh.run("runs list --parent "+id, 0, `(?s)succeeded.*succeeded.*blocked`)
		sh.run("workflows", 0, `flow +- +1 `)

		pending := sh.run(`runs enqueue echo '"x"' --in 1h`, 0)
		sh.run("runs explain "+pending, 0, `\nnot_paused +ok`, `due +blocks`)
		sh.run("runs pause "+pending, 0)
		sh.run("runs list --id "+pending, 0, `echo +paused`)
		sh.run("runs explain "+pending, 0, `until it is resumed`, `not_paused +blocks`)
		if again := sh.run("runs again "+pending, 0); again == pending || len(again) != len(pending) {
			sh.Errorf("got %q, want a new run ID", again)
		}
	}, scheduler.WithHandler(flow, func(ctx context.Context, _ string) (string, error) {
		for _, name := range []string{"first", "second"} {
			if _, err := echo.Step(ctx, name, name).Wait(ctx); err != nil {
				return "", err
			}
		}
		return proceed.Next(ctx).Wait(ctx)
	}))
}

func TestTypos_SucceedWithWarning(t *testing.T) {
	type mail struct {
		To string `json:"to"`
	}
	send := scheduler.NewJob[mail]("send", scheduler.InQueue("media"))
	withServer(t, func(sh *shell) {
		quiet := func(line string) {
			sh.Helper()
			if strings.Contains(sh.run(line+" --json", 0), `"warnings"`) {
				sh.Errorf("%s: got a warning", line)
			}
		}
		quiet("queues set media --limit 3")
		sh.run(`schedules set bill --task echo --input '"x"' --cron '0 9 31 * *'`, 0, `Warning: never fires in February.*; write 31L`)
		sh.run("queues set medai --limit 3", 0, `Warning: queue "medai" did not exist .* queue "media"`)
		sh.run("queues delete medai", 2, `--yes`)
		sh.run("queues delete medai -y", 0)
		sh.run("queues show medai", 3)
		sh.run("queues delete medai -y", 3)
		sh.run("queues pause media", 0)
		sh.run("queues delete media -y", 0)
		if strings.Contains(sh.run("queues show media", 0, `paused: +true`), "limit") {
			sh.Error("the limit was not deleted")
		}

		quiet(`runs enqueue send '{"to": "a"}'`)
		sh.run(`runs enqueue send '{"to": 5}'`, 0, `Warning: .* cannot decode the input: field to is a JSON number, expected string`)
		sh.run(`runs enqueue send '{"ot": "a"}' --queue meida`, 0, `Warning: .* ignores these input fields: ot`, `Warning: queue "meida"`)
		sh.run(`runs enqueue-many '[{"task": "send", "input": 1}, {"task": "send", "input": 2}]' --json`, 0, `"warnings": \[\s+\{\s+"kind": "input_rejected",\s+"text": .*\s+\}\s+\]`)

		id := sh.run(`runs enqueue await '""'`, 0)
		time.Sleep(time.Second)
		sh.run("runs signal "+id+` procede '"x"'`, 0, `Warning: the run is waiting for "proceed", so signal "procede" stays unread`)
		quiet("runs signal " + id + ` proceed '"x"'`)
		sh.run("runs signal "+sh.run(`runs enqueue await '""' --in 1h`, 0)+` proceed '"x"'`, 0, `Warning: the run is not waiting for signal "proceed"`)

		quiet(`schedules set digest --task send --every 1h --input '{"to": "a"}'`)
		sh.run("schedules set digets --timeout 5m", 2, `schedule "digets" does not exist, but there is a schedule "digest"`)
		sh.run("schedules set other --timeout 5m", 2, `schedule "other" does not exist: to create it`)
		sh.run(`schedules set digest --queue mdia --input '{"ot": "a"}'`, 0, `Warning: queue "mdia"`, `Warning: .* fields: ot`)
	}, scheduler.WithFunc(send, func(context.Context, mail) error { return nil }))
}

func TestAuditEventsTenantsAndCalendars(t *testing.T) {
	withServer(t, func(sh *shell) {
		sh.run("tenants set acme --limit 2", 0, `limit: +2`)
		sh.run("tenants set free --max-uses cpu=500,gpu=0,disk=-1 --max-uses-per-run cpu=100", 0, `max_uses.cpu: +500\nmax_uses.gpu: +0`, `per_run.cpu: +100`)
		sh.run("tenants pause acme", 0)
		sh.run("tenants list", 0, `acme +true +- +1 +2`)
		sh.run("tenants resume acme", 0)
		sh.run("audit --limit 2", 0, `token +resume tenant +acme`, `--before \d+`)
		sh.run(`calendars set holidays --except '{"days": ["2000-12-25"]}'`, 0)
		sh.run("calendars list", 0, `holidays`)
		sh.run("calendars show holidays", 0, `2000-12-25`)
		sh.run("calendars delete holidays -y", 0)

		id := sh.run(`runs enqueue echo '"x"' --in 30s`, 0)
		if out := sh.run("events --limit 1 --json", 0, id); strings.Count(out, "\n") > 0 {
			sh.Errorf("got %q, want one event", out)
		}
		var cancel context.CancelFunc
		sh.ctx, cancel = context.WithTimeout(sh.ctx, 2*time.Minute)
		defer cancel()
		if out := sh.run("events -f --run "+id[30:], 0, `(?s)enqueued.*leased.*finished .*state=succeeded`); strings.Count(out, "enqueued") != 1 {
			sh.Errorf("an event was repeated: %s", out)
		}
	})
}

func TestWatch_PrintsOnlyChangesAndOutlastsOutage(t *testing.T) {
	withServer(t, func(sh *shell) {
		sh.run("runs list --watch --state bogus", 2)
		sh.run(`runs enqueue echo '"x"' --in 21s`, 0)
		start, server := time.Now(), sh.handler
		sh.handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if d := time.Since(start); d > 5*time.Second && d < 10*time.Second {
				w.WriteHeader(http.StatusBadGateway)
				return
			}
			server.ServeHTTP(w, r)
		})
		var cancel context.CancelFunc
		sh.ctx, cancel = context.WithTimeout(sh.ctx, time.Minute)
		defer cancel()
		if out := sh.run("runs list -w --task echo", 0, `(?s)scheduled.*running.*succeeded`, `Error: .*502`); strings.Count(out, "succeeded") != 1 {
			sh.Errorf("an unchanged result was repeated: %s", out)
		}
	})
}

func TestLongContexts_SelectURLAndCredentials(t *testing.T) {
	withServer(t, func(sh *shell) {
		home := sh.TempDir()
		token := filepath.Join(home, "token")
		if err := os.WriteFile(token, []byte("\ufefftoken\r\n"), 0o600); err != nil {
			sh.Fatal(err)
		}
		sh.env = map[string]string{"HOME": home, "ESCAPEMENT_TOKEN": "of another cluster"}

		sh.run("version", 0, `^client: +\S+\n$`)
		sh.run("context set prod --url http://localhost/jobs --token-file "+token, 0)
		sh.run("context set staging --url http://localhost/jobs", 0)
		sh.run("context set bad --url http://me:secret@localhost", 2)
		sh.run("health", 2, `select a context`)
		sh.run("health --context prod", 0)
		sh.run("health --context prd", 2, `prod, staging`)
		sh.run("context use prd", 2)
		sh.run("context use prod", 0)
		sh.run("context list", 0, `prod +true +http`, `staging +- `)
		sh.run("version", 0, `server: +\S+`)
		sh.run("health --url http://localhost/jobs", 5) // the context's token goes only to its own URL

		sh.env["ESCAPEMENT_CONTEXT"] = "staging"
		sh.run("health", 5)
		sh.env["ESCAPEMENT_URL"] = "http://localhost/jobs"
		sh.run("health", 2, `choose one`)
		sh.run("health --context prod", 0)
		sh.run("context delete prod", 0)
		sh.run("health --context prod", 2)

		config := filepath.Join(home, ".config", "escapement", "config.json")
		for text, want := range map[string]struct {
			code    int
			message string
		}{"{\n\"current\": \"prod\",\n}": {2, `line 3: .*trailing comma`}, `{"current": "Prod"}`: {0, `"Prod", does not exist`}} {
			if err := os.WriteFile(config, []byte(text), 0o600); err != nil {
				sh.Fatal(err)
			}
			sh.run("context list", want.code, want.message)
		}
		for _, text := range []string{`{"context": {}}`, `{} {}`, `{`} {
			if err := os.WriteFile(config, []byte(text), 0o600); err != nil {
				sh.Fatal(err)
			}
			sh.run("context set x --url http://localhost", 2, `config.json`)
			if data, _ := os.ReadFile(config); string(data) != text {
				sh.Errorf("the unreadable file %q was replaced by %q", text, data)
			}
		}
	})
}

func TestUsage_HelpsWithHabitsFromOtherTools(t *testing.T) {
	sh := newShell(t)
	sh.run("get runs", 2, `(?s)Did you mean.*runs`)
	sh.run("runs lst", 2, `did you mean list`)
	sh.run("runs list -o yaml", 2, `table or json`)
	sh.run("__complete runs list --state fa", 0, `failed\n`)
}
