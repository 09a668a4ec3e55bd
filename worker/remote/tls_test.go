package remote_test

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"log/slog"
	"math/big"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/worker/remote"
)

// selfSigned creates a self-signed certificate.
func selfSigned(t *testing.T, name string) tls.Certificate {
	t.Helper()
	public, private, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: name}, DNSNames: []string{name},
		NotBefore: apitest.Epoch.Add(-time.Hour), NotAfter: apitest.Epoch.Add(24 * time.Hour),
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageDigitalSignature | x509.KeyUsageCertSign,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	if err != nil {
		t.Fatal(err)
	}
	leaf, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: private, Leaf: leaf}
}

func TestLongWorker_LogsUntrustedNodeCertificate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		before, after := selfSigned(t, "a"), selfSigned(t, "a")
		w := serveNode(t, grpc.Creds(credentials.NewServerTLSFromCert(&after)))
		trusted := x509.NewCertPool()
		trusted.AddCert(before.Leaf)
		cfg := w.config("press")
		cfg.Dial = append(cfg.Dial, grpc.WithTransportCredentials(credentials.NewClientTLSFromCert(trusted, "a")))

		var logged bytes.Buffer
		press, err := remote.NewWorker(cfg, echoHandler, scheduler.WithLogger(slog.New(slog.NewTextHandler(&logged, nil))))
		if err != nil {
			t.Fatal(err)
		}
		apitest.WantErr(t, "run", press.Run(w.timeout(time.Minute)), context.DeadlineExceeded)
		if n := strings.Count(logged.String(), "failed to verify certificate"); n != 1 {
			t.Errorf("reason logged %d times, want 1:\n%s", n, logged.String())
		}
	})
}

func TestLongWorker_RejectedWithoutTrustedCertificate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		node, press, untrusted := selfSigned(t, "a"), selfSigned(t, "press"), selfSigned(t, "unauthorized")
		trusted := x509.NewCertPool()
		trusted.AddCert(node.Leaf)
		trusted.AddCert(press.Leaf)
		w := serveNode(t, grpc.Creds(credentials.NewTLS(&tls.Config{
			Certificates: []tls.Certificate{node}, ClientCAs: trusted, ClientAuth: tls.RequireAndVerifyClientCert,
		})))
		config := func(process string, own ...tls.Certificate) remote.Config {
			cfg := w.config(process)
			cfg.Dial = append(cfg.Dial, grpc.WithTransportCredentials(credentials.NewTLS(&tls.Config{
				RootCAs: trusted, ServerName: "a", Certificates: own,
			})))
			return cfg
		}

		w.startWorker(config("press", press), echoHandler)
		result(w, apitest.Enqueue(t, w.s, echo, ""))
		for name, cfg := range map[string]remote.Config{"no certificate": config("nobody"), "an untrusted certificate": config("unauthorized", untrusted)} {
			other, err := remote.NewWorker(cfg, echoHandler, apitest.Quiet)
			if err != nil {
				t.Fatal(err)
			}
			err = other.Run(w.timeout(time.Minute))
			apitest.WantErr(t, "a worker with "+name, err, context.DeadlineExceeded)
		}
		if all, err := w.s.Workers(t.Context()); len(all) != 1 || err != nil {
			t.Errorf("workers: got %+v, %v; want the one with a certificate", all, err)
		}
	})
}
