package session

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/store"
)

// Reasons for which [Server.Serve] ends.
var (
	ErrReplaced = errors.New("replaced by a newer connection")
	ErrRefused  = errors.New("refused")
	// ErrSlow is for a worker that does not take what it is sent.
	ErrSlow = errors.New("worker does not read")
)

// A Dispatcher grants leases to the workers that are attached to it. A [*dispatch.Dispatcher] is one.
type Dispatcher interface {
	Attach(session uint64, w dispatch.Worker, tasks []string, slots int)
	Detach(session uint64)
	SetCapacity(session uint64, capacity, reserved int)
	SetSlots(session uint64, slots int)
	SetHealth(session uint64, health int)
}

// ServerConfig is what a [Server] is made of.
type ServerConfig struct {
	Dispatcher Dispatcher
	// Term returns the term in which this node leads; 0 if it does not, or if its state or Dispatcher are not yet those
	// of a leader. It must not block.
	Term func() uint64
	// View calls look with the state, under its lock.
	View func(look func(st *store.State))
	// Retire has the state grant the session nothing more. It returns when that is applied, and with it every lease that
	// the session was granted before. It is called without locks.
	Retire func(ctx context.Context, session uint64) error

	Now    func() time.Time // time of day; default: time.Now
	Logger *slog.Logger     // default: none
}

// A Server is the leader's end of the worker sessions. It keeps one connection for each session, the newest. It is safe
// for concurrent use.
//
// A connection may break while frames are on their way, and a worker may come back by a new one before the old one is known
// to be dead. To acknowledge each assignment would cost a frame for each run, and still leave doubt about the last ones. So
// nothing is acknowledged. Whenever a worker attaches, it says what it holds, and the state, which alone knows who has which
// lease, says what of that has ended. What the dispatcher says later comes by the connection, in order.
type Server struct {
	cfg   ServerConfig
	clock steady

	mu    sync.Mutex       // held while a session is attached to the dispatcher, or detached; the dispatcher's own lock is taken inside it
	links map[uint64]*link // by session
}

// NewServer returns a server without connections.
func NewServer(cfg ServerConfig) *Server {
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	return &Server{cfg: cfg, clock: newSteady(), links: make(map[uint64]*link)}
}

// Serve is the leader's end of one line, which it closes in the end. The worker is attached to the dispatcher as
// long as Serve runs, unless a newer connection of its session replaces this one. ctx must end when this node's
// leadership does. It returns nil if the worker has closed the line; else the reason: [ErrReplaced], [ErrRefused],
// [ErrSlow], [ErrProtocol], the cause of ctx, or what the line has returned.
func (s *Server) Serve(ctx context.Context, line Line) error {
	ctx, fail := context.WithCancelCause(ctx)
	l := newLink(line, s.clock, fail)

	var own sync.WaitGroup
	own.Go(func() { // ends with ctx, which ends below
		<-ctx.Done()
		_ = line.Close() // a network that failed has nothing to say
	})

	err := s.converse(ctx, l, &own)
	fail(err)
	s.detach(l)
	own.Wait()

	if cause := context.Cause(ctx); !errors.Is(cause, io.EOF) {
		return cause
	}
	return nil
}

// converse reads what the worker sends until the connection ends.
func (s *Server) converse(ctx context.Context, l *link, own *sync.WaitGroup) error {
	f, err := l.line.Receive()
	if err != nil {
		return err
	}

	hello, ok := f.(*Attach)
	if !ok {
		return fmt.Errorf("%w: frame %d before the worker was attached", ErrProtocol, f.kind())
	}

	greeting, why := s.attach(l, hello)
	if why != 0 {
		return l.refuse(why)
	}
	own.Go(func() { l.fail(l.write(ctx, greeting)) }) // ends with ctx, or with the connection

	retiring := false
	for {
		f, err := l.line.Receive()
		if err != nil {
			return err
		}

		switch f := f.(type) {
		case *Ping:
			l.said.Store(&f.Said)
			if f.Health > 0 {
				s.ifCurrent(l, func() { s.cfg.Dispatcher.SetHealth(l.session, f.Health) })
			}
			answer := &Pong{Sent: f.Sent, SentWall: f.Wall, Got: s.clock.now(), GotWall: s.cfg.Now().UnixNano()}
			if why := s.standing(l); why != 0 {
				l.push(message{frame: &Refused{why}})
				continue // until it is written, which ends the connection
			}
			l.push(message{frame: answer})
		case *Credit:
			s.ifCurrent(l, func() {
				s.cfg.Dispatcher.SetSlots(l.session, f.Slots)
				s.cfg.Dispatcher.SetCapacity(l.session, f.Capacity, f.Reserved)
			})
		case *Retire:
			if retiring {
				continue
			}
			retiring = true
			own.Go(func() { s.retire(ctx, l) }) // ends with ctx at the latest
		default:
			return fmt.Errorf("%w: frame %d from a worker", ErrProtocol, f.kind())
		}
	}
}

// Said returns how far the handlers of a session's worker are, if it tells.
func (s *Server) Said(session uint64) []Said {
	s.mu.Lock()
	l := s.links[session]
	s.mu.Unlock()
	if l == nil {
		return nil
	}
	if said := l.said.Load(); said != nil {
		return *said
	}
	return nil
}

// attach gives the connection to its session. It returns what is to be written first, or why it must not be.
func (s *Server) attach(l *link, a *Attach) (*Attached, Refusal) {
	l.session, l.term, l.has = a.Session, s.cfg.Term(), make(map[Lease]struct{}, len(a.Held))
	for _, h := range a.Held {
		l.has[h] = struct{}{}
	}

	if l.term < a.Term { // the worker knows of a later leader
		return nil, RefusedNotLeading
	}
	if why := s.standing(l); why != 0 {
		return nil, why
	}

	s.mu.Lock()
	old := s.links[l.session]
	s.links[l.session] = l
	s.cfg.Dispatcher.Attach(l.session, l, a.Tasks, a.Slots)
	s.mu.Unlock()
	if old != nil {
		old.fail(ErrReplaced)
	}

	// The state is read after the dispatcher knows the link. It reports each lease that ends from then on, so none is
	// missed.
	greeting := &Attached{Term: l.term}
	s.cfg.View(func(st *store.State) { greeting.Ended = over(st, l.session, a.Held) })

	s.ifCurrent(l, func() { s.cfg.Dispatcher.SetCapacity(l.session, a.Capacity, a.Reserved) })
	s.cfg.Logger.Info("worker attached", keySession, l.session, keyTerm, l.term, keyHeld, len(a.Held), keyEnded, len(greeting.Ended))
	return greeting, 0
}

// standing says why the connection can be no session's, 0 if it can.
func (s *Server) standing(l *link) (why Refusal) {
	if term := s.cfg.Term(); term == 0 || term != l.term {
		return RefusedNotLeading
	}

	s.cfg.View(func(st *store.State) {
		if ses, ok := st.Session(l.session); !ok {
			why = RefusedUnknown
		} else if ses.Ended {
			why = RefusedEnded
		}
	})
	return why
}

// over returns the leases that the session does not have any more.
func over(st *store.State, session uint64, held []Lease) []Ended {
	var gone []Ended
	for _, h := range held {
		r := st.Run(h.Run)
		mine := r != nil && r.Fence == h.Fence && r.Session == session
		switch {
		case mine && r.State == store.Running:
		case mine && r.More != nil && r.More.TimedOut:
			gone = append(gone, Ended{h.Run, h.Fence, CauseTimedOut})
		case mine && r.Becomes() == store.Canceled,
			st.Revoked(store.RevokedLease{Run: h.Run, Fence: h.Fence, Session: session}): // cleanup waits for its report
			gone = append(gone, Ended{h.Run, h.Fence, CauseCanceled})
		default: // or it was reported: the pool knows that better
			gone = append(gone, Ended{h.Run, h.Fence, CauseLost})
		}
	}
	return gone
}

// retire answers a worker that retires.
func (s *Server) retire(ctx context.Context, l *link) {
	if err := s.cfg.Retire(ctx, l.session); err != nil {
		l.fail(fmt.Errorf("retire: %w", err)) // the worker asks the next leader
		return
	}
	l.push(message{frame: new(Retired)})
}

// ifCurrent calls f, under mu, unless a newer connection of the session has replaced this one.
func (s *Server) ifCurrent(l *link, f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.links[l.session] == l {
		f()
	}
}

func (s *Server) detach(l *link) {
	s.ifCurrent(l, func() {
		delete(s.links, l.session)
		s.cfg.Dispatcher.Detach(l.session)
	})
}

// Keys of log attributes.
const (
	keySession = "session"
	keyTerm    = "term"
	keyHeld    = "held"
	keyEnded   = "ended"
	keyError   = "error"
)
