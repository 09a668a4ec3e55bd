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
	"github.com/escapement-go/scheduler/store"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

var root = bridge.Of[*scheduler.Scheduler, scheduler.Option, scheduler.Call, scheduler.RunFilter, scheduler.Run]()

// Register lets workers and clients that are processes of their own come to a scheduler, by a gRPC server of yours. The server's
// listener, its credentials and its interceptors are yours too. In a cluster any node will do, and the more have it, the better: a
// worker whose node is gone goes on with another.
//
// By default the server is open to all who can reach it, and without TLS to processes of the same machine alone. See [Authorize] and
// [Insecure].
//
// To stop a node, shut its scheduler down before the server: workers then go to other nodes. A server waits for them until then.
func Register(to grpc.ServiceRegistrar, s *scheduler.Scheduler, opts ...ServerOption) {
	svc := &service{s: s, node: root.Node(s), tails: make(chan struct{}, maxTails)}
	for _, o := range opts {
		o(svc)
	}
	pb.RegisterWorkersServer(to, workers{service: svc})
	pb.RegisterRunsServer(to, runs{service: svc})
}

// A ServerOption changes whom [Register] lets in.
type ServerOption func(*service)

// An Access is what a process asks for.
type Access struct {
	Method string   // of the service Workers: Open, Work, Report, Checkpoint, Say, Wait, Steps, Close; of Runs: Enqueue, Get, Await, List, Cancel, Signal, Logs
	Worker string   // the name of the worker; "" for a client
	Tasks  []string // that the worker executes, or that are asked for
}

// Authorize has f decide about each call, for example by the certificate of the caller, which [peer.FromContext] has. An error of f
// refuses the call: as it is if it is a status of gRPC, else as [codes.PermissionDenied]. A worker can do nothing under the session
// of another name than its own. Default: everybody may do everything.
func Authorize(f func(ctx context.Context, a Access) error) ServerOption {
	return func(s *service) { s.authorize = f }
}

// Insecure lets processes of other machines in without TLS. Whoever can read their connections reads all inputs and results, and
// whoever can reach the server can execute runs.
func Insecure() ServerOption { return func(s *service) { s.insecure = true } }

// service is what both services have in common.
type service struct {
	s         *scheduler.Scheduler
	node      *node.Node
	authorize func(ctx context.Context, a Access) error // nil: everybody may
	insecure  bool
	tails     chan struct{} // has one for each log that somebody follows
}

// answerTime is how long a node tries to carry out a call. It is shorter than the patience of who asks, who so learns that nothing has
// happened when there is no leader.
const answerTime = 5 * time.Second

// reached returns an error unless the node works, and the caller has come to it by a way that it allows.
func (s *service) reached(ctx context.Context) error {
	if err := s.node.Check(); err != nil {
		return err
	}
	if !s.insecure && !protected(ctx) {
		return status.Error(codes.PermissionDenied, "this node lets processes of other machines in over TLS alone: "+
			"give its gRPC server and this process credentials, or let it be by remote.Insecure()")
	}
	return nil
}

// admit returns an error unless the caller may do what it asks for.
func (s *service) admit(ctx context.Context, worker string, tasks ...string) error {
	if err := s.reached(ctx); err != nil {
		return err
	}
	if s.authorize == nil {
		return nil
	}

	method, _ := grpc.Method(ctx)
	err := s.authorize(ctx, Access{Method: path.Base(method), Worker: worker, Tasks: tasks})
	if _, ok := status.FromError(err); !ok {
		err = status.Error(codes.PermissionDenied, err.Error())
	}
	return err
}

// admitWorker is admit for a worker that has a session. The error is [scheduler.ErrNotFound] if no worker has it. Then nobody can say
// whether the caller may use it, so nothing is to be done under that number: it may be the session of a node.
func (s *service) admitWorker(ctx context.Context, id uint64) (store.Session, error) {
	if err := s.reached(ctx); err != nil {
		return store.Session{}, err
	}
	ses, err := s.node.RemoteWorkers.WorkerSession(ctx, id)
	if err != nil {
		return store.Session{}, err
	}
	return ses, s.admit(ctx, ses.Node, ses.Tasks...)
}

// admitHolder is admitWorker for a call about a run, which the session must have.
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

// protected reports whether nobody else can read what the caller says: it is on this machine, or the connection is encrypted.
func protected(ctx context.Context) bool {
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
	from, err := netip.ParseAddrPort(p.Addr.String()) // behind an HTTP server it is no [net.TCPAddr]
	return err == nil && from.Addr().Unmap().IsLoopback()
}
