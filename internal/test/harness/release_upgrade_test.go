//go:build unix

package harness_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/harness"
	"github.com/escapement-go/scheduler/store"
)

// Three nodes and a remote worker built from a release are upgraded one at a
// time under load. All shutdowns are graceful, so every side effect must happen
// exactly once.
func TestUpgrade_FromRelease(t *testing.T) {
	commits := strings.Fields(os.Getenv("ESCAPEMENT_UPGRADE_FROM"))
	if len(commits) == 0 {
		t.Skip("builds releases from Git history; run make upgrade-test")
	}
	for _, commit := range commits {
		t.Run(commit, func(t *testing.T) { upgradeFrom(t, commit) })
	}
}

func upgradeFrom(t *testing.T, commit string) {
	released, current := buildVersions(t, commit)
	d := deploy(t, released)
	load := startUpgradeLoad(d)
	level := d.health(d.withRole("leader", nodeIDs)).Level

	phase := func(name string, running []string) {
		t.Helper()
		t.Logf("%s (format level %d)", name, level)
		load.exercise(running)
		for _, id := range without(running, workerID) {
			if got := d.health(id).Level; got != level {
				t.Fatalf("%s: node %s is at format level %d, want %d", name, id, got, level)
			}
		}
	}
	phase("all processes on the release", processIDs)

	first := d.withRole("follower", nodeIDs)
	d.restart(current, first)
	phase("one follower upgraded", processIDs)

	last := d.withRole("follower", without(nodeIDs, first))
	d.restart(current, without(nodeIDs, first, last)[0])
	for d.withRole("leader", nodeIDs) == last {
		d.restart(released, last)
	}
	phase("upgraded leader with an old follower", processIDs)

	d.stop(last)
	phase("last old node stopped", without(processIDs, last))

	d.start(current, last)
	level = store.FormatLevel
	d.eventually(func() error {
		if got := d.health(last).Level; got != level {
			return fmt.Errorf("format level = %d after upgrading every node, want %d", got, level)
		}
		return nil
	})
	phase("all nodes upgraded, old worker", processIDs)

	d.restart(current, workerID)
	phase("all processes upgraded", processIDs)
	load.verify()
}

func without(ids []string, excluded ...string) []string {
	return slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return slices.Contains(excluded, id) })
}

// A submission is a run of a plain job or of the order workflow.
type submission struct {
	id, task string
	approve  bool // the value of the workflow's signal
}

// newSubmissions returns one submission of every kind.
func newSubmissions() (all []submission) {
	for _, site := range []string{"node", "worker"} {
		all = append(all,
			submission{scheduler.NewRunID().String(), site + ".job", true},
			submission{scheduler.NewRunID().String(), site + ".order", true},
			submission{scheduler.NewRunID().String(), site + ".order", false})
	}
	return all
}

func (s submission) isWorkflow() bool { return strings.HasSuffix(s.task, ".order") }

// expected returns the run's final state and its side effects, in order.
func (s submission) expected() (state scheduler.RunState, effects []string) {
	switch {
	case !s.isWorkflow():
		return scheduler.Succeeded, []string{"job " + s.id}
	case s.approve:
		return scheduler.Succeeded, []string{"reserve " + s.id, "ship " + s.id}
	default:
		return scheduler.Failed, []string{"reserve " + s.id, "release " + s.id}
	}
}

// upgradeLoad submits work to a deployment and checks the outcome.
type upgradeLoad struct {
	d    *deployment
	stop func()                      // stops the background load and waits for it
	held [upgradePhases][]submission // workflows to be signaled, by phase
	next int                         // index of the next phase

	mu        sync.Mutex
	submitted []submission
}

const upgradePhases = 6

// startUpgradeLoad starts a client that keeps submitting during restarts.
func startUpgradeLoad(d *deployment) *upgradeLoad {
	ctx, cancel := context.WithCancel(d.t.Context())
	var client sync.WaitGroup
	l := &upgradeLoad{d: d, stop: func() { cancel(); client.Wait() }}
	d.t.Cleanup(l.stop)
	client.Go(func() {
		for harness.Sleep(ctx, 50*time.Millisecond) == nil {
			l.signal(l.enqueue(processIDs...), processIDs...)
		}
	})
	return l
}

// send retries a request on randomly chosen processes until one accepts it.
func (l *upgradeLoad) send(path string, via []string) {
	err := retry(l.d.t.Context(), func() error { return l.d.request(via[rand.IntN(len(via))], path, new(any)) })
	if err != nil {
		l.d.t.Error(err)
	}
}

func (l *upgradeLoad) enqueue(via ...string) []submission {
	batch := newSubmissions()
	for _, s := range batch {
		l.send("/enqueue?run="+s.id+"&task="+s.task, via)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.submitted = append(l.submitted, batch...)
	return batch
}

func (l *upgradeLoad) signal(batch []submission, via ...string) {
	for _, s := range batch {
		if s.isWorkflow() {
			l.send(fmt.Sprintf("/signal?run=%s&approve=%t", s.id, s.approve), via)
		}
	}
}

// complete signals a batch and waits for all of its side effects.
func (l *upgradeLoad) complete(batch []submission, via ...string) {
	l.signal(batch, via...)
	l.d.eventually(func() error {
		recorded := l.d.recordedEffects()
		for _, s := range batch {
			_, effects := s.expected()
			if last := effects[len(effects)-1]; recorded[last] == 0 {
				return fmt.Errorf("task %s: side effect %q is missing", s.task, last)
			}
		}
		return nil
	})
}

// phaseDuration is the minimum length of a phase. It gives a leader time to
// notice a stopped node, and to raise the format level by mistake.
const phaseDuration = 4 * time.Second

// exercise runs one phase. It completes every kind of work through each running
// process, and leaves workflows waiting for a signal from each later phase.
func (l *upgradeLoad) exercise(running []string) {
	end := time.After(phaseDuration)
	l.complete(l.held[l.next], running...)
	l.next++
	for later := l.next; later < upgradePhases; later++ {
		l.held[later] = append(l.held[later], l.enqueue(running...)...)
	}
	for _, id := range running {
		l.complete(l.enqueue(id), id)
	}
	<-end
}

// upgradeSchedules holds the period of each schedule in testdata/upgrade.
var upgradeSchedules = map[string]time.Duration{"interval": 250 * time.Millisecond, "cron": time.Second}

// verify stops the load and checks runs, ticks and side effects.
func (l *upgradeLoad) verify() {
	d, t := l.d, l.d.t
	l.stop()
	for schedule := range upgradeSchedules {
		d.query("a", "/pause?schedule="+schedule, new(any))
	}

	runs := l.finishedRuns("a")
	for _, id := range without(nodeIDs, "a") {
		if diff := cmp.Diff(runs, l.finishedRuns(id)); diff != "" {
			t.Errorf("replicas diverged (-a +%s):\n%s", id, diff)
		}
	}

	want := make(map[string]int)
	for _, s := range l.submitted {
		state, effects := s.expected()
		if got := runs[s.id]; got.State != state || state == scheduler.Succeeded && got.Result != s.id {
			t.Errorf("run %s of %s: got %+v, want state %v", s.id, s.task, got, state)
		}
		for _, effect := range effects {
			want[effect] = 1
		}
	}
	for schedule, period := range upgradeSchedules {
		for _, run := range l.tickRuns(schedule, period) {
			want["tick "+run] = 1
		}
	}

	for _, p := range d.processes {
		p.Kill() // returns once all of its reports have been read
	}
	if diff := cmp.Diff(want, d.recordedEffects()); diff != "" {
		t.Errorf("side effects (-want +got):\n%s", diff)
	}
	t.Logf("verified %d runs and %d side effects", len(runs), len(want))
}

// runSummary holds the fields of a run on which all replicas must agree.
type runSummary struct {
	ID, Task, Parent, Step, Error string
	State                         scheduler.RunState
	Attempt, Fence                uint64
	Finished                      time.Time
	Result                        any
}

// finishedRuns waits until all runs on a node are final and returns them by ID.
func (l *upgradeLoad) finishedRuns(id string) map[string]runSummary {
	byID := make(map[string]runSummary)
	l.d.eventually(func() error {
		var runs []runSummary
		l.d.query(id, "/runs", &runs)
		for _, r := range runs {
			if r.Finished.IsZero() {
				return fmt.Errorf("run is unfinished on node %s: %+v", id, r)
			}
			byID[r.ID] = r
		}
		return nil
	})
	return byID
}

// tickRuns checks that a schedule's ledger has one tick per period, and returns
// the IDs of the runs that the ticks started.
func (l *upgradeLoad) tickRuns(schedule string, period time.Duration) (runs []string) {
	t := l.d.t
	var ticks []struct {
		Nominal time.Time
		Run     string
	}
	l.d.query("a", "/ticks?schedule="+schedule, &ticks)
	for i, tick := range ticks {
		if i > 0 && tick.Nominal.Sub(ticks[i-1].Nominal).Round(period) != period {
			t.Errorf("schedule %s: tick %v follows %v, want one every %v", schedule, tick.Nominal, ticks[i-1].Nominal, period)
		}
		if tick.Run != "" {
			runs = append(runs, tick.Run)
		}
	}
	if want := int((upgradePhases - 1) * phaseDuration / period); len(ticks) < want || len(runs) == 0 {
		t.Errorf("schedule %s: got %d ticks and %d runs, want at least %d ticks, with runs", schedule, len(ticks), len(runs), want)
	}
	return runs
}
