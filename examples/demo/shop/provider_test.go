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
			dc := new(demoCluster)
			dc.provider.setExpiry(time.Now().Add(time.Minute))
			dc.readCommands(t.Context(), strings.NewReader(input))
			time.Sleep(time.Hour)
			if got := dc.provider.expired(); got != want {
				t.Errorf("an hour after %q: expired = %v, want %v", input, got, want)
			}
		}
	})
}
