package console

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/clock"
)

// An accessDenialLog records denied requests in the audit log, or in the application log
// for unnamed users. The first denial on a target is written immediately. Repeats
// are counted and written about once a minute, so a client cannot flood the log.
type accessDenialLog struct {
	sched *scheduler.Scheduler

	mu      sync.Mutex                        // guards repeats
	repeats map[denialDedupKey]map[string]int // by target
}

type denialDedupKey struct {
	user   string
	action Action
}

const (
	// maxDenialKeys limits the user and action pairs tracked at once. Further
	// denials are not logged.
	maxDenialKeys = 1000

	// maxDenialTargets limits the targets tracked at once for each pair. Further
	// denials are counted together, without a target.
	maxDenialTargets = 20
)

// denialFlushInterval is how often counts of repeated access denials are logged. It is
// under a minute because the audit log only merges entries within a minute.
const denialFlushInterval = 55 * time.Second

// record logs err if it is an access denial.
func (d *accessDenialLog) record(q *apiRequest, err error) {
	if !errors.Is(err, errForbidden) && !errors.Is(err, errReadOnly) && !errors.Is(err, errCrossOrigin) && !errors.Is(err, errUnauthorized) {
		return
	}
	key := denialDedupKey{q.callerKey(), q.route.action}
	target, first := d.count(key, deniedTarget(q.target))
	if !first {
		return
	}
	d.write(q, err, target, 1)
	if !internals.Node(d.sched).TryGo(func(ctx context.Context) { d.flushRepeats(ctx, q, err, key, target) }) {
		d.mu.Lock() // the scheduler is not running, so nothing would flush the entry
		d.forgetLocked(key, target)
		d.mu.Unlock()
	}
}

// count records an access denial, so that repeats can be logged together later. It
// returns the target name to log, and whether the denial is new and should be logged now.
// Once key has maxDenialTargets targets, further targets share the name "". Once
// maxDenialKeys keys are tracked, a denial with a new key is not logged.
func (d *accessDenialLog) count(key denialDedupKey, target string) (_ string, first bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	targets := d.repeats[key]
	if targets == nil {
		if len(d.repeats) >= maxDenialKeys {
			return "", false
		}
		targets = make(map[string]int)
		d.repeats[key] = targets
	}

	if _, tracked := targets[target]; !tracked && len(targets) >= maxDenialTargets {
		target = ""
	}
	n, tracked := targets[target]
	if tracked {
		n++
	}
	targets[target] = n
	return target, !tracked
}

// flushRepeats periodically logs the number of repeated access denials for a
// resource, until they stop. It flushes immediately on shutdown.
func (d *accessDenialLog) flushRepeats(ctx context.Context, q *apiRequest, reason error, key denialDedupKey, target string) {
	for {
		clock.Sleep(ctx, denialFlushInterval)
		n := d.takeRepeats(key, target)
		if n == 0 {
			return
		}
		d.write(q, reason, target, n) //nolint:contextcheck // logged even after cancellation
	}
}

// takeRepeats returns and resets the number of denials of target not yet logged. If
// that number is 0, it deletes the counter.
func (d *accessDenialLog) takeRepeats(key denialDedupKey, target string) int {
	d.mu.Lock()
	defer d.mu.Unlock()
	n := d.repeats[key][target]
	if d.repeats[key][target] = 0; n == 0 {
		d.forgetLocked(key, target)
	}
	return n
}

func (d *accessDenialLog) forgetLocked(key denialDedupKey, target string) {
	if delete(d.repeats[key], target); len(d.repeats[key]) == 0 {
		delete(d.repeats, key)
	}
}

func (d *accessDenialLog) write(q *apiRequest, reason error, target string, count int) {
	action := strings.ReplaceAll(string(q.route.action), "_", " ")
	if q.user != "" {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(q.ctx()), time.Second) // this delays the response
		defer cancel()
		if internals.Node(d.sched).Replica.RecordDenial(ctx, action, target, count) == nil {
			return
		}
	}
	internals.Node(d.sched).Logger().Warn("console request denied",
		keyUser, q.user, keyFrom, q.clientHost, keyAction, action, keyTarget, target, keyCount, count, keyReason, reason)
}

// deniedTarget returns the most specific name in a target. It is truncated,
// because the names in a denied request were never validated.
func deniedTarget(target Target) string {
	if !target.Run.IsZero() {
		return target.Run.String()
	}
	return fmt.Sprintf("%.255s", cmp.Or(target.Schedule, target.Queue, target.Node, target.Task, target.Tenant, target.Site))
}

const (
	keyPanic  = "panic"
	keyStack  = "stack"
	keyError  = "error"
	keyUser   = "user"
	keyFrom   = "from"
	keyAction = "action"
	keyTarget = "target"
	keyReason = "reason"
	keyCount  = "count"
)
