package remote

import (
	"net"
	"testing"

	"google.golang.org/grpc/peer"
)

// A textAddr mimics the string addresses of grpc.Server.ServeHTTP.
type textAddr string

func (textAddr) Network() string  { return "tcp" }
func (a textAddr) String() string { return string(a) }

// Plaintext is allowed only from the same machine, even behind an HTTP server.
func TestIsSecure_AllowsOnlyLocalPlaintext(t *testing.T) {
	for want, all := range map[bool][]net.Addr{
		true: {
			&net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 1}, &net.TCPAddr{IP: net.IPv6loopback, Port: 1}, &net.UnixAddr{Name: "/run/x", Net: "unix"},
			textAddr("127.0.0.1:4567"), textAddr("[::1]:4567"), textAddr("[::ffff:127.0.0.1]:4567"),
		},
		false: {&net.TCPAddr{IP: net.IPv4(10, 1, 2, 3), Port: 1}, textAddr("10.1.2.3:4567"), textAddr("[2001:db8::1]:4567"), textAddr("somewhere")},
	} {
		for _, from := range all {
			if got := isSecure(peer.NewContext(t.Context(), &peer.Peer{Addr: from})); got != want {
				t.Errorf("a caller at %v (%T): got %v, want %v", from, from, got, want)
			}
		}
	}
	if isSecure(t.Context()) {
		t.Error("isSecure without a peer = true, want false")
	}
}
