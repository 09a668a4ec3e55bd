package spawn

import (
	"runtime"
	"runtime/metrics"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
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
	size int       // bytes
}

// Name returns "goroutine N" for the caller. A call costs microseconds.
func Name() string {
	var buf [64]byte
	name, _, _ := strings.Cut(string(buf[:runtime.Stack(buf[:], false)]), " [")
	return name
}

// NameOf returns the [Name] of the goroutine with the given number.
func NameOf(id int64) string { return "goroutine " + strconv.FormatInt(id, 10) }

// ActivityOf examines some goroutines and their descendants, at a moment during the call.
// classify is passed a [Name]. It reports whether that is one of the goroutines, and if so
// whether to ignore its own state, as it must for the caller. A descendant is missed if an
// ancestor that classify does not know has returned.
//
// It may block for a tenth of a second, and must not be called in a synctest bubble.
func ActivityOf(classify func(name string) (known, ignored bool)) Activity {
	counts := []metrics.Sample{{Name: "/sched/goroutines/runnable:goroutines"}, {Name: "/sched/goroutines/running:goroutines"}}
	metrics.Read(counts)
	runnable, running := counts[0].Value.Uint64(), counts[1].Value.Uint64()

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

func dumpAfter(after Mark) dump {
	d := &latestDump
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.mark > after {
		return d.dump
	}
	time.Sleep(time.Until(d.next))

	d.mark = Mark(begun.Add(1))
	for size := max(d.size*3/2, runtime.NumGoroutine()<<10); ; size *= 2 {
		buf := make([]byte, size)
		start := time.Now()
		d.size = runtime.Stack(buf, true)
		if d.size < size {
			d.next = time.Now().Add(min(dumpRestFactor*time.Since(start), maxDumpRest))
			d.dump = parseDump(string(buf[:d.size]))
			return d.dump
		}
	}
}

// parseDump reads the output of [runtime.Stack], whose records have the form:
//
//	goroutine 7 [chan receive, 2 minutes]:
//	...
//	created by main.main in goroutine 1
func parseDump(text string) dump {
	d := dump{parents: make(map[string]string)}
	var name string
	for line := range strings.Lines(text) {
		switch {
		case strings.HasPrefix(line, "goroutine "):
			header, state, _ := strings.Cut(line, " [")
			name = strings.Clone(header)
			if isRunnable(state) {
				d.runnable = append(d.runnable, name)
			}
		case strings.HasPrefix(line, "created by "):
			if _, parent, ok := strings.Cut(line, " in "); ok {
				d.parents[name] = strings.Clone(strings.TrimSpace(parent))
			}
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
