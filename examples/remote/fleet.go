package main

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
)

type workerSupervisor struct {
	address string // of the scheduler
	workers map[string]*workerProcess
}

type workerProcess struct {
	cmd   *exec.Cmd
	stdin io.WriteCloser // closing it stops the worker
}

func (sup *workerSupervisor) do(line string) error {
	do, name, _ := strings.Cut(line, " ")
	p := sup.workers[name]
	switch {
	case name != "a" && name != "b":
		return fmt.Errorf("%q: want a command and a worker, such as: kill a", line)
	case do == "start" && p == nil:
		return sup.start(name)
	case do == "kill" && p != nil:
		_ = p.cmd.Process.Kill() // it may already have exited
	case do == "stop" && p != nil:
		_ = p.stdin.Close()
	default:
		return fmt.Errorf("%q: use start if the worker is stopped; use kill or stop if it is running", line)
	}

	delete(sup.workers, name)
	state := "exit status 0"
	if err := p.cmd.Wait(); err != nil {
		state = err.Error()
	}
	fmt.Printf("[%s] exited: %s\n", name, state)
	return nil
}

func (sup *workerSupervisor) start(name string) error {
	cmd := exec.Command(os.Args[0], "-worker", name, "-node", sup.address)
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	stdin, err := cmd.StdinPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	fmt.Printf("[%s] process %d\n", name, cmd.Process.Pid)
	sup.workers[name] = &workerProcess{cmd: cmd, stdin: stdin}
	return nil
}

func (sup *workerSupervisor) close() {
	for name := range sup.workers {
		_ = sup.do("stop " + name)
	}
}
