package console

import (
	"errors"
	"net/http"
	"testing"

	"github.com/escapement-go/scheduler"
)

// A 503 would make clients retry, although corruption needs an operator.
func TestProblem_CorruptionTakesPrecedenceOverStorageFailure(t *testing.T) {
	p := problemOf(errors.Join(scheduler.ErrStorage, scheduler.ErrCorrupt))
	if p.Status != http.StatusInternalServerError || !errors.Is(p, scheduler.ErrCorrupt) {
		t.Errorf("got %d %s, want ErrCorrupt with status 500", p.Status, p.Type)
	}
}
