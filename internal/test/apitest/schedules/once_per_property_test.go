package schedules_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/thorough"
)

// Whatever happens to a schedule that catches up on all ticks, it has exactly one run for
// each period, at a time that one of its definitions gives that period.
func TestLongOncePer_OneRunPerPeriod(t *testing.T) {
	for seed := range thorough.Rounds(t, 2, 40) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			w := &movingWorld{random: rand.New(rand.NewPCG(uint64(seed), 1)), runs: make(map[string]map[scheduler.RunID]time.Time)}
			apitest.RunSimCluster(t, w.options, w.run)
		})
	}
}

// A billingTime is one definition of a customer's schedule. It is the test's model, and uses
// only package time.
type billingTime struct {
	period            string // day, weekday, week or month
	zone              *time.Location
	day, hour, minute int // day counts from the start of the period
}

func (b billingTime) trigger() scheduler.Trigger {
	days, option := "* * *", scheduler.OncePerDay()
	switch b.period {
	case "weekday":
		days = "* * MON-FRI"
	case "week":
		days, option = fmt.Sprint("* * ", (b.day+1)%7), scheduler.OncePerWeek()
	case "month":
		days, option = fmt.Sprint(b.day+1, " * *"), scheduler.OncePerMonth()
		if b.day == 28 {
			days = "L * *"
		}
	}
	return scheduler.Cron(fmt.Sprint(b.minute, b.hour, " ", days), scheduler.Zone(b.zone.String()), scheduler.DST(scheduler.DSTRunOnce), option)
}

// tick returns the time of the tick in the nth period after Monday, January 1, 2024.
func (b billingTime) tick(n int) time.Time {
	month, day := time.January, 1+n
	switch b.period {
	case "weekday":
		day = 1 + n/5*7 + n%5
	case "week":
		day = 1 + n*7 + b.day
	case "month":
		month, day = time.January+time.Month(n), 1+b.day
		if b.day == 28 {
			month, day = month+1, 0
		}
	}

	// It is the first instant at which the local clock shows that time or a later one.
	wall := time.Date(2024, month, day, b.hour, b.minute, 0, 0, time.UTC)
	for at := wall.Add(-14 * time.Hour); ; at = at.Add(30 * time.Minute) {
		if _, offset := at.In(b.zone).Zone(); !at.Add(time.Duration(offset) * time.Second).Before(wall) {
			return at
		}
	}
}

// periodAfter returns the first period, from n on, whose tick is after now.
func (b billingTime) periodAfter(now time.Time, n int) int {
	for !b.tick(n).After(now) {
		n++
	}
	return n
}

type movingCustomer struct {
	id       string
	versions []billingTime
	first    int // period
	paused   bool
	promised time.Time // the next tick, as reported after the last edit
}

type movingWorld struct {
	*apitest.SimCluster
	random *rand.Rand
	clock  *clock.SkewedClock

	mu   sync.Mutex
	runs map[string]map[scheduler.RunID]time.Time // scheduled times, by customer
}

func (w *movingWorld) options(string) []scheduler.Option {
	if w.clock == nil { // a few weeks before the clocks change in spring or in autumn
		w.clock = apitest.ClockAt(time.Date(2024, time.Month(1+7*w.random.IntN(2)), 25, 0, 7, 0, 0, time.UTC))
	}
	return []scheduler.Option{apitest.WithClock(w.clock), scheduler.WithHandler(apitest.Echo, func(ctx context.Context, id string) (string, error) {
		w.mu.Lock()
		defer w.mu.Unlock()
		if w.runs[id] == nil {
			w.runs[id] = make(map[scheduler.RunID]time.Time)
		}
		x := scheduler.Current(ctx)
		w.runs[id][x.ID()] = x.ScheduledAt()
		return "", nil
	})}
}

func (w *movingWorld) run(sim *apitest.SimCluster) {
	w.SimCluster = sim
	var customers []*movingCustomer
	for i := range 16 {
		c := &movingCustomer{id: fmt.Sprint("customer", i)}
		when := w.draw(billingTime{period: []string{"day", "weekday", "week", "month"}[i%4]})
		c.first = when.periodAfter(w.clock.Now(), 0)
		w.set(c, when)
		customers = append(customers, c)
	}
	w.pass(33 * 24 * time.Hour) // until its first tick, a move can change which period that is

	for range 70 {
		switch n := w.random.IntN(30); n {
		case 0, 1:
			leader := w.Leader()
			w.Kill(leader)
			w.clock.Step(time.Duration(w.random.Int64N(int64(30 * time.Hour))))
			w.restart(leader)
		case 2:
			for _, id := range w.IDs {
				w.Kill(id)
			}
			w.clock.Step(time.Duration(w.random.Int64N(int64(10 * 24 * time.Hour))))
			w.restart(w.IDs...)
		default: // the edits then race with the ticks that are due
			w.clock.Step(time.Duration(w.random.Int64N(int64(30 * time.Hour))))
			time.Sleep(time.Duration(n%3) * time.Second)
		}
		for range 4 {
			w.change(customers[w.random.IntN(len(customers))])
		}
	}

	for _, c := range customers {
		apitest.NoError(w.T, w.node().ResumeSchedule(w.T.Context(), c.id))
	}
	w.pass(63 * 24 * time.Hour) // beyond any promised tick
	for _, c := range customers {
		w.check(c)
	}
}

func (w *movingWorld) node() *scheduler.Scheduler { return w.Nodes[w.IDs[w.random.IntN(len(w.IDs))]] }

func (w *movingWorld) pass(d time.Duration) {
	w.clock.Step(d)
	time.Sleep(20 * time.Second)
}

func (w *movingWorld) restart(ids ...string) {
	var wg sync.WaitGroup
	for _, id := range ids {
		s := w.NewNode(id, cluster.Config{Peers: w.Peers()})
		wg.Go(func() {
			if err := s.Start(w.T.Context()); err != nil {
				w.T.Error(err)
			}
		})
	}
	wg.Wait()
}

// draw returns b with another zone, another time or both.
func (w *movingWorld) draw(b billingTime) billingTime {
	zones := []string{"Pacific/Honolulu", "Pacific/Kiritimati", "Pacific/Pago_Pago", "Pacific/Auckland", "America/New_York", "America/Santiago", "Europe/Berlin", "Australia/Lord_Howe"}
	what := w.random.IntN(3)
	if what != 0 || b.zone == nil {
		var err error
		b.zone, err = time.LoadLocation(zones[w.random.IntN(len(zones))])
		apitest.NoError(w.T, err)
	}
	if what != 1 {
		b.hour, b.minute = []int{0, 1, 2, 9, 23}[w.random.IntN(5)], 30*w.random.IntN(2)
		if b.day = w.random.IntN(7); b.period == "month" {
			b.day = []int{0, 0, 9, 19, 27, 28, 28}[b.day]
		}
	}
	return b
}

func (w *movingWorld) set(c *movingCustomer, when billingTime) {
	s := w.node()
	apitest.MustSchedule(w.T, s, c.id, when.trigger(), scheduler.CatchUp{Policy: scheduler.CatchUpAll}, scheduler.Overlap(scheduler.OverlapQueue(1000)))
	c.versions, c.promised = append(c.versions, when), getSchedule(w.T, s, c.id).Next
}

func (w *movingWorld) change(c *movingCustomer) {
	switch n := w.random.IntN(10); {
	case n < 3 && c.paused:
		c.paused = false
		apitest.NoError(w.T, w.node().ResumeSchedule(w.T.Context(), c.id))
	case n == 0:
		c.paused = true
		apitest.NoError(w.T, w.node().PauseSchedule(w.T.Context(), c.id))
	case n == 3:
		w.set(c, c.versions[w.random.IntN(len(c.versions))])
	default:
		w.set(c, w.draw(c.versions[len(c.versions)-1]))
	}
}

// check assigns each run of c to a period of its own. A time can fit two periods.
func (w *movingWorld) check(c *movingCustomer) {
	w.mu.Lock()
	var runs []time.Time
	for _, at := range w.runs[c.id] {
		runs = append(runs, at)
	}
	w.mu.Unlock()
	slices.SortFunc(runs, time.Time.Compare)

	end := c.versions[len(c.versions)-1].periodAfter(w.clock.Now(), c.first)
	if len(runs) != end-c.first {
		w.T.Errorf("%s: got %d runs for %d periods", c.id, len(runs), end-c.first)
	}
	if len(slices.CompactFunc(slices.Clone(runs), time.Time.Equal)) != len(runs) {
		w.T.Errorf("%s: two runs have the same time: %v", c.id, runs)
	}
	if !c.promised.IsZero() && !slices.ContainsFunc(runs, c.promised.Equal) {
		w.T.Errorf("%s: its next tick was %v, which did not run", c.id, c.promised)
	}

	periods := make(map[int64][]int) // by Unix time of their tick
	for n := c.first; n < end; n++ {
		for _, v := range c.versions {
			periods[v.tick(n).Unix()] = append(periods[v.tick(n).Unix()], n)
		}
	}
	taken := make(map[int]time.Time)
	var assign func(run time.Time, tried map[int]bool) bool
	assign = func(run time.Time, tried map[int]bool) bool {
		for _, n := range periods[run.Truncate(time.Minute).Unix()] {
			if tried[n] {
				continue
			}
			tried[n] = true
			if other, ok := taken[n]; !ok || assign(other, tried) {
				taken[n] = run
				return true
			}
		}
		return false
	}
	for _, run := range runs {
		if !assign(run, make(map[int]bool)) {
			w.T.Errorf("%s: the run of %v is the second of its period, or not at a tick", c.id, run)
		}
	}
	for n := c.first; n < end; n++ {
		if _, ok := taken[n]; !ok {
			w.T.Errorf("%s: no run for the period of %v", c.id, c.versions[0].tick(n))
		}
	}
}
