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

// certify makes a certificate that vouches for itself.
func certify(t *testing.T, name string) tls.Certificate {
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

// A node has got another certificate, and the worker does not trust it. It goes on looking, and its log says why.
func TestWorker_says_what_is_wrong_with_the_certificate_of_a_node(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		before, after := certify(t, "a"), certify(t, "a")
		w := &world{t: t, net: newNetwork(), options: []grpc.ServerOption{grpc.Creds(credentials.NewServerTLSFromCert(&after))}}
		w.s = apitest.Start(t, scheduler.WithConcurrency(scheduler.NoWorkers))
		w.serve("a", w.s)
		trusted := x509.NewCertPool()
		trusted.AddCert(before.Leaf)
		cfg := w.config("press")
		cfg.Dial = append(cfg.Dial, grpc.WithTransportCredentials(credentials.NewClientTLSFromCert(trusted, "a")))

		var said bytes.Buffer
		press, err := remote.NewWorker(cfg, echos, scheduler.WithLogger(slog.New(slog.NewTextHandler(&said, nil))))
		if err != nil {
			t.Fatal(err)
		}
		apitest.WantErr(t, "run", press.Run(w.soon(time.Minute)), context.DeadlineExceeded)
		if n := strings.Count(said.String(), "failed to verify certificate"); n != 1 {
			t.Errorf("the log names the reason %d times, want 1:\n%s", n, said.String())
		}
	})
}

// A server that wants certificates lets nobody in without one.
func TestWorker_WithoutCertificate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		node, press, stranger := certify(t, "a"), certify(t, "press"), certify(t, "stranger")
		trusted := x509.NewCertPool()
		trusted.AddCert(node.Leaf)
		trusted.AddCert(press.Leaf)
		w := &world{t: t, net: newNetwork(), options: []grpc.ServerOption{grpc.Creds(credentials.NewTLS(&tls.Config{
			Certificates: []tls.Certificate{node}, ClientCAs: trusted, ClientAuth: tls.RequireAndVerifyClientCert,
		}))}}
		w.s = apitest.Start(t, scheduler.WithConcurrency(scheduler.NoWorkers))
		w.serve("a", w.s)
		config := func(process string, own ...tls.Certificate) remote.Config {
			cfg := w.config(process)
			cfg.Dial = append(cfg.Dial, grpc.WithTransportCredentials(credentials.NewTLS(&tls.Config{
				RootCAs: trusted, ServerName: "a", Certificates: own,
			})))
			return cfg
		}

		w.work(config("press", press), echos)
		result(w, apitest.Enqueue(t, w.s, echo, ""))
		for name, cfg := range map[string]remote.Config{"no certificate": config("nobody"), "a strange one": config("stranger", stranger)} {
			other, err := remote.NewWorker(cfg, echos, apitest.Quiet)
			if err != nil {
				t.Fatal(err)
			}
			err = other.Run(w.soon(time.Minute))
			apitest.WantErr(t, "a worker with "+name, err, context.DeadlineExceeded)
		}
		if all, err := w.s.Workers(t.Context()); len(all) != 1 || err != nil {
			t.Errorf("workers: got %+v, %v; want the one with a certificate", all, err)
		}
	})
}
