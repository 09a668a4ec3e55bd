//go:build unix

package harness

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"sync"
	"syscall"
)

// roleVar is the environment variable that selects a child's function in [Main].
const roleVar = "ESCAPEMENT_HARNESS_ROLE"

// A SubprocessMainFunc is the main function of a child process.
type SubprocessMainFunc func(c *ParentProcessConn) error

// Main runs the child function selected by [Spawn] and exits. In a process that
// Spawn did not start, it just returns. Call it first in main or TestMain.
func Main(roles map[string]SubprocessMainFunc) {
	name := os.Getenv(roleVar)
	if name == "" {
		return
	}
	c := &ParentProcessConn{args: []byte(os.Getenv(roleVar + "_ARGS")), in: bufio.NewScanner(os.Stdin), out: os.NewFile(3, "reports")}
	if err := roles[name](c); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(0)
}

// A ParentProcessConn is a child process's connection to its parent.
type ParentProcessConn struct {
	args []byte
	in   *bufio.Scanner

	mu  sync.Mutex
	out *os.File
}

// Parse decodes the arguments passed to Spawn.
func (c *ParentProcessConn) Parse(v any) error { return json.Unmarshal(c.args, v) }

// Report sends v to the parent in one write, so it arrives even if the process is
// then killed. It exits if the parent is gone, and is safe for concurrent use.
func (c *ParentProcessConn) Report(v any) {
	line, err := json.Marshal(v)
	if err != nil {
		panic(err)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if _, err := c.out.Write(append(line, '\n')); err != nil {
		os.Exit(2)
	}
}

// Receive waits for the parent's next command. It returns false at end of input.
func (c *ParentProcessConn) Receive(v any) bool {
	return c.in.Scan() && json.Unmarshal(c.in.Bytes(), v) == nil
}

// A Process is the parent's handle on a child.
type Process struct {
	cmd   *exec.Cmd
	stdin io.WriteCloser
	log   *tailBuffer
	done  chan struct{} // see Done
	err   error         // set before done is closed
}

// Spawn starts program, or the current binary if it is "". role selects the child's
// function in [Main]. onReport is called sequentially for each line the child reports.
func Spawn(program, role string, args any, onReport func(line []byte)) (*Process, error) {
	line, err := json.Marshal(args)
	if err != nil {
		return nil, err
	}

	r, w, err := os.Pipe()
	if err != nil {
		return nil, err
	}

	p := &Process{log: new(tailBuffer), done: make(chan struct{})}
	program = cmp.Or(program, os.Args[0])
	p.cmd = exec.Command(program) //nolint:noctx // stopped by Kill
	p.cmd.Env = append(os.Environ(), roleVar+"="+role, roleVar+"_ARGS="+string(line))
	p.cmd.ExtraFiles = []*os.File{w}
	p.cmd.Stdout, p.cmd.Stderr = p.log, p.log
	p.cmd.SysProcAttr = DieWithParent()

	p.stdin, err = p.cmd.StdinPipe()
	if err == nil {
		err = p.cmd.Start()
	}

	_ = w.Close()
	if err != nil {
		_ = r.Close()
		return nil, fmt.Errorf("harness: start %s: %w", role, err)
	}

	go p.readReports(r, onReport) // exits with the child
	return p, nil
}

func (p *Process) readReports(r *os.File, onReport func([]byte)) {
	defer close(p.done)
	for in := bufio.NewReader(r); ; {
		line, err := in.ReadBytes('\n')
		if err != nil { // discard a partial last line
			break
		}
		onReport(line)
	}
	_ = r.Close()
	p.err = p.cmd.Wait()
}

// Pid returns the child's process ID.
func (p *Process) Pid() int { return p.cmd.Process.Pid }

// Send sends the child a command.
func (p *Process) Send(v any) error {
	return json.NewEncoder(p.stdin).Encode(v)
}

// Signal sends a signal, ignoring a process that has exited.
func (p *Process) Signal(s syscall.Signal) { _ = p.cmd.Process.Signal(s) }

// Kill sends SIGKILL and waits for the child to exit.
func (p *Process) Kill() {
	_ = p.cmd.Process.Kill() // may have exited already
	<-p.done
}

// Done is closed once the child has exited and all its reports are delivered.
func (p *Process) Done() <-chan struct{} { return p.done }

// Err waits for the child and returns its exit error.
func (p *Process) Err() error {
	<-p.done
	return p.err
}

// DumpStacks terminates a hung child, leaving its goroutine stacks in [Process.Log].
func (p *Process) DumpStacks() {
	p.Signal(syscall.SIGCONT)
	p.Signal(syscall.SIGQUIT)
	<-p.done
}

// Log returns the end of the child's output.
func (p *Process) Log() string { return p.log.String() }

// Panicked reports whether the child's output shows a panic.
func (p *Process) Panicked() bool {
	log := []byte(p.Log())
	return bytes.Contains(log, []byte("panic:")) || bytes.Contains(log, []byte("fatal error:"))
}

type tailBuffer struct {
	mu  sync.Mutex
	buf []byte
}

const maxLogBytes = 256 << 10

func (t *tailBuffer) Write(b []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.buf = append(t.buf, b...); len(t.buf) > 2*maxLogBytes {
		t.buf = append(t.buf[:0], t.buf[len(t.buf)-maxLogBytes:]...)
	}
	return len(b), nil
}

func (t *tailBuffer) String() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return string(t.buf)
}
