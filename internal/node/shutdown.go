package node

import (
	"context"
	"errors"
	"time"
)

// closing is how a node stops, in reverse. Each step leaves alone what was not opened: a start may have failed anywhere.
func (n *Node) closing() []step {
	return []step{
		{"hands over what it leads", n.stepAside},
		{"waits for its handlers", n.drain},
		{"waits for the functions of WithOnFailed, WithOnRecovered and WithOnMissed", n.alerts.close}, // while calls are still taken
		{"waits for the functions of WithBackground", n.beside.close},                                 // likewise
		{"stops its loops", n.closeLoops},
		{"writes the logs of its runs", n.logs.close},
		{"closes its log and its data folder", n.closeLog},
	}
}

// stepTimeout bounds what a node that stops does before it drains.
const stepTimeout = 2 * time.Second

// stepAside retires the worker's session and hands leadership over before the node drains, so that the others go on without
// a pause.
func (n *Node) stepAside(ctx context.Context) error {
	if n.Replica.raft == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), stepTimeout)
	defer cancel()
	n.contact.part()
	if n.Replica.alone {
		if n.host.pool != nil {
			_ = n.Replica.retire(ctx, n.host.session) // after an error the log takes nothing, the last results neither
		}
		return nil
	}

	settle := n.contact.retire(ctx, cancel)
	defer settle()
	if err := n.Replica.raft.StepAside(ctx); err != nil {
		n.log.Warn("leadership is not handed over", keyError, err)
	}
	return nil
}

func (n *Node) drain(ctx context.Context) error {
	var err error
	if n.host.pool != nil {
		err = n.host.drain(ctx)
	}
	if n.host.starts != nil {
		err = errors.Join(err, n.host.starts.Close())
	}
	return err
}

func (n *Node) closeLoops(context.Context) error {
	if n.stop != nil {
		n.stop()
	}
	n.snapshots.await()
	n.loops.Wait()
	n.Triggers.asker.Close()
	return nil
}

// closeTimeout is how long the last write has.
const closeTimeout = 10 * time.Second

func (n *Node) closeLog(ctx context.Context) (err error) {
	if n.Replica.raft != nil {
		last, cancel := outlast(ctx, closeTimeout)
		defer cancel()
		err = n.Replica.raft.Shutdown(last) // closes the storage too
	} else if n.Replica.storage != nil {
		err = n.Replica.storage.Close()
	}
	if n.alarm != nil {
		n.alarm.Close()
	}
	n.waiters.close()
	return err
}

// outlast returns a context that ends when ctx has ended and d is over. The last write must have its time also when ctx has
// ended with the drain, or is about to.
func outlast(ctx context.Context, d time.Duration) (context.Context, context.CancelFunc) {
	end := time.Now().Add(d)
	last, cancel := context.WithCancelCause(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, func() {
		time.AfterFunc(time.Until(end), func() { cancel(context.Cause(ctx)) })
	})
	return last, func() { stop(); cancel(nil) }
}
