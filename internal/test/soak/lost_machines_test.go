//go:build unix

package soak_test

import (
	"os"
	"path/filepath"
	"slices"
	"time"
)

const (
	// lostNode is a voter that executes runs and serves workers, but makes no calls.
	// Restarting the other nodes would hide their leaks.
	lostNode   = "d"
	lostWorker = "lost"

	countLosses = "kills of "
)

// A lossCycle kills one process at random times, and starts it again after an outage.
type lossCycle struct {
	id   string
	down bool
	next time.Time // of the next kill or start
}

// startLoadAndLoseLeader starts the load, and kills the leader under it. That happens
// before the first sample, since an election frees the dispatcher's memory. The leader
// makes calls only after its restart, so every acknowledged run stays tracked.
func (d *deployment) startLoadAndLoseLeader() {
	d.t.Helper()
	leader := d.do(findLeader, nodeIDs[0])[0].Leader
	if leader == "" {
		d.t.Fatal("the cluster has no leader")
	}
	d.do(startLoad, slices.DeleteFunc(slices.Clone(steadyIDs), func(id string) bool { return id == leader })...)
	time.Sleep(5*time.Second + upTo(d.rnd, 5*time.Second))

	d.kill(leader)
	time.Sleep(upTo(d.rnd, 15*time.Second))
	d.start(leader)
	if leader != lostNode {
		d.do(startLoad, leader)
	}
}

// loseMachines kills or restarts each process that is due. Some outages end before the
// process's session expires, and others long after.
func (d *deployment) loseMachines() {
	d.t.Helper()
	for _, c := range d.losses {
		switch {
		case time.Now().Before(c.next):
		case c.down:
			d.restore(c)
		default:
			d.kill(c.id)
			c.down = true
			c.next = time.Now().Add(upTo(d.rnd, pick(d.rnd, 3*time.Second, 45*time.Second)))
		}
	}
}

// restoreMachines starts the processes that are down.
func (d *deployment) restoreMachines() {
	d.t.Helper()
	for _, c := range d.losses {
		if c.down {
			d.restore(c)
		}
	}
}

func (d *deployment) kill(id string) {
	d.t.Helper()
	p := d.processes[id]
	if exited(p) {
		d.t.Fatalf("%s exited: %v", id, p.Err())
	}
	p.Kill()
	d.totals[countLosses+id]++
	d.t.Logf("%s killed %s", time.Now().Format(time.TimeOnly), id)
}

// restore starts a killed process. Half of the workers return without their disk.
func (d *deployment) restore(c *lossCycle) {
	d.t.Helper()
	if c.id == lostWorker && d.rnd.IntN(2) == 0 {
		if err := os.RemoveAll(filepath.Join(d.args.Dir, c.id)); err != nil {
			d.t.Fatal(err)
		}
	}
	d.start(c.id)
	c.down = false
	c.next = time.Now().Add(time.Minute + upTo(d.rnd, 2*time.Minute))
}
