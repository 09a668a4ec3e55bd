package forward

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"sync"
	"time"
)

// Errors of [Router.Do].
var (
	ErrOffline  = errors.New("it is offline; try again once it has reconnected to the hub")
	ErrOutdated = errors.New("its release does not serve forwarded requests; upgrade it to 0.7.0 or later")
	ErrDenied   = errors.New("it grants the hub no access")
	ErrResponse = errors.New("invalid response")
)

const (
	announceInterval = 2 * time.Second

	// maxStall limits the wait for a caller that does not read. It is below the timeout of
	// queries between nodes.
	maxStall = 8 * time.Second
)

// A Router holds the links of the sites that are connected to one node of a hub, and the
// requests that this node forwards. The zero value is ready, and safe for concurrent use.
type Router struct {
	links sync.Map // session → *func(Ticket) LinkState
	calls sync.Map // Ticket → *Call
}

// A Call is a request to forward. Its functions run on the goroutine of [Router.Do].
type Call struct {
	Request Request
	Body    []byte
	Answer  func(question []byte) bool
	Begin   func(Head) error
	Write   func(data []byte) error

	// Fetched is set once the site has the whole request, and so may have executed it.
	Fetched bool

	inbox    chan delivery
	done     chan struct{}
	next     int // sequence number
	received int // bytes
	begun    bool
}

type delivery struct {
	*Message
	reply chan Reply // capacity 1
}

// Attach registers the function that announces tickets to a site, replacing any earlier one.
func (r *Router) Attach(session uint64, announce func(Ticket) LinkState) (detach func()) {
	r.links.Store(session, &announce)
	return func() { r.links.CompareAndDelete(session, &announce) }
}

// Announce sends t to its site, if that is connected to this node.
func (r *Router) Announce(t Ticket) LinkState {
	announce, ok := r.links.Load(t.Session)
	if !ok {
		return Offline
	}
	return (*announce.(*func(Ticket) LinkState))(t)
}

// Do forwards c and waits for the end of its response. It assigns the ID of t. announce
// must call [Router.Announce] on the hub's nodes.
func (r *Router) Do(ctx context.Context, t Ticket, c *Call, announce func(context.Context, Ticket) LinkState) error {
	t.ID = rand.Text()
	c.Request.Size = len(c.Body)
	c.inbox, c.done = make(chan delivery), make(chan struct{})
	r.calls.Store(t, c)
	defer r.calls.Delete(t)
	defer close(c.done)

	check := time.NewTimer(0)
	defer check.Stop()
	for lastMessage := time.Now(); ; check.Reset(announceInterval) {
		select {
		case <-ctx.Done():
			return c.interrupted(context.Cause(ctx))
		case d := <-c.inbox:
			if ended, err := c.receive(d); ended || err != nil {
				return err
			}
			lastMessage = time.Now()
			t.ID = ""
		case <-check.C:
			switch state := announce(ctx, t); {
			case state == Offline:
				return ErrOffline
			case state == Outdated:
				return ErrOutdated
			case time.Since(lastMessage) > maxSilence:
				return fmt.Errorf("no response for %v: %w", maxSilence, context.DeadlineExceeded)
			}
		}
	}
}

// Deliver passes a site's message to the call that it belongs to, and returns the reply.
func (r *Router) Deliver(m *Message) Reply {
	found, ok := r.calls.Load(m.Ticket)
	if !ok {
		return Reply{}
	}
	c, d := found.(*Call), delivery{m, make(chan Reply, 1)}
	stalled := time.NewTimer(maxStall)
	defer stalled.Stop()

	select {
	case c.inbox <- d:
		return <-d.reply
	case <-c.done:
	case <-stalled.C:
	}
	return Reply{}
}

// interrupted adds the request's size to err if the deadline passed while its body was in transit.
func (c *Call) interrupted(err error) error {
	if c.next == 0 || c.Fetched || !errors.Is(err, context.DeadlineExceeded) {
		return err
	}
	return fmt.Errorf("the link carried only %d of the request's %d KiB in time, so it was not applied; send less at once: %w",
		(c.Request.Size-len(c.Body))>>10, c.Request.Size>>10, err)
}

func (c *Call) receive(d delivery) (ended bool, _ error) {
	defer close(d.reply) // rejects the message unless it has a reply

	c.received += len(d.Data) + len(d.Question)
	switch {
	case d.Seq != c.next:
		return false, nil
	case d.Denied:
		return true, ErrDenied
	case d.Aborted:
		return true, fmt.Errorf("%w: the site could not complete it", ErrResponse)
	case c.received > MaxResponse:
		return true, fmt.Errorf("%w: it exceeds %d MiB; request less at once", ErrResponse, MaxResponse>>20)
	}
	d.reply <- c.reply(d.Message)

	if d.Head != nil && !c.begun {
		c.begun = true
		if err := c.Begin(*d.Head); err != nil {
			return true, err
		}
	}
	if c.begun {
		return d.End, c.Write(d.Data)
	}
	if d.End || len(d.Data) > 0 {
		return true, fmt.Errorf("%w: it has no status", ErrResponse)
	}
	return false, nil
}

func (c *Call) reply(m *Message) Reply {
	size := min(max(m.Want, minPart), maxPart)
	reply := Reply{Accepted: true, Data: c.Body[:min(len(c.Body), size)]}
	c.Body = c.Body[len(reply.Data):]
	c.Fetched = len(c.Body) == 0
	c.next++

	if m.Seq == 0 {
		reply.Request = &c.Request
	}
	if m.Question != nil {
		reply.Answer = c.Answer(m.Question)
	}
	return reply
}
