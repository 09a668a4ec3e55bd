package cluster

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"math/big"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// Who may speak on the port. Every connection is TLS, and begins with two proofs,
// before either side has said who it is:
//
//	TLS handshake     ◀─▶
//	magic, proof ─▶
//	                  ◀─ magic, proof
//	hello ─▶                            then the dialer's certificate is held against its hello
//	                  ◀─ welcome
//
// A proof is an HMAC, under the cluster's secret, of a value that TLS derives for this
// one connection and this one end. So it is worth nothing on another connection or in
// the other direction, and nobody can sit between the two ends.

// opening is the first thing that each end says: the protocol, and its proof.
type opening [len(magic) + sha256.Size]byte

// The labels under which TLS derives what the two ends prove the secret with.
const (
	ofDialer   = "EXPERIMENTAL escapement dialer"
	ofAcceptor = "EXPERIMENTAL escapement acceptor"
)

var (
	errSecret      = errors.New("the two nodes do not have the same Secret")
	errCertificate = errors.New("certificate of no known node")
)

// refusal is the opening of an acceptor that has not been convinced. It proves nothing,
// so that a stranger gets nothing by which to guess the secret.
var refusal = append(magic[:len(magic):len(magic)], make([]byte, sha256.Size)...)

// meet proves to the other end of conn that this node knows the secret, and has the
// other end prove the same. The dialer begins.
func (l *links) meet(ctx context.Context, conn *tls.Conn, dials bool) error {
	if err := conn.HandshakeContext(ctx); err != nil {
		return err
	}

	dialer, err := l.opening(conn, ofDialer)
	if err != nil {
		return err
	}
	acceptor, err := l.opening(conn, ofAcceptor)
	if err != nil {
		return err
	}

	if dials {
		if _, err := conn.Write(dialer[:]); err != nil {
			return err
		}
		return expectOpening(conn, &acceptor)
	}
	if err := expectOpening(conn, &dialer); err != nil {
		_, _ = conn.Write(refusal) // the first error says more
		return err
	}
	_, err = conn.Write(acceptor[:])
	return err
}

// opening makes the opening of one end. Without a secret it proves nothing but that the
// other end has none either; certificates say then who that is.
func (l *links) opening(conn *tls.Conn, end string) (o opening, err error) {
	state := conn.ConnectionState()
	unique, err := state.ExportKeyingMaterial(end, nil, sha256.Size)
	if err != nil {
		return o, err
	}

	mac := hmac.New(sha256.New, []byte(l.cfg.Secret))
	mac.Write(unique)
	copy(o[:], magic[:])
	mac.Sum(o[:len(magic)])
	return o, nil
}

// expectOpening reads the opening of the other end.
func expectOpening(r io.Reader, want *opening) error {
	var got opening
	if _, err := io.ReadFull(r, got[:]); err != nil {
		return err
	}
	if !bytes.Equal(got[:len(magic)], magic[:]) {
		return fmt.Errorf("%w: protocol %q, this build speaks %q", errFrame, got[:len(magic)], magic)
	}
	if !hmac.Equal(got[:], want[:]) {
		return errSecret
	}
	return nil
}

// certified holds a dialer's certificate against the node that it says it is. That the
// authority has signed it is not enough: the authority may sign for others too.
func (l *links) certified(conn *tls.Conn, h *hello) error {
	t := l.cfg.TLS
	if t == nil || t.InsecureSkipVerify {
		return nil // it knows the secret; or the application's own check has passed it
	}

	state := conn.ConnectionState()
	if len(state.VerifiedChains) == 0 {
		return errCertificate
	}
	leaf := state.VerifiedChains[0][0]

	if t.ServerName != "" {
		return leaf.VerifyHostname(t.ServerName)
	}

	// A node that knows the secret belongs to the cluster, even if it is new or has moved:
	// then it is enough that the certificate fits where it says it is.
	known := l.addresses(h.From)
	if l.cfg.Secret != "" {
		known = append(known, h.Address)
	}
	if slices.ContainsFunc(known, func(address string) bool {
		host, _, err := net.SplitHostPort(address)
		return err == nil && leaf.VerifyHostname(host) == nil
	}) {
		return nil
	}
	return fmt.Errorf("%w: it is not valid for the host of node %q. A node at a new host must be among Peers, unless there is a Secret or a ServerName",
		errCertificate, h.From)
}

// mayLead reports whether raft may hear from a node: raft follows any node that comes with a
// higher term. That is a member, or the node that another node names as the leader:
// it may have joined while this one was away. A node that is in no cluster yet has
// nothing to lose: it follows any node that has proved itself.
func (l *links) mayLead(meta *store.Meta, id string) bool {
	l.mu.Lock()
	leads := l.leads == id
	l.mu.Unlock()
	if _, known := meta.Node(id); known || leads || id == l.node.cfg.ID {
		return true
	}
	if inst := l.node.inst.Load(); inst != nil {
		members := inst.members()
		return len(members.Servers) == 0 || isMember(members, id)
	}
	return meta.Cluster == ""
}

// strangers are the accepted connections whose dialers have proved nothing yet, the
// oldest first.
type strangers struct {
	mu    sync.Mutex // guards conns
	conns []net.Conn
}

// maxStrangers bounds them, and with them the memory that a stranger can take.
const maxStrangers = 64

// add takes in a connection. If there are too many it ends the oldest: a node needs
// milliseconds to prove itself.
func (s *strangers) add(conn net.Conn) {
	var oldest net.Conn

	s.mu.Lock()
	if len(s.conns) == maxStrangers {
		oldest = s.conns[0]
		s.conns = slices.Delete(s.conns, 0, 1)
	}
	s.conns = append(s.conns, conn)
	s.mu.Unlock()

	if oldest != nil {
		_ = oldest.Close() // who reads from it finds out
	}
}

// remove forgets a connection, whether or not it is still there.
func (s *strangers) remove(conn net.Conn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.conns = slices.DeleteFunc(s.conns, func(c net.Conn) bool { return c == conn })
}

// anonymous makes the certificate of a node that was given none. It says nothing about the
// node and nobody checks it: TLS needs one to make a connection that nobody else can read or
// change, over which the secret is proved.
func anonymous() (*tls.Certificate, error) {
	public, private, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("make a key: %w", err)
	}

	template := &x509.Certificate{SerialNumber: big.NewInt(1), NotAfter: time.Unix(1<<32, 0)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	if err != nil {
		return nil, fmt.Errorf("make a certificate: %w", err)
	}
	return &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: private}, nil
}

// serverTLS and clientTLS are what the two ends of a connection use.
func (l *links) serverTLS() *tls.Config {
	if l.cfg.TLS == nil {
		return &tls.Config{
			MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{*l.anonymous},
			SessionTicketsDisabled: true, DynamicRecordSizingDisabled: true,
		}
	}
	t := l.cfg.TLS.Clone()
	t.ClientAuth = tls.RequireAndVerifyClientCert
	if t.ClientCAs == nil {
		t.ClientCAs = t.RootCAs
	}
	return t
}

func (l *links) clientTLS(address string) *tls.Config {
	if l.cfg.TLS == nil {
		return &tls.Config{
			MinVersion: tls.VersionTLS13, DynamicRecordSizingDisabled: true,
			InsecureSkipVerify: true, // the acceptor proves that it knows the secret, see meet
		}
	}
	t := l.cfg.TLS.Clone()
	if t.ServerName == "" {
		t.ServerName, _, _ = net.SplitHostPort(address) // "" is refused by the handshake
	}
	return t
}
