package browser

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chromedp/chromedp/kb"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

// A bulk retry of 300 failed runs stops when the first ten fail again, and
// completes once the cause is fixed.
func TestBulkRetry_TriesTenRunsFirst(t *testing.T) {
	withMouseAndKeyboard(t, retryAll)
}

func retryAll(t *testing.T, keys bool) {
	var fixed atomic.Bool
	capture := scheduler.NewJob[int]("payment.capture", scheduler.Retry(scheduler.Backoff{Attempts: 1}))
	s, address := serve(t, console.Config{}, scheduler.WithFunc(capture, func(_ context.Context, order int) error {
		if fixed.Load() {
			return nil
		}
		return fmt.Errorf("capture order %d: certificate has expired", order)
	}))
	orders := make([]int, 300)
	for i := range orders {
		orders[i] = 80000 + i
	}
	runs := enqueueMany(t, s, capture, orders)
	await(t, s, runs...)

	p := open(t, address)
	p.keys = keys
	p.visit("")
	p.waitForText("payment.capture keeps failing with the same error")
	p.press("View runs")
	p.press("Retry all …")
	p.press("Retry 300 runs")
	p.waitForText("Stopped after 10 of 300")

	await(t, s, runs...) // the operation stops at the first failure, so other retries may still be running
	fixed.Store(true)
	p.press("Close")
	p.press("Retry all …")
	p.press("Retry 300 runs")
	p.waitForText("300 runs retried · 300 succeeded")
	p.waitForText("No runs are failing with this cause")
	p.waitFor(`document.querySelector('.page-head p').innerText === '0 runs'`, "the new total")
	p.waitFor(`document.querySelector('.filter-box .chip').innerText.includes('certificate has expired')`, "the cause's text")

	p.press("View runs")
	p.waitFor(`document.querySelector('.match svg[aria-label*="310 failed attempts"] .earlier')`, "the outage in the chart")
}

// A hung run makes its schedule skip ticks. After it is canceled, the next tick
// appears without a reload.
func TestSchedule_ShowsRunThatBlocksTicks(t *testing.T) {
	sync := scheduler.NewJob[string]("invoice.sync", scheduler.Retry(scheduler.Backoff{Attempts: 1}))
	hang := make(chan struct{}, 1)
	hang <- struct{}{}
	s, address := serve(t, console.Config{},
		scheduler.WithFunc(sync, func(ctx context.Context, _ string) error {
			select {
			case <-hang: // first run only
				<-ctx.Done()
				return ctx.Err()
			default:
				return nil
			}
		}),
		scheduler.WithSchedule("sync", scheduler.Every(time.Second), sync.With("fennel")))
	p := open(t, address)
	p.visit("schedules")
	p.waitForText("skipped: an earlier run has not finished")
	p.visit("schedules/sync")
	p.waitForText("Blocked by")

	other := open(t, address)
	other.visit("runs/" + hungRun(t, s))
	other.press("Cancel …")
	other.press("Cancel run")
	other.waitForText("Canceled")

	p.waitFor(`[...document.querySelectorAll('.legend span')].some(x => /\dran$/.test(x.textContent))`, "a tick that ran")
}

func hungRun(t *testing.T, s *scheduler.Scheduler) string {
	t.Helper()
	for one, err := range s.Schedules(t.Context()) {
		if err != nil {
			t.Fatal(err)
		}
		if len(one.Live) > 0 {
			return one.Live[0].String()
		}
	}
	t.Fatal("no run of the schedule is live")
	return ""
}

func TestRun_LinksToPendingApproval(t *testing.T) {
	publish, goLive := scheduler.NewTask[string, string]("publish"), scheduler.NewSignal[scheduler.Approval]("go-live")
	s, address := serve(t, console.Config{}, scheduler.WithHandler(publish, func(ctx context.Context, version string) (string, error) {
		answer, err := goLive.Next(ctx).Wait(ctx)
		return fmt.Sprint(version, answer.Approved), err
	}))
	run := enqueue(t, s, publish, "v2")

	p := open(t, address)
	p.visit("runs/" + run.ID().String())
	p.waitForText("Waiting for approval: ")
	why, err := s.Explain(t.Context(), run.ID())
	if err != nil {
		t.Fatal(err)
	}
	p.press(why.Question.String()[28:])
	p.press("Approve …")
	p.press("Approve")
	if got, err := run.Wait(t.Context()); got != "v2true" || err != nil {
		t.Errorf("got %q, %v", got, err)
	}
}

func TestEditor_ValidatesCronWhileTyping(t *testing.T) {
	send := scheduler.NewJob[string]("email.send")
	s, address := serve(t, console.Config{}, scheduler.WithFunc(send, func(context.Context, string) error { return nil }))
	p := open(t, address)
	p.visit("schedules/new/edit")
	p.fill("Cron expression", "0 9 * * MOM")
	p.waitForText("Did you mean MON?")
	p.fill("Cron expression", "0 9 * * MON")
	p.waitForText("at 09:00 on Mondays")

	p.fill("ID", "digest")
	p.fill("Task", "email.send")
	p.fill("Input", `"team@example.com"`)
	p.press("Create schedule")
	p.waitForText("next tick")
	for one, err := range s.Schedules(t.Context()) {
		if err != nil || one.ID != "digest" || one.Task != "email.send" {
			t.Errorf("the schedule is %+v, %v", one, err)
		}
	}
}

func TestEditor_WarnsBeforeRemovingCalendars(t *testing.T) {
	send := scheduler.NewJob[string]("email.send")
	s, address := serve(t, console.Config{}, scheduler.WithFunc(send, func(context.Context, string) error { return nil }),
		scheduler.WithSchedule("digest", scheduler.Cron("0 9 * * *", scheduler.Except(scheduler.Days("2040-12-25"))), send.With("")))
	p := open(t, address)
	p.visit("schedules/digest/edit")
	p.press("Interval")
	p.fill("Duration", "6h")
	p.waitForText("Saving removes them")
	p.waitForText("2040-12-25")
	p.waitForText("every 6")
	p.press("Save as version 2")
	p.waitForText("Saved.")
	for one, err := range s.Schedules(t.Context()) {
		if err != nil || !strings.Contains(string(one.Definition()), `"every":"6h`) {
			t.Errorf("the schedule is %s, %v", one.Definition(), err)
		}
	}
}

func TestEditor_KeepsOneTickPerPeriod(t *testing.T) {
	send := scheduler.NewJob[string]("email.send")
	_, address := serve(t, console.Config{}, scheduler.WithFunc(send, func(context.Context, string) error { return nil }),
		scheduler.WithSchedule("bill", scheduler.Cron("0 9 15 * *"), send.With("")))
	p := open(t, address)
	p.visit("schedules/bill/edit")
	p.selectOption("When the time or zone changes", "Keep one tick per month")
	p.waitForText("at most once per month")
	p.fill("Cron expression", "0 9 * * MON")
	p.waitForText("several ticks in one month")
	p.fill("Cron expression", "0 10 15 * *")
	p.waitForText("at 10:00")
	p.press("Save as version 2")
	p.waitForText("Each period keeps one tick")
	p.waitForText("at most once per month")
}

func TestEditor_LocatesErrorsInSteps(t *testing.T) {
	send := scheduler.NewJob[string]("email.send")
	s, address := serve(t, console.Config{}, scheduler.WithFunc(send, func(context.Context, string) error { return nil }))
	p := open(t, address)
	p.visit("schedules/new/edit")
	p.fill("ID", "digest")
	p.press("Steps")
	p.fill("Steps", "[\n{\"name\": \"first\", \"task\": \"email.send\", \"input\": \"mei\"},\n{\"name\": \"second\" \"task\": \"email.sent\"}]")
	p.waitForText("Invalid JSON on line 3.")
	p.fill("Steps", "[\n{\"name\": \"first\", \"task\": \"email.send\", \"input\": \"mei\"},\n{\"name\": \"second\", \"task\": \"email.sent\"}]")
	p.press("Create schedule")
	p.waitForText("Line 3: Step \"second\": unknown task")
	if marked := eval[string](p, "document.activeElement.value.slice(document.activeElement.selectionStart, document.activeElement.selectionEnd)"); marked != `"task"` {
		t.Errorf("selection = %q, want the invalid field", marked)
	}
	p.fill("Steps", `[{"name": "first", "task": "email.send", "input": "mei"}, {"name": "second", "task": "email.send", "input": "ann", "needs": ["first"]}]`)
	p.press("Create schedule")
	p.waitForText("next tick")

	p.press("Edit")
	p.waitFor(`document.querySelector('textarea').value.includes('"needs": ["first"]')`, "the steps as they were written")
	for one, err := range s.Schedules(t.Context(), "digest") {
		if err != nil || one.Task != scheduler.StepsTask {
			t.Errorf("the schedule is %+v, %v", one, err)
		}
	}
}

func TestEditor_SavesPromotesAndRollsBack(t *testing.T) {
	withMouseAndKeyboard(t, edit)
}

func edit(t *testing.T, keys bool) {
	send := scheduler.NewJob[string]("email.send")
	s, address := serve(t, console.Config{User: func(*http.Request) string { return "ann" }},
		scheduler.WithFunc(send, func(context.Context, string) error { return nil }),
		scheduler.WithSchedule("digest", scheduler.Cron("0 9 * * MON", scheduler.Zone("Asia/Shanghai")), send.With("team@example.com")))
	p := open(t, address)
	p.keys = keys
	p.visit("schedules/digest")
	p.press("Edit")
	p.fill("Cron expression", "0 9 * * MOM")
	p.waitForText("Did you mean MON?")
	p.fill("Cron expression", "0 10 * * MON-FRI")
	p.waitForText("at 10:00 on weekdays")

	p.fill("Timeout", "a while")
	p.press("Save as version 2")
	p.waitFor(`document.querySelector('[aria-invalid=true][aria-describedby=fault-timeout]')`, "the field's validation error")
	p.fill("Timeout", "90s")
	p.fill("Reason", "they sleep late")
	p.press("Save as version 2")
	p.waitForText("Upcoming")
	p.press("Versions")
	p.waitForText("they sleep late")

	p.press("Edit")
	p.fill("Input", `"all@example.com"`)
	p.selectOption("Rollout", "Canary: 20")
	p.press("Save as version 3")
	p.waitForText("Version 3 is running as a canary")
	p.press("Promote")
	p.waitFor(`document.querySelector('.version .chip').innerText === 'active'`, "version 3 to be active")

	p.waitFor(`document.querySelectorAll('.version').length === 3`, "three versions")
	p.tabTo(`document.querySelector('.version:last-child button')`, "the rollback button of version 1")
	p.typeKeys(kb.Enter)
	p.press("Roll back")
	p.waitFor(`document.querySelectorAll('.version').length === 4`, "a fourth version")
	for one, err := range s.Schedules(t.Context()) {
		if definition := string(one.Definition()); err != nil || !strings.Contains(definition, `"0 9 * * MON"`) || !strings.Contains(definition, `"team@example.com"`) {
			t.Errorf("definition = %s, %v; want that of version 1", definition, err)
		}
	}
}

// hostile is untrusted text with markup and a bidirectional override.
const hostile = "<script>window.hit=1</script><img src=x onerror='window.hit=1'> javascript:alert(1) \u202egnp.exe"

// Names, inputs, errors, logs and notes are untrusted on every page.
func TestPages_EscapeUntrustedText(t *testing.T) {
	task := scheduler.NewTask[json.RawMessage, json.RawMessage](hostile, scheduler.InQueue(hostile), scheduler.ForTenant(hostile), scheduler.Retry(scheduler.Backoff{Attempts: 1}))
	work := scheduler.NewTask[string, string]("work")
	s, address := serve(t, console.Config{Title: hostile},
		scheduler.WithHandler(task, func(ctx context.Context, _ json.RawMessage) (json.RawMessage, error) {
			scheduler.Current(ctx).Logger().Warn(hostile, "from", hostile)
			if _, err := work.Step(ctx, hostile, hostile).Wait(ctx); err != nil {
				return nil, err
			}
			return nil, errors.New(hostile)
		}),
		scheduler.WithHandler(work, func(_ context.Context, text string) (string, error) { return text, nil }))
	input, err := json.Marshal(map[string]any{"note": hostile, hostile: 1, "joined": "👩‍👧 pay\u200dpal", "account": json.Number("9007199254740993123")})
	if err != nil {
		t.Fatal(err)
	}
	run := enqueue(t, s, task, input, scheduler.Meta("order", hostile))
	await(t, s, run)
	mallory := scheduler.By(t.Context(), hostile, hostile)
	if err := errors.Join(s.Schedule(mallory, hostile, scheduler.Every(time.Hour), task.With(input)), s.PauseQueue(mallory, hostile)); err != nil {
		t.Fatal(err)
	}

	p := open(t, address)
	name, id := url.PathEscape(hostile), run.ID().String()
	for _, path := range []string{
		"", "runs", "schedules", "schedules/" + name, "schedules/" + name + "/versions", "schedules/" + name + "/edit",
		"workflows", "workflows/" + name + "/" + id, "queues", "cluster", "audit", "runs/" + id,
	} {
		p.visit(path)
		p.waitFor("document.querySelector('main').innerText.includes('<script>window.hit=1</script>') || document.querySelector('main input')?.value.includes('<script>')", "the untrusted text on "+path)
		if text := p.text(); strings.Contains(text, "\u202e") {
			t.Errorf("%s: bidirectional override was not escaped", path)
		}
		if eval[bool](p, "'hit' in window || !!document.querySelector('main img, main script, a[href^=javascript]')") {
			t.Errorf("%s: text was rendered as markup", path)
		}
	}
	p.waitForText("9007199254740993123")
	p.waitForText("👩‍👧")
	p.waitForText(`pay\u200dpal`)
	p.waitFor("document.querySelector('.log')?.innerText.includes('<script>')", "the log")
}
