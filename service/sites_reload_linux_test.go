package service_test

import (
	"maps"
	"slices"
	"syscall"
	"testing"
)

// SIGHUP may be meant for another file, so it must not send a cut one to every site.
func TestLongSiteProcesses_SIGHUPServesNoCutFile(t *testing.T) {
	f := startFleet(t, `{id: nightly, task: work, every: 24h}`)
	ids := func() []string { return slices.Sorted(maps.Keys(f.shop.schedules())) }

	const cut = "schedules:\n- task: work\n  every: 24h\n  id: night"
	f.write("default.yaml", cut)
	for _, n := range f.hub.nodes {
		n.process.Signal(syscall.SIGHUP)
	}
	f.shop.awaitProblem("hub_schedules_rejected", "")
	wantEqual(t, "schedules", ids(), []string{"nightly"})

	f.write("default.yaml", cut+"\n")
	awaitEqual(t, "schedules", []string{"night"}, ids)
}
