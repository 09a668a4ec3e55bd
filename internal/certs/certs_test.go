package certs_test

import (
	"crypto/tls"
	"errors"
	"net"
	"testing"

	"github.com/escapement-go/scheduler/internal/certs"
)

// An application's callbacks may assert the type of the addresses.
func TestPresented_GivesCallbacksTCPAddresses(t *testing.T) {
	var addresses [2]net.Addr
	cfg := &tls.Config{GetCertificate: func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
		addresses = [2]net.Addr{hello.Conn.LocalAddr(), hello.Conn.RemoteAddr()}
		return nil, errors.New("no certificate")
	}}
	if leaf := certs.Presented(t.Context(), cfg, "node.test"); leaf != nil {
		t.Errorf("got a certificate for %v, want none", leaf.Subject)
	}
	for _, address := range addresses {
		if _, ok := address.(*net.TCPAddr); !ok {
			t.Errorf("got an address of type %T, want *net.TCPAddr", address)
		}
	}
}
