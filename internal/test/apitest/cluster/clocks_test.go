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
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/sim"
)

// skewedCluster is a cluster in a synctest bubble whose clocks can be stepped.
type skewedCluster struct {
	net    *sim.Network
	ids    []string
	nodes  map[string]*scheduler.Scheduler
	clocks map[string]*clock.SkewedClock
}

// startSkewedCluster starts nodes a, b and c. Their clocks start 30 seconds before
// the hour, because history is retained in hourly buckets.
func startSkewedCluster(t *testing.T, opts ...scheduler.Option) *skewedCluster {
	t.Helper()
	c := &skewedCluster{
		net: sim.NewNetwork(1, sim.LinkConfig{Latency: time.Millisecond}), ids: []string{"a", "b", "c"},
		nodes: make(map[string]*scheduler.Scheduler), clocks: make(map[string]*clock.SkewedClock),
	}
	var peers []cluster.Peer
	for _, id := range c.ids {
		peers = append(peers, cluster.Peer{ID: id, Address: id + ":1"})
	}
	var all sync.WaitGroup
	for i, id := range c.ids {
		c.clocks[id] = clock.NewSkewedClock(clock.System, time.Hour-30*time.Second)
		mount := sim.NewDisk(uint64(i), time.Millisecond, time.Millisecond).Mount()
		nodeOpts := append([]scheduler.Option{
			apitest.WithClock(c.clocks[id]),
			apitest.WithDisk(mount.OpenLog, func() (replica.Storage, error) { return mount.OpenStorage(func(uint64, uint64, bool) {}), nil }),
			scheduler.WithCluster(cluster.Config{ID: id, Bind: id + ":1", Peers: peers, Network: c.net.Host(id), Secret: apitest.Secret}),
		}, opts...)
		s := apitest.NewScheduler(t, nodeOpts...)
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

// leader waits for a leader other than the given node.
func (c *skewedCluster) leader(t *testing.T, excluded string) string {
	t.Helper()
	for range 1000 {
		for _, id := range c.ids {
			if id != excluded && c.nodes[id].Health(t.Context()).Role == "leader" {
				return id
			}
		}
		time.Sleep(10 * time.Millisecond)
	}
	t.Fatal("no leader")
	return ""
}

// partition isolates a node or reconnects it.
func (c *skewedCluster) partition(id string, cut bool) {
	for _, other := range c.ids {
		if other != id {
			c.net.SetCut(id, other, cut)
			c.net.SetCut(other, id, cut)
		}
	}
}

// A follower's clock is briefly wrong when the leader is lost. No run may start
// early and no history may be dropped.
func TestLongClockSkew_DuringElection(t *testing.T) {
	for name, step := range map[string]time.Duration{"50 years ahead": 50 * apitest.Year, "a day behind": -24 * time.Hour} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := startSkewedCluster(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes))
				leader := c.leader(t, "")
				s := c.nodes[leader]
				finished := apitest.Enqueue(t, s, apitest.Echo, "ended")
				time.Sleep(40 * time.Second)
				in := apitest.Enqueue(t, s, apitest.Echo, "in", scheduler.In(time.Minute))
				at := apitest.Enqueue(t, s, apitest.Echo, "at", scheduler.At(c.clocks[leader].Now().Add(time.Minute)))
				time.Sleep(3 * time.Second)

				next := c.ids[2] // the follower with the higher ID wins, because the other has already timed out
				if next == leader {
					next = c.ids[1]
				}
				c.clocks[next].Step(step)
				c.partition(leader, true)
				c.leader(t, leader)
				time.Sleep(200 * time.Millisecond)
				c.clocks[next].Step(-step)
				c.partition(leader, false)

				time.Sleep(30 * time.Second)
				now := c.leader(t, "")
				apitest.WantState(t, c.nodes[now], finished.ID(), scheduler.Succeeded)
				apitest.WantState(t, c.nodes[now], in.ID(), scheduler.Scheduled)
				apitest.WantState(t, c.nodes[now], at.ID(), scheduler.Scheduled)
				time.Sleep(30 * time.Second)
				apitest.WantState(t, c.nodes[now], in.ID(), scheduler.Succeeded)
				apitest.WantState(t, c.nodes[now], at.ID(), scheduler.Succeeded)
			})
		})
	}
}

// A single node restarts and its clock shows that eight days have passed. Nothing
// may be dropped until the jump is confirmed.
func TestLongClockSkew_AtBoot(t *testing.T) {
	const away = 8 * 24 * time.Hour
	for name, tt := range map[string]struct {
		synchronized bool          // as reported by the kernel
		correctAfter time.Duration // 0 if the clock is correct
		restart      bool          // restart again while the clock is unverified
	}{
		"wrong, then corrected":        {correctAfter: 3 * time.Minute},
		"correct":                      {},
		"correct and synchronized":     {synchronized: true},
		"corrected at the last moment": {correctAfter: 9 * time.Minute},
		"wrong across two starts":      {correctAfter: 3 * time.Minute, restart: true},
		"correct across two starts":    {restart: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := apitest.ClockAt(apitest.Epoch.Add(time.Hour - 30*time.Second)) // history is retained in hourly buckets
				c.SetSynchronised(tt.synchronized)
				opts := []scheduler.Option{scheduler.WithDataDir(t.TempDir()), apitest.WithClock(c), scheduler.WithHandler(apitest.Echo, apitest.Echoes)}
				s := apitest.NewScheduler(t, opts...)
				apitest.NoError(t, s.Start(t.Context()))
				finished := apitest.Enqueue(t, s, apitest.Echo, "ended", scheduler.Unique("key"), scheduler.UniqueFor(24*time.Hour))
				time.Sleep(time.Minute)
				apitest.NoError(t, s.PauseQueue(t.Context(), "default"))
				pending := apitest.Enqueue(t, s, apitest.Echo, "waits", scheduler.ExpireAfter(24*time.Hour))
				far := apitest.Enqueue(t, s, apitest.Echo, "far", scheduler.In(9*24*time.Hour))
				due := apitest.Get(t, s, far.ID()).Due
				apitest.Shutdown(t, s)

				c.Step(away)
				s = apitest.Start(t, opts...)
				apitest.NoError(t, s.ResumeQueue(t.Context(), "default"))
				time.Sleep(time.Minute)
				wantDropped := func(when string, want bool) {
					t.Helper()
					if _, err := s.Get(t.Context(), finished.ID()); (err != nil) != want {
						t.Errorf("%s: Get: %v, want dropped = %v", when, err, want)
					}
					if got := apitest.Get(t, s, pending.ID()).State == scheduler.Expired; got != want {
						t.Errorf("%s: waiting run is %v, want expired = %v", when, apitest.Get(t, s, pending.ID()).State, want)
					}
				}
				if tt.synchronized {
					wantDropped("immediately", true)
					return
				}
				wantDropped("unverified", false)
				apitest.WantState(t, s, pending.ID(), scheduler.Ready)
				if e, err := s.Explain(t.Context(), pending.ID()); err != nil || apitest.ClosedGate(e).Name != "clock" {
					t.Errorf("Explain: got gate %q, %s (%v), want clock", apitest.ClosedGate(e).Name, e.Reason, err)
				}
				if h := s.Health(t.Context()); !h.OK || len(h.Reasons) != 1 {
					t.Errorf("Health() = %+v, want OK with the unverified clock as the only reason", h)
				}
				_, err := apitest.Echo.Enqueue(t.Context(), s, "again", scheduler.Unique("key"))
				apitest.WantErr(t, "unique key while unverified", err, scheduler.ErrConflict)
				fresh := apitest.Enqueue(t, s, apitest.Echo, "fresh", scheduler.In(time.Second))

				time.Sleep(10 * time.Second)
				apitest.WantState(t, s, fresh.ID(), scheduler.Succeeded)

				if tt.restart {
					apitest.Shutdown(t, s)
					time.Sleep(5 * time.Second)
					s = apitest.Start(t, opts...)
					wantDropped("unverified, after another start", false)
				}
				if tt.correctAfter > 0 {
					time.Sleep(tt.correctAfter - time.Minute)
					c.Step(-away)
				}
				later := apitest.Enqueue(t, s, apitest.Echo, "later", scheduler.In(20*time.Minute))
				time.Sleep(11 * time.Minute)
				apitest.WantState(t, s, later.ID(), scheduler.Scheduled)
				wantDropped("settled", tt.correctAfter == 0)
				if off := apitest.Get(t, s, far.ID()).Due.Sub(due).Abs(); off > time.Second {
					t.Errorf("due time of a future run is off by %v", off)
				}
				if tt.correctAfter > 0 {
					apitest.WantState(t, s, pending.ID(), scheduler.Succeeded)
					_, err := apitest.Echo.Enqueue(t.Context(), s, "again", scheduler.Unique("key"))
					apitest.WantErr(t, "unique key after verification", err, scheduler.ErrConflict)
				}
				time.Sleep(10 * time.Minute)
				apitest.WantState(t, s, later.ID(), scheduler.Succeeded)
			})
		})
	}
}

// A machine without a clock battery boots with an old time that is corrected later.
// The correction must not count as elapsed time.
func TestLongClockSkew_AtShutdown(t *testing.T) {
	const behind = 8 * 24 * time.Hour
	for name, synchronized := range map[string]bool{"synchronized at start": true, "verified later": false} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := apitest.ClockAt(apitest.Epoch.Add(apitest.Year))
				opts := []scheduler.Option{scheduler.WithDataDir(t.TempDir()), apitest.WithClock(c), scheduler.WithHandler(apitest.Echo, apitest.Echoes)}
				s := apitest.Start(t, opts...)
				finished := apitest.Enqueue(t, s, apitest.Echo, "ended")
				time.Sleep(time.Minute)
				apitest.Shutdown(t, s)

				c.Step(-behind)
				c.SetSynchronised(false)
				s = apitest.Start(t, opts...)
				apitest.NoError(t, s.PauseQueue(t.Context(), "default"))
				pending := apitest.Enqueue(t, s, apitest.Echo, "waits", scheduler.ExpireAfter(3*time.Hour))
				time.Sleep(time.Minute)
				apitest.Shutdown(t, s)

				c.Step(behind)
				c.SetSynchronised(synchronized)
				s = apitest.Start(t, opts...)
				time.Sleep(time.Hour)
				apitest.WantState(t, s, pending.ID(), scheduler.Ready)
				apitest.WantState(t, s, finished.ID(), scheduler.Succeeded)
				time.Sleep(2 * time.Hour)
				apitest.WantState(t, s, pending.ID(), scheduler.Expired)
			})
		})
	}
}

// Ticks decided under a wrong clock must not silence a schedule after the correction.
func TestLongClockSkew_Repeated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := apitest.ClockAt(apitest.Epoch)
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
			t.Errorf("got %d runs in a minute, want 30", n)
		}
	})
}
