package runspec

import (
	"cmp"
	"fmt"
	"math"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// Backoff is a retry policy. Zero fields use their defaults.
type Backoff struct {
	Initial  time.Duration
	Max      time.Duration
	Factor   float64
	Jitter   float64
	Attempts uint32
}

// Retry defaults and limits.
const (
	defaultAttempts = 25
	defaultInitial  = time.Second
	defaultMax      = time.Hour
	defaultFactor   = 2
	defaultJitter   = 1

	maxFactor    = 1e300  // JSON cannot represent infinity
	explicitZero = 1e-300 // represents 0 where 0 would select the default
)

// Retry validates b and converts it to its stored form.
func (b Backoff) Retry() (store.Retry, error) {
	if b.Initial < 0 || b.Max < 0 || b.Factor != 0 && !(b.Factor >= 1) || b.Jitter < 0 || !(b.Jitter <= 1) {
		return store.Retry{}, fmt.Errorf("backoff %+v: durations and jitter must not be negative, jitter at most 1, factor at least 1: %w", b, store.ErrInvalid)
	}

	initial := cmp.Or(b.Initial, defaultInitial)
	if b.Attempts > math.MaxInt32 {
		b.Attempts = store.Unlimited
	}

	return store.Retry{
		Initial:  int64(initial),
		Max:      int64(max(cmp.Or(b.Max, defaultMax), initial)),
		Factor:   cmp.Or(min(b.Factor, maxFactor), defaultFactor),
		Jitter:   cmp.Or(b.Jitter, defaultJitter),
		Attempts: cmp.Or(b.Attempts, defaultAttempts),
	}, nil
}
