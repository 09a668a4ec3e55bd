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

var (
	inquiry = scheduler.NewUpdate[string, inquiryReply]("inquiry")
	refusal = scheduler.NewError[inquiryReply]("refusal")
)

// isRefused reports whether handlers reject the request with the given key.
func isRefused(key string) bool { return key[len(key)-1] < '4' }

// serveUpdate declares the wait of step s, and returns a function that replies to its request.
func (w *world) serveUpdate(ctx context.Context, x *execution, name string, s step) (await func() error) {
	received := inquiry.Receive(ctx, name, scheduler.ExpireAfter(s.delay))
	return func() error {
		req, err := received.Wait(ctx)
		reply := inquiryReply{req.Value, x.view.ID, name}
		switch {
		case err != nil:
		case isRefused(req.Value):
			err = req.Reply(ctx, inquiryReply{}, refusal.With(reply))
		default:
			err = req.Reply(ctx, reply, nil)
		}
		w.locked(func() {
			if err == nil && !slices.Contains(w.replies, reply) {
				w.replies = append(w.replies, reply)
			}
		})
		if errors.Is(err, scheduler.ErrFormatLevel) {
			return nil
		}
		return ignore(err, scheduler.ErrExpired)
	}
}

// drawUpdates adds calls of updates to half of the plans. As an operation alone they
// would be too rare, since few runs start in time to reply.
func (p *plan) drawUpdates() {
	for range pick(p, 0, 2) {
		p.actions = slices.Insert(p.actions, p.rng.IntN(len(p.actions)), action{do: drawCallUpdate(p)})
	}
}

// drawCallUpdate enqueues a workflow that serves an update, and calls it.
func drawCallUpdate(p *plan) func(*world) {
	p.enabled("workflows")
	odds := p.odds["workflows"]
	p.odds["workflows"] = 1
	c := p.drawCall(byClient, 0)
	p.odds["workflows"] = odds

	c.steps = slices.Insert(c.steps, pick(p, 0, 0, 1), step{kind: "update", delay: 20 * time.Second})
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
		reply, err := w.inquire(ctx, r.id, key)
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
			w.locked(func() { w.coverage["awaited replies"]++ })
		}
	}
}

// inquire calls the update, and returns the reply or the payload of the rejection.
func (w *world) inquire(ctx context.Context, id scheduler.RunID, key string) (inquiryReply, error) {
	reply, err := inquiry.WithKey(key).Call(ctx, w.client(), id, key)
	payload, refused := refusal.Match(err)
	if refused && errors.Is(err, scheduler.ErrRejected) {
		reply, err = payload, nil
	}
	if err == nil && refused != isRefused(key) {
		w.violate("workflows", "the call of run %v with key %s was refused: %t", id, key, refused)
	}
	return reply, err
}

// checkReplies checks that the finished runs still return every reply that they stored.
func (w *world) checkReplies() {
	var replies []inquiryReply
	w.locked(func() {
		replies = slices.DeleteFunc(slices.Clone(w.replies), func(r inquiryReply) bool { return w.runLocked(r.Run).outermost().deleted })
	})
	for _, want := range replies {
		got, err := w.inquire(w.context(), want.Run, want.Key)
		w.locked(func() {
			switch {
			case got != want || err != nil:
				w.violateLocked("workflows", "%v replied %+v, but a later call returned %+v, %v", w.runLocked(want.Run), want, got, err)
			case isRefused(want.Key):
				w.coverage["stored rejections"]++
			default:
				w.coverage["stored replies"]++
			}
		})
	}
}
