package service

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/simnet"
)

// selfSigned returns a pair for "node" that is valid for ten minutes, after a delay.
func selfSigned(t *testing.T, delay time.Duration) (cert, key []byte) {
	t.Helper()
	public, private, _ := ed25519.GenerateKey(rand.Reader)
	from := time.Now().Add(delay)
	template := &x509.Certificate{DNSNames: []string{"node"}, NotBefore: from, NotAfter: from.Add(10 * time.Minute)}
	cert, certErr := x509.CreateCertificate(rand.Reader, template, template, public, private)
	key, keyErr := x509.MarshalPKCS8PrivateKey(private)
	if err := errors.Join(certErr, keyErr); err != nil {
		t.Fatal(err)
	}
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})
}

func wantCertificateProblem(t *testing.T, s *scheduler.Scheduler, after time.Duration, want string) {
	t.Helper()
	time.Sleep(after)
	var got []string
	for _, p := range root.Node(s).Health().Problems {
		if kind, ok := strings.CutPrefix(p.Kind, "certificate_"); ok {
			got = append(got, kind)
		}
	}
	if strings.Join(got, " ") != want {
		t.Errorf("got problem %q, want %q", got, want)
	}
}

func TestTLS_FollowsRenewedFiles(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, s := t.TempDir(), apitest.Start(t)
		cfg := grpcConfig{certFile: filepath.Join(dir, "cert"), keyFile: filepath.Join(dir, "key"), caFile: filepath.Join(dir, "ca")}
		write := func(cert, key, ca []byte) {
			if err := errors.Join(os.WriteFile(cfg.certFile, cert, 0o600), os.WriteFile(cfg.keyFile, key, 0o600), os.WriteFile(cfg.caFile, ca, 0o600)); err != nil {
				t.Fatal(err)
			}
		}
		oldCert, oldKey := selfSigned(t, 0)
		write(oldCert, oldKey, oldCert)
		server, stop, serverErr := cfg.serverCredentials(t.Context(), s)
		client, clientErr := loadCAFile(cfg.caFile)
		if err := errors.Join(serverErr, clientErr); err != nil {
			t.Fatal(err)
		}
		defer stop()

		connect := func(what string) {
			var serving sync.WaitGroup
			defer serving.Wait()
			near, far := net.Pipe()
			defer near.Close()
			serving.Go(func() { _, _, _ = server.ServerHandshake(far) })
			if _, _, err := client.ClientHandshake(apitest.Context(t), "node:1", near); err != nil {
				t.Errorf("%s: %v", what, err)
			}
		}

		cert, key := selfSigned(t, 0)
		early, earlyKey := selfSigned(t, time.Hour)
		for what, pair := range map[string][2][]byte{
			"empty": {}, "old key": {cert, oldKey}, "half a key": {cert, key[:50]},
			"half a chain": {[]byte(string(cert) + string(oldCert[:50])), key}, "not valid yet": {early, earlyKey},
		} {
			write(pair[0], pair[1], nil)
			wantCertificateProblem(t, s, 10*time.Second, "")
			wantCertificateProblem(t, s, 50*time.Second, "rejected")
			connect(what)
		}

		write(oldCert, oldKey, oldCert)
		wantCertificateProblem(t, s, 200*time.Second, "") // a sixth of the lifetime is left
		wantCertificateProblem(t, s, 40*time.Second, "expiring")
		wantCertificateProblem(t, s, 2*time.Minute, "expired")
		cert, key = selfSigned(t, 0)
		write(cert, key, cert)
		wantCertificateProblem(t, s, 3*time.Second, "")
		connect("renewed")
	})
}

func TestTLS_ReportsClusterCertificate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		t.Cleanup(func() { time.Sleep(time.Minute) }) // lets Raft's goroutines exit
		var current atomic.Pointer[tls.Certificate]
		renew := func(delay time.Duration) {
			pair, err := tls.X509KeyPair(selfSigned(t, delay))
			if err != nil {
				t.Fatal(err)
			}
			current.Store(&pair)
		}
		renew(-9 * time.Minute)
		s := apitest.Start(t, scheduler.WithDataDir(t.TempDir()), scheduler.WithCluster(cluster.Config{
			Bind: "node:1", Network: simnet.NewNetwork(1, simnet.LinkConfig{Latency: time.Millisecond}).Host("node"),
			TLS: &tls.Config{
				RootCAs:              x509.NewCertPool(),
				GetCertificate:       func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return current.Load(), nil },
				GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return current.Load(), nil },
			},
		}))
		wantCertificateProblem(t, s, time.Second, "expiring")
		renew(0)
		wantCertificateProblem(t, s, 15*time.Second, "")
	})
}
