package schedules_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/store"
)

type backwardsCodec struct{}

func (backwardsCodec) Encode(_ context.Context, _ scheduler.Run, plain []byte) ([]byte, error) {
	data := slices.Clone(plain)
	slices.Reverse(data)
	return data, nil
}

func (c backwardsCodec) Decode(ctx context.Context, r scheduler.Run, data []byte) ([]byte, error) {
	return c.Encode(ctx, r, data)
}

type price struct{ Cents int }

// billingSteps returns the fields of a schedule whose first step returns 7 cents. The other
// steps are blocked by it.
func billingSteps(others ...string) string {
	return `{"cron": "10 0 * * *", "steps": [{"name": "quote", "task": "quote", "input": {"Cents": 7}}, ` + strings.Join(others, ", ") + `]}`
}

func billingStep(task string, cents int) string {
	return fmt.Sprintf(`{"name": "charge", "needs": ["quote"], "task": %q, "input": {"Cents": %d}}`, task, cents)
}

func withPriceTask(calls *apitest.LineRecorder, task string, opts ...scheduler.RunOption) scheduler.Option {
	return scheduler.WithHandler(scheduler.NewTask[price, price](task, opts...), func(_ context.Context, in price) (price, error) {
		calls.Add("%s %d", task, in.Cents)
		return in, nil
	})
}

func TestSchedule_CorrectsOnlyStrandedSteps(t *testing.T) {
	type amount struct{ Amount int }
	type release = []scheduler.Option
	var calls apitest.LineRecorder
	quote, invoice, bill := withPriceTask(&calls, "quote"), withPriceTask(&calls, "invoice"), withPriceTask(&calls, "bill", scheduler.InQueue("bills"))
	renamedField := release{
		scheduler.WithFunc(scheduler.NewJob[amount]("invoice"), func(_ context.Context, in amount) error { calls.Add("amount %d", in.Amount); return nil }),
		scheduler.WithStrictInputs(),
	}
	chain := func(task string) string {
		return billingStep(task, 900) + fmt.Sprintf(`, {"name": "copy", "task": %q, "from": "charge"}, {"name": "close", "task": %[1]q, "finally": true, "input": {"Cents": 1}}`, task)
	}
	const last = `, {"name": "last", "needs": ["charge"], "task": %q, "input": {"Cents": %d}}`
	const fromQuote = `{"name": "charge", "task": "bill", "from": "quote"}`

	for name, c := range map[string]struct {
		first  string  // the steps after quote; by default, an invoice of 900
		second release // is running at the tick and at the edits
		edits  []string
		third  release
		want   []string
	}{
		"renamed task":              {second: release{bill}, edits: []string{billingStep("bill", 900)}, want: []string{"bill 900"}},
		"renamed task and input":    {second: release{bill}, edits: []string{billingStep("bill", 901)}, want: []string{"bill 901"}},
		"new price, then renamed":   {second: release{bill}, edits: []string{billingStep("invoice", 1000), billingStep("bill", 1000)}, want: []string{"bill 900"}},
		"new price without workers": {edits: []string{billingStep("invoice", 1000)}, third: release{invoice}, want: []string{"invoice 900"}},
		"blocked and cleanup steps": {first: chain("invoice"), second: release{bill}, edits: []string{chain("bill")}, want: []string{"bill 900", "bill 900", "bill 1"}},
		"restart after the edit":    {first: chain("invoice"), second: release{bill}, edits: []string{chain("bill")}, third: release{bill}, want: []string{"bill 900", "bill 900", "bill 1"}},
		"another name":              {second: release{bill}, edits: []string{`{"name": "other", "task": "bill"}`}, third: release{invoice, bill}, want: []string{"invoice 900"}},
		"another source":            {second: release{bill}, edits: []string{fromQuote}, third: release{invoice, bill}, want: []string{"invoice 900"}},
		"undecodable input":         {second: renamedField, edits: []string{`{"name": "charge", "task": "invoice", "input": {"Amount": 900}}`}, want: []string{"amount 900"}},
		"blocked step with a handler": {
			first: billingStep("invoice", 900) + fmt.Sprintf(last, "quote", 2), second: release{bill},
			edits: []string{billingStep("bill", 900) + fmt.Sprintf(last, "bill", 3)}, want: []string{"bill 900", "quote 2"},
		},
		"level 6": {second: release{bill}, edits: []string{billingStep("bill", 900)}, third: release{invoice, bill}, want: []string{"invoice 900"}},
	} {
		for variant, common := range map[string]release{"plain": {quote}, "codec and eviction": {quote, scheduler.WithCodec(backwardsCodec{}), apitest.TinyRunCache}} {
			t.Run(name+"/"+variant, func(t *testing.T) {
				inDeployment(t, func(t *testing.T, d *deployment) {
					if name == "level 6" {
						common = append(common, apitest.WithMaxLevel(store.Level6))
					}
					first := c.first
					if first == "" {
						first = billingStep("invoice", 900)
					}
					d.release(append(release{invoice}, common...)...)
					define(t, d.Scheduler, "a", billingSteps(first))
					d.release(slices.Concat(c.second, common)...)
					time.Sleep(20 * time.Minute)
					apitest.WantLines(t, "before the edit", calls.Take(), "quote 7")

					for _, edit := range c.edits {
						define(t, d.Scheduler, "a", billingSteps(edit))
					}
					if c.third != nil {
						d.release(slices.Concat(c.third, common)...)
					}
					time.Sleep(15 * time.Minute)
					apitest.WantLines(t, "calls", calls.Take(), c.want...)

					for _, r := range apitest.Collect(t, d.Runs(t.Context(), scheduler.RunFilter{Tasks: []string{"bill"}})) {
						apitest.WantEqual(t, "queue of the new task", r.Queue, "bills")
					}
					time.Sleep(24 * time.Hour)
					if got := calls.Take(); !slices.Contains(got, "quote 7") {
						t.Errorf("got calls %q on the next day, want another run", got)
					}
				})
			})
		}
	}
}

func TestSchedule_KeepsCorrectedStepWhenRetried(t *testing.T) {
	inDeployment(t, func(t *testing.T, d *deployment) {
		var calls apitest.LineRecorder
		codec, quote := scheduler.WithCodec(backwardsCodec{}), withPriceTask(&calls, "quote")
		failing := scheduler.WithFunc(scheduler.NewJob[price]("bill", maxAttempts(1)), func(_ context.Context, in price) error {
			calls.Add("declined %d", in.Cents)
			return errors.New("declined")
		})
		const mail = `{"name": "mail", "task": %q, "from": "quote"}`
		const charge = `{"name": "charge", "needs": ["mail"], "task": %q, "input": {"Cents": %d}}`

		d.release(codec, quote, withPriceTask(&calls, "invoice"), withPriceTask(&calls, "mail"))
		define(t, d.Scheduler, "a", billingSteps(fmt.Sprintf(mail, "mail"), fmt.Sprintf(charge, "invoice", 900)))
		d.release(codec, quote, failing, withPriceTask(&calls, "notify"))
		time.Sleep(20 * time.Minute)
		define(t, d.Scheduler, "a", billingSteps(fmt.Sprintf(mail, "notify"), fmt.Sprintf(charge, "bill", 901)))
		time.Sleep(time.Minute)
		apitest.WantLines(t, "corrected", calls.Take(), "quote 7", "notify 7", "declined 901")

		id := apitest.Collect(t, d.Runs(t.Context(), scheduler.RunFilter{Tasks: []string{scheduler.StepsTask}}))[0].ID
		apitest.NoError(t, d.RetryNow(t.Context(), id))
		time.Sleep(time.Minute)
		apitest.WantLines(t, "first retry", calls.Take(), "declined 901")

		d.release(codec, quote, withPriceTask(&calls, "bill"))
		apitest.NoError(t, d.RetryNow(t.Context(), id))
		time.Sleep(time.Minute)
		apitest.WantLines(t, "second retry", calls.Take(), "bill 901")
		apitest.WantState(t, d.Scheduler, id, scheduler.Succeeded)
	})
}

func TestScheduleFile_CorrectsBlockedStepOnDeploy(t *testing.T) {
	inDeployment(t, func(t *testing.T, d *deployment) {
		var calls apitest.LineRecorder
		path := filepath.Join(t.TempDir(), "schedules.yaml")
		withFile := func(task string) scheduler.Option {
			entry := strings.Replace(billingSteps(billingStep(task, 900)), "{", `{"id": "a", `, 1)
			apitest.NoError(t, os.WriteFile(path, []byte(`{"schedules": [`+entry+`]}`), 0o600))
			return scheduler.WithScheduleFile(path)
		}
		slowQuote := scheduler.WithFunc(scheduler.NewJob[price]("quote"), func(ctx context.Context, _ price) error {
			<-ctx.Done()
			return ctx.Err()
		})

		d.release(withFile("invoice"), slowQuote, withPriceTask(&calls, "invoice"))
		time.Sleep(11 * time.Minute)
		d.release(withFile("bill"), withPriceTask(&calls, "quote"), withPriceTask(&calls, "bill"))
		time.Sleep(15 * time.Minute)
		apitest.WantLines(t, "calls", calls.Take(), "quote 7", "bill 900")
	})
}
