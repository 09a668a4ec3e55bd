package docs_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
)

var monthlyBill = scheduler.NewJob[string]("bill", scheduler.Timeout(time.Minute))

type subscriber struct {
	ID, Zone string
	Day      int // of the month in which they signed up
}

func saveBilling(ctx context.Context, client scheduler.Client, c subscriber) error {
	when := scheduler.Cron(fmt.Sprintf("0 9 %dL * *", c.Day), scheduler.Zone(c.Zone), scheduler.OncePerMonth())
	return scheduler.SchedulesOf(client).Set(ctx, "bill-"+c.ID, when, monthlyBill.With(c.ID), scheduler.ForTenant(c.ID),
		scheduler.CatchUp{Policy: scheduler.CatchUpAll}, // after an outage, bill each month
		scheduler.Overlap(scheduler.OverlapQueue(12)),   // and wait for a bill that is still being retried
	)
}

func billCustomer(ctx context.Context, customerID string) error {
	tick, ok := scheduler.Current(ctx).TickTime()
	if !ok {
		return scheduler.Permanent(errors.New("a bill must come from its schedule"))
	}
	return paymentProvider.Charge(ctx, customerID, customerID+"/"+tick.Format("2006-01"))
}

func stopBilling(ctx context.Context, client scheduler.Client, c subscriber) error {
	return scheduler.SchedulesOf(client).Delete(ctx, "bill-"+c.ID)
}

var paymentProvider *recordingProvider

// A recordingProvider accepts a key any number of times, so that a second bill shows.
type recordingProvider struct {
	mu        sync.Mutex
	downUntil time.Time
	charges   map[string][]string // by customer: each key, and the local time at which it was due
}

func (p *recordingProvider) Charge(ctx context.Context, customerID, key string) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if time.Now().Before(p.downUntil) {
		return scheduler.RetryAfter(errors.New("the provider is down"), time.Until(p.downUntil))
	}
	p.charges[customerID] = append(p.charges[customerID], key+scheduler.Current(ctx).ScheduledAt().Format(" 2 15:04"))
	return nil
}

const (
	auckland   = "Pacific/Auckland"
	berlin     = "Europe/Berlin"
	honolulu   = "Pacific/Honolulu"
	kiritimati = "Pacific/Kiritimati"
	newYork    = "America/New_York"
	pagoPago   = "Pacific/Pago_Pago"
	sydney     = "Australia/Sydney"
	tokyo      = "Asia/Tokyo"
)

// The year ends between December's last bill, in Pago Pago, and January's first, in Sydney.
var (
	billingBegins = time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC)
	billingEnds   = time.Date(2027, 12, 31, 21, 0, 0, 0, time.UTC)
)

var daysOf2027 = [...]int{time.January: 31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31}

// A billingYear is a script for 2027, and the bills that it should cause.
type billingYear struct {
	t      *testing.T
	client func() scheduler.Client // an outage replaces it
	events []billingEvent
	want   map[string][]string // like [recordingProvider].charges
}

type billingEvent struct {
	at time.Time
	do func() error
}

// at returns the given local time in 2027. Month 0 is the December before.
func (y *billingYear) at(zone string, month time.Month, day, hour int) time.Time {
	loc, err := time.LoadLocation(zone)
	apitest.NoError(y.t, err)
	return time.Date(2027, month, day, hour, 0, 0, 0, loc)
}

func (y *billingYear) on(at time.Time, do func(context.Context, scheduler.Client, subscriber) error, c subscriber) {
	y.events = append(y.events, billingEvent{at, func() error { return do(y.t.Context(), y.client(), c) }})
}

// signUp adds a customer on the afternoon of a day in December, who should pay for all
// months of 2027 but the free ones.
func (y *billingYear) signUp(id, zone string, day int, free ...time.Month) subscriber {
	c := subscriber{ID: fmt.Sprint(id, "-", day), Zone: zone, Day: day}
	y.on(y.at(zone, 0, day, 15), saveBilling, c)
	for month := time.January; month <= time.December; month++ {
		if !slices.Contains(free, month) {
			y.want[c.ID] = append(y.want[c.ID], fmt.Sprintf("%s/2027-%02d %d 09:00", c.ID, month, min(day, daysOf2027[month])))
		}
	}
	return c
}

// addMovers adds customers who move around the time of a bill, back, and away again.
func (y *billingYear) addMovers(day int) {
	for route, zones := range [][2]string{{berlin, newYork}, {newYork, tokyo}, {honolulu, auckland}, {kiritimati, pagoPago}, {kiritimati, honolulu}} {
		for _, hours := range []int{-12, -1, 1, 12} {
			c := y.signUp(fmt.Sprintf("mover%d%+d", route, hours), zones[0], day)
			for i, month := range []time.Month{time.February, time.March, time.June, time.October} {
				at := y.at(c.Zone, month, min(day, daysOf2027[month]), 9+hours)
				c.Zone = zones[(i+1)%2]
				y.on(at, saveBilling, c)
			}
		}
	}
}

// addAbsences adds customers who pause, leave and return.
func (y *billingYear) addAbsences(day int) {
	pause := func(ctx context.Context, client scheduler.Client, c subscriber) error {
		return scheduler.SchedulesOf(client).Pause(ctx, "bill-"+c.ID)
	}
	resume := func(ctx context.Context, client scheduler.Client, c subscriber) error {
		return scheduler.SchedulesOf(client).Resume(ctx, "bill-"+c.ID)
	}

	c := y.signUp("postponed", honolulu, day)
	y.on(y.at(honolulu, time.February, 10, 12), pause, c)
	c.Zone = auckland
	y.on(y.at(auckland, time.April, 10, 12), saveBilling, c)
	y.on(y.at(auckland, time.May, 10, 12), resume, c)

	c = y.signUp("suspended", berlin, day, time.March, time.April, time.May)
	y.on(y.at(berlin, time.March, 10, 12), stopBilling, c)
	c.Zone = tokyo
	y.on(y.at(tokyo, time.June, 1, 12), saveBilling, c)

	c = y.signUp("missed-the-day", berlin, day, time.May)
	y.on(y.at(berlin, time.May, day, 8), stopBilling, c)
	y.on(y.at(berlin, time.May, day, 10), saveBilling, c)

	c = y.signUp("back-after-paying", auckland, day)
	y.on(y.at(auckland, time.May, day, 10), stopBilling, c)
	c.Zone = honolulu
	y.on(y.at(auckland, time.May, day, 20), saveBilling, c)

	c = y.signUp("left", newYork, day, time.November, time.December)
	y.on(y.at(newYork, time.November, 15, 12), stopBilling, c)
}

// addSydney adds customers whose bills are due while it is the previous month in UTC. One of
// them leaves after paying, and signs up again when retention has deleted that bill.
func (y *billingYear) addSydney() {
	y.signUp("sydney", sydney, 1)

	c := y.signUp("back-weeks-later", sydney, 1)
	y.on(y.at(sydney, time.December, 2, 12), stopBilling, c)
	c.Day = 20
	y.on(y.at(sydney, time.December, 20, 8), saveBilling, c)
}

// addOutage stops the node over two billing days. When it returns, the payment provider is
// down, so August's bills wait for July's. Some customers cross the date line meanwhile.
func (y *billingYear) addOutage(s *schedulertest.Scheduler) {
	end := y.at("UTC", time.September, 5, 0)
	y.events = append(y.events, billingEvent{y.at("UTC", time.July, 20, 0), func() error {
		paymentProvider.mu.Lock()
		paymentProvider.downUntil = end.Add(3 * time.Hour)
		paymentProvider.mu.Unlock()
		s.Outage(time.Until(end))
		return nil
	}})
	for day := 29; day <= 31; day++ {
		c := y.signUp("moved-in-arrears", honolulu, day)
		c.Zone = auckland
		y.on(end.Add(time.Hour), saveBilling, c)
	}
}

func TestLongCustomers_AreBilledOnceEachMonth(t *testing.T) {
	paymentProvider = &recordingProvider{charges: make(map[string][]string)}
	schedulertest.RunAt(t, billingBegins, func(t *testing.T, s *schedulertest.Scheduler) {
		y := &billingYear{t: t, client: func() scheduler.Client { return s.Scheduler }, want: make(map[string][]string)}
		for day := 29; day <= 31; day++ {
			y.signUp("settled", berlin, day)
			y.addMovers(day)
			y.addAbsences(day)
		}
		y.addSydney()
		y.addOutage(s)

		slices.SortStableFunc(y.events, func(a, b billingEvent) int { return a.at.Compare(b.at) })
		for _, e := range y.events {
			s.Advance(time.Until(e.at))
			apitest.NoError(t, e.do())
		}
		s.Advance(time.Until(billingEnds))

		paymentProvider.mu.Lock()
		defer paymentProvider.mu.Unlock()
		apitest.WantEqual(t, "bills", paymentProvider.charges, y.want)
	},
		scheduler.WithFunc(monthlyBill, billCustomer), scheduler.WithDataDir("data"),
		scheduler.WithEdition(2027), apitest.ProductionRetention, scheduler.WithLogger(slog.New(slog.DiscardHandler)),
	)
}

func TestCustomers_MoveWarnsOnlyWithoutOncePerMonth(t *testing.T) {
	for name, tc := range map[string]struct {
		zone    string
		wait    time.Duration
		warning string
	}{
		"west after the bill":  {honolulu, 10 * time.Hour, "tick_repeated"},
		"east before the bill": {tokyo, 8 * time.Hour, "tick_dropped"},
	} {
		t.Run(name, func(t *testing.T) {
			schedulertest.RunAt(t, time.Date(2027, 1, 30, 0, 0, 0, 0, time.UTC), func(t *testing.T, s *schedulertest.Scheduler) {
				move := func(zone string) (warnings []string) {
					when := scheduler.Cron("0 9 30L * *", scheduler.Zone(zone))
					results, err := scheduler.SchedulesOf(s.Scheduler).SetEach(t.Context(), []scheduler.ScheduleSpec{
						{ID: "plain", When: when, Call: monthlyBill.With("plain")},
						{ID: "once", When: when.With(scheduler.OncePerMonth()), Call: monthlyBill.With("once")},
					})
					apitest.NoError(t, err)
					apitest.WantEqual(t, "warnings with the option", results[1].Warnings, "")
					for kind := range results[0].Warnings.All() {
						warnings = append(warnings, kind)
					}
					return warnings
				}
				move("UTC")
				s.Advance(tc.wait)
				apitest.WantLines(t, "warnings without it", move(tc.zone), tc.warning)
			}, scheduler.WithEdition(2027), apitest.ProductionRetention, scheduler.WithFunc(monthlyBill, func(context.Context, string) error { return nil }))
		})
	}
}
