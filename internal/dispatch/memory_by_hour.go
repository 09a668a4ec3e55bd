package dispatch

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/storebridge"
	"github.com/escapement-go/scheduler/internal/storebridge/storeops"
	"github.com/escapement-go/scheduler/store"
)

// memoryHorizon limits how far ahead, in hours, memory is forecast. It prevents overflow.
const memoryHorizon = 100 * 365 * 24

// A MemoryForecast estimates how the leader's heap will grow as pending runs become due. It
// assumes that the runs of one hour are due together, and have started by the next. Runs that
// are overdue belong to the current hour.
type MemoryForecast struct {
	allDue uint64 // see [Dispatcher.MemoryWhenDue]; no hour needs more
	steps  []memoryStep
}

// A memoryStep is the start or end of an hour of one clock.
type memoryStep struct {
	at    int64 // wall ns
	bytes int64 // negative at the end
}

// A MemoryPeriod is a part of a [MemoryForecast]. It may be shorter than an hour, because the
// hours of the two clocks begin at different times.
type MemoryPeriod struct {
	From, To int64  // wall ns; To is exclusive
	Growth   uint64 // bytes
}

// MemoryByHour returns the forecast for this node as the leader. It is linear in the hours with
// hundreds of tenants, queues, keys or requirements. The caller holds the state's read lock.
func (d *Dispatcher) MemoryByHour(st *store.State) MemoryForecast {
	now := d.cfg.now()
	d.mu.Lock()
	defer d.unlockQuery()
	return d.memoryByHourLocked(st, now, memoryHorizon)
}

// memoryByHourLocked forecasts the current hour, and the given number of hours after it.
func (d *Dispatcher) memoryByHourLocked(st *store.State, now clockReading, hours int64) MemoryForecast {
	const length = int64(time.Hour)
	f := MemoryForecast{allDue: d.memoryWhenDueLocked(st)}
	var current storebridge.Variety
	currentEnd := now.wall
	for hour, variety := range storeops.Table.PendingVariety(st).CrowdedHours() {
		reading := now.elapsed
		if hour.Wall {
			reading = now.wall
		}
		ahead, began := hour.Number-reading/length, now.wall-reading%length
		switch {
		case ahead <= 0:
			current, currentEnd = current.Plus(variety), max(currentEnd, began+length)
		case ahead <= hours:
			f.add(began+ahead*length, began+(ahead+1)*length, memoryOf(variety, readyCounts{}))
		}
	}

	// Only here are some runs in the ready queue already.
	f.add(math.MinInt64, currentEnd, memoryOf(current, d.readyCountsLocked()))
	return f
}

func (f *MemoryForecast) add(from, to int64, bytes uint64) {
	f.steps = append(f.steps, memoryStep{from, int64(bytes)}, memoryStep{to, -int64(bytes)})
}

// Periods returns the periods in which the heap grows, the largest growth first. They do not overlap.
func (f *MemoryForecast) Periods() (periods []MemoryPeriod) {
	slices.SortFunc(f.steps, func(a, b memoryStep) int { return cmp.Compare(a.at, b.at) })
	var bytes int64
	for i := 0; i+1 < len(f.steps); i++ {
		from, to := f.steps[i].at, f.steps[i+1].at
		bytes += f.steps[i].bytes
		if from < to && bytes > 0 && f.allDue > 0 {
			periods = append(periods, MemoryPeriod{from, to, min(uint64(bytes), f.allDue)})
		}
	}
	slices.SortStableFunc(periods, func(a, b MemoryPeriod) int { return cmp.Compare(b.Growth, a.Growth) })
	return periods
}

// peak returns the largest growth in bytes.
func (f *MemoryForecast) peak() uint64 {
	if periods := f.Periods(); len(periods) > 0 {
		return periods[0].Growth
	}
	return 0
}
