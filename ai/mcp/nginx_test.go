//go:build unix

package mcp_test

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"path/filepath"
	"testing"

	"github.com/escapement-go/scheduler/internal/test/apitest"
)

const nginxServer = `
listen unix:%[1]s;
location /bare { proxy_pass %[2]s; }
location /host { proxy_pass %[2]s; proxy_set_header Host $host; }
`

// startNginx proxies to upstream until the test ends. The returned client sends
// every request to the proxy.
func startNginx(t *testing.T, upstream string) *http.Client {
	t.Helper()
	socket := filepath.Join(t.TempDir(), "s")
	if !apitest.TryNginx(t, fmt.Sprintf(nginxServer, socket, upstream)) {
		t.Fatal("nginx did not start")
	}

	dial := func(context.Context, string, string) (net.Conn, error) { return net.Dial("unix", socket) }
	return &http.Client{Transport: &http.Transport{DialContext: dial, DisableKeepAlives: true}}
}

func TestHandler_BehindNginx(t *testing.T) {
	t.Parallel()
	client := startNginx(t, serve(t))
	for _, location := range []string{"bare", "host"} {
		t.Run(location, func(t *testing.T) { checkAuthentication(t, client, "http://localhost/"+location) })
	}
}
