package remote

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/resolver"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/dial"
	"github.com/escapement-go/scheduler/internal/edition"
	"github.com/escapement-go/scheduler/internal/stall"
)

// Config configures a [Worker] or [Client].
type Config struct {
	// Addresses lists the nodes' gRPC targets, in the syntax of [grpc.NewClient]:
	// "host:port" or "dns:///nodes.internal:7443". The process uses any one node
	// until it stops responding. With TLS, it uses the last known addresses while DNS fails.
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
	// Edition applies the rules of [scheduler.WithEdition] to a client's calls. The node's
	// edition does not apply to them. For a worker, it is the same as that option, which
	// overrides it. Default: 0, for none.
	Edition int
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

// A failoverConn connects to one address at a time and switches when it fails or,
// as node_watch.go describes, falls silent.
//
// The Work stream has its own connection. On a shared one, heartbeats would queue
// in the socket buffers behind large results, and responses behind large inputs.
type failoverConn struct {
	addresses  []string
	options    []grpc.DialOption
	stalls     stall.StuckRetryDetector
	names      dial.Resolver
	background sync.WaitGroup // watches and closes links
	toOwner    bool           // the address is the socket of a data directory

	mu       sync.Mutex
	selected *nodeLink              // for new calls; created lazily
	next     int                    // index of the next link's address
	links    map[*nodeLink]struct{} // all that are open
	failures map[int]string         // by index, the last error of each address that has not responded since
	closed   bool
}

// serviceConfig randomizes the order of a name's addresses. Otherwise every
// reconnect would select the first node that listens, even if it cannot serve.
const serviceConfig = `{"loadBalancingConfig": [{"pick_first": {"shuffleAddressList": true}}]}`

func newFailoverConn(cfg Config) (*failoverConn, error) {
	if len(cfg.Addresses) == 0 {
		return nil, fmt.Errorf("at least one entry in Addresses is required: %w", scheduler.ErrInvalid)
	}
	if _, err := edition.ParseField(cfg.Edition); err != nil {
		return nil, fmt.Errorf("Config.Edition: %w: %w", err, scheduler.ErrInvalid)
	}
	n := &failoverConn{addresses: slices.Clone(cfg.Addresses), links: make(map[*nodeLink]struct{}), failures: make(map[int]string)}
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
	// gRPC uses the first resolver for a scheme, so one from cfg.Dial takes precedence.
	n.options = append(n.options, grpc.WithResolvers(&fallbackBuilder{resolver.Get("dns"), &n.names, n.addresses}))

	// Validate every address now. This does not connect.
	for _, address := range n.addresses {
		conn, err := grpc.NewClient(address, n.options...)
		if err != nil {
			return nil, fmt.Errorf("address %q: %w: %w", address, scheduler.ErrInvalid, err)
		}
		_ = conn.Close()
	}
	rand.Shuffle(len(n.addresses), func(i, j int) { n.addresses[i], n.addresses[j] = n.addresses[j], n.addresses[i] })
	return n, nil
}

// current returns the connection for RPCs to the selected node.
func (n *failoverConn) current() (*grpc.ClientConn, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	l, err := n.selectedLocked()
	if err != nil {
		return nil, err
	}
	return l.calls, nil
}

// currentWork returns the connection for the Work RPC, which streams assignments.
func (n *failoverConn) currentWork() (*grpc.ClientConn, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	l, err := n.selectedLocked()
	if err != nil {
		return nil, err
	}
	if l.work == nil {
		l.work, err = grpc.NewClient(n.addresses[l.index], n.options...)
	}
	return l.work, err
}

var (
	errClosed     = fmt.Errorf("the client is closed: %w", scheduler.ErrClosed)
	errNoResponse = errors.New("no response")
)

// failOver selects the next node because conn failed with cause, unless conn was already
// replaced. With a single address, it reconnects and resolves the name again.
func (n *failoverConn) failOver(conn *grpc.ClientConn, cause error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	l := n.selected
	if l == nil || conn != l.calls && conn != l.work {
		return
	}

	if status.Code(cause) == codes.Canceled { // by a stream's timeout
		cause = errNoResponse
	}
	n.failures[l.index] = fmt.Sprintf("%s: %v", n.addresses[l.index], cause)
	n.retireLocked(waitingTry)
}

// withFailures adds the last connection error of each address to err.
func (n *failoverConn) withFailures(err error) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if len(n.failures) == 0 {
		return err
	}
	return fmt.Errorf("%w; last errors: %s", err, strings.Join(slices.Sorted(maps.Values(n.failures)), "; "))
}

func (n *failoverConn) close() {
	n.mu.Lock()
	n.closed = true
	if n.selected != nil {
		n.retireLocked(pinnedTry)
	}
	for l := range n.links {
		n.closeLinkLocked(l)
	}
	n.mu.Unlock()

	n.names.Close()
	n.background.Wait()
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
	return n.try(ctx, pinnedTry, limit, method, req, res)
}

// try is like invoke, but a failover may interrupt it, depending on kind.
func (n *failoverConn) try(ctx context.Context, kind tryKind, limit time.Duration, method string, req, res proto.Message) (uncertain bool, err error) {
	callCtx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	try, err := n.beginTry(ctx, kind, cancel)
	if err != nil {
		return false, err
	}

	var reached peer.Peer // set only if the request was sent
	if err = try.link.calls.Invoke(callCtx, method, req, res, grpc.Peer(&reached)); err == nil {
		n.endTry(try, reached.Addr)
		return false, nil
	}
	err = errorOf(err)

	// The node may report the caller's deadline just before ctx does.
	deadline, limited := ctx.Deadline()
	expired := limited && !time.Now().Before(deadline)
	var responder net.Addr
	if !shouldFailOver(err) {
		responder = reached.Addr
	} else if ctx.Err() == nil && !expired {
		n.failOver(try.link.calls, err)
	}
	n.endTry(try, responder)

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

	kind := kindOf(method)
	ctx, cancel := n.limitRetries(ctx, kind, limit)
	defer cancel()

	var cause error
	for backoff := minBackoff; ; backoff = min(2*backoff, maxBackoff) {
		maybeApplied, err := n.try(ctx, kind, limit, method, req, res)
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
		if maybeApplied {
			kind = kind.after(err)
		}
		if cause == nil || ctx.Err() == nil { // prefer an earlier error to one caused by ctx
			cause = err
		}

		if !clock.Sleep(ctx, backoff/2+rand.N(backoff/2)) {
			return uncertain, n.gaveUp(ctx, uncertain, cause)
		}
	}
}

// noResponseError reports that ctx ended while a call kept failing with cause.
func noResponseError(ctx context.Context, cause error) error {
	return fmt.Errorf("%w: no node responded: %w", context.Cause(ctx), cause)
}
