package process

import "testing"

func TestIdleDetector_ReleasesOnceAfterABurst(t *testing.T) {
	var d idleDetector
	var allocated uint64
	for _, step := range []struct {
		name                      string
		allocates, live, retained uint64 // MB
		want                      bool
	}{
		{"small and idle", 1, 10, 30, false},
		{"busy", 900, 300, 800, false},
		{"still working", 20, 300, 800, false},
		{"quiet", 1, 300, 800, true},
		{"memory that cannot be released", 1, 260, 400, false},
		{"a little work", 100, 260, 400, false},
		{"quiet after too little work", 1, 260, 400, false},
		{"busy again", 900, 700, 720, false},
		{"quiet without a surplus", 1, 700, 720, false},
		{"quiet with a surplus", 1, 300, 720, true},
	} {
		allocated += step.allocates << 20
		if got := d.shouldRelease(memorySample{allocated, step.live << 20, step.retained << 20}); got != step.want {
			t.Errorf("%s: shouldRelease = %t, want %t", step.name, got, step.want)
		}
	}
}
