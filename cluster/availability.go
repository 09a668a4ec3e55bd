package cluster

import (
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/message"
)

// nodeAvailabilityTracker records why a node is unavailable. [Status] reports the
// reason immediately; it is logged only if it persists.
type nodeAvailabilityTracker struct {
	log *slog.Logger

	mu          sync.Mutex
	reason      *health.Text // nil if available
	nextWarning time.Time    // earliest time of the next warning
}

const (
	waitWarnDelay     = 2 * time.Second  // before the first warning
	electionWarnDelay = 10 * time.Second // the same when a quorum is reachable
	waitWarnInterval  = 30 * time.Second // between repeated warnings
)

// set records why the node is unavailable and reports whether the reason changed.
// It logs a warning once the node has been unavailable for warnAfter.
func (t *nodeAvailabilityTracker) set(reason health.Text, warnAfter time.Duration) (updated bool) {
	t.mu.Lock()
	defer t.mu.Unlock()

	now := time.Now()
	if t.reason == nil {
		t.nextWarning = now.Add(warnAfter)
	}
	if updated = t.reason == nil || t.reason.English != reason.English; updated {
		t.reason = &reason
	}

	if !now.Before(t.nextWarning) {
		t.nextWarning = now.Add(waitWarnInterval)
		t.log.Warn("node is unavailable", keyReason, reason.English)
	}
	return updated
}

func (t *nodeAvailabilityTracker) clear() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.reason = nil
}

// current returns the reason, which is read-only, or nil.
func (t *nodeAvailabilityTracker) current() *health.Text {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.reason
}

type dialError struct {
	address string
	err     error
}

func (e *dialError) Error() string { return fmt.Sprintf("dial %s: %v", e.address, e.err) }

func (e *dialError) Unwrap() error { return e.err }

// describeUnreachable formats a dial error, as in "b at 10.0.0.2:7400: connection
// refused". id may be empty.
func describeUnreachable(id string, err error) health.Text {
	var address string
	if dial, ok := errors.AsType[*dialError](err); ok {
		address, err = dial.address, dial.err
	}
	if op, ok := errors.AsType[*net.OpError](err); ok {
		err = op.Err
	}
	if syscallErr, ok := errors.AsType[*os.SyscallError](err); ok {
		err = syscallErr.Err
	}

	name := id
	if id != "" && address != "" {
		name += " at "
	}
	return health.Plain(name + address + ": " + err.Error())
}

func describeReachable(reachable, needed int, missing []health.Text) health.Text {
	return health.Join(slices.Insert(sortTexts(missing), 0, health.Detail(message.NodesReachable, reachable, needed))...)
}

func sortTexts(texts []health.Text) []health.Text {
	slices.SortFunc(texts, func(a, b health.Text) int { return strings.Compare(a.English, b.English) })
	return texts
}
