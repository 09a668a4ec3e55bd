// Package certs reloads certificate files, and reports certificates that are
// about to expire.
package certs

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/internal/health"
)

// warningShare is the inverse of the part of its lifetime in which a certificate
// is reported. Tools usually renew it when a third is left, but a common
// setting of cert-manager leaves only a sixth.
const warningShare = 8

// Status describes the certificate that a listener presents.
type Status struct {
	Leaf     *x509.Certificate // nil if unknown
	Rejected error             // why the current files are not in use, or nil
}

// Problems returns the health problems of the named listener.
func (s Status) Problems(listener string, now time.Time) (problems []health.Problem) {
	if s.Rejected != nil {
		problems = append(problems, health.CertificateRejected.New(listener, listener, s.Rejected.Error()))
	}
	if s.Leaf == nil {
		return problems
	}

	left, lifetime := s.Leaf.NotAfter.Sub(now), s.Leaf.NotAfter.Sub(s.Leaf.NotBefore)
	expiry := s.Leaf.NotAfter.UTC().Format("2006-01-02 15:04:05 MST")
	switch {
	case left < 0:
		problems = append(problems, health.CertificateExpired.New(listener, listener, expiry))
	case left < lifetime/warningShare:
		problems = append(problems, health.CertificateExpiring.New(listener, listener, expiry))
	}
	return problems
}

var errInspected = errors.New("the certificate was only inspected")

// Presented returns the certificate that a server with cfg presents for a name, or
// nil. It starts a handshake in memory, so that cfg's callbacks get a real request.
func Presented(ctx context.Context, cfg *tls.Config, name string) (leaf *x509.Certificate) {
	near, far := net.Pipe()
	var server sync.WaitGroup
	server.Go(func() {
		_ = tls.Server(loopbackPipe{far}, cfg).HandshakeContext(ctx) // the client aborts it
		_ = far.Close()
	})

	_ = tls.Client(near, &tls.Config{
		ServerName: name, InsecureSkipVerify: true,
		VerifyConnection: func(state tls.ConnectionState) error {
			leaf = state.PeerCertificates[0]
			_ = near.Close() // a pipe has no buffer for the alert
			return errInspected
		},
	}).HandshakeContext(ctx)
	_ = near.Close()
	server.Wait()
	return leaf
}

// A loopbackPipe has TCP addresses, which callbacks may expect.
type loopbackPipe struct{ net.Conn }

func (loopbackPipe) LocalAddr() net.Addr    { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)} }
func (p loopbackPipe) RemoteAddr() net.Addr { return p.LocalAddr() }
