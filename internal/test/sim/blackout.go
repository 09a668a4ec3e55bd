package sim

import (
	"context"
	"slices"
	"time"
)

// blackout cuts the power of all nodes at the worst moment. A bare majority that includes
// n stops syncing shortly before, loses those writes, and elects a leader before the
// others return. Anything acknowledged without a synced quorum is therefore lost.
func (w *simulation) blackout(ctx context.Context, n *node, b faultEvent, healUntil func(time.Time)) {
	at := slices.Index(w.nodes, n)
	nodes := slices.Concat(w.nodes[at:], w.nodes[:at])
	quorum := len(nodes)/2 + 1

	for _, n := range nodes[:quorum] {
		n.disk.Hang(true)
	}
	healUntil(time.Now().Add(b.amount))
	for _, n := range nodes {
		n.disk.loseWritesAtCrash()
		w.crash(n, true) //nolint:contextcheck // a process has its own context
		n.disk.Hang(false)
	}

	for _, group := range [][]*node{nodes[:quorum], nodes[quorum:]} {
		for _, n := range group {
			w.start(ctx, n)
		}
		healUntil(time.Now().Add(3 * time.Second))
	}
}
