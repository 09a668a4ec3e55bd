package node

import (
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/store"
)

// A run may need much more memory once it is due, and then it is too late to reject it. So each
// hour has its own level of backpressure, from the memory that is forecast for it. That level
// applies only to the runs that would be due in the hour. Counting all pending runs together
// would make a node with a year of reminders reject everything.

// minMemoryRise is the smallest forecast growth, as a fraction of the limit, that counts.
const minMemoryRise = 0.01

// A pressureSample is all the backpressure at one time. Its methods accept nil, which means none.
type pressureSample struct {
	node  *overloadSample // applies to all runs; nil if green
	hours []fullHour      // the fullest first

	consulted atomic.Bool // a new run was due in one of the hours
}

// A fullHour is a period whose forecast memory is above green.
type fullHour struct {
	dispatch.MemoryPeriod
	overloadSample
}

// hourAt returns the full hour that includes a wall time, or nil.
func (p *pressureSample) hourAt(wall int64) *fullHour {
	if p == nil {
		return nil
	}
	for i := range p.hours {
		if h := &p.hours[i]; h.From <= wall && wall < h.To {
			return h
		}
	}
	return nil
}

// at returns the highest overload that applies to runs due at a wall time, or nil.
func (p *pressureSample) at(wall int64) *overloadSample {
	if p == nil {
		return nil
	}
	if h := p.hourAt(wall); h != nil && (p.node == nil || h.level > p.node.level) {
		return &h.overloadSample
	}
	return p.node
}

// dormant reports whether only future hours are full, and no new run has been due in one of them
// since p was sampled. That state can last for months, so it must not cause costly measurements.
func (p *pressureSample) dormant(now int64) bool {
	return p != nil && p.at(now) == nil && !p.consulted.Load()
}

// hourRejectionReason returns the reason to reject run because the hour in which it is due is full,
// or "".
func (p *pressureSample) hourRejectionReason(run *store.NewRun, spec *store.Spec, now int64) string {
	h := p.hourAt(dueWall(run, now))
	if h == nil {
		return ""
	}
	p.consulted.Store(true)
	return h.rejectionReason(spec)
}

// dueWall returns the wall time at which a run that is enqueued now will be due.
func dueWall(run *store.NewRun, now int64) int64 {
	delay := run.Due
	switch {
	case run.Debounce != nil:
		delay = run.Debounce.Delay
	case run.Clock == store.Wall:
		return max(run.Due, now)
	}
	return now + min(max(delay, 0), store.Never-now)
}

// allDueMemory returns the fraction of the limit that would be used if all pending runs were due.
func (c *backpressureController) allDueMemory() float64 {
	var growth uint64
	c.replica.View(func(st *store.State) { growth = c.dispatch.MemoryWhenDue(st) })
	return c.memory.UsageWith(growth)
}

// memoryPeriods returns the forecast, the largest growth first. It is empty, and takes constant
// time, if no hour can be near the limit.
func (c *backpressureController) memoryPeriods() []dispatch.MemoryPeriod {
	if c.memory.Usage() == 0 || c.allDueMemory() < recoveryRatio*yellowMemory {
		return nil
	}
	var forecast dispatch.MemoryForecast
	c.replica.View(func(st *store.State) { forecast = c.dispatch.MemoryByHour(st) })
	return forecast.Periods()
}

// peakMemory returns the fraction of the limit that will be used in the fullest hour.
func (c *backpressureController) peakMemory() float64 {
	if periods := c.memoryPeriods(); len(periods) > 0 {
		return c.memory.UsageWith(periods[0].Growth)
	}
	return c.memory.Usage()
}

// fullHours returns the hours above green, the fullest first. An hour keeps its level in
// previous until it is well below the threshold.
func (c *backpressureController) fullHours(previous *pressureSample, now int64) (hours []fullHour) {
	used := c.memory.Usage()
	for _, period := range c.memoryPeriods() {
		m := overloadMetric{value: c.memory.UsageWith(period.Growth), yellow: yellowMemory, red: redMemory}
		if m.level(recoveryRatio) == green || m.value-used < minMemoryRise {
			break
		}

		level, from := m.level(1), max(period.From, now)
		if before := previous.hourAt(from + (period.To-from)/2); before != nil { // the ends move with the clocks
			level = max(level, min(before.level, m.level(recoveryRatio)))
		}
		if level == green {
			continue
		}
		until := time.Unix(0, period.To).UTC().Round(time.Minute).Format("2006-01-02 15:04 MST")
		reason := health.Detail(message.MemoryOfHour, 100*used, 100*m.value, until)
		hours = append(hours, fullHour{period, overloadSample{level: level, resource: health.Memory, reason: reason, retryAfter: recoveryDelay}})
	}
	return hours
}

// describeForecast returns a problem for the fullest hour of p, or else a notice if the pending
// runs would not fit if they were all due together.
func (c *backpressureController) describeForecast(p *pressureSample) []health.Problem {
	if p != nil && len(p.hours) > 0 {
		return []health.Problem{health.SheddingHour.New(health.Memory, p.hours[0].reason)}
	}
	used, allDue := c.memory.Usage(), c.allDueMemory()
	if allDue < yellowMemory || allDue-used < minMemoryRise {
		return nil
	}
	return []health.Problem{health.MemoryForecast.New("", health.Detail(message.MemoryExpected, 100*used, 100*allDue))}
}

// describe returns the level that applies to runs that are due now, and the health problems.
func (c *backpressureController) describe() (level overloadLevel, problems []health.Problem) {
	p := c.sample()
	now, _ := c.replica.Now()
	if r := p.at(now); r != nil {
		level = r.level
	}
	if p == nil || p.node == nil {
		return level, c.describeForecast(p)
	}

	shedding := health.SheddingLow
	if p.node.level == red {
		shedding = health.SheddingAll
	}
	problems = []health.Problem{shedding.New(p.node.resource, p.node.reason)}
	if p.node.resource == health.Memory { // a kind and subject identify one problem
		return level, problems
	}
	return level, append(problems, c.describeForecast(p)...)
}
