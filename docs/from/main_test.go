package from_test

import (
	"testing"

	"github.com/escapement-go/scheduler/internal/test/testmain"
	"github.com/escapement-go/scheduler/internal/usage"
)

func TestMain(m *testing.M) { testmain.Run(m, usage.ForbidEffects()) }
