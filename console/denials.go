package console

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"sync"
	"time"

	"github.com/escapement-go/scheduler"
)

// A denialLog records denied requests in the audit log, or in the application log
// for unnamed users. The first denial is written immediately. Repeats are counted
// and written about once a minute, so a client cannot flood the log.
type denialLog struct {
	sched *scheduler.Scheduler

	mu      sync.Mutex // guards repeats
	repeats map[denialKey]int
}

type denialKey struct {
	user   string
	action Action
}

// maxDenialKeys limits the user and action pairs tracked at once. Further denials
// are not logged.
const maxDenialKeys = 1000

// denialFlushInterval is just below the minute within which the audit log merges entries.
const denialFlushInterval = 55 * time.Second

// record logs err if it is an access denial.
func (d *denialLog) record(q *request, err error) {
	if !errors.Is(err, errForbidden) && !errors.Is(err, errReadOnly) && !errors.Is(err, errOrigin) && !errors.Is(err, errUnauthorized) {
		return
	}
	key := denialKey{cmp.Or(q.user, q.from), q.route.action}
	d.mu.Lock()
	_, tracked := d.repeats[key]
	hasCapacity := len(d.repeats) < maxDenialKeys
	switch {
	case tracked:
		d.repeats[key]++
	case hasCapacity:
		if d.repeats == nil {
			d.repeats = make(map[denialKey]int)
		}
		d.repeats[key] = 0
	}
	d.mu.Unlock()

	if tracked || !hasCapacity {
		return
	}
	d.write(q, err, 1)
	if !internals.Node(d.sched).While(func(ctx context.Context) { d.flushRepeats(ctx, q, err, key) }) {
		d.mu.Lock() // the scheduler is not running, so nothing would flush the entry
		delete(d.repeats, key)
		d.mu.Unlock()
	}
}

// flushRepeats periodically writes the repeat count until it is zero. It flushes
// immediately on shutdown.
func (d *denialLog) flushRepeats(ctx context.Context, q *request, reason error, key denialKey) {
	wait := time.NewTicker(denialFlushInterval)
	defer wait.Stop()
	for {
		select {
		case <-wait.C:
		case <-ctx.Done():
		}
		n := d.take(key)
		if n == 0 {
			return
		}
		d.write(q, reason, n) //nolint:contextcheck // logged even after cancellation
	}
}

// take returns and resets a key's repeat count, and deletes the key if it was zero.
func (d *denialLog) take(key denialKey) int {
	d.mu.Lock()
	defer d.mu.Unlock()
	n := d.repeats[key]
	if d.repeats[key] = 0; n == 0 {
		delete(d.repeats, key)
	}
	return n
}

func (d *denialLog) write(q *request, reason error, times int) {
	action := strings.ReplaceAll(string(q.route.action), "_", " ")
	target := cmp.Or(q.target.Schedule, q.target.Queue, q.target.Node, q.target.Task)
	if !q.target.Run.IsZero() {
		target = q.target.Run.String()
	}
	if q.user != "" {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(q.ctx()), time.Second) // this delays the response
		defer cancel()
		if internals.Node(d.sched).Replica.RecordDenial(ctx, action, target, times) == nil {
			return
		}
	}
	internals.Node(d.sched).Logger().Warn("console request denied",
		keyUser, q.user, keyFrom, q.from, keyAction, action, keyTarget, target, keyCount, times, keyReason, reason)
}

// Log keys.
const (
	keyUser   = "user"
	keyFrom   = "from"
	keyAction = "action"
	keyTarget = "target"
	keyReason = "reason"
	keyCount  = "count"
)
