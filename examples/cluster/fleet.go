//go:build unix

package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"time"
)

type nodeSupervisor struct {
	dir   string
	peers []string // "a=127.0.0.1:4711", …
	nodes map[string]*nodeProcess
	lines chan nodeOutputLine // node output; dropped when the buffer is full
}

type nodeProcess struct {
	cmd    *exec.Cmd
	stdin  io.WriteCloser
	exited chan struct{}
}

type nodeOutputLine struct{ node, text string }

func newNodeSupervisor(dir string) (*nodeSupervisor, error) {
	sup := &nodeSupervisor{dir: dir, nodes: make(map[string]*nodeProcess), lines: make(chan nodeOutputLine, 1024)} // holds the output between calls to await
	var listeners []net.Listener
	for _, id := range ids {
		ln, err := listenOnFreePort()
		if err != nil {
			return nil, err
		}
		listeners = append(listeners, ln)
		sup.peers = append(sup.peers, id+"="+ln.Addr().String())
	}
	for _, ln := range listeners { // release the ports together so that they are distinct
		if err := ln.Close(); err != nil {
			return nil, err
		}
	}
	return sup, nil
}

// listenOnFreePort listens on a random port below the ephemeral range, where outgoing
// connections cannot take it while a node restarts.
func listenOnFreePort() (ln net.Listener, err error) {
	for range 100 {
		ln, err = net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", 30_000+rand.IntN(2768)))
		if err == nil {
			break
		}
	}
	return ln, err
}

func (sup *nodeSupervisor) running(id string) bool {
	p := sup.nodes[id]
	if p == nil {
		return false
	}
	select {
	case <-p.exited:
		return false
	default:
		return true
	}
}

func (sup *nodeSupervisor) start(id string) error {
	if sup.running(id) {
		return fmt.Errorf("node %s is already running", id)
	}

	cmd := exec.Command(os.Args[0], "-dir", sup.dir, "-node", id, "-peers", strings.Join(sup.peers, ","))
	cmd.SysProcAttr = exitWithParent()
	stdin, err := cmd.StdinPipe() // closing it stops the node
	if err != nil {
		return err
	}

	out, w := io.Pipe()
	cmd.Stdout, cmd.Stderr = w, w
	if err := cmd.Start(); err != nil {
		return err
	}

	p := &nodeProcess{cmd: cmd, stdin: stdin, exited: make(chan struct{})}
	sup.nodes[id] = p
	fmt.Printf("[%s] process %d\n", id, cmd.Process.Pid)

	var printing sync.WaitGroup
	printing.Go(func() { // exits with the process
		for in := bufio.NewScanner(out); in.Scan(); {
			fmt.Printf("[%s] %s\n", id, in.Text())
			select {
			case sup.lines <- nodeOutputLine{id, in.Text()}:
			default:
			}
		}
	})

	go func() { // exits with the process
		err := cmd.Wait()
		_ = w.Close()
		printing.Wait()
		if err == nil {
			err = errors.New("exit status 0")
		}
		fmt.Printf("[%s] exited: %v\n", id, err)
		close(p.exited)
	}()
	return nil
}

func (sup *nodeSupervisor) do(text string) error {
	words := strings.Fields(text)
	if len(words) == 0 {
		return nil
	}
	if len(words) != 2 {
		return fmt.Errorf("%q: want a command and a node, such as: kill a", text)
	}

	do, id := words[0], words[1]
	if do == "start" {
		return sup.start(id)
	}
	if !sup.running(id) {
		return fmt.Errorf("node %q is not running", id)
	}

	p := sup.nodes[id]
	switch do {
	case "kill":
		_ = p.cmd.Process.Kill() // it may already have exited
		<-p.exited
		return nil
	case "pause":
		return p.cmd.Process.Signal(syscall.SIGSTOP)
	case "resume":
		return p.cmd.Process.Signal(syscall.SIGCONT)
	case "stop", "enqueue", "nodes", "ticks":
		_, err := fmt.Fprintln(p.stdin, do)
		return err
	}
	return fmt.Errorf("unknown command %q", do)
}

// await waits up to a minute for a node to print a line that starts with word, and
// returns that node's ID. A nonempty "by" restricts it to the node with that ID.
func (sup *nodeSupervisor) await(ctx context.Context, word, by string) (id string, err error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	for {
		select {
		case l := <-sup.lines:
			if strings.HasPrefix(l.text, word) && (by == "" || by == l.node) {
				return l.node, nil
			}
		case <-ctx.Done():
			return "", fmt.Errorf("wait for output %q: %w", word, ctx.Err())
		}
	}
}

// close stops all nodes gracefully, and kills any that remain after ten seconds.
func (sup *nodeSupervisor) close() {
	for _, p := range sup.nodes {
		_ = p.cmd.Process.Signal(syscall.SIGCONT)
		_ = p.stdin.Close()
	}
	deadline := time.NewTimer(10 * time.Second)
	defer deadline.Stop()
	for _, p := range sup.nodes {
		select {
		case <-p.exited:
		case <-deadline.C:
			for _, p := range sup.nodes {
				_ = p.cmd.Process.Kill()
			}
		}
		<-p.exited
	}
}
