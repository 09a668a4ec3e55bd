package process

import (
	"os"
	"runtime/debug"
	"runtime/metrics"
	"sync"
	"time"
)

// After a burst of work, the Go runtime keeps two to three times the live heap for minutes,
// since it adjusts only when it collects, and an idle process rarely does.
const (
	memoryCheckInterval = 5 * time.Second
	minSurplus          = 64 << 20 // bytes worth a collection
	minQuietBytes       = 4 << 20  // allocated in an interval that always counts as quiet
)

// A memorySample is a reading of the Go runtime's memory, in bytes.
type memorySample struct {
	allocated uint64 // since the process started
	live      uint64 // heap after the last collection
	retained  uint64 // not returned to the operating system
}

func sampleMemory() memorySample {
	s := []metrics.Sample{
		{Name: "/gc/heap/allocs:bytes"},
		{Name: "/gc/heap/live:bytes"},
		{Name: "/memory/classes/total:bytes"},
		{Name: "/memory/classes/heap/released:bytes"},
	}
	metrics.Read(s)
	return memorySample{s[0].Value.Uint64(), s[1].Value.Uint64(), s[2].Value.Uint64() - s[3].Value.Uint64()}
}

// An idleDetector decides when to return memory to the operating system.
type idleDetector struct {
	previous, released uint64 // allocated at the last sample, and at the last release
}

// shouldRelease reports whether the process has become quiet and retains much more than it
// uses. Releases are at least half a heap of allocations apart, so there are at most two for
// each regular collection.
func (d *idleDetector) shouldRelease(m memorySample) bool {
	quiet := m.allocated-d.previous < max(m.live/50, minQuietBytes)
	worked := m.allocated-d.released >= max(m.live/2, minSurplus)
	d.previous = m.allocated
	if !quiet || !worked || m.retained < m.live+minSurplus {
		return false
	}
	d.released = m.allocated
	return true
}

// releaseIdleMemory returns memory after each burst of work, until stop is called. It does
// nothing if the operator tunes the collector with GOGC.
func releaseIdleMemory() (stop func()) {
	if os.Getenv("GOGC") != "" {
		return func() {}
	}

	done := make(chan struct{})
	var wg sync.WaitGroup
	wg.Go(func() {
		ticker := time.NewTicker(memoryCheckInterval)
		defer ticker.Stop()
		var detector idleDetector
		for {
			select {
			case <-done:
				return
			case <-ticker.C:
			}
			if detector.shouldRelease(sampleMemory()) {
				debug.FreeOSMemory()
			}
		}
	})
	return func() {
		close(done)
		wg.Wait()
	}
}
