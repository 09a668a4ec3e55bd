package remote

import (
	"context"
	"errors"

	"google.golang.org/grpc"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/sandbox"
	"github.com/escapement-go/scheduler/internal/standby"
	"github.com/escapement-go/scheduler/store"
)

// WithStandby lets a process start while another one on the same machine owns its data
// directory, as during a deploy. Both need the option, and must run as the same user.
// It requires [scheduler.WithDataDir], and cannot be combined with [scheduler.WithCluster].
//
// The owner serves a Unix socket in the directory; see also [DialOwner]. In a later
// process, [scheduler.Scheduler.Start] checks the data's format and the declarations, and
// returns. That process is a standby: it executes no runs, and takes over when the owner
// exits. Until then:
//   - It forwards the calls of a [Client], and those that set or read queues, tenants,
//     calendars and schedules. They are retried across a takeover, for up to 30 seconds.
//   - Other methods wait for the takeover, or return [scheduler.ErrNoLeader] once their
//     context is done. The console reports that a deploy is under way.
//   - It relays the requests of the HTTP API, and those of remote clients and workers.
//   - It is ready while the owner responds.
//   - Its [scheduler.WithBackground] functions run, as do the owner's.
//
// If the takeover fails, the scheduler stops, and Run or Shutdown returns the error.
// [docs/reference/standby.md] has the details.
//
// [docs/reference/standby.md]: https://github.com/escapement-go/scheduler/blob/main/docs/reference/standby.md
func WithStandby() scheduler.Option {
	return root.Sandboxed(root.Standby(newStandbyLink), func(box *sandbox.Sandbox) scheduler.Option {
		box.Drop("remote.WithStandby", "a test has one process")
		return nil
	})
}

// A standbyLink is both ends of a data directory's socket. It implements the root package's
// ownerClient. Its calls go to whichever process listens, which after a takeover is its own.
type standbyLink struct {
	*Client
	*standby.Forwarder
	*ownerServer

	relayConn *grpc.ClientConn // for the requests of network clients
}

func newStandbyLink(s *scheduler.Scheduler) (node.StandbyLink, error) {
	nodes, err := newOwnerConn(root.Node(s).Dir(), Config{}, true)
	if err != nil {
		return nil, err
	}
	relayConn, err := newRelayConn(root.Node(s).Dir())
	if err != nil {
		nodes.close()
		return nil, err
	}
	return &standbyLink{
		relayConn:   relayConn,
		Client:      newClient(Config{}, nodes),
		Forwarder:   standby.NewForwarder(s, nodes.callOwner, schedulesClient{nodes}),
		ownerServer: &ownerServer{sched: s},
	}, nil
}

// Submit enqueues runs whose defaults have been applied and whose inputs are encoded.
func (l *standbyLink) Submit(ctx context.Context, e *store.Enqueue) ([]scheduler.EnqueueResult, error) {
	if err := l.IntroduceRuns(ctx, e); err != nil {
		return nil, err
	}
	each := e.SkipDuplicates
	results, err := l.submit(ctx, e)
	if each && errors.Is(err, scheduler.ErrOutcomeUnknown) {
		return nil, err
	}
	return results, err
}

// Close implements [node.StandbyLink].
func (l *standbyLink) Close() {
	l.stop()
	l.Client.Close()
	_ = l.relayConn.Close() // fails only if repeated
}
