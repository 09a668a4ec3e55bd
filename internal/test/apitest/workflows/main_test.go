// Package workflows_test checks the rules of workflows with generated programs, their
// cleanup, and that streams hold exactly what handlers appended.
package workflows_test

import (
	"testing"

	"github.com/escapement-go/scheduler/internal/test/testmain"
)

func TestMain(m *testing.M) { testmain.Run(m) }
