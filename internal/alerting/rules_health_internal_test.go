package alerting

import (
	"testing"

	"github.com/escapement-go/scheduler/internal/health"
)

func TestHealthAlert_TitleOmitsKindOfSiteProblem(t *testing.T) {
	p := health.SiteProblem.New("berlin/workers_lost", "berlin", "workers are being lost")
	if got, want := newHealthAlert("a", p).Title, "Site berlin needs attention"; got != want {
		t.Errorf("got title %q, want %q", got, want)
	}
}
