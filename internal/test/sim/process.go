package sim

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/store"
)

// nodeProcess is a node between one start and its shutdown or crash.
type nodeProcess struct {
	sim  *simulation
	node *node
	host *Host
	s    *scheduler.Scheduler

	dead    atomic.Bool     // stopped; its actions are ignored
	up      atomic.Bool     // Start succeeded
	leaving atomic.Bool     // being removed, so parking is expected
	ctx     context.Context //nolint:containedctx // the process's lifetime
	kill    context.CancelFunc
	clients sync.WaitGroup
	ended   chan struct{} // closed when Start returns
	client  context.CancelFunc
}

func (n *node) current() *nodeProcess {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.live != nil && n.live.up.Load() && !n.live.dead.Load() {
		return n.live
	}
	return nil
}

func (n *node) setLive(l *nodeProcess) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.live = l
}

// start launches a process for n. It does not wait for the scheduler to start, since
// that blocks until there is a quorum.
func (w *simulation) start(ctx context.Context, n *node) {
	l := &nodeProcess{sim: w, node: n, ended: make(chan struct{})}
	l.ctx, l.kill = context.WithCancel(ctx)
	number := n.starts
	n.starts++
	l.host = w.net.Host(n.id)
	addr := fmt.Sprintf("%s:%d", n.id, 7000+number) // changes on every restart
	w.net.SetName(n.id+".sim", addr)
	peers := make(map[string]string)
	var join []string
	for _, p := range w.nodes {
		peers[p.id] = p.id + ".sim"
		if n.joins && p != n {
			join = append(join, p.id+".sim")
		}
	}

	w.rec.logf(n.id, "--- starting process %d", number)
	mount := n.disk.Mount()
	s, err := w.o.New(ProcessConfig{
		ID: n.id, Number: number, Addr: addr, Peers: peers, Join: join, Clock: n.clock, Host: l.host, Logger: l.logger(),
		Options: l.options(), Trailing: w.o.Trailing, OpenLog: mount.OpenLog,
		OpenStorage: func() *Storage {
			return mount.OpenStorage(func(index, digest uint64, installed bool) {
				if installed {
					w.rec.installed(n.id, index)
					select {
					case w.installed <- struct{}{}:
					default:
					}
				}
				w.rec.sample(StateDigestSample{Node: n.id, Index: index, Digest: digest, Stored: true})
			})
		},
	})
	if err != nil {
		w.rec.failf(n.id, "New: %v", err)
		close(l.ended)
		return
	}

	l.s = s
	n.setLive(l)
	w.zombies.Go(l.begin)
}

// begin starts the scheduler and its clients. A disk error during startup is not a
// violation: retryStart restarts the node once the disk works again.
func (l *nodeProcess) begin() {
	defer close(l.ended)
	err := l.s.Start(l.ctx)
	switch {
	case l.dead.Load():
	case err != nil:
		l.sim.rec.logf(l.node.id, "start: %v", err)
		disk := errors.Is(err, ErrIO) || errors.Is(err, ErrFull) || errors.Is(err, cluster.ErrStorage) // ErrStorage may come from the leader
		out := l.leaving.Load() && errors.Is(err, scheduler.ErrParked)
		if !disk && !out && l.ctx.Err() == nil {
			l.sim.rec.failf(l.node.id, "start: %v", err)
		}
	default:
		l.up.Store(true)
		ctx, stop := context.WithCancel(l.ctx)
		l.client = stop
		l.load(ctx)
	}
}

// sample records a digest of the node's state, and whether it is the leader.
func (l *nodeProcess) sample() {
	node := l.sim.o.ClusterNode(l.s)
	if node == nil || l.dead.Load() {
		return
	}
	l.sampleHealth()
	st := node.Status()
	if st.Parked != nil {
		if l.leaving.Load() {
			return
		}
		l.sim.rec.failf(l.node.id, "node halted unexpectedly: %v", st.Parked)
		return
	}

	if node.Leading() {
		l.sim.mu.Lock()
		l.sim.leaders[st.Term] = l.node.id
		l.sim.mu.Unlock()
	}

	var v StateDigestSample
	node.View(func(s *store.State) {
		v = StateDigestSample{Node: l.node.id, Index: s.Meta().Index, Digest: s.Digest()}
	})
	synced := l.node.disk.syncedIndex()
	if l.dead.Load() {
		return
	}
	l.sim.rec.sample(v)
	if v.Index > synced {
		l.sim.rec.failf(l.node.id, "applied entry %d, but synced only up to %d", v.Index, synced)
	}
}

func (l *nodeProcess) sampleHealth() {
	stuck := l.node.disk.stuck()
	if stuck < time.Second {
		return
	}
	h := l.s.Health(l.ctx)
	if !l.dead.Load() {
		l.sim.rec.healthSample(HealthSample{Node: l.node.id, At: time.Now(), Stuck: stuck, OK: h.OK, Role: h.Role})
	}
}

// crash kills a process. Its goroutines keep running for a while, but the disk and
// network ignore them.
func (w *simulation) crash(n *node, machine bool) {
	l := n.live
	if l == nil {
		return
	}
	l.dead.Store(true)
	n.disk.Crash()
	l.host.Kill(machine)
	n.setLive(nil)
	w.unwind(l)
}

// unwind stops a dead process's goroutines.
func (w *simulation) unwind(l *nodeProcess) {
	l.kill()
	w.zombies.Go(func() {
		<-l.ended
		l.clients.Wait()
		ctx, cancel := context.WithTimeout(context.WithoutCancel(l.ctx), time.Millisecond)
		defer cancel()
		_ = l.s.Shutdown(ctx) // the process is dead
	})
}

// stopClients cancels a process's clients and checks that they return promptly.
func (w *simulation) stopClients(l *nodeProcess) {
	if l.client != nil {
		l.client()
	}
	gone := make(chan struct{})
	go func() {
		defer close(gone)
		l.clients.Wait()
	}()
	select {
	case <-gone:
		return
	case <-time.After(contextGrace):
	}
	w.rec.failf(l.node.id, "call still running %v after its context was done", contextGrace)
	l.node.disk.Heal()
	w.net.Heal()
	<-gone
}

// shutdown stops n's process gracefully and returns how long that took. A process
// that is still starting after the timeout is killed instead.
func (w *simulation) shutdown(n *node, within time.Duration) (time.Duration, error) {
	l := n.live
	if l == nil {
		return 0, nil
	}
	select {
	case <-l.ended:
	case <-time.After(within):
		w.rec.logf(n.id, "--- killed during startup")
		w.crash(n, false)
		return 0, nil
	}

	ctx, cancel := context.WithTimeout(context.WithoutCancel(l.ctx), within)
	defer cancel()
	began := time.Now()
	err := l.s.Shutdown(ctx)
	took := time.Since(began)
	w.stopClients(l)
	if err != nil {
		w.rec.logf(n.id, "shutdown: %v", err)
	}
	w.rec.logf(n.id, "--- shut down in %v", took)
	l.dead.Store(true)
	l.kill()
	l.host.Kill(false)
	n.disk.Crash() // a failed shutdown may leave writes pending
	n.setLive(nil)
	return took, err
}

// terminate kills a process partway through its shutdown.
func (w *simulation) terminate(ctx context.Context, n *node, timeout time.Duration) {
	if l := n.current(); l != nil {
		w.zombies.Go(func() { //nolint:contextcheck // a process has its own context
			within, cancel := context.WithTimeout(context.WithoutCancel(l.ctx), time.Minute)
			defer cancel()
			_ = l.s.Shutdown(within) // the process is dead
		})
		clock.Sleep(ctx, timeout)
	}
	w.crash(n, false) //nolint:contextcheck // a process has its own context
}

// leader returns the leader with the highest term, or nil.
func (w *simulation) leader() *node {
	var found *node
	var term uint64
	for _, n := range w.nodes {
		if l := n.current(); l != nil {
			inside := w.o.ClusterNode(l.s)
			if st := inside.Status(); st.Role == cluster.Leader && st.Term >= term {
				found, term = n, st.Term
			}
		}
	}
	return found
}
