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

	mu     sync.Mutex // guards the fields below and sends on fires
	fd     int        // of file; not to be used once closed
	armed  bool
	at     time.Time // requested time
	expiry time.Time // time programmed into the kernel
	lead   wakeLatencyEstimator
	closed bool
}

// newExact returns a timerfd-based backend, or nil if timerfd is unavailable.
func newExact() timerBackend {
	fd, err := unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_NONBLOCK|unix.TFD_CLOEXEC)
	if err != nil {
		return nil
	}
	file := os.NewFile(uintptr(fd), "timerfd")
	if file.SetReadDeadline(time.Time{}) != nil { // not pollable, so reads would not block
		_ = file.Close() // nothing was written
		return nil
	}
	e := &fdTimer{file: file, fd: fd, fires: make(chan time.Time, 1), done: make(chan struct{})}
	go e.run() // stopped and awaited by close
	return e
}

func (e *fdTimer) c() <-chan time.Time { return e.fires }

func (e *fdTimer) reset(d time.Duration) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.closed {
		return
	}
	e.disarmLocked()
	now := time.Now()
	e.armed, e.at = true, now.Add(d)
	e.setLocked(now, d-e.lead.d)
}

func (e *fdTimer) stop() {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.closed {
		return
	}
	e.disarmLocked()
	e.programLocked(0)
}

func (e *fdTimer) close() {
	e.mu.Lock()
	if !e.closed {
		e.closed = true
		e.disarmLocked()
		_ = e.file.Close() // ends the read; nothing was written that could be lost
	}
	e.mu.Unlock()
	<-e.done
}

func (e *fdTimer) run() {
	defer close(e.done)
	var count [8]byte
	for {
		if _, err := e.file.Read(count[:]); err != nil {
			return // closed
		}
		e.fire()
	}
}

// fire handles an expiration of the timerfd. The timerfd is set slightly early to
// offset wake-up latency, so fire busy-waits until the requested time and then
// sends on the channel. It rearms the timerfd instead if that wait would exceed
// maxSpin, or if the expiration predates the last reset.
func (e *fdTimer) fire() {
	e.mu.Lock()
	defer e.mu.Unlock()
	if !e.armed {
		return
	}
	now := time.Now()
	if now.Before(e.expiry) { // stale
		e.setLocked(now, e.expiry.Sub(now))
		return
	}
	e.lead.learn(now.Sub(e.expiry))
	left := e.at.Sub(now)
	if left > maxSpin {
		e.setLocked(now, left)
		return
	}
	for left > 0 {
		now = time.Now()
		left = e.at.Sub(now)
	}
	e.armed = false
	e.fires <- now // cannot block: the channel is empty while armed
}

// disarmLocked cancels any pending or undelivered firing.
func (e *fdTimer) disarmLocked() {
	e.armed = false
	select {
	case <-e.fires:
	default:
	}
}

// setLocked arms the timerfd for d, but at least 1 ns because zero disarms it.
func (e *fdTimer) setLocked(now time.Time, d time.Duration) {
	d = max(d, 1)
	e.expiry = now.Add(d)
	e.programLocked(d)
}

func (e *fdTimer) programLocked(d time.Duration) {
	spec := unix.ItimerSpec{Value: unix.NsecToTimespec(int64(d))}
	if err := unix.TimerfdSettime(e.fd, 0, &spec, nil); err != nil {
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

// learn adds a latency sample. The estimate falls nine times as fast as it rises,
// so it converges on the tenth percentile.
func (l *wakeLatencyEstimator) learn(took time.Duration) {
	if took > l.d {
		l.d = min(l.d+leadStep/10, maxLead)
		if took > 4*l.d { // converge faster at first
			l.d = min(l.d+leadStep, maxLead)
		}
		return
	}
	l.d = max(l.d-leadStep*9/10, 0)
}
