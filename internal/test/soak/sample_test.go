//go:build unix

package soak_test

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"os"
	"runtime"
	"runtime/pprof"
	"slices"
	"syscall"
	"testing"
	"time"
)

// A sample is the state of one process at one time.
type sample struct {
	Heap              uint64 // live bytes
	Goroutines, Files int
	CPU               time.Duration // since the load started

	Leader   bool
	Live     int // unfinished runs in the cluster; 0 on a worker
	Finished int // acknowledged runs that this process has seen finish
	Counts   map[string]int
}

func (s sample) String() string {
	mark := ' '
	if s.Leader {
		mark = '*'
	}
	return fmt.Sprintf("%6.1f %4d %3d%c", float64(s.Heap)/(1<<20), s.Goroutines, s.Files, mark)
}

// measure returns the resources that this process uses.
func measure() (sample, error) {
	files, err := os.ReadDir("/dev/fd")
	return sample{Heap: liveHeap(), Goroutines: runtime.NumGoroutine(), Files: len(files), CPU: cpuTime()}, err
}

// liveHeap returns the smallest heap after several collections. Whatever is allocated
// during a collection survives it, and the sync.Pools take two to empty.
func liveHeap() uint64 {
	smallest := uint64(math.MaxUint64)
	for range 4 {
		runtime.GC()
		var mem runtime.MemStats
		runtime.ReadMemStats(&mem)
		smallest = min(smallest, mem.HeapAlloc)
	}
	return smallest
}

// writeProfiles saves the profiles that explain a leak, for "go tool pprof -base".
func writeProfiles(prefix string) (err error) {
	for _, name := range []string{"heap", "goroutine"} {
		var profile bytes.Buffer
		err = errors.Join(err, pprof.Lookup(name).WriteTo(&profile, 0), os.WriteFile(prefix+"."+name, profile.Bytes(), 0o600))
	}
	return err
}

func cpuTime() time.Duration {
	var usage syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &usage) // fails only for invalid arguments
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// A resource is a quantity that must level off.
type resource struct {
	name  string
	value func(sample) float64
	slack float64 // tolerated growth; covers a follower that becomes the leader
}

var resources = []resource{
	{"heap (MiB)", func(s sample) float64 { return float64(s.Heap) / (1 << 20) }, 4},
	{"goroutines", func(s sample) float64 { return float64(s.Goroutines) }, 25},
	{"open files", func(s sample) float64 { return float64(s.Files) }, 10},
}

// levelsOff compares the last quarter of the samples with the second. The first is
// left for caches and buffers to fill.
func (r resource) levelsOff(samples []sample) (early, late float64, ok bool) {
	n := len(samples)
	early, late = r.floor(samples[n/4:n/2+1]), r.floor(samples[n*3/4:])
	return early, late, late <= early+r.slack
}

// floor returns the lower quartile, which a leak raises and a burst of work does not.
func (r resource) floor(samples []sample) float64 {
	values := make([]float64, len(samples))
	for i, s := range samples {
		values[i] = r.value(s)
	}
	slices.Sort(values)
	return values[len(values)/4]
}

func TestLevelsOff_DistinguishesLeaksFromWarmupAndBursts(t *testing.T) {
	files := resource{value: func(s sample) float64 { return float64(s.Files) }, slack: 10}
	for name, c := range map[string]struct {
		at   func(i int) int
		want bool
	}{
		"warmup":    {func(i int) int { return min(10*i, 250) }, true},
		"bursts":    {func(i int) int { return 20 + i%2*10*i }, true},
		"slow leak": {func(i int) int { return 20 + i/4 }, false},
		"late leak": {func(i int) int { return 20 + max(0, i-80) }, false},
	} {
		samples := make([]sample, samplesPerSoak)
		for i := range samples {
			samples[i].Files = c.at(i)
		}
		if early, late, got := files.levelsOff(samples); got != c.want {
			t.Errorf("%s: from %v to %v: got %t, want %t", name, early, late, got, c.want)
		}
	}
}
