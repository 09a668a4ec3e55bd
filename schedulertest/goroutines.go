package schedulertest

import (
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/internal/stackdump"
)

// A goroutine is one entry of a stack dump. A goroutine profile would be cheaper, but has no
// states: it shows a goroutine that has been woken as blocked until it runs.
type goroutine struct{ stackdump.Goroutine }

// otherGoroutines returns all goroutines but the caller, as they are at one instant.
func otherGoroutines() (all []goroutine) {
	dump, _ := stackdump.All(stackdump.NoLimit)
	for g := range stackdump.Entries(dump) {
		all = append(all, goroutine{g})
	}
	return all[1:]
}

// showLabels makes stack dumps include profiler labels. Only GODEBUG can do that.
func showLabels() {
	const setting = "tracebacklabels=1"
	if current := os.Getenv("GODEBUG"); !strings.HasSuffix(current, setting) {
		_ = os.Setenv("GODEBUG", strings.TrimPrefix(current+","+setting, ",")) // the name and value are valid
	}
}

func parseGoroutine(text string) goroutine { return goroutine{stackdump.Parse(text)} }

// hasLabel reports whether g has a profiler label with the given unique value.
func (g goroutine) hasLabel(value string) bool { return strings.Contains(g.Header, value) }

// calls reports whether the stack has a function whose name ends in one of names.
func (g goroutine) calls(names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return strings.Contains(g.Stack, name+"(") })
}

// blocked reports whether g waits for an event that may never come. A wait for a
// mutex, a file or the garbage collector ends by itself.
func (g goroutine) blocked() bool {
	switch g.State {
	case "select", "chan receive", "chan send", "sleep", "IO wait", "sync.WaitGroup.Wait", "sync.Cond.Wait", "coroutine":
		return true
	case "syscall":
		return g.calls("os.(*Process).Wait", "os/signal.loop")
	}
	return false
}

func (g goroutine) isTest() bool     { return g.calls("testing.tRunner") }
func (g goroutine) sendsHTTP() bool  { return g.calls("net/http.(*Client).do") }
func (g goroutine) servesHTTP() bool { return g.calls("net/http.serverHandler.ServeHTTP") }

// inRequest reports whether g is in a call of net/http or database/sql.
func (g goroutine) inRequest() bool {
	return g.sendsHTTP() || g.calls("database/sql.withLock", "database/sql.(*DB).conn")
}

// testFrame matches frames of which the first outside of the runtime is in a test file.
var testFrame = regexp.MustCompile(`^(runtime\..*\n.*\n)*.*\n\t.*_test\.go:`)

// joins reports whether g waits for other goroutines of a test. A channel in a library
// may stand for I/O, and so may a select.
func (g goroutine) joins() bool {
	return g.State == "sync.WaitGroup.Wait" || g.State == "chan receive" && testFrame.MatchString(g.Stack)
}
