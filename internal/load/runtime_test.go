package load

import (
	"runtime/metrics"
	"testing"
)

func TestHealthSampler_UsesDeltaSinceLastSample(t *testing.T) {
	h := &metrics.Float64Histogram{Counts: []uint64{1000, 0, 0}, Buckets: []float64{0, 1e-3, 50e-3, 1}}
	var v runtimeSampler
	if got := v.wait(h); got != shortWait {
		t.Errorf("no waits: got %v s", got)
	}
	h.Counts = []uint64{1900, 0, 100}
	if got := v.wait(h); got != 50e-3 {
		t.Errorf("one in ten has waited for 50 ms: got %v s", got)
	}
	h.Counts = []uint64{2900, 5, 100}
	if got := v.wait(h); got != shortWait {
		t.Errorf("few have waited since: got %v s", got)
	}
}

func TestScore_Interpolates(t *testing.T) {
	for x, want := range map[float64]int{0: 100, 0.7: 100, 0.825: 55, 0.95: 10, 2: 10} {
		if got := Score(x, highMemory, criticalMemory); got < want-1 || got > want {
			t.Errorf("%v: got %d, want %d", x, got, want)
		}
	}
}
