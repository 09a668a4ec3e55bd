package node_test

import (
	"fmt"
	"testing"

	"github.com/escapement-go/scheduler/cluster"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
)

// Spans and the stored errors of workflows contain these names.
func TestErrors_KeepTypeNames(t *testing.T) {
	for want, err := range map[string]error{
		"*node.ErrorWithHint":       new(nodeerr.ErrorWithHint),
		"*node.OverloadedError":     new(nodeerr.OverloadedError),
		"*node.RunConflictError":    new(nodeerr.RunConflictError),
		"node.notRunningError":      nodeerr.ErrShutDown,
		"node.requestTooLargeError": nodeerr.CallError(new(cluster.TooLargeError)),
	} {
		if got := fmt.Sprintf("%T", err); got != want {
			t.Errorf("got type %s, want %s", got, want)
		}
	}
}
