package cluster

import (
	"errors"
	"sync"
	"time"
)

// After how long a write that has not ended counts as a fault of the disk.
const (
	hungAfter  = 5 * time.Second
	flushAfter = 30 * time.Second // a flush of all that may wait takes a slow disk half as long
)

// errHung is the fault of a disk that neither does what it was asked for nor refuses it.
var errHung = errors.New("the disk hangs: a write that began long ago has not ended")

// watch knows since when writes have been under way, and calls late when that has been
// for longer than limit. A disk that hangs gives no error, so nothing else would tell.
type watch struct {
	limit time.Duration
	late  func() // called under mu: the write has not ended yet

	mu    sync.Mutex // guards all below
	n     int        // writes under way
	since time.Time  // when the first of them began
	due   time.Time  // when timer rings
	timer *time.Timer
}

// begin notes that a write begins; end must follow.
func (w *watch) begin() {
	w.mu.Lock()
	defer w.mu.Unlock()

	if w.n++; w.n == 1 {
		w.since = time.Now()
		w.armLocked(w.since)
	}
}

func (w *watch) end() {
	w.mu.Lock()
	defer w.mu.Unlock()

	if w.n--; w.n == 0 {
		w.timer.Stop()
	}
}

func (w *watch) armLocked(now time.Time) {
	w.due = now.Add(w.limit)
	if w.timer == nil {
		w.timer = time.AfterFunc(w.limit, w.ring)
	} else {
		w.timer.Reset(w.limit)
	}
}

func (w *watch) ring() {
	w.mu.Lock()
	defer w.mu.Unlock()

	now := time.Now()
	switch {
	case w.n == 0 || now.Before(w.due): // the write ended as the timer rang
	case now.Sub(w.due) > w.limit/4:
		// This process was frozen itself, and the disk may have done its work long ago.
		w.armLocked(now)
	default:
		w.late()
	}
}

// over reports whether a write has been under way for longer than limit.
func (w *watch) over(limit time.Duration) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.n > 0 && time.Since(w.since) > limit
}
