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

// In these tests no run is fatal, and every kill comes from outside.

func (w *crashWorld) busyHost() *crashHost {
	return w.hosts[slices.IndexFunc(w.hosts, func(h *crashHost) bool { return len(h.running) > 0 })]
}

func TestKills_SuspectsDelayOnlyFragileRunsBriefly(t *testing.T) {
	w := newCrashWorld(t, 1, 0)
	for _, task := range crashTasks {
		w.healthy(2, task, time.Hour)
	}
	for range 2 {
		w.run(5 * time.Second)
		w.kill(w.hosts[0], time.Second)
	}
	w.run(time.Second)

	deadlines := make(map[*crashJob]time.Duration)
	for range 50 {
		deadlines[w.add("import", 25, time.Second, false)] = w.now() + crashStep
		deadlines[w.add("payment", 1, time.Second, false)] = w.now() + 30*time.Second
		w.run(2 * time.Second)
	}
	for job, deadline := range deadlines {
		if len(job.starts) == 0 || job.starts[0] > deadline {
			t.Errorf("a run started at %v, want by %v", job.starts, deadline)
		}
	}
	if got, want := len(w.hosts[0].running), 2*len(crashTasks); got != want {
		t.Errorf("%d suspects are running, want %d", got, want)
	}
}

func TestLongKills_AtAFixedIntervalBlameNobody(t *testing.T) {
	for _, uptime := range []time.Duration{3, 8, 11, 12, 15, 21, 30, 60, 120} {
		for _, tasks := range []int{1, 3} {
			t.Run(fmt.Sprint(uptime*time.Second, tasks), func(t *testing.T) {
				w := newCrashWorld(t, 1, 0)
				for _, task := range crashTasks[:tasks] {
					w.healthy(1, task, 3*time.Minute)
				}
				for range 15 {
					w.run(uptime * time.Second)
					w.kill(w.hosts[0], time.Second)
					w.run(time.Second)
					w.wantBlamed()
				}
				if _, frequent := dispatch.RecentLosses(w.st.Meta().Losses, w.elapsed); !frequent {
					t.Error("the losses are not reported")
				}
				w.finish(30 * time.Minute)
			})
		}
	}
}

func TestLongKills_NoLongPauseUnlessItCanProveSomething(t *testing.T) {
	for name, c := range map[string]struct {
		workers int
		uptime  time.Duration
	}{
		"other workers are lost too":         {6, 10 * time.Minute},
		"attempts outlast the longest pause": {1, time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			w := newCrashWorld(t, 0, c.workers)
			job := w.add("report", 25, 24*time.Hour, false)
			for loss, percent := range []time.Duration{100, 80, 120, 70, 110, 90} {
				for _, h := range w.hosts {
					w.run(c.uptime * percent / 100 / time.Duration(c.workers))
					if len(h.running) == 0 {
						w.kill(h, time.Second)
					}
				}
				w.kill(w.busyHost(), time.Second)
				w.run(30 * time.Second)
				if len(job.starts) != loss+2 {
					t.Fatalf("the run is paused for %v after loss %d", time.Duration(w.st.LiveRun(w.pending(job)).Quarantine().Pause), loss+1)
				}
			}
			w.wantBlamed()
		})
	}
}

func TestKills_SuspectExecutesWhileAVoterIsDown(t *testing.T) {
	w := newCrashWorld(t, 3, 0)
	w.add("report", 25, time.Minute, false)
	for _, down := range []time.Duration{time.Hour, 2 * time.Second} {
		w.run(15 * time.Second)
		w.kill(w.busyHost(), down)
	}
	w.finish(80 * time.Second)
	w.wantBlamed()
}

func TestKills_OfIdleWorkersAreReportedUnlessSimultaneous(t *testing.T) {
	for gap, want := range map[time.Duration]bool{0: false, 5 * time.Second: true} {
		w := newCrashWorld(t, 0, 3)
		for _, h := range w.hosts {
			w.kill(h, time.Hour)
			w.run(gap)
		}
		w.run(11 * time.Second)
		history := w.st.Meta().Losses
		if lost, frequent := dispatch.RecentLosses(history, w.elapsed); lost != 3 || frequent != want {
			t.Errorf("kills %v apart: RecentLosses = %d, %t; want 3, %t", gap, lost, frequent, want)
		}
		if lost, _ := dispatch.RecentLosses(history, w.elapsed+int64(dispatch.RecentLossPeriod)); lost != 0 {
			t.Errorf("%d losses are still reported after the period", lost)
		}
	}
}

func TestLongKills_AtRandomBlameNobody(t *testing.T) {
	for seed := range uint64(thorough.Rounds(t, 12, 600)) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			rnd := rand.New(rand.NewPCG(seed, 1))
			shape := [][2]int{{1, 0}, {3, 0}, {0, 2}, {0, 6}, {0, 20}}[rnd.IntN(5)]
			w := newCrashWorld(t, shape[0], shape[1])
			w.resize(1 + rnd.IntN(4))
			lifetime := 30 << rnd.IntN(4)
			takes := time.Duration(10<<rnd.IntN(5)) * time.Second
			attempts := []uint32{1, 25, 25}[rnd.IntN(3)]

			for w.now() < 30*time.Minute && !t.Failed() {
				if w.st.Live() < len(w.hosts)*w.slots {
					w.add(crashTasks[rnd.IntN(2)], attempts, takes, false)
				}
				for _, h := range w.hosts {
					if h.restartAt == 0 && rnd.IntN(lifetime) == 0 {
						w.kill(h, 2*time.Second)
					}
				}
				w.run(time.Second)
				w.wantBlamed()
			}
		})
	}
}

func TestLongKills_PauseForTenMinutesAtMost(t *testing.T) {
	for _, uptime := range []time.Duration{2 * time.Minute, 6 * time.Minute, 20 * time.Minute} {
		w := newCrashWorld(t, 1, 0)
		w.reboots = true
		job := w.add("report", 25, 24*time.Hour, false)
		want := []dispatch.QuarantinedTask{{Task: "report", Run: w.pending(job)}}
		for loss, percent := range []time.Duration{100, 70, 115, 85} {
			w.run(uptime * percent / 100)
			w.kill(w.hosts[0], time.Second)
			w.run(5 * time.Second)
			for since := w.now(); len(job.starts) < loss+2; w.run(10 * time.Second) {
				if got := w.d.QuarantinedTasks(w.st); !slices.Equal(got, want) || w.now()-since > 10*time.Minute {
					t.Fatalf("uptime %v: %v after loss %d, the run waits and QuarantinedTasks = %v", uptime, w.now()-since, loss+1, got)
				}
			}
		}
		w.wantBlamed()
	}
}

// disconnect detaches a process until its leases have ended.
func (w *crashWorld) disconnect(h *crashHost) {
	w.d.Detach(h.session)
	clear(h.running)
	w.run(15 * time.Second)
}

func TestReconnect_ClearsRunsAndTasks(t *testing.T) {
	for name, c := range map[string]struct {
		attempts  uint32
		newLeader bool
	}{
		"run":        {25, false},
		"new leader": {25, true},
		"task":       {1, false},
	} {
		t.Run(name, func(t *testing.T) {
			w := newCrashWorld(t, 1, 0)
			for cut := range 6 {
				if w.st.Live() == 0 {
					w.add("report", c.attempts, time.Hour, false)
				}
				w.run(2 * time.Second)
				if len(w.hosts[0].running) != 1 || len(w.d.QuarantinedTasks(w.st)) > 0 {
					t.Fatalf("the run is withheld after %d cuts", cut)
				}
				w.disconnect(w.hosts[0])
				if c.newLeader {
					w.d.Lead(w.st, true)
				}
				w.attach(w.hosts[0])
			}
		})
	}
}

func TestReconnect_EndsOnlyThePauseThatItCaused(t *testing.T) {
	w := newCrashWorld(t, 0, 2)
	id := w.pending(w.add("report", 25, time.Hour, false))
	for range 2 {
		w.run(time.Minute)
		w.kill(w.busyHost(), time.Second)
	}
	w.run(time.Minute)
	busy := w.busyHost()
	other := w.hosts[1-slices.Index(w.hosts, busy)]
	w.disconnect(busy)
	w.disconnect(other)

	w.attach(other)
	w.run(time.Second)
	if !w.st.LiveRun(id).Quarantine().Suspect || w.st.LiveRun(id).State != store.Scheduled {
		t.Fatal("the return of another process ended the pause")
	}
	w.attach(busy)
	w.run(time.Second)
	if r := w.st.LiveRun(id); r.State != store.Running || r.Quarantine().Suspect {
		t.Errorf("run is %v with %+v, want it running and cleared", r.State, r.Quarantine())
	}
}

func TestReconnect_WritesNothingNewAtLevel5(t *testing.T) {
	w := newFixture(t, 1)
	w.batch(store.Command{Kind: store.KindSetCluster, Cluster: &store.SetCluster{Level: store.Level5}})
	id := w.enqueue(spec(), 0)
	w.d.Detach(w.session)
	w.idle(15 * time.Second)
	w.d.Attach(w.session, &w.worker, []string{"work"}, 1)
	w.idle(time.Second)
	if q := w.st.LiveRun(id).Quarantine(); q.Losses != 1 || q.Process != 0 {
		t.Errorf("quarantine = %+v, want one loss and no process", q)
	}
}
