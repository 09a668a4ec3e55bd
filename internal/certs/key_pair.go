package certs

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/internal/clock"
)

const (
	pollInterval = time.Second

	// rejectionDelay is how long files may be unusable, as during a renewal,
	// before that is reported.
	rejectionDelay = 30 * time.Second
)

// A KeyPair holds the last usable contents of a certificate file and its key
// file. It is safe for concurrent use.
type KeyPair struct {
	certFile, keyFile string

	loaded, polled pemFiles // used only by Watch

	mu       sync.Mutex
	cert     *tls.Certificate
	err      error // of the last reload
	errSince time.Time
}

type pemFiles struct{ cert, key string }

// LoadKeyPair reads two PEM files.
func LoadKeyPair(certFile, keyFile string) (*KeyPair, error) {
	p := &KeyPair{certFile: certFile, keyFile: keyFile}
	files, err := p.read()
	if err != nil {
		return nil, err
	}
	p.loaded = files
	p.cert, err = files.parse()
	if err != nil {
		return nil, err
	}
	return p, nil
}

// GetCertificate implements the field of [tls.Config].
func (p *KeyPair) GetCertificate(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.cert, nil
}

// Status describes the certificate in use. It does not block.
func (p *KeyPair) Status() Status {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := Status{Leaf: p.cert.Leaf}
	if time.Since(p.errSince) >= rejectionDelay {
		s.Rejected = p.err
	}
	return s
}

// Watch reloads the files whenever they change, until ctx is done. Call it once.
func (p *KeyPair) Watch(ctx context.Context) {
	if IsStream(p.certFile) || IsStream(p.keyFile) {
		return
	}
	for clock.Sleep(ctx, pollInterval) {
		err := p.reload()
		p.mu.Lock()
		if p.err == nil {
			p.errSince = time.Now()
		}
		p.err = err
		p.mu.Unlock()
	}
}

func (p *KeyPair) reload() error {
	files, err := p.read()
	if err != nil {
		return err
	}

	// A chain that is being written may parse without its intermediates.
	settled := files == p.polled
	p.polled = files
	if !settled || files == p.loaded {
		return nil
	}
	if isTruncated([]byte(files.cert)) {
		return fmt.Errorf("%s ends within a PEM block", p.certFile)
	}
	cert, err := files.parse()
	if err != nil {
		return err
	}
	if now := time.Now(); now.Before(cert.Leaf.NotBefore) || now.After(cert.Leaf.NotAfter) {
		return fmt.Errorf("%s is valid only from %v to %v", p.certFile, cert.Leaf.NotBefore, cert.Leaf.NotAfter)
	}

	p.loaded = files
	p.mu.Lock()
	defer p.mu.Unlock()
	p.cert = cert
	return nil
}

func (p *KeyPair) read() (pemFiles, error) {
	cert, certErr := os.ReadFile(p.certFile)
	key, keyErr := os.ReadFile(p.keyFile)
	return pemFiles{string(cert), string(key)}, errors.Join(certErr, keyErr)
}

func (f pemFiles) parse() (*tls.Certificate, error) {
	cert, err := tls.X509KeyPair([]byte(f.cert), []byte(f.key))
	if err == nil && cert.Leaf == nil { // depends on GODEBUG
		cert.Leaf, err = x509.ParseCertificate(cert.Certificate[0])
	}
	return &cert, err
}

func isTruncated(data []byte) bool {
	for {
		block, rest := pem.Decode(data)
		if block == nil {
			return bytes.Contains(rest, []byte("-----BEGIN"))
		}
		data = rest
	}
}

// IsStream reports whether a file can be read only once, like a pipe.
func IsStream(name string) bool {
	info, err := os.Stat(name)
	return err == nil && !info.Mode().IsRegular()
}
