package dispatch

import (
	"cmp"
	"math"
	"time"

	"github.com/escapement-go/scheduler/internal/load"
)

// Worker health in percent.
const (
	fullHealth = 100
	goodHealth = 70 // from here up, a worker may receive the runs of an overloaded one
	poorHealth = 30 // below this, a worker is used only as a last resort

	// minHeartbeatHealth keeps heartbeats from making a worker's health poor, since the
	// network or the leader may cause the delay.
	minHeartbeatHealth = 40
)

const (
	heartbeatInterval = time.Second      // as the worker protocol requires
	heartbeatMemory   = 10 * time.Second // time constant with which late heartbeats are forgotten

	shortRoundTrip, longRoundTrip = 0.25, 2.0 // seconds
	fewMissed, manyMissed         = 0.5, 5.0
)

// A Heartbeat is a worker's periodic report.
type Heartbeat struct {
	load.Report

	RoundTrip time.Duration // of the previous one; 0 if unknown
	Pause     time.Duration // extra delay before the next one
}

// heartbeatHistory summarizes the heartbeats of a session, across its connections to this
// leader. Times are elapsed ns.
type heartbeatHistory struct {
	last      Heartbeat
	at        int64   // of last; 0 before the first
	roundTrip float64 // moving average, seconds
	missed    float64 // decaying count

	poorSince, goodSince int64 // 0 unless the reported score is poor, or good
	nextMove             int64 // when a run may next move to or from the worker
}

func (h *heartbeatHistory) record(b Heartbeat, elapsed int64) {
	if h.at != 0 {
		gap := time.Duration(max(elapsed-h.at, 0))
		decay := math.Exp(-gap.Seconds() / heartbeatMemory.Seconds())
		missed := max((gap-h.last.Pause)/heartbeatInterval-1, 0)
		h.missed = min(h.missed*decay+float64(missed), manyMissed)
		h.roundTrip = h.roundTrip*decay + min(max(b.RoundTrip.Seconds(), 0), longRoundTrip)*(1-decay)
	}
	h.last, h.at = b, elapsed

	since := func(holds bool, start int64) int64 {
		if !holds {
			return 0
		}
		return cmp.Or(start, elapsed)
	}
	h.poorSince = since(b.Score > 0 && b.Score < poorHealth, h.poorSince)
	h.goodSince = since(b.Score >= goodHealth, h.goodSince)
}

// health combines the score that the worker reported with its heartbeat scores.
func (h *heartbeatHistory) health() load.Report {
	r := load.Report{Score: fullHealth}
	if h.last.Score > 0 {
		r.Lower(h.last.Score, h.last.Cause)
	}
	r.Lower(max(load.Score(h.roundTrip, shortRoundTrip, longRoundTrip), minHeartbeatHealth), load.HeartbeatLatency)
	r.Lower(max(load.Score(h.missed, fewMissed, manyMissed), minHeartbeatHealth), load.MissedHeartbeats)
	return r
}

// heartbeatsOf returns the history of a session, which it creates if necessary.
func (r *leaseTracker) heartbeatsOf(session uint64) *heartbeatHistory {
	if r.heartbeats[session] == nil {
		r.heartbeats[session] = new(heartbeatHistory)
	}
	return r.heartbeats[session]
}

// SetHealth updates a worker's health from its heartbeat.
func (d *Dispatcher) SetHealth(session uint64, b Heartbeat) {
	if b.Cause != load.CPU && b.Cause != load.Memory { // a worker may send any text
		b.Cause = ""
	}
	now := d.cfg.now().elapsed
	d.mu.Lock()
	defer d.unlock()
	w := d.tracker.workers[session]
	if w == nil {
		return
	}

	h := d.tracker.heartbeatsOf(session)
	h.record(b, now)
	if !d.cfg.NoHealthRouting {
		w.health = h.health().Score
	}
	if d.tracker.sheds(h, now) && len(d.tracker.victims) > 0 {
		d.tracker.movesDue = true
		d.wakeUp()
	}
}

// WorkerStatus is the load and health of an attached worker.
type WorkerStatus struct {
	Runs        int    `json:"runs"`
	Health      int    `json:"health"` // percent
	HealthCause string `json:"health_cause,omitempty"`
}

// Attached returns the status of each worker registered through [Dispatcher.Attach],
// keyed by the worker's session ID. It returns nil if this node is not the leader.
func (d *Dispatcher) Attached() map[uint64]WorkerStatus {
	now := d.cfg.now()
	d.mu.Lock()
	defer d.unlockQuery()
	if !d.leading {
		return nil
	}
	all := make(map[uint64]WorkerStatus, len(d.tracker.workers))
	for session, w := range d.tracker.workers {
		health := d.tracker.heartbeatsOf(session).health()
		health.Lower(d.index.failures.healthOf(session, now.elapsed), load.Failures)
		all[session] = WorkerStatus{w.held, health.Score, health.Cause}
	}
	return all
}

// OfflineSiteRuns counts the runs that disconnected sites hold, by session. If there is such
// a site, it scans every lease. The result is empty on a follower.
func (d *Dispatcher) OfflineSiteRuns() map[uint64]int { return scanned(d, (*scan).offlineSiteRuns) }

func (s *scan) offlineSiteRuns() map[uint64]int {
	held := make(map[uint64]int)
	for id, ses := range s.d.tracker.sessions {
		if ses.Site != nil && s.d.tracker.workers[id] == nil {
			held[id] = 0
		}
	}
	if len(held) == 0 {
		return nil
	}

	for _, l := range s.leases() {
		if _, ok := held[l.session]; ok {
			held[l.session]++
		}
	}
	return held
}
