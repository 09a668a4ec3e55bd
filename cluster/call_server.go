package cluster

import (
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// callServer answers one follower: its status, its calls, and the questions of its host.
type callServer struct {
	node *Node
	from string // ID of the follower
	conn net.Conn
	out  *frames

	work sync.WaitGroup
	slot chan struct{} // maxServing
}

// maxServing bounds the requests of one follower that the leader works on at a time.
const maxServing = 8

// serveCalls answers a follower until its connection ends.
func (n *Node) serveCalls(conn net.Conn, from string) {
	s := &callServer{node: n, from: from, conn: conn, out: newFrames(conn), slot: make(chan struct{}, maxServing)}
	for {
		kind, body, err := hearFrame(conn)
		if err != nil {
			break
		}
		if err = s.take(kind, body); err != nil {
			n.log.Warn("connection of a node ends", keyPeer, from, keyError, err)
			break
		}
	}
	_ = conn.Close() // ends what is still being written
	s.work.Wait()
}

// take works on a frame. Requests are worked on beside each other, so that the next entry of
// the follower gathers while this one is committed.
func (s *callServer) take(kind frameKind, body []byte) error {
	switch kind { //nolint:exhaustive // the others go to whoever has dialed
	case frameStatus:
		var status peerStatus
		if err := parseFrame(body, &status); err != nil {
			return err
		}
		s.node.contacts.hear(s.from, &status, s.node.Applied())
		s.node.links.hear(s.from, status.Address)
		s.reply(frameStatusReply, &statusReply{
			Sent: status.Sent, Now: s.node.cfg.Clock.Now().UnixNano(), Elapsed: s.node.clocks.tell(), Leads: s.node.Leading(),
		})
		return nil

	case frameCalls:
		req := new(callsRequest)
		if err := parseFrame(body, req); err != nil {
			return err
		}
		s.slot <- struct{}{}
		s.work.Go(func() {
			s.reply(frameAnswers, s.answer(req))
			<-s.slot
		})
		return nil
	}
	return fmt.Errorf("%w: of kind %d", errFrame, kind)
}

func (s *callServer) reply(kind frameKind, body marshaler) {
	_ = s.out.send(kind, body) // the reading ends
}

func (s *callServer) answer(req *callsRequest) *callsReply {
	reply := &callsReply{ID: req.ID}
	var err error
	switch {
	case req.Read:
		reply.Index, err = s.node.confirm(s.node.links.ctx)
	case len(req.Ask) > 0:
		reply.Answer, err = s.node.answer(req.Ask)
	default:
		reply.Outcomes = s.commit(req.Calls)
		reply.Index = s.node.Applied()
	}
	reply.Failure = failureOf(err)
	return reply
}

// commit commits a follower's calls, each as a call of its own. All of them are admitted before
// the first is waited for, so they share entries.
func (s *callServer) commit(calls [][]byte) []callOutcome {
	b := s.node.batcher
	outcomes, results := make([]callOutcome, len(calls)), make([]store.Result, len(calls))
	waiters := make([]*waiter, len(calls))
	for i, call := range calls {
		body, err := store.DecodeBatch(call)
		if err == nil && len(body.Commands) != 1 {
			err = fmt.Errorf("%w: a call of %d commands", errFrame, len(body.Commands))
		}
		if err == nil {
			waiters[i], err = b.enqueue(body.Commands[0], true)
		}
		outcomes[i].fail(err)
	}

	for i, w := range waiters {
		if w == nil {
			continue
		}
		out := <-w.done // it comes: every entry has its fate, and those that wait are refused
		b.release(w)
		if out.err == nil {
			results[i] = out.result
			outcomes[i].Results = results[i : i+1]
		}
		outcomes[i].fail(out.err)
	}
	return outcomes
}

// The errors of calls as they are sent.
const (
	failNone uint8 = iota
	failUnknown
	failNotLeader
	failOverloaded
	failTooLarge
	failStorage
	failOther // nothing happened, and trying again is of no use
)

func failureOf(err error) uint8 {
	switch {
	case err == nil:
		return failNone
	case errors.Is(err, ErrOutcomeUnknown):
		return failUnknown
	case errors.Is(err, ErrNotLeader), errors.Is(err, ErrClosed), errors.Is(err, ErrParked):
		return failNotLeader // another node will lead
	case errors.Is(err, ErrOverloaded):
		return failOverloaded
	case errors.Is(err, ErrTooLarge):
		return failTooLarge
	case errors.Is(err, ErrStorage):
		return failStorage
	default:
		return failOther
	}
}

func (o *callOutcome) fail(err error) {
	o.Failure = failureOf(err)
	if err == nil {
		return
	}
	o.Text = err.Error()

	var over *OverloadedError
	var large *TooLargeError
	switch {
	case errors.As(err, &over):
		o.Text, o.Retry = over.What, int64(over.RetryAfter)
	case errors.As(err, &large):
		o.Retry = int64(large.Bytes)
	}
}

// err makes the error again.
func (o *callOutcome) err() error {
	switch o.Failure {
	case failNone:
		return nil
	case failUnknown:
		return unknown(errors.New(o.Text))
	case failNotLeader:
		return ErrNotLeader
	case failOverloaded:
		return &OverloadedError{o.Text, time.Duration(o.Retry)}
	case failTooLarge:
		return &TooLargeError{int(o.Retry), MaxEntryBytes}
	case failStorage:
		return &StorageError{errors.New(o.Text)}
	default:
		return fmt.Errorf("the other node refuses: %s", o.Text)
	}
}
