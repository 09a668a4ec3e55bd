package console

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"sync"
	"time"
)

// refusals write down who was refused what: in the audit log, or in the application's log if nobody knows who it was. The first time
// counts at once. What the same user is refused again within a minute is one row, with its number, so nobody fills the log.
type refusals struct {
	mu   sync.Mutex // guards more
	more map[refusal]int
}

type refusal struct {
	user   string
	action Action
}

// mostRefusals bounds how many kinds are counted at a time. More of them are not written down: somebody tries names.
const mostRefusals = 1000

// sameRow is for how long refusals are gathered; a little less than the minute in which the audit log adds to a row.
const sameRow = 55 * time.Second

// refused notes that a call was answered with an error, if that means that somebody may not do this.
func (a *api) refused(q *request, err error) {
	if !errors.Is(err, errForbidden) && !errors.Is(err, errReadOnly) && !errors.Is(err, errOrigin) && !errors.Is(err, errUnauthorized) {
		return
	}
	key := refusal{cmp.Or(q.user, q.from), q.route.action}
	f := &a.refusals
	f.mu.Lock()
	_, lately := f.more[key]
	room := len(f.more) < mostRefusals
	switch {
	case lately:
		f.more[key]++
	case room:
		if f.more == nil {
			f.more = make(map[refusal]int)
		}
		f.more[key] = 0
	}
	f.mu.Unlock()

	if lately || !room {
		return
	}
	a.writeRefusals(q, err, 1)
	if !behind.Node(a.s).While(func(ctx context.Context) { a.laterRefusals(ctx, q, err, key) }) {
		f.mu.Lock() // the scheduler does not run, and nobody would write it down later
		delete(f.more, key)
		f.mu.Unlock()
	}
}

// laterRefusals writes down after a while what has come meanwhile, until nothing comes any more. What has come when the scheduler
// shuts down is written at once.
func (a *api) laterRefusals(ctx context.Context, q *request, reason error, key refusal) {
	wait := time.NewTicker(sameRow)
	defer wait.Stop()
	for {
		select {
		case <-wait.C:
		case <-ctx.Done():
		}
		n := a.refusals.take(key)
		if n == 0 {
			return
		}
		a.writeRefusals(q, reason, n) //nolint:contextcheck // it is written down, though ctx may have ended
	}
}

// take returns how often a refusal has come since it was last taken. One that has not come is forgotten.
func (f *refusals) take(key refusal) int {
	f.mu.Lock()
	defer f.mu.Unlock()
	n := f.more[key]
	if f.more[key] = 0; n == 0 {
		delete(f.more, key)
	}
	return n
}

func (a *api) writeRefusals(q *request, reason error, times int) {
	action := strings.ReplaceAll(string(q.route.action), "_", " ")
	target := cmp.Or(q.on.Schedule, q.on.Queue, q.on.Node, q.on.Task)
	if !q.on.Run.IsZero() {
		target = q.on.Run.String()
	}
	if q.user != "" {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(q.ctx()), time.Second) // who is refused does not wait for long
		defer cancel()
		if behind.Refuse(ctx, a.s, action, target, times) == nil {
			return
		}
	}
	behind.Node(a.s).Logger().Warn("console refused a request",
		keyUser, q.user, keyFrom, q.from, keyAction, action, keyTarget, target, keyCount, times, keyReason, reason)
}

// The keys of the console's only line in a log.
const (
	keyUser   = "user"
	keyFrom   = "from"
	keyAction = "action"
	keyTarget = "target"
	keyReason = "reason"
	keyCount  = "count"
)
