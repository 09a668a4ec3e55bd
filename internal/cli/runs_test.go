package cli_test

import (
	"context"
	"encoding/json"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
)

func TestRuns_Lifecycle(t *testing.T) {
	withServer(t, func(sh *shell) {
		id := sh.run(`runs enqueue echo "hello" --at +1h --queue mail --priority high --attempts 2 --meta order=0042 --meta to=a,b=c`, 0)
		short := id[len(id)-6:]
		sh.run("runs show "+short, 0, `queue: +mail`, `priority: +high`, `due: +2000-01-01T01:00`, `{"order":"0042","to":"a,b=c"}`)
		sh.run("runs explain "+short, 0, `reason: +\w`, `due +blocks`)
		sh.run("runs list --state scheduled,ready --meta order=0042 --from -1h", 0, id+` +echo +scheduled +mail`)
		sh.run("runs list --meta order=42 --json", 0, `"runs": \[\]`)
		sh.run("runs list --worker nobody", 0, `no worker named "nobody"`)
		sh.run(`runs list --task ["echo"]`, 2, `repeat the flag`)
		sh.run("runs pause "+id, 0, `true`)
		sh.run("runs resume "+id, 0)
		sh.run("runs retry "+id, 0, id)
		sh.run("runs wait "+id, 0, `result: +"hello"`)

		pending := sh.run(`runs enqueue echo "x" --in 1h`, 0)
		sh.run("runs cancel -y "+id+" "+pending, 4, pending+` +echo +canceled`, `Error: .*`+id)
		sh.run(`runs enqueue fail "boom" --wait`, 1, `error: +boom`, `Error: run failed`)

		sh.run("runs retry-steps "+id+" --steps "+scheduler.NewRunID().String(), 3, `not found`)

		id = sh.run(`runs enqueue await ""`, 0)
		sh.stdin = "\ufeff\"yes\"\r\n"
		sh.run("runs signal "+id+" proceed @-", 0)
		sh.run("runs wait "+id, 0, `result: +"yes"`)
	})
}

func TestRuns_FlagsAcceptShortIDs(t *testing.T) {
	parent := scheduler.NewTask[string, string]("parent")
	var step scheduler.RunID
	handler := scheduler.WithHandler(parent, func(ctx context.Context, text string) (string, error) {
		f := fail.Step(ctx, "pay", text)
		step = f.ID()
		return f.Wait(ctx)
	})
	short := func(id string) string { return id[len(id)-8:] }

	withServer(t, func(sh *shell) {
		id := sh.run(`runs enqueue parent "boom"`, 0)
		sh.run("runs wait "+id, 1)

		sh.run("runs list --parent "+short(id), 0, step.String())
		sh.run("runs retry --dry-run --parent "+short(id), 0, `AFFECTED\n1 `)
		sh.run("runs retry-steps "+id+" --steps ''", 2, `must not be empty`)
		sh.run("runs retry-steps "+id+" --steps 00000000", 3, `no run has`)

		sh.run("runs retry-steps "+id+" --steps "+short(step.String()), 0, id)
		sh.run("runs wait "+id, 1)
		sh.run("runs retry-steps "+id+` --steps ["`+step.String()+`"]`, 0, id)
	}, handler)
}

func TestRuns_ListFindsOlderRunBySuffix(t *testing.T) {
	withServer(t, func(sh *shell) {
		id := sh.run(`runs enqueue echo "x" --in 1h`, 0)
		short, server := id[len(id)-8:], sh.handler

		// The first page ends before the run, as it does in a long history.
		sh.handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			query := r.URL.Query()
			if query.Has("id") && query.Get("after") != "cursor" {
				w.Header().Set("Content-Type", "application/json")
				_, _ = w.Write([]byte(`{"runs": [], "next": "cursor"}`))
				return
			}
			query.Del("after")
			r.URL.RawQuery = query.Encode()
			server.ServeHTTP(w, r)
		})
		sh.run("runs show "+short, 3, `runs list --id `+short)
		sh.run("runs list --id "+short, 0, id)
		sh.run("runs cancel -y "+short, 0, id+` +echo +canceled`)
	})
}

func TestRuns_WriteRefusesSuffixOfAnOlderRunToo(t *testing.T) {
	withServer(t, func(sh *shell) {
		const suffix = "00c0ffee"
		for range 2 {
			time.Sleep(time.Second)
			id := scheduler.NewRunID().String()
			sh.run(`runs enqueue echo "x" --in 1h --id `+id[:len(id)-len(suffix)]+suffix, 0)
		}

		// Each match is on its own page, as in a long history.
		server := sh.handler
		sh.handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if query := r.URL.Query(); query.Has("id") {
				query.Set("limit", "1")
				r.URL.RawQuery = query.Encode()
			}
			server.ServeHTTP(w, r)
		})
		for _, command := range []string{"pause", "again", "reschedule --in 2h", "retry", "cancel -y", "cancel -y --parent", "delete -y"} {
			sh.run("runs "+command+" "+suffix, 2, `is ambiguous`)
		}
		sh.run("runs show "+suffix, 0, `scheduled`)
	})
}

func TestFlags_InvalidNumberNamesItsRange(t *testing.T) {
	withServer(t, func(sh *shell) {
		sh.run("lint -n 800 @daily", 2, `--ticks must be a whole number from 0 to 255, got "800"`)
		sh.run("runs list --limit -1", 2, `--limit must be a whole number from 0 to 4294967295, got "-1"`)
		sh.run("lint --strict=maybe @daily", 2, `--strict must be true or false`)
	})
}

func TestRuns_ListShowsStepNames(t *testing.T) {
	parent := scheduler.NewTask[string, string]("parent")
	handler := scheduler.WithHandler(parent, func(ctx context.Context, text string) (string, error) {
		return fail.Step(ctx, "pay", text).Wait(ctx)
	})

	withServer(t, func(sh *shell) {
		id := sh.run(`runs enqueue parent "boom"`, 0)
		sh.run("runs wait "+id, 1)

		sh.run("runs list --parent "+id, 0, `ID +STEP +TASK`, ` pay +fail +failed`)
		sh.run("runs list --task parent", 0, `ID +TASK`)
		sh.run("runs list --task missing", 0, `ID +TASK`)
	}, handler)
}

func TestRuns_IdempotencyKeyDeduplicates(t *testing.T) {
	withServer(t, func(sh *shell) {
		const line = `runs enqueue echo "x" --in 1h --idempotency-key payroll-1`
		sh.run(line, 0, sh.run(line, 0))
	})
}

func TestRuns_ListFollowsPages(t *testing.T) {
	withServer(t, func(sh *shell) {
		sh.enqueuePending(520)
		for flag, want := range map[string]int{"": 50, "--limit 510": 510, "--limit 0": 520} {
			if got := strings.Count(sh.run("runs list --json "+flag, 0), `"echo"`); got != want {
				sh.Errorf("%s: got %d runs, want %d", flag, got, want)
			}
		}
	})
}

func TestRuns_BulkCancelNeedsConfirmation(t *testing.T) {
	withServer(t, func(sh *shell) {
		sh.enqueuePending(120)
		sh.run("runs cancel --task echo", 2, `Cancel 120 of 120 matching runs\? Pass --yes`)
		sh.terminal, sh.stdin = true, "\n"
		sh.run("runs cancel --task echo", 1, `aborted`)
		sh.run("runs cancel --task echo --dry-run -y", 0, `120 +120`)
		sh.stdin = "y\n"
		sh.run("runs cancel --task echo --rate 20", 0, `cancel +done +120`, `Processed \d+ of 120`)
		sh.run("runs cancel --task echo", 0, `120 +0`, `120 +canceled`)
	})
}

func TestRuns_InterruptStopsBulkOperation(t *testing.T) {
	withServer(t, func(sh *shell) {
		sh.enqueuePending(30)
		ctx, cancel := context.WithTimeout(sh.ctx, 5*time.Second)
		defer cancel()
		sh.ctx = ctx
		sh.run("runs cancel --task echo --rate 1 -y", 130, `interrupted after`)

		time.Sleep(time.Minute)
		sh.ctx = sh.Context()
		sh.run("runs cancel --task echo --dry-run", 0, `30 +2\d`)
	})
}

func TestLogs_FollowResumesWithoutDuplicates(t *testing.T) {
	withServer(t, func(sh *shell) {
		id := sh.run(`runs enqueue echo '"one two three"'`, 0)
		server, requests := sh.handler, 0
		sh.handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if requests++; requests == 2 {
				w.WriteHeader(http.StatusBadGateway)
				return
			}
			ctx, cancel := context.WithTimeout(r.Context(), 4*time.Second) // a proxy's timeout
			defer cancel()
			server.ServeHTTP(w, r.WithContext(ctx))
		})
		sh.run("runs logs -f "+id, 0, `\A.* one\n.* two\n.* three\n\z`)
		sh.run("runs logs --json --last 1 "+id, 0, `\A{.*"three"}\n\z`)
	})
}

func TestLogs_PrintsMultilineEntries(t *testing.T) {
	const forged = "2000-01-01T00:00:00.000Z  1  ERROR   forged"
	trace := scheduler.NewJob[string]("trace")
	handler := scheduler.WithFunc(trace, func(ctx context.Context, _ string) error {
		log := scheduler.Current(ctx).Logger()
		log.Error("Traceback:\r\n  File \"pay.py\"\n\n\tcharge()\n" + forged + "\n\x1b[1A\r\u2028end\n")
		log.Error("next")
		return nil
	})
	withServer(t, func(sh *shell) {
		id := sh.run(`runs enqueue trace ""`, 0)
		sh.run("runs wait "+id, 0)

		want := regexp.QuoteMeta("Traceback:\n    |   File \"pay.py\"\n    | \n    | \tcharge()\n    | " + forged + "\n    | " + `\x1b[1A\r\u2028end`)
		sh.run("runs logs "+id, 0, `\A\S+  1  ERROR   `+want+`\n\S+  1  ERROR   next\n\z`)
		sh.run("runs logs --json "+id, 0, `\A{.*}\n{.*}\n\z`)
	}, handler)
}

func TestEnqueue_UnknownTaskNamesRemedies(t *testing.T) {
	withServer(t, func(sh *shell) {
		for _, line := range []string{`runs enqueue invoice ""`, "schedules set daily --task invoice --cron @daily"} {
			sh.run(line, 2, `unknown task "invoice": start a worker`, `escapement serve --tasks`)
		}
	})
}

func TestOutput_EscapesControlCharacters(t *testing.T) {
	withServer(t, func(sh *shell) {
		const input, controls = `"日本\u001b[2J\u009b\u202e\u007f\r"`, "\x1b\u009b\u202e\x7f\r"
		logged, failed := sh.run("runs enqueue echo "+input, 0), sh.run("runs enqueue fail "+input, 0)
		for _, line := range []string{"runs wait " + logged, "runs logs " + logged, "runs show " + failed, "runs explain " + failed, "runs list"} {
			if out := sh.run(line, 0, `日本`) + sh.run(line+" --json", 0, `日本`); strings.ContainsAny(out, controls) {
				sh.Errorf("%s printed a control character: %q", line, out)
			}
		}

		var run struct{ Input string }
		if err := json.Unmarshal([]byte(sh.run("runs show --json "+logged, 0)), &run); err != nil || run.Input != "日本\x1b[2J\u009b\u202e\x7f\r" {
			sh.Errorf("JSON changed the input to %q (%v)", run.Input, err)
		}
	})
}

func TestRuns_TextMatchesEscapedJSON(t *testing.T) {
	withServer(t, func(sh *shell) {
		finished := sh.run(`runs enqueue echo "M\u00fcller"`, 0)
		time.Sleep(time.Minute)
		pending := sh.run(`runs enqueue echo "M\u00FCller\/\u4e0a\u6d77" --in 1h`, 0)
		other := sh.run(`runs enqueue echo "M\\u00fcller" --in 1h`, 0)

		var found []string
		for run, err := range sh.sched.Runs(sh.ctx, scheduler.RunFilter{Text: "Müller"}) {
			if err != nil {
				sh.Fatal(err)
			}
			found = append(found, run.ID.String())
		}
		if got, want := strings.Join(found, " "), pending+" "+finished; got != want {
			sh.Errorf("Runs: got %s, want %s", got, want)
		}

		sh.run("runs list --text Müller", 0, pending, finished)
		sh.run("runs cancel -y --text Müller/上海", 0)
		sh.run("runs show "+pending, 0, `state: +canceled`)
		sh.run("runs show "+other, 0, `state: +scheduled`)
	})
}
