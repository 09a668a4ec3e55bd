package remote

import (
	"context"
	"errors"
	"net/netip"
	"path"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/site"
	"github.com/escapement-go/scheduler/store"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

var root = bridge.Of[*scheduler.Scheduler, scheduler.Option, scheduler.Call, scheduler.RunFilter, scheduler.Run]()

// Register adds the services for remote workers and clients to a gRPC server. The
// caller owns the listener, credentials and interceptors. In a cluster, register on
// several nodes so that workers can fail over.
//
// By default every caller is authorized, and plaintext is accepted only from the
// same machine. See [RequireToken], [Authorize] and [Insecure].
//
// Shut down the scheduler before the server, so that workers move to other nodes.
// Otherwise a graceful stop waits for their streams.
func Register(to grpc.ServiceRegistrar, s *scheduler.Scheduler, opts ...ServerOption) {
	svc := &service{s: s, node: root.Node(s), tails: make(chan struct{}, maxTails), probe: newSharedProbe()}
	for _, o := range opts {
		o(svc)
	}

	to = relayingRegistrar{limitingRegistrar{to}, svc}
	pb.RegisterWorkersServer(to, workersServer{service: svc})
	pb.RegisterDeclarationsServer(to, declarationsServer{service: svc})
	pb.RegisterSchedulesServer(to, schedulesServer{service: svc})
	pb.RegisterSitesServer(to, sitesServer{service: svc})
	pb.RegisterSiteClaimsServer(to, siteClaimsServer{service: svc})
	pb.RegisterSiteCallsServer(to, siteCallsServer{service: svc})
	pb.RegisterRunsServer(to, runsServer{service: svc})
	pb.RegisterRunUpdatesServer(to, rescheduleServer{service: svc})
	pb.RegisterNamedRunUpdatesServer(to, namedRescheduleServer{service: svc})
	pb.RegisterStreamsServer(to, streamsServer{service: svc})
	pb.RegisterRunLookupServer(to, lookupServer{service: svc})
	pb.RegisterWorkflowUpdatesServer(to, updateServer{service: svc})
}

// A ServerOption configures [Register].
type ServerOption func(*service)

// An Access describes a request to authorize.
type Access struct {
	Method string   // Workers service: Open, Work, Report, Checkpoint, Say, Wait, Steps, Close; Runs service: Enqueue, Get, Await, List, Cancel, Signal, Logs; RunUpdates and NamedRunUpdates services: Reschedule; Streams service: AppendItems, ReadStream; Declarations service: Declare; and those of [AllowSchedules]
	Worker string   // worker name; "" for a client
	Tasks  []string // tasks that the worker executes, or that the request enqueues or schedules

	// The schedule's ID, and the tenant and queue of its runs; see [AllowSchedules].
	Schedule, Tenant, Queue string
}

// Authorize calls f for each request, for example to check the certificate from
// [peer.FromContext]. An error rejects the request: a gRPC status is returned as
// is, and anything else as [codes.PermissionDenied]. Requests in a session are
// authorized under the name of the worker that opened it. Default: allow all.
//
// [scheduler.Task.Find] is authorized as List, and [scheduler.Watch] as Get.
// [scheduler.Update.Call] is authorized as Signal, and its wait for the reply as Await.
// [scheduler.Task.Start] is authorized as Enqueue, and the wait for its run as Await.
// A Get of the zero run ID, with which clients probe a node, skips f but not
// [RequireToken]. It reveals only whether the node can serve calls.
//
// Permission to Open includes registering the defaults of the worker's tasks. With this
// option, workers cannot declare schedules or queues unless [AuthorizeDeclarations] is set.
func Authorize(f func(ctx context.Context, a Access) error) ServerOption {
	return func(s *service) { s.authorize = f }
}

// Insecure accepts plaintext connections from other machines. Eavesdroppers can
// then read inputs and results, and anyone who reaches the server can execute runs.
func Insecure() ServerOption { return func(s *service) { s.insecure = true } }

type service struct {
	s                     *scheduler.Scheduler
	node                  *node.Node
	authorize             func(ctx context.Context, a Access) error      // nil allows all
	authorizeDeclarations func(ctx context.Context, d Declaration) error // nil allows all, unless authorize is set
	allowSchedules        bool
	insecure              bool
	hub                   *site.Hub // nil unless sites are accepted
	tokens                tokenVerifier
	tails                 chan struct{} // semaphore for followed logs
	probe                 *sharedProbe
}

// serverTimeout limits a request on the node. It is shorter than the client's timeout,
// so that a client of a leaderless cluster gets a definite error instead of timing out.
const serverTimeout = 5 * time.Second

// checkConn verifies that the node is running, the transport is allowed and the
// caller has a valid token.
func (s *service) checkConn(ctx context.Context) error {
	if err := s.node.Check(); err != nil {
		return err
	}
	return s.authenticate(ctx)
}

func (s *service) authenticate(ctx context.Context) error {
	if !s.insecure && !isSecure(ctx) {
		return status.Error(codes.PermissionDenied, "node requires TLS for connections from other machines: "+
			"configure credentials on both sides, or start the node with --grpc-insecure (in Go, remote.Insecure)")
	}
	return s.tokens.verify(ctx)
}

func (s *service) admit(ctx context.Context, worker string, tasks ...string) error {
	method, _ := grpc.Method(ctx)
	return s.admitAs(ctx, Access{Method: path.Base(method), Worker: worker, Tasks: tasks})
}

func (s *service) admitAs(ctx context.Context, a Access) error {
	if err := s.checkConn(ctx); err != nil {
		return err
	}
	if s.authorize == nil {
		return nil
	}
	return denial(s.authorize(ctx, a))
}

// denial converts the result of an application's authorization function to a gRPC status.
func denial(err error) error {
	if _, ok := status.FromError(err); !ok {
		err = status.Error(codes.PermissionDenied, err.Error())
	}
	return err
}

// admitWorker authorizes a request from the remote worker whose session ID is id.
// Cluster nodes have sessions too, and a worker must not be able to act as a node. So
// admitWorker returns [scheduler.ErrNotFound] for a node's session as well as for an
// unknown ID. After that error, the caller must not act on id.
func (s *service) admitWorker(ctx context.Context, id uint64) (store.Session, error) {
	ses, err := s.workerSession(ctx, id)
	if err != nil {
		return store.Session{}, err
	}
	return ses, s.admit(ctx, ses.Node, ses.Tasks...)
}

// workerSession is like admitWorker, but leaves authorization to the caller.
func (s *service) workerSession(ctx context.Context, id uint64) (store.Session, error) {
	if err := s.checkConn(ctx); err != nil {
		return store.Session{}, err
	}
	return s.node.RemoteWorkers.WorkerSession(ctx, id)
}

// sessionOfCluster is like workerSession, but also returns [scheduler.ErrNotFound] if
// another cluster opened the session: a wiped cluster reuses its ID, and a restored one
// holds an outdated copy. Older workers send no cluster ID.
func (s *service) sessionOfCluster(ctx context.Context, id uint64, cluster string) (store.Session, error) {
	ses, err := s.workerSession(ctx, id)
	if err == nil && cluster != "" && cluster != s.node.RemoteWorkers.ClusterID() {
		return store.Session{}, scheduler.ErrNotFound
	}
	return ses, err
}

// admitHolder authorizes a worker's request and verifies that it holds the lease.
func (s *service) admitHolder(ctx context.Context, session uint64, run store.RunID, fence uint64) error {
	_, err := s.admitWorker(ctx, session)
	if err == nil {
		err = s.node.RemoteWorkers.CheckLease(ctx, session, run, fence)
	}
	if errors.Is(err, scheduler.ErrNotFound) {
		return scheduler.ErrLeaseLost
	}
	return err
}

// isSecure reports whether the caller's connection is local or encrypted.
func isSecure(ctx context.Context) bool {
	p, ok := peer.FromContext(ctx)
	if !ok {
		return false
	}
	if p.AuthInfo != nil && credentials.CheckSecurityLevel(p.AuthInfo, credentials.PrivacyAndIntegrity) == nil {
		return true
	}
	if !strings.HasPrefix(p.Addr.Network(), "tcp") {
		return true
	}
	from, err := netip.ParseAddrPort(p.Addr.String()) // not a [net.TCPAddr] behind an HTTP server
	return err == nil && from.Addr().Unmap().IsLoopback()
}
