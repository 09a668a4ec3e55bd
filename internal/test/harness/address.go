package harness

import (
	"fmt"
	"math/rand/v2"
	"net"
	"sync"
)

// FreeAddress returns an unused loopback address outside the ephemeral port range.
// No other test process gets the same address until the calling process exits.
func FreeAddress() string {
	for {
		address := fmt.Sprintf("127.0.0.1:%d", 10_000+rand.IntN(20_000))

		// Holding the UDP port is the reservation; the TCP port stays free.
		claim, err := net.ListenPacket("udp", address) //nolint:noctx // does not block
		if err != nil {
			continue
		}
		ln, err := net.Listen("tcp", address) //nolint:noctx // as above
		if err != nil {
			_ = claim.Close()
			continue
		}
		reservations.Store(address, claim)
		if ln.Close() == nil {
			return address
		}
	}
}

// reservations holds the UDP sockets with which [FreeAddress] reserves ports, so that
// the garbage collector does not close them.
var reservations sync.Map
