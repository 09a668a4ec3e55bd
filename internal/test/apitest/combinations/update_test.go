package combinations_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/escapement-go/scheduler"
)

// An inquiryReply identifies the request, and the wait that received it.
type inquiryReply struct {
	Key  string
	Run  scheduler.RunID
	Step string
}

var inquiry = scheduler.NewUpdate[string, inquiryReply]("inquiry")

// serveUpdate declares the wait of step s, and returns a function that replies to its request.
func serveUpdate(ctx context.Context, name string, s step) (await func() error) {
	received := inquiry.Receive(ctx, name, scheduler.ExpireAfter(s.delay))
	return func() error {
		req, err := received.Wait(ctx)
		if err == nil {
			err = req.Reply(ctx, inquiryReply{req.Value, scheduler.Current(ctx).ID(), name}, nil)
		}
		if errors.Is(err, scheduler.ErrFormatLevel) {
			return nil
		}
		return ignore(err, scheduler.ErrExpired)
	}
}

// drawCallUpdate enqueues a run, which serves an update if it is a workflow, and calls it.
func drawCallUpdate(p *plan) func(*world) {
	c := p.drawCall(byClient, 0)
	if len(c.steps) > 0 {
		c.steps = slices.Insert(c.steps, pick(p, 0, 0, 1), step{kind: "update", delay: 20 * time.Second})
	}
	return func(w *world) {
		before := len(w.enqueues)
		if w.enqueue([]*call{c}); len(w.enqueues) > before {
			w.callUpdate(w.enqueues[before].run)
		}
		w.callUpdate(w.anyRun())
	}
}

// callUpdate calls an update of r twice with one key. Most runs never reply, so the calls
// give up soon.
func (w *world) callUpdate(r *run) {
	if r == nil {
		return
	}

	key := fmt.Sprint(w.choices.Uint64())
	var first inquiryReply
	for range 2 {
		ctx, cancel := context.WithTimeout(w.context(), 730*time.Millisecond)
		reply, err := inquiry.WithKey(key).Call(ctx, w.client(), r.id, key)
		gaveUp := ctx.Err() != nil
		cancel()

		switch {
		case err != nil && gaveUp:
			w.note(r, "Call: %v", err)
		case first.Key != "" && reply != first && !w.disturbed(span{now(), now()}):
			w.violate("workflows", "a repeated call of %v returned %+v, %v, but the first %+v", r, reply, err, first)
		case !w.accepted(r, "Call", err, scheduler.ErrRunEnded, scheduler.ErrInvalid, scheduler.ErrFormatLevel):
		case reply.Key != key:
			w.violate("workflows", "the call of %v with key %s got the reply to %s", r, key, reply.Key)
		default:
			first = reply
		}
	}
}
