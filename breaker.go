package scheduler

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// A Breaker is a circuit breaker that stops a queue or key when most attempts fail, so
// that a downstream outage does not exhaust the retries of pending runs. Ten
// seconds after tripping it starts one probe run. Success resumes the runs;
// failure doubles the delay, up to MaxPause. [Scheduler.ResumeQueue] resets it.
//
// The zero Breaker is disabled. If any field is set, the others use their defaults.
// MaxPause and OnRetryAfter require format level 10. They make probes frequent, so the
// breaker then prefers a probe that is not [AtMostOnce].
type Breaker struct {
	Share  float64       // failure ratio that trips the breaker; default 0.8
	Min    int           // minimum attempts in the window; default 20
	Within time.Duration // length of the window; default 1 minute

	// MaxPause is the longest delay between probes, from 1 second to 24 hours. The
	// default is 10 minutes. A shorter one notices a recovery sooner, and uses more
	// attempts during an outage.
	MaxPause time.Duration

	// OnRetryAfter makes the breaker follow the handlers instead of counting errors,
	// and excludes the other fields. An attempt that returns [RetryAfter] with a
	// positive delay puts its queue or key on hold: no run is assigned for that long,
	// up to an hour. Probes then start one at a time until one succeeds. Other errors
	// never trip it.
	//
	// The refusal that starts a hold uses an attempt, and those during the hold do not.
	// If both breakers of a queue have OnRetryAfter, a run with a [Key] holds only its
	// key. A hold raises an alert only if refusals continue well beyond the announced
	// time. See
	// https://github.com/escapement-go/scheduler/blob/main/docs/reference/limits.md#holds.
	OnRetryAfter bool
}

type circuitBreakerJSON struct {
	Share  float64 `json:"share"`
	Min    int     `json:"min"`
	Within string  `json:"within"`

	// Releases before 0.11.0 reject these, so they are omitted unless set.
	MaxPause     string `json:"max_pause,omitzero"`
	OnRetryAfter bool   `json:"on_retry_after,omitzero"`
}

// MarshalJSON implements [json.Marshaler].
func (b Breaker) MarshalJSON() ([]byte, error) {
	encoded := circuitBreakerJSON{Share: b.Share, Min: b.Min, Within: b.Within.String(), OnRetryAfter: b.OnRetryAfter}
	if b.MaxPause != 0 {
		encoded.MaxPause = b.MaxPause.String()
	}
	return json.Marshal(encoded)
}

// UnmarshalJSON implements [json.Unmarshaler]. The "within" and "max_pause" fields are
// duration strings such as "1m". Unknown fields are rejected.
func (b *Breaker) UnmarshalJSON(data []byte) (err error) {
	var decoded circuitBreakerJSON
	if err := decodeStrict(data, &decoded); err != nil {
		return err
	}
	*b = Breaker{Share: decoded.Share, Min: decoded.Min, OnRetryAfter: decoded.OnRetryAfter}
	if b.Within, err = parseDurationField("within", decoded.Within); err != nil {
		return err
	}
	b.MaxPause, err = parseDurationField("max_pause", decoded.MaxPause)
	return err
}

func publicBreaker(b store.Breaker) Breaker {
	if b.OnRetryAfter {
		return Breaker{OnRetryAfter: true}
	}
	return Breaker{Share: b.Share, Min: int(b.Min), Within: time.Duration(b.Within), MaxPause: time.Duration(b.MaxPause)}
}

func (b Breaker) toStored(field string) (store.Breaker, error) {
	switch {
	case b == Breaker{}:
		return store.Breaker{}, nil
	case b == Breaker{OnRetryAfter: true}:
		return store.Breaker{Min: 1, OnRetryAfter: true}, nil
	case b.OnRetryAfter:
		return store.Breaker{}, fmt.Errorf("%s.OnRetryAfter cannot be combined with Share, Min, Within or MaxPause: %w", field, ErrInvalid)
	case !(b.Share >= 0 && b.Share <= 1): // also rejects NaN
		return store.Breaker{}, fmt.Errorf("%s.Share must be between 0 and 1, got %v: %w", field, b.Share, ErrInvalid)
	case b.Min < 0 || b.Min > math.MaxInt32:
		return store.Breaker{}, fmt.Errorf("%s.Min must be between 0 and 2147483647, got %d: %w", field, b.Min, ErrInvalid)
	case b.Within < 0:
		return store.Breaker{}, fmt.Errorf("%s.Within must not be negative, got %v: %w", field, b.Within, ErrInvalid)
	case b.MaxPause != 0 && (b.MaxPause < time.Second || b.MaxPause > 24*time.Hour):
		return store.Breaker{}, fmt.Errorf("%s.MaxPause must be between 1s and 24h, got %v: %w", field, b.MaxPause, ErrInvalid)
	}
	return store.Breaker{
		Share: cmp.Or(b.Share, 0.8), Min: uint32(cmp.Or(b.Min, 20)), Within: int64(cmp.Or(b.Within, time.Minute)), MaxPause: int64(b.MaxPause),
	}, nil
}
