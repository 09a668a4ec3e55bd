package console

import (
	"encoding/json"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/store"
)

// A breakerPatch is the value of a breaker in a request.
type breakerPatch struct {
	breaker scheduler.Breaker

	// legacy is set if it has exactly the fields of releases before 0.11.0.
	legacy bool
}

// MarshalJSON implements [json.Marshaler].
func (p breakerPatch) MarshalJSON() ([]byte, error) { return p.breaker.MarshalJSON() }

// UnmarshalJSON implements [json.Unmarshaler].
func (p *breakerPatch) UnmarshalJSON(data []byte) error {
	if err := p.breaker.UnmarshalJSON(data); err != nil {
		return err
	}
	var fields map[string]json.RawMessage
	err := json.Unmarshal(data, &fields)
	p.legacy = len(fields) == 3 && fields["share"] != nil && fields["min"] != nil && fields["within"] != nil
	return err
}

// checkKeepsNewFields rejects a patch that would clear max_pause or on_retry_after by accident. An
// older client sends such a patch when it reads current, drops the fields that it does not
// recognize, and writes the rest back. p may be nil.
func (p *breakerPatch) checkKeepsNewFields(name string, current scheduler.Breaker) error {
	known := scheduler.Breaker{Share: current.Share, Min: current.Min, Within: current.Within}
	switch {
	case p == nil || !p.legacy || p.breaker != known || current == known:
		return nil
	case current.OnRetryAfter:
		return invalid(`%s omits "on_retry_after", which is set: include it, as false to remove it`, name)
	}
	return invalid(`%s omits "max_pause", which is set: include it, as "0s" to remove it`, name)
}

// holdEnd returns when the delay of a hold ends, or the zero time if s is not a hold.
func holdEnd(sched *scheduler.Scheduler, s store.Shut) time.Time {
	if s.Asked == 0 {
		return time.Time{}
	}
	wall, elapsed := internals.Node(sched).Replica.Now()
	return time.Unix(0, wall+s.Asked-elapsed).Round(time.Second).UTC()
}
