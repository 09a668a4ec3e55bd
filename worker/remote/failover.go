package remote

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"path"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/stall"
)

// Config configures a [Worker] or [Client].
type Config struct {
	// Addresses lists the nodes' gRPC targets, in the syntax of [grpc.NewClient]:
	// "host:port" or "dns:///nodes.internal:7443". The process uses any one node
	// until it stops responding.
	Addresses []string
	// Dial holds connection options, such as [grpc.WithTransportCredentials].
	// Default: no TLS, which suits nodes on the same machine.
	Dial []grpc.DialOption
	// Name identifies a worker in listings and across restarts. When a worker
	// restarts under the same name, its runs are reassigned immediately rather than
	// after Patience. If two processes share a name, the newer one wins; see
	// [ErrReplaced]. Default: the hostname with a random suffix.
	Name string
	// Patience is how long a disconnected worker keeps its leases. Its handlers
	// continue, and their results are accepted on reconnect. The runs are not
	// reassigned meanwhile, even if the worker is dead, so raise it only for
	// unreliable networks. Range: 10 s to [MaxPatience]. Default: 10 s, but two
	// minutes for a run that is at-most-once or has one attempt, unless it is exclusive.
	Patience time.Duration
	// Dir is a directory for results that no node has acknowledged yet, so that
	// they survive a restart. It also stores the generated Name and crash reports.
	// Each worker needs its own. Default: results are buffered in memory.
	Dir string
	// Codec must match the application's [scheduler.WithCodec]. Default: none.
	Codec scheduler.Codec
	// Token is sent with every call, for nodes that use [RequireToken]. It is
	// encrypted only if Dial configures TLS. Default: none.
	Token string
}

// Limits on [Config].Patience, the time for which a disconnected worker keeps its leases.
const (
	minPatience = 10 * time.Second
	MaxPatience = 24 * time.Hour
)

func checkPatience(d time.Duration) error {
	if d != 0 && (d < minPatience || d > MaxPatience) {
		return fmt.Errorf("Config.Patience (how long a disconnected worker keeps its leases) is %v, but must be between %v and %v: %w", d, minPatience, MaxPatience, scheduler.ErrInvalid)
	}
	return nil
}

// A failoverConn connects to one address at a time and switches when it fails.
//
// The Work stream has its own connection. On a shared one, heartbeats would queue
// in the socket buffers behind large results, and responses behind large inputs.
type failoverConn struct {
	addresses []string
	options   []grpc.DialOption
	stalls    stall.StuckRetryDetector

	mu          sync.Mutex
	index       int
	calls, work *grpc.ClientConn // connections to addresses[index], created lazily
	closed      bool
}

// serviceConfig randomizes the order of a name's addresses. Otherwise every
// reconnect would select the first node that listens, even if it cannot serve.
const serviceConfig = `{"loadBalancingConfig": [{"pick_first": {"shuffleAddressList": true}}]}`

func newFailoverConn(cfg Config) (*failoverConn, error) {
	if len(cfg.Addresses) == 0 {
		return nil, fmt.Errorf("at least one entry in Addresses is required: %w", scheduler.ErrInvalid)
	}
	n := &failoverConn{addresses: slices.Clone(cfg.Addresses)}
	n.options = append(n.options, grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithDefaultServiceConfig(serviceConfig),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(maxResponseSize)),
		grpc.WithStaticStreamWindowSize(flowWindow), grpc.WithStaticConnWindowSize(4*flowWindow))
	if token := bearerToken(cfg.Token); token != "" {
		if err := token.validate(); err != nil {
			return nil, err
		}
		n.options = append(n.options, grpc.WithPerRPCCredentials(token))
	}
	n.options = append(n.options, cfg.Dial...)

	// Validate every address now. This does not connect.
	for range n.addresses {
		conn, err := n.current()
		if err != nil {
			return nil, fmt.Errorf("address %q: %w: %w", n.addresses[n.index], scheduler.ErrInvalid, err)
		}
		n.failOver(conn)
	}
	rand.Shuffle(len(n.addresses), func(i, j int) { n.addresses[i], n.addresses[j] = n.addresses[j], n.addresses[i] })
	return n, nil
}

// current returns the connection for RPCs to the selected node.
func (n *failoverConn) current() (*grpc.ClientConn, error) { return n.connect(&n.calls) }

// currentWork returns the connection for the Work RPC, which streams assignments.
func (n *failoverConn) currentWork() (*grpc.ClientConn, error) { return n.connect(&n.work) }

func (n *failoverConn) connect(slot **grpc.ClientConn) (*grpc.ClientConn, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.closed {
		return nil, errClosed
	}
	if *slot == nil {
		conn, err := grpc.NewClient(n.addresses[n.index], n.options...)
		if err != nil {
			return nil, err
		}
		*slot = conn
	}
	return *slot, nil
}

var errClosed = fmt.Errorf("the client is closed: %w", scheduler.ErrClosed)

// failOver selects the next node, unless conn was already replaced. With a single
// address, it reconnects and resolves the name again.
func (n *failoverConn) failOver(conn *grpc.ClientConn) {
	n.mu.Lock()
	var stale []*grpc.ClientConn
	if conn == n.calls || conn == n.work {
		stale = append(stale, n.calls, n.work)
		n.calls, n.work, n.index = nil, nil, (n.index+1)%len(n.addresses)
	}
	n.mu.Unlock()
	for _, c := range stale {
		if c != nil {
			_ = c.Close() // fails only if already closed
		}
	}
}

func (n *failoverConn) close() {
	n.mu.Lock()
	n.closed = true
	conn := cmp.Or(n.calls, n.work)
	n.mu.Unlock()
	if conn != nil {
		n.failOver(conn)
	}
}

const (
	maxResponseSize = 16 << 20 // bytes; a page that ends with a maximum-size run
	flowWindow      = 1 << 20  // bytes; fixed, because gRPC's bandwidth probing doubles the cost per message

	callTimeout     = 10 * time.Second
	longPollTimeout = 40 * time.Second // must exceed maxLongPoll

	maxCallTimeout = 5 * time.Minute

	minBandwidth = 8000      // bytes per second; the slowest link that timeouts allow for
	maxUpload    = 512 << 10 // encoded bytes per batch; half of nginx's default request limit

	minBackoff = 10 * time.Millisecond
	maxBackoff = time.Second
)

// transferTime returns how long size bytes take at minBandwidth, in whole seconds.
func transferTime(size int) time.Duration { return time.Duration(size/minBandwidth) * time.Second }

// uploadTimeout returns a timeout that lets req cross a slow link in one try.
func uploadTimeout(req proto.Message) time.Duration {
	return callTimeout + transferTime(proto.Size(req))
}

// invoke calls the current node once. On error, uncertain reports whether the call
// may have taken effect.
func (n *failoverConn) invoke(ctx context.Context, limit time.Duration, method string, req, res proto.Message) (uncertain bool, err error) {
	conn, err := n.current()
	if err != nil {
		return false, err
	}
	callCtx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()

	var reached peer.Peer // set only if the request was sent
	if err = conn.Invoke(callCtx, method, req, res, grpc.Peer(&reached)); err == nil {
		return false, nil
	}
	err = errorOf(err)
	if shouldFailOver(err) && ctx.Err() == nil {
		n.failOver(conn)
	}
	if f, ok := errors.AsType[*serverError](err); ok {
		return f.name == unknownOutcome, err
	}
	return reached.Addr != nil && inconclusive(err), err
}

// invokeWithRetry tries each node in turn until one responds or ctx is done.
// uncertain reports whether an unanswered try may have taken effect.
//
// limit is the timeout of the first try. It doubles whenever a request is sent but
// times out. Starting short detects a dead node quickly, and doubling gives a large
// message time to cross a slow link.
func (n *failoverConn) invokeWithRetry(ctx context.Context, limit time.Duration, method string, req, res proto.Message) (uncertain bool, err error) {
	loop := n.stalls.Loop(path.Base(method))
	defer loop.Record(nil)
	longPoll := limit == longPollTimeout // a healthy long poll blocks, so a recorded stall would not clear

	var cause error
	for backoff := minBackoff; ; backoff = min(2*backoff, maxBackoff) {
		maybeApplied, err := n.invoke(ctx, limit, method, req, res)
		uncertain = uncertain || maybeApplied
		if err == nil || !shouldFailOver(err) {
			return uncertain, err
		}
		if !longPoll {
			loop.Record(err)
		}
		if maybeApplied && status.Code(err) == codes.DeadlineExceeded {
			limit = min(2*limit, maxCallTimeout)
		}
		if cause == nil || ctx.Err() == nil { // prefer an earlier error to one caused by ctx
			cause = err
		}

		if !clock.Sleep(ctx, backoff/2+rand.N(backoff/2)) {
			return uncertain, noResponseError(ctx, cause)
		}
	}
}

// noResponseError reports that ctx ended while a call kept failing with cause.
func noResponseError(ctx context.Context, cause error) error {
	return fmt.Errorf("%w: no node responded: %w", context.Cause(ctx), cause)
}
