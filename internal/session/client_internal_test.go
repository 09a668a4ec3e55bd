package session

import (
	"context"
	"errors"
	"io"
	"net"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// A clientFixture is a worker for which the test plays the leader.
type clientFixture struct {
	*Client
	pool *worker.Pool

	mu      sync.Mutex
	session uint64
	dialed  []time.Time
	refuse  bool // fail every dial
	started int
	causes  []error

	conns chan net.Conn // the leader's ends
}

func newClientFixture(t *testing.T, change ...func(*ClientConfig)) *clientFixture {
	t.Helper()
	s := &clientFixture{session: 1, conns: make(chan net.Conn, 64)} // more than a test dials
	quick := func(context.Context, *worker.Execution) ([]byte, error) { return nil, nil }
	hang := func(ctx context.Context, _ *worker.Execution) ([]byte, error) {
		<-ctx.Done()
		s.mu.Lock()
		defer s.mu.Unlock()
		s.causes = append(s.causes, context.Cause(ctx))
		return nil, ctx.Err()
	}
	var err error
	s.pool, err = worker.New(worker.Config{
		Slots: 2, Handlers: map[string]worker.Handler{"work": quick, "hang": hang},
		Report:     func(context.Context, []store.Report) error { return nil },
		Checkpoint: func(context.Context, store.Checkpoint) error { return nil },
		Observer: worker.Observer{Started: func(*store.Run, time.Duration) {
			s.mu.Lock()
			defer s.mu.Unlock()
			s.started++
		}},
	})
	if err != nil {
		t.Fatal(err)
	}
	cfg := ClientConfig{Dial: s.dial, Pool: s.pool, Tasks: []string{"work"}, Slots: 2, Session: func() uint64 {
		s.mu.Lock()
		defer s.mu.Unlock()
		return s.session
	}}
	for _, f := range change {
		f(&cfg)
	}
	s.Client = NewClient(cfg)
	ctx, stop := context.WithCancel(context.WithoutCancel(t.Context()))
	var wg sync.WaitGroup
	wg.Go(func() { _ = s.pool.Run(ctx) })
	wg.Go(func() { s.Run(ctx) })
	t.Cleanup(func() {
		stop()
		wg.Wait()
		close(s.conns)
		for c := range s.conns {
			_ = c.Close()
		}
	})
	return s
}

func (s *clientFixture) dial(context.Context) (Conn, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.dialed = append(s.dialed, time.Now())
	if s.refuse {
		return nil, errors.New("no leader")
	}
	near, far := net.Pipe()
	s.conns <- far
	return NewConn(near, s.cfg.DialTimeout), nil
}

// next accepts a connection and reads its WorkerHandshakeRequest.
func (s *clientFixture) next(t *testing.T) (*peer, *WorkerHandshakeRequest) {
	t.Helper()
	conn := <-s.conns
	t.Cleanup(func() { _ = conn.Close() })
	p := &peer{Conn: conn, in: newFrameReader(conn)}
	return p, receive[*WorkerHandshakeRequest](t, p)
}

// accept completes the handshake and reads the first ping.
func (s *clientFixture) accept(t *testing.T, term uint64) *peer {
	t.Helper()
	p, _ := s.next(t)
	p.send(t, &WorkerHandshakeResponse{Term: term})
	receive[*Ping](t, p)
	return p
}

// wantEnded checks the causes with which handlers were canceled so far.
func (s *clientFixture) wantEnded(t *testing.T, want ...error) {
	t.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	if !slices.EqualFunc(s.causes, want, errors.Is) {
		t.Fatalf("causes: got %v, want %v", s.causes, want)
	}
}

// assignFrame returns a frame that assigns one run.
func assignFrame(task string, n byte) *encodedRunAssignment {
	spec := store.Spec{Task: task, Queue: "q"}
	run := &store.Run{ID: store.RunID{n}, State: store.Running, Fence: uint64(n) + 1, Session: 1, Attempt: 1}
	return &encodedRunAssignment{Specs: [][]byte{spec.Encode()}, Grants: []encodedLeaseGrant{{0, 0, run}}}
}

// The worker keeps its leases across the reconnect.
func TestClient_RedialsOnProtocolError(t *testing.T) {
	future := int64(time.Hour)
	bad := assignFrame("work", 9)
	bad.Specs[0] = []byte{0xc1}
	for name, data := range map[string][]byte{
		"malformed frame":      []byte("HTTP/1.1 400 Bad Request\r\n\r\n"),
		"worker frame":         encoded(t, new(DrainRequest)),
		"duplicate Attached":   encoded(t, new(WorkerHandshakeResponse)),
		"pong from the future": encoded(t, &Pong{Sent: future, Got: 1, At: 1}),
		"invalid spec":         encoded(t, bad),
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newClientFixture(t)
				p := s.accept(t, 1)
				p.send(t, assignFrame("hang", 1))
				_, _ = p.Write(data)
				p.discard()
				_, again := s.next(t)
				if len(again.Held) != 1 || again.Held[0] != (Lease{store.RunID{1}, 2}) {
					t.Fatalf("held: got %v, want the run that hangs", again.Held)
				}
				s.wantEnded(t)
			})
		})
	}
}

func TestClient_RejectsLowerTerm(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newClientFixture(t)
		p := s.accept(t, 5)
		p.send(t, assignFrame("hang", 1))
		_ = p.Close()
		p, hello := s.next(t)
		if hello.Term != 5 || len(hello.Held) != 1 {
			t.Fatalf("attach = %+v, want term 5 and one lease", hello)
		}
		p.send(t, &WorkerHandshakeResponse{Term: 4, Ended: []RevokedLease{{store.RunID{1}, 2, CauseLost}}})
		if _, err := p.in.next(); !errors.Is(err, io.EOF) {
			t.Fatalf("got %v, want EOF", err)
		}
		synctest.Wait()
		s.wantEnded(t)
	})
}

func TestClient_TimesOutSilentLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newClientFixture(t)
		p := s.accept(t, 1)
		begin := time.Now()
		p.discard()
		if got := time.Since(begin); got != defaultTimeout {
			t.Fatalf("disconnected after %v, want %v", got, defaultTimeout)
		}
		s.next(t)
	})
}

// Only acknowledged pings extend the deadline, counted from their send time.
func TestClient_EnforcesStartDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newClientFixture(t, func(c *ClientConfig) { c.DialTimeout = time.Minute })
		p := s.accept(t, 1)
		begin := time.Now()
		go p.discard() // exits when p closes
		n := byte(0)
		assigned := func(at time.Duration, want int, reason string) {
			t.Helper()
			time.Sleep(time.Until(begin.Add(at)))
			n++
			p.send(t, assignFrame("work", n))
			synctest.Wait()
			s.mu.Lock()
			defer s.mu.Unlock()
			if s.started != want {
				t.Fatalf("%s: started %d, want %d", reason, s.started, want)
			}
		}
		assigned(defaultTTL-time.Millisecond, 1, "just before TTL has passed")
		assigned(defaultTTL+time.Millisecond, 1, "just after")
		p.send(t, &Pong{Sent: int64(time.Second), Got: 1, At: 1})
		assigned(defaultTTL+time.Second-time.Millisecond, 2, "within the extended deadline")
		assigned(defaultTTL+time.Second+time.Millisecond, 2, "past the extended deadline")
	})
}

func TestClient_PingsLessWhileIdle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newClientFixture(t, func(c *ClientConfig) { c.IdlePingInterval = 3 * time.Second })
		p, _ := s.next(t)
		last := time.Now()
		ping := func(after time.Duration, when string) {
			t.Helper()
			got := receive[*Ping](t, p)
			if took := time.Since(last); took != after {
				t.Errorf("%s: ping after %v, want %v", when, took, after)
			}
			last = time.Now()
			p.send(t, &Pong{Sent: got.Sent, Got: 1, At: 1})
		}

		p.send(t, &WorkerHandshakeResponse{Term: 1})
		ping(0, "at first")
		for range 10 {
			ping(3*time.Second, "without runs")
		}
		time.Sleep(time.Second)
		p.send(t, assignFrame("hang", 1))
		ping(time.Second, "when there is a run")
		ping(time.Second, "while there is a run")
	})
}

func TestClient_AssignmentDuringIdlePingTriggersPing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pings, second := 0, make(chan struct{})
		s := newClientFixture(t, func(c *ClientConfig) {
			c.IdlePingInterval = 3 * time.Second
			c.Now = func() time.Time {
				if pings++; pings == 2 {
					close(second)
					time.Sleep(time.Millisecond) // virtual time: lets the assignment arrive
				}
				return time.Now()
			}
		})
		p, _ := s.next(t)
		p.send(t, &WorkerHandshakeResponse{Term: 1})
		first := receive[*Ping](t, p)
		p.send(t, &Pong{Sent: first.Sent, Got: 1, At: 1})
		<-second
		p.send(t, assignFrame("hang", 1))
		receive[*Ping](t, p)
		begin := time.Now()
		receive[*Ping](t, p)
		if took := time.Since(begin); took != 0 {
			t.Errorf("ping after %v, want 0", took)
		}
	})
}

func TestClient_BacksOffDials(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newClientFixture(t)
		p := s.accept(t, 1)
		s.mu.Lock()
		s.refuse, s.dialed = true, nil
		s.mu.Unlock()
		_ = p.Close()
		time.Sleep(10 * time.Second)
		synctest.Wait()
		s.mu.Lock()
		n := len(s.dialed)
		s.mu.Unlock()
		if n < 10 || n > 20 {
			t.Fatalf("dialed %d times in 10 s, want about 15", n)
		}
		s.mu.Lock()
		s.refuse = false
		s.mu.Unlock()
		begin := time.Now()
		s.Redial()
		s.next(t)
		if got := time.Since(begin); got != 0 {
			t.Fatalf("dialed %v after Redial, want 0", got)
		}
	})
}

func TestClient_CancelsRunsWhenSessionEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s *clientFixture
		s = newClientFixture(t, func(c *ClientConfig) {
			c.OnSessionLost = func(uint64) { // open a new session, as a node would
				s.mu.Lock()
				s.session = 2
				s.mu.Unlock()
				s.Redial()
			}
		})
		p := s.accept(t, 1)
		p.send(t, assignFrame("hang", 1))
		synctest.Wait()
		p.send(t, &ConnectionRejectedFrame{RefusedEnded})
		_, hello := s.next(t)
		if hello.Session != 2 {
			t.Fatalf("session: got %d, want 2", hello.Session)
		}
		synctest.Wait()
		s.wantEnded(t, worker.ErrLeaseLost)
	})
}

// The machine resumes offline after an hour. Its timers were paused, but its
// exclusive runs have been reassigned.
func TestClient_CancelsExclusiveRunsAfterSuspend(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newClientFixture(t)
		p := s.accept(t, 1)
		work := assignFrame("hang", 1)
		work.Specs[0] = (&store.Spec{Task: "hang", Exclusive: true}).Encode()
		p.send(t, work)
		synctest.Wait()

		s.mu.Lock()
		s.refuse = true
		s.clock.suspended -= time.Hour
		s.mu.Unlock()
		_ = p.Close()
		time.Sleep(time.Second)
		s.wantEnded(t, worker.ErrLeaseLost)
	})
}

func TestClient_CoalescesCapacityUpdates(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newClientFixture(t)
		p, hello := s.next(t)
		if hello.Capacity != 2 || hello.Slots != 2 || len(hello.Tasks) != 1 {
			t.Fatalf("attach: got %+v", hello)
		}
		p.send(t, new(WorkerHandshakeResponse))
		receive[*Ping](t, p)
		s.NotifyCapacity() // nothing has changed
		synctest.Wait()
		drained := make(chan struct{})
		go func() { // awaited below
			defer close(drained)
			_ = s.pool.Drain(t.Context())
		}()
		<-drained
		s.NotifyCapacity()
		s.NotifyCapacity()
		if got := receive[*WorkerCapacityUpdate](t, p); *got != (WorkerCapacityUpdate{}) {
			t.Fatalf("got %+v, want none", got)
		}
		receive[*Ping](t, p)
	})
}
