package workflows_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/thorough"
)

// A shopRelease is one version of an order workflow with default options. The zero value is correct.
type shopRelease struct {
	version      int    // passed to Version, unless it is 0
	chargeName   string // replaces the name of the step
	chargeTask   string // replaces its task
	inputType    bool   // the handler cannot decode the order
	invoiceType  bool   // the result of an inline step has another type
	panicsAtOnce bool   // before it replays any step
	shipPanics   bool

	beforeShipping func(ctx context.Context, order int) error
}

var (
	shopOrder    = scheduler.NewJob[int]("order", apitest.Untimed)
	shopShipment = scheduler.NewJob[string]("ship", apitest.Untimed)
	orderPacked  = scheduler.NewSignal[bool]("packed")
)

func (r shopRelease) handlers(d *depot) []scheduler.Option {
	order := scheduler.WithFunc(shopOrder, r.order)
	if r.inputType {
		order = scheduler.WithFunc(scheduler.NewJob[[]string](shopOrder.Name(), apitest.Untimed), func(context.Context, []string) error { return nil })
	}
	return []scheduler.Option{
		order, scheduler.WithFunc(scheduler.NewJob[string]("other gateway", apitest.Untimed), d.book),
		scheduler.WithFunc(shopShipment, func(ctx context.Context, entry string) error {
			if r.shipPanics {
				panic(errCarrier)
			}
			return d.book(ctx, entry)
		}),
	}
}

func (r shopRelease) order(ctx context.Context, n int) error {
	if r.panicsAtOnce {
		panic(errCarrier)
	}
	if err := r.pay(ctx, n); err != nil {
		return err
	}

	var err error
	if r.invoiceType {
		_, err = scheduler.Step(ctx, "invoice", func(context.Context) ([]string, error) { return nil, nil })
	} else {
		_, err = scheduler.Step(ctx, "invoice", func(context.Context) (int, error) { return n, nil })
	}
	if err == nil {
		_, err = orderPacked.Receive(ctx, "packed").Wait(ctx)
	}
	if err == nil && r.beforeShipping != nil {
		err = r.beforeShipping(ctx, n)
	}
	if err != nil {
		return err
	}
	return apitest.ErrOf(shopShipment.Step(ctx, "ship", fmt.Sprint("ship ", n)).Wait(ctx))
}

func (r shopRelease) pay(ctx context.Context, n int) error {
	name, task := "charge", bookEntry
	if r.chargeName != "" {
		name = r.chargeName
	}
	if r.chargeTask != "" {
		task = scheduler.NewJob[string](r.chargeTask)
	}
	if r.version > 0 {
		version, err := scheduler.Version(ctx, "payment", r.version)
		if err != nil {
			return err
		}
		if version > 0 {
			name = fmt.Sprint("charge v", version)
		}
	}

	charge := task.Step(ctx, name, fmt.Sprint("charge ", n))
	bookEntry.Step(ctx, "refund", fmt.Sprint("refund ", n), scheduler.Undo(), scheduler.Needs(charge))
	return apitest.ErrOf(charge.Wait(ctx))
}

// An orderOutcome counts the effects of one order.
type orderOutcome struct{ Charges, Refunds, Shipments int }

var (
	shippedOnce  = orderOutcome{Charges: 1, Shipments: 1}
	chargedTwice = orderOutcome{Charges: 2, Shipments: 1}
	refunded     = orderOutcome{Charges: 1, Refunds: 1}
)

// A badDeploy replaces the release good for a weekend.
type badDeploy struct {
	good, bad    shopRelease
	alert, cause string       // the kind of the only warning with the edition, and a part of its text
	otherwise    orderOutcome // of each order without the edition
}

var badDeploys = map[string]badDeploy{
	"panic": {
		bad:   shopRelease{beforeShipping: func(context.Context, int) error { panic(errCarrier) }},
		alert: "task_failing", cause: errCarrier.Error(), otherwise: refunded,
	},
	"panic before the first step": {bad: shopRelease{panicsAtOnce: true}, alert: "task_failing", cause: errCarrier.Error(), otherwise: refunded},
	"panic in a step":             {bad: shopRelease{shipPanics: true}, alert: "task_failing", cause: errCarrier.Error(), otherwise: refunded},
	"error": {
		bad:   shopRelease{beforeShipping: func(context.Context, int) error { return errCarrier }},
		alert: "task_failing", cause: errCarrier.Error(), otherwise: refunded,
	},
	"duplicate step name": {
		bad:   shopRelease{beforeShipping: func(ctx context.Context, _ int) error { return scheduler.Sleep(ctx, "charge", time.Second) }},
		alert: "workflow_misuse", cause: "charge", otherwise: refunded,
	},
	"undecodable input":  {bad: shopRelease{inputType: true}, alert: "input_undecodable", cause: "order", otherwise: refunded},
	"undecodable result": {bad: shopRelease{invoiceType: true}, alert: "workflow_incompatible", cause: "invoice", otherwise: shippedOnce},
	"step with another task": {
		bad: shopRelease{chargeTask: "other gateway"}, alert: "workflow_incompatible", cause: "other gateway", otherwise: shippedOnce,
	},
	"rollback to a lower Version": {
		good: shopRelease{version: 2}, bad: shopRelease{version: 1}, alert: "workflow_incompatible", cause: "payment", otherwise: shippedOnce,
	},
	"renamed step":               {bad: shopRelease{chargeName: "pay"}, alert: "workflow_incompatible", cause: "pay", otherwise: chargedTwice},
	"rollback to before Version": {good: shopRelease{version: 1}, alert: "workflow_incompatible", cause: "payment", otherwise: chargedTwice},
}

// Paid orders wait for the warehouse when a bad release goes out. All are packed
// within two hours, and the fix follows 62 hours after the release. The short form waits only
// until the default attempts are certain to have run out.
func TestLongBadDeploy_Weekend(t *testing.T) {
	orders, hours := thorough.Rounds(t, 2, 5), thorough.Rounds(t, 15, 62)
	if thorough.Whole() {
		orders = 200 // up to 75,000 attempts in each case
	}
	for name, c := range badDeploys {
		t.Run(name+"/2027", func(t *testing.T) {
			runDepot(t, func(t *testing.T, d *depot) {
				c.run(d, orders, hours, func(hour int) {
					found := warnings(t, d.s)
					if len(found) == 0 || slices.ContainsFunc(found, c.isOtherWarning) || !strings.Contains(found[0].Reason, c.cause) {
						t.Fatalf("after %d hours: got the warnings %v, want %s with %q", hour, found, c.alert, c.cause)
					}
				}, edition2027)
				wantOrders(d, orders, shippedOnce)
				apitest.WantEqual(t, "unfinished runs", apitest.Live(t, d.s), 0)
				apitest.WantEqual(t, "warnings after the fix", len(warnings(t, d.s)), 0)
			})
		})
		t.Run(name+"/none", func(t *testing.T) {
			runDepot(t, func(_ *testing.T, d *depot) {
				c.run(d, orders, hours, func(int) {})
				wantOrders(d, orders, c.otherwise)
			})
		})
	}
}

// isOtherWarning reports whether p is neither the expected warning nor the count of those omitted.
func (c badDeploy) isOtherWarning(p scheduler.HealthProblem) bool {
	return p.Kind != c.alert && (p.Kind != "omitted" || p.Subject != c.alert)
}

// run returns an hour and a minute after the fix. Until the fix, it calls hourly.
func (c badDeploy) run(d *depot, orders, hours int, hourly func(hour int), opts ...scheduler.Option) {
	d.t.Helper()
	d.deploy(append(c.good.handlers(d), opts...)...)
	ids := make([]scheduler.RunID, orders)
	for n := range ids {
		ids[n] = apitest.Enqueue(d.t, d.s, shopOrder, n).ID()
	}
	time.Sleep(time.Minute)

	d.deploy(append(c.bad.handlers(d), opts...)...)
	for _, id := range ids {
		apitest.NoError(d.t, orderPacked.Send(d.t.Context(), d.s, id, true))
		time.Sleep(2 * time.Hour / time.Duration(orders))
	}
	for hour := 2; hour < hours; hour++ {
		hourly(hour)
		time.Sleep(time.Hour)
	}

	d.deploy(append(c.good.handlers(d), opts...)...)
	time.Sleep(time.Hour + time.Minute)
}

func wantOrders(d *depot, orders int, want orderOutcome) {
	d.t.Helper()
	entries, got := d.entries(), make(map[orderOutcome]int)
	for n := range orders {
		got[orderOutcome{entries[fmt.Sprint("charge ", n)], entries[fmt.Sprint("refund ", n)], entries[fmt.Sprint("ship ", n)]}]++
	}
	apitest.WantEqual(d.t, "orders by outcome", got, map[orderOutcome]int{want: orders})
}
