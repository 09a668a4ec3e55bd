package store_test

import (
	"math"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/store"
)

func TestRetry_DelayStaysWithinBounds(t *testing.T) {
	times := []int64{0, 1, int64(time.Millisecond), second, math.MaxInt64 / 2, math.MaxInt64}
	factors := []float64{-1, 0, 0.5, 1, 2, 1e9, math.MaxFloat64, math.Inf(1), math.NaN()}
	jitters := []float64{0, 0.1, 0.5, 1, -3, 7, math.NaN(), math.Inf(1)}

	check := func(r store.Retry, failures uint32, rnd uint64) {
		t.Helper()
		got := r.Delay(failures, rnd)
		if floor := min(int64(time.Millisecond), r.Max); got < floor || got > r.Max {
			t.Errorf("%+v: delay %d after %d failures with %x, want %d … %d", r, got, failures, rnd, floor, r.Max)
		}
		if again := r.Delay(failures, rnd); again != got {
			t.Errorf("%+v: delay %d, then %d for the same bits", r, got, again)
		}
	}
	for _, initial := range append(times, -1) {
		for _, limit := range times {
			for _, factor := range factors {
				for _, jitter := range jitters {
					for _, failures := range []uint32{0, 1, 2, 63, 1000, math.MaxUint32} {
						for _, rnd := range []uint64{0, 1, 1 << 63, math.MaxUint64} {
							check(store.Retry{Initial: initial, Max: limit, Factor: factor, Jitter: jitter}, failures, rnd)
						}
					}
				}
			}
		}
	}
}

func TestRetry_DelayDoesNotOverflow(t *testing.T) {
	r := store.Retry{Initial: second, Max: 3600 * second, Factor: 2, Attempts: store.Unlimited}
	last := int64(0)
	for n := uint32(1); n <= 1000; n++ {
		got := r.Delay(n, 0)
		if got < last || got > r.Max {
			t.Fatalf("retry %d after %d ns, the one before after %d", n, got, last)
		}
		last = got
	}
	if last != r.Max {
		t.Errorf("the last delay is %d, want the cap", last)
	}
	for want, failures := second, uint32(1); want < r.Max; want, failures = want*2, failures+1 {
		if got := r.Delay(failures, 0); got != want {
			t.Errorf("retry %d after %d ns, want %d", failures, got, want)
		}
	}
}

func TestRetry_DelayAppliesJitter(t *testing.T) {
	r := store.Retry{Initial: 10 * second, Max: 10 * second, Factor: 1, Jitter: 0.5}
	if got := r.Delay(1, 0); got != 10*second {
		t.Errorf("with no bits set: %d", got)
	}
	if got := r.Delay(1, math.MaxUint64); got < 5*second || got > 5*second+1000 {
		t.Errorf("with all bits set: %d, want about half", got)
	}
	if got := r.Delay(1, 1<<63); got < 7*second || got > 8*second {
		t.Errorf("with half the bits: %d, want three quarters", got)
	}
	r.Jitter = 1
	if got := r.Delay(1, math.MaxUint64); got != int64(time.Millisecond) {
		t.Errorf("with full jitter: %d, want the floor", got)
	}
}
