package forecast

import (
	"context"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/schedule/trigger"
	"github.com/escapement-go/scheduler/internal/threshold"
)

// maxSharedTriggers limits the distinct triggers that one pass over the schedules remembers.
var maxSharedTriggers = threshold.New(1<<15, 1)

// A loadCounter counts ticks by minute. It evaluates schedules with equal ticks only once.
type loadCounter struct {
	jitter   bool // count when runs start, rather than when they tick
	from, to int64

	minutes []PerMinuteLoad
	counted []int // by minute: the last value of round that had a tick
	round   int
	pending map[ticksKey]*equalSchedules
}

// A ticksKey is equal for schedules with the same upcoming ticks.
type ticksKey struct {
	expr              trigger.ExprKey
	exclusions        string // encoded
	next, from, until int64
}

// maxKeyBytes limits the exclusions in a [ticksKey], which may be whole iCalendar files.
const maxKeyBytes = 1024

// ticksKey returns false unless sc has a cron trigger whose ticks other schedules may share.
func (sc *Schedule) ticksKey() (ticksKey, bool) {
	t := &sc.Trigger
	expr, ok := trigger.KeyOf(t)
	if !ok || sc.MaxRuns > 0 {
		return ticksKey{}, false
	}

	var exclusions []byte
	for i := range t.Except {
		x := &t.Except[i]
		if x.Calendar != "" && !sc.Stored || len(exclusions)+x.Msgsize() > maxKeyBytes {
			return ticksKey{}, false
		}
		var err error
		if exclusions, err = x.MarshalMsg(exclusions); err != nil {
			return ticksKey{}, false
		}
	}
	return ticksKey{expr, string(exclusions), sc.Next, t.From, t.Until}, true
}

type equalSchedules struct {
	first *Schedule
	n     int
}

func newLoadCounter(from, to time.Time) *loadCounter {
	minutes := make([]PerMinuteLoad, (to.Sub(from)+time.Minute-1)/time.Minute)
	for i := range minutes {
		minutes[i].Time = from.Add(time.Duration(i) * time.Minute)
	}
	return &loadCounter{
		from: from.UnixNano(), to: to.UnixNano(),
		minutes: minutes, counted: make([]int, len(minutes)), pending: make(map[ticksKey]*equalSchedules),
	}
}

func (c *loadCounter) add(ctx context.Context, sc *Schedule) {
	if sc.Paused || sc.Rule == nil {
		return
	}
	key, ok := sc.ticksKey()
	if !ok || c.jitter && sc.Trigger.Jitter > 0 {
		c.count(ctx, sc, 1)
		return
	}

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
	times := sc.ticks
	if c.jitter {
		times = sc.starts
	}
	for at := range times(c.from, c.to) {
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
