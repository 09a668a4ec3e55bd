// Package mail sends notifications over SMTP.
package mail

import (
	"cmp"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"strconv"
)

// A Server is the address of an SMTP server, with its credentials and TLS settings.
type Server struct {
	host           string
	port           int
	user, password string
	security       security
	helo           string         // replaces this machine's name in the greeting
	roots          *x509.CertPool // nil means the system's
}

type security uint8

const (
	startTLS security = iota
	implicitTLS
	plaintext
)

// ParseServer parses a URL such as smtp://user:password@host:587?tls=starttls&ca=file.
// password applies if the URL has none. Errors quote no part of the URL, because a
// password with an unescaped delimiter may end up in any of them.
func ParseServer(rawURL, password string) (*Server, error) {
	u, err := url.Parse(rawURL)
	if err != nil || u.Scheme != "smtp" && u.Scheme != "smtps" || u.Hostname() == "" || u.Path != "" && u.Path != "/" || u.Fragment != "" {
		return nil, errors.New("must be smtp://[user@]host[:port] or smtps://[user@]host[:port], with special characters percent-encoded")
	}

	inURL, _ := u.User.Password()
	s := &Server{host: u.Hostname(), user: u.User.Username(), password: cmp.Or(inURL, password), port: 25}
	loopback := s.host == "localhost" || net.ParseIP(s.host).IsLoopback()
	switch {
	case u.Scheme == "smtps":
		s.security, s.port = implicitTLS, 465
	case loopback: // a local relay rarely has a valid certificate
		s.security = plaintext
	case s.user != "":
		s.port = 587
	}
	if u.Port() != "" {
		if s.port, err = strconv.Atoi(u.Port()); err != nil || s.port < 1 || s.port > 65535 {
			return nil, errors.New("must have a port from 1 to 65535")
		}
	}
	if err := s.applyQuery(u.RawQuery); err != nil {
		return nil, err
	}

	switch {
	case s.user != "" && s.password == "":
		return nil, errors.New("has a user, but no password is set")
	case s.user == "" && inURL != "":
		return nil, errors.New("has a password, but no user")
	case s.user != "" && s.security == plaintext && !loopback:
		return nil, errors.New("cannot combine a password with tls=none")
	}
	return s, nil
}

func (s *Server) applyQuery(query string) error {
	invalid := errors.New("accepts only the parameters ca=FILE, helo=HOSTNAME and, with smtp://, tls=starttls or tls=none")
	params, err := url.ParseQuery(query)
	if err != nil {
		return invalid
	}
	for name := range params {
		switch value := params.Get(name); {
		case name == "tls" && value == "starttls" && s.security != implicitTLS:
			s.security = startTLS
		case name == "tls" && value == "none" && s.security != implicitTLS:
			s.security = plaintext
		case name == "helo" && hostName.MatchString(value):
			s.helo = value
		case name == "ca":
			pem, err := os.ReadFile(value)
			if err != nil {
				return fmt.Errorf("names an unreadable ca file: %w", errors.Unwrap(err))
			}
			if s.roots = x509.NewCertPool(); !s.roots.AppendCertsFromPEM(pem) {
				return errors.New("names a ca file without a PEM certificate")
			}
		default:
			return invalid
		}
	}
	return nil
}
