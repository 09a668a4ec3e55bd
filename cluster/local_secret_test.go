package cluster_test

import (
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/cluster"
)

func TestConfig_RequiresCredentialsBeyondLoopback(t *testing.T) {
	for bind, want := range map[string]bool{
		"127.0.0.1:7400": true, "[::1]:7400": true, "LOCALHOST:7400": true,
		":7400": false, "0.0.0.0:7400": false, "192.0.2.1:7400": false, "localhost.test:7400": false,
	} {
		cfg := cluster.Config{Bind: bind, Advertise: "127.0.0.1:7400"}
		if err := cfg.Validate("a"); (err == nil) != want {
			t.Errorf("Bind %q: got %v, want valid = %t", bind, err, want)
		}
		cfg.Insecure = true
		if err := cfg.Validate("a"); err != nil {
			t.Errorf("Bind %q with Insecure: %v", bind, err)
		}
	}
}

func TestJoin_WithoutConfiguredSecret(t *testing.T) {
	insecure := cluster.Config{Insecure: true}
	for name, test := range map[string]struct {
		first, second       cluster.Config
		otherUser, admitted bool
	}{
		"same user":                 {admitted: true},
		"other user":                {otherUser: true},
		"only joiner is Insecure":   {second: insecure},
		"both Insecure":             {first: insecure, second: insecure, otherUser: true, admitted: true},
		"Secret overrides Insecure": {first: cluster.Config{Insecure: true, Secret: secret}, second: insecure},
	} {
		t.Run(name, func(t *testing.T) {
			switchUser := func() {
				for _, variable := range []string{"HOME", "XDG_CONFIG_HOME", "AppData"} {
					t.Setenv(variable, t.TempDir())
				}
			}
			start := func(id string, cfg cluster.Config, join ...string) *cluster.Node {
				cfg.Bind, cfg.Join = "127.0.0.1:0", join
				n, err := cluster.Open(t.Context(), cluster.Setup{ID: id, Storage: storage(t, ""), Cluster: &cfg})
				if err != nil {
					t.Fatal(err)
				}
				t.Cleanup(func() { shutdown(t, n) })
				return n
			}

			switchUser()
			first := start("a", test.first)
			noError(t, first.Ready(t.Context()))
			if test.otherUser {
				switchUser()
			}
			second := start("b", test.second, first.Members()[0].Address)

			for ctx := deadline(t); second.Applied() == 0 && !strings.Contains(second.Status().Waits, "Secret"); {
				if ctx.Err() != nil {
					t.Fatalf("neither admitted nor rejected: %+v", second.Status())
				}
				time.Sleep(5 * time.Millisecond)
			}
			if got := second.Applied() > 0; got != test.admitted {
				t.Errorf("admitted = %t, want %t", got, test.admitted)
			}
		})
	}
}
