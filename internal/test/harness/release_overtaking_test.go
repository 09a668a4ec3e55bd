//go:build unix

package harness_test

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
)

// lastWithoutOvertaking is the commit of 0.9.0.
const lastWithoutOvertaking = "ccd718cc"

// In a cluster of two releases, the leader's decides the order. The worker stays on the old one.
func TestUpgrade_FromReleaseWithoutOvertaking(t *testing.T) {
	if !slices.Contains(strings.Fields(os.Getenv("ESCAPEMENT_UPGRADE_FROM")), lastWithoutOvertaking) {
		t.Skip("builds 0.9.0 from Git history; run make upgrade-test")
	}
	released, current := buildVersions(t, lastWithoutOvertaking)
	d := deploy(t, released)
	q := &heldQueue{d: d, via: "a", runs: make(map[string]string)}
	for i := range 8 {
		q.enqueue(fmt.Sprint("bulk", i), false)
	}
	q.enqueue("urgent0", true)
	q.enqueue("urgent1", true)
	q.wantStarts("bulk0", "bulk1", "bulk2", "bulk3")

	t.Log("old leader")
	q.replace("bulk0", "bulk4")

	t.Log("new leader with an old follower")
	d.restart(current, "b")
	d.restart(current, "c")
	for d.withRole("leader", nodeIDs) == "a" {
		d.restart(released, "a")
	}
	q.replace("bulk1", "urgent0")
	q.replace("bulk2", "bulk5") // the quarter is full

	t.Log("old leader after the new one crashed")
	leader := d.withRole("leader", nodeIDs)
	d.restart(released, without(nodeIDs, "a", leader)[0])
	d.processes[leader].Kill()
	d.withRole("leader", without(nodeIDs, leader))
	q.replace("urgent0", "bulk6")
	q.replace("bulk3", "bulk7")
	q.replace("bulk4", "urgent1")
}

// A heldQueue has a limit of four, and its runs execute until they are canceled.
type heldQueue struct {
	d       *deployment
	via     string            // the node that receives the calls
	runs    map[string]string // IDs by key
	started []string
}

func (q *heldQueue) enqueue(key string, urgent bool) {
	q.d.t.Helper()
	var id string
	q.d.query(q.via, fmt.Sprintf("/hold?key=%s&urgent=%t", key, urgent), &id)
	q.runs[key] = id
}

// replace cancels a run, and checks which one takes its place.
func (q *heldQueue) replace(key, want string) {
	q.d.t.Helper()
	q.d.query(q.via, "/cancel?run="+q.runs[key], new(any))
	q.wantStarts(want)
}

// wantStarts waits for further runs to start, and checks that no others have.
func (q *heldQueue) wantStarts(keys ...string) {
	q.d.t.Helper()
	q.started = append(q.started, keys...)
	slices.Sort(q.started)

	var got []string
	q.d.eventually(func() error {
		got = nil
		for effect, n := range q.d.recordedEffects() {
			if key, ok := strings.CutPrefix(effect, "hold "); ok {
				got = append(got, slices.Repeat([]string{key}, n)...)
			}
		}
		if len(got) < len(q.started) {
			return fmt.Errorf("started runs: got %q, want %q", got, q.started)
		}
		return nil
	})
	slices.Sort(got)
	if !slices.Equal(got, q.started) {
		q.d.t.Fatalf("started runs: got %q, want %q", got, q.started)
	}
}
