package cluster

import (
	"bytes"
	"cmp"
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

// Every connection uses TLS and starts with mutual authentication, before either
// side identifies itself:
//
//	TLS handshake     ◀─▶
//	magic, proof ─▶
//	                  ◀─ magic, proof
//	handshakeRequest ─▶                 checked against the dialer's certificate
//	                  ◀─ handshakeResponse
//
// A proof is an HMAC, keyed with the secret, of TLS keying material unique to the
// connection and direction. It cannot be replayed, reflected or relayed.

// authPreamble is each peer's first message: the protocol's magic bytes and an HMAC
// that proves knowledge of the cluster secret.
type authPreamble [len(magic) + sha256.Size]byte

// Labels for exporting TLS keying material, one for each side of a connection.
const (
	dialerLabel   = "EXPERIMENTAL escapement dialer"
	acceptorLabel = "EXPERIMENTAL escapement acceptor"
)

var (
	errSecret      = errors.New("peer authentication failed: the nodes do not have the same CLUSTER_SECRET (in Go, Secret)")
	errCertificate = errors.New("certificate does not match a known node")
)

// rejectionPreamble is sent when authentication fails. It does not depend on the secret.
var rejectionPreamble = append(magic[:len(magic):len(magic)], make([]byte, sha256.Size)...)

// authenticate verifies that both ends of conn have the cluster secret. isDialer is
// true on the side that opened the connection. That side sends its proof first. The
// other side checks it against Secret and AcceptSecrets, and replies with its own
// proof of the matching secret.
func (m *connManager) authenticate(ctx context.Context, conn *tls.Conn, isDialer bool) error {
	if err := conn.HandshakeContext(ctx); err != nil {
		return err
	}
	if err := assignConnID(conn); err != nil {
		return err
	}

	secrets := []string{m.cfg.Secret}
	if !isDialer {
		secrets = append(secrets, m.cfg.AcceptSecrets...)
	}
	dialer, err := buildPreambles(conn, dialerLabel, secrets)
	if err != nil {
		return err
	}
	acceptor, err := buildPreambles(conn, acceptorLabel, secrets)
	if err != nil {
		return err
	}

	if isDialer {
		if _, err := conn.Write(dialer[0][:]); err != nil {
			return err
		}
		_, err = expectPreamble(conn, acceptor[0])
		return err
	}
	matched, err := expectPreamble(conn, dialer...)
	if err != nil {
		_, _ = conn.Write(rejectionPreamble) // best effort
		return err
	}
	_, err = conn.Write(acceptor[matched][:])
	return err
}

// buildPreambles returns, for each secret, the message that proves knowledge of it on
// this TLS connection. label distinguishes the dialing side from the accepting
// side. With an empty secret, only the TLS certificates authenticate the peers.
func buildPreambles(conn *tls.Conn, label string, secrets []string) ([]authPreamble, error) {
	state := conn.ConnectionState()
	keyMaterial, err := state.ExportKeyingMaterial(label, nil, sha256.Size)
	if err != nil {
		return nil, err
	}

	list := make([]authPreamble, len(secrets))
	for i, secret := range secrets {
		mac := hmac.New(sha256.New, []byte(secret))
		mac.Write(keyMaterial)
		copy(list[i][:], magic[:])
		mac.Sum(list[i][:len(magic)])
	}
	return list, nil
}

// expectPreamble reads a peer's proof of the cluster secret and returns its index
// in accepted.
func expectPreamble(r io.Reader, accepted ...authPreamble) (int, error) {
	var got authPreamble
	if _, err := io.ReadFull(r, got[:]); err != nil {
		return 0, err
	}
	if !bytes.Equal(got[:len(magic)], magic[:]) {
		return 0, fmt.Errorf("%w: protocol %q, expected %q", errFrame, got[:len(magic)], magic)
	}
	for i, want := range accepted {
		if hmac.Equal(got[:], want[:]) {
			return i, nil
		}
	}
	return 0, errSecret
}

// verifyCertificate checks that a connecting peer's certificate is valid for the
// node it claims to be. A trusted signature is not enough, because the CA may also
// issue certificates to other services.
func (m *connManager) verifyCertificate(conn *tls.Conn, req *handshakeRequest) error {
	t := m.cfg.TLS
	if t == nil || t.InsecureSkipVerify {
		return nil // covered by the secret or by custom verification
	}

	state := conn.ConnectionState()
	if len(state.VerifiedChains) == 0 {
		return errCertificate
	}
	leaf := state.VerifiedChains[0][0]

	if t.ServerName != "" {
		return leaf.VerifyHostname(t.ServerName)
	}

	// A node that has the secret may be new or have moved, so trust the address it
	// advertises.
	known := m.addresses(req.From)
	if m.cfg.Secret != "" {
		known = append(known, req.Address)
	}
	if slices.ContainsFunc(known, func(address string) bool {
		host, _, err := net.SplitHostPort(address)
		return err == nil && leaf.VerifyHostname(host) == nil
	}) {
		return nil
	}
	return fmt.Errorf("%w: it is not valid for any known host of node %q; if the node moved, add its new host to Peers, or set Secret or ServerName",
		errCertificate, req.From)
}

// mayLead reports whether to accept Raft traffic from node id. Without this check,
// Raft would follow any sender with a higher term.
//
// Known members are accepted. So is a leader reported by a peer, because it may
// have joined too recently to be known here. Until this node belongs to a cluster,
// every authenticated peer is accepted.
func (m *connManager) mayLead(meta *store.Meta, id string) bool {
	m.mu.Lock()
	isHintedLeader := m.leaderHint == id
	m.mu.Unlock()
	if _, known := meta.Node(id); known || isHintedLeader || id == m.node.cfg.ID {
		return true
	}
	if inst := m.node.inst.Load(); inst != nil {
		members := inst.members()
		return len(members.Servers) == 0 || isMember(members, id)
	}
	return meta.Cluster == ""
}

// pendingHandshakes holds unauthenticated connections, oldest first.
type pendingHandshakes struct {
	mu    sync.Mutex
	conns []net.Conn
}

// maxPendingHandshakes limits the memory that unauthenticated peers can use.
const maxPendingHandshakes = 64

// add tracks conn, closing the oldest pending connection if the limit is reached.
// Real peers authenticate within milliseconds, so they are rarely evicted.
func (p *pendingHandshakes) add(conn net.Conn) {
	var oldest net.Conn

	p.mu.Lock()
	if len(p.conns) == maxPendingHandshakes {
		oldest = p.conns[0]
		p.conns = slices.Delete(p.conns, 0, 1)
	}
	p.conns = append(p.conns, conn)
	p.mu.Unlock()

	if oldest != nil {
		_ = oldest.Close()
	}
}

func (p *pendingHandshakes) remove(conn net.Conn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.conns = slices.DeleteFunc(p.conns, func(c net.Conn) bool { return c == conn })
}

// selfSignedCert creates a certificate used only for encryption when TLS is not
// configured. Peers do not verify it.
func selfSignedCert() (*tls.Certificate, error) {
	public, private, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("generate key: %w", err)
	}

	template := &x509.Certificate{SerialNumber: big.NewInt(1), NotAfter: time.Unix(1<<32, 0)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	if err != nil {
		return nil, fmt.Errorf("create certificate: %w", err)
	}
	return &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: private}, nil
}

func (m *connManager) serverTLS() *tls.Config {
	if m.cfg.TLS == nil {
		return &tls.Config{
			MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{*m.selfSigned},
			SessionTicketsDisabled: true, DynamicRecordSizingDisabled: true,
		}
	}
	t := m.cfg.TLS.Clone()
	t.ClientAuth = tls.RequireAndVerifyClientCert
	t.ClientCAs = cmp.Or(t.ClientCAs, t.RootCAs)
	return t
}

func (m *connManager) clientTLS(address string) *tls.Config {
	if m.cfg.TLS == nil {
		return &tls.Config{
			MinVersion: tls.VersionTLS13, DynamicRecordSizingDisabled: true,
			InsecureSkipVerify: true, // authenticate verifies the secret instead
		}
	}
	t := m.cfg.TLS.Clone()
	if t.ServerName == "" {
		t.ServerName, _, _ = net.SplitHostPort(address) // the handshake rejects ""
	}
	return t
}
