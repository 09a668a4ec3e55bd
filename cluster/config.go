package cluster

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/escapement-go/scheduler/internal/dial"
	"github.com/escapement-go/scheduler/internal/setting"
)

// Config configures a cluster member. All nodes should run the same program and
// list the same Peers.
//
// Nodes that list each other in Peers bootstrap a new cluster once all of them are
// running. A node with Join enters an existing cluster. A node whose data directory
// already belongs to a cluster rejoins it regardless of either field.
type Config struct {
	// ID is the node's permanent, unique identity. The default is a random ID
	// stored in the data directory.
	ID string

	// Bind is the "host:port" to listen on for all traffic between nodes. Port 0
	// picks a free port.
	Bind string

	// Advertise is the address that peers dial. It defaults to the bound address
	// and is required if Bind has no specific host. DNS names are resolved on every dial;
	// if that fails or is slow, the previous answer is used.
	Advertise string

	// Peers lists the initial members, including this node. These addresses take
	// precedence over advertised ones.
	Peers []Peer

	// Join lists addresses of members of an existing cluster.
	Join []string

	// TLS enables mutual certificate authentication. It needs Certificates, valid
	// for both server and client use, and RootCAs, which also verify clients unless
	// ClientCAs is set. Use a CA dedicated to this cluster.
	//
	// If ServerName is set, every certificate must be valid for it, so nodes can
	// share one. Otherwise a certificate must match the host at which peers know
	// the node, even when it is the client. A new or moved node must then appear in
	// their Peers, unless Secret is also set.
	TLS *tls.Config

	// Secret is a shared key of at least 16 bytes, identical on all nodes. Generate
	// it with "openssl rand -hex 32". Connections are encrypted and both ends prove
	// knowledge of the secret without sending it. If TLS is also set, both are
	// checked. To change it without downtime, use AcceptSecrets.
	//
	// Secret or TLS is required unless Bind is a loopback address or Network is
	// set. Such a node logs a warning and uses a secret generated for the operating
	// system user, stored with mode 0600 in escapement/cluster-secret under
	// [os.UserConfigDir] or, failing that, under [os.TempDir].
	Secret string

	// Observer makes the node a permanent non-voter: it replicates the state but
	// never leads. Set it from the node's first start: a voter that restarts with it
	// keeps its vote until it is removed, and reports a health problem.
	Observer bool

	// RemoveDead is how long a node may be unreachable before the leader removes
	// it, provided a quorum remains. The default, 0, disables removal.
	RemoveDead time.Duration

	// MaxClockSkew is how far the leader's wall clock may be from the cluster
	// median before it transfers leadership. The default is 500 ms.
	MaxClockSkew time.Duration

	// Heartbeat, Election and Lease are the Raft timeouts (default 500, 500 and 400
	// ms), with Lease <= Heartbeat <= Election. Failover takes about 1.5 times
	// Heartbeat. Raise them if disk writes can take longer than Lease. While
	// computing goroutines starve a node, up to 2 s are added to each.
	Heartbeat, Election, Lease time.Duration

	// Network provides the connections. The default is TCP.
	Network Network

	// Insecure disables authentication if neither Secret nor TLS is set, so that
	// anyone who can reach the port controls the cluster. It must be the same on
	// all nodes.
	//
	// Deprecated: Set Secret or TLS instead.
	Insecure bool

	// AcceptSecrets lists additional secrets that connecting peers may use. It
	// requires Secret and may differ between nodes. To rotate the secret without
	// downtime, do three rolling restarts: add the new secret here, swap it with
	// Secret, and remove the old one.
	AcceptSecrets []string

	// Handover makes a scheduler leave the cluster at the end of a graceful
	// shutdown if it is one of exactly two voters, so that the other keeps a
	// quorum. Its data directory cannot be used again. This replaces a single node
	// without downtime: start the successor with Join, wait until it is ready, and
	// stop the old node. It may differ between nodes.
	Handover bool
}

// Peer is the ID and address of a node.
type Peer struct {
	ID      string
	Address string // "host:port"
}

// minSecretBytes is the minimum length of [Config.Secret] in bytes.
const minSecretBytes = 16

// A Network provides connections between nodes. The node layers TLS on top.
type Network interface {
	Listen(address string) (net.Listener, error)
	Dial(ctx context.Context, address string) (net.Conn, error)
}

// DefaultMaxClockSkew is the default of [Config.MaxClockSkew].
const DefaultMaxClockSkew = 500 * time.Millisecond

// Validate returns all validation errors in c, joined. id is the node's ID, or ""
// if it is not known yet.
func (c *Config) Validate(id string) error {
	var errs validationErrors
	rejectIf := errs.addIf
	rejectIf(c.Bind == "", "Bind is required")
	rejectIf(c.MaxClockSkew < 0 || c.RemoveDead < 0, "MaxClockSkew and RemoveDead must not be negative")
	rejectIf(len(c.Peers) > 0 && len(c.Join) > 0,
		"%v and %v are mutually exclusive: use %[1]v to bootstrap a cluster and %[2]v to enter one", setting.ClusterPeers, setting.ClusterJoin)
	rejectIf(c.Observer && len(c.Peers) > 0, "%v must use %v instead of %v", setting.ClusterObserver, setting.ClusterJoin, setting.ClusterPeers)

	seen := make(map[string]bool, len(c.Peers))
	for _, p := range c.Peers {
		rejectIf(p.ID == "" || p.Address == "", "peer %q at %q needs an ID and an address in %v", p.ID, p.Address, setting.ClusterPeers)
		rejectIf(seen[p.ID], "duplicate peer %q in %v", p.ID, setting.ClusterPeers)
		seen[p.ID] = true
	}

	errs.checkTimeouts(cmp.Or(c.Heartbeat, DefaultHeartbeat), cmp.Or(c.Election, DefaultElection), cmp.Or(c.Lease, DefaultLease))
	rejectIf(id != "" && len(c.Peers) > 0 && !seen[id], "%v must include this node, %q: set its node ID to one of theirs", setting.ClusterPeers, id)
	rejectIf(c.lacksCredentials() && !c.Insecure && !c.allowsLocalSecret(),
		"%v is required unless %v is a loopback address; give all nodes the same %v", setting.ClusterCredentials, setting.ClusterBind, setting.ClusterSecret)
	rejectIf(c.Secret != "" && len(c.Secret) < minSecretBytes, "%v is %d bytes long, must be at least %d", setting.ClusterSecret, len(c.Secret), minSecretBytes)
	rejectIf(c.Secret == "" && len(c.AcceptSecrets) > 0, "%v requires %v", setting.ClusterAcceptSecrets, setting.ClusterSecret)
	for i, secret := range c.AcceptSecrets {
		rejectIf(len(secret) < minSecretBytes, "%v[%d] is %d bytes long, must be at least %d", setting.ClusterAcceptSecrets, i, len(secret), minSecretBytes)
	}

	if c.TLS != nil {
		rejectIf(c.TLS.InsecureSkipVerify && c.TLS.VerifyConnection == nil && c.TLS.VerifyPeerCertificate == nil,
			"TLS with InsecureSkipVerify requires VerifyConnection or VerifyPeerCertificate")
		rejectIf(c.TLS.RootCAs == nil, "TLS requires RootCAs")
		errs.checkCertificates(c)
	}

	if c.Bind != "" && c.Network == nil {
		host, _, err := net.SplitHostPort(c.Bind)
		rejectIf(err != nil, "%v must be host:port, got %q", setting.ClusterBind, c.Bind)
		rejectIf(err == nil && c.Advertise == "" && isUnspecified(host),
			"%v is required because %v %q has no specific host", setting.ClusterAdvertise, setting.ClusterBind, c.Bind)
	}

	return errors.Join(errs...)
}

type validationErrors []error

func (v *validationErrors) addIf(invalid bool, format string, args ...any) {
	if invalid {
		*v = append(*v, fmt.Errorf("configuration: %w", setting.Errorf(format, args...)))
	}
}

// checkTimeouts enforces Raft's constraints on its timeouts.
func (v *validationErrors) checkTimeouts(heartbeat, election, lease time.Duration) {
	v.addIf(lease < 5*time.Millisecond, "Lease must be at least 5ms, got %v", lease)
	v.addIf(lease > heartbeat, "Lease (%v) must not exceed Heartbeat (%v)", lease, heartbeat)
	v.addIf(heartbeat > election, "Heartbeat (%v) must not exceed Election (%v)", heartbeat, election)
}

func isUnspecified(host string) bool {
	ip := net.ParseIP(host)
	return host == "" || ip != nil && ip.IsUnspecified()
}

type tcpNetwork struct{ names *dial.Resolver }

// keepAlive detects a dead host within about ten seconds.
var keepAlive = net.KeepAliveConfig{Enable: true, Idle: 3 * time.Second, Interval: 2 * time.Second, Count: 3}

func (tcpNetwork) Listen(address string) (net.Listener, error) {
	l := net.ListenConfig{KeepAliveConfig: keepAlive}
	return l.Listen(context.Background(), "tcp", address) //nolint:forbidigo // opening does not block
}

func (t tcpNetwork) Dial(ctx context.Context, address string) (net.Conn, error) {
	return t.names.Dial(ctx, address, dialTCP)
}

func dialTCP(ctx context.Context, address string) (net.Conn, error) {
	d := dial.Dialer{KeepAliveConfig: keepAlive}
	return d.DialContext(ctx, "tcp", address)
}
