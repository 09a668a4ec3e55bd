// Package load scores the health of a worker by the load of its process and machine.
// python/src/escapement/_load.py scores the machine in the same way.
package load

import (
	"os"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/internal/clock"
)

// The causes of a lowered score. They appear in the API and the worker protocol.
const (
	CPU              = "cpu"
	Memory           = "memory"
	HeartbeatLatency = "heartbeat_latency"
	MissedHeartbeats = "missed_heartbeats"
	Failures         = "failures"
)

// IgnoreVariable names the environment variable with which tests make a process and its
// children report full health, however busy the machine is.
const IgnoreVariable = "TEST_ESCAPEMENT_IGNORE_LOAD"

// A Report is the health of a worker.
type Report struct {
	Score int    // percent; 0 if unknown
	Cause string // what lowered Score the most, if known

	MemoryUsed, MemoryAvailable uint64 // bytes in the cgroup or machine; 0 if unknown
}

// Lower reduces the score to at most the given one.
func (r *Report) Lower(score int, cause string) {
	if score < r.Score {
		r.Score, r.Cause = score, cause
	}
}

// Score maps a metric to a health score, from 100 at good down to 10 at bad.
func Score(x, good, bad float64) int {
	return int(100 - 90*min(max((x-good)/(bad-good), 0), 1))
}

// A Monitor measures load between calls. The zero value is ready, and it is safe for
// concurrent use.
type Monitor struct {
	mu      sync.Mutex
	runtime runtimeSampler
	machine *machineSampler
}

// Report returns the current health, which is always full in virtual time.
func (m *Monitor) Report() Report {
	r := Report{Score: 100}
	if clock.Virtual() || os.Getenv(IgnoreVariable) != "" {
		return r
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	if m.machine == nil {
		m.machine = newMachineSampler(os.DirFS("/"))
	}
	m.runtime.score(&r)
	m.machine.score(&r, time.Now())
	return r
}
