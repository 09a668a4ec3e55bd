package console

import (
	"errors"
	"net/http"
	"testing"

	"github.com/escapement-go/scheduler"
)

// Clients retry a 503, which can succeed after a repair or on another node.
func TestProblem_CorruptNodeStaysRetryable(t *testing.T) {
	for _, unavailable := range []error{scheduler.ErrStorage, scheduler.ErrParked} {
		p := toProblem(errors.Join(unavailable, scheduler.ErrCorrupt))
		if p.Status != http.StatusServiceUnavailable || !errors.Is(p, unavailable) {
			t.Errorf("got %d %s, want %q with status 503", p.Status, p.Type, unavailable)
		}
	}
}
