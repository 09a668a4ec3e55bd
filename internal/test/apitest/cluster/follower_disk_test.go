package cluster_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/sim"
)

// A stallingCluster has a follower whose replica can be stalled by a disk fault.
type stallingCluster struct {
	*apitest.SimCluster
	leader      *scheduler.Scheduler
	follower    string
	stall, heal func()
}

// Disk faults that stop a follower from applying entries.
const (
	fullLog       = "full log"
	fullLogLevel1 = "full log at level 1"
	hungLog       = "hung log"
	fullDatabase  = "full database"
)

// runWithStallingFollower runs test in a new cluster for each of the faults. Every
// node handles [apitest.Echo].
func runWithStallingFollower(t *testing.T, faults []string, opts []scheduler.Option, test func(t *testing.T, c stallingCluster)) {
	t.Helper()
	for _, fault := range faults {
		t.Run(fault, func(t *testing.T) {
			logs, databases := make(map[string]*sim.Disk), make(map[string]*sim.Disk)
			apitest.RunSimCluster(t, func(id string) []scheduler.Option {
				logs[id], databases[id] = sim.NewDisk(1, time.Millisecond, 0), sim.NewDisk(2, time.Millisecond, 0)
				mount := databases[id].Mount()
				openStorage := func() (replica.Storage, error) { return mount.OpenStorage(nil), nil }
				all := append([]scheduler.Option{
					apitest.WithDisk(logs[id].Mount().OpenLog, openStorage), apitest.TinyRunCache,
					scheduler.WithHandler(apitest.Echo, apitest.Echoes),
				}, opts...)
				if fault == fullLogLevel1 {
					all = append(all, apitest.WithMaxLevel(1))
				}
				return all
			}, func(w *apitest.SimCluster) {
				time.Sleep(3 * time.Second) // let all nodes connect
				c := stallingCluster{SimCluster: w, leader: w.Nodes[w.Leader()], follower: w.Followers()[0]}
				log, database := logs[c.follower], databases[c.follower]
				c.heal = func() { log.Heal(); database.Heal() }
				defer c.heal()

				c.stall = func() {
					switch fault {
					case hungLog:
						log.Hang(true)
					case fullDatabase:
						database.Fail(sim.ErrFull)
					default:
						log.Fail(sim.ErrFull)
					}
					for range 3 { // exceed the limit of unflushed payloads
						apitest.Enqueue(w.T, c.leader, apitest.Echo, strings.Repeat("x", 4<<10), scheduler.In(time.Hour))
						time.Sleep(time.Second)
					}
				}
				test(w.T, c)
			})
		})
	}
}

// enqueue enqueues enough runs of a task to give every node some.
func (c stallingCluster) enqueue(task scheduler.Task[string, string], opts ...scheduler.RunOption) (ids []scheduler.RunID) {
	for range 12 {
		ids = append(ids, apitest.Enqueue(c.T, c.leader, task, "x", opts...).ID())
	}
	return ids
}

// countOnFollower checks the state of runs and returns how many were last leased
// to the follower.
func (c stallingCluster) countOnFollower(ids []scheduler.RunID, want scheduler.RunState) (n int) {
	c.T.Helper()
	for _, id := range ids {
		r := apitest.Get(c.T, c.leader, id)
		if r.State != want {
			c.T.Errorf("run of %q on node %q is %v (%s), want %v", r.Task, r.Worker, r.State, r.Error, want)
		}
		if r.Worker == c.follower {
			n++
		}
	}
	return n
}

func TestLongStalledFollower_GetsNoRunsUntilItRecovers(t *testing.T) {
	slow := scheduler.NewTask[string, string]("slow", apitest.ExactBackoff(0, 1))
	opts := []scheduler.Option{scheduler.WithHandler(slow, func(ctx context.Context, in string) (string, error) {
		time.Sleep(20 * time.Second)
		return in, ctx.Err()
	})}
	runWithStallingFollower(t, []string{fullLog, fullDatabase}, opts, func(t *testing.T, c stallingCluster) {
		t.Helper()
		before := c.enqueue(slow)
		time.Sleep(time.Second)
		running := c.countOnFollower(before, scheduler.Running)
		c.stall()
		time.Sleep(5 * time.Second)
		during := append(c.enqueue(slow), c.enqueue(slow, scheduler.Priority(scheduler.Critical))...)
		time.Sleep(25 * time.Second)

		if got := c.countOnFollower(before, scheduler.Succeeded); got != running || got == 0 {
			t.Errorf("follower finished %d of the %d runs that it had started", got, running)
		}
		if got := c.countOnFollower(during, scheduler.Succeeded); got != 0 {
			t.Errorf("stalled follower executed %d new runs, want 0", got)
		}

		c.heal()
		time.Sleep(15 * time.Second)
		after := c.enqueue(slow)
		time.Sleep(25 * time.Second)
		if c.countOnFollower(after, scheduler.Succeeded) == 0 {
			t.Error("recovered follower executed no runs")
		}
	})
}

// Each task has a single attempt, which moving its run must not consume.
func TestLongStalledFollower_BlockedHandlersContinueElsewhere(t *testing.T) {
	handlers := map[string]func(ctx context.Context, in string) (string, error){
		"waits for a step": func(ctx context.Context, in string) (string, error) {
			return apitest.Echo.Step(ctx, "echo", in, scheduler.In(10*time.Second)).Wait(ctx)
		},
		"declares a step": func(ctx context.Context, in string) (string, error) {
			time.Sleep(10 * time.Second)
			return apitest.Echo.Step(ctx, "echo", in).Wait(ctx)
		},
		"awaits a run": func(ctx context.Context, in string) (string, error) {
			client := scheduler.Current(ctx).Client()
			f, err := apitest.Echo.Enqueue(ctx, client, in, scheduler.In(10*time.Second))
			if err == nil {
				_, err = client.Await(ctx, f.ID())
			}
			return in, err
		},
		"queries": func(ctx context.Context, in string) (string, error) {
			time.Sleep(10 * time.Second)
			x := scheduler.Current(ctx)
			_, err := x.Client().Get(scheduler.Linearizable(ctx), x.ID())
			return in, err
		},
	}
	var tasks []scheduler.Task[string, string]
	opts := []scheduler.Option{scheduler.WithConcurrency(64)}
	for name, f := range handlers {
		task := scheduler.NewTask[string, string](strings.ReplaceAll(name, " ", "-"), apitest.ExactBackoff(0, 1))
		tasks, opts = append(tasks, task), append(opts, scheduler.WithHandler(task, f))
	}
	batch := scheduler.NewTask[string, string]("batch", apitest.ExactBackoff(0, 1))
	tasks = append(tasks, batch)
	opts = append(opts, scheduler.WithBatch(batch, 2, time.Millisecond, func(ctx context.Context, in []string) ([]string, error) {
		time.Sleep(10 * time.Second)
		x := scheduler.CurrentBatch(ctx)[0]
		_, err := x.Client().Get(scheduler.Linearizable(ctx), x.ID())
		return in, err
	}))

	runWithStallingFollower(t, []string{fullLog, fullLogLevel1, hungLog, fullDatabase}, opts, func(t *testing.T, c stallingCluster) {
		t.Helper()
		var all []scheduler.RunID
		for _, task := range tasks {
			ids := c.enqueue(task)
			if c.countOnFollower(ids, scheduler.Running) == 0 {
				t.Errorf("follower got no run of %q", task.Name())
			}
			all = append(all, ids...)
		}
		time.Sleep(2 * time.Second)
		c.stall()
		time.Sleep(40 * time.Second) // a wait of one minute would suspend the workflow anyway

		if got := c.countOnFollower(all, scheduler.Succeeded); got != 0 {
			t.Errorf("%d runs finished on the stalled follower, want 0", got)
		}
	})
}

// An interruption would fail these runs permanently.
func TestLongStalledFollower_AtMostOnceHandlersWaitForRecovery(t *testing.T) {
	once := scheduler.NewTask[string, string]("once", scheduler.AtMostOnce())
	opts := []scheduler.Option{scheduler.WithHandler(once, func(ctx context.Context, in string) (string, error) {
		time.Sleep(10 * time.Second)
		x := scheduler.Current(ctx)
		_, err := x.Client().Get(scheduler.Linearizable(ctx), x.ID())
		return in, err
	})}
	runWithStallingFollower(t, []string{fullLog}, opts, func(t *testing.T, c stallingCluster) {
		t.Helper()
		ids := c.enqueue(once)
		c.stall()
		time.Sleep(20 * time.Second)
		c.heal()
		time.Sleep(15 * time.Second)
		if c.countOnFollower(ids, scheduler.Succeeded) == 0 {
			t.Error("follower executed no runs")
		}
	})
}

func TestLongStalledFollower_LockRequestDoesNotBlockOthers(t *testing.T) {
	runWithStallingFollower(t, []string{fullLog}, nil, func(t *testing.T, c stallingCluster) {
		t.Helper()
		c.stall()
		time.Sleep(5 * time.Second)
		lock := func(s *scheduler.Scheduler, timeout time.Duration) error {
			l, err := s.Lock(c.Timeout(timeout), "name")
			if err == nil {
				l.Unlock()
			}
			return err
		}
		apitest.WantErr(t, "stalled follower", lock(c.Nodes[c.follower], time.Second), context.DeadlineExceeded)
		if err := lock(c.leader, time.Second); err != nil {
			t.Errorf("leader: %v", err)
		}
		c.heal()
		if err := lock(c.Nodes[c.follower], time.Minute); err != nil {
			t.Errorf("recovered follower: %v", err)
		}
	})
}
