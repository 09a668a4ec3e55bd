package shop

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestCommands_ReplacePlannedOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for input, want := range map[string]bool{"": true, "break": true, "fix": false, "break\nfix": false} {
			h := new(demoCluster)
			h.provider.setExpiry(time.Now().Add(time.Minute))
			h.commands(t.Context(), strings.NewReader(input))
			time.Sleep(time.Hour)
			if got := h.provider.expired(); got != want {
				t.Errorf("an hour after %q: expired = %v, want %v", input, got, want)
			}
		}
	})
}
