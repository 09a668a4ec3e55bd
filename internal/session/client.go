package session

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/load"
	"github.com/escapement-go/scheduler/worker"
)

// ClientConfig configures a [Client]. Zero durations select the defaults.
type ClientConfig struct {
	// Dial connects to the current leader. It must return when ctx is done.
	Dial func(ctx context.Context) (Conn, error)
	// Session returns the worker's session ID, or 0 if it has none yet.
	Session        func() uint64
	Pool           *worker.Pool
	Tasks          []string // tasks with a handler in the pool
	Slots          int      // slots available to every priority class
	ReportProgress bool     // send handler progress in pings; nodes are queried directly instead

	Load func() load.Report // default: measure this process and its machine

	// DeferLateRuns delays runs that arrive after TTL has expired until a pong
	// renews it. On a slow link, a large input delays the pongs behind it, so the
	// pool would otherwise release that run on every delivery.
	DeferLateRuns bool

	// ReportFirst makes the worker offer no capacity after an outage until it has delivered
	// the results of its expired leases. The leader would otherwise assign those runs again.
	ReportFirst bool

	// OnClockSample, if set, receives the leader's wall clock minus the local one
	// after each pong, accurate to half the round trip. It must not block.
	OnClockSample func(offset, roundTrip time.Duration)
	// OnSessionLost, if set, is called when the leader reports the session as
	// unknown or ended. It must not block. Open a new session, then call [Client.Redial].
	OnSessionLost func(session uint64)

	Now    func() time.Time // wall clock; default: time.Now
	Logger *slog.Logger     // default: none

	// TTL is how long attempts may start after the last acknowledged ping. It must
	// be shorter than the leader's lease timeout by more than the clock drift. Default 5 s.
	TTL time.Duration
	// PingInterval is the heartbeat period. Default 1 s.
	PingInterval time.Duration
	// IdlePingInterval applies while the pool holds no leases. It must be well
	// below TTL. Default: PingInterval.
	IdlePingInterval time.Duration
	// DialTimeout limits Dial. Longer outages are logged. Default 3 s.
	DialTimeout time.Duration
}

const (
	defaultTTL          = 5 * time.Second
	defaultPingInterval = time.Second

	minBackoff = 10 * time.Millisecond
	maxBackoff = time.Second
)

// errRedial is the cause of a disconnect by [Client.Redial].
var errRedial = errors.New("leader changed")

// A Client is the worker side of a session. It keeps a worker pool connected to the
// current leader, and is safe for concurrent use.
//
// A disconnected worker must stop starting attempts before the leader reassigns its
// leases. So each request that the leader acknowledges lets the worker start attempts
// for only cfg.TTL, measured from when the request was sent.
type Client struct {
	cfg       ClientConfig
	cutoff    *time.Timer    // cancels exclusive attempts; set by Run
	clock     monotonicClock // set by Run
	cutoffAt  int64          // when cutoff is due on clock; owned by Run
	expiresAt int64          // when TTL has passed on clock, after which leases may be lost; owned by Run
	wake      chan struct{}  // capacity 1; signals a pending update for the leader
	retired   chan struct{}  // closed once no more runs will be assigned

	mu             sync.Mutex
	redial         context.CancelCauseFunc // cancels the current connection; nil before the first
	paused         bool
	reporting      bool // see ReportFirst
	retiring       bool
	isRetired      bool      // retired is closed
	term           uint64    // highest leader term seen
	disconnectedAt time.Time // start of the current outage; zero while connected
}

// NewClient returns a client that is idle until [Client.Run].
func NewClient(cfg ClientConfig) *Client {
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.Load == nil {
		cfg.Load = new(load.Monitor).Report
	}
	cfg.Logger = cmp.Or(cfg.Logger, slog.New(slog.DiscardHandler))

	cfg.TTL = cmp.Or(cfg.TTL, defaultTTL)
	cfg.PingInterval = cmp.Or(cfg.PingInterval, defaultPingInterval)
	cfg.DialTimeout = cmp.Or(cfg.DialTimeout, defaultTimeout)
	return &Client{cfg: cfg, wake: make(chan struct{}, 1), retired: make(chan struct{})}
}

// Run keeps the worker pool connected to the leader until ctx is done. The pool may
// start attempts only until a deadline. That deadline is cfg.TTL from now, and each
// acknowledged ping extends it.
//
// Only followers need this connection, so a node calls Run as soon as it loses
// leadership. On becoming leader again, the node waits for Run to return and clears
// the deadline with [worker.Pool.StartUntil]. Calls must not overlap.
func (c *Client) Run(ctx context.Context) {
	c.cfg.Pool.StartUntil(time.Now().Add(c.cfg.TTL))
	c.cutoff = time.AfterFunc(cutoffDelay(c.cfg.TTL), c.cfg.Pool.CutOff)
	defer c.cutoff.Stop()
	c.clock = newMonotonicClock()
	c.cutoffAt = int64(cutoffDelay(c.cfg.TTL))

	backoff := minBackoff
	c.setDisconnected(time.Now())
	warned := false // the current outage was logged

	for ctx.Err() == nil {
		connCtx, redial := context.WithCancelCause(ctx)
		c.mu.Lock()
		c.redial = redial
		c.mu.Unlock()

		attached, err := c.connect(connCtx)
		if c.clock.now() >= c.cutoffAt && c.cutoff.Stop() { // timers pause while the machine is suspended
			c.cfg.Pool.CutOff()
		}
		if attached {
			c.setDisconnected(time.Now())
			warned = false
		}

		if ctx.Err() == nil && !warned && time.Since(c.DisconnectedSince()) > c.cfg.DialTimeout {
			warned = true
			c.cfg.Logger.Warn("leader unreachable", keyError, err)
		}

		if attached || errors.Is(context.Cause(connCtx), errRedial) {
			backoff = minBackoff
		}
		clock.Sleep(connCtx, backoff)
		redial(nil)
		backoff = min(2*backoff, maxBackoff)
	}
}

// cutoffDelay returns how long after its last acknowledged ping a worker cancels
// exclusive runs, whose attempts must never overlap. The leader may reassign those
// runs after 2*ttl, so the delay is shorter, to give handlers time to return.
func cutoffDelay(ttl time.Duration) time.Duration { return ttl * 7 / 5 }

// connect serves one connection and reports whether the leader accepted it.
func (c *Client) connect(ctx context.Context) (attached bool, err error) {
	session := c.cfg.Session()
	if session == 0 {
		return false, errors.New("cannot connect to the leader: this node has not opened a session with the cluster")
	}

	dial, cancel := context.WithTimeout(ctx, c.cfg.DialTimeout)
	defer cancel()
	conn, err := c.cfg.Dial(dial)
	if err != nil {
		return false, cmp.Or(context.Cause(ctx), err)
	}

	ctx, fail := context.WithCancelCause(ctx)
	k := &clientConn{Client: c, conn: conn, session: session, pingNow: make(chan struct{}, 1)}

	var wg sync.WaitGroup
	wg.Go(func() { // ctx is canceled below
		<-ctx.Done()
		_ = conn.Close()
	})

	if err = k.attach(); err == nil {
		attached = true
		c.setDisconnected(time.Time{})
		wg.Go(func() { fail(k.write(ctx)) }) // exits with ctx or the connection
		wg.Go(func() { k.awaitLateResults(ctx) })
		err = k.read() //nolint:contextcheck // attempts use the pool's context
	}

	fail(err)
	wg.Wait() // the next connection lists the pool's leases, so this one must be finished
	return attached, context.Cause(ctx)
}

// Redial makes Run reconnect immediately, after a leader or session change.
func (c *Client) Redial() {
	c.mu.Lock()
	redial := c.redial
	c.mu.Unlock()
	if redial != nil {
		redial(errRedial)
	}
}

// DisconnectedSince returns when the current outage began, or zero while connected.
func (c *Client) DisconnectedSince() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.disconnectedAt
}

func (c *Client) setDisconnected(since time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.disconnectedAt = since
}

// NotifyCapacity schedules a capacity update for the leader. It does not block.
func (c *Client) NotifyCapacity() { chansync.Notify(c.wake) }

// SetPaused stops or resumes assignments to this worker, which keeps its leases. It
// does not block, so runs that the leader has already leased may still arrive.
func (c *Client) SetPaused(paused bool) {
	c.mu.Lock()
	c.paused = paused
	c.mu.Unlock()
	c.NotifyCapacity()
}

func (c *Client) setReporting(reporting bool) {
	c.mu.Lock()
	c.reporting = reporting
	c.mu.Unlock()
	c.NotifyCapacity()
}

// Retire permanently stops the leader from assigning runs to this worker. It returns
// nil once the last assignment has arrived, or an error that wraps the cause of ctx if
// ctx is done first. [Client.Run] must be running.
func (c *Client) Retire(ctx context.Context) error {
	c.mu.Lock()
	c.retiring = true
	c.mu.Unlock()
	c.NotifyCapacity()

	select {
	case <-c.retired:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("drain worker session: %w", context.Cause(ctx))
	}
}

// credit returns the capacity to advertise to the leader, and whether
// [Client.Retire] was called. A paused or retiring worker advertises zero capacity.
func (c *Client) credit() (want WorkerCapacityUpdate, retiring bool) {
	c.mu.Lock()
	paused, retiring := c.paused || c.reporting, c.retiring
	c.mu.Unlock()

	if paused || retiring {
		return WorkerCapacityUpdate{}, retiring
	}
	return WorkerCapacityUpdate{c.cfg.Pool.Capacity(), c.cfg.Pool.Reserved(), c.cfg.Pool.Slots()}, false
}

func (c *Client) markRetired() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.retiring && !c.isRetired {
		c.isRetired = true
		close(c.retired)
	}
}

// acceptTerm records a leader's Raft term, or returns false if a newer term was
// already seen. The worker must ignore a deposed leader, which would cancel the
// leases granted by its successor.
func (c *Client) acceptTerm(term uint64) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if term < c.term {
		return false
	}
	c.term = term
	return true
}

// ForgetTerm makes the client accept a leader of any term. Call it between sessions,
// while disconnected: a cluster that was wiped or restored may have a lower term. A
// leader that was deposed before a session opened rejects it as unknown.
func (c *Client) ForgetTerm() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.term = 0
}

func (c *Client) seenTerm() uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.term
}
