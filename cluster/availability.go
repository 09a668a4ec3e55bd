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

	"github.com/escapement-go/scheduler/internal/message"
)

// availabilityTracker records why a node is unavailable. [Status] reports the
// reason immediately; it is logged only if it persists.
type availabilityTracker struct {
	log *slog.Logger

	mu     sync.Mutex
	reason string    // "" if available
	next   time.Time // earliest time of the next warning
}

const (
	waitWarnDelay     = 2 * time.Second  // before the first warning
	electionWarnDelay = 10 * time.Second // the same when a quorum is reachable
	waitWarnInterval  = 30 * time.Second // between repeated warnings
)

// set records why the node is unavailable and reports whether the reason changed.
// It logs a warning once the node has been unavailable for timeout.
func (w *availabilityTracker) set(reason string, timeout time.Duration) (updated bool) {
	w.mu.Lock()
	defer w.mu.Unlock()

	now := time.Now()
	if w.reason == "" {
		w.next = now.Add(timeout)
	}
	updated, w.reason = w.reason != reason, reason

	if !now.Before(w.next) {
		w.next = now.Add(waitWarnInterval)
		w.log.Warn("node is unavailable", keyReason, reason)
	}
	return updated
}

func (w *availabilityTracker) clear() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.reason = ""
}

func (w *availabilityTracker) current() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.reason
}

type dialError struct {
	address string
	err     error
}

func (e *dialError) Error() string { return fmt.Sprintf("dial %s: %v", e.address, e.err) }

func (e *dialError) Unwrap() error { return e.err }

// describeUnreachable formats a dial error, as in "b at 10.0.0.2:7400: connection
// refused". id may be empty.
func describeUnreachable(id string, err error) string {
	var at string
	if dial, is := errors.AsType[*dialError](err); is {
		at, err = dial.address, dial.err
	}
	if op, is := errors.AsType[*net.OpError](err); is {
		err = op.Err
	}
	if call, is := errors.AsType[*os.SyscallError](err); is {
		err = call.Err
	}

	name := id
	if id != "" && at != "" {
		name += " at "
	}
	return name + at + ": " + err.Error()
}

func describeReachable(here, needed int, missing []string) string {
	slices.Sort(missing)
	return strings.Join(append([]string{fmt.Sprintf(message.NodesReachable, here, needed)}, missing...), "; ")
}
