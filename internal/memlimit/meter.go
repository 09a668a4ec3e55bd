package memlimit

import (
	"log/slog"
	"os"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler/internal/clock"
)

// rereadInterval is the shortest time between two readings of the cgroup's limit.
const rereadInterval = 10 * time.Second

const keyLimit = "limit_bytes"

var ownLimitFiles = sync.OnceValue(func() limitFiles { return findLimitFiles(os.DirFS("/")) })

// A Meter compares the process's memory use with its limit, which can change, as when
// Kubernetes resizes a pod. It is safe for concurrent use.
type Meter struct {
	files   limitFiles
	log     *slog.Logger
	strict  bool
	initial uint64        // the first visible limit
	hard    atomic.Uint64 // the cgroup's limit that counts

	mu     sync.Mutex
	last   cgroupLimits
	readAt time.Time // zero if the limit is never read again
}

// NewMeter reads the limit of the process's cgroup. A strict meter counts the limit that the
// kernel enforces. Any other ignores hidden ancestors, and limits below the first that it read.
func NewMeter(strict bool, log *slog.Logger) *Meter {
	m := newMeter(ownLimitFiles(), strict, log)
	if clock.Virtual() { // a simulated month would take seconds of reading
		m.readAt = time.Time{}
	}
	return m
}

func newMeter(files limitFiles, strict bool, log *slog.Logger) *Meter {
	limits, _ := files.read() // an unreadable file sets no limit
	m := &Meter{files: files, log: log, strict: strict, initial: limits.visible, last: limits, readAt: time.Now()}
	m.hard.Store(m.counted(limits))
	return m
}

func (m *Meter) counted(limits cgroupLimits) uint64 {
	if m.strict {
		return limits.enforced
	}
	return max(limits.visible, m.initial)
}

// LogMissingLimit logs the remedy if the meter has no limit, or ignores the one that matters.
func (m *Meter) LogMissingLimit() {
	m.mu.Lock()
	defer m.mu.Unlock()

	switch limit := min(softLimit(), m.hard.Load()); {
	case m.last.enforced < limit:
		m.logIgnoredLimit(m.last.enforced)
	case limit == unlimited:
		m.log.Info("no memory limit found, so memory causes no backpressure; set GOMEMLIMIT to enable it")
	}
}

func (m *Meter) logIgnoredLimit(limit uint64) {
	m.log.Info("backpressure ignores a hidden or lowered memory limit; set GOMEMLIMIT below it, or name an edition", keyLimit, limit)
}

// Usage returns the Go runtime's memory use as a fraction of GOMEMLIMIT or the cgroup's
// limit, whichever is lower, or 0 if neither is set.
func (m *Meter) Usage() float64 { return m.UsageWith(0) }

// UsageWith is like [Meter.Usage], but assumes that the live heap has grown by extra bytes.
func (m *Meter) UsageWith(extra uint64) float64 {
	soft, hard := softLimit(), m.hardLimit()
	if min(soft, hard) == unlimited {
		return 0
	}
	return readMemoryUsage().plus(extra).fractionOfLimit(soft, hard)
}

// hardLimit returns the cgroup's limit that counts. It does not wait for another caller's reading.
func (m *Meter) hardLimit() uint64 {
	if m.mu.TryLock() {
		defer m.mu.Unlock()
		if !m.readAt.IsZero() && time.Since(m.readAt) >= rereadInterval {
			m.rereadLocked()
		}
	}
	return m.hard.Load()
}

func (m *Meter) rereadLocked() {
	m.readAt = time.Now()
	limits, ok := m.files.read()
	if !ok || limits == m.last {
		return
	}
	m.last = limits

	hard := m.counted(limits)
	previous := m.hard.Swap(hard)
	switch {
	case limits.enforced < min(softLimit(), hard):
		m.logIgnoredLimit(limits.enforced)
	case hard != previous:
		m.log.Info("memory limit changed", keyLimit, hard)
	}
}

// softLimit returns GOMEMLIMIT, or unlimited.
func softLimit() uint64 { return uint64(debug.SetMemoryLimit(-1)) }
