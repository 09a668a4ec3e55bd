package sim

import (
	"context"
	"slices"
	"time"
)

// readyTimeout is how long the operator waits for a node to report ready.
const readyTimeout = time.Minute

// replaceAll simulates an operator who replaces every node with an empty one, in
// random order. The operator moves on as soon as the new node reports Health.OK,
// without checking that it is a Raft voter. Waits use sleepUntil so that faults
// injected earlier still end on time.
func (w *simulation) replaceAll(ctx context.Context, sleepUntil func(time.Time)) {
	if slices.ContainsFunc(w.nodes, func(n *node) bool { return n.impairments > 0 || !w.awaitReady(ctx, n, sleepUntil) }) {
		return
	}

	for _, i := range w.rng.Perm(len(w.nodes)) {
		n := w.nodes[i]
		if w.rng.IntN(2) == 0 {
			_, _ = w.shutdown(n, 5*time.Second) //nolint:contextcheck // a process has its own context
		}
		w.crash(n, true) //nolint:contextcheck // a process has its own context
		n.disk.Wipe()
		n.joins = w.rng.IntN(2) == 0
		w.rec.logf(n.id, "--- replaced")
		w.start(ctx, n)
		if !w.awaitReady(ctx, n, sleepUntil) {
			return
		}
		w.joins++
	}
}

// awaitReady polls a node's health until it is OK. On timeout it records a
// violation and returns false.
func (w *simulation) awaitReady(ctx context.Context, n *node, sleepUntil func(time.Time)) bool {
	ctx, cancel := context.WithTimeout(ctx, readyTimeout)
	defer cancel()
	for !n.live.s.Health(ctx).OK {
		sleepUntil(time.Now().Add(5 * time.Millisecond))
		if ctx.Err() != nil {
			w.rec.failf(n.id, "node is not ready after %v: %q", readyTimeout, n.live.s.Health(ctx).Reasons)
			return false
		}
	}
	return true
}
