package combinations_test

import (
	"testing"

	"github.com/escapement-go/scheduler/internal/invariant"
	"github.com/escapement-go/scheduler/internal/test/testmain"
)

func TestMain(m *testing.M) {
	invariant.SetMode(invariant.Audit)
	testmain.Run(m)
}
