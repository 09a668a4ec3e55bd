package cluster_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"io"
	"math/big"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler/cluster"
)

// authority is a test CA.
type authority struct {
	t    *testing.T
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
	pool *x509.CertPool
}

func newAuthority(t *testing.T) *authority {
	t.Helper()
	a := &authority{t: t, pool: x509.NewCertPool()}
	a.key = newKey(t)
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "test"}, NotBefore: time.Now().Add(-time.Hour),
		NotAfter: time.Now().Add(time.Hour), IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign,
	}
	a.cert = a.sign(template, template, a.key, a.key)
	a.pool.AddCert(a.cert)
	return a
}

func newKey(t *testing.T) *ecdsa.PrivateKey {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return key
}

func (a *authority) sign(template, parent *x509.Certificate, key, by *ecdsa.PrivateKey) *x509.Certificate {
	a.t.Helper()
	der, err := x509.CreateCertificate(rand.Reader, template, parent, key.Public(), by)
	if err != nil {
		a.t.Fatal(err)
	}
	cert, err := x509.ParseCertificate(der)
	if err != nil {
		a.t.Fatal(err)
	}
	return cert
}

// config returns a TLS configuration for 127.0.0.1.
func (a *authority) config() *tls.Config { return a.configOf("127.0.0.1") }

// configOf returns a TLS configuration for host.
func (a *authority) configOf(host string) *tls.Config {
	a.t.Helper()
	key := newKey(a.t)
	template := &x509.Certificate{
		SerialNumber: big.NewInt(2), NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour),
		KeyUsage:    x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	if ip := net.ParseIP(host); ip != nil {
		template.IPAddresses = []net.IP{ip}
	} else {
		template.DNSNames = []string{host}
	}
	cert := a.sign(template, a.cert, key, a.key)
	return &tls.Config{
		Certificates: []tls.Certificate{{Certificate: [][]byte{cert.Raw}, PrivateKey: key}}, RootCAs: a.pool,
	}
}

func TestLongTLS_ClusterReplicates(t *testing.T) {
	t.Parallel()
	ca := newAuthority(t)
	c := newTestCluster(t)
	c.addPeers("a", "b", "c")
	for _, p := range c.peers {
		c.start(p.ID, cluster.Config{Bind: p.Address, Peers: c.peers, TLS: ca.config()})
	}
	c.ready("a", "b", "c")
	for i, p := range c.peers {
		openSessionOn(c, p.ID)
		c.call(c.nodes[p.ID], enqueue(i, 10))
	}
	c.awaitConvergence(3)
}

func TestTLS_ValidatesCertificates(t *testing.T) {
	ca := newAuthority(t)
	hour := time.Hour
	certified := func(change func(*x509.Certificate)) *tls.Config {
		key := newKey(t)
		template := &x509.Certificate{
			SerialNumber: big.NewInt(2), Subject: pkix.Name{CommonName: "node"}, NotBefore: time.Now().Add(-hour), NotAfter: time.Now().Add(hour),
			IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
			ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
		}
		change(template)
		cert := ca.sign(template, ca.cert, key, ca.key)
		return &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{cert.Raw}, PrivateKey: key}}, RootCAs: ca.pool}
	}
	as := func(change func(*tls.Config)) *tls.Config {
		conf := certified(func(*x509.Certificate) {})
		change(conf)
		return conf
	}
	for _, test := range []struct {
		conf *tls.Config
		want string // "" if valid
	}{
		{as(func(*tls.Config) {}), ""},
		{certified(func(c *x509.Certificate) { c.ExtKeyUsage = nil }), ""},
		{certified(func(c *x509.Certificate) { c.ExtKeyUsage = c.ExtKeyUsage[:1] }), "lacks client authentication"},
		{certified(func(c *x509.Certificate) { c.ExtKeyUsage = c.ExtKeyUsage[1:] }), "lacks server authentication"},
		{certified(func(c *x509.Certificate) { c.NotAfter = time.Now().Add(-hour / 2) }), "expired at"},
		{certified(func(c *x509.Certificate) { c.NotBefore = time.Now().Add(hour / 2) }), "is not valid before"},
		{certified(func(c *x509.Certificate) { c.IPAddresses, c.DNSNames = nil, []string{"web"} }), "is not valid for 127.0.0.1, the name that peers verify; it covers [web]"},
		{as(func(c *tls.Config) { c.Certificates[0].PrivateKey = newKey(t) }), "does not match its private key"},
		{as(func(c *tls.Config) { c.ServerName = "cluster" }), "is not valid for cluster"},
		{as(func(c *tls.Config) { c.Certificates = nil }), "requires a certificate"},
		{as(func(c *tls.Config) { c.Certificates = []tls.Certificate{{}} }), "parse certificate 1: empty certificate chain"},
	} {
		c := cluster.Config{Bind: "127.0.0.1:0", TLS: test.conf}
		err := c.Validate("a")
		if (err == nil) != (test.want == "") || err != nil && !strings.Contains(err.Error(), test.want) {
			t.Errorf("got %v, want %q", err, test.want)
		}
	}
}

// Virtual time keeps handshakes from timing out on a busy machine.
func TestTLS_RejectsUntrustedPeers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ca, c := newAuthority(t), newTestCluster(t)
		address := c.address("a")
		n := c.start("a", cluster.Config{Bind: address, TLS: ca.configOf("a")})
		c.ready("a")

		bare := &tls.Config{RootCAs: ca.pool}
		other := newAuthority(t).configOf("web")
		other.RootCAs = ca.pool // trust is one-way
		for name, cfg := range map[string]*tls.Config{"no certificate": bare, "another authority": other} {
			raw, err := c.net.Host("web").Dial(t.Context(), address)
			if err != nil {
				t.Fatal(err)
			}
			cfg.ServerName = "a"
			conn := tls.Client(raw, cfg)
			_, err = conn.Write([]byte("ESC\x01"))
			if err == nil {
				_, err = conn.Read(make([]byte, 1))
			}
			if err == nil || errors.Is(err, io.EOF) {
				t.Errorf("%s: got %v, want a TLS alert", name, err)
			}
			_ = conn.Close()
		}

		for name, cfg := range map[string]*tls.Config{"plain": nil, "another authority's node": newAuthority(t).configOf("b")} {
			joiner := c.start("b", cluster.Config{Bind: c.address("b"), Join: []string{address}, TLS: cfg})
			ctx := deadline(t)
			for joiner.Status().Waits == "" {
				if !nextPoll(ctx) {
					t.Fatalf("%s: Waits is empty", name)
				}
			}
			c.stop("b")
		}
		if got := len(n.Members()); got != 1 {
			t.Errorf("got %d members, want 1", got)
		}
	})
}
