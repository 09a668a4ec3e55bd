package postmortem

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/internal/stackdump"
	"github.com/escapement-go/scheduler/store"
)

// Size limits of the strings in a [store.ProcessExit], in bytes.
const (
	MaxReport  = 4 << 10
	MaxSummary = 512
)

const summaryFrames = 3

// sharedCreators lists the prefixes of functions whose goroutines serve the whole process.
// Such a goroutine inherits the label of the run that happened to need it first.
var sharedCreators = []string{
	"github.com/escapement-go/scheduler/cluster",
	"github.com/escapement-go/scheduler/internal/node",
	"github.com/escapement-go/scheduler/internal/schedule/",
	"google.golang.org/grpc",
	"golang.org/x/net/http2.",
	"net/http.",
	"net/http/internal/",
	"database/sql.",
}

// allocators lists the functions of the runtime that throw when an allocation fails.
var allocators = []string{
	"runtime.sysMapOS", "runtime.sysUsedOS", "runtime.(*mcache).allocLarge", "runtime.(*mcache).refill",
	"runtime.(*mheap).sysAlloc", "runtime.(*pageAlloc).grow", "runtime.stackalloc", "runtime.stackpoolalloc",
	"runtime.persistentalloc1", "runtime.newArenaMayUnlock", "runtime.getempty",
}

// A traceback is the runtime's crash output up to the end of the first goroutine.
type traceback struct {
	message   string            // a panic or signal; the runtime prints fatal errors only to stderr
	system    []stackdump.Frame // the runtime's own stack, if it failed there
	goroutine stackdump.Goroutine
	frames    []stackdump.Frame
	creator   stackdump.Frame
}

// parseCrash interprets the runtime's crash output. It names an attempt only if the given
// recorder labeled the goroutine that was at fault. The cause is zero if there is no output.
func parseCrash(output, recorder string) *store.ProcessExit {
	output = strings.Trim(output, "\x00\n") // a power failure can leave zeros
	if output == "" {
		return new(store.ProcessExit)
	}
	t := parseTraceback(output)
	if slices.Contains(allocators, t.thrower()) { // any goroutine may be the next to allocate
		return &store.ProcessExit{Cause: store.ExitOutOfMemory}
	}

	message, atFault := t.diagnose()
	exit := &store.ProcessExit{Cause: store.ExitCrash, Summary: t.summarize(message), Report: t.format(message)}
	shared := slices.ContainsFunc(sharedCreators, func(prefix string) bool { return strings.HasPrefix(t.creator.Function, prefix) })
	if atFault && !shared {
		attribute(exit, t.goroutine.Header, recorder)
	}
	return exit
}

// parseTraceback relies on the runtime indenting all but the first line of a panic's
// value, which therefore cannot imitate a goroutine.
func parseTraceback(output string) *traceback {
	t := new(traceback)
	for g := range stackdump.Entries(output) {
		switch {
		case g.IsSystem():
			t.system, _ = g.Frames()
		case g.ID != 0:
			t.goroutine = g
			t.frames, t.creator = g.Frames()
			return t
		case t.message == "":
			t.message = g.String()
		}
	}
	return t
}

// thrower returns the function of the runtime that raised a fatal error, or "".
func (t *traceback) thrower() string {
	frames := slices.Concat(t.system, t.frames)
	if len(frames) < 2 || frames[0].Function != "runtime.throw" {
		return ""
	}
	return frames[1].Function
}

// diagnose describes the crash, and reports whether the first goroutine caused it. A
// signal from outside or a failure of the runtime interrupts an arbitrary one.
func (t *traceback) diagnose() (message string, atFault bool) {
	var top string
	if len(t.frames) > 0 {
		top = t.frames[0].Function
	}

	switch {
	case strings.HasPrefix(t.message, "panic: "):
		return t.message, true
	case t.thrower() == "runtime.newstack":
		return "fatal error: stack overflow", true
	case t.thrower() == "runtime.sigpanic":
		return "fatal error: invalid memory access\n" + t.message, len(t.system) == 0
	case top == "internal/runtime/maps.fatal":
		return "fatal error: concurrent map access", true
	case top == "sync.fatal", top == "internal/sync.fatal", top == "runtime.fatal":
		return cmp.Or(t.message, "fatal error"), true
	case strings.Contains(t.message, "\nsignal arrived during cgo execution"):
		sent := strings.HasPrefix(t.message, "SIGQUIT") || strings.Contains(t.message, " sigcode=0")
		return t.message, !sent
	}
	return cmp.Or(t.message, "fatal error"), false
}

// summarize returns one line with the message and the innermost calls outside the runtime.
func (t *traceback) summarize(message string) string {
	var calls []string
	for _, f := range slices.Compact(slices.Clone(t.frames)) {
		if f.Function == "panic" { // a deferred call repeated the panic
			calls = nil
			continue
		}
		inRuntime := strings.HasPrefix(f.Function, "runtime.") || strings.HasPrefix(f.Function, "internal/")
		if !inRuntime && len(calls) < summaryFrames {
			calls = append(calls, path.Base(f.Function)+" at "+path.Base(f.Position))
		}
	}

	line, _, _ := strings.Cut(message, "\n")
	line = Truncate(line, MaxSummary/2)
	if len(calls) > 0 {
		line += " (" + strings.Join(calls, " < ") + ")"
	}
	return Truncate(line, MaxSummary)
}

// format returns the message and the stack, without labels, arguments and addresses.
func (t *traceback) format(message string) string {
	lines := []string{Truncate(strings.TrimSpace(message), MaxReport/4), "", t.goroutine.PlainHeader()}
	for _, f := range slices.Compact(slices.Concat(t.system, t.frames)) { // recursion would hide the callers
		lines = append(lines, f.Function+"(...)", "\t"+f.Position)
	}
	if t.creator.Function != "" {
		lines = append(lines, "created by "+t.creator.Function, "\t"+t.creator.Position)
	}
	return Truncate(strings.TrimSpace(strings.Join(lines, "\n")), MaxReport)
}

// Truncate returns text as valid UTF-8 of at most limit bytes.
func Truncate(text string, limit int) string {
	const ellipsis = "…"
	if len(text) <= limit {
		return strings.ToValidUTF8(text, "?")
	}
	return strings.ToValidUTF8(text[:limit-len(ellipsis)], "") + ellipsis
}
