package console_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

var (
	release = scheduler.NewTask[int, string]("release")
	goLive  = scheduler.NewSignal[scheduler.Approval]("go-live")
)

// work takes one second of virtual time.
var work = scheduler.NewTask[string, string]("work")

func handleWork(_ context.Context, what string) (string, error) {
	time.Sleep(time.Second)
	return "did " + what, nil
}

// handleRelease builds, runs six tests in parallel, awaits approval and publishes.
func handleRelease(ctx context.Context, version int) (string, error) {
	build := work.Step(ctx, "build", fmt.Sprint(version))
	var tests []interface{ ID() scheduler.RunID }
	for _, system := range []string{"arm", "mips", "power", "risc", "sparc", "x86"} {
		tests = append(tests, work.Step(ctx, "test "+system, system, scheduler.Needs(build)))
	}
	notes := work.Step(ctx, "notes", "notes", scheduler.Needs(build))
	if _, err := work.Step(ctx, "pack", "pack", scheduler.Needs(append(tests, notes)...)).Wait(ctx); err != nil {
		return "", err
	}
	response, err := goLive.Next(ctx).Wait(ctx)
	if err != nil || !response.Approved {
		return "refused", err
	}
	return work.Step(ctx, "publish", response.By).Wait(ctx)
}

// renderGrid draws a workflow as text, one line per lane.
func renderGrid(w *console.Workflow) string {
	cells := make([][]string, w.Lanes)
	for i := range cells {
		cells[i] = make([]string, w.Columns)
	}
	for _, s := range w.Steps {
		text := s.Step
		if len(s.Parts) > 0 {
			text += fmt.Sprintf("(%d)", len(s.Parts))
		}
		cells[s.Lane][s.Column] = text + " " + s.State.String()
	}
	var b strings.Builder
	for _, line := range cells {
		for _, cell := range line {
			fmt.Fprintf(&b, "%-20s", cell)
		}
		b.WriteString("\n")
	}
	return strings.ReplaceAll(b.String(), " \n", "\n")
}

func TestWorkflow_ShowsProgressAndAcceptsApproval(t *testing.T) {
	withConsole(t, console.Config{User: userHeader}, func(w *fixture) {
		run := apitest.Enqueue(w.T, w.s, release, 7)
		time.Sleep(time.Minute)

		var got console.Workflow
		w.mustDo(&got, "GET workflows/release/runs/"+run.ID().String(), "")
		want := strings.Join([]string{
			"build succeeded     test(6) succeeded   pack succeeded      go-live blocked",
			"                    notes succeeded",
		}, "\n")
		if diff := cmp.Diff(want, trimmed(renderGrid(&got))); diff != "" {
			t.Errorf("layout (-want +got):\n%s", diff)
		}

		var list console.Workflows
		w.mustDo(&list, "GET workflows", "")
		if len(list.Workflows) != 1 || list.Workflows[0].At == nil || list.Workflows[0].At.Signal != "go-live" {
			t.Errorf("the list: got %+v, want release, which waits for go-live", list.Workflows)
		}

		// The approval is attributed to the signed-in user, and only the first counts.
		asked := got.Steps[slices.IndexFunc(got.Steps, func(s console.Step) bool { return s.Signal != "" })].ID
		response := "POST runs/" + asked.String() + "/signals/go-live"
		w.mustDo(nil, response, `{"approved": true, "by": "bob"}`, "User: ann")
		if out, err := run.Wait(w.Context()); out != "did ann" || err != nil {
			t.Errorf("after the approval: got %q, %v", out, err)
		}
		if p := w.problem(response, `{"approved": false}`, "User: bob"); p.Status != http.StatusConflict || !strings.Contains(p.Detail, "already received from ann") {
			t.Errorf("second approval: got %+v, want a conflict that names ann", p)
		}
	}, scheduler.WithHandler(release, handleRelease), scheduler.WithHandler(work, handleWork))
}

func TestWorkflow_ShowsLatestStepAfterRetry(t *testing.T) {
	order, charge := scheduler.NewTask[string, string]("order"), scheduler.NewTask[string, string]("charge")
	closed := scheduler.Permanent(errors.New("bank closed"))
	withConsole(t, console.Config{}, func(w *fixture) {
		run := apitest.Enqueue(w.T, w.s, order, "visa")
		if _, err := run.Wait(w.Context()); err == nil {
			t.Error("run succeeded, want failure")
		}
		closed = nil
		if err := w.s.RetryNow(w.Context(), run.ID()); err != nil {
			t.Fatal(err)
		}
		if _, err := run.Wait(w.Context()); err != nil {
			t.Error(err)
		}

		var got console.Workflow
		w.mustDo(&got, "GET workflows/order/runs/"+run.ID().String(), "")
		if diff := cmp.Diff("reserve succeeded   charge succeeded    ship succeeded", trimmed(renderGrid(&got))); diff != "" {
			t.Errorf("layout (-want +got):\n%s", diff)
		}
	}, scheduler.WithHandler(work, handleWork), scheduler.WithHandler(charge, func(context.Context, string) (string, error) { return "", closed }),
		scheduler.WithHandler(order, func(ctx context.Context, card string) (string, error) {
			paid := charge.From(ctx, "charge", work.Step(ctx, "reserve", card))
			return work.From(ctx, "ship", paid).Wait(ctx)
		}))
}

func TestWorkflow_HidesOutOfScopeSteps(t *testing.T) {
	asks := scheduler.NewTask[string, string]("ask", scheduler.InQueue("mail"))
	write := scheduler.NewTask[string, string]("write", scheduler.InQueue("mail"))
	secret := scheduler.NewTask[string, string]("charge", scheduler.InQueue("billing"))
	mail := func(*http.Request) console.Scope { return console.Scope{Queues: []string{"mail"}} }
	withConsole(t, console.Config{Scope: mail}, func(w *fixture) {
		run := apitest.Enqueue(w.T, w.s, asks, "Mei")
		time.Sleep(time.Minute)

		var one console.Workflow
		if w.mustDo(&one, "GET workflows/ask/runs/"+run.ID().String(), ""); len(one.Steps) != 1 || one.Steps[0].Task != "write" {
			t.Errorf("got %+v, want only the step in mail", one.Steps)
		}
		var all console.Workflows
		if w.mustDo(&all, "GET workflows", ""); len(all.Workflows) != 1 || all.Workflows[0].At != nil {
			t.Errorf("got %+v, want the workflow without its current step", all.Workflows)
		}
	}, scheduler.WithHandler(asks, func(ctx context.Context, to string) (string, error) {
		if _, err := write.Step(ctx, "write", to).Wait(ctx); err != nil {
			return "", err
		}
		return secret.Step(ctx, "charge", to).Wait(ctx)
	}), scheduler.WithHandler(write, handleGreet), scheduler.WithHandler(secret, func(_ context.Context, to string) (string, error) {
		time.Sleep(90 * time.Second)
		return to, nil
	}))
}

// trimmed removes trailing spaces from each line.
func trimmed(text string) string {
	var lines []string
	for line := range strings.Lines(strings.TrimSpace(text)) {
		lines = append(lines, strings.TrimRight(line, " \n"))
	}
	return strings.Join(lines, "\n")
}

func TestSignal_HonorsIdempotencyKey(t *testing.T) {
	for level, want := range map[uint16]int{1: 3, 2: 2} { // level 1 cannot store keys
		withConsole(t, console.Config{}, func(w *fixture) {
			var run console.Run
			w.mustDo(&run, "POST runs", `{"task": "greet", "in": "1h"}`)
			for _, key := range []string{"a", "a", "b"} {
				w.mustDo(&run, "POST runs/"+run.ID.String()+"/signals/ping", "1", "Idempotency-Key: "+key)
			}
			if got := len(run.UnreadSignals); got != want {
				t.Errorf("level %d: got %d signals, want %d", level, got, want)
			}
		}, apitest.WithMaxLevel(level))
	}
}
