//go:build unix

package crashtest_test

import (
	"encoding/json"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/test/harness"
	"github.com/escapement-go/scheduler/internal/test/testmain"
)

// hang is after how long something that should happen is taken not to happen.
// Nothing is measured by it.
const hang = 5 * time.Minute

func TestMain(m *testing.M) {
	harness.Main(map[string]harness.Role{
		"load": loadRole, "hold": holdRole, "open": openRole, "rows": rowRole, "poison": poisonRole, "payments": paymentsRole,
	})
	testmain.Run(m)
}

// A process is a child whose lines are kept.
type process struct {
	*harness.Process
	t    *testing.T
	name string
	read int // lines taken by hear

	mu    sync.Mutex // guards all below
	lines [][]byte
	more  chan struct{} // closed when there are more lines
}

// spawn starts a child. It is killed when the test ends.
func spawn(t *testing.T, name string, args any) *process {
	t.Helper()
	p := &process{t: t, name: name, more: make(chan struct{})}
	child, err := harness.Spawn("", name, args, func(line []byte) {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.lines = append(p.lines, line)
		close(p.more)
		p.more = make(chan struct{})
	})
	if err != nil {
		t.Fatal(err)
	}
	p.Process = child
	t.Cleanup(child.Kill)
	return p
}

// said returns how many lines the child has said, and a channel that is closed when there are more.
func (p *process) said() (n int, more <-chan struct{}) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.lines), p.more
}

// heard waits until the child has said at least n lines. It reports false if the child ends before.
func (p *process) heard(n int) bool {
	p.t.Helper()
	timer := time.NewTimer(hang)
	defer timer.Stop()
	for {
		got, more := p.said()
		if got >= n {
			return true
		}
		select {
		case <-more:
		case <-p.Over():
			got, _ = p.said()
			return got >= n
		case <-timer.C:
			p.dump(fmt.Sprintf("has said %d lines and not %d", got, n))
		}
	}
}

// dump ends the test and the child, with the stacks of the latter.
func (p *process) dump(what string) {
	p.t.Helper()
	p.Stacks()
	p.t.Fatalf("child %s hangs: it %s (%v)\n%s", p.name, what, p.Err(), p.Log())
}

// hear decodes the next line of the child. It reports false if there is none.
func (p *process) hear(v any) bool {
	p.t.Helper()
	if !p.heard(p.read + 1) {
		return false
	}
	p.mu.Lock()
	line := p.lines[p.read]
	p.mu.Unlock()
	p.read++
	if err := json.Unmarshal(line, v); err != nil {
		p.t.Fatalf("child %s says %q: %v", p.name, line, err)
	}
	return true
}

// must is hear for a line that has to come.
func (p *process) must(v any) {
	p.t.Helper()
	if !p.hear(v) {
		p.t.Fatalf("child %s has ended: %v\n%s", p.name, p.Err(), p.Log())
	}
}

// tell writes a line to the child.
func (p *process) tell(line string) {
	p.t.Helper()
	if err := p.Tell(line); err != nil {
		p.t.Fatalf("child %s does not listen: %v", p.name, err)
	}
}

// kill ends the child without warning and waits until it is gone.
func (p *process) kill() {
	p.t.Helper()
	p.Kill()
	if p.Panicked() {
		p.t.Fatalf("child %s panicked before it was killed:\n%s", p.name, p.Log())
	}
}

// ends waits until the child has ended by itself, and returns how.
func (p *process) ends() error {
	p.t.Helper()
	timer := time.NewTimer(hang)
	defer timer.Stop()
	select {
	case <-p.Over():
	case <-timer.C:
		p.dump("does not end")
	}
	return p.Err()
}
