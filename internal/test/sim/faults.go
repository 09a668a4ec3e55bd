package sim

import (
	"context"
	"math/rand/v2"
	"slices"
	"sort"
	"time"

	"github.com/escapement-go/scheduler/internal/clock"
)

// A Fault is a kind of injected failure.
type Fault string

// Fault kinds.
const (
	Crash          Fault = "crash"           // kill -9, then restart
	PowerCut       Fault = "power cut"       // like Crash, but peers get no resets
	Restart        Fault = "restart"         // graceful shutdown, then restart
	KilledShutdown Fault = "killed shutdown" // kill -9 during shutdown, then restart
	DiskError      Fault = "disk error"      // writes fail
	DiskFull       Fault = "disk full"
	DiskHang       Fault = "disk hang" // writes block
	DiskSlow       Fault = "disk slow"
	ClockStep      Fault = "clock step" // the wall clock steps and is corrected later
	Drift          Fault = "drift"
	LogHang        Fault = "log hang" // the application's logger blocks

	Partition Fault = "partition"         // isolates one node
	OneWay    Fault = "one-way partition" // blocks either inbound or outbound traffic
	Resets    Fault = "resets"            // connections break
	SlowNet   Fault = "slow network"
	Freeze    Fault = "freeze" // blocks both disk and network

	// LostResponses and DelayedRequests cause retries and thus duplicates. A
	// delayed request arrives seconds after its retry, possibly under a new leader.
	LostResponses   Fault = "lost responses"
	DelayedRequests Fault = "delayed requests"

	// SkewAtElection partitions the leader while another node's clock is hours to
	// years ahead. SkewAtBoot restarts a node with such a clock. They are not in AllFaults.
	SkewAtElection Fault = "clock skew at election"
	SkewAtBoot     Fault = "clock skew at boot"

	// LongOutage is a crash or partition long enough to require a snapshot. It
	// needs a small Options.Trailing and is not in AllFaults.
	LongOutage Fault = "long outage"

	// Leave has a node remove itself; with Expel the leader removes it, and with
	// Wipe it loses its disk. It then rejoins empty at a new address. They are not
	// in AllFaults.
	Leave Fault = "leave"
	Expel Fault = "expel"
	Wipe  Fault = "wipe"

	// RollingReplace replaces every node with an empty one, one at a time, gated
	// on readiness alone. It is not in AllFaults.
	RollingReplace Fault = "rolling replacement"

	// Blackout cuts the power of all nodes at once, and their disks lose all unsynced
	// writes. It is not in AllFaults.
	Blackout Fault = "blackout"
)

// AllFaults returns the default faults for a cluster of the given size.
func AllFaults(nodes int) []Fault {
	all := []Fault{Crash, PowerCut, Restart, KilledShutdown, DiskError, DiskFull, DiskHang, DiskSlow, ClockStep, Drift, LogHang}
	if nodes > 1 {
		all = append(all, Partition, OneWay, Resets, SlowNet, Freeze, LostResponses, DelayedRequests)
	}
	return all
}

type faultEvent struct {
	at     time.Duration // since the simulation started
	fault  Fault
	node   int
	lasts  time.Duration
	amount time.Duration
}

// faultSchedule derives the faults to inject from the simulation's random seed.
func (o Options) faultSchedule() (all []faultEvent) {
	rng := rand.New(rand.NewPCG(o.Seed, 0x666c7473))
	if o.Faults.Every < 0 || len(o.Faults.Kinds) == 0 {
		return nil
	}
	for at := 2 * time.Second; ; {
		at += time.Duration(rng.Int64N(int64(2 * o.Faults.Every)))
		if at >= o.Faulty {
			return all
		}
		b := faultEvent{at: at, fault: o.Faults.Kinds[rng.IntN(len(o.Faults.Kinds))], node: rng.IntN(o.Nodes)}
		b.lasts = time.Duration(rng.ExpFloat64() * float64(o.Faults.Lasts))
		if rng.IntN(6) == 0 {
			b.lasts *= 5 // long enough for leases to expire
		}
		b.lasts = min(max(b.lasts, 10*time.Millisecond), 30*time.Second)
		switch b.fault {
		case ClockStep:
			scale := []time.Duration{100 * time.Millisecond, 5 * time.Second, time.Minute, 3 * time.Hour}[rng.IntN(4)]
			b.amount = time.Duration((2*rng.Float64() - 1) * float64(scale))
		case SkewAtElection, SkewAtBoot:
			b.amount = []time.Duration{time.Hour, 8 * 24 * time.Hour, 50 * 365 * 24 * time.Hour}[rng.IntN(3)]
		case Drift:
			b.amount = time.Duration((2*rng.Float64() - 1) * float64(500*time.Microsecond))
		case KilledShutdown:
			b.amount = time.Duration(rng.Int64N(int64(500 * time.Millisecond)))
		case LongOutage:
			b.lasts += time.Minute                // thousands of entries
			b.amount = time.Duration(rng.IntN(4)) // see injectOutage
		case LostResponses:
			b.amount = time.Duration(rng.Int64N(int64(20 * time.Millisecond)))
		case DelayedRequests:
			b.amount = time.Duration(rng.Int64N(int64(5 * time.Second)))
		case DiskSlow, SlowNet, Blackout:
			b.amount = time.Duration(rng.Int64N(int64(300 * time.Millisecond)))
		default:
		}

		all = append(all, b)
	}
}

// injectFaults runs the fault phase. Faults may overlap, but those that would break
// a multi-node quorum are skipped.
func (w *simulation) injectFaults(ctx context.Context) {
	type scheduledFaultRecovery struct {
		at time.Time
		do func()
	}

	var recoveries []scheduledFaultRecovery
	began := time.Now()
	healUntil := func(end time.Time) {
		for len(recoveries) > 0 && !recoveries[0].at.After(end) {
			clock.Sleep(ctx, time.Until(recoveries[0].at))
			recoveries[0].do()
			recoveries = recoveries[1:]
		}
		clock.Sleep(ctx, time.Until(end))
	}

	for _, b := range w.o.faultSchedule() {
		healUntil(began.Add(b.at))
		n := w.nodes[b.node]
		if l := w.leader(); (w.o.Faults.Leader || b.fault == SkewAtElection) && l != nil {
			n = l
		}
		if !w.canFail(n) || n.live == nil {
			continue
		}
		if b.fault == Blackout && slices.ContainsFunc(w.nodes, w.impaired) {
			continue // the end of the other fault might start a node twice
		}
		w.injected[b.fault]++
		w.rec.logf(n.id, "--- %s for %v (%v)", b.fault, b.lasts.Round(time.Millisecond), b.amount)
		if b.fault == RollingReplace {
			w.replaceAll(ctx, healUntil)
			continue
		}
		if b.fault == Blackout {
			w.blackout(ctx, n, b, healUntil)
			continue
		}
		do, impaired := w.inject(ctx, n, b)
		if impaired {
			n.impairments++
		}
		recoveries = append(recoveries, scheduledFaultRecovery{time.Now().Add(b.lasts), func() {
			w.rec.logf(n.id, "--- %s ends", b.fault)
			do()
			if impaired { // its other faults may continue
				n.impairments--
			}
		}})
		sort.SliceStable(recoveries, func(i, j int) bool { return recoveries[i].at.Before(recoveries[j].at) })
	}

	healUntil(began.Add(w.o.Faulty))
	for _, c := range recoveries {
		c.do()
	}
}

// canFail reports whether a quorum would remain without n.
func (w *simulation) canFail(n *node) bool {
	impaired := 0
	for _, other := range w.nodes {
		if other != n && w.impaired(other) {
			impaired++
		}
	}
	return !w.impaired(n) && (len(w.nodes) == 1 || (impaired+1)*2 < len(w.nodes))
}

// inject starts a fault on n and returns a function that ends it. impaired reports
// whether the fault keeps n from counting toward a quorum.
func (w *simulation) inject(ctx context.Context, n *node, b faultEvent) (undo func(), impaired bool) {
	revive := func() { w.start(ctx, n) }
	switch b.fault {
	case Crash, PowerCut:
		w.crash(n, b.fault == PowerCut) //nolint:contextcheck // a process has its own context
		return revive, true
	case Restart:
		_, _ = w.shutdown(n, 5*time.Second) //nolint:contextcheck // a process has its own context
		return revive, true
	case KilledShutdown:
		w.terminate(ctx, n, b.amount)
		return revive, true
	case DiskError, DiskFull:
		n.disk.Fail(map[Fault]error{DiskError: ErrIO, DiskFull: ErrFull}[b.fault])
		return func() { n.disk.Fail(nil); w.retryStart(ctx, n) }, true
	case DiskHang:
		n.disk.Hang(true)
		return func() { n.disk.Hang(false) }, true
	case DiskSlow:
		n.disk.SetLatency(b.amount/2, b.amount)
		return func() { n.disk.SetLatency(200*time.Microsecond, time.Millisecond) }, b.amount > 50*time.Millisecond
	case LongOutage:
		return w.injectOutage(ctx, n, b)
	case Leave, Expel, Wipe:
		return w.injectMembershipFault(ctx, n, b)
	case SkewAtElection, SkewAtBoot:
		return w.injectSkew(ctx, n, b)
	case ClockStep:
		n.clock.Step(b.amount)
		return func() { n.clock.Step(-b.amount) }, false
	case Drift:
		n.clock.SetDrift(b.amount)
		return func() { n.clock.SetDrift(0) }, false
	case LogHang:
		n.log.hang(true)
		return func() { n.log.hang(false) }, false
	default:
		return w.injectNetworkFault(n, b)
	}
}

// injectSkew temporarily makes a node's clock wrong. b.fault selects how:
//   - [SkewAtElection] cuts off node n, the leader, and skews its likely successor.
//   - [SkewAtBoot] crashes node n. Calling undo restarts it with a skewed clock, waits
//     for b.lasts and then corrects the clock.
//
// undo ends the fault. impaired is true if node n cannot count toward a quorum meanwhile.
func (w *simulation) injectSkew(ctx context.Context, n *node, b faultEvent) (undo func(), impaired bool) {
	if b.fault == SkewAtElection {
		next := w.nodes[len(w.nodes)-1] // usually wins the election
		if next == n {
			next = w.nodes[len(w.nodes)-2]
		}
		next.clock.Step(b.amount)
		heal, impaired := w.injectNetworkFault(n, b)
		return func() { next.clock.Step(-b.amount); heal() }, impaired
	}
	w.crash(n, true) //nolint:contextcheck // a process has its own context
	return func() {
		n.clock.Step(b.amount)
		w.start(ctx, n)
		clock.Sleep(ctx, b.lasts)
		n.clock.Step(-b.amount)
	}, true
}

// injectOutage crashes or partitions a node until undo is called. Half the time, undo
// adds a second crash and restart while the node catches up from a snapshot. impaired
// reports whether the outage keeps the node from counting toward a quorum.
func (w *simulation) injectOutage(ctx context.Context, n *node, b faultEvent) (undo func(), impaired bool) {
	back, impaired := func() { w.start(ctx, n) }, true
	if b.amount%2 == 0 {
		w.crash(n, true) //nolint:contextcheck // a process has its own context
	} else {
		back, impaired = w.injectNetworkFault(n, b)
	}

	if b.amount < 2 {
		return back, impaired
	}
	return func() {
		select {
		case <-w.installed: // discard a stale signal
		default:
		}
		back()
		within, cancel := context.WithTimeout(ctx, 10*time.Second)
		defer cancel()
		select {
		case <-w.installed:
			clock.Sleep(ctx, b.lasts%(3*time.Millisecond))
		case <-within.Done():
		}
		w.rec.logf(n.id, "--- crash during catch-up")
		w.crash(n, true) //nolint:contextcheck // a process has its own context
		clock.Sleep(ctx, time.Second)
		w.start(ctx, n)
	}, impaired
}

// retryStart restarts n if its scheduler failed to start.
func (w *simulation) retryStart(ctx context.Context, n *node) {
	if l := n.live; l != nil {
		select {
		case <-l.ended:
		default:
			return
		}
		if !l.up.Load() {
			w.crash(n, false) //nolint:contextcheck // a process has its own context
			w.start(ctx, n)
		}
	}
}

// severPercent is the chance that a write severs its connection.
const severPercent = 5

func (w *simulation) injectNetworkFault(n *node, b faultEvent) (undo func(), impaired bool) {
	others := slices.DeleteFunc(slices.Clone(w.nodes), func(o *node) bool { return o == n })
	each := func(set func(from, to string)) {
		for _, o := range others {
			if b.fault != OneWay || b.lasts%2 == 0 {
				set(n.id, o.id)
			}
			if b.fault != OneWay || b.lasts%2 == 1 {
				set(o.id, n.id)
			}
		}
	}

	switch b.fault {
	case Resets:
		each(w.net.Reset)
		return func() {}, false
	case SlowNet, LostResponses, DelayedRequests:
		path := LinkConfig{Latency: b.amount / 2, Jitter: b.amount/2 + 1}
		if b.fault != SlowNet {
			path = LinkConfig{Latency: baseLatency, Jitter: baseLatency, Severs: severPercent, Late: b.amount}
		}
		each(func(from, to string) { w.net.SetPath(from, to, path) })
		return func() {
			each(func(from, to string) { w.net.SetPath(from, to, LinkConfig{Latency: baseLatency, Jitter: baseLatency}) })
		}, b.fault == SlowNet
	case Freeze:
		n.disk.Hang(true)
	default: // partition only
	}

	each(func(from, to string) { w.net.SetCut(from, to, true) })
	return func() {
		each(func(from, to string) { w.net.SetCut(from, to, false) })
		if b.fault == Freeze {
			n.disk.Hang(false)
		}
	}, true
}

// heal ends all remaining faults and restarts stopped nodes.
func (w *simulation) heal(ctx context.Context) {
	w.net.Heal()
	for _, n := range w.nodes {
		n.disk.Heal()
		n.clock.Correct()
		n.log.hang(false)
		n.impairments = 0
		if n.live == nil {
			w.start(ctx, n)
		} else {
			w.retryStart(ctx, n)
		}
	}
}
