package browser

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/chromedp/chromedp/kb"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/store"
)

// addFilter submits text in the filter line of the Runs page.
func (p *page) addFilter(text string) {
	p.t.Helper()
	p.fill("Filter", text)
	eval[any](p, "document.getElementById('filter').focus()")
	p.typeKeys(kb.Enter)
}

// waitForRuns waits until the Runs page lists and charts n runs.
func (p *page) waitForRuns(n int) {
	p.t.Helper()
	p.waitFor(fmt.Sprintf(`document.querySelectorAll('.runs tbody tr').length === %d && document.querySelector('.match svg[aria-label*=" %[1]d total"]')`, n), fmt.Sprint(n, " runs"))
}

func TestSchedules_ConfirmManualRun(t *testing.T) {
	s, address := serve(t, console.Config{},
		scheduler.WithCron("ledger.close", "0 0 29 2 *", func(context.Context) error { return nil }))
	p := open(t, address)
	p.visit("schedules")
	p.press("Run now …")
	p.waitForText("Run ledger.close now?")
	p.press("Go back")

	p.visit("schedules/ledger.close")
	p.press("Run now …")
	p.press("Run now")
	p.waitForText("ledger.close triggered")
	if counts, err := s.Count(t.Context(), scheduler.RunFilter{}); err != nil || len(counts) != 1 || counts[0].N != 1 {
		t.Errorf("Count = %+v, %v, want only the confirmed run", counts, err)
	}
}

func TestEditor_WarnsOnlyAboutDeclaredSchedules(t *testing.T) {
	job := scheduler.NewJob[int]("report")
	s, address := serve(t, console.Config{}, scheduler.WithFunc(job, func(context.Context, int) error { return nil }),
		scheduler.WithSchedule("declared", scheduler.Every(time.Hour), job.With(1)))
	if err := s.DefineSchedule(t.Context(), "created", 0, []byte(`{"every": "1h", "task": "report", "input": 1}`)); err != nil {
		t.Fatal(err)
	}
	p := open(t, address)
	for id, want := range map[string]bool{"declared": true, "created": false} {
		p.visit("schedules/" + id + "/edit")
		p.waitForText("Overlap policy")
		if got := eval[bool](p, "document.body.innerText.includes('changes the declaration overwrites')"); got != want {
			t.Errorf("%s: warning shown = %v, want %v", id, got, want)
		}
	}
}

func TestApproval_ShowsSubjectAndSendsNoteOnPhone(t *testing.T) {
	for verb, approved := range map[string]bool{"Approve": true, "Reject": false} {
		t.Run(verb, func(t *testing.T) {
			payroll := scheduler.NewTask[map[string]int, scheduler.Approval]("payroll")
			finance := scheduler.NewSignal[scheduler.Approval]("finance")
			s, address := serve(t, console.Config{Title: "payments production"},
				scheduler.WithHandler(payroll, func(ctx context.Context, _ map[string]int) (scheduler.Approval, error) {
					return finance.Next(ctx).Wait(ctx)
				}))
			run := enqueue(t, s, payroll, map[string]int{"total": 91200})

			p := open(t, address)
			p.resize(375, 667)
			p.visit("workflows/payroll/" + run.ID().String())
			p.waitForText("total=91200")
			for _, selector := range []string{".brand span", ".clock small", ".approval .primary"} {
				if !eval[bool](p, fmt.Sprintf(`{
					const x = document.querySelector(%q), box = x.getBoundingClientRect();
					x.contains(document.elementFromPoint(box.x + box.width / 2, box.y + box.height / 2));
				}`, selector)) {
					t.Errorf("%s is not in view", selector)
				}
			}

			p.press(verb + " …")
			p.waitForText(`"total": 91200`)
			p.fill("Note", "checked <twice>")
			p.checkAccessibleOnPhone()
			p.press(verb)
			if got, err := run.Wait(t.Context()); err != nil || got.Approved != approved || got.Note != "checked <twice>" {
				t.Errorf("got %+v, %v, want the decision with its note", got, err)
			}
		})
	}
}

func TestRuns_FilterByTimeRange(t *testing.T) {
	job := scheduler.NewJob[int]("report")
	s, address := serve(t, console.Config{}, scheduler.WithRetention(scheduler.Retention{MaxAge: 72 * time.Hour}),
		scheduler.WithFunc(job, func(context.Context, int) error { return nil }))
	ago := func(hours time.Duration) time.Time { return time.Now().UTC().Add(-hours * time.Hour) }
	for _, at := range []time.Time{ago(0), ago(3), ago(50)} {
		enqueue(t, s, job, 1, scheduler.WithID(scheduler.RunID(store.NewRunID(at, [10]byte{}))))
	}

	p := open(t, address)
	p.visit("runs")
	p.press("Time range")
	p.press("Last 6 hours")
	p.waitForRuns(2)
	p.press("Time range")
	p.press("Retention period (3 d)")
	p.waitForRuns(3)

	p.addFilter("from:yesterdy")
	p.waitForText("Enter a time such as")
	p.addFilter("from:" + ago(4).Format("15:04"))
	p.waitForRuns(2)
	p.addFilter("to:2h")
	p.waitForRuns(1)
	p.addFilter("to:" + ago(-1).Format("15:04"))
	p.waitForRuns(2)

	p.visit("")
	p.press("Time range")
	p.press("Custom range …")
	p.fill("To", ago(40).Format("2006-01-02T15:04"))
	p.waitForText("before the end time")
	p.fill("From", ago(60).Format("2006-01-02T15:04"))
	p.press("Apply")
	p.waitFor(`document.querySelector('main .track svg[aria-label^="Runs per 1 h. 1 total"]')`, "the chart of the range")
	eval[any](p, `document.querySelector('main .track .ok ~ .hit').dispatchEvent(new Event('click'))`)
	p.waitForRuns(1)
	p.checkAccessibleOnPhone()
}

func TestPalette_TextSearchLeadsToRunAndWorker(t *testing.T) {
	job := scheduler.NewJob[string]("capture", scheduler.Retry(scheduler.Backoff{Attempts: 1}))
	s, address := serve(t, console.Config{}, scheduler.WithNodeID("pod-7"),
		scheduler.WithFunc(job, func(context.Context, string) error { return errors.New("declined") }))
	runs := enqueueMany(t, s, job, []string{"ORD-4711", "ORD-4712"})
	await(t, s, runs...)

	p := open(t, address)
	p.visit("")
	eval[any](p, "document.querySelector('.find').click()")
	p.fill("Search", "ORD-4711")
	p.waitForText("Search runs for “ORD-4711”")
	p.typeKeys(kb.Enter)
	p.waitForRuns(1)

	eval[any](p, "document.querySelector('.runs a.go').click()")
	p.waitFor("document.querySelector('.timeline')?.textContent.includes('Worker pod-7')", "the attempt's worker")
	p.press("pod-7")
	p.waitForRuns(2)
	p.addFilter("worker:pod-8")
	p.waitForText("No matches")
}
