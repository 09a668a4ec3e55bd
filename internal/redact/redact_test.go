package redact_test

import (
	"strings"
	"testing"

	"github.com/escapement-go/scheduler/internal/redact"
	"github.com/escapement-go/scheduler/internal/test/testmain"
)

func TestMain(m *testing.M) { testmain.Run(m) }

func TestText_MasksOnlySecrets(t *testing.T) {
	for _, want := range []string{
		"postgres://shop:••••@db", "BEARER ••••", "Basic ••••", "X-Api-Key: ••••", "dbPw=••••", "ACCESS_KEY_2=••••",
		"postgres://shop:••••… [cut]", "http://db:5432/…", "http://db:5432",
		"duplicate key: 7", `step "get-token": timed out`, "",
	} {
		if got := redact.Text(strings.ReplaceAll(want, redact.Placeholder, "open-sesame")); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
