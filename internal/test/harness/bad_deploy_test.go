//go:build unix

package harness_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/thorough"
)

// defaultAttempts is the limit that a run has without the edition.
const defaultAttempts = 25

// Three nodes and a remote worker are rolled to a release with bugs, and later to its fix.
// No operator acts, yet every paid order ships once and none is refunded.
func TestLongBadDeploy_ShipsEveryOrderOnce(t *testing.T) {
	t.Parallel()
	d := newDeployment(t)
	d.role, d.release = "shop", "good"
	d.start("", processIDs...)
	rollOut := func(release string) {
		d.release = release
		for _, id := range processIDs {
			d.restart("", id)
		}
	}

	runs, want := make(map[string]scheduler.RunID), make(map[string]int)
	for n := range thorough.Rounds(t, 2*len(shopBugs), 200) {
		order, onWorker := fmt.Sprintf("%s-%d", shopBugs[n%len(shopBugs)], n), n%2 == 0
		runs[order] = scheduler.NewRunID()
		d.query("a", fmt.Sprintf("/order?run=%v&order=%s&remote=%t", runs[order], order, onWorker), new(any))
		want[strconv.Quote("charge "+order)], want[strconv.Quote("ship "+order)] = 1, 1
	}
	d.awaitOrders("wait to be packed", len(runs), func(r unfinishedRun) bool { return r.Step == "packed" })

	rollOut("bad")
	for _, id := range runs {
		d.query("b", fmt.Sprintf("/pack?run=%v", id), new(any))
	}
	d.awaitOrders("have met their bug", len(runs), func(r unfinishedRun) bool {
		incompatible := strings.Contains(r.Input, "step-renamed") || strings.Contains(r.Input, "version-removed")
		return r.Failures > defaultAttempts || incompatible && r.Step == "" && r.Error != ""
	})

	rollOut("fixed")
	d.awaitOrders("are unfinished", 0, func(unfinishedRun) bool { return true })
	for _, id := range processIDs {
		d.stop(id) // delivers its last reports
	}
	if diff := cmp.Diff(want, d.recordedEffects()); diff != "" {
		t.Errorf("side effects (-want +got):\n%s", diff)
	}
}

// awaitOrders waits until exactly want unfinished runs match. That can take minutes on a busy
// machine, because a worker replays each incompatible run 150 times before it stops the run.
func (d *deployment) awaitOrders(what string, want int, matches func(unfinishedRun) bool) {
	d.t.Helper()
	err := retryFor(d.t.Context(), testTimeout, func() error {
		var runs []unfinishedRun
		if err := d.request("c", "/unfinished", &runs); err != nil {
			return err
		}
		got := 0
		for _, r := range runs {
			if matches(r) {
				got++
			}
		}
		if got != want {
			return fmt.Errorf("%d orders %s, want %d: %+.2000v", got, what, want, fmt.Sprint(runs))
		}
		return nil
	})
	if err != nil {
		d.t.Fatal(err)
	}
}
