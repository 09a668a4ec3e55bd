package store

import "slices"

// An update is a signal that expects a reply. The handler receives it in a step like
// any signal, and stores the reply as the result of a marker step. The run only tracks
// which requests are open, and where the replies to the others are.
//
// A signal and an update may have the same name. [Signal].Request marks a request, and
// [StepMore].Update a step that waits for one.
//
// The records in this file require format level 3.

// Limits of [Requests].
const (
	maxOpenRequests   = 1000
	maxClosedRequests = 1000
)

// Requests tracks the updates that a run has accepted. It passes to the run's successor
// on continue-as-new, and is immutable.
type Requests struct {
	Open   []uint64        `msg:"o,omitempty"` // IDs of the requests without a reply, read or not
	Closed []ClosedRequest `msg:"c,omitempty"` // the latest of the others, oldest first
}

//msgp:tuple ClosedRequest

// A ClosedRequest is the outcome of a request. If it has no Reply and is not Undecodable,
// the handler read it and then continued as new.
type ClosedRequest struct {
	ID          uint64
	Reply       RunID // the step that holds the reply
	Undecodable bool  // it was set aside; see [Waits].Rejected
}

// A Reply marks the step whose result is the reply to a request.
type Reply struct {
	Update   string `msg:"n"`
	Request  uint64 `msg:"q"`
	Rejected bool   `msg:"x,omitempty"` // the result describes an error
}

// Reply returns the request that the step replies to, or nil.
func (s *Step) Reply() *Reply {
	if s.More == nil {
		return nil
	}
	return s.More.Reply
}

// IsUpdateWait reports whether the step waits for an update's request. s may be nil.
func (s *Step) IsUpdateWait() bool { return s != nil && s.More != nil && s.More.Update }

// HasEnded reports whether the run's outcome is decided, and no successor will continue
// its work. Only a manual retry can then execute its handler again.
func (r *Run) HasEnded() bool {
	if r.State.Final() {
		return r.Waits().ContinuedAs.IsZero()
	}
	return r.Becomes().Final() && (!r.continuesAsNew() || r.Waits().Next.Canceled != "")
}

// IsOpen reports whether a request has been accepted and has no outcome. q may be nil.
func (q *Requests) IsOpen(id uint64) bool { return q != nil && slices.Contains(q.Open, id) }

// Outcome returns the outcome of a request, or nil if it is open or unknown. q may be nil.
func (q *Requests) Outcome(id uint64) *ClosedRequest {
	if q == nil {
		return nil
	}
	for i := range slices.Backward(q.Closed) {
		if q.Closed[i].ID == id {
			return &q.Closed[i]
		}
	}
	return nil
}

// MayHaveForgotten reports whether outcomes may have been dropped to make room. q may be nil.
func (q *Requests) MayHaveForgotten() bool { return q != nil && len(q.Closed) >= maxClosedRequests }

// accepted reports whether sending a request again must have no effect. An undecodable
// request never reached the handler, so its key may be used for a corrected one.
func (q *Requests) accepted(id uint64) bool {
	outcome := q.Outcome(id)
	return q.IsOpen(id) || outcome != nil && !outcome.Undecodable
}

func (q *Requests) full() bool { return q != nil && len(q.Open) >= maxOpenRequests }

// withOpen returns q with another open request.
func (q *Requests) withOpen(id uint64) *Requests {
	if q == nil {
		return &Requests{Open: []uint64{id}}
	}
	return &Requests{Open: append(slices.Clip(q.Open), id), Closed: q.Closed}
}

// withOutcome returns q with an open request closed. The first outcome is final.
func (q *Requests) withOutcome(outcome ClosedRequest) *Requests {
	if !q.IsOpen(outcome.ID) {
		return q
	}
	at := slices.Index(q.Open, outcome.ID)
	return &Requests{Open: slices.Concat(q.Open[:at], q.Open[at+1:]), Closed: appendLatest(q.Closed, outcome, maxClosedRequests)}
}

// forSuccessor returns the requests of a run that continues q's run and inherits the
// unread signals. No other open request can still get a reply.
func (q *Requests) forSuccessor(unread []Signal) *Requests {
	if q == nil {
		return nil
	}
	next := &Requests{Closed: slices.Clip(q.Closed)}
	for _, id := range q.Open {
		if slices.ContainsFunc(unread, func(s Signal) bool { return s.Request == id }) {
			next.Open = append(next.Open, id)
		} else {
			next.Closed = append(next.Closed, ClosedRequest{ID: id})
		}
	}
	next.Closed = next.Closed[max(len(next.Closed)-maxClosedRequests, 0):]
	return next
}
