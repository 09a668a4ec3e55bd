package postmortem

import (
	"context"
	"net/url"
	"regexp"
	"runtime/pprof"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/escapement-go/scheduler/store"
)

// labelKey is the profiler label whose value is "recorder/task/queue/run/fence", or
// "recorder/task/queue" for a batch of several runs.
const labelKey = "escapement_run"

// labelPattern finds the label in a goroutine's header, whose punctuation Go may change.
var labelPattern = regexp.MustCompile(`\b` + labelKey + `[":= ]+(\w+)/([\w%.~+-]+)/([\w%.~+-]*)(?:/([\w-]+)/(\d+))?`)

// Label attributes the calling goroutine, and those that it starts, to an attempt. The
// returned context carries the label, so that code that adds its own labels keeps it. End
// the attribution with pprof.SetGoroutineLabels(ctx).
func (r *Recorder) Label(ctx context.Context, run *store.Run, fence uint64) context.Context {
	task, queue := url.QueryEscape(run.Spec.Task), url.QueryEscape(run.Spec.Queue)
	return setLabel(ctx, r.id+"/"+task+"/"+queue+"/"+run.ID.String()+"/"+strconv.FormatUint(fence, 10))
}

// LabelBatch is like [Recorder.Label] for a call that executes size attempts. member is the
// context of one of them; without a label there, it does nothing. Several attempts share
// the attribution only as a task.
func LabelBatch(ctx, member context.Context, size int) context.Context {
	value, ok := pprof.Label(member, labelKey)
	if !ok {
		return ctx
	}
	if parts := strings.Split(value, "/"); size > 1 && len(parts) > 3 {
		value = strings.Join(parts[:3], "/")
	}
	return setLabel(ctx, value)
}

func setLabel(ctx context.Context, value string) context.Context {
	ctx = pprof.WithLabels(ctx, pprof.Labels(labelKey, value))
	pprof.SetGoroutineLabels(ctx)
	return ctx
}

// attribute copies the attempt in a goroutine's header to exit, if the given recorder labeled it.
func attribute(exit *store.ProcessExit, header, recorder string) {
	m := labelPattern.FindStringSubmatch(header)
	if m == nil || m[1] != recorder {
		return
	}
	// A missing part gives a zero value.
	exit.Task, exit.Queue = unescapeName(m[2]), unescapeName(m[3])
	exit.Run, _ = store.ParseRunID(m[4])
	exit.Fence, _ = strconv.ParseUint(m[5], 10, 64)
}

func unescapeName(escaped string) string {
	name, err := url.QueryUnescape(escaped)
	if err != nil || !utf8.ValidString(name) { // the file is corrupt
		return ""
	}
	return name
}
