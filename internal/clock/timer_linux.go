package clock

import (
	"os"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// fdTimer is a timerfd with a goroutine that forwards its expirations to a channel.
type fdTimer struct {
	file  *os.File
	fires chan time.Time // capacity 1: only an armed timer fires, and arming empties it
	done  chan struct{}  // closed when run returns

	mu       sync.Mutex // guards the fields below and sends on fires
	fd       int        // of file; not to be used once closed
	armed    bool
	deadline time.Time
	expiry   time.Time // when the timerfd expires, slightly before deadline
	lead     wakeLatencyEstimator
	closed   bool
}

// newPreciseTimer returns a timerfd-based backend, or nil if timerfd is unavailable.
func newPreciseTimer() timerBackend {
	fd, err := unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_NONBLOCK|unix.TFD_CLOEXEC)
	if err != nil {
		return nil
	}
	file := os.NewFile(uintptr(fd), "timerfd")
	if file.SetReadDeadline(time.Time{}) != nil { // not pollable, so reads would not block
		_ = file.Close() // nothing was written
		return nil
	}
	t := &fdTimer{file: file, fd: fd, fires: make(chan time.Time, 1), done: make(chan struct{})}
	go t.run() // stopped and awaited by close
	return t
}

func (t *fdTimer) c() <-chan time.Time { return t.fires }

func (t *fdTimer) reset(d time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.closed {
		return
	}
	t.disarmLocked()
	now := time.Now()
	t.armed, t.deadline = true, now.Add(d)
	t.armLocked(now, d-t.lead.d)
}

func (t *fdTimer) stop() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.closed {
		return
	}
	t.disarmLocked()
	t.settimeLocked(0)
}

func (t *fdTimer) close() {
	t.mu.Lock()
	if !t.closed {
		t.closed = true
		t.disarmLocked()
		_ = t.file.Close() // ends the read; nothing was written that could be lost
	}
	t.mu.Unlock()
	<-t.done
}

func (t *fdTimer) run() {
	defer close(t.done)
	var count [8]byte
	for {
		if _, err := t.file.Read(count[:]); err != nil {
			return // closed
		}
		t.fire()
	}
}

// fire handles an expiration of the timerfd. The timerfd is set slightly early to
// offset wake-up latency, so fire busy-waits until the requested time and then
// sends on the channel. It rearms the timerfd instead if that wait would exceed
// maxSpin, or if the expiration predates the last reset.
func (t *fdTimer) fire() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.armed {
		return
	}
	now := time.Now()
	if now.Before(t.expiry) { // stale
		t.armLocked(now, t.expiry.Sub(now))
		return
	}
	t.lead.observe(now.Sub(t.expiry))
	remaining := t.deadline.Sub(now)
	if remaining > maxSpin {
		t.armLocked(now, remaining)
		return
	}
	for remaining > 0 {
		now = time.Now()
		remaining = t.deadline.Sub(now)
	}
	t.armed = false
	t.fires <- now // cannot block: the channel is empty while armed
}

func (t *fdTimer) disarmLocked() {
	t.armed = false
	select {
	case <-t.fires:
	default:
	}
}

// armLocked arms the timerfd for d, but at least 1 ns because zero disarms it.
func (t *fdTimer) armLocked(now time.Time, d time.Duration) {
	d = max(d, 1)
	t.expiry = now.Add(d)
	t.settimeLocked(d)
}

func (t *fdTimer) settimeLocked(d time.Duration) {
	spec := unix.ItimerSpec{Value: unix.NsecToTimespec(int64(d))}
	if err := unix.TimerfdSettime(t.fd, 0, &spec, nil); err != nil {
		panic("clock: timerfd_settime: " + err.Error()) // only for a bad descriptor or argument, and we own both
	}
}

// maxSpin is the longest remaining wait for which spinning is cheaper than sleeping.
const maxSpin = 15 * time.Microsecond

// wakeLatencyEstimator estimates the tenth percentile of wake-up latency. The timerfd is
// armed that much early.
type wakeLatencyEstimator struct{ d time.Duration }

const (
	maxLead  = 200 * time.Microsecond
	leadStep = 2 * time.Microsecond
)

// observe adds a latency sample. The estimate falls nine times as fast as it rises,
// so it converges on the tenth percentile.
func (e *wakeLatencyEstimator) observe(latency time.Duration) {
	if latency > e.d {
		e.d = min(e.d+leadStep/10, maxLead)
		if latency > 4*e.d { // converge faster at first
			e.d = min(e.d+leadStep, maxLead)
		}
		return
	}
	e.d = max(e.d-leadStep*9/10, 0)
}
