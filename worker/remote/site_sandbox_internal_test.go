package remote

import (
	"context"
	"errors"
	"net"
	"testing"

	"github.com/escapement-go/scheduler/internal/sandbox"
)

func TestHubGuard_DialsOnlyLoopback(t *testing.T) {
	for address, want := range map[string]bool{"production.invalid:7443": false, "192.0.2.1:7443": false, "127.0.0.1:7443": true} {
		var dialed, ended bool
		guard := hubGuard{
			endLink: func(cause error) { ended = errors.Is(cause, sandbox.ErrRemote) },
			connect: func(context.Context, string, string) (net.Conn, error) {
				dialed = true
				return nil, net.ErrClosed
			},
		}
		if _, err := guard.dial(t.Context(), address); dialed != want || ended == want {
			t.Errorf("dial(%q) = %v; dialed: %v, ended the link: %v; want it dialed: %v", address, err, dialed, ended, want)
		}
	}
}
