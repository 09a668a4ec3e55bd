package exec

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"syscall"
	"time"

	"code.dny.dev/ssrf"
)

// Private networks are allowed, because most target services are internal.
var private = ssrf.WithAllowedV4Prefixes(
	netip.MustParsePrefix("10.0.0.0/8"),
	netip.MustParsePrefix("172.16.0.0/12"),
	netip.MustParsePrefix("192.168.0.0/16"),
)

var (
	private6 = netip.MustParsePrefix("fc00::/7")

	// Cloud metadata endpoints outside the link-local range. They expose credentials.
	metadataAddrs = []netip.Addr{
		netip.MustParseAddr("168.63.129.16"),   // Azure
		netip.MustParseAddr("fd00:ec2::254"),   // AWS
		netip.MustParseAddr("fd20:ce::254"),    // Google
		netip.MustParseAddr("100.100.100.200"), // Alibaba
	}
)

// transport returns a transport that dials only allowed addresses.
func transport(custom *http.Transport, allow []netip.Prefix) *http.Transport {
	t := &http.Transport{ForceAttemptHTTP2: true, TLSHandshakeTimeout: 10 * time.Second, DisableKeepAlives: true}
	if custom != nil {
		t = custom.Clone()
	}
	dialer := net.Dialer{Timeout: 10 * time.Second, Control: dialControl(allow)}
	t.DialContext, t.DialTLSContext = dialer.DialContext, nil
	t.DialTLS = nil //nolint:staticcheck // deprecated, but still honored
	return t
}

// dialControl returns a [net.Dialer] hook that rejects prohibited addresses.
func dialControl(allow []netip.Prefix) func(network, address string, _ syscall.RawConn) error {
	defaults := ssrf.New(ssrf.WithAnyPort(), private, ssrf.WithAllowedV6Prefixes(private6))
	return func(_, address string, _ syscall.RawConn) error {
		to, err := netip.ParseAddrPort(address)
		if err != nil {
			return err
		}
		ip := to.Addr().Unmap().WithZone("")
		for _, network := range allow {
			if network.Contains(ip) {
				return nil
			}
		}
		if slices.Contains(metadataAddrs, ip) {
			return fmt.Errorf("%w: %v is a cloud metadata address", ssrf.ErrProhibitedIP, ip)
		}
		return defaults.SafeAddr(ip)
	}
}

func prohibited(err error) bool { return errors.Is(err, ssrf.ErrProhibitedIP) }
