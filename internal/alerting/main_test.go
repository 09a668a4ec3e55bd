package alerting_test

import (
	"testing"

	"github.com/escapement-go/scheduler/internal/test/testmain"
)

func TestMain(m *testing.M) { testmain.Run(m) }
