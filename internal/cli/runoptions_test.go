package cli_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/escapement-go/scheduler"
)

// The console lists the same options object that "runs show" prints.
func TestRunOptions_AreReported(t *testing.T) {
	withServer(t, func(sh *shell) {
		id := sh.run(`runs enqueue echo "a" --attempts unlimited --requires zone=eu --requires ssd --uses gpu=2 --preemptible --start-within 3s`, 0)
		sh.run("runs show "+id, 0, `attempts: +unlimited`, `requires.zone: +eu`, `requires.ssd: +\(any\)`, `uses.gpu: +2`, `preemptible: +true`, `start_within: +5s`)

		const want = "map[attempts:unlimited preemptible:true requires:map[ssd:[] zone:[eu]] start_within:5s uses:map[gpu:2]]"
		for source, run := range readRun(sh, id) {
			if got := fmt.Sprint(run.Options); got != want {
				sh.Errorf("%s reports %s, want %s", source, got, want)
			}
		}
	})
}

func TestRunOptions_KeepReleasedSpellings(t *testing.T) {
	withServer(t, func(sh *shell) {
		sh.run(`runs enqueue-many [{"task":"echo","Timeout":"9s","expire_after":"","attempts":4294967295,"preemptible":false}] --json`, 0,
			`"timeout": "9s"`, `"attempts": "unlimited"`)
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

func TestRunOptions_WarnOfFalseSwitch(t *testing.T) {
	train := scheduler.NewJob[int]("train", scheduler.Preemptible())
	withServer(t, func(sh *shell) {
		for _, flag := range []string{"preemptible", "exclusive", "at-most-once", "strict-retry", "shared-trace", "unique-per-tenant"} {
			sh.run("runs enqueue train 1 --json --"+flag+"=false", 0, `Warning: --`+flag+`=false has no effect.*task's definition`, `"preemptible": true`)
		}
		sh.run(`runs update-or-start missing add --exclusive=false`, 2, `Warning: --exclusive=false`)
		sh.run("runs enqueue train 1 --exclusive", 0, `^\S+\n$`)

		// A schedule can turn a switch off.
		sh.run("schedules set nightly --task train --input 1 --cron @daily --preemptible=false", 0)
		if options := sh.getRun(sh.runSchedule("nightly")).Options; options["preemptible"] == true {
			sh.Errorf("got options %v, want no preemptible", options)
		}
	}, scheduler.WithFunc(train, func(context.Context, int) error { return nil }))
}
