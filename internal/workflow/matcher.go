package workflow

import (
	"errors"
	"fmt"
	"hash/fnv"
	"maps"
	"reflect"
	"slices"
	"sync"

	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// A replay cannot call the Is method of an inline step's error, because the value
// is gone. The targets that the method accepted are recorded instead, like any
// other outcome that the handler has observed.

// An errorMatcher is an error with an Is method.
type errorMatcher interface{ Is(target error) bool }

// hasStandardTargets reports whether the Is method of type t accepts nothing but
// standardTargets, wrapped errors, and errors of the same type and message.
func hasStandardTargets(t reflect.Type) bool {
	return slices.Contains([]string{
		"syscall", "internal/poll", "net", "net/http", "google.golang.org/grpc/internal/status",
		reflect.TypeFor[worker.Execution]().PkgPath(),
	}, t.PkgPath())
}

// A matchLog holds the successful errors.Is calls on a run's [trackedError]
// values, as hashes. It has its own lock, since the [Flow] inspects errors too.
type matchLog struct {
	mu      sync.Mutex
	saved   set[uint64]
	unsaved map[uint64]store.RunID // to the failed step
}

// track wraps err, the original or replayed error of an inline step, if its
// record does not determine the result of errors.Is.
func (l *matchLog) track(err error, step store.RunID, record *recordedError) error {
	if !record.hasCustomIs() {
		return err
	}
	return &trackedError{err, step, record, l}
}

// pending returns the matches that must be written before the handler acts on them.
func (l *matchLog) pending() []uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.unsaved) == 0 {
		return nil
	}
	return slices.Sorted(maps.Keys(l.unsaved))
}

// commit records that the given matches are stored.
func (l *matchLog) commit(matches []uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, match := range matches {
		l.saved.add(match)
		delete(l.unsaved, match)
	}
}

// discard drops the unsaved matches of steps that will execute again.
func (l *matchLog) discard(steps set[store.RunID]) {
	l.mu.Lock()
	defer l.mu.Unlock()
	maps.DeleteFunc(l.unsaved, func(_ uint64, step store.RunID) bool { return steps[step] })
}

// A trackedError wraps the error of an inline step, to record and replay the
// results of its custom Is methods.
type trackedError struct {
	error
	step   store.RunID
	record *recordedError
	log    *matchLog
}

func (e *trackedError) Unwrap() error { return e.error }

func (e *trackedError) Is(target error) bool {
	if errors.Is(e.record, target) {
		return true
	}
	matches, key, l := errors.Is(e.error, target), matchKey(e.step, target), e.log

	l.mu.Lock()
	defer l.mu.Unlock()
	if matches && !l.saved[key] {
		if l.unsaved == nil {
			l.unsaved = make(map[uint64]store.RunID)
		}
		l.unsaved[key] = e.step
	}
	return matches || l.saved[key]
}

// matchKey identifies a target tested against a step's error. It is a storage format.
func matchKey(step store.RunID, target error) uint64 {
	h, key := fnv.New64a(), keyOf(target)
	h.Write(fmt.Appendf(step[:], "%s\x00%s", key.Type, key.Text))
	return h.Sum64()
}
