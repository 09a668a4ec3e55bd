package cli_test

import (
	"encoding/json"
	"encoding/pem"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/console"
)

func TestSchedules_Lifecycle(t *testing.T) {
	withServer(t, func(sh *shell) {
		const id = "'team/a b?'"
		sh.run("schedules set "+id+` --task echo --input "x" --cron '* * * * *' --attempts unlimited --exclusive --except '{"days":["2000-12-25"]}'`, 0, `team/a b\? +echo +1 `)
		sh.run("schedules show "+id, 0, `definition.attempts: +unlimited`, `definition.exclusive: +true`, `2000-12-25`)
		sh.run("schedules set "+id+" --attempts 3 --unset exclusive --if-version 1 --note fewer", 0)
		sh.run("schedules set "+id+" --attempts 4 --if-version 1", 4)
		if strings.Contains(sh.run("schedules show "+id, 0, `attempts: +3`), "exclusive") {
			sh.Error("--unset did not reset the field")
		}
		sh.run("schedules versions "+id, 0, `2 +true .* token .* fewer`)
		sh.run("schedules rollback "+id+" 1", 0, `echo +3 `)
		sh.run("schedules run --wait "+id, 0, `succeeded`)

		time.Sleep(90 * time.Second)
		sh.run("schedules ticks "+id, 0, `00:01:00Z +- +ran +\S{36} +succeeded`)
		sh.run("schedules explain "+id+" --at '2000-01-01 01:01+01'", 0, `outcome: +ran`)
		sh.run("schedules explain "+id+" --at 2000-01-01", 0, `ran .* tick started run`)
		sh.run("schedules backfill -y "+id+" --from -10m --to -8m", 0, `ticks: +2`)
		time.Sleep(time.Second)
		sh.run("schedules ticks "+id+" --from -11m", 0, `running +backfilled`)
		sh.run("schedules pause "+id, 0, `true`)
		sh.run("schedules resume "+id, 0)
		sh.run("schedules delete "+id, 2, `--yes`)
		sh.run("schedules list", 0, `team/a b.*every minute`)
		sh.run("__complete schedules show te", 0, `team/a b\?\n`)
		sh.run("schedules delete -y "+id, 0)
		sh.run("schedules show "+id, 3)
	})
}

func TestSchedules_TicksOfADate(t *testing.T) {
	withServer(t, func(sh *shell) {
		sh.run(`schedules set bill --task echo --input "x" --cron '* * * * *' --zone America/New_York`, 0)
		time.Sleep(90 * time.Second)
		sh.run("schedules delete -y bill", 0)

		sh.run("schedules ticks bill --from 1999-12-31 --to 1999-12-31", 0, `1999-12-31T19:01:00-05:00 +- +ran`)
		for _, outside := range []string{"--from 2000-01-01 --to 2000-01-01", "--to 1999-12-30"} {
			if out := sh.run("schedules ticks bill "+outside, 0); strings.Contains(out, "ran") {
				sh.Errorf("%s: got %q, want no tick", outside, out)
			}
		}
		sh.run("schedules ticks bill --from 1999-13-01", 2, `invalid from`)
		sh.run("schedules ticks other --from 1999-12-31", 3)
	})
}

func TestQueues_SetChangesOnlyGivenSettings(t *testing.T) {
	withServer(t, func(sh *shell) {
		sh.enqueuePending(2)
		sh.run("queues set events --ordered --max-active 3 --key-max-active 1 --key-breaker min=5", 0, `ordered: +true`, `\nmax_active: +3`, `key_max_active: +1`, `key_breaker.min: +5`)
		sh.run(`runs enqueue echo '"x"' --queue events --key k --cost 7 --json`, 0, `"key": ?"k"`, `"cost": ?7`)
		if strings.Contains(sh.run("queues set events --ordered=false", 0, `\nmax_active: +3`), "ordered") {
			sh.Error("--ordered=false had no effect")
		}
		sh.run("queues set default --limit 5 --rate n=10,per=1m", 0)
		sh.run(`queues set default --key-rate '{"n": 2, "per": "1s"}'`, 0, `limit: +5`, `\nrate.n: +10`, `key_rate.n: +2`)
		if out := sh.run("queues set default --rate {} --key-rate {}", 0); strings.Contains(out, "rate") {
			sh.Error("{} did not remove the rate limits")
		}
		sh.run("queues pause default", 0)
		sh.run("queues list", 0, `default +true +5 +0 +2`)
		sh.run("queues resume default", 0, `default +- `)
		sh.run("queues show ..", 3, `queues/\.\.: not found`)
	})
}

func TestFlags_CoverAPIFields(t *testing.T) {
	var spec struct {
		Components struct {
			Schemas map[string]struct{ Properties map[string]any }
		}
	}
	if err := json.Unmarshal(console.OpenAPI(), &spec); err != nil {
		t.Fatal(err)
	}
	for command, name := range map[string]string{"runs enqueue": "Submission", "queues set": "QueueBounds", "schedules set": "Fields"} {
		var patterns []string
		for field := range spec.Components.Schemas[name].Properties {
			if !strings.Contains(" id task name input payload ", " "+field+" ") {
				patterns = append(patterns, "--"+strings.ReplaceAll(field, "_", "-")+" ")
			}
		}
		if len(patterns) == 0 {
			t.Errorf("schema %s has no fields", name)
		}
		// A field with the name of a global flag would hide that flag.
		newShell(t).run(command+" --help", 0, append(patterns, `(?s)Global Flags:.*--ca-file.*--header.*--json.*--request-timeout.*--url.*--yes`)...)
	}
}

func TestUsage_RejectsBadInput(t *testing.T) {
	withServer(t, func(sh *shell) {
		for line, pattern := range map[string]string{
			"run":                                     `unknown command`,
			"runs lst":                                `unknown command`,
			"runs show":                               `missing argument RUN`,
			"runs show ''":                            `empty`,
			"runs show xyz":                           `not a run ID`,
			"runs list extra":                         `unexpected argument`,
			"runs list --from '2000-01-01 10:00'":     `offset`,
			"runs cancel -y":                          `at least one filter`,
			"runs cancel -y --task '' --state ready":  `empty`,
			"runs cancel -y abcdef --dry-run":         `cannot be combined`,
			"runs enqueue echo hello":                 `must be JSON`,
			"runs enqueue nope":                       `nope`,
			"runs enqueue echo --in 1h --in 2h":       `only once`,
			"runs enqueue echo --meta x":              `key=value`,
			"queues set default --limit many":         `limit`,
			"queues set default --rate 10/m":          `key=value`,
			"schedules set a --zone UTC --unset zone": `both`,
			"health --url ''":                         `empty`,
			"schedules backfill a -y --to now":        `required.*from`,
			"health --url example":                    `--url`,
		} {
			sh.run(line, 2, pattern)
		}
		sh.run("runs list --json", 0, `"runs": \[\]`)
	})
}

func TestSites_OmitsOtherWorkers(t *testing.T) {
	withServer(t, func(sh *shell) {
		sh.run("sites list --json", 0, `"sites": \[\]`)
		sh.run("sites list", 0, `NAME +CONNECTED .* PROBLEMS +ACCESS\n$`)
		sh.run("sites remove a -y", 3, `not found`)
	})
}

func TestHealth_ExitCodes(t *testing.T) {
	withServer(t, func(sh *shell) {
		sh.run("health", 0, `role: +leader`)
		sh.run("nodes list --url http://localhost/jobs/api/v1", 0, `a +ok +- +true +true`)
		sh.run("nodes workers", 0, `await, echo`)
		sh.run("health --url http://localhost/jobs/runs", 1, `check that --url`)
		sh.run("health --url http://localhost/other", 1, `check that --url`)

		delete(sh.env, "ESCAPEMENT_TOKEN")
		sh.run("health --wait 1h", 5, `ESCAPEMENT_TOKEN`)
		sh.run("health -H 'Authorization: Bearer token'", 0)
		sh.env["ESCAPEMENT_PASSWORD"] = "password"
		sh.sched.Shutdown(sh.ctx)
		sh.run("health --wait 1s --json", 6, `"ok": false`)
	})
}

func TestClient_ClassifiesNetworkFailures(t *testing.T) {
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch filepath.Base(r.URL.Path) {
		case "pause":
			http.Redirect(w, r, "/login", http.StatusFound)
			return
		case "resume":
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		case "backup":
			w.Header().Set("Content-Type", "application/octet-stream")
			w.(http.Flusher).Flush()
		}
		panic(http.ErrAbortHandler)
	}))
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	defer server.Close()

	sh := newShell(t)
	sh.env["ESCAPEMENT_URL"] = server.URL
	sh.run("runs enqueue echo", 6, `certificate`)

	t.Chdir(t.TempDir())
	sh.write("ca.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})))
	sh.env["ESCAPEMENT_CA_FILE"] = "ca.pem"
	sh.run("runs enqueue echo", 7, `may have been applied`)
	sh.run("runs list", 6)
	sh.run("queues pause mail", 1, `302`)
	sh.run("queues resume mail", 7, `503`)

	sh.write("old.backup", "intact")
	sh.run("backup -y old.backup", 1, `unexpected EOF`)
	files, _ := filepath.Glob("old*")
	if data, _ := os.ReadFile("old.backup"); string(data) != "intact" || len(files) != 1 {
		t.Errorf("a failed download left %v and the contents %q", files, data)
	}
}

func TestSchedulesSet_WarnsOfRemovedCalendars(t *testing.T) {
	withServer(t, func(sh *shell) {
		for _, field := range []string{"except", "working_days"} {
			set := "schedules set " + field
			quiet := func(flags string) {
				sh.Helper()
				if strings.Contains(sh.run(set+" --json "+flags, 0), `"warnings"`) {
					sh.Errorf("%s: got a warning", flags)
				}
			}
			quiet(`--task echo --input "x" --cron '0 9 * * MON' --` + strings.ReplaceAll(field, "_", "-") + ` '{"days":["2000-12-25"]}'`)
			quiet("--cron '0 8 * * MON'")

			sh.run(set+" --every 1h", 0, `Warning: .* "`+field+`", .* roll back to version 2`)
			quiet("--every 2h")

			sh.run("schedules rollback "+field+" 2", 0)
			sh.run("schedules show "+field+" --json", 0, "2000-12-25")
			quiet("--every 1h --unset " + field)
		}
	})
}
