package session

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/load"
	"github.com/escapement-go/scheduler/store"
)

// Errors returned by [Server.Serve].
var (
	ErrReplaced = errors.New("replaced by a newer connection")
	ErrRefused  = errors.New("refused")
	// ErrSlow means that the worker's send queue overflowed.
	ErrSlow = errors.New("worker send queue overflowed")
)

// A Dispatcher grants leases to attached workers; see [dispatch.Dispatcher].
type Dispatcher interface {
	Attach(session uint64, w dispatch.Worker, tasks []string, slots int)
	Detach(session uint64)
	SetCapacity(session uint64, capacity, reserved int)
	SetSlots(session uint64, slots int)
	SetHealth(session uint64, b dispatch.Heartbeat)
}

// ServerConfig configures a [Server].
type ServerConfig struct {
	Dispatcher Dispatcher
	// Term returns this node's leader term, or 0 unless it is the leader and its
	// state and Dispatcher are ready. It must not block.
	Term func() uint64
	// View calls read with the state locked.
	View func(read func(st *store.State))
	// Retire stops new leases for the session. It returns once that command and all
	// earlier grants are applied. It is called without locks.
	Retire func(ctx context.Context, session uint64) error

	Now    func() time.Time // wall clock; default: time.Now
	Logger *slog.Logger     // default: none
}

// A Server is the leader side of worker sessions. It is safe for concurrent use.
//
// A session's newest connection replaces the previous one, which may not have been
// detected as dead yet. Workers list their leases on connecting instead of
// acknowledging each assignment. Acknowledgments would cost a frame per run, and the
// last ones could still be lost.
type Server struct {
	cfg   ServerConfig
	clock monotonicClock

	mu    sync.Mutex             // serializes attach and detach; acquired before the dispatcher's lock
	conns map[uint64]*serverConn // by session
}

// NewServer returns a server without connections.
func NewServer(cfg ServerConfig) *Server {
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	cfg.Logger = cmp.Or(cfg.Logger, slog.New(slog.DiscardHandler))
	return &Server{cfg: cfg, clock: newMonotonicClock(), conns: make(map[uint64]*serverConn)}
}

// Serve attaches the worker on conn to the dispatcher until the connection ends,
// then closes it. Cancel ctx when this node loses leadership.
//
// It returns nil if the worker closed the connection. Otherwise it returns
// [ErrReplaced], [ErrRefused], [ErrSlow], [ErrProtocol], the cause of ctx, or a
// connection error.
func (s *Server) Serve(ctx context.Context, conn Conn) error {
	ctx, fail := context.WithCancelCause(ctx)
	l := newServerConn(conn, s.clock, fail)

	var wg sync.WaitGroup
	wg.Go(func() { // ctx is canceled below
		<-ctx.Done()
		_ = conn.Close()
	})

	err := s.readLoop(ctx, l, &wg)
	fail(err)
	s.detach(l)
	wg.Wait()

	if cause := context.Cause(ctx); !errors.Is(cause, io.EOF) {
		return cause
	}
	return nil
}

func (s *Server) readLoop(ctx context.Context, l *serverConn, wg *sync.WaitGroup) error {
	f, err := l.conn.Receive()
	if err != nil {
		return err
	}

	hello, ok := f.(*WorkerHandshakeRequest)
	if !ok {
		return fmt.Errorf("%w: unexpected frame type %d during handshake", ErrProtocol, f.kind())
	}

	greeting, reason := s.attach(l, hello)
	if reason != 0 {
		return l.refuse(reason)
	}
	wg.Go(func() { l.fail(l.write(ctx, greeting)) }) // exits with ctx or the connection

	retiring := false
	for {
		f, err := l.conn.Receive()
		if err != nil {
			return err
		}

		switch f := f.(type) {
		case *Ping:
			l.progress.Store(&f.Progress)
			s.ifCurrent(l, func() { s.cfg.Dispatcher.SetHealth(l.session, f.heartbeat()) })
			resp := &Pong{Sent: f.Sent, SentWall: f.Wall, Got: s.clock.now(), GotWall: s.cfg.Now().UnixNano()}
			if reason := s.checkSession(l); reason != 0 {
				l.push(queuedMessage{frame: &ConnectionRejectedFrame{reason}})
				continue // the writer closes the connection after sending it
			}
			resp.Contested = l.contested
			l.push(queuedMessage{frame: resp})
		case *WorkerCapacityUpdate:
			s.ifCurrent(l, func() {
				s.cfg.Dispatcher.SetSlots(l.session, f.Slots)
				s.cfg.Dispatcher.SetCapacity(l.session, f.Capacity, f.Reserved)
			})
		case *DrainRequest:
			if retiring {
				continue
			}
			retiring = true
			wg.Go(func() { s.retire(ctx, l) }) // bounded by ctx
		default:
			return fmt.Errorf("%w: unexpected frame type %d from worker", ErrProtocol, f.kind())
		}
	}
}

// Connected reports whether a session has a connection.
func (s *Server) Connected(session uint64) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.conns[session] != nil
}

// Progress returns the handler progress that a session last reported, if any.
func (s *Server) Progress(session uint64) []HandlerProgress {
	s.mu.Lock()
	l := s.conns[session]
	s.mu.Unlock()
	if l == nil {
		return nil
	}
	if progress := l.progress.Load(); progress != nil {
		return *progress
	}
	return nil
}

// attach binds a worker's connection to its session, or returns why it cannot.
func (s *Server) attach(l *serverConn, a *WorkerHandshakeRequest) (*WorkerHandshakeResponse, ConnectionRejectionReason) {
	l.session, l.term, l.held = a.Session, s.cfg.Term(), make(map[Lease]struct{}, len(a.Held))
	for _, h := range a.Held {
		l.held[h] = struct{}{}
	}

	if l.term < a.Term { // the worker has seen a newer leader
		return nil, RefusedNotLeading
	}
	if reason := s.checkSession(l); reason != 0 {
		return nil, reason
	}

	s.mu.Lock()
	old := s.conns[l.session]
	s.conns[l.session] = l
	s.cfg.Dispatcher.Attach(l.session, l, a.Tasks, a.Slots)
	s.mu.Unlock()
	if old != nil {
		old.fail(ErrReplaced)
	}

	// Read the state after attaching. The dispatcher reports every lease that ends
	// from then on, so none is missed.
	greeting := &WorkerHandshakeResponse{Term: l.term}
	s.cfg.View(func(st *store.State) { greeting.Ended = endedLeases(st, l.session, a.Held) })

	s.ifCurrent(l, func() { s.cfg.Dispatcher.SetCapacity(l.session, a.Capacity, a.Reserved) })
	s.cfg.Logger.Info("worker attached", keySession, l.session, keyTerm, l.term, keyHeld, len(a.Held), keyEnded, len(greeting.Ended))
	return greeting, 0
}

// checkSession returns the reason to reject a worker's connection, or 0.
func (s *Server) checkSession(l *serverConn) (reason ConnectionRejectionReason) {
	if term := s.cfg.Term(); term == 0 || term != l.term {
		return RefusedNotLeading
	}

	s.cfg.View(func(st *store.State) {
		if ses, ok := st.Session(l.session); !ok {
			reason = RefusedUnknown
		} else if ses.Ended {
			reason = RefusedEnded
		} else if ses.Site != nil {
			l.contested = ses.Site.Contested
		}
	})
	return reason
}

// endedLeases returns those of the given leases that the worker's session no longer owns.
func endedLeases(st *store.State, session uint64, held []Lease) []RevokedLease {
	var gone []RevokedLease
	for _, h := range held {
		r := st.Run(h.Run)
		owned := r != nil && r.Fence == h.Fence && r.Session == session
		switch {
		case owned && r.State == store.Running:
		case owned && r.More != nil && r.More.TimedOut:
			gone = append(gone, RevokedLease{h.Run, h.Fence, CauseTimedOut})
		case owned && r.Becomes() == store.Canceled,
			st.Revoked(store.RevokedLease{Run: h.Run, Fence: h.Fence, Session: session}): // cleanup waits for its report
			gone = append(gone, RevokedLease{h.Run, h.Fence, CauseCanceled})
		default: // or already reported, which the pool detects
			gone = append(gone, RevokedLease{h.Run, h.Fence, CauseLost})
		}
	}
	return gone
}

// retire stops assigning runs to the worker and confirms with a DrainResponse.
func (s *Server) retire(ctx context.Context, l *serverConn) {
	if err := s.cfg.Retire(ctx, l.session); err != nil {
		l.fail(fmt.Errorf("drain worker session: %w", err)) // the worker retries with the next leader
		return
	}
	l.push(queuedMessage{frame: new(DrainResponse)})
}

// ifCurrent calls f with mu held, unless a newer connection has replaced l.
func (s *Server) ifCurrent(l *serverConn, f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.conns[l.session] == l {
		f()
	}
}

func (s *Server) detach(l *serverConn) {
	s.ifCurrent(l, func() {
		delete(s.conns, l.session)
		s.cfg.Dispatcher.Detach(l.session)
	})
}

const (
	keySession = "session"
	keyTerm    = "term"
	keyHeld    = "held"
	keyEnded   = "ended"
	keyError   = "error"
)

func (p *Ping) heartbeat() dispatch.Heartbeat {
	health := load.Report{Score: p.Health, Cause: p.HealthCause, MemoryUsed: p.MemoryUsed, MemoryAvailable: p.MemoryAvailable}
	return dispatch.Heartbeat{Report: health, RoundTrip: time.Duration(p.RoundTrip), Pause: time.Duration(max(p.Pause, 0))}
}
