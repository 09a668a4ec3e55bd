package node

import (
	"cmp"
	"fmt"
	"math"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/store"
)

// pressure says whether the cluster takes new runs. It is about what the leader can bear, and not about how much waits: a durable queue is
// there to wait in. What is in already is never refused.
//
//	green    takes everything
//	yellow   refuses class Low, and tenants that have more than twice their share of what waits
//	red      refuses all but class Critical
//
// Locks are never refused.
//
// The level rises at once, and falls by one after five seconds well below the threshold. So producers do not come back all together
// only to be refused again.
type pressure struct {
	replica *Replica

	now   atomic.Pointer[reading] // nil: green
	armed atomic.Bool             // it will be looked at again

	mu    sync.Mutex // guards what follows
	level level
	below time.Time // since when the measures would do with a lower level; zero: they would not
}

type level uint8

const (
	green level = iota
	yellow
	red
)

func (l level) String() string { return [...]string{"", "yellow", "red"}[l] }

// A reading is what pressure has found at a level above green.
type reading struct {
	level  level
	why    string
	wait   time.Duration   // until it may be over
	greedy map[string]bool // queues of the tenants that have more than twice their share of what waits
}

// A measure is one that pressure goes by. The worst one counts.
type measure struct {
	value, yellow, red float64
	why                string
	wait               time.Duration
}

func (m *measure) level(part float64) level {
	switch {
	case m.value >= part*m.red:
		return red
	case m.value >= part*m.yellow:
		return yellow
	}
	return green
}

// worstOf returns the measure of the highest level, and of several the one that is furthest on its way to red, or beyond it.
func worstOf(all []measure) measure {
	return slices.MaxFunc(all, func(m, o measure) int {
		return cmp.Or(cmp.Compare(m.level(1), o.level(1)), cmp.Compare(m.value/m.red, o.value/o.red))
	})
}

const (
	lookEvery = time.Second // while calls come, or the level is above green
	calmFor   = 5 * time.Second
	calmAt    = 0.9 // of a threshold
)

// measures returns what can become too much.
//
// Rejected: to refuse calls as soon as a second is over, or while storage lags. Bulk loaders wait for both, and gladly.
func (p *pressure) measures() []measure {
	waits := p.replica.raft.Strain()
	all := []measure{{
		waits.Seconds(), 1, 10, fmt.Sprintf(message.LogLatency, waits.Round(100*time.Millisecond)), waits,
	}}
	if live, most := heap(); most > 0 {
		used := float64(live) / float64(most)
		all = append(all, measure{used, 0.7, 0.85, fmt.Sprintf(message.MemoryUsed, 100*used), calmFor})
	}
	return all
}

// look takes the measures.
func (p *pressure) look() *reading {
	all := p.measures()
	p.mu.Lock()
	defer p.mu.Unlock()

	worst, calm := worstOf(all), green
	for i := range all {
		calm = max(calm, all[i].level(calmAt))
	}
	now := time.Now()
	switch {
	case worst.level(1) > p.level:
		p.level, p.below = worst.level(1), time.Time{}
	case calm >= p.level:
		p.below = time.Time{}
	case p.below.IsZero():
		p.below = now
	case now.Sub(p.below) >= calmFor:
		p.level, p.below = p.level-1, now
	}

	if p.level == green {
		p.now.Store(nil)
		return nil
	}
	r := &reading{p.level, worst.why, worst.wait, p.greedy()}
	p.now.Store(r)
	return r
}

// greedy returns the queues of the tenants that have more than twice their share of the runs that wait.
//
// It is decided here, for all at one time. A share from now, held against what waits a moment later, would refuse a tenant that is alone.
func (p *pressure) greedy() map[string]bool {
	type part struct{ waiting, weight float64 }
	parts := make(map[string]part)
	for t := range cluster.Walk(p.replica.raft, (*store.State).AllTenants) {
		if t.Waiting > 0 {
			parts[t.Name] = part{float64(t.Waiting), p.weight(t.Name)}
		}
	}
	var all part
	for _, t := range parts {
		all.waiting += t.waiting
		all.weight += t.weight
	}

	greedy := make(map[string]bool)
	for name, t := range parts {
		if t.waiting*all.weight > 2*all.waiting*t.weight {
			greedy[name] = true
		}
	}
	return greedy
}

// arm has the measures taken soon, and again as long as calls come. So an idle node measures nothing, and one that has stopped is let go
// also while memory is short.
func (p *pressure) arm() {
	if p.armed.Load() || !p.armed.CompareAndSwap(false, true) {
		return
	}
	time.AfterFunc(lookEvery, func() {
		p.armed.Store(false)
		if p.replica.life.Check() == nil && p.look() != nil {
			p.arm()
		}
	})
}

// admit says why the cluster does not take new runs, nil if it does.
func (p *pressure) admit(e *store.Enqueue) *cluster.OverloadedError {
	p.arm()
	r := p.now.Load()
	if r == nil {
		return nil
	}
	specs, err := e.ReadSpecs()
	if err != nil {
		return nil //nolint:nilerr // the state says what is wrong
	}
	for _, spec := range specs {
		if what := r.refuses(spec); what != "" {
			return &cluster.OverloadedError{What: what, RetryAfter: scattered(min(max(r.wait, 100*time.Millisecond), time.Minute))}
		}
	}
	return nil
}

// refuses says why a run is not taken, "" if it is.
func (r *reading) refuses(spec *store.Spec) (what string) {
	switch {
	case spec.Priority == store.Critical, spec.Task == store.Locks: // who cannot have a lock cannot end what he does
		return ""
	case r.level == red:
		return fmt.Sprintf(message.RejectedNotCritical, r.why)
	case spec.Priority == store.Low:
		return fmt.Sprintf(message.RejectedLow, r.why)
	case r.greedy[store.TenantQueue(spec.Tenant)]:
		return fmt.Sprintf(message.RejectedOverShare, r.why, spec.Tenant)
	}
	return ""
}

// weight returns that of a tenant, by the name of its queue.
func (p *pressure) weight(name string) (w float64) {
	p.replica.View(func(st *store.State) { w = float64(max(st.Bounds(name).Weight, 1)) })
	return w
}

// heap returns how much of the heap was in use after the last collection, and how much memory the process may have: by GOMEMLIMIT, or else
// by its container.
func heap() (live, most uint64) {
	most = memoryLimit()
	if most == 0 {
		return 0, 0
	}
	sample := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(sample)
	if sample[0].Value.Kind() != metrics.KindUint64 {
		return 0, 0
	}
	return sample[0].Value.Uint64(), most
}

var ofContainer = sync.OnceValue(func() uint64 {
	text, err := os.ReadFile("/sys/fs/cgroup/memory.max") // there is none elsewhere than on Linux, and none without a container
	if err != nil {
		return 0
	}
	limit, err := strconv.ParseUint(strings.TrimSpace(string(text)), 10, 64)
	if err != nil { // "max"
		return 0
	}
	return limit
})

func memoryLimit() uint64 {
	if limit := debug.SetMemoryLimit(-1); limit < math.MaxInt64 {
		return uint64(limit)
	}
	return ofContainer()
}
