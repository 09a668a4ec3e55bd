package dispatch_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/test/thorough"
	"github.com/escapement-go/scheduler/store"
)

// A crashWorld has processes that execute their grants, and that a supervisor restarts two
// seconds after a fatal run has killed them.
type crashWorld struct {
	*fixture
	hosts []*crashHost
	jobs  map[store.RunID]*crashJob

	slots   int  // of the processes that start from now on
	reboots bool // each process reports that its predecessor's machine restarted

	crashes    []time.Duration // since the start
	quorumLost int             // steps in which most nodes were down
}

type crashHost struct {
	fakeWorker
	name      string
	remote    bool
	session   uint64
	restartAt int64 // 0 while it is up
	running   map[*store.Run]int64
}

type crashJob struct {
	takes time.Duration
	fatal bool // it kills its process instead of finishing

	starts []time.Duration
	fence  uint64
	last   *store.Run // once it has finished
}

const crashStep = 500 * time.Millisecond

var crashTasks = []string{"report", "import", "payment", "resize"}

func newCrashWorld(t *testing.T, nodes, remotes int) *crashWorld {
	t.Helper()
	w := &crashWorld{slots: 32, jobs: make(map[store.RunID]*crashJob)}
	w.fixture = newFixture(t, 0, func(c *dispatch.Config) {
		c.Voters = func() (voters []dispatch.Voter) {
			for _, h := range w.hosts[:nodes] {
				voters = append(voters, dispatch.Voter{ID: h.name, Reachable: h.restartAt == 0})
			}
			return voters
		}
	})
	w.batch(store.Command{Kind: store.KindSetCluster, Cluster: &store.SetCluster{Level: store.FormatLevel}})
	w.onEvents = func(events []store.Event) {
		for _, e := range events {
			if e.Kind == store.EventFinished {
				w.jobs[e.Run.ID].last = e.Run
			}
		}
	}
	for i := range nodes + remotes {
		w.hosts = append(w.hosts, &crashHost{name: fmt.Sprint("host", i), remote: i >= nodes})
		w.start(w.hosts[i])
	}
	return w
}

func (w *crashWorld) start(h *crashHost) {
	h.restartAt, h.running, h.fakeWorker = 0, make(map[*store.Run]int64), fakeWorker{}
	if len(w.hosts) == 1 && !h.remote { // the leader restarts too
		w.d.Lead(w.st, true)
	}
	open := &store.OpenSession{Node: h.name, Worker: h.remote, Tasks: crashTasks}
	if w.reboots {
		open.Exit = &store.ProcessExit{Session: h.session, Cause: store.ExitReboot}
	}
	h.session = w.batch(store.Command{Kind: store.KindOpenSession, Open: open})[0].N
	w.attach(h)
}

func (w *crashWorld) attach(h *crashHost) {
	w.d.Attach(h.session, &h.fakeWorker, crashTasks, w.slots)
	w.d.SetCapacity(h.session, w.slots, 0)
}

// kill ends a process. It restarts after the given time.
func (w *crashWorld) kill(h *crashHost, down time.Duration) {
	h.restartAt, h.running = w.elapsed+int64(down), nil
	w.d.Detach(h.session)
}

func (w *crashWorld) add(task string, attempts uint32, takes time.Duration, fatal bool) *crashJob {
	id, job := w.id(), &crashJob{takes: takes, fatal: fatal}
	w.jobs[id] = job
	s := spec(func(s *store.Spec) { s.Task, s.Retry.Attempts = task, attempts })
	w.batch(store.Command{Kind: store.KindEnqueue, Enqueue: &store.Enqueue{Specs: [][]byte{s.Encode()}, Runs: []store.NewRun{{ID: id}}}})
	return job
}

func (w *crashWorld) healthy(n int, task string, takes time.Duration) (jobs []*crashJob) {
	for range n {
		jobs = append(jobs, w.add(task, 25, takes, false))
	}
	return jobs
}

// resize gives every worker the number of slots.
func (w *crashWorld) resize(slots int) {
	w.slots = slots
	for _, h := range w.hosts {
		w.d.SetSlots(h.session, slots)
		w.d.SetCapacity(h.session, slots, 0)
	}
}

func (w *crashWorld) deployFix() {
	for _, job := range w.jobs {
		job.fatal = job.fatal && job.last != nil
	}
}

func (w *crashWorld) resumeQueue() {
	w.batch(store.Command{Kind: store.KindPutQueue, QueuePart: store.QueuePause, Queue: &store.Queue{Name: "default"}})
}

func (w *crashWorld) now() time.Duration { return time.Duration(w.elapsed - noon) }

// step lets time pass. Like the real loop, it makes a pass only when the dispatcher asks.
func (w *crashWorld) step() {
	w.wall, w.elapsed = w.wall+int64(crashStep), w.elapsed+int64(crashStep)
	down := 0
	for _, h := range w.hosts {
		if h.restartAt != 0 && h.restartAt <= w.elapsed {
			w.start(h)
		}
		w.execute(h)
		if h.restartAt != 0 && !h.remote {
			down++
		}
	}
	if nodes := slices.IndexFunc(append(slices.Clip(w.hosts), &crashHost{remote: true}), func(h *crashHost) bool { return h.remote }); nodes > 1 && 2*down > nodes {
		w.quorumLost++
	}
	for passes := 0; w.d.Next() <= 0; passes++ {
		if w.batch(); passes == 50 {
			w.t.Fatalf("the dispatcher keeps asking for passes at %v", w.now())
		}
	}
}

func (w *crashWorld) execute(h *crashHost) {
	if h.restartAt != 0 {
		return
	}
	for _, g := range h.grants {
		if job := w.jobs[g.Run.ID]; job.fence != g.Run.Fence { // a new leader repeats grants
			job.fence, job.starts, h.running[g.Run] = g.Run.Fence, append(job.starts, w.now()), w.elapsed+int64(job.takes)
		}
	}
	h.grants = nil

	done := &store.Complete{Session: h.session}
	for r, ends := range h.running {
		if ends <= w.elapsed && w.jobs[r.ID].fatal {
			w.crashes = append(w.crashes, w.now())
			w.kill(h, 2*time.Second)
			return
		}
	}
	for r, ends := range h.running {
		if ends <= w.elapsed {
			delete(h.running, r)
			done.Reports = append(done.Reports, store.Report{Run: r.ID, Fence: r.Fence, Outcome: store.OutcomeSucceeded})
		}
	}
	if slices.SortFunc(done.Reports, func(a, b store.Report) int { return a.Run.Compare(b.Run) }); len(done.Reports) > 0 {
		w.batch(store.Command{Kind: store.KindComplete, Complete: done})
	}
}

func (w *crashWorld) run(d time.Duration) {
	for end := w.now() + d; w.now() < end; {
		w.step()
	}
}

// finish runs until every run has finished, and checks that only the fatal ones failed.
func (w *crashWorld) finish(within time.Duration) {
	w.t.Helper()
	for end := w.now() + within; w.st.Live() > 0 && w.now() < end; {
		w.step()
	}
	for id, job := range w.jobs {
		switch r := job.last; {
		case r == nil:
			w.t.Fatalf("run %v is unfinished after %v, at gate %q; crashes at %v", id, w.now(), w.blockingGate(id), w.crashes)
		case job.fatal != (r.State == store.Failed) && r.Spec.Retry.Attempts > 1:
			w.t.Fatalf("run of %s (fatal: %t) is %v after %d crashes; crashes at %v", r.Spec.Task, job.fatal, r.State, r.Crashes, w.crashes)
		}
	}
}

func (w *crashWorld) blamed() (tasks []string) {
	for _, c := range w.st.Meta().Crashing {
		if c.BlamedUntil() > w.elapsed {
			tasks = append(tasks, c.Task)
		}
	}
	return tasks
}

func (w *crashWorld) wantBlamed(tasks ...string) {
	w.t.Helper()
	if got := w.blamed(); !slices.Equal(got, tasks) {
		w.t.Errorf("blamed tasks: got %q, want %q", got, tasks)
	}
}

func (w *crashWorld) wantCrashesAtMost(n int) {
	w.t.Helper()
	if len(w.crashes) > n {
		w.t.Errorf("crashes at %v, want at most %d", w.crashes, n)
	}
}

func (w *crashWorld) pending(job *crashJob) store.RunID {
	for id, j := range w.jobs {
		if j == job {
			return id
		}
	}
	panic("unknown job")
}

func TestCrash_OnlyTheFatalRunFails(t *testing.T) {
	for _, c := range []struct {
		name, task     string
		nodes, remotes int
		healthy, fatal time.Duration
		crashes        int
	}{
		{"another task", "resize", 1, 0, 10 * time.Second, time.Second, 4},
		{"the same task", "report", 1, 0, 10 * time.Second, time.Second, 8},
		{"long neighbors", "resize", 1, 0, 2 * time.Minute, time.Second, 5},
		{"late crash", "resize", 1, 0, 4 * time.Minute, 90 * time.Second, 5},
		{"three nodes", "resize", 3, 0, 10 * time.Second, time.Second, 4},
		{"remote workers", "resize", 0, 2, 10 * time.Second, time.Second, 4},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := newCrashWorld(t, c.nodes, c.remotes)
			w.healthy(10, "report", c.healthy)
			w.add(c.task, 25, c.fatal, true)
			w.run(15 * time.Minute)
			w.wantBlamed(c.task)
			w.finish(time.Hour)
			w.wantCrashesAtMost(c.crashes)
			if pause := w.st.Meta().Crashing[0].Pause; pause != 0 {
				t.Errorf("one fatal run holds its task for %v", time.Duration(pause))
			}
		})
	}
}

func TestCrash_RebootsDoNotHideTheFatalRun(t *testing.T) {
	w := newCrashWorld(t, 1, 0)
	w.reboots = true
	w.healthy(3, "report", 10*time.Second)
	w.add("resize", 25, time.Second, true)
	w.finish(5 * time.Minute)
	w.wantBlamed("resize")
	w.wantCrashesAtMost(4)
}

func TestLongCrash_TooLateForAControlStillEnds(t *testing.T) {
	w := newCrashWorld(t, 1, 0)
	w.add("resize", 25, 9*time.Minute, true)
	w.finish(4 * time.Hour)
	w.wantCrashesAtMost(22)
}

func TestLongCrash_LateCrashIsBlamedWhileOtherWorkersAreLost(t *testing.T) {
	w := newCrashWorld(t, 0, 6)
	job := w.add("resize", 25, 90*time.Second, true)
	for job.last == nil && w.now() < time.Hour {
		w.run(time.Minute)
		if h := w.hosts[5]; h.restartAt == 0 && len(h.running) == 0 {
			w.kill(h, time.Second)
		}
	}
	w.wantBlamed("resize")
	w.wantCrashesAtMost(10)
}

func TestCrash_MachineFailureDelaysNothing(t *testing.T) {
	w := newCrashWorld(t, 3, 0)
	jobs := w.healthy(30, "report", time.Minute)
	w.run(time.Second)
	w.kill(w.hosts[0], time.Hour)
	w.run(13 * time.Second) // the lease timeout and one backoff

	restarted := 0
	for _, job := range jobs {
		restarted += len(job.starts) - 1
	}
	if restarted != 10 || len(w.hosts[1].running) != 15 {
		t.Errorf("%d runs restarted and one node has %d, want 10 and 15", restarted, len(w.hosts[1].running))
	}
	w.finish(2 * time.Minute)
	w.wantBlamed()
}

func TestCrash_SuspectsNeverCostTheQuorum(t *testing.T) {
	w := newCrashWorld(t, 3, 0)
	for range 6 {
		w.add("resize", 25, time.Second, true)
	}
	w.run(3 * time.Second)
	if len(w.crashes) != 3 {
		t.Fatalf("crashes at %v, want one on each node", w.crashes)
	}
	w.run(7 * time.Second) // a second loss makes them suspects
	w.quorumLost = 0
	w.run(3 * time.Minute)
	w.wantBlamed("resize")
	if w.quorumLost > 0 || len(w.crashes) < 9 {
		t.Errorf("no quorum in %d steps, with crashes at %v", w.quorumLost, w.crashes)
	}
}

func TestCrash_GuiltyTaskWaitsForAVoterUntilReleased(t *testing.T) {
	w := newCrashWorld(t, 3, 0)
	for range 6 {
		w.add("resize", 25, time.Second, true)
	}
	for len(w.blamed()) == 0 && w.now() < time.Hour {
		w.step()
	}
	w.kill(w.hosts[0], time.Hour)
	crashes := len(w.crashes)
	w.run(5 * time.Minute)
	w.wantCrashesAtMost(crashes)
	if got := w.d.TasksAwaitingVoter(); !slices.Equal(got, []string{"resize"}) {
		t.Errorf("TasksAwaitingVoter = %q, want resize", got)
	}
	if got := w.d.Ready()["default"].Gates; got["isolation"] == 0 || got["worker"] > 0 {
		t.Errorf("the queue's gates are %v, want isolation", got)
	}

	w.deployFix()
	w.resumeQueue()
	w.finish(time.Minute)
	if got := w.d.TasksAwaitingVoter(); len(got) > 0 {
		t.Errorf("TasksAwaitingVoter = %q after the release", got)
	}
}

// Handlers of the task keep returning, and no run is lost twice while the backlog lasts.
func TestLongCrash_SomeFatalInputsInABacklogNameTheirTask(t *testing.T) {
	w := newCrashWorld(t, 1, 0)
	w.resize(4)
	for i := range 1000 {
		w.add("resize", 25, time.Second, i%10 == 9)
	}
	w.run(5 * time.Minute)
	w.wantBlamed("resize")
}

func TestCrash_SingleAttemptRunsAvoidSuspects(t *testing.T) {
	for _, nodes := range []int{1, 3} {
		w := newCrashWorld(t, nodes, 0)
		w.healthy(4, "report", 10*time.Second)
		fatal := w.add("resize", 25, time.Second, true)
		for len(w.crashes) < 2 {
			w.step()
		}

		var payments []*crashJob
		for fatal.last == nil {
			payments = append(payments, w.add("payment", 1, 3*time.Second, false))
			w.run(time.Second)
		}
		w.finish(5 * time.Minute)
		for i, p := range payments {
			if p.last.State != store.Succeeded {
				t.Errorf("%d nodes: payment %d is %v; started at %v, crashes at %v", nodes, i, p.last.State, p.starts, w.crashes)
			}
		}
	}
}

func TestCrash_TaskIsHeldUntilAProbeSucceeds(t *testing.T) {
	for _, attempts := range []uint32{25, 1} {
		w := newCrashWorld(t, 1, 0)
		var others []*crashJob
		for range 15 {
			w.add("resize", attempts, time.Second, true)
			others = append(others, w.healthy(1, "report", 5*time.Second)...)
			w.run(20 * time.Second)
		}
		w.wantBlamed("resize")
		n := len(w.crashes)
		if n > 12 || w.crashes[n-1]-w.crashes[n-2] < 3*(w.crashes[n-2]-w.crashes[n-3])/2 {
			t.Errorf("attempts %d: crashes at %v, want a growing backoff", attempts, w.crashes)
		}
		if i := slices.IndexFunc(others, func(j *crashJob) bool { return j.last == nil }); i >= 0 {
			t.Errorf("attempts %d: report %d is unfinished", attempts, i)
		}
		last := w.add("resize", attempts, time.Second, false)
		w.wantGate(w.pending(last), "crash_hold")

		w.deployFix()
		w.finish(6 * time.Minute)
		if c := w.st.Meta().Crashing; len(c) > 0 && c[0].Probing() {
			t.Errorf("attempts %d: the task is still held: %+v", attempts, c)
		}
	}
}

// The first probe's window is too short, so single-attempt runs are beside it when it crashes.
func TestLongCrash_LateCrashOfSingleAttemptTaskIsBlamed(t *testing.T) {
	w := newCrashWorld(t, 1, 0)
	for i := range 150 {
		if i%8 == 0 {
			w.add("resize", 1, 35*time.Second, true)
		}
		w.add("payment", 1, 6*time.Second, false)
		w.run(5 * time.Second)
	}
	w.wantBlamed("resize")
}

func TestCrash_ResumingTheQueueReleasesItsTask(t *testing.T) {
	w := newCrashWorld(t, 1, 0)
	for len(w.blamed()) == 0 && w.now() < 15*time.Minute {
		w.add("resize", 1, time.Second, true)
		w.run(5 * time.Second)
	}
	w.deployFix()
	job := w.add("resize", 25, time.Second, false)
	w.wantGate(w.pending(job), "crash_hold")

	w.resumeQueue()
	w.finish(3 * time.Second)
	w.wantBlamed()
}

// Fatal and healthy runs of several tasks arrive at random, and the leader keeps changing.
func TestLongCrash_HealthyRunsSucceed(t *testing.T) {
	for seed := range uint64(thorough.Rounds(t, 12, 400)) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			rnd := rand.New(rand.NewPCG(seed, 0))
			shape := [][2]int{{1, 0}, {3, 0}, {0, 1}, {0, 3}, {3, 1}}[rnd.IntN(5)]
			w := newCrashWorld(t, shape[0], shape[1])
			for fatal := 1 + rnd.IntN(4); fatal > 0; {
				switch n := rnd.IntN(30); {
				case n == 0:
					w.add(crashTasks[rnd.IntN(2)*3], 25, time.Duration(1+rnd.IntN(1+rnd.IntN(40)))*time.Second, true)
					fatal--
				case n == 1:
					w.d.Lead(w.st, true)
				case n < 6:
					w.add("payment", 1, time.Second, false)
				default:
					w.healthy(1, crashTasks[rnd.IntN(2)], time.Duration(1+rnd.IntN(1+rnd.IntN(60)))*time.Second)
				}
				w.run(time.Duration(rnd.IntN(4)) * crashStep)
			}
			w.finish(6 * time.Hour)
			if slices.Contains(w.blamed(), "import") || slices.Contains(w.blamed(), "payment") {
				t.Errorf("blamed %q", w.blamed())
			}
		})
	}
}

// Cleared neighbors are lost in every later trial, and must not rejoin the bisection.
func TestLongCrash_BisectionEndsAmongLongRunsOfTheSameTask(t *testing.T) {
	const neighbors = 32
	for _, before := range []int{0, 13, neighbors} {
		for _, takes := range []time.Duration{time.Second, 15 * time.Second} {
			t.Run(fmt.Sprint(before, takes), func(t *testing.T) {
				w := newCrashWorld(t, 1, 0)
				w.resize(2 * neighbors)
				w.healthy(before, "resize", 20*time.Minute)
				w.add("resize", 25, takes, true)
				w.healthy(neighbors-before, "resize", 20*time.Minute)
				w.finish(time.Hour)
				w.wantCrashesAtMost(15) // ten, and more if the neighbors are tested before the verdict
			})
		}
	}
}

// The second fatal run is not a suspect yet, and crashes during the trials of healthy runs.
func TestLongCrash_AnotherFatalRunDuringABisectionFailsNoHealthyRun(t *testing.T) {
	const neighbors = 3
	for _, before := range []int{0, neighbors} {
		for _, delay := range []time.Duration{45 * time.Second, 70 * time.Second} {
			for _, takes := range []time.Duration{10 * time.Second, 25 * time.Second} {
				t.Run(fmt.Sprint(before, delay, takes), func(t *testing.T) {
					w := newCrashWorld(t, 1, 0)
					w.healthy(before, "resize", 10*time.Minute)
					w.add("resize", 25, time.Second, true)
					w.healthy(neighbors-before, "resize", 10*time.Minute)
					w.run(delay)
					w.add("import", 25, takes, true)
					w.finish(time.Hour)
				})
			}
		}
	}
}

func TestLongCrash_BisectionContinuesWhenRestartsSlowDown(t *testing.T) {
	w := newCrashWorld(t, 0, 1)
	w.add("resize", 25, time.Second, true)
	w.healthy(31, "resize", 30*time.Minute)
	for w.now() < time.Hour {
		before := len(w.crashes)
		if w.step(); len(w.crashes) > max(before, 4) {
			w.hosts[0].restartAt = w.elapsed + int64(40*time.Second)
		}
	}
	w.finish(time.Hour)
	w.wantCrashesAtMost(15)
}
