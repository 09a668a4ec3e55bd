package dispatch

import (
	"slices"
	"strconv"

	"github.com/escapement-go/scheduler/store"
)

// strayLocks reports whether to search for abandoned distributed lock requests.
// Each request for a lock is a run that waits in the [store.Locks] queue. If the
// requesting process exits, that run stays until [readyQueue.dropLocks] cancels it.
func (b *readyQueue) strayLocks() bool {
	q := b.limits.queues[store.Locks]
	return b.strays && q != nil && q.partitions > 0
}

// dropLocks cancels the pending distributed lock requests of ended worker sessions.
// A request can be granted only to the session that made it.
func (b *readyQueue) dropLocks(e *logEntryBuilder) {
	stray := b.strayLocks()
	if b.strays = false; !stray {
		return
	}

	var gone []store.RunID
	for at, l := range b.partitions.all() {
		if at.queue != store.Locks || at.requires == nil || len(l.group.workers) > 0 {
			continue
		}
		own := slices.IndexFunc(at.requires.labels, func(l store.Pair) bool { return l.Key == store.SessionLabel })
		if own < 0 {
			continue // an application run in the lock queue
		}
		session, err := strconv.ParseUint(at.requires.labels[own].Value, 10, 64)
		if ses, ok := e.st.Session(session); err == nil && ok && !ses.Ended {
			continue // disconnected, but may reconnect
		}
		for w := range l.heaps() {
			for _, waits := range w.entries {
				gone = append(gone, waits.id)
			}
		}
	}
	slices.SortFunc(gone, store.RunID.Compare) // sorted for determinism
	for _, id := range gone {
		e.add(store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: id}})
	}
}
