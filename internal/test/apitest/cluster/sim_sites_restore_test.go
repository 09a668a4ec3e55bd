package cluster_test

import (
	"bytes"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/backup"
	"github.com/escapement-go/scheduler/internal/node/storageops"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/sim"
	"github.com/escapement-go/scheduler/internal/test/thorough"
	"github.com/escapement-go/scheduler/store"
)

// Sites return to disk snapshots and the hub to backups, while links break and nodes die.
// Every run is at-most-once, and must finish without a second execution.
func TestLongSim_SiteRestores(t *testing.T) {
	for _, seed := range seeds(t) {
		synctest.Test(t, func(t *testing.T) {
			w := &restoreSimulation{siteSimulation: newSiteSimulation(t, seed, 1), unstarted: make(map[scheduler.RunID]int)}
			defer w.close()
			restores := []func(){w.restoreHub, func() { w.restoreSite(false) }, func() { w.restoreSite(true) }}
			for range thorough.Rounds(t, 1, 4) {
				for _, i := range w.rng.Perm(len(restores)) {
					restores[i]()
					w.heal()
					w.found.await(11*time.Minute, w.unfinishedWork)
					w.checkExecutions()
				}
			}
			w.report(seed, w.found)
		})
	}
}

type restoreSimulation struct {
	*siteSimulation
	found     siteViolations
	restored  string                  // the last restore
	unstarted map[scheduler.RunID]int // 1 if a snapshot has the run before its start, which allows a repeat
}

func (w *restoreSimulation) hubScheduler() *scheduler.Scheduler { return w.hub.leader().process.s }

// enqueue adds runs over a few seconds, which are due after up to delay.
func (w *restoreSimulation) enqueue(delay time.Duration) {
	for range 20 {
		time.Sleep(w.upTo(300 * time.Millisecond))
		sites := pickOne(w.rng, nil, nil, []string{"region"}, []string{"shop"}, []string{"region", "shop"})
		work := siteWork{Takes: pickOne(w.rng, 0, w.upTo(20*time.Second)), Failures: pickOne(w.rng, 0, 0, 1)}
		apitest.Enqueue(w.t, w.hubScheduler(), siteTask, work, scheduler.AtMostOnce(), scheduler.Requires("site", sites...), scheduler.In(w.upTo(delay)))
	}
}

// restoreSite loses a site's recent work. If it has reconnected since the snapshot, the hub
// refuses it until an operator frees its name.
func (w *restoreSimulation) restoreSite(reconnect bool) {
	site := pickOne(w.rng, w.sites...)
	w.restored = site.name
	w.enqueue(time.Second)
	time.Sleep(2 * time.Second)
	disks := w.snapshot(site)
	if reconnect {
		w.kill(site.leader())
		w.heal()
		time.Sleep(40 * time.Second)
	}

	w.enqueue(time.Second)
	w.setLink(site, pickOne(w.rng, wanLink, cutLink, lossyLink), wanLink)
	w.enqueue(time.Millisecond)
	w.logf("--- restore %s", site.name)
	for i, n := range site.nodes {
		w.kill(n)
		n.disk = disks[i]
	}
	w.heal()
	time.Sleep(time.Minute)

	refused := false
	for _, p := range w.hubScheduler().Health(w.t.Context()).Problems {
		refused = refused || p.Kind == "site_refused" && strings.HasPrefix(p.Subject, site.name)
	}
	if refused {
		apitest.NoError(w.t, w.hubScheduler().RemoveSite(w.t.Context(), site.name))
	} else if reconnect {
		w.found.addf("%s was not refused", site.name)
	}
	w.enqueue(time.Second)
}

func (w *restoreSimulation) snapshot(site *simCluster) (disks []*sim.Disk) {
	synctest.Wait()
	for _, n := range site.nodes {
		disk, err := n.disk.Snapshot()
		apitest.NoError(w.t, err)
		disks = append(disks, disk)
	}

	w.mu.Lock()
	defer w.mu.Unlock()
	site.view(&w.found, func(st *store.State) {
		for l := range st.HubLeases() {
			if id := scheduler.RunID(l.Run); len(w.executions[id]) == 0 {
				w.unstarted[id] = 1
			}
		}
	})
	return disks
}

// restoreHub restores a backup with pending runs that have started since. One site returns
// late, and the hub crashes before that.
func (w *restoreSimulation) restoreHub() {
	w.restored = "the hub"
	w.enqueue(15 * time.Second)
	w.enqueue(15 * time.Second)
	var data bytes.Buffer
	apitest.NoError(w.t, w.hubScheduler().Backup(w.t.Context(), &data))
	time.Sleep(5 * time.Second)
	w.enqueue(time.Second)

	w.logf("--- restore the hub")
	n := w.hub.nodes[0]
	w.kill(n)
	n.disk = sim.NewDisk(w.rng.Uint64(), time.Millisecond, 10*time.Millisecond)
	disk := n.disk.Mount()
	log, err := disk.OpenLog()
	apitest.NoError(w.t, err)
	_, err = storageops.RestoreInto(w.t.Context(), disk.OpenStorage(nil), log, &backup.RestorePlan{Snapshot: io.NopCloser(&data)}, n.id)
	apitest.NoError(w.t, err)

	late := w.rng.IntN(2)
	w.setLink(w.sites[late], cutLink, cutLink)
	w.setLink(w.sites[1-late], pickOne(w.rng, wanLink, lossyLink), wanLink)
	w.startNodes()
	time.Sleep(w.upTo(15 * time.Second))
	w.kill(n)
	w.startNodes()
	time.Sleep(25 * time.Second)
}

func (w *restoreSimulation) checkExecutions() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.executions) < 20 {
		w.found.addf("insufficient coverage: %d runs executed", len(w.executions))
	}
	for id, all := range w.executions {
		if len(all) > 1+w.unstarted[id] {
			w.found.addf("run %v: executed at %s, and at %s after a restore of %s", id, all[0].site, all[1].site, w.restored)
		}
	}
	clear(w.executions)
}
