package sandbox

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/netip"
	"reflect"
	"runtime"
	"strings"
	"sync/atomic"
)

// ErrRemote is the error of a call that would leave the test's machine.
var ErrRemote = errors.New("schedulertest permits only loopback addresses and in-process transports")

// IsLoopback reports whether a host, with or without a port, is this machine. It
// resolves no names.
func IsLoopback(address string) bool {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		host = strings.Trim(address, "[]")
	}
	if ip, err := netip.ParseAddr(host); err == nil {
		return ip.IsLoopback() || ip.IsUnspecified()
	}
	host = strings.ToLower(strings.TrimSuffix(host, "."))
	return host == "" || host == "localhost" || strings.HasSuffix(host, ".localhost")
}

// IsRemote reports whether the peer of a connection is on another machine.
func IsRemote(peer net.Addr) bool {
	tcp, ok := peer.(*net.TCPAddr)
	return ok && tcp != nil && !IsLoopback(tcp.String())
}

// Transport returns the transport with which an option may call host, in place of
// given. A nil transport stands for an ordinary one. If ok is false, the option must
// be dropped.
func (s *Sandbox) Transport(option, host string, given http.RoundTripper) (_ http.RoundTripper, ok bool) {
	switch {
	case IsLoopback(host):
		return given, true
	case given == nil || dialsNetwork(given):
		s.DropRemote(option, host)
		return nil, false
	}
	return &guardedTransport{next: given, onRefusal: func() { s.DropRemote(option, host) }}, true
}

// dialsNetwork reports whether rt is a standard transport with a standard dialer.
func dialsNetwork(rt http.RoundTripper) bool {
	t, ok := rt.(*http.Transport)
	if !ok || t.DialTLSContext != nil || t.Dial != nil { //nolint:staticcheck // a test may set the deprecated field
		return false
	}
	return t.DialContext == nil || strings.HasPrefix(runtime.FuncForPC(reflect.ValueOf(t.DialContext).Pointer()).Name(), "net.(*Dialer).")
}

// A guardedTransport wraps a transport that may be a test's fake or production's
// wrapper around a real one. Only using it can tell. If it turns to the network,
// the request is withheld, and so are all later ones.
type guardedTransport struct {
	next      http.RoundTripper
	onRefusal func()
	refused   atomic.Bool
}

func (g *guardedTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if g.refused.Load() {
		closeBody(r)
		return nil, ErrRemote
	}

	// The response's body needs the context, so only a refusal or the parent ends it.
	ctx, cancel := context.WithCancelCause(r.Context())
	refuseIf := func(remote bool) {
		if remote {
			g.refused.Store(true)
			cancel(ErrRemote)
		}
	}
	proxy, _ := http.ProxyFromEnvironment(r) // an invalid one is not used
	trace := &httptrace.ClientTrace{
		GetConn:      func(address string) { refuseIf(proxy != nil && address == proxy.Host) },
		DNSStart:     func(info httptrace.DNSStartInfo) { refuseIf(!IsLoopback(info.Host)) },
		ConnectStart: func(network, address string) { refuseIf(network != "unix" && !IsLoopback(address)) },
		GotConn: func(info httptrace.GotConnInfo) {
			refuseIf(IsRemote(info.Conn.RemoteAddr()))
			if g.refused.Load() {
				_ = info.Conn.Close() // the transport would write before it notices the cancellation
			}
		},
	}

	resp, err := g.next.RoundTrip(r.WithContext(httptrace.WithClientTrace(ctx, trace)))
	if err != nil && g.refused.Load() {
		g.onRefusal()
		return nil, ErrRemote
	}
	return resp, err
}

// NotificationTransport is like [Sandbox.Transport] for requests whose responses do
// not matter. It discards those that must not be sent. A nil transport stands for
// [http.DefaultTransport], which a test may replace at any time.
func (s *Sandbox) NotificationTransport(option, host string, given http.RoundTripper) http.RoundTripper {
	t := &discardingTransport{confine: func() (http.RoundTripper, bool) {
		if given == nil {
			return s.Transport(option, host, http.DefaultTransport)
		}
		return s.Transport(option, host, given)
	}}
	t.confine() // logs a drop even if nothing is ever sent
	return t
}

type discardingTransport struct {
	confine func() (http.RoundTripper, bool)
	refused atomic.Bool // by a guardedTransport
}

func (t *discardingTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if next, ok := t.confine(); ok && !t.refused.Load() {
		resp, err := next.RoundTrip(r)
		if !errors.Is(err, ErrRemote) {
			return resp, err
		}
		t.refused.Store(true)
	} else {
		closeBody(r)
	}
	return &http.Response{StatusCode: http.StatusNoContent, Body: http.NoBody, Request: r}, nil
}

func closeBody(r *http.Request) {
	if r.Body != nil {
		_ = r.Body.Close() // it was never read
	}
}
