package sim

import (
	"fmt"
	"strings"
	"sync"
	"time"
)

type historyRecorder struct {
	mu            sync.Mutex
	began         time.Time
	lines         []string
	calls         []ClientCall
	handlerEvents []HandlerEvent
	samples       []StateDigestSample
	health        []HealthSample
	gateReports   []BlockedRunReport
	violations    []string

	installs int // snapshots installed
}

func (r *historyRecorder) logf(node, format string, args ...any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.logLocked(node, fmt.Sprintf(format, args...))
}

func (r *historyRecorder) logLocked(node, text string) {
	r.lines = append(r.lines, fmt.Sprintf("%12.6f %-4s %s", time.Since(r.began).Seconds(), node, text))
}

func (r *historyRecorder) failf(node, format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.logLocked(node, "!!! "+text)
	r.violations = append(r.violations, node+": "+text)
}

// begin records the start of an API call and returns its index in the history.
func (r *historyRecorder) begin(c ClientCall) int {
	r.mu.Lock()
	defer r.mu.Unlock()
	c.Begin = time.Now()
	r.calls = append(r.calls, c)
	return len(r.calls) - 1
}

func (r *historyRecorder) end(number int, settle func(c *ClientCall)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	c := &r.calls[number]
	c.End = time.Now()
	settle(c)
	if c.Outcome == Done || c.Outcome == Conflict || c.Outcome == Missing {
		return
	}
	r.logLocked(c.Node, fmt.Sprintf("%s %s %v: %s", c.Op, c.Target, c.Runs, c.Err))
}

func (r *historyRecorder) handlerEvent(f HandlerEvent) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.handlerEvents = append(r.handlerEvents, f)
}

func (r *historyRecorder) installed(node string, index uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.installs++
	r.logLocked(node, fmt.Sprintf("--- snapshot installed at index %d", index))
}

func (r *historyRecorder) sample(s StateDigestSample) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.samples = append(r.samples, s)
}

func (r *historyRecorder) healthSample(w HealthSample) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.health = append(r.health, w)
}

func (r *historyRecorder) gateReport(c BlockedRunReport) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.gateReports = append(r.gateReports, c)
}

// timelineLines limits the event timeline that a failed simulation prints.
const timelineLines = 400

func (r *historyRecorder) timeline() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	lines := r.lines
	head := ""
	if n := len(lines) - timelineLines; n > 0 {
		lines = lines[n:]
		head = fmt.Sprintf("(%d earlier lines omitted)\n", n)
	}
	return head + strings.Join(lines, "\n")
}
