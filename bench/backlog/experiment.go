//go:build unix

package main

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/escapement-go/scheduler/internal/test/harness"
)

// A benchmarkDriver controls the node processes of one benchmark case. After the
// first error its methods do nothing.
type benchmarkDriver struct {
	ctx   context.Context
	nodes []*nodeProcess
	err   error
}

type nodeProcess struct {
	*harness.Process
	replies chan timeAndHeapUsage
}

// start starts a node, and returns how long it took to become ready.
func (x *benchmarkDriver) start(cfg nodeConfig) (*nodeProcess, time.Duration) {
	if x.err != nil {
		return nil, 0
	}
	n := &nodeProcess{replies: make(chan timeAndHeapUsage, 1)}
	n.Process, x.err = harness.Spawn("", "node", cfg, func(line []byte) {
		var r timeAndHeapUsage
		if json.Unmarshal(line, &r) == nil {
			n.replies <- r
		}
	})
	if x.err != nil {
		return nil, 0
	}
	x.nodes = append(x.nodes, n)
	return n, x.call(n, "start").Took
}

// call runs a named benchmark step, such as "fill", in the node process n.
func (x *benchmarkDriver) call(n *nodeProcess, op string) (r timeAndHeapUsage) {
	if x.err != nil {
		return r
	}
	if x.err = n.Send(op); x.err != nil {
		return r
	}
	select {
	case r = <-n.replies:
	case <-n.Done():
		x.err = fmt.Errorf("%s: node exited:\n%s", op, n.Log())
	case <-x.ctx.Done():
		x.err = context.Cause(x.ctx)
	}
	return r
}

func (x *benchmarkDriver) report(n *nodeProcess, ops ...string) {
	for _, op := range ops {
		r := x.call(n, op)
		x.printf("%s %v; peak heap %d MB", op, r.Took, r.PeakHeap/1e6)
	}
}

func (x *benchmarkDriver) printf(format string, args ...any) {
	if x.err == nil {
		fmt.Printf("  "+format+"\n", args...)
	}
}
