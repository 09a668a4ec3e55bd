package spawn

import (
	"runtime"
	"runtime/metrics"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/internal/stackdump"
)

// A goroutine profile has stacks but no states, so a goroutine that was woken looks blocked
// until it gets a processor. A dump of all stacks has the states. It lacks the labels, unless
// the program sets a GODEBUG option, so goroutines are identified in it by their ancestry.

// A dump stops the world. The next one therefore waits for dumpRestFactor times its duration,
// up to maxDumpRest, and none is taken of more than maxDumped goroutines.
const (
	dumpRestFactor = 4
	maxDumpRest    = 100 * time.Millisecond
	maxDumped      = 2000
)

// An Activity is the result of [ActivityOf].
type Activity uint8

// The activities of a set of goroutines.
const (
	Idle     Activity = iota // each is blocked or in a system call
	Runnable                 // one may be running or waiting for a processor
	NotWoken                 // none waits for a processor, so a profile shows their true states
)

// A dump holds the goroutines of the process, other than the one that took it, by [Name].
type dump struct {
	runnable []string
	parents  map[string]string
}

var latestDump struct {
	mu sync.Mutex // held during a dump and the rest before it, so that concurrent callers share it
	dump
	mark Mark
	next time.Time // the end of the rest
}

// Name returns "goroutine N" for the caller. A call costs microseconds.
func Name() string { return NameOf(stackdump.CurrentID()) }

// NameOf returns the [Name] of the goroutine with the given number.
func NameOf(id int64) string { return "goroutine " + strconv.FormatInt(id, 10) }

// ActivityOf examines some goroutines and their descendants, at a moment during the call.
// classify is passed a [Name]. It reports whether that is one of the goroutines, and if so
// whether to ignore its own state, as it must for the caller. A descendant is missed if an
// ancestor that classify does not know has returned.
//
// It may block for a tenth of a second, and must not be called in a synctest bubble.
func ActivityOf(classify func(name string) (known, ignored bool)) Activity {
	runnable, running := schedulerCounts()
	switch {
	case runnable == 0 && running <= 1:
		return Idle
	case runtime.NumGoroutine() <= maxDumped:
		return dumpAfter(Now()).activityOf(classify)
	case runnable == 0:
		return NotWoken
	}
	return Runnable
}

// ProcessIdle reports whether every goroutine but the caller is blocked or in a system call, at
// a moment during the call. In a process too large for a dump, a wait for the garbage collector
// counts as blocked. It has the restrictions of [ActivityOf].
func ProcessIdle() bool {
	runnable, running := schedulerCounts()
	if runnable > 0 || running > 1 {
		return false
	}
	// Those counts omit the goroutines that wait for the garbage collector.
	return runtime.NumGoroutine() > maxDumped || len(dumpAfter(Now()).runnable) == 0
}

func schedulerCounts() (runnable, running uint64) {
	counts := []metrics.Sample{{Name: "/sched/goroutines/runnable:goroutines"}, {Name: "/sched/goroutines/running:goroutines"}}
	metrics.Read(counts)
	return counts[0].Value.Uint64(), counts[1].Value.Uint64()
}

func dumpAfter(after Mark) dump {
	d := &latestDump
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.mark > after {
		return d.dump
	}
	time.Sleep(time.Until(d.next))

	d.mark = Mark(begun.Add(1))
	text, pause := stackdump.All(stackdump.NoLimit)
	d.next = time.Now().Add(min(dumpRestFactor*pause, maxDumpRest))
	d.dump = newDump(text)
	return d.dump
}

func newDump(text string) dump {
	d := dump{parents: make(map[string]string)}
	for g := range stackdump.Entries(text) {
		name := NameOf(g.ID)
		if isRunnable(g.State) {
			d.runnable = append(d.runnable, name)
		}
		if parent := g.Parent(); parent != 0 {
			d.parents[name] = NameOf(parent)
		}
	}
	return d
}

// isRunnable reports whether a goroutine in the given state continues by itself, as it does
// after a wait for the garbage collector. Only the one that takes the dump is "running".
func isRunnable(state string) bool {
	others := []string{"running", "chan ", "select", "sync.", "sleep", "IO wait", "syscall", "coroutine"}
	return !slices.ContainsFunc(others, func(prefix string) bool { return strings.HasPrefix(state, prefix) })
}

func (d dump) activityOf(classify func(name string) (known, ignored bool)) Activity {
	for _, name := range d.runnable {
		known, ignored := classify(name)
		for name = d.parents[name]; !known && name != ""; name = d.parents[name] {
			known, _ = classify(name)
		}
		if known && !ignored {
			return Runnable
		}
	}
	return Idle
}
