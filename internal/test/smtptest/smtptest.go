// Package smtptest runs a real SMTP server on loopback for tests.
package smtptest

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"io"
	"log"
	"mime"
	"mime/quotedprintable"
	"net"
	"net/mail"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/emersion/go-sasl"
	"github.com/emersion/go-smtp"
)

// Options configure a [Server]. The zero value accepts all mail without TLS.
type Options struct {
	TLS            string // "starttls", "implicit" or empty
	User, Password string // required of clients if set

	InMemory bool          // clients must use [Server].Dial
	Delay    time.Duration // between receiving a message and confirming it
}

// A Mail is a message that a [Server] accepted.
type Mail struct {
	From    string
	To      []string // from the envelope
	Header  mail.Header
	Subject string // decoded
	Body    string // decoded, with \n line endings
	TLS     bool
	Hello   string // the name in the client's greeting
	UTF8    bool   // the client requested SMTPUTF8
}

// A Server is an SMTP server. It is safe for concurrent use.
type Server struct {
	// URL is a value for SMTP_URL. It names the user and the certificate, but not the password.
	URL string

	// Dial connects to a server that is in memory, and is otherwise nil.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)

	opts     Options
	ended    <-chan struct{} // closed when the test ends
	received chan Mail

	mu      sync.Mutex
	down    bool
	replies map[string]int // by recipient
}

// Start starts a server, and stops it when the test ends.
func Start(tb testing.TB, opts Options) *Server {
	tb.Helper()
	s := &Server{opts: opts, received: make(chan Mail, 1000), replies: make(map[string]int)} // so that tests need not read all mail
	s.ended = tb.Context().Done()
	listener := s.listen(tb)
	server := smtp.NewServer(smtp.BackendFunc(func(c *smtp.Conn) (smtp.Session, error) { return &session{server: s, conn: c}, nil }))
	server.Domain, server.AllowInsecureAuth = "localhost", opts.TLS == ""
	server.EnableSMTPUTF8 = true
	server.ErrorLog = log.New(io.Discard, "", 0) //nolint:forbidigo // the library's logger; tests provoke its errors

	u, query := url.URL{Scheme: "smtp", Host: listener.Addr().String()}, url.Values{}
	listener = outageListener{listener, s}
	if opts.User != "" {
		u.User = url.User(opts.User)
	}
	if opts.TLS != "" {
		config, caFile := newCertificate(tb)
		if query.Set("ca", caFile); opts.TLS == "implicit" {
			u.Scheme, listener = "smtps", tls.NewListener(listener, config)
		} else {
			query.Set("tls", "starttls")
			server.TLSConfig = config
		}
	}
	if opts.InMemory {
		query.Set("tls", "none")
	}
	u.RawQuery = query.Encode()
	s.URL = u.String()

	var serving sync.WaitGroup
	serving.Go(func() { _ = server.Serve(listener) }) // it fails once the listener is closed
	tb.Cleanup(func() {
		_, _ = listener.Close(), server.Close()
		serving.Wait()
	})
	return s
}

func (s *Server) listen(tb testing.TB) net.Listener {
	tb.Helper()
	if s.opts.InMemory {
		pipes := &pipeListener{conns: make(chan net.Conn), closed: make(chan struct{})}
		s.Dial = pipes.dial
		return pipes
	}
	listener, err := new(net.ListenConfig).Listen(tb.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		tb.Fatal(err)
	}
	return listener
}

// SetDown starts or ends an outage, during which the server drops each new connection.
func (s *Server) SetDown(down bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.down = down
}

// Refuse makes the server answer a recipient with an SMTP error code. 0 ends that.
func (s *Server) Refuse(recipient string, code int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.replies[recipient] = code
}

// Next waits for the next mail. It fails the test if ctx is done first.
func (s *Server) Next(ctx context.Context, tb testing.TB) Mail {
	tb.Helper()
	select {
	case m := <-s.received:
		return m
	case <-ctx.Done():
		tb.Fatalf("wait for mail: %v", context.Cause(ctx))
		return Mail{}
	}
}

// Take returns the mail that has not been read yet, without waiting.
func (s *Server) Take() (all []Mail) {
	for {
		select {
		case m := <-s.received:
			all = append(all, m)
		default:
			return all
		}
	}
}

type outageListener struct {
	net.Listener
	server *Server
}

func (l outageListener) Accept() (net.Conn, error) {
	for {
		conn, err := l.Listener.Accept()
		l.server.mu.Lock()
		down := l.server.down
		l.server.mu.Unlock()
		if err != nil || !down {
			return conn, err
		}
		_ = conn.Close()
	}
}

type session struct {
	server        *Server
	conn          *smtp.Conn
	authenticated bool
	mail          Mail
}

func (*session) AuthMechanisms() []string { return []string{sasl.Plain} }

func (s *session) Auth(string) (sasl.Server, error) {
	return sasl.NewPlainServer(func(_, user, password string) error {
		if s.authenticated = user == s.server.opts.User && password == s.server.opts.Password; !s.authenticated {
			return smtp.ErrAuthFailed
		}
		return nil
	}), nil
}

func (s *session) Mail(from string, opts *smtp.MailOptions) error {
	if s.server.opts.User != "" && !s.authenticated {
		return smtp.ErrAuthRequired
	}
	s.mail = Mail{From: from, Hello: s.conn.Hostname(), UTF8: opts.UTF8}
	return nil
}

func (s *session) Rcpt(to string, _ *smtp.RcptOptions) error {
	s.server.mu.Lock()
	defer s.server.mu.Unlock()
	if code := s.server.replies[to]; code != 0 {
		return &smtp.SMTPError{Code: code, Message: "recipient refused"}
	}
	s.mail.To = append(s.mail.To, to)
	return nil
}

func (s *session) Data(r io.Reader) error {
	msg, err := mail.ReadMessage(r)
	if err != nil {
		return err
	}
	if msg.Header.Get("Content-Transfer-Encoding") == "quoted-printable" {
		msg.Body = quotedprintable.NewReader(msg.Body)
	}
	body, err := io.ReadAll(msg.Body)
	if err != nil {
		return err
	}
	if s.mail.Subject, err = new(mime.WordDecoder).DecodeHeader(msg.Header.Get("Subject")); err != nil {
		return err
	}

	s.mail.Header, s.mail.Body = msg.Header, strings.ReplaceAll(string(body), "\r\n", "\n")
	_, s.mail.TLS = s.conn.TLSConnectionState()
	s.server.received <- s.mail

	delay := time.NewTimer(s.server.opts.Delay)
	defer delay.Stop()
	select {
	case <-delay.C:
	case <-s.server.ended:
	}
	return nil
}

func (s *session) Reset()      { s.mail = Mail{} }
func (*session) Logout() error { return nil }

// newCertificate returns a server's configuration for 127.0.0.1, and a PEM file with its
// self-signed certificate.
func newCertificate(tb testing.TB) (_ *tls.Config, file string) {
	tb.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		tb.Fatal(err)
	}
	template := &x509.Certificate{IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, NotAfter: time.Now().AddDate(100, 0, 0)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		tb.Fatal(err)
	}

	file = filepath.Join(tb.TempDir(), "ca.pem")
	if err := os.WriteFile(file, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), 0o600); err != nil {
		tb.Fatal(err)
	}
	return &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}}}, file
}
