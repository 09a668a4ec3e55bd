package cluster_test

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/sim"
	"github.com/escapement-go/scheduler/internal/test/thorough"
)

// timed is a cluster of schedulers in a bubble, each with a clock that can be set.
type timed struct {
	net    *sim.Network
	ids    []string
	nodes  map[string]*scheduler.Scheduler
	clocks map[string]*clock.Skewed
}

// startTimed starts the nodes a, b and c. Their clocks are at half a minute before a full
// hour: history goes by the hour.
func startTimed(t *testing.T, opts ...scheduler.Option) *timed {
	t.Helper()
	c := &timed{
		net: sim.NewNetwork(1, sim.Path{Latency: time.Millisecond}), ids: []string{"a", "b", "c"},
		nodes: make(map[string]*scheduler.Scheduler), clocks: make(map[string]*clock.Skewed),
	}
	var peers []cluster.Peer
	for _, id := range c.ids {
		peers = append(peers, cluster.Peer{ID: id, Address: id + ":1"})
	}
	var all sync.WaitGroup
	for i, id := range c.ids {
		c.clocks[id] = clock.NewSkewed(clock.System, time.Hour-30*time.Second)
		mount := sim.NewDisk(uint64(i), time.Millisecond, time.Millisecond).Mount()
		own := append([]scheduler.Option{
			apitest.WithClock(c.clocks[id]),
			apitest.WithDisk(mount.OpenLog, func() (node.Storage, error) { return mount.OpenStorage(func(uint64, uint64, bool) {}), nil }),
			scheduler.WithCluster(cluster.Config{ID: id, Bind: id + ":1", Peers: peers, Network: c.net.Host(id), Secret: apitest.Secret}),
		}, opts...)
		s := apitest.NewScheduler(t, own...)
		c.nodes[id] = s
		all.Go(func() {
			if err := s.Start(t.Context()); err != nil {
				t.Errorf("start %s: %v", id, err)
			}
		})
	}
	all.Wait()
	t.Cleanup(func() {
		for _, s := range c.nodes {
			all.Go(func() { apitest.Shutdown(t, s) })
		}
		all.Wait()
	})
	return c
}

// leader waits until a node other than the given one leads.
func (c *timed) leader(t *testing.T, not string) string {
	t.Helper()
	for range 1000 {
		for _, id := range c.ids {
			if id != not && c.nodes[id].Health(t.Context()).Role == "leader" {
				return id
			}
		}
		time.Sleep(10 * time.Millisecond)
	}
	t.Fatal("nobody leads")
	return ""
}

// cut cuts a node off from the others, or ends that.
func (c *timed) cut(id string, cut bool) {
	for _, other := range c.ids {
		if other != id {
			c.net.SetCut(id, other, cut)
			c.net.SetCut(other, id, cut)
		}
	}
}

// A follower's clock is wrong when the leader is lost, and right again a moment later:
// nothing starts early, and no history goes.
func TestClocks_AWrongOneAtAnElection(t *testing.T) {
	thorough.Only(t)
	for name, step := range map[string]time.Duration{"50 years ahead": 50 * apitest.Year, "a day behind": -24 * time.Hour} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := startTimed(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes))
				lead := c.leader(t, "")
				s := c.nodes[lead]
				ended := apitest.Enqueue(t, s, apitest.Echo, "ended")
				time.Sleep(40 * time.Second)
				in := apitest.Enqueue(t, s, apitest.Echo, "in", scheduler.In(time.Minute))
				at := apitest.Enqueue(t, s, apitest.Echo, "at", scheduler.At(c.clocks[lead].Now().Add(time.Minute)))
				time.Sleep(3 * time.Second)

				next := c.ids[2] // of two followers the last by ID wins: when it looks the other has looked
				if next == lead {
					next = c.ids[1]
				}
				c.clocks[next].Step(step)
				c.cut(lead, true)
				c.leader(t, lead)
				time.Sleep(200 * time.Millisecond)
				c.clocks[next].Step(-step)
				c.cut(lead, false)

				time.Sleep(30 * time.Second)
				now := c.leader(t, "")
				apitest.WantState(t, c.nodes[now], ended.ID(), scheduler.Succeeded)
				apitest.WantState(t, c.nodes[now], in.ID(), scheduler.Scheduled)
				apitest.WantState(t, c.nodes[now], at.ID(), scheduler.Scheduled)
				time.Sleep(30 * time.Second)
				apitest.WantState(t, c.nodes[now], in.ID(), scheduler.Succeeded)
				apitest.WantState(t, c.nodes[now], at.ID(), scheduler.Succeeded)
			})
		})
	}
}

// A lone node starts again, and its clock says that eight days have passed. That may be so
// or not: until it is known nothing is lost by it.
func TestClocks_AWrongOneAtABoot(t *testing.T) {
	const away = 8 * 24 * time.Hour
	for name, tt := range map[string]struct {
		synchronised bool          // the kernel calls the clock so
		right        time.Duration // after which the clock is set right; 0: it is right
		again        bool          // the node starts once more while the clock is in doubt
	}{
		"it is wrong and set right":  {right: 3 * time.Minute},
		"it is right":                {},
		"it is known to be right":    {synchronised: true},
		"it is set right at the end": {right: 9 * time.Minute},
		"it is wrong for two starts": {right: 3 * time.Minute, again: true},
		"it is right for two starts": {again: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := apitest.At(apitest.Epoch.Add(time.Hour - 30*time.Second)) // history goes by the hour
				c.SetSynchronised(tt.synchronised)
				opts := []scheduler.Option{scheduler.WithDataDir(t.TempDir()), apitest.WithClock(c), scheduler.WithHandler(apitest.Echo, apitest.Echoes)}
				s := apitest.NewScheduler(t, opts...)
				if err := s.Start(t.Context()); err != nil {
					t.Fatal(err)
				}
				ended := apitest.Enqueue(t, s, apitest.Echo, "ended", scheduler.Unique("key"), scheduler.UniqueFor(24*time.Hour))
				time.Sleep(time.Minute)
				if err := s.PauseQueue(t.Context(), "default"); err != nil {
					t.Fatal(err)
				}
				waits := apitest.Enqueue(t, s, apitest.Echo, "waits", scheduler.ExpireAfter(24*time.Hour))
				far := apitest.Enqueue(t, s, apitest.Echo, "far", scheduler.In(9*24*time.Hour))
				due := apitest.Get(t, s, far.ID()).Due
				apitest.Shutdown(t, s)

				c.Step(away)
				s = apitest.Start(t, opts...)
				if err := s.ResumeQueue(t.Context(), "default"); err != nil {
					t.Fatal(err)
				}
				time.Sleep(time.Minute)
				lost := func(when string, want bool) {
					t.Helper()
					if _, err := s.Get(t.Context(), ended.ID()); (err != nil) != want {
						t.Errorf("%s: history: %v, want it to be gone: %v", when, err, want)
					}
					if got := apitest.Get(t, s, waits.ID()).State == scheduler.Expired; got != want {
						t.Errorf("%s: the waiting run is %v, want it expired: %v", when, apitest.Get(t, s, waits.ID()).State, want)
					}
				}
				if tt.synchronised {
					lost("at once", true)
					return
				}
				lost("in doubt", false)
				apitest.WantState(t, s, waits.ID(), scheduler.Ready)
				if e, err := s.Explain(t.Context(), waits.ID()); err != nil || apitest.Closed(e).Name != "clock" {
					t.Errorf("Explain: got gate %q, %s (%v), want clock", apitest.Closed(e).Name, e.Reason, err)
				}
				if h := s.Health(t.Context()); !h.OK || len(h.Reasons) != 1 {
					t.Errorf("Health: got %+v, want OK and the doubt as its one reason", h)
				}
				_, err := apitest.Echo.Enqueue(t.Context(), s, "again", scheduler.Unique("key"))
				apitest.WantErr(t, "the unique key in doubt", err, scheduler.ErrConflict)
				fresh := apitest.Enqueue(t, s, apitest.Echo, "fresh", scheduler.In(time.Second))

				time.Sleep(10 * time.Second)
				apitest.WantState(t, s, fresh.ID(), scheduler.Succeeded)

				if tt.again {
					apitest.Shutdown(t, s)
					time.Sleep(5 * time.Second)
					s = apitest.Start(t, opts...)
					lost("in doubt, after another start", false)
				}
				if tt.right > 0 {
					time.Sleep(tt.right - time.Minute)
					c.Step(-away)
				}
				later := apitest.Enqueue(t, s, apitest.Echo, "later", scheduler.In(20*time.Minute))
				time.Sleep(11 * time.Minute)
				apitest.WantState(t, s, later.ID(), scheduler.Scheduled)
				lost("settled", tt.right == 0)
				if off := apitest.Get(t, s, far.ID()).Due.Sub(due).Abs(); off > time.Second {
					t.Errorf("a run of later is due %v off its time", off)
				}
				if tt.right > 0 {
					apitest.WantState(t, s, waits.ID(), scheduler.Succeeded)
					_, err := apitest.Echo.Enqueue(t.Context(), s, "again", scheduler.Unique("key"))
					apitest.WantErr(t, "the unique key, settled", err, scheduler.ErrConflict)
				}
				time.Sleep(10 * time.Minute)
				apitest.WantState(t, s, later.ID(), scheduler.Succeeded)
			})
		})
	}
}

// A machine without a battery for its clock starts with an old time, which is set right later. The
// scheduler must not take the difference for time that has passed.
func TestClocks_AWrongOneAtAStop(t *testing.T) {
	const behind = 8 * 24 * time.Hour
	for name, synchronised := range map[string]bool{"it is known to be right at the start": true, "it proves right later": false} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := apitest.At(apitest.Epoch.Add(apitest.Year))
				opts := []scheduler.Option{scheduler.WithDataDir(t.TempDir()), apitest.WithClock(c), scheduler.WithHandler(apitest.Echo, apitest.Echoes)}
				s := apitest.Start(t, opts...)
				ended := apitest.Enqueue(t, s, apitest.Echo, "ended")
				time.Sleep(time.Minute)
				apitest.Shutdown(t, s)

				c.Step(-behind)
				c.SetSynchronised(false)
				s = apitest.Start(t, opts...)
				if err := s.PauseQueue(t.Context(), "default"); err != nil {
					t.Fatal(err)
				}
				waits := apitest.Enqueue(t, s, apitest.Echo, "waits", scheduler.ExpireAfter(3*time.Hour))
				time.Sleep(time.Minute)
				apitest.Shutdown(t, s)

				c.Step(behind)
				c.SetSynchronised(synchronised)
				s = apitest.Start(t, opts...)
				time.Sleep(time.Hour)
				apitest.WantState(t, s, waits.ID(), scheduler.Ready)
				apitest.WantState(t, s, ended.ID(), scheduler.Succeeded)
				time.Sleep(2 * time.Hour)
				apitest.WantState(t, s, waits.ID(), scheduler.Expired)
			})
		})
	}
}

// What a clock that was wrong has let go must not keep a schedule silent once the clock is right.
func TestClocks_WrongAgainAndAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := apitest.At(apitest.Epoch)
		var runs atomic.Int32
		opts := []scheduler.Option{
			scheduler.WithDataDir(t.TempDir()), apitest.WithClock(c),
			scheduler.WithHandler(apitest.Echo, func(_ context.Context, in string) (string, error) { runs.Add(1); return in, nil }),
			scheduler.WithSchedule("s", scheduler.Cron("*/2 * * * * *"), apitest.Echo.With("x")),
		}
		s := apitest.Start(t, opts...)
		for _, ahead := range []time.Duration{50 * 365 * 24, 8 * 24, 1, 1, 1, 1, 8 * 24, 50 * 365 * 24, 1, 2, 3} {
			apitest.Shutdown(t, s)
			c.Step(ahead * time.Hour)
			s = apitest.Start(t, opts...)
			time.Sleep(3 * time.Second)
			c.Step(-ahead * time.Hour)
			time.Sleep(3 * time.Second)
		}

		time.Sleep(time.Second) // between two ticks
		runs.Store(0)
		time.Sleep(time.Minute)
		if n := runs.Load(); n != 30 {
			t.Errorf("%d runs in a minute, want 30", n)
		}
	})
}
