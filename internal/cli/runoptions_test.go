package cli_test

import (
	"context"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/runspec"
)

// Flags come from the OpenAPI document and are sent over HTTP, so this test covers
// both. The console lists the same options object that "runs show" prints.
func TestLongRunOptions_AreAcceptedAndReported(t *testing.T) {
	withServer(t, func(sh *shell) {
		for _, f := range runspec.AllFields {
			text := fmt.Sprint(f.Schema()["examples"].([]any)[0])
			want := text
			if d, err := time.ParseDuration(text); err == nil {
				want = d.String()
			} else if f.Name == "meta" {
				text, want = "team=mail", `{"team":"mail"}`
			}
			flag := " --" + strings.ReplaceAll(f.Name, "_", "-") + "=" + text
			inJSON := `"` + f.Name + `":"?` + regexp.QuoteMeta(want)
			inText := `\b` + f.Name + `: +` + regexp.QuoteMeta(want)

			id := sh.run(`runs enqueue echo "a" --in 1m --unique `+f.Name+flag, 0)
			sh.run("runs show "+id, 0, inText)
			for source, run := range readRun(sh, id) {
				if data, err := json.Marshal(run); err != nil || !regexp.MustCompile(inJSON).Match(data) {
					sh.Errorf("%s = %s, %v; want a match for %s", source, data, err, inJSON)
				}
			}

			if slices.ContainsFunc(runspec.Fields, func(other runspec.RunOptionField) bool { return other.Name == f.Name }) {
				sh.run("schedules set "+f.Name+` --task echo --input "a" --every 24h`+flag, 0)
				sh.run("runs show "+sh.run("schedules run "+f.Name, 0), 0, inText)
			}
		}
	})
}

// readRun cancels a run and returns it as reported by each Go method.
func readRun(sh *shell, text string) map[string]scheduler.Run {
	must := func(run scheduler.Run, err error) scheduler.Run {
		if err != nil {
			sh.Fatal(err)
		}
		return run
	}
	id, err := scheduler.ParseRunID(strings.TrimSpace(text))
	if err != nil {
		sh.Fatal(err)
	}
	if err := sh.sched.Cancel(sh.ctx, id); err != nil {
		sh.Fatal(err)
	}

	why, err := sh.sched.Explain(sh.ctx, id)
	runs := map[string]scheduler.Run{
		"Explain": must(why.Run, err), "Get": must(sh.sched.Get(sh.ctx, id)), "Await": must(sh.sched.Await(sh.ctx, id)), "Runs": {},
	}
	for run, err := range sh.sched.Runs(sh.ctx, scheduler.RunFilter{}) {
		if must(run, err).ID == id {
			runs["Runs"] = run
		}
	}
	return runs
}

func TestRunOptions_RejectInvalidValues(t *testing.T) {
	withServer(t, func(sh *shell) {
		for fields, want := range map[string]string{
			`"cost":-1`:                        `runs\[0\].cost`,
			`"cost":[1]`:                       `runs\[0\].cost`,
			`"cost":1,"cost":2`:                `duplicate field`,
			`"costs":1`:                        `unknown field`,
			`"exclusive":3`:                    `true or false`,
			`"total_timeout":"-1s"`:            `runs\[0\].total_timeout`,
			`"at_most_once":true,"attempts":2`: `conflicts with Retry`,
			`"unique_per_tenant":true`:         `requires Unique`,
		} {
			sh.run(`runs enqueue-many [{"task":"echo",`+fields+`}]`, 2, want)
		}
	})
}

func TestRunOptions_KeepTaskDefaults(t *testing.T) {
	pay := scheduler.NewJob[int]("pay", scheduler.AtMostOnce(), scheduler.Cost(3))
	withServer(t, func(sh *shell) {
		sh.run(`runs enqueue-many [{"task":"pay","at_most_once":false,"cost":null,"exclusive":true}] --json`, 0,
			`"at_most_once": true`, `"cost": 3`, `"exclusive": true`)
	}, scheduler.WithFunc(pay, func(context.Context, int) error { return nil }))
}
