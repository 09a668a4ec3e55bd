//go:build unix

package soak_test

import (
	"encoding/json"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/test/harness"
	"github.com/escapement-go/scheduler/internal/test/testmain"
)

const (
	steadyWorker   = "worker"   // stays up, so that its leaks can show
	deployedWorker = "deployed" // is replaced throughout the test

	// patience bounds every wait, including that for a run to finish. It is well below
	// the ten minutes after which the scheduler breaks some waits automatically.
	patience = 5 * time.Minute

	// A shorter soak has too few samples to show a trend, or the effect of retention.
	minTrendDuration = 3 * time.Minute

	// An episode of bad jobs takes several restarts, and a lost machine is noticed late.
	minFaultsDuration = 30 * time.Second

	samplesPerSoak    = 120
	samplesPerProfile = 10
)

var (
	nodeIDs   = []string{"a", "b", "c", lostNode}
	workerIDs = []string{cutWorker, deployedWorker, lostWorker, lostSite, steadyWorker}
	steadyIDs = []string{"a", "b", "c", steadyWorker}

	// diskTempDir is read before testmain can move temporary files into memory.
	diskTempDir = os.TempDir()
)

func TestMain(m *testing.M) {
	harness.Main(map[string]harness.SubprocessMainFunc{"soak": runProcess})
	testmain.Run(m)
}

func TestLongSoak_StaysHealthyAndLevelsOff(t *testing.T) {
	duration := soakDuration(t)
	seed := harness.EnvInt("ESCAPEMENT_SEED", int(time.Now().UnixNano()%math.MaxInt32))
	t.Logf("seed %d, duration %v", seed, duration)

	d := deploy(t, uint64(seed), customerCount(duration))
	d.do(addCustomers, nodeIDs[0])
	long := duration >= minTrendDuration
	if long {
		for range fillParts {
			d.do(fillTables, nodeIDs[0])
		}
	}
	if duration >= minFaultsDuration {
		d.startLoadAndLoseLeader()
	} else {
		d.do(startLoad, steadyIDs...)
	}
	d.do(startBilling, nodeIDs[0])
	history := d.observe(duration)
	if duration >= minFaultsDuration {
		for _, l := range d.links {
			l.Heal()
		}
		d.restoreMachines()
		d.finishBadJobs()
	}

	d.finishReleases()
	d.do(stopLoad, steadyIDs...)
	d.do(awaitIdle, nodeIDs[0], lostSite)
	d.do(checkCustomers, nodeIDs[0])
	d.do(checkBills, nodeIDs[0])
	totals := d.totals
	for _, r := range d.do(takeSample, steadyIDs...) {
		for name, n := range r.Sample.Counts {
			totals[name] += n
		}
	}
	for _, name := range slices.Sorted(maps.Keys(totals)) {
		t.Logf("%8d  %s", totals[name], name)
	}
	for _, id := range slices.Concat(workerIDs, nodeIDs) {
		d.stop(id)
	}

	if totals[countFinished+"succeeded"] == 0 {
		t.Error("no run succeeded")
	}
	if totals[countBills] == 0 {
		t.Error("no customer was billed")
	}
	if !long {
		t.Logf("trends are checked only in a soak of %v or more", minTrendDuration)
		return
	}
	for _, name := range []string{countDelegated, countDeleted, countPayments, countDigests} {
		if totals[name] == 0 {
			t.Errorf("there are no %s", name)
		}
	}
	for _, id := range steadyIDs {
		for _, r := range resources {
			early, late, ok := r.levelsOff(history[id])
			if t.Logf("%-6s %-10s early %6.1f, late %6.1f", id, r.name, early, late); !ok {
				t.Errorf("%s: %s grew from %.1f to %.1f", id, r.name, early, late)
			}
		}
	}
}

func soakDuration(t *testing.T) time.Duration {
	t.Helper()
	text := os.Getenv("ESCAPEMENT_SOAK")
	if text == "" {
		return 4 * time.Second
	}
	d, err := time.ParseDuration(text)
	if err != nil || d <= 0 {
		t.Fatalf("ESCAPEMENT_SOAK must be a positive duration such as 1h, got %q", text)
	}
	return d
}

// A deployment is the test's handle on its processes. Only the test's goroutine uses it.
type deployment struct {
	t         *testing.T
	args      processArgs // common to all processes
	rnd       *rand.Rand
	processes map[string]*child
	losses    []*lossCycle
	links     []*link
	totals    map[string]int // printed at the end
}

type child struct {
	*harness.Process
	replies chan report // holds one, since each command is awaited before the next
}

// deploy starts all processes and waits until they are ready.
func deploy(t *testing.T, seed uint64, customers int) *deployment {
	t.Helper()
	dir, err := os.MkdirTemp(diskTempDir, "soak") //nolint:usetesting // t.TempDir may be in memory, and is always removed
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("the data directories are in %s", dir)
			return
		}
		_ = os.RemoveAll(dir)
	})

	d := &deployment{
		t: t,
		args: processArgs{
			Dir: dir, Profiles: profileDir(t, dir), Customers: customers, Bills: filepath.Join(dir, "bills.jsonl"),
			Raft: make(map[string]string), GRPC: make(map[string]string), Proxies: make(map[string][]string),
		},
		rnd: rand.New(rand.NewPCG(seed, 0)), processes: make(map[string]*child),
		losses: []*lossCycle{{id: lostNode}, {id: lostWorker}, {id: lostSite}}, totals: make(map[string]int),
	}
	for _, id := range nodeIDs {
		d.args.Raft[id], d.args.GRPC[id] = harness.FreeAddress(), harness.FreeAddress()
	}
	t.Cleanup(func() {
		for _, id := range slices.Sorted(maps.Keys(d.processes)) {
			p := d.processes[id]
			if p.Kill(); t.Failed() {
				log := p.Log()
				t.Logf("end of the log of %s:\n%s", id, log[max(0, len(log)-32<<10):])
			}
		}
	})
	d.startLink(lostSite, 20*time.Second)
	d.startLink(cutWorker, longestWorkerOutage)
	d.start(nodeIDs...)
	d.start(workerIDs...)
	return d
}

// profileDir returns the directory for profiles: a new one in ESCAPEMENT_SOAK_PROFILES,
// which outlives the test, or else dataDir.
func profileDir(t *testing.T, dataDir string) string {
	t.Helper()
	parent := os.Getenv("ESCAPEMENT_SOAK_PROFILES")
	if parent == "" {
		return dataDir
	}
	dir := filepath.Join(parent, time.Now().Format("20060102-150405"))
	if err := os.MkdirAll(dir, 0o750); err != nil {
		t.Fatal(err)
	}
	t.Logf("the profiles are in %s", dir)
	return dir
}

// start starts processes and waits until they are ready.
func (d *deployment) start(ids ...string) {
	d.t.Helper()
	for _, id := range ids {
		d.spawn(id)
	}
	d.do(awaitReady, ids...)
}

func (d *deployment) spawn(id string) {
	d.t.Helper()
	args := d.args
	args.ID, args.Dir, args.Seed = id, filepath.Join(args.Dir, id), d.rnd.Uint64()
	replies := make(chan report, 1)
	p, err := harness.Spawn("", "soak", args, func(line []byte) {
		var r report
		if err := json.Unmarshal(line, &r); err != nil {
			r.Problem = err.Error()
		}
		if r.Problem != "" {
			d.t.Errorf("%s %s: %s", time.Now().Format(time.TimeOnly), id, r.Problem)
			return
		}
		replies <- r
	})
	if err != nil {
		d.t.Fatal(err)
	}
	d.processes[id] = &child{p, replies}
}

// do has each process execute a command, and returns their replies in order.
func (d *deployment) do(c command, ids ...string) (replies []report) {
	d.t.Helper()
	for _, id := range ids {
		_ = d.processes[id].Send(c) // fails only if the process has exited, which is reported below
	}
	for _, id := range ids {
		p := d.processes[id]
		select {
		case r := <-p.replies:
			replies = append(replies, r)
		case <-p.Done():
			d.t.Fatalf("%s exited: %v", id, p.Err())
		case <-time.After(2 * patience):
			p.DumpStacks()
			d.t.Fatalf("%s did not complete %q", id, c)
		}
	}
	return replies
}

// stop shuts a process down gracefully.
func (d *deployment) stop(id string) {
	d.t.Helper()
	p := d.processes[id]
	_ = p.Send(shutDown) // as in do
	select {
	case <-p.Done():
	case <-time.After(patience):
		p.DumpStacks()
	}
	if err := p.Err(); err != nil {
		d.t.Fatalf("shut down %s: %v", id, err)
	}
}

// observe samples the processes, redeploys a worker and injects faults for the duration.
// It prints each row of samples, and returns them by process.
func (d *deployment) observe(duration time.Duration) map[string][]sample {
	d.t.Helper()
	const maxIdle = 2 * time.Minute
	interval := min(max(duration/samplesPerSoak, 2*time.Second), 30*time.Second)
	start := time.Now()
	history := make(map[string][]sample)
	finished, progressed, deployed := 0, start, start

	d.t.Log("each process: heap in MiB, goroutines, open files; * marks the leader")
	d.t.Logf("%8s %9s %5s %5s | %-16s | %-16s | %-16s | %s", "elapsed", "finished", "live", "cpu%", "a", "b", "c", steadyWorker)
	for time.Since(start) < duration {
		for next := time.Now().Add(interval); time.Now().Before(next); time.Sleep(time.Second) {
			if duration >= minFaultsDuration {
				d.loseMachines()
				d.disruptLinks()
				d.superviseBadJobs(continueBadJobs)
			}
		}

		var total sample
		var cells []string
		for i, r := range d.do(takeSample, steadyIDs...) {
			s := r.Sample
			history[steadyIDs[i]] = append(history[steadyIDs[i]], s)
			total.Finished, total.CPU, total.Live = total.Finished+s.Finished, total.CPU+s.CPU, max(total.Live, s.Live)
			cells = append(cells, s.String())
		}
		elapsed := time.Since(start)
		d.t.Logf("%8v %9d %5d %5.0f | %s", elapsed.Round(time.Second), total.Finished, total.Live,
			100*total.CPU.Seconds()/elapsed.Seconds(), strings.Join(cells, " | "))

		if total.Finished > finished {
			finished, progressed = total.Finished, time.Now()
		} else if time.Since(progressed) > maxIdle {
			d.t.Fatalf("no run has finished for %v", maxIdle)
		}

		if time.Since(deployed) >= min(duration/3, 20*time.Second) {
			d.redeploy()
			deployed = time.Now()
		}
	}
	return history
}
