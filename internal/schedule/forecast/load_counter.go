package forecast

import (
	"context"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/internal/threshold"
	"github.com/escapement-go/scheduler/store"
)

// maxSharedTriggers limits the distinct triggers that one pass over the schedules remembers.
var maxSharedTriggers = threshold.New(1<<14, 1)

// A cronKey is equal for cron expressions that fire at the same times.
type cronKey struct {
	expr, zone string
	dialect    uint32
	dst        uint8
}

// cronKey returns the key of sc's trigger, if that is a cron trigger without calendars or
// hashed fields, which depend on the schedule.
func (sc *Schedule) cronKey() (key cronKey, ok bool) {
	t := &sc.Trigger
	mayHash := strings.ContainsAny(t.Expr, "Hh")
	return cronKey{t.Expr, t.Zone, t.Dialect, t.DST}, t.Kind == store.TriggerCron && len(t.Except) == 0 && !mayHash
}

// A loadCounter counts ticks by minute. It evaluates schedules with equal ticks only once.
type loadCounter struct {
	timesOf  func(sc *Schedule, from, to int64) iter.Seq[int64]
	from, to int64

	minutes []PerMinuteLoad
	counted []int // by minute: the last value of round that had a tick
	round   int
	pending map[ticksKey]*equalSchedules
}

type ticksKey struct {
	cronKey
	next, from, until int64
}

type equalSchedules struct {
	first *Schedule
	n     int
}

func newLoadCounter(timesOf func(sc *Schedule, from, to int64) iter.Seq[int64], from, to time.Time) *loadCounter {
	minutes := make([]PerMinuteLoad, (to.Sub(from)+time.Minute-1)/time.Minute)
	for i := range minutes {
		minutes[i].Time = from.Add(time.Duration(i) * time.Minute)
	}
	return &loadCounter{
		timesOf: timesOf, from: from.UnixNano(), to: to.UnixNano(),
		minutes: minutes, counted: make([]int, len(minutes)), pending: make(map[ticksKey]*equalSchedules),
	}
}

func (c *loadCounter) add(ctx context.Context, sc *Schedule) {
	if sc.Paused || sc.Rule == nil {
		return
	}
	expr, ok := sc.cronKey()
	if !ok || sc.MaxRuns > 0 || sc.Trigger.Jitter > 0 {
		c.count(ctx, sc, 1)
		return
	}

	key := ticksKey{expr, sc.Next, sc.Trigger.From, sc.Trigger.Until}
	switch {
	case c.pending[key] != nil:
		c.pending[key].n++
	case len(c.pending) < maxSharedTriggers.Get():
		c.pending[key] = &equalSchedules{sc, 1}
	default:
		c.count(ctx, sc, 1)
	}
}

// result returns the minutes that have a tick. It fails only if ctx is done.
func (c *loadCounter) result(ctx context.Context) ([]PerMinuteLoad, error) {
	for _, equal := range c.pending {
		c.count(ctx, equal.first, equal.n)
	}
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	return slices.DeleteFunc(c.minutes, func(m PerMinuteLoad) bool { return m.Ticks == 0 }), nil
}

// count adds the ticks of n schedules like sc.
func (c *loadCounter) count(ctx context.Context, sc *Schedule, n int) {
	c.round++
	for at := range c.timesOf(sc, c.from, c.to) {
		i := (at - c.from) / int64(time.Minute)
		c.minutes[i].Ticks += n
		if c.counted[i] == c.round {
			continue
		}

		// A schedule may have millions of ticks, so check ctx once per bucket.
		c.minutes[i].Schedules += n
		c.counted[i] = c.round
		if ctx.Err() != nil {
			return
		}
	}
}
