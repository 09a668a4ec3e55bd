package sim

import (
	"fmt"
	"strings"
	"sync"
	"time"
)

// recorder keeps what happens, while it happens.
type recorder struct {
	mu      sync.Mutex // guards all below
	began   time.Time
	lines   []string
	calls   []Call
	facts   []Fact
	samples []Sample
	words   []Word
	claims  []Claim
	faults  []string // what must not happen at all

	installs int // copies of a leader's state
}

func (r *recorder) say(node, format string, args ...any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.sayLocked(node, fmt.Sprintf(format, args...))
}

func (r *recorder) sayLocked(node, text string) {
	r.lines = append(r.lines, fmt.Sprintf("%12.6f %-4s %s", time.Since(r.began).Seconds(), node, text))
}

// wrong notes what must not happen at all.
func (r *recorder) wrong(node, format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.sayLocked(node, "!!! "+text)
	r.faults = append(r.faults, node+": "+text)
}

// begin notes a call that begins, and returns its number.
func (r *recorder) begin(c Call) int {
	r.mu.Lock()
	defer r.mu.Unlock()
	c.Begin = time.Now()
	r.calls = append(r.calls, c)
	return len(r.calls) - 1
}

// end notes the answer of a call.
func (r *recorder) end(number int, settle func(c *Call)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	c := &r.calls[number]
	c.End = time.Now()
	settle(c)
	if c.Answer == Done || c.Answer == Conflict || c.Answer == Missing {
		return
	}
	r.sayLocked(c.Node, fmt.Sprintf("%s %s %v: %s", c.Op, c.Target, c.Runs, c.Err))
}

func (r *recorder) fact(f Fact) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.facts = append(r.facts, f)
}

// installed notes that a copy of a leader's state has taken the place of a node's.
func (r *recorder) installed(node string, index uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.installs++
	r.sayLocked(node, fmt.Sprintf("--- a copy is installed, at index %d", index))
}

func (r *recorder) sample(s Sample) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.samples = append(r.samples, s)
}

func (r *recorder) word(w Word) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.words = append(r.words, w)
}

func (r *recorder) claim(c Claim) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.claims = append(r.claims, c)
}

// tail is how many lines of the timeline a failure shows.
const tail = 400

// timeline returns the last lines.
func (r *recorder) timeline() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	lines := r.lines
	head := ""
	if n := len(lines) - tail; n > 0 {
		lines = lines[n:]
		head = fmt.Sprintf("(%d lines before)\n", n)
	}
	return head + strings.Join(lines, "\n")
}
