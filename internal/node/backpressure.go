package node

import (
	"cmp"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/memlimit"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/node/storageops"
	"github.com/escapement-go/scheduler/store"
)

// backpressureController rejects new runs when the leader is overloaded. It depends on log
// latency, memory and disk space, and never affects runs already enqueued.
//
//	green    accepts everything
//	yellow   rejects Low priority, and tenants with a large backlog of over twice their share
//	red      rejects everything but Critical priority
//
// Locks are always accepted. Each hour also has a level for the runs due in it; see [fullHour].
//
// The level rises immediately, and falls one step after five seconds well below the
// threshold, so that returning producers do not make it oscillate.
type backpressureController struct {
	replica  *replica.Replica
	dispatch *dispatch.Dispatcher
	disk     storageops.DiskMonitor
	memory   *memlimit.Meter

	current         atomic.Pointer[pressureSample] // nil when all is green
	sampleScheduled atomic.Bool                    // a sample is scheduled
	collector       memlimit.Collector             // used by the scheduled sample

	mu              sync.Mutex
	level           overloadLevel
	recoveringSince time.Time // since when a lower level would suffice, or zero
}

type overloadLevel uint8

const (
	green overloadLevel = iota
	yellow
	red
)

func (l overloadLevel) String() string { return [...]string{"", "yellow", "red"}[l] }

// An overloadSample is a load sample taken while the node is overloaded.
type overloadSample struct {
	level      overloadLevel
	resource   string
	reason     health.Text
	retryAfter time.Duration   // estimated time to recover
	overShare  map[string]bool // tenant queues with over twice their share of pending runs
}

type overloadMetric struct {
	value, yellow, red float64
	resource           string // the subject of its health problem
	reason             health.Text
	retryAfter         time.Duration
}

func (m *overloadMetric) level(scale float64) overloadLevel {
	switch {
	case m.value >= scale*m.red:
		return red
	case m.value >= scale*m.yellow:
		return yellow
	}
	return green
}

func worstMetric(all []overloadMetric) overloadMetric {
	return slices.MaxFunc(all, func(m, o overloadMetric) int {
		return cmp.Or(cmp.Compare(m.level(1), o.level(1)), cmp.Compare(m.value/m.red, o.value/o.red))
	})
}

const (
	sampleInterval = time.Second // while calls arrive or the level is above green
	recoveryDelay  = 5 * time.Second
	recoveryRatio  = 0.9 // fraction of a threshold

	yellowMemory, redMemory = 0.7, 0.85 // fractions of the limit

	// minTenantBacklog is the fewest pending runs for which a tenant is singled out. Among
	// many small tenants, some have twice the average by chance, and cause no load.
	minTenantBacklog = 1000
)

// metrics returns the measurements that determine overload: Raft log latency,
// memory usage and disk space.
//
// It ignores a single slow call, and a backlog of log entries not yet written to
// storage, so that a bulk load is slowed down rather than rejected.
func (c *backpressureController) metrics() []overloadMetric {
	latency := c.replica.Raft().Strain()
	all := []overloadMetric{{
		latency.Seconds(), 1, 10, health.LogLatency, health.Detail(message.LogLatency, latency.Round(100*time.Millisecond)), latency,
	}}
	if used := c.memory.Usage(); used > 0 {
		all = append(all, overloadMetric{used, yellowMemory, redMemory, health.Memory, health.Detail(message.MemoryUsed, 100*used), recoveryDelay})
	}
	if disk := c.diskMetric(); disk != nil {
		all = append(all, *disk)
	}
	return all
}

// diskMetric returns the disk reserve as a fraction of the available space, or nil if unknown.
func (c *backpressureController) diskMetric() *overloadMetric {
	reserve, available := c.disk.Reserve()
	if available == 0 {
		return nil
	}
	return &overloadMetric{
		value: float64(reserve) / float64(available), yellow: 0.8, red: 1,
		resource: health.DiskSpace, reason: health.Detail(message.DiskSpaceLow, available>>20, reserve>>20), retryAfter: recoveryDelay,
	}
}

// checkDisk starts backpressure immediately if disk space is short, because a bulk
// load can exhaust it between two periodic samples.
func (c *backpressureController) checkDisk() {
	if m := c.diskMetric(); m != nil && m.level(1) > green {
		c.sample()
		c.scheduleSample()
	}
}

// sample measures the load and updates the pressure levels. It returns nil unless the node or
// an hour is overloaded.
func (c *backpressureController) sample() *pressureSample {
	now, _ := c.replica.Now()
	all, hours := c.metrics(), c.fullHours(c.current.Load(), now)
	c.mu.Lock()
	defer c.mu.Unlock()

	p := &pressureSample{node: c.updateLevelLocked(all), hours: hours}
	if p.node == nil && len(hours) == 0 {
		c.current.Store(nil)
		return nil
	}

	var overShare map[string]bool
	if previous := c.current.Load(); previous.dormant(now) && p.dormant(now) {
		overShare = previous.hours[0].overShare
	} else {
		overShare = c.overShare()
	}
	if p.node != nil {
		p.node.overShare = overShare
	}
	for i := range hours {
		hours[i].overShare = overShare
	}
	c.current.Store(p)
	return p
}

// updateLevelLocked updates the node's level, and returns nil if it is green.
func (c *backpressureController) updateLevelLocked(all []overloadMetric) *overloadSample {
	worst, relaxedLevel := worstMetric(all), green
	for i := range all {
		relaxedLevel = max(relaxedLevel, all[i].level(recoveryRatio))
	}
	now := time.Now()
	switch {
	case worst.level(1) > c.level:
		c.level, c.recoveringSince = worst.level(1), time.Time{}
	case relaxedLevel >= c.level:
		c.recoveringSince = time.Time{}
	case c.recoveringSince.IsZero():
		c.recoveringSince = now
	case now.Sub(c.recoveringSince) >= recoveryDelay:
		c.level, c.recoveringSince = c.level-1, now
	}

	if c.level == green {
		return nil
	}
	return &overloadSample{level: c.level, resource: worst.resource, reason: worst.reason, retryAfter: worst.retryAfter}
}

// overShare returns the tenants that have more than twice their fair share of all
// pending runs, and at least minTenantBacklog, keyed by the tenant's internal queue name.
//
// Each tenant's count is read only once. If it were read again after computing the
// total, a sole tenant with a growing backlog could exceed its own share.
func (c *backpressureController) overShare() map[string]bool {
	type tenantLoad struct{ waiting, weight float64 }
	var total tenantLoad
	loads, defaultWeight := make(map[string]tenantLoad), c.weight(store.TenantQueue(store.AnyTenant))
	for t := range cluster.Walk(c.replica.Raft(), (*store.State).AllTenants) {
		if t.Waiting == 0 {
			continue
		}
		load := tenantLoad{float64(t.Waiting), defaultWeight}
		if t.Weight > 0 || t.Like != "" {
			load.weight = c.weight(t.Name)
		}
		total.waiting += load.waiting
		total.weight += load.weight
		if t.Waiting >= minTenantBacklog { // memory may be short, and there may be a million others
			loads[t.Name] = load
		}
	}

	overShare := make(map[string]bool)
	for name, t := range loads {
		if t.waiting*total.weight > 2*total.waiting*t.weight {
			overShare[name] = true
		}
	}
	return overShare
}

// scheduleSample sets a one-shot timer to measure the load, and repeats while overloaded.
// A permanent ticker would wake an idle node and keep a stopped one in memory.
func (c *backpressureController) scheduleSample() {
	if c.sampleScheduled.Load() || !c.sampleScheduled.CompareAndSwap(false, true) {
		return
	}
	time.AfterFunc(sampleInterval, func() {
		if c.replica.Check() == nil {
			c.refreshMemory()
		}
		c.sampleScheduled.Store(false)
		if c.replica.Check() == nil && c.sample() != nil {
			c.scheduleSample()
			c.disk.Measure(c.replica) // there may be no flush while calls are rejected
		}
	})
}

// refreshMemory makes sure that garbage does not count as memory pressure. A node that
// rejects work allocates too little to cause a collection by itself.
func (c *backpressureController) refreshMemory() {
	now, _ := c.replica.Now()
	threshold, p := yellowMemory, c.current.Load()
	if p != nil {
		threshold *= recoveryRatio
	}
	if !p.dormant(now) && c.peakMemory() >= threshold {
		c.collector.Refresh()
	}
}

func (c *backpressureController) admit(e *store.Enqueue) *cluster.OverloadedError {
	c.scheduleSample()
	rejected := c.check(e)
	if rejected == nil && c.disk.AddUnflushed(e) {
		c.checkDisk()
	}
	return rejected
}

// check returns an error if the last measured load is too high to accept all of e's runs.
func (c *backpressureController) check(e *store.Enqueue) *cluster.OverloadedError {
	p := c.current.Load()
	if p == nil {
		return nil
	}
	specs, err := e.ReadSpecs()
	if err != nil {
		return nil //nolint:nilerr // Apply reports the error
	}

	if r := p.node; r != nil {
		for _, spec := range specs {
			if reason := r.rejectionReason(spec); reason != "" {
				return &cluster.OverloadedError{What: reason, RetryAfter: jitter(min(max(r.retryAfter, 100*time.Millisecond), time.Minute))}
			}
		}
	}

	now, _ := c.replica.Now()
	for i := range e.Runs {
		run := &e.Runs[i]
		if int(run.Spec) >= len(specs) {
			continue // Apply reports the error
		}
		if reason := p.hourRejectionReason(run, specs[run.Spec], now); reason != "" {
			return &cluster.OverloadedError{What: reason, RetryAfter: jitter(recoveryDelay)}
		}
	}
	return nil
}

// rejectionReason returns why a run is rejected at this overload level, or "".
func (r *overloadSample) rejectionReason(spec *store.Spec) (reason string) {
	switch {
	case spec.Priority == store.Critical, spec.Task == store.Locks: // work in progress may need a lock to finish
		return ""
	case r.level == red:
		return fmt.Sprintf(message.RejectedNotCritical, r.reason)
	case spec.Priority == store.Low:
		return fmt.Sprintf(message.RejectedLow, r.reason)
	case r.overShare[store.TenantQueue(spec.Tenant)]:
		return fmt.Sprintf(message.RejectedOverShare, r.reason, spec.Tenant)
	}
	return ""
}

// weight returns a tenant's fair-share weight. name comes from [store.TenantQueue].
func (c *backpressureController) weight(name string) (w float64) {
	c.replica.View(func(st *store.State) { w = float64(max(st.Bounds(name).Weight, 1)) })
	return w
}
