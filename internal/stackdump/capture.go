// Package stackdump captures and parses the Go runtime's stack dumps. Their text is not a stable
// format, so this package's tests compare it with real goroutines.
//
// Callers decide which states count as blocked: they differ on mutexes and system calls.
package stackdump

import (
	"math"
	"runtime"
	"runtime/debug"
	"strings"
	"sync/atomic"
	"time"
)

// NoLimit makes [All] return a complete dump.
const NoLimit = math.MaxInt

// lastSize is the size of the previous dump in bytes, which predicts the next one's.
var lastSize atomic.Int64

// All returns the stacks of all goroutines at one instant, starting with the caller's, and cut
// off at limit bytes. It stops the world; pause is how long the returned dump did.
func All(limit int) (dump string, pause time.Duration) {
	for size := max(int(lastSize.Load())/2*3, runtime.NumGoroutine()<<10, 32<<10); ; size *= 2 {
		buf := make([]byte, min(size, limit))
		start := time.Now()
		n := runtime.Stack(buf, true)
		pause = time.Since(start)

		if n < len(buf) || n == limit {
			lastSize.Store(int64(n))
			return string(buf[:n]), pause
		}
	}
}

// CurrentID returns the number of the calling goroutine. It takes microseconds, under a lock of
// the whole runtime.
func CurrentID() int64 {
	var buf [64]byte
	return parseID(string(buf[:runtime.Stack(buf[:], false)]))
}

// OfPanic returns the stack of the panic that the caller has just recovered, in a form that
// may be stored: without the goroutine's labels, and without the frames of the recovery.
func OfPanic() []byte {
	g := Parse(string(debug.Stack()))
	if _, below, ok := strings.Cut(g.Stack, "\npanic("); ok {
		lines := strings.SplitN(below, "\n", 3) // the rest of the call, the line with its file, and the callers
		g.Stack = lines[len(lines)-1]
	}
	return []byte(g.PlainHeader() + "\n" + g.Stack)
}
