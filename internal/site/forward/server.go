package forward

import (
	"bytes"
	"context"
	"errors"
	"net/http"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/internal/chansync"
)

// A Grant is the API that a site serves to its hub.
type Grant struct {
	Access string // for display

	// Serve handles a request, and reports whether the response is complete. ask calls the
	// hub's [Call].Answer; it fails once the response is complete.
	Serve func(w http.ResponseWriter, r *http.Request, caller []byte, ask func(question []byte) (bool, error)) (complete bool)
}

const (
	maxCalls = 64 // at once; the hub repeats the tickets of others

	// smallPart is the size in bytes up to which a part does not wait for other responses.
	smallPart = 1 << 10

	// targetDelay is the intended transmission time of a part.
	targetDelay = 250 * time.Millisecond
)

// A Server executes a hub's requests at a site.
//
// Responses share the link with outcomes and heartbeats. To keep its buffers empty, only one
// part is in transit at a time, and its size adapts so that it takes about targetDelay. The parts
// of a request adapt likewise.
type Server struct {
	grant   func() *Grant
	send    func(context.Context, *Message) (Reply, error)
	tickets chan Ticket
	turn    chansync.Mutex // held while a part is in transit
}

// NewServer returns a server that calls send once per message. grant may return nil.
func NewServer(grant func() *Grant, send func(context.Context, *Message) (Reply, error)) *Server {
	return &Server{grant: grant, send: send, tickets: make(chan Ticket, maxCalls), turn: chansync.NewMutex()}
}

// Accept queues a ticket for [Server.Run]. It does not block.
func (s *Server) Accept(t Ticket) {
	select {
	case s.tickets <- t:
	default:
	}
}

// Run serves requests until ctx is done.
func (s *Server) Run(ctx context.Context) {
	var calls sync.WaitGroup
	defer calls.Wait()
	slots := make(chan struct{}, maxCalls)
	for {
		select {
		case <-ctx.Done():
			return
		case t := <-s.tickets:
			slots <- struct{}{} // calls end with ctx
			calls.Go(func() {
				_ = s.serve(ctx, &exchange{server: s, ticket: t}) // the hub reports failures to its caller
				<-slots
			})
		}
	}
}

func (s *Server) serve(ctx context.Context, e *exchange) error {
	var handler sync.WaitGroup
	defer handler.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	grant, began := s.grant(), time.Now()
	reply, err := e.send(ctx, &Message{Denied: grant == nil})
	if err != nil || grant == nil || reply.Request == nil {
		return err
	}
	e.roundTrip = time.Since(began)
	q := reply.Request
	body, err := e.fetchBody(ctx, reply.Data, q.Size)
	if err != nil {
		return err
	}

	timed, stop := context.WithTimeout(ctx, q.Timeout)
	defer stop()
	r, err := http.NewRequestWithContext(timed, q.Method, q.URI, bytes.NewReader(body))
	if err != nil {
		return err
	}
	r.Header = q.Header

	w := newResponsePipe(ctx.Done())
	ask := func(question []byte) (bool, error) {
		reply, err := e.send(ctx, &Message{Question: question})
		return reply.Answer, err
	}
	handler.Go(func() { w.close(grant.Serve(w, r, q.Caller, ask)) })
	return e.respond(ctx, w)
}

// An exchange is the site's end of one request.
type exchange struct {
	server *Server
	ticket Ticket

	roundTrip time.Duration // the shortest so far; owned by [Server.serve]

	mu  chansync.Locker
	seq int
}

var errAbandoned = errors.New("the hub abandoned the request")

func (e *exchange) send(ctx context.Context, m *Message) (Reply, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	m.Ticket, m.Seq = e.ticket, e.seq
	e.seq++

	ctx, cancel := context.WithTimeout(ctx, maxSilence)
	defer cancel()
	reply, err := e.server.send(ctx, m)
	if err == nil && !reply.Accepted {
		err = errAbandoned
	}
	return reply, err
}

// fetchBody returns the request's body of total bytes, given its first part.
func (e *exchange) fetchBody(ctx context.Context, body []byte, total int) ([]byte, error) {
	for size := 2 * minPart; len(body) < total; {
		began := time.Now()
		reply, err := e.send(ctx, &Message{Want: size})
		if err != nil {
			return nil, err
		}
		body = append(body, reply.Data...)
		size = e.nextSize(size, len(reply.Data), time.Since(began))
	}
	return body, nil
}

func (e *exchange) respond(ctx context.Context, w *responsePipe) error {
	for size := minPart; ; {
		m := w.next(size)
		took, err := e.sendPart(ctx, m)
		if err != nil || m.End {
			return err
		}
		size = e.nextSize(size, len(m.Data), took)
	}
}

// nextSize returns the size limit of the next part. The last had the limit size, carried
// the given bytes, and took that long.
func (e *exchange) nextSize(size, carried int, took time.Duration) int {
	e.roundTrip = min(e.roundTrip, took)
	switch delay := took - e.roundTrip; {
	case delay > targetDelay:
		return max(size/2, minPart)
	case delay < targetDelay/2 && carried == size:
		return min(size*2, maxPart)
	}
	return size
}

// sendPart sends m in its turn, and returns the time that it was in transit.
func (e *exchange) sendPart(ctx context.Context, m *Message) (time.Duration, error) {
	if len(m.Data) > smallPart {
		if err := e.server.turn.Lock(ctx); err != nil {
			return 0, err
		}
		defer e.server.turn.Unlock()
	}
	began := time.Now()
	_, err := e.send(ctx, m)
	return time.Since(began), err
}
