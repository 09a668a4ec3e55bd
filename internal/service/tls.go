package service

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"sync"

	"google.golang.org/grpc/credentials"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/certs"
)

// serverCredentials returns nil without TLS. Otherwise it follows the files, and
// reports on them in the health of s, until stop is called.
func (c *grpcConfig) serverCredentials(ctx context.Context, s *scheduler.Scheduler) (_ credentials.TransportCredentials, stop func(), _ error) {
	if c.certFile == "" {
		return nil, func() {}, nil
	}
	pair, err := certs.LoadKeyPair(c.certFile, c.keyFile)
	if err != nil {
		return nil, nil, fmt.Errorf("GRPC_TLS_CERT and GRPC_TLS_KEY: %w", err)
	}
	root.Node(s).ReportCertificate("grpc", pair.Status)

	ctx, cancel := context.WithCancel(ctx)
	var watching sync.WaitGroup
	watching.Go(func() { pair.Watch(ctx) })
	stop = func() {
		cancel()
		watching.Wait()
	}
	return credentials.NewTLS(&tls.Config{GetCertificate: pair.GetCertificate}), stop, nil
}

// caFileCredentials reads the trusted CAs again for each connection. While the
// file is unusable, it keeps the previous ones.
type caFileCredentials struct {
	credentials.TransportCredentials // as first loaded
	file                             string

	mu     sync.Mutex
	latest credentials.TransportCredentials
}

func loadCAFile(file string) (credentials.TransportCredentials, error) {
	creds, err := credentials.NewClientTLSFromFile(file, "")
	if err != nil || certs.IsStream(file) {
		return creds, err
	}
	return &caFileCredentials{TransportCredentials: creds, file: file, latest: creds}, nil
}

func (c *caFileCredentials) ClientHandshake(ctx context.Context, authority string, conn net.Conn) (net.Conn, credentials.AuthInfo, error) {
	creds, err := credentials.NewClientTLSFromFile(c.file, "")
	c.mu.Lock()
	if err == nil {
		c.latest = creds
	}
	creds = c.latest
	c.mu.Unlock()
	return creds.ClientHandshake(ctx, authority, conn)
}

func (c *caFileCredentials) Clone() credentials.TransportCredentials { return c }
