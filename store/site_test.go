package store_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/escapement-go/scheduler/internal/test/thorough"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/storetest"
)

// Whatever else happens at a hub, only its site's report or removal ends a lease.
func TestLongSite_OnlyReportOrRemovalEndsLease(t *testing.T) {
	leases := 0
	for seed := range uint64(thorough.Rounds(t, 4, 20)) {
		g, rng := storetest.NewGenerator(seed), rand.New(rand.NewPCG(seed, 1))
		g.Leaps, g.Steps = true, true
		s, restarted := store.NewState(), newReplica(5)
		held := make(map[store.RunID]uint64)
		var log [][]byte

		for index := uint64(1); index <= 1200; index++ {
			b := g.Next(s)
			if index > 1 {
				addSite(t, rng, s, b)
			}
			log = append(log, encodeBatch(t, b))
			_, events := s.Apply(index, 1, decode(t, log[index-1]))
			g.Observe(index, events)

			releaseReported(held, b)
			for id, fence := range held {
				if r := s.LiveRun(id); r == nil || !r.AtSite() || r.Fence != fence {
					t.Fatalf("seed %d, index %d: run %v left its site", seed, index, id)
				}
			}
			for _, e := range events {
				if e.Kind == store.EventLeased && e.Run.AtSite() && s.Newest(e.Run) {
					held[e.Run.ID] = e.Fence
					leases++
				}
			}

			restarted.apply(t, index, log[index-1])
			if index%199 == 0 {
				restarted.restart(t, log)
			}
		}
		if s.Digest() != restarted.s.Digest() {
			t.Errorf("seed %d: digest %x, and %x with restarts", seed, s.Digest(), restarted.s.Digest())
		}
	}
	if leases < 40 {
		t.Errorf("only %d runs were leased to sites", leases)
	}
}

func releaseReported(held map[store.RunID]uint64, b *store.Batch) {
	for _, c := range b.Commands {
		if c.Kind == store.KindRemoveSite {
			clear(held)
		}
		for i := 0; c.Complete != nil && i < len(c.Complete.Reports); i++ {
			delete(held, c.Complete.Reports[i].Run)
		}
	}
}

// addSite makes half of b's runs, steps and schedules require a site, and opens or removes it.
func addSite(t *testing.T, rng *rand.Rand, s *store.State, b *store.Batch) {
	t.Helper()
	site, open := s.Site("berlin")
	labels := []store.Pair{{Key: store.SiteLabel, Value: "berlin"}}
	require := func(spec *store.Spec) *store.Spec {
		spec = spec.Copy()
		if spec.PauseOnFailure == 0 && rng.IntN(2) == 0 {
			spec.Labels = labels
		}
		return spec
	}

	for _, c := range b.Commands {
		var specs [][]byte
		switch {
		case c.Lease != nil:
			b.Commands = append(b.Commands, store.Command{Kind: store.KindLease, Lease: &store.Lease{Session: site.ID, Runs: c.Lease.Runs}})
		case c.Enqueue != nil:
			specs = c.Enqueue.Specs
		case c.Steps != nil:
			specs = c.Steps.Specs
		case c.Schedule != nil:
			c.Schedule.Schedule.Spec = require(c.Schedule.Schedule.Spec)
		}
		for i, raw := range specs {
			if spec, err := new(store.Specs).Intern(raw); err == nil {
				specs[i] = require(spec).Encode()
			}
		}
	}

	claim := &store.ClaimRuns{Session: site.ID}
	for r := range s.ScanRuns() {
		if r.State == store.Running && r.Fence%2 == 0 {
			claim.Leases = append(claim.Leases, store.HubLease{Run: r.ID, Fence: r.Fence})
		}
	}
	b.Commands = slices.Insert(b.Commands, 0, store.Command{Kind: store.KindClaimRuns, Claim: claim})

	if !open {
		binding := &store.SiteBinding{Cluster: fmt.Sprint(s.Meta().Index)}
		b.Commands = append(b.Commands, store.Command{Kind: store.KindOpenSession, Open: &store.OpenSession{Node: "berlin", Labels: labels, Site: binding}})
	} else if rng.IntN(200) == 0 {
		b.Commands = append(b.Commands, store.Command{Kind: store.KindRemoveSite, RemoveSite: "berlin"})
	}
}
