package site

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/internal/session"
	"github.com/escapement-go/scheduler/store"
)

// A connection is a site's end of one stream to the hub. Any error ends it, and the next
// connection resumes from the stored leases.
type connection struct {
	*Link
	conn    session.Conn
	session Session
	sent    store.OpenSession // the profile that the hub has; owned by maintain
	began   time.Time

	assigned  *queue[assignment]
	finished  *queue[*outcome]
	unlogged  *queue[*outcome]
	reported  *queue[store.HubLease]
	watched   sync.Map      // the set of store.HubLease values that are not yet reported
	contested chan struct{} // capacity 1
	synced    chan struct{} // closed once offset is set
	offset    atomic.Int64  // the hub's wall clock minus the site's, in ns
	completed atomic.Int64  // runs since the last call of slots
	roundTrip atomic.Int64  // ns

	logBacklog atomic.Int64 // finished copies whose log the hub lacks

	deleted store.DeletionReport // owned by sync

	tasks sync.WaitGroup
	fail  context.CancelCauseFunc // set by serve
}

// pingInterval exceeds a worker's one second, because no lease depends on it.
const pingInterval = 3 * time.Second

// MaxRoundTrip is the longest round-trip time that the timeouts of a link allow for.
const MaxRoundTrip = 5 * time.Second

func newConnection(l *Link, conn session.Conn, ses Session, profile store.OpenSession) *connection {
	return &connection{
		Link: l, conn: conn, session: ses, sent: profile, began: time.Now(),
		assigned: newQueue[assignment](), finished: newQueue[*outcome](), unlogged: newQueue[*outcome](), reported: newQueue[store.HubLease](),
		contested: make(chan struct{}, 1), synced: make(chan struct{}),
	}
}

// serve runs the connection until it fails, and reports whether the hub accepted it.
func (c *connection) serve(ctx context.Context) (attached bool, _ error) {
	ctx, c.fail = context.WithCancelCause(ctx)
	defer c.tasks.Wait()
	defer c.fail(nil)
	c.tasks.Go(func() {
		<-ctx.Done()
		_ = c.conn.Close()
	})

	// The hub repeats the assignments that are not listed.
	held := slices.DeleteFunc(c.leases(), func(l *store.HubLease) bool { return l.Reserved })
	if err := c.attach(held); err != nil {
		return false, err
	}
	c.Node.Logger().Info("site connected to its hub", keySite, c.Node.Site())
	c.health.clearOutage()

	for _, lease := range held {
		c.watch(ctx, *lease)
	}
	c.tasks.Go(func() { c.reconcile(ctx) })
	for _, loop := range []func(context.Context) error{c.write, c.maintain, c.accept, c.report, c.sendLogs, c.forget, c.sync} {
		c.tasks.Go(func() { c.fail(loop(ctx)) })
	}
	c.fail(c.read())
	return true, context.Cause(ctx)
}

func (c *connection) attach(held []*store.HubLease) error {
	hello := &session.WorkerHandshakeRequest{Session: c.session.ID} // write sends the capacity
	for _, l := range held {
		hello.Held = append(hello.Held, session.Lease{Run: l.Run, Fence: l.Fence})
	}
	if err := c.conn.Send(hello); err != nil {
		return err
	}
	// The round trip may exceed the timeouts that apply before a ping.
	_ = c.ping() // Receive reports the cause

	f, err := c.conn.Receive()
	if rejected, ok := f.(*session.ConnectionRejectedFrame); ok {
		return fmt.Errorf("%w: %v", session.ErrRefused, rejected.Reason)
	}
	return err
}

func (c *connection) read() error {
	for {
		f, err := c.conn.Receive()
		if err != nil {
			return err
		}
		switch f := f.(type) {
		case *session.RunAssignmentFrame:
			for _, grant := range f.Grants {
				if !grant.Run.AtSite() {
					return fmt.Errorf("%w: run %v is not leased to a site", session.ErrProtocol, grant.Run.ID)
				}
				c.assigned.push(assignment{run: grant.Run, delay: grant.Due - f.At, received: time.Now()})
			}
		case *session.Pong:
			c.observe(f)
		case *session.ConnectionRejectedFrame:
			return fmt.Errorf("%w: %v", session.ErrRefused, f.Reason)
		}
	}
}

// observe estimates the clock offset from the ping's way to the hub, since a pong may have
// queued behind assignments.
func (c *connection) observe(p *session.Pong) {
	roundTrip := max(int64(time.Since(c.began))-p.Sent-(p.At-p.Got), 1)
	if fastest := c.roundTrip.Load(); fastest != 0 {
		roundTrip = min(roundTrip, fastest)
	}
	c.roundTrip.Store(roundTrip)
	c.offset.Store(p.GotWall - p.SentWall - roundTrip/2)

	if !chansync.IsClosed(c.synced) {
		close(c.synced)
	}
	if p.Contested {
		chansync.Notify(c.contested)
	}
}

// capacity is zero while the node is stopping or overloaded, or its logs are far behind. A
// site cannot reject a run that has been assigned, so new ones must wait at the hub or go elsewhere.
func (c *connection) capacity() int {
	logsBehind := c.logBacklog.Load() > int64(c.Capacity+maxBatchRuns)
	if chansync.IsClosed(c.Node.Stopping()) || c.Node.Overloaded() || logsBehind {
		return 0
	}
	return c.Capacity
}

// write sends heartbeats and changes of the site's capacity.
func (c *connection) write(ctx context.Context) error {
	next := time.NewTimer(0)
	defer next.Stop()
	var offered session.WorkerCapacityUpdate
	for stopping := c.Node.Stopping(); ; {
		select {
		case <-ctx.Done():
			return nil
		case <-stopping:
			stopping = nil
		case <-next.C:
			next.Reset(pingInterval)
		}

		update := session.WorkerCapacityUpdate{Capacity: c.capacity(), Slots: c.slots()}
		if update != offered {
			offered = update
			if err := c.conn.Send(&update); err != nil {
				return err
			}
		}
		if err := c.ping(); err != nil {
			return err
		}
	}
}

// ping sends a heartbeat, which extends the timeouts of both sides by the round trip.
// Until the first pong has been read, it assumes the longest one.
func (c *connection) ping() error {
	slack := cmp.Or(time.Duration(c.roundTrip.Load()), MaxRoundTrip)
	wall, _ := c.Node.Replica.Now()
	return c.conn.Send(&session.Ping{Sent: int64(time.Since(c.began)), Wall: wall, Pause: int64(pingInterval - time.Second + slack)})
}

// maintain opens the session again when the site's tasks change or a clone contests it.
func (c *connection) maintain(ctx context.Context) error {
	check := time.NewTicker(pingInterval)
	defer check.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-c.contested:
		case <-check.C:
			if reflect.DeepEqual(c.profile(), c.sent) {
				continue
			}
		}

		c.sent = c.profile()
		ses, err := c.open(ctx, c.sent, true)
		if err != nil {
			return err
		}
		if ses != c.session {
			return errors.New("the hub's data was replaced")
		}
	}
}
