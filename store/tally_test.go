package store_test

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/escapement-go/scheduler/store"
)

func TestBinOf_IsMonotonicAndAccurate(t *testing.T) {
	last := uint16(0)
	for duration := int64(1); duration > 0 && duration < math.MaxInt64/3*2; duration += duration/50 + 1 {
		bin := store.BinOf(duration)
		if bin < last {
			t.Fatalf("%d ns: bin %d after %d", duration, bin, last)
		}
		last = bin
		if off := store.BinTime(bin) - duration; math.Abs(float64(off)) > max(1024, 0.01*float64(duration)) {
			t.Fatalf("%d ns: bin %d has midpoint %d ns", duration, bin, store.BinTime(bin))
		}
	}
}

func TestHistogram_QuantileMatchesSortedSamples(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	var h, half store.Histogram
	var all []int64
	for i := range 2_000 {
		duration := int64(math.Exp(rng.Float64()*20) * 1e4)
		all = append(all, duration)
		if i%2 == 0 {
			h.Add(store.BinOf(duration), 1)
		} else {
			half.Add(store.BinOf(duration), 1)
		}
	}
	h.Merge(half)
	slices.Sort(all)
	for _, share := range []float64{0, 0.5, 0.99, 1} {
		want := all[max(int(share*float64(len(all)))-1, 0)]
		if got := h.Quantile(share); math.Abs(float64(got-want)) > max(1024, 0.01*float64(want)) {
			t.Errorf("quantile %v: %d ns, want %d", share, got, want)
		}
	}
	if h.N() != int64(len(all)) || store.Histogram(nil).Quantile(0.5) != 0 {
		t.Errorf("N() = %d, want %d and a zero quantile when empty", h.N(), len(all))
	}
}
