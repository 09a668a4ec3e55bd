package cluster

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"
)

// peerQuestions is the connection by which this node asks another one, whoever leads. It is
// made when there is a question, and ends when there was none for a while.
//
// Questions have connections of their own because an answer may take its time: a Go trigger may
// do what it likes. On the connection of the calls it would hold these up.
type peerQuestions struct {
	dialing lock
	r       *remote // guarded by dialing; nil before the first question
}

// AskNode puts a question of the host's to the host of a node, where OnAsk answers it,
// whether that node leads or not. Asking changes nothing, and may happen twice. A node
// of a build that does not know such questions fails.
// Errors: [ErrNotMember] if no such node is known; [ErrClosed]; that of ctx; of what OnAsk
// returned there, those that a call has too ([ErrOverloaded], [ErrStorage] and so on); and
// others that say why there is no answer.
func (n *Node) AskNode(ctx context.Context, id string, question []byte) ([]byte, error) {
	if n.cfg.ID == id {
		return n.cfg.answer(question)
	}

	answer, err := n.askNode(ctx, id, question)
	switch {
	case err == nil:
		return answer, nil
	case ctx.Err() != nil:
		return nil, ctx.Err()
	}
	return nil, fmt.Errorf("ask node %q: %w", id, err)
}

func (n *Node) askNode(ctx context.Context, id string, question []byte) ([]byte, error) {
	if n.links == nil || len(n.links.addresses(id)) == 0 {
		return nil, ErrNotMember
	}
	for again := false; ; again = true {
		if err := n.down(); err != nil {
			return nil, err
		}
		r, err := n.links.toAsk(ctx, id)
		if err != nil {
			return nil, err
		}

		// The other end may have closed a connection that nobody used for long, just now. That is
		// no answer, so the question is asked once more on a new connection.
		reply, err := r.await(ctx, &callsRequest{Ask: question})
		switch {
		case err == nil:
			return reply.Answer, nil
		case again || !r.ended():
			return nil, err
		}
	}
}

// toAsk returns a connection to a node for questions.
func (l *links) toAsk(ctx context.Context, id string) (*remote, error) {
	l.mu.Lock()
	q := l.questions[id]
	if q == nil {
		q = &peerQuestions{dialing: newLock()}
		l.questions[id] = q
	}
	l.mu.Unlock()

	if err := q.dialing.lock(ctx); err != nil {
		return nil, err
	}
	defer q.dialing.unlock()
	if q.r != nil && !q.r.ended() {
		_ = q.r.conn.SetReadDeadline(time.Now().Add(silence)) // an answer may take its time; a failing deadline shows as a failing read
		return q.r, nil
	}

	conn, err := l.dial(ctx, id, streamQuestions)
	if err != nil {
		return nil, err
	}
	r := newRemote(l.node, conn, id)
	if !l.goOn(r.read) {
		r.fail(ErrClosed)
		return nil, ErrClosed
	}
	q.r = r
	return r, nil
}

// goOn begins work that ends with the node's connections, and which close awaits. It
// reports false on a node that closes.
func (l *links) goOn(work func()) bool {
	l.mu.Lock()
	defer l.mu.Unlock()

	if l.ctx.Err() != nil {
		return false
	}
	l.work.Go(work)
	return true
}

// maxQuestions bounds the questions of one node that are being answered: one more is
// refused.
const maxQuestions = 1024

// serveQuestions answers a node's questions until its connection ends.
func (c *Setup) serveQuestions(conn net.Conn) {
	var work sync.WaitGroup
	slot := make(chan struct{}, maxQuestions)
	out := newFrames(conn)
	for {
		kind, body, err := hearFrame(conn)
		if err != nil || kind != frameCalls {
			break
		}
		req := new(callsRequest)
		if parseFrame(body, req) != nil {
			break
		}

		select {
		case slot <- struct{}{}:
		default:
			_ = out.send(frameAnswers, &callsReply{ID: req.ID, Failure: failOverloaded}) // the reading above ends
			continue
		}
		work.Go(func() { // ends when OnAsk does; awaited below
			defer func() { <-slot }()
			answer, err := c.answer(req.Ask)
			_ = out.send(frameAnswers, &callsReply{ID: req.ID, Answer: answer, Failure: failureOf(err)}) // as above
		})
	}
	_ = conn.Close() // ends what is still being written
	work.Wait()
}

// answer has the host answer a question of another node's.
func (c *Setup) answer(question []byte) ([]byte, error) {
	if c.OnAsk == nil {
		return nil, errors.New("the host answers no questions")
	}
	return c.OnAsk(question)
}
