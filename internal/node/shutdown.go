package node

import (
	"context"
	"errors"
	"math"
	"time"
)

// shutdownSteps returns the shutdown sequence. Startup may have failed at any
// point, so each step tolerates unopened components. A step that can outlast the
// deadline must be counted in [Config.longestShutdown].
func (n *Node) shutdownSteps() []lifecycleStep {
	return []lifecycleStep{
		{"transferring leadership", n.stepDown},
		{"draining handlers", n.drain},
		{"delivering alerts", n.alerts.close},                 // while calls are still accepted
		{"stopping background functions", n.background.close}, // likewise
		{"finishing forwarded calls", n.closeStandbyLink},
		{"handing over to the other node", n.handOver},
		{"stopping loops", n.stopLoops},
		{"flushing run logs", n.logs.close},
		{"finishing the off-site backup", n.closeOffsite},
		{"closing the log and data directory", n.closeLog},
	}
}

// longestShutdown returns the sum of the time limits of [Node.shutdownSteps], for a
// shutdown whose deadline is c.DrainTimeout.
func (c *Config) longestShutdown() time.Duration {
	others := stepDownTimeout + 2*drainGrace + alertGrace + backgroundGrace + closeTimeout
	if c.Cluster != nil && c.Cluster.Handover {
		others += handoverTimeout
	}
	if c.Standby != nil {
		others += StandbyGrace
	}
	if c.Offsite != nil {
		others += minFinalUpload
	}
	return min(c.DrainTimeout, math.MaxInt64-others) + others
}

// stepDownTimeout limits how long shutdown waits to transfer leadership.
const stepDownTimeout = 2 * time.Second

// stepDown stops new leases to this node's worker and transfers leadership. It runs
// before the worker drains, so that the cluster continues without a pause.
func (n *Node) stepDown(ctx context.Context) error {
	if n.Replica.Raft() == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), stepDownTimeout)
	defer cancel()
	n.connector.stopServing()
	n.dispatch.Drain()
	if n.Replica.SingleNode() {
		if n.worker.pool != nil {
			_ = n.connector.retireSession(ctx, n.worker.session) // if the log has failed, the drain fails too
		}
		return nil
	}

	awaitRetired := n.connector.retire(ctx, cancel)
	defer awaitRetired()
	if err := n.Replica.Raft().StepAside(ctx); err != nil {
		n.log.Warn("leadership transfer failed", keyError, err)
	}
	return nil
}

func (n *Node) drain(ctx context.Context) error {
	var err error
	if n.worker.pool != nil {
		err = n.worker.drain(ctx)
	}
	if n.worker.journal != nil {
		err = errors.Join(err, n.worker.journal.Close())
	}
	return err
}

func (n *Node) stopLoops(context.Context) error {
	if n.stop != nil {
		n.stop()
	}
	n.Storage.AwaitBackups()
	n.loops.Wait()
	n.Triggers.evaluator.Close()
	return nil
}

// closeTimeout is the minimum time that shutdown allows for flushing state to disk.
const closeTimeout = 10 * time.Second

func (n *Node) closeLog(ctx context.Context) (err error) {
	n.cfg.Recorder.Stop() // while the directory is still locked
	if n.Replica.Raft() != nil {
		graceCtx, cancel := withGrace(ctx, closeTimeout)
		defer cancel()
		err = n.Replica.Raft().Shutdown(graceCtx) // closes the storage too
	} else if n.Replica.Storage() != nil {
		err = n.Replica.Storage().Close()
	}
	if n.alarm != nil {
		n.alarm.Close()
	}
	n.waiters.Close()
	n.Workflows.Close()
	return err
}

// withGrace returns a context that is canceled when ctx is done, but no sooner than
// d from now.
func withGrace(ctx context.Context, d time.Duration) (context.Context, context.CancelFunc) {
	end := time.Now().Add(d)
	graceCtx, cancel := context.WithCancelCause(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, func() {
		time.AfterFunc(time.Until(end), func() { cancel(context.Cause(ctx)) })
	})
	return graceCtx, func() { stop(); cancel(nil) }
}
