// Package workflows_test checks the cleanup of workflows, and that streams hold exactly
// what handlers appended, across retries, replays, restarts and failovers.
package workflows_test

import (
	"testing"

	"github.com/escapement-go/scheduler/internal/test/testmain"
)

func TestMain(m *testing.M) { testmain.Run(m) }
