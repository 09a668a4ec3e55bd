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

// waiting is what a node lacks to take part in its cluster. [Status] has it at once, and the
// log once it has lasted for a while: most of it is over within a second.
type waiting struct {
	log *slog.Logger

	mu   sync.Mutex // guards all below
	why  string     // "": nothing
	next time.Time  // when the log says so, unless it is over by then
}

const (
	complainAfter = 2 * time.Second  // how long something is lacking before the log says so
	electedWithin = 10 * time.Second // the same if those who are here can elect a leader: on a busy machine that takes a while
	repeatAfter   = 30 * time.Second // after how long the log repeats it
)

// set notes what the node waits for. The log says so if that still lasts after a while, which counts from when the node began to
// lack something. It reports whether that is news.
func (w *waiting) set(why string, patience time.Duration) (news bool) {
	w.mu.Lock()
	defer w.mu.Unlock()

	now := time.Now()
	if w.why == "" {
		w.next = now.Add(patience)
	}
	news, w.why = w.why != why, why

	if !now.Before(w.next) {
		w.next = now.Add(repeatAfter)
		w.log.Warn("the node takes no part now", keyReason, why)
	}
	return news
}

// none notes that the node takes part.
func (w *waiting) none() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.why = ""
}

func (w *waiting) now() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.why
}

// A dialError says why a node could not be reached, or has refused.
type dialError struct {
	address string
	err     error
}

func (e *dialError) Error() string { return fmt.Sprintf("dial %s: %v", e.address, e.err) }

func (e *dialError) Unwrap() error { return e.err }

// away says in a few words why a node does not answer: "b at 10.0.0.2:7400: connection
// refused". The ID may be "".
func away(id string, err error) string {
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

	who := id
	if id != "" && at != "" {
		who += " at "
	}
	return who + at + ": " + err.Error()
}

// count says how many of those who are needed are here, and why the others are not.
func count(here, needed int, missing []string) string {
	slices.Sort(missing)
	return strings.Join(append([]string{fmt.Sprintf(message.NodesReachable, here, needed)}, missing...), "; ")
}
